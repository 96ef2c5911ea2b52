/* `etcd-usher rescue`: after a permanent loss of quorum, finds the volume with the newest surviving data, and checks
 * that it may be used. It changes nothing; `etcd-usher restore --from-volume` bootstraps a cluster from that volume. */
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "usher/admin/admin.h"
#include "usher/cluster/etcd_timing.h"
#include "usher/member/join/observe.h"
#include "usher/member/restore/restore.h"
#include "usher/member/restore/rules/rescue_decision.h"
#include "usher/restore/entry_points.h"
#include "usher/util/json_fields.h"
#include "usher/util/terminal_text.h"

/* An agent reports its volume after 10 s without a quorum, in its next iteration. */
enum { REPORT_WAIT_MS = LAST_DATA_AFTER_MS + 8000, RETRY_MS = 1000, CELL_BYTES = 24 };

struct rescue {
    struct rescue_facts facts;
    struct asked_volumes asked;
    struct deadline election_deadline; /* of an election that was under way when the command began */
    struct usher_error *err;           /* for an invalid --gone */
};

static bool mark_gone(struct rescue *rescue, const char *name_or_id)
{
    struct member_list *list = &rescue->facts.list;
    struct member_id id = {0};

    if (admin_find_member(list, name_or_id, &id) == 1) {
        rescue->facts.is_gone[member_list_find(list, id) - list->members] = true;
        return true;
    }
    if (rescue->facts.listed_count == 0) /* no agent has reported the member list yet */
        return true;
    usher_error_set(rescue->err,
                    "--gone: \"%.100s\" matches no member of this cluster, or more than one. Use an ID from the table",
                    name_or_id);
    return usher_error_exit(rescue->err, USHER_EXIT_USAGE);
}

static struct admin_decision decide(struct admin_command *admin, struct rescue *rescue)
{
    admin_poll(admin);
    observe_record(&admin->usher);
    observe_volumes(&admin->usher, &rescue->asked);
    rescue_gather(rescue->asked.volumes, rescue->asked.count, &admin->usher.record, &rescue->facts);
    rescue_gather_etcds(rescue->asked.volumes, rescue->asked.count, &admin->usher.view, &rescue->facts);
    rescue->facts.is_election_over = deadline_is_over(rescue->election_deadline);
    rescue->facts.live = admin->usher.view.live;
    if (rescue->facts.live != LIVE_REACHABLE)
        admin->usher.view.list = rescue->facts.list; /* the shared output functions describe members from this list */
    for (size_t i = 0; i < admin->settings->gone_count; i++)
        if (!mark_gone(rescue, admin->settings->gone[i]))
            return (struct admin_decision){.action = ADMIN_REFUSE};
    return rescue_decide(&rescue->facts);
}

/* Waits for the agents that have not reported yet, and for an election. */
static struct admin_decision await(struct admin_command *admin, struct rescue *rescue)
{
    int64_t election_ms = election_over_ms(observe_election_timeout_ms(&admin->usher));
    int64_t default_ms = election_ms + RETRY_MS > REPORT_WAIT_MS ? election_ms + RETRY_MS : REPORT_WAIT_MS;
    struct deadline by = deadline_in_ms(admin->settings->timeout_ms > 0 ? admin->settings->timeout_ms : default_ms);
    bool was_printed = false;

    rescue->election_deadline = deadline_in_ms(election_ms);
    for (;;) {
        struct admin_decision decision = decide(admin, rescue);
        if (decision.action == ADMIN_READ || decision.reason == REASON_UNKNOWN || rescue->facts.live == LIVE_REACHABLE)
            return decision;
        if (deadline_is_over(by) || admin_is_interrupted(admin))
            return admin_decided_for(ADMIN_REFUSE, decision.reason, decision.target);
        if (!was_printed)
            admin_print(admin, "the cluster has no quorum, or is unreachable; waiting for the agents to report what "
                               "their volumes hold");
        was_printed = true;
        (void)admin_sleep(admin, RETRY_MS, by);
    }
}

/* --- Output --- */
static const char *number_text(uint64_t number, char out[CELL_BYTES])
{
    snprintf(out, CELL_BYTES, number > 0 ? "%llu" : "-", (unsigned long long)number);
    return out;
}

