#include "usher/serve/status_formats.h"

#include <inttypes.h>
#include <math.h>
#include <string.h>

#include "sites.h"
#include "usher/core/sidecar/quorum.h"
#include "usher/serve/probe_verdict.h"

/* Starts a metric family, so that each has exactly one HELP and one TYPE line. */
static void family(struct bounded_text *text, const char *name, const char *type, const char *help)
{
    (void)bounded_text_printf(text, "# HELP etcd_usher_%s %s\n# TYPE etcd_usher_%s %s\n", name, help, name, type);
}

/* NAN means unknown. It makes comparisons in alert rules false, whereas 0 could trigger or hide an alert. */
static void gauge(struct bounded_text *text, const char *name, const char *help, double value)
{
    family(text, name, "gauge", help);
    if (isnan(value))
        (void)bounded_text_printf(text, "etcd_usher_%s NaN\n", name);
    else
        (void)bounded_text_printf(text, "etcd_usher_%s %.15g\n", name, value);
}

static double nan_unless(bool is_known, double value) { return is_known ? value : (double)NAN; }

static void counter(struct bounded_text *text, const char *name, const char *help, uint64_t value)
{
    family(text, name, "counter", help);
    (void)bounded_text_printf(text, "etcd_usher_%s %" PRIu64 "\n", name, value);
}

/* Writes a sample with one label. The values are our own constants, and need no escaping. */
static void labelled(struct bounded_text *text, const char *name, const char *label, const char *label_value,
                     uint64_t value)
{
    (void)bounded_text_printf(text, "etcd_usher_%s{%s=\"%s\"} %" PRIu64 "\n", name, label, label_value, value);
}

/* "Never" is NaN: an age of 0 would look recent. */
static void age(struct bounded_text *text, const char *name, const char *help, int64_t at_ms, int64_t now_ms)
{
    family(text, name, "gauge", help);
    if (at_ms < 0)
        (void)bounded_text_printf(text, "etcd_usher_%s NaN\n", name);
    else
        (void)bounded_text_printf(text, "etcd_usher_%s %.3f\n", name,
                                  (double)(now_ms > at_ms ? now_ms - at_ms : 0) / 1000.0);
}

/* Versions come from etcd, so replace unexpected characters before they reach a label. */
static void add_version(struct bounded_text *text, const char *version)
{
    for (const char *c = version; *c; c++) {
        bool is_plain = (*c >= '0' && *c <= '9') || (*c >= 'a' && *c <= 'z') || (*c >= 'A' && *c <= 'Z') || *c == '.' ||
                        *c == '-' || *c == '+';
        (void)bounded_text_add(text, is_plain ? c : "_", 1);
    }
}

static void write_probes(struct bounded_text *text, const struct published_status *published, int64_t now_ms)
{
    gauge(text, "live", "1 if /livez passes (the agent's main loop is running), otherwise 0.",
          probe_judge(published, PROBE_LIVE, now_ms) == 0);
    gauge(text, "ready", "1 if /readyz passes (the local member is ready for clients), otherwise 0.",
          probe_judge(published, PROBE_READY, now_ms) == 0);
    gauge(text, "startup_done",
          "1 if /startupz passes (the agent has written a start plan since it started), otherwise 0.",
          probe_judge(published, PROBE_STARTUP, now_ms) == 0);
    gauge(text, "etcd_live", "1 if /etcd/livez, the liveness probe of the etcd container, passes, otherwise 0.",
          probe_judge(published, PROBE_ETCD_LIVE, now_ms) == 0);

    family(text, "ready_check", "gauge",
           "1 if a check of /readyz passes, otherwise 0. Label check: the name of the check, as in /readyz?verbose.");
    uint32_t failed = probe_judge(published, PROBE_READY, now_ms);
    const char *name, *why;
    for (unsigned i = 0; probe_part(published, PROBE_READY, i, &name, &why); i++)
        labelled(text, "ready_check", "check", name, !(failed & UINT32_C(1) << i));

    age(text, "loop_turn_age_seconds",
        "Seconds since the last iteration of the agent's main loop. NaN before the first.",
        published->health.last_iteration_at_ms, now_ms);
    age(text, "quorum_read_age_seconds",
        "Seconds since the last successful linearizable read through the local etcd. NaN before the first.",
        published->health.quorum_read_at_ms, now_ms);
    age(text, "etcd_port_accept_age_seconds",
        "Seconds since the client port of the local etcd last accepted a connection from the agent. NaN before the "
        "first.",
        published->health.port_accepted_at_ms, now_ms);
    age(text, "member_list_age_seconds",
        "Seconds since the agent last read the member list from a cluster with quorum. NaN before the first read.",
        published->list_read_at_ms, now_ms);
    age(text, "uptime_seconds", "Seconds since the agent started.", published->started_at_ms, now_ms);
}

