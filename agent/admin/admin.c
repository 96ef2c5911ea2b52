#include "usher/admin/admin.h"

#include <stdio.h>
#include <string.h>

#include "usher/admin/entry_points.h"
#include "usher/cluster/record_owner.h"
#include "usher/destructive/destructive.h"
#include "usher/member/join/apply.h"
#include "usher/member/join/observe.h"
#include "usher/member/messages/message.h"
#include "usher/member/tasks/persist_removal.h"
#include "usher/util/bounded_text.h"

enum { TRANSFER_MS = 10 * 1000, RETRY_MS = 500 };

void admin_init(struct admin_command *admin, const struct settings *settings, const struct world *world,
                const struct record_store *store_or_null)
{
    admin->settings = settings;
    admin->world = world;
    usher_init(&admin->usher, settings, world, store_or_null);
}

bool admin_may_act(struct admin_command *admin, struct usher_error *err)
{
    struct usher *usher = &admin->usher;
    struct message message;

    if (admin->owner_was_checked || !admin->world->has_kubernetes)
        return true;
    /* These two change nothing, so they also work in a copied namespace. */
    if (admin->settings->only_checks || admin->settings->history.write_to[0] != '\0')
        return true;
    observe_record(usher);
    admin->owner_was_checked = record_owner_may_act(&usher->record);
    if (admin->owner_was_checked) {
        admin->recorded_cluster = usher->record.cluster;
        /* A command that does not read the record itself must not poll the endpoints in it. */
        observe_discard_record(usher);
        return true;
    }
    message_for_owner(&usher->record, admin->settings->set_record, &admin->settings->join.peer_urls, &message);
    usher_error_message(err, &message);
    err->exit = USHER_EXIT_REFUSED;
    admin_redirect_progress(admin, false);
    admin_print_result(admin, err->exit, record_owner_reason(&usher->record), err, NULL);
    return false;
}

struct deadline admin_timeout(const struct admin_command *admin)
{
    return admin->settings->timeout_ms > 0 ? deadline_in_ms(admin->settings->timeout_ms) : deadline_never();
}

bool admin_is_interrupted(const struct admin_command *admin)
{
    return admin->world->clock.is_stopping(admin->world->self);
}

/* --- Resolving member arguments --- */
/* An ID is accepted even if no member has it (any longer); the decision handles that case. */
bool admin_resolve_member(struct admin_command *admin, const char *argument, struct usher_error *err)
{
    struct member_id id = {0};
    const struct member_list *list = &admin->usher.view.list;
    size_t count = admin_find_member(list, argument, &id);
    char members[ERROR_TEXT_BYTES / 2] = "", one[ADMIN_TEXT_BYTES];

    if (count == 1 || (count == 0 && strlen(argument) >= ID_TEXT_BYTES - 3 && id_from_hex(argument, &id.value))) {
        admin->targets[admin->target_count++] = id;
        return true;
    }
    for (size_t i = 0; i < list->count; i++)
        if (count == 0 || admin_member_matches(&list->members[i], argument))
            text_append(members, sizeof members, ", ", "%s", admin_describe_member(admin, list->members[i].id, one));
    if (count == 0)
        usher_error_set(err, "this cluster has no member \"%.100s\"%s. Its members are: %s", argument,
                        strchr(argument, ',') != NULL ? " (separate several members with spaces)" : "", members);
    else
        usher_error_set(err, "%zu members match \"%.100s\": specify one by its ID or host. They are: %s", count,
                        argument, members);
    return usher_error_exit(err, USHER_EXIT_USAGE);
}

/* Resolves and checks the arguments once, as soon as there is a member list. */
static bool find_members(struct admin_command *admin, const struct admin_ops *ops, struct usher_error *err)
{
    if (admin->was_checked || admin->usher.view.live != LIVE_REACHABLE)
        return true;
    while (ops->resolves_members && admin->target_count < admin->settings->operand_count)
        if (!admin_resolve_member(admin, admin->settings->operands[admin->target_count], err))
            return false;
    admin->was_checked = ops->check == NULL || ops->check(admin, err);
    return admin->was_checked;
}