static void print_member(const struct admin_command *admin, const struct rescue_facts *facts, size_t index)
{
    static const struct terminal plain = {0};
    static const char *const statuses[] = {[VOLUME_UNRESPONSIVE] = "no response",
                                           [VOLUME_UNREAD] = "not reported",
                                           [VOLUME_PRESENT] = "present",
                                           [VOLUME_LOST] = "lost"};
    const struct member *member = &facts->list.members[index];
    const char *role = index >= facts->listed_count ? "-" : member->is_learner ? "learner" : "voter";
    char name[NAME_BYTES], id[ID_TEXT_BYTES], applied[CELL_BYTES], revision[CELL_BYTES];

    terminal_text_clean(&plain, member->name[0] != '\0' ? member->name : member->peer_urls.url[0], name, sizeof name);
    id_to_hex(member->id.value, id);
    admin_print(admin, "%-20s  %-16s  %-7s  %-12s  %12s  %12s", name, id, role,
                facts->is_gone[index] ? "marked gone" : statuses[facts->statuses[index]],
                number_text(facts->applied[index], applied), number_text(facts->revisions[index], revision));
}

/* Sorted by name, like all member tables. */
static void print_members(const struct admin_command *admin, const struct rescue_facts *facts)
{
    const struct member_list *list = &facts->list;
    bool was_printed[MEMBERS_MAX] = {false};

    if (list->count > 0)
        admin_print(admin, "%-20s  %-16s  %-7s  %-12s  %12s  %12s", "MEMBER", "ID", "ROLE", "VOLUME", "RAFT INDEX",
                    "REVISION");
    for (size_t printed = 0; printed < list->count; printed++) {
        size_t next = list->count;
        for (size_t i = 0; i < list->count; i++)
            if (!was_printed[i] && (next == list->count || strcmp(list->members[i].name, list->members[next].name) < 0))
                next = i;
        print_member(admin, facts, next);
        was_printed[next] = true;
    }
}

static void print_last_snapshot(const struct admin_command *admin)
{
    const struct taken_snapshot *last = &admin->usher.record.snapshot;

    if (last->at_s > 0)
        admin_print(admin, "The last scheduled snapshot has revision %llu: %s", (unsigned long long)last->revision,
                    last->location);
}

/* Installed kubectl plugins match this sentence. */
static void print_newest(const struct admin_command *admin, const struct admin_decision *decision)
{
    char member_text[ADMIN_TEXT_BYTES];
    struct message message;

    message_set(&message, "%s: its volume has the newest data that is left",
                admin_describe_member(admin, decision->target, member_text));
    message_next(&message, "%s", reason_remedy(decision->reason));
    admin_print(admin, "%s", message.text);
}

static enum usher_exit run(struct admin_command *admin, struct usher_error *err)
{
    struct rescue *rescue = calloc(1, sizeof *rescue);
    enum usher_exit result = USHER_EXIT_REFUSED;
    const struct member *listed;
    struct admin_decision decision;

    admin_redirect_progress(admin, false);
    if (rescue == NULL) {
        usher_error_set(err, "out of memory");
        return USHER_EXIT_FAILED;
    }
    rescue->err = err;
    decision = await(admin, rescue);
    if (rescue->facts.live != LIVE_REACHABLE) {
        print_members(admin, &rescue->facts);
        print_last_snapshot(admin);
    }
    if (decision.reason == REASON_UNKNOWN) {
        result = err->exit;
    } else if (decision.action == ADMIN_READ) {
        if (rescue_has_quorum_of_volumes(&rescue->facts))
            admin_print(admin, "warning: " RESCUE_PREFER_REPAIR);
        print_newest(admin, &decision);
        result = USHER_EXIT_DONE;
    } else {
        (void)admin_explain(admin, &decision, err);
    }
    listed = member_list_find(&rescue->facts.list, decision.target);
    admin_print_result(admin, result, decision.reason, err,
                       json_pack("{so so}", "member", json_id_or_null(decision.target.value), "pod",
                                 foreign_text(listed != NULL ? listed->name : "")));
    free(rescue);
    return result;
}

const struct admin_ops admin_rescue_ops = {.run = run};