static void write_states(struct bounded_text *text, const struct published_status *published, int64_t now_ms)
{
    static const enum published_membership memberships[] = {PUBLISHED_MEMBERSHIP_UNKNOWN, PUBLISHED_NOT_LISTED,
                                                            PUBLISHED_LEARNER, PUBLISHED_VOTER};
    family(text, "membership", "gauge",
           "1 for the role of the local member in the last member list, 0 for the others. Label state: voter, learner, "
           "not-listed or unknown.");
    for (size_t i = 0; i < sizeof memberships / sizeof memberships[0]; i++)
        labelled(text, "membership", "state", published_membership_name(memberships[i]),
                 published->membership == memberships[i]);

    static const enum plan_state plans[] = {PLAN_UNKNOWN, PLAN_START, PLAN_HOLD, PLAN_REMOVED, PLAN_REFUSED};
    family(text, "plan_state", "gauge",
           "1 for the current state of the start plan, 0 for the others. Label state: start, hold, removed, refused or "
           "unknown.");
    for (size_t i = 0; i < sizeof plans / sizeof plans[0]; i++)
        labelled(text, "plan_state", "state", plan_state_name(plans[i]), published->plan == plans[i]);

    bool is_refused = published->plan == PLAN_REFUSED;
    family(text, "refused", "gauge",
           "1 while the agent refuses to start etcd until an operator intervenes, otherwise 0. Label reason: the name "
           "of the reason, or none.");
    labelled(text, "refused", "reason", is_refused ? reason_name(published->last_reason) : "none", is_refused);

    gauge(text, "is_leader", "1 if the local member is the Raft leader, otherwise 0.", published->is_leader);
    gauge(text, "leaving",
          "1 while the agent handles a leave request for the local member (for example from the preStop hook), "
          "otherwise 0.",
          published->is_leaving);
    gauge(text, "left",
          "1 if the agent has removed the local member from the cluster, for example in a scale-down, otherwise 0.",
          published->health.has_left);
    gauge(text, "removed",
          "1 if the local member was removed from the cluster by anything other than its own agent, otherwise 0.",
          published->health.was_removed);
    gauge(text, "warnings", "Number of warnings that /status currently lists.", (double)published->warning_count);

    bool is_waiting = published->waiting_for != REASON_UNKNOWN;
    family(text, "waiting", "gauge",
           "1 while the agent is waiting for a condition, otherwise 0. Label reason: the name of the reason, or none.");
    labelled(text, "waiting", "reason", is_waiting ? reason_name(published->waiting_for) : "none", is_waiting);
    bool has_time = is_waiting && published->waiting_since_ms >= 0 && now_ms > published->waiting_since_ms;
    gauge(text, "waiting_seconds", "Duration of the current wait in seconds. 0 if the agent is not waiting.",
          has_time ? (double)(now_ms - published->waiting_since_ms) / 1000.0 : 0.0);
}

