/* Collects the facts of a restore. A snapshot is fetched and read only if all else says that we bootstrap from it. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "member/join/launcher_link.h"
#include "member/join/observe_needs.h"
#include "usher/cluster/record_restore.h"
#include "usher/launcher/trial_protocol.h"
#include "usher/member/join/observe.h"
#include "usher/member/join/plan.h"
#include "usher/member/restore/restore.h"
#include "usher/member/restore/rules/restore_objection.h"
#include "usher/volume/data_health.h"
#include "usher/volume/password.h"
#include "usher/volume/snapshot_file.h"

enum { PODS_MS = 2000, ASK_VOLUMES_MS = 2000, ASK_LOST_MS = 1000, REPORT_BYTES = 64 };

/* With an init container the launcher has not run yet, and only the pod's spec is available. */
static void observe_quota_here(struct usher *usher)
{
    const struct world *world = usher->world;
    struct join_facts *facts = &usher->facts;
    struct etcd_flags flags = {0};
    char report[REPORT_BYTES];

    if (plan_dir_read_text(usher->settings, ETCD_QUOTA_FILE, report, sizeof report)) {
        flags.is_whole = true;
        etcd_flags_parse_argument(&flags, "--quota-backend-bytes", report);
        facts->quota_bytes = etcd_flags_quota(&flags);
    } else if (facts->quota_bytes == 0) {
        world->host.read_etcd_flags(world->self, deadline_in_ms(API_READ_MS), &flags);
        facts->quota_bytes = etcd_flags_quota(&flags);
    }
}

static void observe_tool(struct usher *usher)
{
    struct join_facts *facts = &usher->facts;
    char report[REPORT_BYTES];

    (void)plan_dir_read_text(usher->settings, ETCD_TOOL_FILE, report, sizeof report);
    facts->restore_tool = strcmp(report, "etcdutl") == 0   ? RESTORE_TOOL_ETCDUTL
                          : strcmp(report, "etcdctl") == 0 ? RESTORE_TOOL_ETCDCTL
                          : strcmp(report, "none") == 0    ? RESTORE_TOOL_NONE
                                                           : RESTORE_TOOL_UNKNOWN;
}

/* With a client certificate alone, etcd takes its common name as the user: that is not checked. */
static enum tri has_credentials(const struct tls_settings *tls, const char *path)
{
    if (tls->user[0] != '\0')
        return password_matches_snapshot(tls, path);
    return tls->cert[0] != '\0' ? TRI_UNKNOWN : TRI_NO;
}

void observe_snapshot_file(struct usher *usher, const char *path)
{
    const struct tls_settings *tls = &usher->settings->tls;

    snapshot_file_read(path, &usher->facts.snapshot);
    usher->facts.has_credentials = usher->facts.snapshot.has_auth == TRI_YES ? has_credentials(tls, path) : TRI_UNKNOWN;
    usher->facts.can_reset_password = usher->facts.has_credentials == TRI_NO &&
                                      data_file_password(path, tls->user, &(struct stored_password){0}) == TRI_YES;
    observe_quota_here(usher);
    observe_tool(usher);
}

static void add_urls(struct asked_volumes *asked, const char urls[][URL_BYTES], size_t count)
{
    for (size_t i = 0; i < count && asked->count < ASKED_VOLUMES_MAX; i++) {
        size_t at = 0;
        while (at < asked->count && !url_equals(asked->urls[at], urls[i]))
            at++;
        if (at == asked->count)
            asked->urls[asked->count++] = urls[i];
    }
}

/* An old endpoint may belong to an unrelated pod by now, whose answer must not be taken for a member's. */
static void keep_relatives(struct asked_volumes *asked, size_t first_old, const struct set_record *record)
{
    size_t kept = first_old;

    for (size_t i = first_old; i < asked->count; i++)
        if (volume_report_replaced(&asked->volumes[i], record->cluster) ||
            volume_report_is_relative(&asked->volumes[i], record)) {
            asked->urls[kept] = asked->urls[i];
            asked->volumes[kept++] = asked->volumes[i];
        }
    asked->count = kept;
}

static bool waits_to_join(const struct set_record *record)
{
    return set_record_restore_phase(record) == RESTORE_PHASE_STOPPING && restore_request_joins(&record->restore);
}

