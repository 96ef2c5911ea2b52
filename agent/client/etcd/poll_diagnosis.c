/* Finds out why an endpoint closed the connection without a response. These requests carry no auth token. */
#include <stdio.h>
#include <string.h>

#include "poll_parts.h"
#include "usher/client/etcd/client_parts.h"

static void ask_version(struct http_batch *batch, struct probe *probe, enum request_type request_type,
                        const char *scheme, const struct http_tls *tls_or_null)
{
    const struct etcd_request request = {.path = "/version", .is_anonymous = true, .tls = tls_or_null};
    struct poll_state *poll = probe->poll;
    struct tag *tag = &poll->tags[probe - poll->probes][request_type];
    const char *address = probe->endpoint->address;
    struct url_parts parts = url_split(address);
    char url[URL_BYTES];

    if (parts.scheme.length == 0)
        return;
    snprintf(url, sizeof url, "%s%.*s", scheme, URL_BYTES - 6, address + parts.scheme.length);
    *tag = (struct tag){probe, request_type};
    etcd_batch_add(poll->client, batch, url, &request, tag);
}

void poll_diagnose(struct http_batch *batch, struct probe *probe)
{
    ask_version(batch, probe, REQUEST_OTHER_SCHEME, url_is_https(probe->endpoint->address) ? "http" : "https", NULL);
}

/* With TLS 1.3, a reset can overtake the alert that rejects our certificate. See `limits_to_tls12`. */
static void try_tls12(struct http_batch *batch, struct probe *probe)
{
    probe->tls12 = *etcd_client_tls(probe->poll->client, probe->endpoint->address);
    probe->tls12.limits_to_tls12 = true;
    ask_version(batch, probe, REQUEST_TLS12, "https", &probe->tls12);
}

/* With TLS 1.2, recent releases of Go report a missing client certificate as a general handshake failure. */
static bool needs_certificate(const struct tag *tag, const struct http_reply *reply)
{
    const char *certificate = tag->probe->tls12.cert_file;

    return tag->request_type == REQUEST_TLS12 && (certificate == NULL || certificate[0] == '\0') &&
           strstr(reply->problem, "alert handshake failure") != NULL;
}

/* A certificate that either side rejects proves TLS, as a response does. Over plain HTTP only a 200 counts, because
 * many TLS ports return a plain-text error. */
static enum reason access_of_diagnosis(const struct tag *tag, const struct http_reply *reply)
{
    bool is_rejected = reply->rejection == HTTP_SERVER_UNTRUSTED || reply->rejection == HTTP_CLIENT_REJECTED ||
                       needs_certificate(tag, reply);

    if (!url_is_https(tag->probe->endpoint->address))
        return reply->outcome == HTTP_ANSWERED || is_rejected ? REASON_ACCESS_WANTS_TLS : REASON_UNKNOWN;
    if (needs_certificate(tag, reply))
        return REASON_ACCESS_OUR_CERTIFICATE;
    if (tag->request_type == REQUEST_OTHER_SCHEME)
        return http_reply_is_ok(reply) ? REASON_ACCESS_WITHOUT_TLS : REASON_UNKNOWN;
    return reply->rejection == HTTP_CLIENT_REJECTED ? access_of_reply(reply) : REASON_UNKNOWN;
}

void poll_on_diagnosis_reply(struct http_batch *batch, const struct tag *tag, const struct http_reply *reply)
{
    struct probe *probe = tag->probe;
    struct endpoint_view *endpoint = probe->endpoint;

    if (probe->access != REASON_UNKNOWN)
        return;
    probe->access = access_of_diagnosis(tag, reply);
    if (probe->access != REASON_UNKNOWN) {
        endpoint->state = ENDPOINT_REFUSES;
        if (tag->request_type == REQUEST_TLS12 && url_is_https(endpoint->address))
            snprintf(endpoint->problem, sizeof endpoint->problem, "%.240s", reply->problem);
    } else if (tag->request_type == REQUEST_OTHER_SCHEME && reply->tcp_accepted && !reply->was_cut_short &&
               deadline_left_ms(probe->poll->deadline) > 0) {
        try_tls12(batch, probe);
    }
}
