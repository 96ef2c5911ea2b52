/* `etcd-usher remove-member MEMBER...` and `--other-side`: removes members without a running agent, one at a time. */
#include <jansson.h>

#include "admin/rules/remove_member_decision.h"
#include "usher/admin/admin.h"
#include "usher/admin/entry_points.h"
#include "usher/member/join/observe.h"
#include "usher/util/bounded_text.h"
#include "usher/util/json_fields.h"

enum { AGENTS_MS = 2000 };

/* --- Selecting and checking the members --- */
/* A refusal names all members that have the same objection. */
static bool check_objections(struct admin_command *admin, const struct remove_member_facts *facts,
                             const bool is_selected[MEMBERS_MAX], struct usher_error *err)
{
    const struct member_list *list = &facts->view->list;
    enum reason reason = REASON_UNKNOWN;
    char members[ERROR_TEXT_BYTES / 2] = "", one[ADMIN_TEXT_BYTES];

    for (size_t i = 0; i < list->count; i++) {
        enum reason objection = is_selected[i] ? remove_member_objection(facts, i) : REASON_UNKNOWN;
        if (reason == REASON_UNKNOWN)
            reason = objection;
        if (objection != REASON_UNKNOWN && objection == reason)
            text_append(members, sizeof members, ", ", "%s", admin_describe_member(admin, list->members[i].id, one));
    }
    if (reason == REASON_UNKNOWN)
        return true;
    admin->decision.reason = reason;
    usher_error_reason(err, reason);
    if (reason != REASON_RETIRE_NO_RECORD)
        usher_error_wrap(err, "%s", members);
    else if (admin->usher.observed.record_problem.text[0] != '\0')
        message_append(&err->message, ": %s", admin->usher.observed.record_problem.text);
    return usher_error_exit(err, USHER_EXIT_REFUSED);
}

/* An unlisted ID is accepted, so that the command can be repeated, but reported, because it may be a typo. */
static void drop_absent_members(struct admin_command *admin)
{
    char text[ADMIN_TEXT_BYTES];
    size_t count = 0;

    for (size_t i = 0; i < admin->target_count; i++) {
        if (member_list_find(&admin->usher.view.list, admin->targets[i]) == NULL)
            admin_print(admin, "%s is not a member of this cluster: it was already removed, or the ID is wrong",
                        admin_describe_member(admin, admin->targets[i], text));
        else if (!member_id_is_among(admin->targets[i], admin->targets, count))
            admin->targets[count++] = admin->targets[i];
    }
    admin->target_count = count;
}

static void print_members(const struct admin_command *admin, const char *verb, const bool is_selected[MEMBERS_MAX],
                          bool which)
{
    const struct member_list *list = &admin->usher.view.list;
    char one[ADMIN_TEXT_BYTES];

    for (size_t i = 0; i < list->count; i++)
        if (is_selected[i] == which)
            admin_print(admin, "%s  %s", verb, admin_describe_member(admin, list->members[i].id, one));
}

/* --other-side names no members, so they are listed first, in case the user runs the command at the wrong site. */
static bool is_confirmed(const struct admin_command *admin, const bool is_selected[MEMBERS_MAX],
                         struct usher_error *err)
{
    size_t count = 0;

    for (size_t i = 0; i < admin->usher.view.list.count; i++)
        count += is_selected[i] ? 1 : 0;
    if (count == 0 || admin->confirm == NULL || admin->settings->is_dry_run)
        return true;
    print_members(admin, "keep  ", is_selected, false);
    print_members(admin, "remove", is_selected, true);
    if (admin->confirm(admin->callback_self, "Remove these members from the cluster? Type yes: "))
        return true;
    usher_error_set(err, "the removal was not confirmed; nothing was changed");
    usher_error_next(err, "run the command in a pod of the site that you want to keep");
    return usher_error_exit(err, USHER_EXIT_REFUSED);
}

static bool check(struct admin_command *admin, struct usher_error *err)
{
    const struct settings *settings = admin->settings;
    const struct stateful_set_facts set = stateful_set_named(settings->pod_name);
    const struct member_list *list = &admin->usher.view.list;
    struct remove_member_facts facts = {
        .view = &admin->usher.view,
        .owners = {.record = &admin->usher.record, .set = &set, .peer_urls = &settings->join.peer_urls},
        .ours = admin->facts.ours,
        .by_site = settings->other_side};
    bool is_selected[MEMBERS_MAX] = {false}, is_unresponsive[MEMBERS_MAX] = {false};
    struct agent_report agents[MEMBERS_MAX];

    observe_record(&admin->usher);
    for (size_t i = 0; i < list->count; i++) {
        bool is_ours = remove_member_is_ours(&facts, i);
        is_selected[i] =
            facts.by_site ? !is_ours : member_id_is_among(list->members[i].id, admin->targets, admin->target_count);
        is_unresponsive[i] = is_selected[i] && is_ours &&
                             cluster_view_find_endpoint(facts.view, facts.view->cluster, list->members[i].id) == NULL;
    }
    survey_agents(admin->world, list, deadline_in_ms(AGENTS_MS), agents);
    for (size_t i = 0; i < list->count; i++) {
        facts.has_agent[i] = agents[i].responded;
        is_unresponsive[i] &= !facts.has_agent[i];
    }
    admin_find_dead(admin, is_unresponsive, facts.is_dead);
    if (!check_objections(admin, &facts, is_selected, err) || (facts.by_site && !is_confirmed(admin, is_selected, err)))
        return false;
    drop_absent_members(admin);
    for (size_t i = 0; i < list->count && facts.by_site; i++)
        if (is_selected[i])
            admin->targets[admin->target_count++] = list->members[i].id;
    admin->skips_unresponsive = true;
    admin_poll(admin); /* the checks took time, and the quorum rule needs a fresh member list */
    return true;
}
_Static_assert((int)ADMIN_ARGUMENTS_MAX >= (int)MEMBERS_MAX,
               "the argument list must hold every member of another site");

/* --- Steps --- */
static struct admin_decision decide(const struct admin_command *admin)
{
    return remove_member_decide(&admin->facts, admin->targets, admin->target_count);
}

static bool take(struct admin_command *admin, const struct admin_decision *decision)
{
    struct remaining_voters rest = remove_member_remaining_voters(&admin->facts, decision->target);
    bool responds = cluster_view_find_endpoint(&admin->usher.view, admin->facts.cluster, decision->target) != NULL;
    char text[ADMIN_TEXT_BYTES];

    if (!admin->is_retry)
        admin_print(admin, "%s %s%s. Remaining voters: %zu; failures tolerated: %zu",
                    admin->settings->is_dry_run ? "would remove" : "removing",
                    admin_describe_member(admin, decision->target, text), responds ? "" : ", which does not respond",
                    rest.voters, rest.may_fail);
    return admin_remove_member(admin, decision->target);
}

/* `members` are those that passed the checks. After a failure, some of them may still be in the cluster. */
static json_t *result_fields(const struct admin_command *admin)
{
    json_t *members = json_array();

    for (size_t i = 0; admin->was_checked && i < admin->target_count; i++)
        (void)json_array_append_new(members, json_hex_id(admin->targets[i].value));
    return json_pack("{sb so}", "dry_run", admin->settings->is_dry_run, "members", members);
}

const struct admin_ops admin_remove_member_ops = {
    .resolves_members = true, .check = check, .decide = decide, .take = take, .result_fields = result_fields};