static void write_learners(struct bounded_text *text, const struct published_status *published, int64_t now_ms)
{
    static const struct published_learner none = {.is_measured = true}; /* every value is 0 */
    const struct published_learner *learner = published->learner.is_known ? &published->learner : &none;

    gauge(text, "learner_progress_ratio",
          "Catch-up progress of the local learner, from 0 to 1: its applied index divided by the leader's commit "
          "index, or the received fraction of the initial snapshot. 1 for a voter.",
          learner->is_known ? learner->fraction : (double)(published->membership == PUBLISHED_VOTER));
    gauge(text, "learner_entries_to_go",
          "Number of committed Raft entries that the local learner has yet to apply. 0 if it is not a learner, NaN if "
          "unknown.",
          nan_unless(learner->is_measured, (double)learner->entries_to_go));
    gauge(text, "learner_bytes_to_go",
          "Bytes by which the local learner's database is smaller than the leader's while it catches up. 0 if it is "
          "not a learner, NaN if unknown.",
          nan_unless(learner->is_measured, (double)learner->bytes_to_go));
    gauge(text, "learner_seconds_to_go",
          "Estimated seconds until the local learner has caught up, at its average rate so far. 0 if it is not a "
          "learner, NaN if unknown.",
          nan_unless(learner->left_ms >= 0, (double)learner->left_ms / 1000.0));
    gauge(text, "learner_idle_seconds", "Seconds since the local learner last made progress. 0 if it is not a learner.",
          (double)learner->idle_ms / 1000.0);
    gauge(text, "learner_stalled",
          "1 if the local member is a learner that has made no progress for 30 seconds, otherwise 0.",
          learner->is_stalled);

    family(text, "other_learner_seconds", "gauge",
           "Seconds since this agent first saw another member as a learner, which can block further joins. Absent if "
           "there is none. Labels: member (its ID in hex), started (true once its etcd has started, otherwise false).");
    if (published->other_learner.id.value == 0)
        return;
    char hex[ID_TEXT_BYTES];
    id_to_hex(published->other_learner.id.value, hex);
    (void)bounded_text_printf(text, "etcd_usher_other_learner_seconds{member=\"%s\",started=\"%s\"} %.3f\n", hex,
                              published->other_learner.is_started ? "true" : "false",
                              (double)(now_ms - published->other_learner.since_ms) / 1000.0);
}

/* Writes NaN if the value depends on voters that were not queried, because 0 triggers an alert. */
static void write_tolerance(struct bounded_text *text, const struct published_status *published, size_t healthy,
                            size_t quorum)
{
    bool is_known = true;

    for (size_t i = 0; i < published->member_count; i++)
        is_known &= published->members[i].is_learner || published->members[i].is_healthy != TRI_UNKNOWN;
    gauge(text, "fault_tolerance_voters",
          "Number of healthy voters that can fail without a loss of quorum. NaN if it depends on voters whose health "
          "is unknown.",
          healthy > quorum ? (double)(healthy - quorum) : nan_unless(is_known, 0));
}

/* Uses the last member list regardless of health: the metric is about the effect of losing a site. */
static void write_sites(struct bounded_text *text, const struct published_status *published)
{
    struct site_member members[MEMBERS_MAX];
    struct sites sites;

    for (size_t i = 0; i < published->member_count; i++) {
        const struct published_member *member = &published->members[i];
        members[i] = (struct site_member){member->name, member->slot, member->peer_url, !member->is_learner};
    }
    sites_find(members, published->member_count, &sites);
    gauge(text, "side_has_quorum",
          "1 if the voters span several sites (Kubernetes clusters or StatefulSets) and one site holds a majority, so "
          "that losing it loses quorum, otherwise 0.",
          sites_find_majority(&sites) < sites.count);
}

