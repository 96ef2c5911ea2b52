/* Implements struct etcd_api and struct maintenance_api. */
#include <assert.h>
#include <stdio.h>

#include "calls.h"
#include "usher/client/etcd/etcd_client.h"
#include "usher/client/etcd/etcd_wire.h"
#include "usher/client/etcd/maintenance.h"
#include "usher/client/etcd/probes.h"
#include "usher/util/bounded_text.h"
#include "usher/util/log.h"

/* The previous certificates exist only in this process's memory, so a restart would lock the agent out. */
static void warn_of_former_certificates(struct real_world *real)
{
    size_t count = http_client_previous_tls_hosts(real->client.http);

    if (count > 0 && !real->warned_of_former_certificates) {
        struct message warning;
        message_set(&warning,
                    "%zu etcd member(s) accept only the certificates from before the rotation, which the agent "
                    "holds only in memory",
                    count);
        message_next(&warning, "%s", reason_remedy(REASON_ACCESS_OUR_CERTIFICATE));
        log_message(LOG_LEVEL_WARN, reason_name(REASON_ACCESS_OUR_CERTIFICATE), &warning);
    }
    real->warned_of_former_certificates = count > 0;
}

static void warn_of_unusable_files(struct real_world *real)
{
    bool is_unusable = http_client_files_are_unusable(real->client.http);

    if (is_unusable && !real->warned_of_unusable_files) {
        struct message warning;
        message_set(&warning, "the client certificate and key are not a usable pair: after its next restart, the agent "
                              "cannot connect to etcd");
        message_next(&warning, "replace the files of --cert and --key with a matching certificate and key");
        log_message(LOG_LEVEL_WARN, NULL, &warning);
    }
    real->warned_of_unusable_files = is_unusable;
}

static void add_member(struct real_world *real, const char *address, const struct url_list *peer_urls, const char *end,
                       struct deadline deadline, struct etcd_answer *out, struct member_list *out_list)
{
    struct bounded_text body = {.max_bytes = MEMBER_URLS_MAX * URL_BYTES + 128};

    etcd_wire_write_urls(&body, "{\"peerURLs\":", peer_urls, end);
    etcd_client_add(&real->client, address, bounded_text_c(&body), deadline, out, out_list);
    bounded_text_done(&body);
}

static void call_with_id(struct real_world *real, const char *address, const char *path, const char *key,
                         struct member_id id, enum reply_kind kind, struct deadline deadline, struct etcd_answer *out)
{
    char body[96];

    snprintf(body, sizeof body, "{\"%s\":\"%llu\"}", key, (unsigned long long)id.value);
    etcd_client_call(&real->client, address, path, body, kind, deadline, out);
}

static bool poll_cluster(void *self, const struct poll_request *request, struct deadline deadline,
                         struct cluster_view *out_view, struct usher_error *err)
{
    struct real_world *real = self;
    bool is_done = etcd_client_poll(&real->client, request, deadline, out_view, err);

    warn_of_former_certificates(real);
    warn_of_unusable_files(real);
    return is_done;
}

static void add_learner(void *self, const char *address, const struct url_list *peer_urls, struct deadline deadline,
                        struct etcd_answer *out, struct member_list *out_list)
{
    add_member(self, address, peer_urls, ",\"isLearner\":true}", deadline, out, out_list);
}

static void add_voter(void *self, const char *address, const struct url_list *peer_urls, struct deadline deadline,
                      struct etcd_answer *out, struct member_list *out_list)
{
    add_member(self, address, peer_urls, "}", deadline, out, out_list);
}

static void promote(void *self, const char *address, struct member_id id, struct deadline deadline,
                    struct etcd_answer *out)
{
    call_with_id(self, address, "/v3/cluster/member/promote", "ID", id, REPLY_HEADER, deadline, out);
}

