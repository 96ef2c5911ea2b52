#include "publish.h"

#include <stdio.h>
#include <string.h>

#include "usher/member/survey.h"
#include "usher/member/tasks/rules/record_verdict.h"

static enum reason held_for(const struct sidecar *sidecar)
{
    return health_held_for(&(struct hold_facts){
        .is_replaced = set_record_replaced(&sidecar->usher.record, sidecar->iteration.cluster),
        .is_stopping_for_restore = iteration_stops_for_restore(&sidecar->iteration),
        .peer_url_problem = sidecar->report.peer_url_problem,
        .access = sidecar->iteration.access,
        .may_have_inherited_alarms = sidecar->report.may_have_inherited_alarms,
        .is_reached = sidecar->report.is_reached,
    });
}

/* A local etcd that is down outranks problems of other members, so that the user reads its log first. */
static bool is_down(const struct sidecar *sidecar)
{
    return sidecar->iteration.plan == PLAN_START && sidecar->iteration.own.port_accepts == TRI_NO &&
           sidecar->usher.facts.etcd_runs_here != TRI_YES;
}

static void fill_health(const struct sidecar *sidecar, struct health_facts *out)
{
    bool is_unconfirmed =
        bootstrap_is_unconfirmed(sidecar->usher.state_file.nonce, sidecar->usher.state_file.was_voter);

    out->last_iteration_at_ms = sidecar->iteration.iterated_at_ms;
    out->quorum_read_at_ms = sidecar->iteration.quorum_read_at_ms;
    out->port_accepted_at_ms = sidecar->iteration.port_accepted_at_ms;
    out->etcd_expected_since_ms = sidecar->iteration.etcd_expected_since_ms;
    out->runs_though_held =
        iteration_forbids_etcd(&sidecar->iteration) && sidecar->iteration.own.port_accepts == TRI_YES;
    out->is_reached = sidecar->report.is_reached;
    out->held_for = held_for(sidecar);
    out->no_quorum_for = sidecar->iteration.access != REASON_UNKNOWN         ? sidecar->iteration.access
                         : sidecar->report.has_moved                         ? REASON_ADDRESS_MOVED
                         : is_down(sidecar)                                  ? REASON_UNREADY_DOWN
                         : sidecar->report.status.disk.state == DISK_STALLED ? REASON_DISK_STALLED
                                                                             : REASON_UNKNOWN;
    out->is_corrupt = sidecar->iteration.is_corrupt;
    out->is_voter = sidecar->iteration.membership == MEMBERSHIP_VOTER && !sidecar->iteration.own.is_learner;
    out->is_learner = sidecar->iteration.membership == MEMBERSHIP_LEARNER ||
                      (sidecar->iteration.own.answered && sidecar->iteration.own.is_learner);
    out->was_removed = sidecar->iteration.state.was_removed;
    out->has_left = sidecar->iteration.state.has_left;
    out->bootstrap_is_recorded = sidecar->iteration.state.is_recorded || !is_unconfirmed;
    out->plan_was_written = sidecar->iteration.plan != PLAN_UNKNOWN;
    out->was_voter = sidecar->usher.state_file_status == STATE_FILE_READ && sidecar->usher.state_file.was_voter;
    out->peers_are_not_created = sidecar->report.peers_are_not_created;
    out->peers_seen_missing_at_ms = sidecar->report.peers_asked_at_ms;
}

static void fill_learner(const struct sidecar *sidecar, struct published_status *out)
{
    const struct promote_decision *promote = &sidecar->report.promote;

    if (sidecar->iteration.membership != MEMBERSHIP_LEARNER)
        return;
    out->learner.is_known = true;
    out->learner.fraction = (double)promote->percent / 100;
    out->learner.is_measured = promote->is_measured;
    if (promote->is_measured)
        out->learner.is_by_bytes = promote->is_by_bytes ? TRI_YES : TRI_NO;
    out->learner.entries_to_go = promote->entries_to_go;
    out->learner.bytes_to_go = promote->bytes_to_go;
    out->learner.idle_ms = promote->idle_ms;
    out->learner.left_ms = promote->eta_ms;
    out->learner.is_stalled = promote->is_stalled;
}

