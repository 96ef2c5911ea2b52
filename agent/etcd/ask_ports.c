#include "usher/etcd/ask_ports.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

#include "client_parts.h"

static int64_t clock_ms(void)
{
    struct timespec now;

    clock_gettime(CLOCK_REALTIME, &now);
    return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

int64_t etcd_clock_off_ms(int64_t date_s, int64_t now_ms, int64_t took_ms)
{
    int64_t least_ms = date_s * 1000 - now_ms, most_ms = date_s * 1000 + 1000 - (now_ms - took_ms);

    return date_s == 0 ? 0 : least_ms > 0 ? least_ms : most_ms < 0 ? most_ms : 0;
}

/* --- port identification --- */
static enum port_result classify_failure(const struct http_reply *reply)
{
    if (reply->distrust == HTTP_WE_DISTRUST)
        return PORT_SERVER_UNTRUSTED;
    if (reply->distrust == HTTP_THEY_DISTRUST)
        return PORT_CLIENT_REJECTED;
    return reply->is_inconclusive ? PORT_UNKNOWN : PORT_SILENT;
}

static void on_version_reply(void *self, struct http_batch *batch, void *tag, const struct http_reply *reply)
{
    struct port_answer *answer = tag;
    const char *greeting;
    json_t *body;

    (void)self, (void)batch;
    if (reply->outcome != HTTP_ANSWERED) {
        answer->word = classify_failure(reply);
        snprintf(answer->text, sizeof answer->text, "%s", reply->problem);
        return;
    }
    body = json_loadb(reply->body, reply->body_bytes, 0, NULL);
    greeting = json_string_value(json_object_get(body, PREFLIGHT_GREETING_KEY));
    answer->word = greeting != NULL                                      ? PORT_PREFLIGHT
                   : json_is_string(json_object_get(body, "etcdserver")) ? PORT_ETCD
                                                                         : PORT_OTHER;
    snprintf(answer->text, sizeof answer->text, "%s", greeting != NULL ? greeting : "");
    answer->took_ms = reply->took_ms;
    answer->clock_skew_ms = etcd_clock_off_ms(http_reply_date_s(reply), clock_ms(), reply->took_ms);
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
        if (out_answers[i].word <= PORT_SILENT)
            etcd_batch_add(client, batch, urls[i], &request, &out_answers[i]);
    http_batch_run(batch, false);
}

void etcd_probe_ports(struct etcd_client *client, const char *const *urls, size_t count,
                      const struct tls_files *files_or_null, struct deadline deadline, struct port_answer *out_answers)
{
    struct http_tls tls = {.limits_to_tls12 = true};

    memset(out_answers, 0, count * sizeof *out_answers);
    if (files_or_null != NULL) {
        tls.ca_file = files_or_null->authority;
        tls.cert_file = files_or_null->certificate;
        tls.key_file = files_or_null->key;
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

void etcd_read_certificates(struct etcd_client *client, const char *const *urls, size_t count, struct deadline deadline,
                            struct certificate_times *out)
{
    /* is_write forces a new connection: a reused one may predate the certificate file. */
    const struct etcd_request request = {
        .path = "/version", .is_anonymous = true, .is_write = true, .can_be_interrupted = true};

    etcd_send_all(client, urls, count, &request, deadline, ignore_reply, NULL);
    for (size_t i = 0; i < count; i++)
        out[i] = http_client_certificate_times(client->http, urls[i]);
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
    etcd_wire_read_round_trips(reply->body, reply->body_bytes, &members[index].ways);
}

static void on_vars_reply(void *self, size_t index, const struct http_reply *reply)
{
    struct member_settings *members = self;

    if (http_reply_is_ok(reply))
        (void)etcd_read_command(reply->body, reply->body_bytes, &members[index]);
}

void etcd_read_flags(struct etcd_client *client, const char *const *addresses, size_t count, struct deadline deadline,
                     struct member_settings *out)
{
    const struct etcd_request metrics = {.path = "/metrics", .is_anonymous = true, .max_body_bytes = METRICS_BYTES};
    const struct etcd_request vars = {.path = "/debug/vars", .is_anonymous = true, .max_body_bytes = METRICS_BYTES};

    memset(out, 0, count * sizeof *out);
    etcd_send_all(client, addresses, count, &metrics, deadline, on_metrics_reply, out);
    etcd_send_all(client, addresses, count, &vars, deadline, on_vars_reply, out);
}