/* --- Steps --- */
bool admin_step_succeeded(struct admin_command *admin, const struct etcd_answer *answer)
{
    bool was_reported = strncmp(admin->refusal, answer->message, sizeof admin->refusal) == 0;

    if (answer->outcome != CALL_OK && !was_reported)
        admin_print(admin, "  retrying: %s", answer->message);
    snprintf(admin->refusal, sizeof admin->refusal, "%s", answer->outcome == CALL_OK ? "" : answer->message);
    return answer->outcome == CALL_OK;
}

bool admin_remove_member(struct admin_command *admin, struct member_id id)
{
    return admin_remove_member_through(admin, usher_some_voter(&admin->usher, id), id);
}

bool admin_remove_member_through(struct admin_command *admin, const char *address, struct member_id id)
{
    const struct world *world = admin->world;
    struct etcd_answer answer = {0};

    if (admin->settings->is_dry_run) {
        admin_simulate_removal(admin, id);
        return true;
    }
    if (address == NULL)
        return false;
    world->destructive->remove(world->self, address, id, deadline_in_ms(WRITE_CALL_MS), &answer);
    if (answer.outcome == CALL_OK || answer.refusal == REFUSAL_MEMBER_NOT_FOUND)
        (void)removal_persist(world, address);
    /* Not found: an earlier call succeeded, but its response was lost. */
    return answer.refusal == REFUSAL_MEMBER_NOT_FOUND || admin_step_succeeded(admin, &answer);
}

static bool transfer_leader(struct admin_command *admin, const struct admin_decision *decision)
{
    const char *address = usher_address_of(&admin->usher, admin->facts.leader);
    struct etcd_answer answer = {0};

    if (address == NULL)
        return false;
    admin->world->etcd.move_leader(admin->world->self, address, decision->target, deadline_in_ms(TRANSFER_MS), &answer);
    return admin_step_succeeded(admin, &answer);
}

void admin_simulate_leader(struct admin_command *admin, struct member_id to)
{
    struct cluster_view *view = &admin->usher.view;

    for (size_t i = 0; i < view->endpoint_count; i++)
        view->endpoints[i].leader = to;
    admin->facts.leader = to;
}

void admin_simulate_removal(struct admin_command *admin, struct member_id id)
{
    struct member_list *list = &admin->usher.view.list;
    bool *is_healthy = admin->facts.health.is_healthy;
    const struct member *member = member_list_find(list, id);
    size_t at, following;

    if (member == NULL)
        return;
    at = (size_t)(member - list->members);
    following = --list->count - at;
    memmove(&list->members[at], &list->members[at + 1], following * sizeof list->members[0]);
    memmove(&is_healthy[at], &is_healthy[at + 1], following * sizeof is_healthy[0]);
}

static bool take_step(struct admin_command *admin, const struct admin_ops *ops, const struct admin_decision *decision)
{
    char from[ADMIN_TEXT_BYTES], to[ADMIN_TEXT_BYTES];
    bool is_dry = admin->settings->is_dry_run;

    if (decision->action != ADMIN_MOVE_LEADER)
        return ops->take != NULL && ops->take(admin, decision);
    if (!admin->is_retry)
        admin_print(admin, "%s leadership from %s to %s", is_dry ? "would transfer" : "transferring",
                    admin_describe_member(admin, admin->facts.leader, from),
                    admin_describe_member(admin, decision->target, to));
    if (!is_dry)
        return transfer_leader(admin, decision);
    admin_simulate_leader(admin, decision->target);
    return true;
}

static bool is_step(enum admin_action action) { return action > ADMIN_REFUSE; }

/* Sets err to the reason's sentence, the evidence, and the remedy that fits the last poll. */
static void set_error(const struct admin_command *admin, enum reason reason, const char *evidence,
                      struct usher_error *err)
{
    usher_error_set(err, "%s", reason_sentence(reason));
    usher_error_seen(err, "%s", evidence);
    usher_error_next(err, "%s", cluster_view_remedy(&admin->usher.view, reason));
}

