#include "settings_etcd.h"

#include <string.h>

#include "settings_parse.h"

enum { DEFAULT_PEER_PORT = 2380 };

/* Returns false if the result is no valid URL. */
static bool build_url(bool uses_tls, struct url_parts parts, char out[URL_BYTES])
{
    int length = snprintf(out, URL_BYTES, parts.is_bracketed ? "%s://[%.*s]:%d" : "%s://%.*s:%d",
                          uses_tls ? "https" : "http", (int)parts.host.length, parts.host.start, (int)parts.port);

    return length > 0 && length < URL_BYTES && url_is_valid(out);
}

/* --- The local endpoint --- */
/* Go listens on both IP families for any wildcard address, and on IPv4 for localhost. */
static bool url_of_listener(const char *listener, char out[URL_BYTES])
{
    struct url_parts parts = url_split(listener);

    if (!url_span_is(parts.scheme, "http") && !url_span_is(parts.scheme, "https"))
        return false;
    if (parts.host.length == 0 || url_span_is(parts.host, "0.0.0.0") || url_span_is(parts.host, "::") ||
        url_span_is(parts.host, "localhost")) {
        parts.host = url_split("127.0.0.1").host;
        parts.is_bracketed = false;
    }
    return build_url(url_span_is(parts.scheme, "https"), parts, out);
}

enum listener_rank { RANK_UNKNOWN = 0, RANK_OTHER_SCHEME, RANK_SAME_SCHEME, RANK_LOOPBACK, RANK_DEFAULT };

/* The scheme matters most, because the agent's credentials are meant for the advertised one. */
static enum listener_rank rank_of(const char *url, const char *default_url)
{
    if (url_equals(url, default_url))
        return RANK_DEFAULT;
    if (url_is_https(url) != url_is_https(default_url))
        return RANK_OTHER_SCHEME;
    return url_is_localhost(url) ? RANK_LOOPBACK : RANK_SAME_SCHEME;
}

/* A listen URL must have an IP address, but a certificate need only include the advertised host. */
static void verify_advertised_host(struct settings *settings)
{
    struct url_parts advertised = url_split(settings->client_urls.url[0]);

    if (url_is_https(settings->local_endpoint) && url_is_https(settings->client_urls.url[0]))
        snprintf(settings->local_server_name, sizeof settings->local_server_name,
                 advertised.is_bracketed ? "[%.*s]" : "%.*s", (int)advertised.host.length, advertised.host.start);
}

void settings_choose_local_endpoint(struct settings *settings, const char *listen_client_urls)
{
    bool uses_tls = settings->client_urls.count > 0 && url_is_https(settings->client_urls.url[0]);
    const char *default_url = uses_tls ? "https://127.0.0.1:2379" : "http://127.0.0.1:2379";
    enum listener_rank best = RANK_UNKNOWN;
    char entry[ENTRY_BYTES], url[URL_BYTES];

    snprintf(settings->local_endpoint, URL_BYTES, "%s", default_url);
    while (listen_client_urls != NULL && parse_next_entry(&listen_client_urls, ",\r\n", entry)) {
        if (!url_of_listener(entry, url) || rank_of(url, default_url) <= best)
            continue;
        best = rank_of(url, default_url);
        snprintf(settings->local_endpoint, URL_BYTES, "%s", url);
    }
    settings->local_endpoint_is_known = best != RANK_UNKNOWN;
    if (best != RANK_UNKNOWN && best != RANK_DEFAULT)
        verify_advertised_host(settings);
}

/* --- The members of ETCD_INITIAL_CLUSTER --- */
static const char *own_client_url(const struct settings *settings)
{
    return settings->client_urls.count > 0 ? settings->client_urls.url[0] : settings->local_endpoint;
}

static bool is_own_endpoint(const struct settings *settings, const char *endpoint)
{
    return url_equals(endpoint, settings->local_endpoint) || url_list_contains(&settings->client_urls, endpoint) ||
           (url_is_localhost(endpoint) && url_port(endpoint) == url_port(settings->local_endpoint));
}

bool settings_name_another_member(const struct settings *settings)
{
    for (size_t i = 0; i < settings->endpoint_count; i++)
        if (!is_own_endpoint(settings, settings->endpoints[i]))
            return true;
    return settings->remote_endpoint_count > 0;
}

/* Assumes that the member has our scheme, and our distance between the two ports: 22380 gives 22379. */
static bool guess_client_url(const struct settings *settings, const char *peer_url, char out[URL_BYTES])
{
    const struct url_list *own_peer_urls = &settings->join.peer_urls;
    struct url_parts parts = url_split(peer_url);

    parts.port += url_port(own_client_url(settings));
    parts.port -= own_peer_urls->count > 0 ? url_port(own_peer_urls->url[0]) : DEFAULT_PEER_PORT;
    return build_url(url_is_https(own_client_url(settings)), parts, out);
}

static void add_url(char urls[ENDPOINT_TEXTS_MAX][URL_BYTES], size_t *count, const char *url)
{
    for (size_t i = 0; i < *count; i++)
        if (url_equals(urls[i], url))
            return;
    if (*count < ENDPOINT_TEXTS_MAX)
        snprintf(urls[(*count)++], URL_BYTES, "%.*s", URL_BYTES - 1, url);
}

/* Clusters often share their member names. A command that has no peer URL cannot join one. */
static bool is_our_entry(const struct join_settings *ours, const char *name, const char *peer_url)
{
    return ours->peer_urls.count > 0 ? url_list_contains(&ours->peer_urls, peer_url) : strcmp(name, ours->name) == 0;
}

/* Our own entry is left out, because its position in the endpoints would choose the bootstrap member. */
void settings_add_listed_members(struct settings *settings, const char *initial_cluster)
{
    char entry[ENTRY_BYTES], client_url[URL_BYTES];
    bool lists_us = false;

    while (initial_cluster != NULL && parse_next_entry(&initial_cluster, ",\r\n", entry)) {
        char *peer_url = entry;
        const char *name = strsep(&peer_url, "=");

        if (peer_url == NULL || strlen(peer_url) >= URL_BYTES || !url_is_valid(peer_url))
            continue;
        if (is_our_entry(&settings->join, name, peer_url))
            lists_us = true;
        else if (strcmp(name, settings->join.name) != 0)
            add_url(settings->listed_peers, &settings->listed_peer_count, peer_url);
    }
    /* A list without us was copied from another cluster. And etcd ignores the list after its first start, so it may
     * name a retired host: endpoints that were configured are more reliable. */
    if (!lists_us || settings_name_another_member(settings))
        return;
    for (size_t i = 0; i < settings->listed_peer_count; i++)
        if (guess_client_url(settings, settings->listed_peers[i], client_url))
            add_url(settings->endpoints, &settings->endpoint_count, client_url);
}
