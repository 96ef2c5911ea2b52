/*
 * Calls to a given member, status reads and peer metrics. Polling is in etcd_poll.c, authentication in etcd_login.c and
 * etcd_token.c, and common request setup in etcd_request.c.
 */
#include "usher/etcd/etcd_client.h"

#include <arpa/inet.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include "usher/core/cluster/version.h"
#include "usher/etcd/etcd_wire.h"

static struct http_tls tls_of(const struct tls_settings *settings)
{
    return (struct http_tls){settings->cacert, settings->cert, settings->key, settings->server_name, true, false};
}

bool etcd_client_init(struct etcd_client *client, const struct settings *settings, int wake_fd, struct usher_error *err)
{
    memset(client, 0, offsetof(struct etcd_client, held));
    client->settings = settings;
    client->tls = tls_of(&settings->tls);
    client->remote_tls = tls_of(&settings->remote_tls);
    client->login.is_wanted = true;
    return http_client_new(wake_fd, &client->http, err);
}

void etcd_client_done(struct etcd_client *client)
{
    if (client->http == NULL)
        return;
    etcd_client_forget_login(client);
    http_client_free(client->http);
    client->http = NULL;
}

struct one_call {
    enum reply_kind kind;
    struct etcd_answer *out;
    struct member_list *list_or_null; /* receives the member list, if the response has one */
};

static bool read_success(struct one_call *call, const struct http_reply *reply, struct etcd_header *out_header,
                         struct usher_error *err)
{
    if (call->kind == REPLY_ADDED) {
        if (call->list_or_null != NULL &&
            !etcd_wire_read_list(reply->body, reply->body_bytes, out_header, call->list_or_null, NULL))
            call->list_or_null->count = 0;
        return etcd_wire_read_added(reply->body, reply->body_bytes, out_header, &call->out->added, err);
    }
    if (call->kind == REPLY_BARE)
        return etcd_wire_is_object(reply->body, reply->body_bytes) ||
               usher_error_set(err, "the response is not a JSON object from etcd");
    return etcd_wire_read_header(reply->body, reply->body_bytes, out_header, err);
}

static void take_call(void *self, struct http_batch *batch, void *tag, const struct http_reply *reply)
{
    struct one_call *call = self;
    struct etcd_answer *out = call->out;
    struct etcd_header header = {{0}, {0}};
    struct usher_error err = {0};

    (void)batch;
    (void)tag;
    if (reply->outcome != HTTP_ANSWERED) {
        out->outcome = reply->outcome == HTTP_NOT_SENT ? CALL_NOT_SENT : CALL_UNKNOWN;
        snprintf(out->message, sizeof out->message, "%s", reply->problem);
        return;
    }
    if (reply->status != 200) {
        out->refusal = etcd_wire_read_refusal(reply->body, reply->body_bytes, out->message, sizeof out->message);
        out->outcome = etcd_refusal_is_ambiguous(out->refusal) ? CALL_UNKNOWN : CALL_REFUSED;
        return;
    }
    out->outcome = read_success(call, reply, &header, &err) ? CALL_OK : CALL_UNKNOWN;
    out->cluster = header.cluster;
    if (out->outcome != CALL_OK)
        snprintf(out->message, sizeof out->message, "%.200s", err.text);
}

static void call_once(struct etcd_client *client, const char *address, const char *path, const char *body,
                      struct one_call *call, struct deadline deadline)
{
    char url[HTTP_URL_BYTES];
    struct http_batch *batch;
    struct http_request request;
    struct usher_error err = {0};

    memset(call->out, 0, sizeof *call->out);
    if (!http_batch_begin(client->http, deadline, take_call, call, &batch, &err)) {
        call->out->outcome = CALL_NOT_SENT;
        return;
    }
    request = etcd_client_request(client, address, path, body, url);
    request.is_write = request.takes_kept = true;
    http_batch_add(batch, &request);
    http_batch_run(batch, client->gives_way);
}

static bool is_about_the_token(enum etcd_refusal refusal)
{
    return refusal == REFUSAL_BAD_TOKEN || refusal == REFUSAL_USER_EMPTY;
}

/* etcd rejects a call without a token with "user name is empty", which hides why the login failed. */
static void say_why_no_token(const struct etcd_client *client, struct etcd_answer *out)
{
    char message[PROBLEM_BYTES];

    if (out->outcome != CALL_REFUSED || !is_about_the_token(out->refusal) || client->login.problem[0] == '\0')
        return;
    snprintf(message, sizeof message, "%.100s (no auth token: %.130s)", out->message, client->login.problem);
    memcpy(out->message, message, sizeof out->message);
}

static void call_with_token(struct etcd_client *client, const char *address, const char *path, const char *body,
                            struct one_call *call, struct deadline deadline)
{
    const struct etcd_answer *out = call->out;