static void ask_volumes(const struct usher *usher, int64_t limit_ms, struct asked_volumes *out)
{
    const struct world *world = usher->world;
    const struct set_record *record = &usher->record;
    size_t first_old;

    out->count = 0;
    for (size_t i = 0; i < usher->view.endpoint_count; i++)
        out->urls[out->count++] = usher->view.endpoints[i].address;
    add_urls(out, record->endpoints, record->endpoint_count);
    first_old = out->count;
    /* The cluster that we restored may have been lost, and replaced by another site, before we saw that site join. */
    if (!record->has_others || usher->settings->restore.joins || waits_to_join(record))
        add_urls(out, record->restore.old_endpoints, record->restore.old_endpoint_count);
    memset(out->volumes, 0, out->count * sizeof out->volumes[0]);
    if (out->count > 0)
        world->agents.read_volumes(world->self, out->urls, out->count, deadline_in_ms(limit_ms), out->volumes);
    keep_relatives(out, first_old, record);
    for (size_t i = 0; i < out->count; i++)
        snprintf(out->volumes[i].url, URL_BYTES, "%s", out->urls[i]);
}

void observe_volumes(const struct usher *usher, struct asked_volumes *out) { ask_volumes(usher, ASK_VOLUMES_MS, out); }

void observe_prompt_agents(const struct usher *usher)
{
    struct asked_volumes *asked = calloc(1, sizeof *asked);

    if (asked != NULL)
        observe_volumes(usher, asked);
    free(asked);
}

static bool another_cluster_responds(const struct usher *usher, struct cluster_id ours)
{
    for (size_t i = 0; i < usher->view.endpoint_count; i++)
        if (cluster_id_differs(usher->view.endpoints[i].cluster, ours))
            return true;
    return false;
}

/* An address may belong to an unrelated etcd by now: only an agent can confirm that its cluster replaced ours. */
static void find_successor(struct usher *usher, struct cluster_id ours)
{
    struct join_facts *facts = &usher->facts;
    struct asked_volumes *asked = calloc(1, sizeof *asked);

    if (asked == NULL)
        return;
    observe_volumes(usher, asked);
    for (size_t i = 0; i < asked->count; i++) {
        facts->restored.another_serves |=
            volume_report_serves(&asked->volumes[i]) && cluster_id_differs(asked->volumes[i].cluster, ours);
        if (volume_report_succeeds(&asked->volumes[i], ours)) {
            facts->restored.cluster = asked->volumes[i].cluster;
            snprintf(facts->restored.address, sizeof facts->restored.address, "%s", asked->urls[i]);
        }
    }
    free(asked);
}

void observe_survey(const struct usher *usher, struct site_survey *out)
{
    struct asked_volumes *asked = &out->asked;
    static const bool is_our_pod[ASKED_VOLUMES_MAX] = {false};
    static const struct wanted_pods wanted = {0};
    struct agent_answers answers = {.urls = asked->urls, .volumes = asked->volumes, .is_our_pod = is_our_pod};

    observe_volumes(usher, asked);
    answers.count = asked->count;
    rescue_gather(asked->volumes, asked->count, &usher->record, &out->volumes);
    rescue_gather_etcds(asked->volumes, asked->count, &usher->view, &out->volumes);
    restore_members_gather(&usher->record, &usher->view, &out->volumes, &answers, &wanted, &out->members);
}

static void find_cluster_to_join(struct usher *usher)
{
    struct join_facts *facts = &usher->facts;
    struct site_survey *survey = calloc(1, sizeof *survey);

    if (survey == NULL)
        return;
    observe_survey(usher, survey);
    for (size_t i = 0; i < survey->asked.count; i++)
        if (restore_join_accepts(&usher->record, &survey->asked.volumes[i])) {
            facts->restored.cluster = survey->asked.volumes[i].cluster;
            snprintf(facts->restored.address, sizeof facts->restored.address, "%s", survey->asked.urls[i]);
        }
    facts->restored.is_given_up =
        (restore_join_gives_up(&usher->observed.join_wait, &usher->record.restore, &survey->members,
                               world_now_ms(usher->world)) ||
         restore_join_target_has_left(&usher->record, survey->asked.volumes, survey->asked.count)) &&
        !cluster_id_is_known(facts->restored.cluster);
    free(survey);
}

static void find_successor_without_record(struct usher *usher)
{
    if (!another_cluster_responds(usher, usher->facts.wal.cluster))
        return;
    find_successor(usher, usher->facts.wal.cluster);
    if (usher->record.state == RECORD_EMPTY) /* that request makes the agents of our set write it again */
        observe_record(usher);
}