static enum usher_exit fail_with(const struct admin_command *admin, const struct admin_decision *decision,
                                 enum usher_exit exit, struct usher_error *err)
{
    char target[ADMIN_TEXT_BYTES], endpoints[ADMIN_TEXT_BYTES];

    admin_describe_endpoints(admin, endpoints);
    set_error(admin, decision->reason, endpoints, err);
    if (member_id_is_known(decision->target))
        usher_error_wrap(err, "%s", admin_describe_member(admin, decision->target, target));
    return err->exit = exit;
}

/* Ends the command after a timeout or an interrupt. */
static enum usher_exit give_up(const struct admin_command *admin, const struct admin_decision *decision,
                               struct usher_error *err)
{
    if (!is_step(decision->action))
        return fail_with(admin, decision, USHER_EXIT_TIMEOUT, err);
    usher_error_set(err, "the command did not finish. Its next step was \"%s\"%s%s", reason_sentence(decision->reason),
                    admin->refusal[0] != '\0' ? ", which failed: " : "", admin->refusal);
    usher_error_next(err, "run the same command again to resume");
    return err->exit = USHER_EXIT_TIMEOUT;
}

static void print_waiting(const struct admin_command *admin, const struct admin_decision *decision)
{
    const struct member_list *list = &admin->usher.view.list;
    struct quorum_health health;
    char text[ADMIN_TEXT_BYTES];

    if (member_id_is_known(decision->target)) {
        admin_print(admin, "waiting for %s: %s", admin_describe_member(admin, decision->target, text),
                    reason_sentence(decision->reason));
        return;
    }
    admin_print(admin, "waiting: %s", reason_sentence(decision->reason));
    admin_describe_endpoints(admin, text);
    if (text[0] != '\0')
        admin_print(admin, "  %s", text);
    if (!cluster_has_member_list(&admin->facts))
        return;
    health = cluster_lasting_health(&admin->facts);
    for (size_t i = 0; i < list->count; i++)
        if (!health.is_healthy[i])
            admin_print(admin, "  %s does not respond", admin_describe_member(admin, list->members[i].id, text));
}

static void wait_to_retry(struct admin_command *admin, const struct admin_decision *decision,
                          enum reason *last_reported, struct deadline by)
{
    if (!is_step(decision->action) && decision->reason != *last_reported)
        print_waiting(admin, decision);
    *last_reported = decision->reason;
    admin_note_waiting(admin, decision->reason);
    (void)admin_sleep(admin, RETRY_MS, by);
}

static void print_done(const struct admin_command *admin, enum reason reason, bool has_simulated)
{
    const char *prefix = admin->done_prefix != NULL ? admin->done_prefix : "";
    struct message message;

    message_set(&message, "%s%s%s", has_simulated ? "expected result: " : "", prefix, reason_sentence(reason));
    if (reason_has_remedy(reason))
        message_next(&message, "%s", reason_remedy(reason));
    admin_print(admin, "%s", message.text);
}

static void poll_members(struct admin_command *admin, const struct admin_ops *ops)
{
    admin_poll(admin);
    if (ops->observe != NULL)
        ops->observe(admin);
}

enum usher_exit admin_run(struct admin_command *admin, const struct admin_ops *ops, struct usher_error *err)
{
    const struct settings *settings = admin->settings;
    int64_t timeout_ms = settings->timeout_ms > 0 ? settings->timeout_ms : ADMIN_PROGRESS_TIMEOUT_MS;
    struct deadline by = deadline_in_ms(timeout_ms);
    struct admin_decision decision = {0}, last;
    enum reason last_reported = REASON_UNKNOWN;
    bool has_simulated = false;