    (void)etcd_client_authenticate(client, &address, 1, deadline_left_ms(deadline) / 2);
    call_once(client, address, path, body, call, deadline);
    if (out->outcome == CALL_REFUSED && is_about_the_token(out->refusal)) { /* etcd rejected it without executing it */
        etcd_client_token_refused(client, address);
        if (etcd_client_authenticate(client, &address, 1, deadline_left_ms(deadline) / 2))
            call_once(client, address, path, body, call, deadline);
    }
    say_why_no_token(client, call->out);
}

void etcd_client_call(struct etcd_client *client, const char *address, const char *path, const char *body,
                      enum reply_kind kind, struct deadline deadline, struct etcd_answer *out)
{
    struct one_call call = {kind, out, NULL};

    call_with_token(client, address, path, body, &call, deadline);
}

void etcd_client_add(struct etcd_client *client, const char *address, const char *body, struct deadline deadline,
                     struct etcd_answer *out, struct member_list *out_list_or_null)
{
    struct one_call call = {REPLY_ADDED, out, out_list_or_null};

    call_with_token(client, address, "/v3/cluster/member/add", body, &call, deadline);
}

struct gauge_taker {
    struct gauge_reading *readings;
    struct member_id target;
};

struct status_taker {
    struct etcd_client *client;
    const char *const *addresses;
    struct etcd_status *statuses;
    bool *known;
    bool was_refused;                         /* because of the token */
    const struct gauge_taker *gauges_or_null; /* if set, also read the peer metrics of all addresses but the first */
};

enum { ASKED_METRICS = 1 << 16, ASKED_GAUGES = 1 << 17 }; /* flags in a tag, added to the index */

/* The kernel's TCP tables show an IPv4 address as an IPv4-mapped IPv6 address. */
static void note_address(const char *text, uint8_t out[TCP_ADDRESS_BYTES])
{
    char mapped[INET6_ADDRSTRLEN + 8];

    snprintf(mapped, sizeof mapped, "%s%.*s", strchr(text, ':') == NULL ? "::ffff:" : "", INET6_ADDRSTRLEN - 1, text);
    if (inet_pton(AF_INET6, mapped, out) != 1)
        memset(out, 0, TCP_ADDRESS_BYTES);
}

static void take_gauges(const struct gauge_taker *taker, size_t index, const struct http_reply *reply)
{
    struct gauge_reading *reading = &taker->readings[index];

    if (reply->outcome != HTTP_ANSWERED || reply->status != 200)
        return;
    etcd_wire_read_gauges(reply->body, reply->body_bytes, taker->target, reading);
    reading->way_ms = reply->took_ms;
    reading->is_here = reply->ours[0] != '\0' && strcmp(reply->ours, reply->theirs) == 0;
    note_address(reply->theirs, reading->address);
}

/* Fetches all metrics, compressed: that takes one round trip, and keeps the connection reusable. */
static void ask_gauges(struct etcd_client *client, struct http_batch *batch, const char *address, void *tag)
{
    char url[HTTP_URL_BYTES];
    struct http_request request = etcd_client_request(client, address, "/metrics", NULL, url);

    request.max_body_bytes = METRICS_BYTES;
    request.takes_gzip = true;
    request.tag = tag;
    http_batch_add(batch, &request);
}

/*
 * Applies only to members that the list shows as learners. A voter can handle a login, and then reports its current
 * role itself.
 */
static bool take_metrics(const struct told_cluster *told, const struct http_reply *reply, struct etcd_status *out)
{
    struct etcd_status status;
    bool sees_leader = false, is_learner = false;

    if (!etcd_wire_read_own_metrics(reply->body, reply->body_bytes, &status, &sees_leader))
        return false;
    for (size_t i = 0; i < told->learner_count; i++)
        is_learner |= member_id_equals(told->learners[i], status.member);
    if (!is_learner)
        return false;
    status.is_learner = true;
    status.cluster = told->cluster;
    if (sees_leader)
        status.leader = told->leader;
    *out = status;
    return true;
}

/*
 * Mirrors what a poll records, so that the first poll after a promotion needs only MemberList from the local etcd. A
 * learner rejects that call.
 */
static void note_lister(struct etcd_client *client, const char *address, const struct etcd_status *status)
{
    if (url_equals(client->settings->local_endpoint, address) &&
        etcd_has(version_parse(status->version), ETCD_LISTS_BY_QUORUM))
        client->lister = status->member;
}

