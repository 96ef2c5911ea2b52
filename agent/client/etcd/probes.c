#include "usher/client/etcd/probes.h"

#include <stdio.h>
#include <string.h>

#include "usher/client/etcd/client_parts.h"
#include "usher/cluster/version.h"
#include "usher/util/json_fields.h"

int64_t etcd_clock_off_ms(int64_t date_s, int64_t now_ms, int64_t took_ms)
{
    int64_t least_ms = date_s * 1000 - now_ms, most_ms = date_s * 1000 + 1000 - (now_ms - took_ms);

    return date_s == 0 ? 0 : least_ms > 0 ? least_ms : most_ms < 0 ? most_ms : 0;
}

/* --- port identification --- */
static enum port_result classify_failure(const struct http_reply *reply)
{
    if (reply->rejection == HTTP_FILES_UNUSABLE)
        return PORT_FILES_UNUSABLE;
    if (reply->rejection == HTTP_SERVER_UNTRUSTED)
        return PORT_SERVER_UNTRUSTED;
    if (reply->rejection == HTTP_CLIENT_REJECTED)
        return PORT_CLIENT_REJECTED;
    return reply->is_inconclusive ? PORT_UNKNOWN : PORT_NO_REPLY;
}

static void on_version_reply(void *self, struct http_batch *batch, void *tag, const struct http_reply *reply)
{
    struct port_answer *answer = tag;
    const char *greeting;
    json_t *body;

    (void)self, (void)batch;
    if (reply->outcome != HTTP_ANSWERED) {
        answer->result = classify_failure(reply);
        snprintf(answer->text, sizeof answer->text, "%s", reply->problem);
        return;
    }
    body = json_loadb(reply->body, reply->body_bytes, 0, NULL);
    greeting = json_get_text(body, PREFLIGHT_GREETING_KEY);
    answer->result = greeting != NULL                                      ? PORT_PREFLIGHT
                     : json_is_string(json_object_get(body, "etcdserver")) ? PORT_ETCD
                                                                           : PORT_OTHER;
    snprintf(answer->text, sizeof answer->text, "%s", greeting != NULL ? greeting : "");
    answer->took_ms = reply->took_ms;
    answer->clock_skew_ms = etcd_clock_off_ms(http_reply_date_s(reply), unix_ms(), reply->took_ms);
    json_decref(body);
}

/* Queries the URLs that have not responded yet. `tls_or_null` overrides the client's TLS configuration. */
static void probe_pending(struct etcd_client *client, const char *const *urls, size_t count,
                          const struct http_tls *tls_or_null, struct deadline deadline, struct port_answer *out_answers)
{
    const struct etcd_request request = {.path = "/version", .is_anonymous = true, .tls = tls_or_null};
    struct http_batch *batch;

    if (!http_batch_begin(client->http, deadline, on_version_reply, NULL, &batch, NULL))
        return;
    for (size_t i = 0; i < count; i++)
        if (out_answers[i].result <= PORT_NO_REPLY)
            etcd_batch_add(client, batch, urls[i], &request, &out_answers[i]);
    http_batch_run(batch, false);
}

void etcd_probe_ports(void *client, const char *const *urls, size_t count, const struct tls_files *files_or_null,
                      struct deadline deadline, struct port_answer *out_answers)
{
    struct http_tls tls = {.limits_to_tls12 = true};

    memset(out_answers, 0, count * sizeof *out_answers);
    if (files_or_null != NULL) {
        tls.ca_file = files_or_null->authority;
        tls.cert_file = files_or_null->certificate;
        tls.key_file = files_or_null->key;
        tls.verifies_host_first = tls.cert_file[0] == '\0';
        probe_pending(client, urls, count, &tls, deadline, out_answers);
        tls.limits_to_tls12 = false; /* some servers support only TLS 1.3 */
    }
    probe_pending(client, urls, count, files_or_null != NULL ? &tls : NULL, deadline, out_answers);
}

/* --- server certificates --- */
static void ignore_reply(void *self, size_t index, const struct http_reply *reply)
{
    (void)self, (void)index, (void)reply; /* even a failed handshake delivers the certificate */
}

struct certificate_times etcd_read_certificate(void *self, const char *url, const char *authority_or_null,
                                               struct deadline deadline)
{
    struct etcd_client *client = self;
    const struct http_tls tls = {.ca_file = client->checked_ca, .cert_file = "", .key_file = ""};
    const struct etcd_request request = {.path = "/version",
                                         .is_anonymous = true,
                                         .tls = authority_or_null != NULL ? &tls : NULL,
                                         .needs_handshake = true,
                                         .can_be_interrupted = true};

    if (!url_is_https(url))
        return (struct certificate_times){0};
    if (authority_or_null != NULL)
        snprintf(client->checked_ca, sizeof client->checked_ca, "%s", authority_or_null);
    etcd_send_all(client, &url, 1, &request, deadline, ignore_reply, NULL);
    return http_client_certificate_times(client->http, url);
}

/* --- etcd flags --- */
bool etcd_read_command(const char *text, size_t bytes, struct member_settings *out)
{
    json_t *vars = json_loadb(text, bytes, JSON_DECODE_INT_AS_REAL, NULL), *args = json_object_get(vars, "cmdline");
    size_t count = json_array_size(args);
    const char *program = json_string_value(json_array_get(args, 0));
    struct etcd_flags flags = {.is_whole = false}; /* ETCD_ variables set flags too, and etcd does not show them */

    for (size_t i = 1; i < count; i++) {
        const char *word = json_string_value(json_array_get(args, i));
        if (word == NULL)
            continue;
        etcd_flags_parse_argument(&flags, word, json_string_value(json_array_get(args, i + 1)));
    }
    if (program != NULL) {
        out->flags = flags;
        out->is_bitnami = strstr(program, "/bitnami/") != NULL;
    }
    json_decref(vars);
    return program != NULL;
}

