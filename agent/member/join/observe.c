#include "usher/member/join/observe.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "member/join/rules/local_verdict.h"
#include "observe_needs.h"
#include "usher/cluster/record_owner.h"
#include "usher/cluster/record_restore.h"
#include "usher/member/join/plan.h"
#include "usher/member/restore/restore.h"
#include "usher/util/log.h"
#include "usher/util/typed_text.h"
#include "usher/volume/data_health.h"
#include "usher/volume/wal_header.h"

static void read_file_permits(struct usher *usher)
{
    char path[PATH_BYTES + 32];
    struct bounded_text text = {.max_bytes = 8192};

    usher->facts.file_permits = (struct permit_list){0};
    snprintf(path, sizeof path, "%s/usher-permit", usher->settings->data_dir);
    if (typed_text_read(path, 8192, &text, NULL) == TEXT_FILE_READ)
        permit_list_parse(&usher->facts.file_permits, bounded_text_c(&text), PERMIT_FROM_FILE);
    bounded_text_done(&text);
}

static struct volume_history history_of(const struct usher *usher)
{
    const struct state_file *state = &usher->state_file;

    return (struct volume_history){.cluster = state->cluster,
                                   .joined = state->join_record.member,
                                   .left = state->left.member,
                                   .endpoint_count = state->endpoint_count,
                                   .has_archive = usher->observed.has_archive,
                                   .was_registered = state->was_voter || state->registered.count > 0};
}

static enum tri is_of_other_slot(const struct usher *usher)
{
    const struct state_file *state = &usher->state_file;
    const struct settings *settings = usher->settings;
    struct volume_owner owner = {.stored_slot = state->slot,
                                 .slot = settings->join.slot_name,
                                 .stored_namespace = state->pod_namespace,
                                 .pod_namespace = settings->pod_namespace,
                                 .in_kubernetes = settings->in_kubernetes};

    if (volume_is_of_other_slot(&owner) == TRI_UNKNOWN)
        owner.has_our_address =
            observe_resolves_to_us(usher, &state->registered, deadline_in_ms(REACHABILITY_MS)) ? TRI_YES : TRI_NO;
    return volume_is_of_other_slot(&owner);
}

static void fill_volume_facts(struct usher *usher)
{
    struct volume_facts *volume = &usher->facts.volume;
    const struct state_file *state = &usher->state_file;
    const struct volume_history history = history_of(usher);

    *volume = (struct volume_facts){0};
    if (usher->state_file_status == STATE_FILE_UNREADABLE || usher->state_file_status == STATE_FILE_UNKNOWN) {
        volume->is_readable = usher->state_file_status == STATE_FILE_UNREADABLE ? TRI_NO : TRI_UNKNOWN;
        return;
    }
    volume->is_readable = TRI_YES;
    volume->is_of_other_slot = is_of_other_slot(usher);
    snprintf(volume->owner_slot, sizeof volume->owner_slot, "%s", state->slot);
    volume->left.cluster = state->left.cluster;
    volume->left.member = state->left.member;
    volume->join_record.cluster = state->join_record.cluster;
    volume->join_record.member = state->join_record.member;
    volume->rollback = state->rollback;
    volume->cluster = state->cluster;
    if (!(state->nonce_was_used && volume_cluster_is_forgotten(&usher->record, state->cluster))) {
        snprintf(volume->nonce, sizeof volume->nonce, "%s", state->nonce);
        volume->nonce_was_used = state->nonce_was_used;
    }
    volume->is_stopped_for_restore = state->is_stopped_for_restore;
    volume->has_trace = volume_has_trace(&history, &usher->record);
}

static enum tri etcd_is_running(const struct usher *usher)
{
    const struct settings *settings = usher->settings;
    enum tri lock = wal_etcd_holds_lock(settings->data_dir);
    enum tri port = TRI_UNKNOWN;

    if (lock != TRI_YES)
        port = usher->world->network.port_accepts(usher->world->self, settings->local_endpoint, deadline_in_ms(500));
    return local_etcd_runs(lock, port, usher->facts.wal.state);
}