static void write_cluster(struct bounded_text *text, const struct published_status *published)
{
    size_t voters, learners, healthy;
    published_status_count_members(published, &voters, &learners, &healthy);
    size_t quorum = quorum_size(voters);
    gauge(text, "voters", "Number of voting members in the last member list.", (double)voters);
    gauge(text, "learners", "Number of learners in the last member list.", (double)learners);
    gauge(text, "healthy_voters", "Number of voters that were healthy when this agent last checked them.",
          (double)healthy);
    gauge(text, "quorum_voters", "Number of voters needed for quorum. 0 until the member list has been read.",
          voters ? (double)quorum : 0.0);
    write_tolerance(text, published, healthy, quorum);
    write_sites(text, published);

    family(text, "etcd_version_info", "gauge",
           "Always 1, with one series for each etcd version seen in the cluster. Label version: the etcd version.");
    for (size_t i = 0; i < published->member_count; i++) {
        const char *version = published->members[i].version;
        bool is_known = !version[0];
        for (size_t k = 0; k < i && !is_known; k++)
            is_known = strcmp(published->members[k].version, version) == 0;
        if (is_known)
            continue;
        (void)bounded_text_add_c(text, "etcd_usher_etcd_version_info{version=\"");
        add_version(text, version);
        (void)bounded_text_add_c(text, "\"} 1\n");
    }
}

/* With a schedule but no known snapshot the timestamp is 0 (1970), so that an alert on its age fires. */
static void write_schedule(struct bounded_text *text, const struct published_schedule *schedule)
{
    gauge(text, "snapshot_timestamp_seconds",
          "Time of the last successful scheduled snapshot by any member, in Unix seconds. 0 if none is known, NaN "
          "without a schedule.",
          nan_unless(schedule->every_ms > 0, (double)schedule->last.at_s));
    gauge(text, "snapshot_bytes", "Size of the last successful scheduled snapshot in bytes. 0 if none is known.",
          (double)schedule->last.bytes);
    gauge(text, "snapshot_schedule_seconds",
          "Configured interval between scheduled snapshots in seconds. 0 without a schedule.",
          (double)schedule->every_ms / 1000.0);
    counter(text, "snapshots_taken_total", "Total number of scheduled snapshots that this agent has taken.",
            schedule->taken);
    counter(text, "snapshot_failures_total", "Total number of scheduled snapshots that this agent has failed to take.",
            schedule->failures);
}

static void write_certificates(struct bounded_text *text, const struct published_status *published)
{
    gauge(text, "certificate_end_timestamp_seconds",
          "Earliest expiry in the certificate chains that the local etcd serves and the one that the agent uses, in "
          "Unix seconds. NaN if none is known.",
          nan_unless(published->certificate_until_s != 0, (double)published->certificate_until_s));
    gauge(text, "certificate_due",
          "1 if one of those certificates is invalid, or expires within two weeks and within the last tenth of its "
          "lifetime, otherwise 0.",
          published->certificate_is_due);
    gauge(text, "peer_certificate_untrusted",
          "1 while the CAs that the local etcd loaded at startup do not accept the peer certificate that it serves, "
          "otherwise 0.",
          published->peer_certificate_is_untrusted);
}

static void write_disk(struct bounded_text *text, const struct disk_report *disk)
{
    gauge(text, "disk_fsync_seconds",
          "Average duration of the local etcd's WAL fsyncs in the last window, in seconds. NaN without recent writes.",
          nan_unless(disk->fsync_us > 0, (double)disk->fsync_us / 1e6));
    gauge(text, "disk_slow", "1 while the local member's disk is slow, otherwise 0. NaN without recent writes.",
          nan_unless(disk->state != DISK_UNKNOWN, disk->state == DISK_SLOW));
    gauge(text, "disk_stalled",
          "1 while the local etcd reports a leader, but serves no read and completes no write to its disk, otherwise "
          "0.",
          disk->state == DISK_STALLED);
}

static void write_alarms(struct bounded_text *text, const struct alarm_list *list)
{
    family(text, "alarms", "gauge",
           "Number of active etcd alarms, including those of removed members. Absent if unknown. Label type: NOSPACE "
           "or CORRUPT.");
    if (!list->is_known)
        return;
    labelled(text, "alarms", "type", alarm_type_name(ALARM_NO_SPACE), alarm_list_count(list, ALARM_NO_SPACE));
    labelled(text, "alarms", "type", alarm_type_name(ALARM_CORRUPT), alarm_list_count(list, ALARM_CORRUPT));
}