static void on_metrics_reply(void *self, size_t index, const struct http_reply *reply)
{
    struct member_settings *members = self;

    if (!http_reply_is_ok(reply))
        return;
    (void)etcd_wire_read_quota(reply->body, reply->body_bytes, &members[index].quota_bytes);
    etcd_wire_read_round_trips(reply->body, reply->body_bytes, &members[index].round_trips);
}

static void on_vars_reply(void *self, size_t index, const struct http_reply *reply)
{
    struct member_settings *members = self;

    if (http_reply_is_ok(reply))
        (void)etcd_read_command(reply->body, reply->body_bytes, &members[index]);
}

void etcd_read_flags(void *client, const char *const *addresses, size_t count, struct deadline deadline,
                     struct member_settings *out)
{
    const struct etcd_request metrics = {.path = "/metrics", .is_anonymous = true, .max_body_bytes = METRICS_BYTES};
    const struct etcd_request vars = {.path = "/debug/vars", .is_anonymous = true, .max_body_bytes = METRICS_BYTES};

    memset(out, 0, count * sizeof *out);
    etcd_send_all(client, addresses, count, &metrics, deadline, on_metrics_reply, out);
    etcd_send_all(client, addresses, count, &vars, deadline, on_vars_reply, out);
}

/* --- disk metrics --- */
static void on_disk_reply(void *self, size_t index, const struct http_reply *reply)
{
    (void)index;
    if (http_reply_is_ok(reply))
        (void)etcd_wire_read_disk_counters(reply->body, reply->body_bytes, self);
}

/* Compression would cost both sides more than the bytes do, since the address is local. */
void etcd_read_disk_counters(void *client, const char *address, struct deadline deadline, struct disk_counters *out)
{
    const struct etcd_request metrics = {
        .path = "/metrics", .is_anonymous = true, .max_body_bytes = METRICS_BYTES, .can_be_interrupted = true};

    etcd_send_all(client, &address, 1, &metrics, deadline, on_disk_reply, out);
}

/* --- cluster version --- */
/* Parses {"etcdserver":"3.5.36","etcdcluster":"3.5.0"}. A new cluster briefly reports "not_decided", and a lagging
 * member may report an older version. */
static void on_cluster_version_reply(void *self, size_t index, const struct http_reply *reply)
{
    struct version_range *versions = self;
    json_t *root = etcd_reply_json(reply, 0);
    const char *text = json_get_text(root, "etcdcluster");

    (void)index;
    if (text != NULL)
        version_range_add(versions, version_parse(text));
    json_decref(root);
}

void etcd_cluster_version(void *client, const char *const *addresses, size_t count, struct deadline deadline,
                          char out[VERSION_BYTES])
{
    struct version_range versions = {0};
    const struct etcd_request request = {.path = "/version", .is_anonymous = true};

    out[0] = '\0';
    etcd_send_all(client, addresses, count, &request, deadline, on_cluster_version_reply, &versions);
    versions.lowest.patch_plus_one = VERSION_PATCH_UNKNOWN; /* a cluster version always has patch level 0 */
    version_text(versions.lowest, out, VERSION_BYTES);
}

/* --- v2 keys --- */
/* Parses {"action":"get","node":{"dir":true,"nodes":[...]}}. If the v2 API is disabled, the response is a 404. */
static void on_keys_reply(void *self, size_t index, const struct http_reply *reply)
{
    enum tri *has = self;
    json_t *root = etcd_reply_json(reply, 0);
    const json_t *node = json_object_get(root, "node");

    (void)index;
    if (json_array_size(json_object_get(node, "nodes")) > 0)
        *has = TRI_YES;
    else if (json_is_object(node) && *has == TRI_UNKNOWN)
        *has = TRI_NO;
    json_decref(root);
}

enum tri etcd_has_v2_keys(void *client, const char *const *addresses, size_t count, struct deadline deadline)
{
    enum tri has = TRI_UNKNOWN;

    etcd_send_all(client, addresses, count, &(struct etcd_request){.path = "/v2/keys/"}, deadline, on_keys_reply, &has);
    return has;
}

/* --- peer port --- */
struct search {
    const struct member_list *list;
    bool is_known;
};

/* Here etcd writes IDs as 64-bit JSON numbers. The parser keeps the top 53 bits, which is enough to match them. */
static void on_members_reply(void *self, size_t index, const struct http_reply *reply)
{
    struct search *search = self;
    json_t *members = etcd_reply_json(reply, JSON_DECODE_INT_AS_REAL), *member;
    size_t i;

    (void)index;
    json_array_foreach (members, i, member) {
        double id = json_real_value(json_object_get(member, "id"));
        for (size_t k = 0; id > 0 && k < search->list->count; k++)
            search->is_known |= id == (double)search->list->members[k].id.value;
    }
    json_decref(members);
}

bool etcd_knows_members(void *client, const char *peer_url, const struct member_list *list, struct deadline deadline)
{
    struct search search = {.list = list};
    const struct etcd_request request = {.path = "/members", .is_anonymous = true};

    etcd_send_all(client, &peer_url, 1, &request, deadline, on_members_reply, &search);
    return search.is_known;
}