/* An empty data directory next to a WAL is probably the wrong path, unless we emptied it by archiving its data. Must be
 * called right after data_dir_has_archive(), for its errno. */
static enum data_dir_state check_empty_data_dir(struct usher *usher)
{
    const struct settings *settings = usher->settings;
    const struct volume_history history = history_of(usher);
    struct observe_state *observed = &usher->observed;
    char *detail = observed->data_dir_detail;
    enum tri is_elsewhere = TRI_NO;

    if (observed->has_archive == TRI_UNKNOWN) {
        snprintf(detail, sizeof observed->data_dir_detail, "cannot list %.400s: %s", settings->data_dir,
                 strerror(errno));
        return DATA_DIR_UNLISTED;
    }
    if (!volume_was_emptied(&history))
        is_elsewhere =
            wal_exists_elsewhere(settings->data_dir, settings->wal_dir, detail, sizeof observed->data_dir_detail);
    if (is_elsewhere != TRI_NO)
        return is_elsewhere == TRI_YES ? DATA_DIR_WAL_ELSEWHERE : DATA_DIR_UNLISTED;
    return data_dir_wal_is_mount_point(settings->data_dir, settings->wal_dir, detail, sizeof observed->data_dir_detail)
               ? DATA_DIR_WAL_IS_MOUNT
               : DATA_DIR_GOOD;
}

void observe_wal(struct usher *usher)
{
    wal_header_read(usher->settings->data_dir, usher->settings->wal_dir, &usher->facts.wal,
                    &usher->observed.wal_problem);
}

void observe_state_file(struct usher *usher)
{
    usher->state_file_status =
        state_file_read(usher->settings->data_dir, &usher->state_file, &usher->observed.state_file_problem);
}

void observe_disk(struct usher *usher)
{
    const struct settings *settings = usher->settings;
    struct join_facts *facts = &usher->facts;
    enum plan_state plan_state = PLAN_UNKNOWN;
    bool is_new = false;

    facts->settings = settings->join;
    facts->record = &usher->record;
    facts->view = &usher->view;
    facts->data_dir_state =
        data_dir_check_location(settings->data_dir, settings->wal_dir, settings->in_kubernetes,
                                usher->observed.data_dir_detail, sizeof usher->observed.data_dir_detail);
    usher->observed.wal_problem.text[0] = usher->observed.state_file_problem.text[0] = '\0';
    observe_wal(usher);
    facts->database = (struct database_facts){0};
    facts->rollback = (struct rollback){0};
    if (facts->wal.state == WAL_IDS)
        data_read_facts(settings->data_dir, &facts->database);
    facts->remains_hold_keys = facts->wal.state == WAL_REMAINS ? data_holds_keys(settings->data_dir) : TRI_UNKNOWN;
    observe_state_file(usher);
    if (usher->state_file_status == STATE_FILE_ABSENT)
        usher->state_file = (struct state_file){0};
    usher->observed.has_archive = data_dir_has_archive(settings->data_dir);
    if (facts->data_dir_state == DATA_DIR_GOOD && facts->wal.state == WAL_NONE)
        facts->data_dir_state = check_empty_data_dir(usher);
    fill_volume_facts(usher);
    read_file_permits(usher);

    facts->free_bytes = data_dir_free_bytes(settings->data_dir);
    facts->has_wal_dir = settings->wal_dir[0] != '\0';
    facts->has_plan = plan_read(settings, &plan_state, &is_new) == PLAN_FILE_READ && plan_state == PLAN_START;
    facts->pod_turned_removed = plan_was_removed(settings);
    observe_etcd_version(usher);
    facts->etcd_runs_here = etcd_is_running(usher);
}

void observe_wal_lock(struct usher *usher)
{
    usher->facts.etcd_runs_here = wal_etcd_holds_lock(usher->settings->data_dir);
}

void observe_expire_wal_lock(struct usher *usher) { usher->facts.etcd_runs_here = TRI_UNKNOWN; }