static void fill_other_learner(const struct usher *usher, struct published_status *out)
{
    char text[LEARNER_TEXT_BYTES];

    usher_describe_learner(usher, text, sizeof text);
    if (text[0] == '\0')
        return;
    out->other_learner.id = usher->other_learner.id;
    out->other_learner.is_started = usher->other_learner.is_started;
    out->other_learner.since_ms = usher->other_learner.since_ms;
    snprintf(out->other_learner.text, sizeof out->other_learner.text, "%s", text);
}

static void add_reason_warning(struct published_status *out, enum reason reason)
{
    struct message warning;

    message_set_reason(&warning, reason);
    published_status_add_warning(out, &warning);
}

/* False if `warning` is NULL or empty. */
static bool add_warning(struct published_status *out, const struct message *warning)
{
    if (warning == NULL || warning->text[0] == '\0')
        return false;
    published_status_add_warning(out, warning);
    return true;
}

static void fill_schedule(const struct sidecar *sidecar, struct published_status *out)
{
    const struct settings *settings = sidecar->usher.settings;
    const struct message *failure =
        settings->backup_problem.text[0] != '\0' ? &settings->backup_problem : sidecar->report.snapshot_failure;
    struct published_schedule *schedule = &out->schedule;
    bool has_failed = add_warning(out, failure); /* an invalid setting may be why there is no schedule */

    schedule->every_ms = settings->snapshot_every_ms;
    if (schedule->every_ms == 0)
        return;
    snprintf(schedule->to, sizeof schedule->to, "%s", settings->snapshot_to);
    if (has_failed)
        message_copy_line(failure, schedule->failure, sizeof schedule->failure);
    else if (out->tasks.snapshot_is_late)
        add_reason_warning(out, REASON_SCHEDULE_LATE);
    (void)add_warning(out, sidecar->report.shipping_warning);
    (void)add_warning(out, sidecar->report.location_loss_warning);
    (void)add_warning(out, sidecar->report.location_writer_warning);
    (void)add_warning(out, sidecar->report.retention_warning);
}

/* Abandoning the old cluster empties the slots, so a slot that is missing has not joined the new one yet. */
static bool awaits_a_member(const struct set_record *record)
{
    for (size_t i = 0; i < record->restore.member_count; i++) {
        const struct restore_member *member = &record->restore.members[i];
        if (!member->is_lost && !member_id_is_known(set_record_slot(record, member->slot)))
            return true;
    }
    return false;
}

static void fill_restore(const struct sidecar *sidecar, struct published_status *out)
{
    const struct set_record *record = &sidecar->usher.record;
    const struct restore_member *ours = restore_request_find(&record->restore, out->slot);
    const char *advice = sidecar->report.restore_advice;

    out->restore.phase = set_record_restore_phase(record);
    out->restore.is_in_progress =
        set_record_is_restoring(record) || (out->restore.phase == RESTORE_PHASE_JOINING && awaits_a_member(record));
    out->restore.bootstraps = set_record_is_restoring(record) && !restore_request_joins(&record->restore);
    out->restore.is_stopped = out->restore.phase == RESTORE_PHASE_STOPPING && ours != NULL && ours->has_stopped;
    out->restore.min_revision = record->restore.min_revision;
    out->restore.replaced_count = record->replaced_count;
    memcpy(out->restore.replaced, record->replaced, sizeof out->restore.replaced);
    if (advice != NULL && advice[0] != '\0') {
        struct message warning;
        message_set(&warning, "no quorum");
        message_next(&warning, "%s", advice);
        published_status_add_warning(out, &warning);
    }
}

/* The member rows of the published status. An established voter polls only its own etcd, so what the last survey has
 * shown of the other members is kept, with its age. Without a quorum the last member list is kept too. */
enum { RESPONSE_KEPT_MS = 3 * MEMBERS_SURVEY_EVERY_MS };

static const struct published_member *find(const struct published_member *members, size_t count, struct member_id id)
{
    for (size_t i = 0; i < count; i++)
        if (member_id_equals(members[i].id, id))
            return &members[i];
    return NULL;
}