void observe_restored_cluster(struct usher *usher)
{
    struct join_facts *facts = &usher->facts;

    facts->restored.cluster = (struct cluster_id){0};
    facts->restored.is_given_up = false;
    facts->restored.another_serves = false;
    facts->is_cluster_restored = usher->record.state == RECORD_UNREADABLE && cluster_view_was_restored(&usher->view);
    facts->is_record_denied =
        usher->record.state == RECORD_UNREADABLE && usher->observed.record_problem.exit == USHER_EXIT_REFUSED;
    if (waits_to_join(&usher->record))
        find_cluster_to_join(usher);
    else if (usher->record.state == RECORD_UNREADABLE || join_has_data_without_record(facts))
        find_successor_without_record(usher);
}

/* The launcher's last error is reported, and decides nothing. */
static void describe_last_attempt(struct usher *usher)
{
    char last_error[EXIT_LOG_BYTES];

    exit_log_read(usher->settings, last_error);
    if (usher->observed.restore_status[0] == '\0' && last_error[0] != '\0')
        snprintf(usher->observed.restore_status, sizeof usher->observed.restore_status,
                 "the last restore attempt failed: %.600s", last_error);
}

static void observe_staged(struct usher *usher)
{
    const struct restore_request *request = &usher->record.restore;
    char path[STAGED_PATH_BYTES];

    snapshot_file_staged_path(usher->settings->data_dir, request->id, path);
    snapshot_file_read(path, &usher->facts.snapshot);
    if (strcmp(usher->facts.snapshot.sha256, request->sha256) != 0)
        usher->facts.snapshot = (struct snapshot_file){0};
    if (set_record_restore_phase(&usher->record) == RESTORE_PHASE_TRYING) {
        observe_tool(usher);
        observe_restore_trial(usher);
    }
    describe_last_attempt(usher);
}

void observe_other_pods(struct usher *usher)
{
    const struct world *world = usher->world;
    const struct set_record *record = &usher->record;
    struct deadline deadline = deadline_in_ms(PODS_MS);

    for (size_t i = 0; world->has_kubernetes && i < record->slot_count && !usher->facts.others_may_run; i++) {
        struct pod_facts pod;
        if (strcmp(record->slots[i].name, usher->settings->join.slot_name) == 0)
            continue;
        world->kube.read_pod(world->self, record->slots[i].name, deadline, &pod, NULL);
        usher->facts.others_may_run = restore_pod_may_run(&pod);
    }
}

/* The snapshot that --restore-from names. */
void observe_snapshot(struct usher *usher)
{
    struct join_facts *facts = &usher->facts;
    enum restore_objection objection;
    char path[PATH_BYTES + 32];

    snprintf(path, sizeof path, "%s/" RESTORE_SNAPSHOT, usher->settings->data_dir);
    facts->restore = observe_fetch(usher, path);
    if (facts->restore != RESTORE_READY)
        return;
    observe_snapshot_file(usher, path);
    objection = restore_object(facts);
    if (objection != OBJECTION_NONE)
        facts->restore = objection == OBJECTION_TOO_NEW ? RESTORE_TOO_NEW : RESTORE_FAILED;
    restore_describe_configured(usher, usher->observed.restore_status, sizeof usher->observed.restore_status);
    describe_last_attempt(usher);
}

void observe_lost_revision(struct usher *usher)
{
    const struct restore_request *request = &usher->record.restore;
    struct join_facts *facts = &usher->facts;
    struct asked_volumes *asked = calloc(1, sizeof *asked);

    if (asked == NULL)
        return;
    ask_volumes(usher, ASK_LOST_MS, asked);
    for (size_t i = 0; i < asked->count; i++)
        if (cluster_id_equals(asked->volumes[i].cluster, request->replaces) &&
            asked->volumes[i].data.revision > facts->lost_revision)
            facts->lost_revision = asked->volumes[i].data.revision;
    free(asked);
}

void observe_restore_request(struct usher *usher)
{
    struct join_facts *facts = &usher->facts;

    usher->observed.restore_status[0] = '\0';
    facts->snapshot = (struct snapshot_file){0};
    facts->trial = (struct restore_trial){0};
    facts->lost_revision = 0;
    if (join_bootstraps_restore(facts))
        observe_staged(usher);
}

void observe_successor(struct usher *usher) { find_successor(usher, usher->record.cluster); }
