/* Implements struct etcd_api and struct maintenance_api. */
#include <stdio.h>
#include <string.h>

#include "calls.h"
#include "usher/client/etcd/etcd_client.h"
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

static bool poll_cluster(void *self, const struct poll_request *request, struct deadline deadline,
                         struct cluster_view *out_view, struct usher_error *err)
{
    struct real_world *real = self;
    bool is_done = etcd_client_poll(&real->client, request, deadline, out_view, err);

    warn_of_former_certificates(real);
    warn_of_unusable_files(real);
    return is_done;
}

static void move_leader(void *self, const char *address, struct member_id to, struct deadline deadline,
                        struct etcd_answer *out)
{
    char body[96];

    snprintf(body, sizeof body, "{\"targetID\":\"%llu\"}", (unsigned long long)to.value);
    etcd_client_call(self, address, "/v3/maintenance/transfer-leadership", body, REPLY_BARE, deadline, out);
}

static void propose_noop(void *self, const char *address, struct deadline deadline, struct etcd_answer *out)
{
    /* etcd 3.4 answers without a header. */
    etcd_client_call(self, address, "/v3/maintenance/alarm", "{\"action\":\"GET\"}", REPLY_BARE, deadline, out);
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

static bool is_raw_write_allowed(const char *path)
{
    static const char *const prefixes[] = {"/v3/kv/range", "/v3/kv/txn", "/v3/kv/lease/", "/v3/lease/", "/v3/auth/"};

    for (size_t i = 0; i < sizeof prefixes / sizeof prefixes[0]; i++)
        if (strncmp(path, prefixes[i], strlen(prefixes[i])) == 0)
            return strstr(path, "..") == NULL;
    return false;
}

/* Otherwise this would be a way around struct destructive_api. */
static void raw_request(void *self, const char *address, const char *path, const char *body, struct deadline deadline,
                        struct plain_response *out)
{
    if (body == NULL || is_raw_write_allowed(path)) {
        etcd_client_plain_call(self, address, path, body, deadline, out);
        return;
    }
    out->status = 0;
    bounded_text_init(&out->text, PROBLEM_BYTES);
    bounded_text_printf(&out->text, "%.100s may not be sent as a raw request", path);
}

const struct maintenance_api maintenance_calls = {
    .snapshot = snapshot,
    .hash_keys = etcd_client_hash_keys,
    .refresh_free_pages = refresh_free_pages,
    .defragment = etcd_client_defragment,
    .disarm_alarm = disarm_alarm,
    .has_v2_keys = etcd_has_v2_keys,
    .raw_request = raw_request,
    .auth_is_enabled = etcd_auth_is_enabled,
    .renew_token = etcd_auth_renew_token,
};