static void remove_member(void *self, const char *address, struct member_id id, struct deadline deadline,
                          struct etcd_answer *out)
{
    call_with_id(self, address, "/v3/cluster/member/remove", "ID", id, REPLY_HEADER, deadline, out);
}

static void update_peer_urls(void *self, const char *address, struct member_id id, const struct url_list *peer_urls,
                             struct deadline deadline, struct etcd_answer *out)
{
    struct bounded_text body = {.max_bytes = MEMBER_URLS_MAX * URL_BYTES + 128};
    char prefix[96];

    assert(peer_urls->count > 0); /* an empty list makes etcd panic, also on every restart */
    snprintf(prefix, sizeof prefix, "{\"ID\":\"%llu\",\"peerURLs\":", (unsigned long long)id.value);
    etcd_wire_write_urls(&body, prefix, peer_urls, "}");
    etcd_client_call(self, address, "/v3/cluster/member/update", bounded_text_c(&body), REPLY_HEADER, deadline, out);
    bounded_text_done(&body);
}

static void move_leader(void *self, const char *address, struct member_id to, struct deadline deadline,
                        struct etcd_answer *out)
{
    call_with_id(self, address, "/v3/maintenance/transfer-leadership", "targetID", to, REPLY_BARE, deadline, out);
}

static void propose_noop(void *self, const char *address, struct deadline deadline, struct etcd_answer *out)
{
    etcd_client_call(self, address, "/v3/maintenance/alarm", "{\"action\":\"GET\"}", REPLY_HEADER, deadline, out);
}

const struct etcd_api etcd_calls = {
    .poll = poll_cluster,
    .ask = etcd_client_ask,
    .read_local_members = etcd_client_own_list,
    .read_disk_counters = etcd_read_disk_counters,
    .read_cluster_version = etcd_cluster_version,
    .check_trial = etcd_check_trial,
    .read_flags = etcd_read_flags,
    .hold_stream = etcd_client_hold_stream,
    .release_stream = etcd_client_release_stream,
    .add_learner = add_learner,
    .add_voter = add_voter,
    .promote = promote,
    .remove = remove_member,
    .update_peer_urls = update_peer_urls,
    .move_leader = move_leader,
    .propose_noop = propose_noop,
};

static bool snapshot(void *self, const char *address, const struct snapshot_sink *sink, struct deadline deadline,
                     struct usher_error *err)
{
    struct real_world *real = self;
    const struct snapshot_limits limits = {deadline, SNAPSHOT_SILENCE_MS, real->world.clock.is_stopping, real};

    return etcd_client_snapshot(&real->client, address, sink, &limits, err);
}

static void refresh_free_pages(void *self, const char *address, struct deadline deadline, struct etcd_answer *out)
{
    etcd_client_call(self, address, "/v3/lease/grant", "{\"TTL\":\"1\"}", REPLY_HEADER, deadline, out);
}

static void disarm_alarm(void *self, const char *address, struct alarm alarm, struct deadline deadline,
                         struct etcd_answer *out)
{
    char body[96];

    snprintf(body, sizeof body, "{\"action\":\"DEACTIVATE\",\"memberID\":\"%llu\",\"alarm\":\"%s\"}",
             (unsigned long long)alarm.member.value, alarm_type_name(alarm.type));
    /* etcd 3.4 answers without a header. */
    etcd_client_call(self, address, "/v3/maintenance/alarm", body, REPLY_BARE, deadline, out);
}

const struct maintenance_api maintenance_calls = {
    .snapshot = snapshot,
    .hash_keys = etcd_client_hash_keys,
    .compact = etcd_client_compact,
    .refresh_free_pages = refresh_free_pages,
    .defragment = etcd_client_defragment,
    .disarm_alarm = disarm_alarm,
    .has_v2_keys = etcd_has_v2_keys,
    .raw_request = etcd_client_plain_call,
    .auth_is_enabled = etcd_auth_is_enabled,
    .renew_token = etcd_auth_renew_token,
};