void observe_add_address(struct poll_request *request, const char *text, bool is_remembered)
{
    if (text[0] == '\0' || request->address_count >= ENDPOINTS_MAX)
        return;
    for (size_t i = 0; i < request->address_count; i++)
        if (url_equals(request->addresses[i].text, text))
            return;
    request->addresses[request->address_count].text = text;
    request->addresses[request->address_count].is_remembered = is_remembered;
    request->address_count++;
}

void observe_add_known_addresses(const struct usher *usher, struct poll_request *request)
{
    for (size_t i = 0; i < usher->settings->endpoint_count; i++)
        observe_add_address(request, usher->settings->endpoints[i], false);
    for (size_t i = 0; i < usher->settings->remote_endpoint_count; i++)
        observe_add_address(request, usher->settings->remote_endpoints[i], false);
    if (!volume_cluster_is_forgotten(&usher->record, usher->state_file.cluster))
        for (size_t i = 0; i < usher->state_file.endpoint_count; i++)
            observe_add_address(request, usher->state_file.endpoints[i], true);
    if (usher->record.state == RECORD_CLUSTER)
        for (size_t i = 0; i < usher->record.endpoint_count; i++)
            observe_add_address(request, usher->record.endpoints[i], true);
}

bool observe_poll(struct usher *usher, const struct poll_request *request, struct deadline deadline,
                  struct usher_error *err)
{
    usher->counters.polls++;
    if (usher->world->etcd.poll(usher->world->self, request, deadline, &usher->view, err))
        return true;
    usher->counters.poll_failures++;
    usher->view.live = LIVE_UNKNOWN;
    usher->view.endpoint_count = usher->view.list.count = 0;
    return false;
}

void observe_take_list(struct usher *usher, const struct member_list *list)
{
    usher->view.list = *list;
    usher->observed.list_is_from_own_change = true;
}

void observe_cluster(struct usher *usher, struct deadline deadline)
{
    struct poll_request request = {.first_linearizable_read_is_enough = true,
                                   .wanted = join_wanted_cluster(&usher->facts)};
    struct usher_error err = {0};
    bool has_fresh_list = usher->observed.list_is_from_own_change;

    usher->observed.list_is_from_own_change = false;
    if (has_fresh_list)
        return;
    observe_add_known_addresses(usher, &request);
    if (!observe_poll(usher, &request, deadline, &err))
        log_failure(LOG_LEVEL_WARN, &err, "cannot poll the cluster");
}

/* Recomputes the cluster state from the responses that remain after drop_strays() removed other clusters' ones. */
static void recompute_state(struct cluster_view *view)
{
    view->live = LIVE_UNREACHABLE;
    view->list.count = 0;
    view->cluster = (struct cluster_id){0};
    for (size_t i = 0; i < view->endpoint_count; i++)
        if (view->endpoints[i].state != ENDPOINT_UNREACHABLE)
            view->live = LIVE_NO_QUORUM;
}

/* Endpoints of another cluster that were dropped from the view (G5), for the warning. */
struct strays {
    size_t count;
    char lines[8][URL_BYTES + 64]; /* "address (cluster hex)" */
};

static void drop_strays(struct usher *usher, struct strays *out)
{
    struct cluster_view *view = &usher->view;
    bool list_is_stray = false;
    size_t kept = 0;

    out->count = 0;
    for (size_t i = 0; i < view->endpoint_count; i++) {
        const struct endpoint_view *endpoint = &view->endpoints[i];
        char hex[ID_TEXT_BYTES];
        if (stray_judge(&usher->facts, endpoint) != STRAY_DROP) {
            if (kept != i)
                view->endpoints[kept] = *endpoint;
            kept++;
            continue;
        }
        list_is_stray |= view->live == LIVE_REACHABLE && cluster_id_equals(view->cluster, endpoint->cluster);
        id_to_hex(endpoint->cluster.value, hex);
        if (out->count < sizeof out->lines / sizeof out->lines[0]) {
            snprintf(out->lines[out->count], sizeof out->lines[0], "%s (cluster %s)", endpoint->address, hex);
            out->count++;
        }
    }
    if (kept == view->endpoint_count)
        return;
    view->endpoint_count = kept;
    if (list_is_stray || view->live != LIVE_REACHABLE)
        recompute_state(view);
}

