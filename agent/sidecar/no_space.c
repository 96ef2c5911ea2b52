#include "no_space.h"

#include <stdlib.h>

#include "usher/util/log.h"

enum {
    POLL_AGAIN_MS = 10 * 1000, /* writes are failing, so check more often than for the schedule */
    WARN_AFTER_MS = 30 * 1000, /* a leader change or a running compaction needs no operator */
    REFUSED_AGAIN_MS = 60 * 1000,
    ASK_MS = 1000,
    WRITE_MS = 5000,
};

#define MB(bytes) ((double)(bytes) / 1e6)

bool no_space_is_due(struct no_space_memory *memory, const struct iteration *iteration, bool leads, int64_t now_ms)
{
    if (!leads || no_space_alarms(&iteration->usher->view) == NULL) {
        memory->reason = REASON_UNKNOWN;
        message_clear(&memory->warning);
        return false;
    }
    return now_ms >= memory->again_at_ms;
}

/* Reads each member's quota. Returns true if any member has auto-compaction disabled. */
static bool read_quotas(const struct usher *usher, struct no_space_facts *facts)
{
    const struct member_list *list = &usher->view.list;
    const char *addresses[MEMBERS_MAX];
    struct member_settings *how = calloc(list->count + 1, sizeof *how);
    bool never_compacts = false;

    for (size_t i = 0; i < list->count; i++) {
        addresses[i] = usher_address_of(usher, list->members[i].id);
        if (addresses[i] == NULL)
            addresses[i] = usher->settings->local_endpoint; /* it is unavailable, so its quota is ignored */
    }
    if (how == NULL) {
        free(how);
        return false;
    }
    usher->world->etcd.read_flags(usher->world->self, addresses, list->count, deadline_in_ms(ASK_MS), how);
    for (size_t i = 0; i < list->count; i++) {
        const char *retention = etcd_flags_value(&how[i].flags, FLAG_COMPACTION_RETENTION);
        facts->quota_bytes[i] = how[i].quota_bytes > 0 ? how[i].quota_bytes : etcd_flags_quota(&how[i].flags);
        never_compacts |= retention[0] == '0' && retention[1] == '\0';
    }
    free(how);
    return never_compacts;
}

static void describe(const struct iteration *iteration, const struct no_space_facts *facts,
                     const struct no_space_decision *decision, bool never_compacts, struct message *message)
{
    const struct usher *usher = iteration->usher;
    const struct member *member = member_list_find(&usher->view.list, decision->target);
    const struct endpoint_view *endpoint =
        cluster_view_find_endpoint(&usher->view, iteration->cluster, decision->target);
    const char *name = member == NULL ? "" : usher_name_of(usher, member);

    if (member == NULL)
        message_seen(message, "the alarm was raised again, although no database is close to its quota");
    else if (decision->reason == REASON_ROOM_HELD_UP || endpoint == NULL)
        message_seen(message, "%.100s %s", name,
                     member->is_learner ? "is still a learner" : "is unreachable, lagging or corrupt");
    else
        message_seen(message, "%.100s has %.1f MB on disk, %.1f MB of them in use, and a quota of %.1f MB%s", name,
                     MB(endpoint->db_size_bytes), MB(endpoint->db_in_use_bytes),
                     MB(facts->quota_bytes[member - usher->view.list.members]),
                     never_compacts ? "; --auto-compaction-retention is off" : "");
}

/* Adds the remedy to the warning. Logs it and emits an event once, after the problem has persisted for a while. */
static void warn_if_persistent(struct no_space_memory *memory, const struct iteration *iteration, enum reason reason,
                               int64_t now_ms)
{
    if (memory->reason != reason) {
        memory->reason = reason;
        memory->since_ms = now_ms;
        memory->is_reported = false;
    }
    message_next(&memory->warning, "%s", reason_remedy(reason));
    if (memory->is_reported || now_ms - memory->since_ms < WARN_AFTER_MS)
        return;
    memory->is_reported = true;
    usher_warn(iteration->usher, reason, "DatabaseFull", memory->warning.text);
}

/* Each alarm names the member that raised it, which may have left since. */
static void disarm(struct no_space_memory *memory, const struct iteration *iteration, int64_t now_ms)
{
    const struct usher *usher = iteration->usher;
    const struct alarm_members *alarms = no_space_alarms(&usher->view);
    struct etcd_answer answer = {.outcome = CALL_NOT_SENT};
    struct message message;
    int64_t largest_bytes = 0;

    for (size_t i = 0; i < alarms->count && (i == 0 || answer.outcome == CALL_OK); i++)
        usher->world->maintenance.disarm_alarm(usher->world->self, usher->settings->local_endpoint,
                                               (struct alarm){ALARM_NO_SPACE, alarms->members[i]},
                                               deadline_in_ms(WRITE_MS), &answer);
    if (answer.outcome != CALL_OK) {
        memory->again_at_ms = now_ms + REFUSED_AGAIN_MS;
        log_warn("cannot disarm the NOSPACE alarm: %s", answer.message);
        return;
    }
    for (size_t i = 0; i < usher->view.endpoint_count; i++)
        if (usher->view.endpoints[i].db_size_bytes > largest_bytes)
            largest_bytes = usher->view.endpoints[i].db_size_bytes;
    memory->disarmed_at_ms = now_ms;
    message_clear(&memory->warning);
    message_set(&message, "%s", reason_sentence(REASON_ROOM_MADE));
    message_seen(&message, "the largest database is %.1f MB; the NOSPACE alarm was disarmed", MB(largest_bytes));
    log_message(LOG_LEVEL_INFO, reason_name(REASON_ROOM_MADE), &message);
    usher_event(usher, false, "RoomMade", message.text);
}

bool snapshot_is_in_progress(const struct usher *usher)
{
    const struct world *world = usher->world;
    struct reported_snapshot told[MEMBERS_MAX];
    bool is_read = false;

    if (usher->settings->snapshot_every_ms == 0)
        return false;
    world->agents.read_snapshots(world->self, &usher->view.list, deadline_in_ms(ASK_MS), told);
    for (size_t i = 0; i < usher->view.list.count; i++)
        is_read |= told[i].is_taking;
    return is_read;
}

bool no_space_handle(struct no_space_memory *memory, const struct iteration *iteration,
                     const struct cluster_facts *cluster, int64_t leader_for_ms, int64_t since_defrag_ms)
{
    int64_t now_ms = iteration_now_ms(iteration);
    struct no_space_facts facts = {
        .cluster = cluster,
        .snapshot_in_progress = snapshot_is_in_progress(iteration->usher),
        .leader_for_ms = leader_for_ms,
        .since_defrag_ms = since_defrag_ms,
        .since_disarm_ms = memory->disarmed_at_ms == 0 ? -1 : now_ms - memory->disarmed_at_ms,
    };
    struct no_space_decision decision;
    bool never_compacts = read_quotas(iteration->usher, &facts);

    memory->again_at_ms = now_ms + POLL_AGAIN_MS;
    decision = no_space_decide(&facts);
    if (decision.action == NO_SPACE_DISARM)
        disarm(memory, iteration, now_ms);
    if (decision.action != NO_SPACE_WAIT && decision.action != NO_SPACE_DEFRAG)
        return false;
    message_set(&memory->warning, "%s", reason_sentence(decision.reason));
    describe(iteration, &facts, &decision, never_compacts, &memory->warning);
    if (decision.action == NO_SPACE_WAIT) {
        warn_if_persistent(memory, iteration, decision.reason, now_ms);
        return false;
    }
    log_message(LOG_LEVEL_INFO, reason_name(decision.reason), &memory->warning);
    return true;
}