static void take_status(void *self, struct http_batch *batch, void *tag, const struct http_reply *reply)
{
    struct status_taker *taker = self;
    size_t index = (uintptr_t)tag % ASKED_METRICS;
    struct etcd_status *status = &taker->statuses[index];
    char message[PROBLEM_BYTES], url[HTTP_URL_BYTES];
    struct http_request request;

    if ((uintptr_t)tag >= ASKED_GAUGES) {
        take_gauges(taker->gauges_or_null, index, reply);
        return;
    }
    if (reply->outcome != HTTP_ANSWERED)
        return;
    if (reply->status == 200) {
        taker->known[index] = (uintptr_t)tag >= ASKED_METRICS
                                  ? take_metrics(&taker->client->told, reply, status)
                                  : etcd_wire_read_status(reply->body, reply->body_bytes, status, NULL);
        if (taker->known[index])
            note_lister(taker->client, taker->addresses[index], status);
    } else if ((uintptr_t)tag < ASKED_METRICS &&
               is_about_the_token(etcd_wire_read_refusal(reply->body, reply->body_bytes, message, sizeof message))) {
        taker->was_refused = true;
        etcd_client_token_refused(taker->client, taker->addresses[index]);
        request = etcd_client_request(taker->client, taker->addresses[index], "/metrics", NULL, url);
        request.max_body_bytes = METRICS_BYTES;
        request.tag = (void *)((uintptr_t)tag | ASKED_METRICS);
        http_batch_add(batch, &request);
    }
}

static void ask_statuses(struct status_taker *taker, size_t count, struct deadline deadline)
{
    struct etcd_client *client = taker->client;
    struct http_batch *batch;

    if (!http_batch_begin(client->http, deadline, take_status, taker, &batch, NULL))
        return;
    for (size_t i = 0; i < count; i++) {
        char url[HTTP_URL_BYTES];
        struct http_request request =
            etcd_client_request(client, taker->addresses[i], "/v3/maintenance/status", "{}", url);
        request.tag = (void *)(uintptr_t)i;
        if (!taker->known[i])
            http_batch_add(batch, &request);
    }
    for (size_t i = 1; taker->gauges_or_null != NULL && i < count; i++)
        ask_gauges(client, batch, taker->addresses[i], (void *)(uintptr_t)(i + ASKED_GAUGES));
    http_batch_run(batch, false);
}

static void ask_both(struct status_taker *taker, size_t count, struct deadline deadline)
{
    for (size_t i = 0; i < count; i++)
        taker->known[i] = false;
    ask_statuses(taker, count, deadline);
    taker->gauges_or_null = NULL; /* metrics need no token, so do not fetch them again */
    if (taker->was_refused &&
        etcd_client_authenticate(taker->client, taker->addresses, count, deadline_left_ms(deadline) / 2))
        ask_statuses(taker, count, deadline);
}

void etcd_client_statuses(struct etcd_client *client, const char *const *addresses, size_t count,
                          struct deadline deadline, struct etcd_status *out_statuses, bool *out_known)
{
    struct status_taker taker = {client, addresses, out_statuses, out_known, false, NULL};

    ask_both(&taker, count, deadline);
}

void etcd_client_hear(struct etcd_client *client, const char *const *addresses, size_t count, struct member_id target,
                      struct deadline deadline, struct etcd_status *out_statuses, bool *out_known,
                      struct gauge_reading *out_readings)
{
    const struct gauge_taker gauges = {out_readings, target};
    struct status_taker taker = {client, addresses, out_statuses, out_known, false, &gauges};

    ask_both(&taker, count, deadline);
}

static void take_gauges_alone(void *self, struct http_batch *batch, void *tag, const struct http_reply *reply)
{
    (void)batch;
    take_gauges(self, (size_t)(uintptr_t)tag, reply);
}

void etcd_client_gauges(struct etcd_client *client, const char *const *addresses, size_t count, struct member_id target,
                        struct deadline deadline, struct gauge_reading *out_readings)
{
    struct gauge_taker taker = {out_readings, target};
    struct http_batch *batch;

    if (!http_batch_begin(client->http, deadline, take_gauges_alone, &taker, &batch, NULL))
        return;
    for (size_t i = 0; i < count; i++)
        ask_gauges(client, batch, addresses[i], (void *)(uintptr_t)i);
    http_batch_run(batch, false);
}

struct list_taker {
    struct etcd_header header;
    struct member_list *list;
    bool is_read;
};

static void take_own_list(void *self, struct http_batch *batch, void *tag, const struct http_reply *reply)
{
    struct list_taker *taker = self;

    (void)batch;
    (void)tag;
    taker->is_read = reply->outcome == HTTP_ANSWERED && reply->status == 200 &&
                     etcd_wire_read_list(reply->body, reply->body_bytes, &taker->header, taker->list, NULL);
}

bool etcd_client_own_list(struct etcd_client *client, const char *address, struct deadline deadline,
                          struct cluster_id *out_cluster, struct member_id *out_from, struct member_list *out_list)
{
    struct list_taker taker = {.list = out_list};
    char url[HTTP_URL_BYTES];
    struct http_request request =
        etcd_client_request(client, address, "/v3/cluster/member/list", "{\"linearizable\":false}", url);
    struct http_batch *batch;

    if (!http_batch_begin(client->http, deadline, take_own_list, &taker, &batch, NULL))
        return false;
    http_batch_add(batch, &request);
    http_batch_run(batch, false);
    if (taker.is_read) {
        *out_cluster = taker.header.cluster;
        *out_from = taker.header.member;
    }
    return taker.is_read;
}