static void write_archives(struct bounded_text *text, const struct archive_usage *usage)
{
    family(text, "archive_bytes", "gauge",
           "Disk space used by archived data directories on this volume, in bytes. Absent if unknown. Label kind: "
           "replaced (by a restore; deleted only on request) or other.");
    if (!usage->is_known)
        return;
    labelled(text, "archive_bytes", "kind", "replaced", usage->replaced_bytes);
    labelled(text, "archive_bytes", "kind", "other", usage->bytes - usage->replaced_bytes);
}

static void write_counters(struct bounded_text *text, const struct published_counters *counters)
{
    counter(text, "turns_total", "Total number of iterations of the agent's main loop.", counters->iterations);
    counter(text, "member_adds_total", "Total number of times that this agent has added its member to the cluster.",
            counters->adds);
    counter(text, "promotions_total", "Total number of learners that this agent has promoted.", counters->promotions);
    counter(text, "removals_total", "Total number of members that this agent has removed.", counters->removals);
    counter(text, "url_updates_total", "Total number of peer URL updates that this agent has made.",
            counters->url_updates);
    counter(text, "leader_moves_total", "Total number of leadership transfers that this agent has made.",
            counters->leader_moves);
    counter(text, "archives_total", "Total number of data directories that this agent has archived or deleted.",
            counters->archives);
    counter(text, "record_writes_total", "Total number of writes to the set record by this agent.",
            counters->record_writes);
    counter(text, "waits_total", "Total number of join attempts in which the agent had to wait.", counters->waits);
    counter(text, "errors_total", "Total number of polls of the cluster that failed.", counters->errors);

    family(text, "leave_evaluations_total", "counter",
           "Total number of completed leave requests. Label result: left (the member was removed), stayed (it remains "
           "a member) or failed.");
    labelled(text, "leave_evaluations_total", "result", "left", counters->leaves_done);
    labelled(text, "leave_evaluations_total", "result", "stayed", counters->leaves_stayed);
    labelled(text, "leave_evaluations_total", "result", "failed", counters->leaves_failed);
}

static void write_http(struct bounded_text *text, const struct http_counters *http)
{
    counter(text, "http_requests_total", "Total number of HTTP requests that the agent has answered.", http->requests);
    counter(text, "http_not_found_total", "Total number of HTTP requests to the agent for an unknown path.",
            http->not_found);
    counter(text, "http_bad_methods_total",
            "Total number of HTTP requests to the agent that were rejected because of their method.",
            http->bad_methods);
    counter(text, "http_cut_off_total",
            "Total number of HTTP connections that the agent closed because a request arrived too slowly or the "
            "connection limit was reached.",
            http->cut_off);
    gauge(text, "http_connections", "Number of open HTTP connections to the agent.", (double)http->connections);
}

bool metrics_text_write(const struct published_status *published, const struct http_counters *http, const char *version,
                        int64_t now_ms, struct bounded_text *out_text)
{
    family(out_text, "build_info", "gauge", "Always 1. Label version: the version of etcd-usher.");
    (void)bounded_text_printf(out_text, "etcd_usher_build_info{version=\"%s\"} 1\n", version);
    write_probes(out_text, published, now_ms);
    write_states(out_text, published, now_ms);
    write_learners(out_text, published, now_ms);
    write_cluster(out_text, published);
    gauge(out_text, "client_connections",
          "Number of open TCP connections to the client port of the local etcd, excluding those from this pod or host "
          "and from other members. NaN if unknown.",
          nan_unless(published->clients.was_read, published->clients.connections));
    write_certificates(out_text, published);
    write_schedule(out_text, &published->schedule);
    gauge(out_text, "split_brain",
          "1 while both this cluster and another one have quorum although a restore replaced one with the other, "
          "otherwise 0.",
          published->other_cluster.has_quorum);
    gauge(out_text, "auth_disabled", "1 if --user is set but etcd has authentication disabled, otherwise 0.",
          published->auth_is_enabled == TRI_NO);
    write_disk(out_text, &published->disk);
    write_alarms(out_text, &published->alarms);
    write_archives(out_text, &published->archives);
    write_counters(out_text, &published->counters);
    write_http(out_text, http);
    return !out_text->overflowed;
}