    if (!admin_may_act(admin, err))
        return err->exit;
    if (ops->run != NULL)
        return ops->run(admin, err);
    admin->deadline = settings->timeout_ms > 0 ? by : deadline_never();
    poll_members(admin, ops);
    for (;;) {
        if (!find_members(admin, ops, err))
            return err->exit;
        last = decision;
        admin->decision = decision = ops->decide(admin);
        if (decision.action == ADMIN_DONE) {
            print_done(admin, decision.reason, has_simulated);
            return USHER_EXIT_DONE;
        }
        if (decision.action == ADMIN_REFUSE)
            return fail_with(admin, &decision, USHER_EXIT_REFUSED, err);
        /* A dry run cannot wait after a simulated step, because a new poll would undo that step. */
        if (deadline_left_ms(by) == 0 || admin_is_interrupted(admin) || (has_simulated && !is_step(decision.action)))
            return give_up(admin, &decision, err);
        admin->is_retry = decision.action == last.action && decision.target.value == last.target.value;
        if (is_step(decision.action) && take_step(admin, ops, &decision)) {
            if (settings->timeout_ms == 0 && decision.action != ADMIN_LOCK) /* a lock is no progress */
                by = deadline_in_ms(timeout_ms);
            has_simulated = settings->is_dry_run;
            if (has_simulated)
                continue;
            admin->skips_unresponsive = true;
            admin->waiting_for = REASON_UNKNOWN;
        } else {
            /* Some refusals are transient, as for a voter that has been away for less than 5 s. */
            wait_to_retry(admin, &decision, &last_reported, by);
        }
        poll_members(admin, ops);
    }
}

/* --- Read-only commands --- */
static void print_awaited(const struct admin_command *admin, const struct admin_decision *decision)
{
    char detail[ADMIN_TEXT_BYTES];

    if (member_id_is_known(decision->target))
        admin_print(admin, "waiting: %s (%s)", reason_sentence(decision->reason),
                    admin_describe_member(admin, decision->target, detail));
    else
        admin_print(admin, "waiting: %s", reason_sentence(decision->reason));
    admin_describe_endpoints(admin, detail);
    if (detail[0] != '\0')
        admin_print(admin, "  %s", detail);
}

struct admin_decision admin_await(struct admin_command *admin,
                                  struct admin_decision (*decide)(struct admin_command *admin, void *self), void *self,
                                  struct deadline by)
{
    enum reason last_reported = REASON_UNKNOWN;

    for (;;) {
        struct admin_decision decision;
        admin_poll(admin);
        decision = decide(admin, self);
        if (decision.action != ADMIN_WAIT || deadline_is_over(by) || admin_is_interrupted(admin))
            return decision;
        if (decision.reason != last_reported)
            print_awaited(admin, &decision);
        last_reported = decision.reason;
        admin_note_waiting(admin, decision.reason);
        (void)admin_sleep(admin, RETRY_MS, by);
    }
}

enum usher_exit admin_explain(const struct admin_command *admin, const struct admin_decision *decision,
                              struct usher_error *err)
{
    char detail[ADMIN_TEXT_BYTES] = "";

    if (admin_is_interrupted(admin)) { /* an interrupted poll proves nothing */
        usher_error_set(err, "the command was interrupted before it finished");
        return err->exit = USHER_EXIT_FAILED;
    }
    if (member_id_is_known(decision->target))
        (void)admin_describe_member(admin, decision->target, detail);
    else
        admin_describe_endpoints(admin, detail);
    set_error(admin, decision->reason, detail, err);
    if (decision->action == ADMIN_REFUSE)
        return err->exit = USHER_EXIT_REFUSED;
    return err->exit = decision->action == ADMIN_WAIT ? USHER_EXIT_TIMEOUT : USHER_EXIT_FAILED;
}

/* --- `etcd-usher transfer-leader [MEMBER]`: to MEMBER, or by default to any member but the local one --- */
static struct admin_decision decide_transfer(const struct admin_command *admin)
{
    return transfer_leader_decide(&admin->facts, admin->target_count > 0 ? admin->targets[0] : (struct member_id){0});
}

const struct admin_ops admin_transfer_leader_ops = {.resolves_members = true, .decide = decide_transfer};