static void take_list(const struct sidecar *sidecar, const struct published_member *before, size_t before_count,
                      struct published_status *out)
{
    const struct member_list *list = &sidecar->usher.view.list;

    if (sidecar->usher.view.live != LIVE_REACHABLE) {
        memcpy(out->members, before, before_count * sizeof before[0]);
        out->member_count = before_count;
        return;
    }
    for (size_t i = 0; i < list->count; i++) {
        const struct member *member = &list->members[i];
        const struct published_member *known = find(before, before_count, member->id);
        struct published_member *row = &out->members[out->member_count++];
        *row = known != NULL ? *known
                             : (struct published_member){.id = member->id, .db_size_bytes = -1, .received_at_ms = -1};
        memcpy(row->name, member->name, sizeof row->name);
        snprintf(row->client_url, sizeof row->client_url, "%s",
                 member->client_urls.count > 0 ? member->client_urls.url[0] : "");
        snprintf(row->peer_url, sizeof row->peer_url, "%s",
                 member->peer_urls.count > 0 ? member->peer_urls.url[0] : "");
        row->is_learner = member->is_learner;
        row->is_started = member_is_started(member);
    }
}

static const struct endpoint_view *endpoint_at(const struct cluster_view *view, const char *url)
{
    for (size_t i = 0; i < view->endpoint_count; i++)
        if (url[0] != '\0' && url_equals(view->endpoints[i].address, url))
            return &view->endpoints[i];
    return NULL;
}

/* A poll does not measure the traffic of a member that is unreachable from here, so it neither refutes nor renews it.
 * Without a quorum there is no leader to receive any. */
static bool replaces_signs(const struct cluster_view *view, enum member_response response, struct member_signs signs)
{
    return response != RESPONSE_UNKNOWN &&
           !(response == RESPONSE_NONE && signs.has_traffic && view->live == LIVE_REACHABLE);
}

/* Updates the row from this iteration's poll. */
static void update_row(const struct sidecar *sidecar, struct published_member *row, int64_t now_ms)
{
    const struct cluster_view *view = &sidecar->usher.view;
    const struct endpoint_view *endpoint = cluster_view_find_endpoint(view, view->cluster, row->id);
    bool is_own = member_id_equals(row->id, sidecar->iteration.id);

    if (endpoint != NULL) {
        memcpy(row->version, endpoint->version, sizeof row->version);
        row->db_size_bytes = endpoint->db_size_bytes;
        row->db_in_use_bytes = endpoint->db_in_use_bytes;
        row->raft_index = endpoint->raft_index;
        row->raft_applied_index = endpoint->raft_applied_index;
    } else {
        endpoint = is_own && view->endpoint_count > 0 ? &view->endpoints[0] : endpoint_at(view, row->client_url);
        if (endpoint != NULL && member_id_is_known(endpoint->member) && !member_id_equals(endpoint->member, row->id))
            endpoint = NULL; /* another member responded, for example through a load balancer */
    }
    if (endpoint != NULL && replaces_signs(view, member_response_of(endpoint), row->signs)) {
        row->signs = (struct member_signs){.response = member_response_of(endpoint)};
        row->received_at_ms = now_ms;
    } else if (row->received_at_ms < 0 || now_ms - row->received_at_ms > RESPONSE_KEPT_MS) {
        row->signs = (struct member_signs){0};
    }
}

void publish_take_signs(struct published_member *member, struct member_signs signs,
                        const struct etcd_status *status_or_null, int64_t at_ms)
{
    if (member_health_judge(&signs) == MEMBER_HEALTH_UNKNOWN)
        return;
    member->signs = signs;
    member->received_at_ms = at_ms;
    if (status_or_null == NULL)
        return;
    memcpy(member->version, status_or_null->version, sizeof member->version);
    member->db_size_bytes = status_or_null->db_size_bytes;
    member->db_in_use_bytes = status_or_null->db_in_use_bytes;
    member->raft_index = status_or_null->raft_index;
    member->raft_applied_index = status_or_null->raft_applied_index;
}