/* The record is cached only during a hold or wait, and only after a successful read. That delays a permit or a claim by
 * a few seconds. Writes are safe, since each is a compare-and-swap. */
static bool record_is_cached(const struct usher *usher)
{
    return (usher->progress.is_held || usher->progress.waiting_for != REASON_UNKNOWN) &&
           usher->observed.record_read_at_ms >= 0 &&
           (usher->record.state > RECORD_UNREADABLE || record_is_withheld(&usher->record)) &&
           !set_record_is_restoring(&usher->record) &&
           world_now_ms(usher->world) - usher->observed.record_read_at_ms < usher->record_store.keep_ms;
}

/* These facts are read only if the rules need them. A stale objection would keep the rules from needing the others. */
static void clear_late_facts(struct join_facts *facts)
{
    facts->bootstrap = (struct bootstrap_facts){0};
    facts->restore = RESTORE_UNKNOWN;
    facts->reachability = (struct reachability_facts){0};
    facts->proxied = (struct proxied_url){0};
    facts->has_v2_keys = facts->etcd_starts = facts->is_dialed = TRI_UNKNOWN;
    facts->plan_restores = facts->others_may_run = facts->etcd_is_tried = facts->sync_is_asked = false;
}

/* A restore has several steps, and clients wait for all of them, so only those that need it wait for dead members. */
static struct deadline poll_deadline(const struct usher *usher)
{
    if (join_restore_ignores_cluster(&usher->facts))
        return deadline_in_ms(BRIEF_POLL_MS);
    if (join_restore_has_polled_in_full(&usher->facts))
        return deadline_in_ms(HEALTH_POLL_MS);
    if (join_bootstraps_restore(&usher->facts)) /* the check of the trial may have lasted beyond start_by */
        return deadline_in_ms(POLL_WITH_DATA_MS);
    return deadline_earlier(usher->observed.start_by,
                            deadline_in_ms(usher->applied.is_awaited ? BRIEF_POLL_MS : CLUSTER_POLL_MS));
}

void observe_join(struct usher *usher)
{
    struct join_facts *facts = &usher->facts;
    struct strays strays;
    bool is_cached;

    observe_disk(usher);
    if (facts->etcd_runs_here == TRI_YES) {
        facts->log = WAL_COMPAT_UNKNOWN; /* etcd may change the WAL */
        return;                          /* G1: nothing else matters */
    }
    clear_late_facts(facts);
    usher->observed.start_by = facts->wal.state == WAL_IDS ? deadline_in_ms(POLL_WITH_DATA_MS) : deadline_never();
    is_cached = record_is_cached(usher);
    if (!is_cached)
        observe_record(usher);
    facts->settings.expected_cluster = set_record_successor(&usher->record, facts->settings.expected_cluster);
    fill_volume_facts(usher); /* forgotten clusters are known now */
    observe_restore_request(usher);
    observe_cluster(usher, poll_deadline(usher));
    if (usher->view.live == LIVE_REACHABLE)
        facts->rollback = observe_rollback(usher, facts->wal.cluster, facts->wal.member, facts->database.applied_index);
    else
        facts->rollback = observe_rollback_without_login(usher);
    facts->has_own_list = false;
    observe_here(usher);
    observe_restored_cluster(usher);
    drop_strays(usher, &strays);
    for (size_t i = 0; i < strays.count; i++)
        log_warn("ignoring the response of %s: it belongs to a different cluster", strays.lines[i]);
    facts->has_api = usher->world->has_kubernetes;
    /* While we wait for the recorded cluster, the StatefulSet only serves the advice in messages. */
    usher->observed.set_is_cached = is_cached && usher->record.state == RECORD_CLUSTER;
    if (!usher->observed.set_is_cached)
        facts->set = (struct stateful_set_facts){.replicas = -1, .created = -1, .ready = -1};
    observe_needed_facts(usher, JOIN_FACT_NONE);
}