/* A survey may begin in the millisecond in which a poll is published. It wins the tie, because it measures traffic. */
static void take_survey(const struct report *report, struct published_member *row, int64_t now_ms)
{
    int64_t at_ms = report->survey_at_ms;

    if (report->survey == NULL || at_ms < row->received_at_ms || now_ms - at_ms > RESPONSE_KEPT_MS)
        return;
    for (size_t i = 0; i < report->survey->count; i++) {
        const struct surveyed_member *member = &report->survey->of[i];
        if (member_id_equals(member->id, row->id))
            publish_take_signs(row, member->signs, member->address != NULL ? &member->status : NULL, at_ms);
    }
}

/* A learner whose disk is very slow responds to too few polls for a verdict of the disk task. */
static struct disk_report own_disk(const struct report *report)
{
    return report->learner_disk.state == DISK_SLOW ? report->learner_disk : report->status.disk;
}

static void update_disk(const struct sidecar *sidecar, struct published_member *row, int64_t now_ms)
{
    const struct member_disks *others = sidecar->report.other_disks;

    row->disk = (struct disk_report){0};
    row->disk_at_ms = others != NULL ? others->read_at_ms : 0;
    for (size_t i = 0; others != NULL && i < others->count; i++)
        if (member_id_equals(others->of[i].id, row->id))
            row->disk = others->of[i].disk;
    if (member_id_equals(row->id, sidecar->iteration.id)) {
        row->disk = own_disk(&sidecar->report);
        row->disk_at_ms = now_ms;
    }
}

static void update_node(const struct sidecar *sidecar, struct published_member *row, int64_t now_ms)
{
    const struct member_nodes *others = sidecar->report.other_nodes;

    row->node[0] = '\0';
    row->node_at_ms = others != NULL ? others->read_at_ms : 0;
    for (size_t i = 0; others != NULL && i < others->count; i++)
        if (member_id_equals(others->of[i].id, row->id))
            memcpy(row->node, others->of[i].node, sizeof row->node);
    if (member_id_equals(row->id, sidecar->iteration.id)) {
        memcpy(row->node, sidecar->report.status.node, sizeof row->node);
        row->node_at_ms = now_ms;
    }
}

static void fill_members(const struct sidecar *sidecar, const struct published_member *before, size_t before_count,
                         struct published_status *out)
{
    const struct usher *usher = &sidecar->usher;
    int64_t now_ms = world_now_ms(usher->world);

    take_list(sidecar, before, before_count, out);
    out->committed_index = sidecar->report.survey != NULL ? sidecar->report.survey->committed_index : 0;
    for (size_t i = 0; i < out->member_count; i++) {
        struct published_member *row = &out->members[i];
        const struct record_slot *slot =
            usher->record.state == RECORD_CLUSTER ? set_record_find(&usher->record, row->id) : NULL;
        row->is_leader = member_id_equals(row->id, sidecar->iteration.own.leader);
        if (slot != NULL)
            memcpy(row->slot, slot->name, sizeof row->slot);
        take_survey(&sidecar->report, row, now_ms);
        update_row(sidecar, row, now_ms);
        update_disk(sidecar, row, now_ms);
        update_node(sidecar, row, now_ms);
        row->is_corrupt = alarm_list_has(&sidecar->report.status.alarms, ALARM_CORRUPT, row->id);
        row->has_no_space = alarm_list_has(&sidecar->report.status.alarms, ALARM_NO_SPACE, row->id);
    }
}

/* The order of the calls is the order of the warnings. */
static void fill_reports(const struct sidecar *sidecar, struct published_status *out)
{
    const struct report *report = &sidecar->report;

    out->tasks = report->status;
    out->tasks.disk = own_disk(report);
    (void)add_warning(out, report->other_cluster_warning);
    (void)add_warning(out, report->damage_warning);
    (void)add_warning(out, report->scale_down_warning);
    (void)add_warning(out, report->proxy_warning);
    (void)add_warning(out, report->peer_url_warning);
    (void)add_warning(out, report->corrupt_alarm);
    /* Of the warnings about space, the most specific one is enough. */
    if (!add_warning(out, report->database_is_full) && !add_warning(out, report->no_space_alarm))
        (void)add_warning(out, report->quota_is_near);
    for (size_t i = 0; i < VOLUMES; i++)
        (void)add_warning(out, report->volume_warnings[i]);
    (void)add_warning(out, report->disk_warning);
    (void)add_warning(out, report->auth_warning);
    (void)add_warning(out, report->users_warning);
    if (sidecar->iteration.access != REASON_UNKNOWN)
        add_reason_warning(out, sidecar->iteration.access);
    (void)add_warning(out, report->certificate_warning);
    (void)add_warning(out, report->peer_certificate_warning);
    fill_schedule(sidecar, out);
    fill_restore(sidecar, out);
    if (sidecar->report.may_bootstrap_again)
        add_reason_warning(out, REASON_MAY_BOOTSTRAP_AGAIN);
    if (sidecar->iteration.state.other_cluster_is_recorded) {
        struct message warning;
        message_set(&warning, "%s", reason_sentence(REASON_OTHER_CLUSTER_RECORDED));
        published_status_add_warning(out, &warning);
    }
}

static void fill_all(const struct sidecar *sidecar, struct published_status *out)
{
    const struct usher *usher = &sidecar->usher;
    const struct settings *settings = usher->settings;
    struct published_member before[MEMBERS_MAX];
    size_t before_count = out->member_count;

    memcpy(before, out->members, before_count * sizeof before[0]);
    published_status_init(out);
    snprintf(out->name, sizeof out->name, "%s", settings->join.name);
    snprintf(out->slot, sizeof out->slot, "%s", settings->join.slot_name);
    out->member = sidecar->iteration.id;
    out->cluster = sidecar->iteration.cluster;
    if (settings->client_urls.count > 0)
        memcpy(out->client_url, settings->client_urls.url[0], sizeof out->client_url);
    out->is_first_endpoint = usher->observed.is_first_endpoint;
    memcpy(out->reader, usher->observed.reader, sizeof out->reader);
    out->volume = usher->facts.data_dir_state == DATA_DIR_GOOD ? usher->facts.wal.state : WAL_UNKNOWN;
    memcpy(out->etcd_version, usher->facts.etcd_version, sizeof out->etcd_version);
    out->free_bytes = data_dir_free_bytes(settings->data_dir);
    out->former_clusters = former_clusters_of(&usher->record);
    out->membership = sidecar->iteration.membership;
    out->is_leader = member_id_equals(sidecar->iteration.id, sidecar->iteration.own.leader);
    fill_health(sidecar, &out->health);
    out->started_at_ms = sidecar->iteration.started_at_ms;
    out->plan = sidecar->iteration.plan;
    out->last_reason = sidecar->last.reason;
    snprintf(out->last_action, sizeof out->last_action, "%s", sidecar->last.action);
    message_copy_line(&sidecar->last.message, out->last_text, sizeof out->last_text);
    out->waiting_for = usher->progress.waiting_for;
    out->waiting_since_ms = usher->progress.waiting_since_ms;
    if (usher->progress.waiting_for != REASON_UNKNOWN)
        message_copy_line(&usher->progress.message, out->waiting_text, sizeof out->waiting_text);
    out->list_read_at_ms = sidecar->iteration.list_read_at_ms;
    fill_members(sidecar, before, before_count, out);
    out->ports.client = url_port(settings->local_endpoint);
    out->ports.peer = settings->join.peer_urls.count > 0 ? url_port(settings->join.peer_urls.url[0]) : 0;
    out->listen_port = url_port(settings->listen);
    out->wants_to_lead = settings->wants_to_lead;
    fill_learner(sidecar, out);
    fill_other_learner(usher, out);
    out->is_stopping = sidecar->iteration.is_stopping;
    out->is_leaving = sidecar->iteration.leaving_since_ms >= 0;
    if (out->is_leaving)
        snprintf(out->leave_text, sizeof out->leave_text, "%s", reason_sentence(sidecar->report.leave));
    fill_reports(sidecar, out);
    out->counters = usher->counters;
}

void publish_fill(const struct sidecar *sidecar, struct published_status *out)
{
    if (sidecar->publishes_only_health)
        fill_health(sidecar, &out->health);
    else
        fill_all(sidecar, out);
}
