/* `etcd-usher remove-member MEMBER...` and `--other-side`: removes members that have no running agent, one at a
 * time. */
#include <stdlib.h>
#include <string.h>

#include "usher/core/operate/remove_member_decision.h"
#include "usher/join/observe.h"
#include "usher/operate/admin.h"
#include "usher/util/bounded_text.h"

enum { AGENTS_MS = 2000 };

/* --- Selecting and checking the members --- */
static bool is_named(const struct order *admin, struct member_id id)
{
    for (size_t i = 0; i < admin->whom_count; i++)
        if (member_id_equals(admin->whom[i], id))
            return true;
    return false;
}

static void refuse(const struct order *admin, enum reason reason, const char *members, struct usher_error *err)
{
    const char *problem = reason == REASON_RETIRE_NO_RECORD ? admin->usher.record_problem.text : "";

    usher_error_set(err, "%s%s%s%s%s. Next: %s", members, members[0] != '\0' ? ": " : "", reason_sentence(reason),
                    problem[0] != '\0' ? ": " : "", problem, reason_remedy(reason));
    err->exit = USHER_EXIT_REFUSED;
}

/* A refusal names all members that have the same objection. */
static bool check_objections(const struct order *admin, const struct retire_facts *facts,
                             const bool is_selected[MEMBERS_MAX], struct usher_error *err)
{
    const struct member_list *list = &facts->view->list;
    enum reason reason = REASON_UNKNOWN;
    struct bounded_text text;
    char one[ORDER_TEXT_BYTES];

    bounded_text_init(&text, ERROR_TEXT_BYTES / 2);
    for (size_t i = 0; i < list->count; i++) {
        enum reason objection = is_selected[i] ? retire_objection(facts, i) : REASON_UNKNOWN;
        if (reason == REASON_UNKNOWN)
            reason = objection;
        if (objection != REASON_UNKNOWN && objection == reason)
            (void)bounded_text_printf(&text, "%s%s", text.length_bytes > 0 ? ", " : "",
                                      order_describe(admin, list->members[i].id, one));
    }
    if (reason != REASON_UNKNOWN)
        refuse(admin, reason, reason == REASON_RETIRE_NO_RECORD ? "" : bounded_text_c(&text), err);
    bounded_text_done(&text);
    return reason == REASON_UNKNOWN;
}

/* An ID that is not in the list is accepted, so that the command can be repeated. It may also be a typo, so it is
 * reported. */
static void print_absent_members(const struct order *admin)
{
    char text[ORDER_TEXT_BYTES];

    for (size_t i = 0; i < admin->whom_count; i++)
        if (member_list_find(&admin->usher.view.list, admin->whom[i]) == NULL)
            order_say(admin, "%s is not a member of this cluster: it was already removed, or the ID is wrong",
                      order_describe(admin, admin->whom[i], text));
}

static void print_members(const struct order *admin, const char *verb, const bool is_selected[MEMBERS_MAX], bool which)
{
    const struct member_list *list = &admin->usher.view.list;
    char one[ORDER_TEXT_BYTES];

    for (size_t i = 0; i < list->count; i++)
        if (is_selected[i] == which)
            order_say(admin, "%s  %s", verb, order_describe(admin, list->members[i].id, one));
}

/* --other-side names no members, so they are listed first, in case the user runs the command at the wrong site. */
static bool is_confirmed(const struct order *admin, const bool is_selected[MEMBERS_MAX], struct usher_error *err)
{
    size_t count = 0;

    for (size_t i = 0; i < admin->usher.view.list.count; i++)
        count += is_selected[i] ? 1 : 0;
    if (count == 0 || admin->ask == NULL || admin->settings->is_dry_run)
        return true;
    print_members(admin, "keep  ", is_selected, false);
    print_members(admin, "remove", is_selected, true);
    if (admin->ask(admin->say_self, "Remove these members from the cluster? Type yes: "))
        return true;
    usher_error_set(err, "the removal was not confirmed; nothing was changed. Next: run the command in a pod of the "
                         "site that you want to keep");
    err->exit = USHER_EXIT_REFUSED;
    return false;
}

static bool check(struct order *admin, struct usher_error *err)
{
    const struct settings *settings = admin->settings;
    const struct stateful_set_facts set = stateful_set_named(settings->pod_name);
    const struct member_list *list = &admin->usher.view.list;
    struct retire_facts facts = {
        .view = &admin->usher.view,
        .book = {.record = &admin->usher.record, .set = &set, .peer_urls = &settings->join.peer_urls},
        .ours = admin->facts.ours,
        .by_side = settings->other_side};
    bool is_selected[MEMBERS_MAX] = {false}, is_unresponsive[MEMBERS_MAX] = {false};

    observe_record(&admin->usher);
    for (size_t i = 0; i < list->count; i++) {
        bool is_ours = retire_is_ours(&facts, i);
        is_selected[i] = facts.by_side ? !is_ours : is_named(admin, list->members[i].id);
        is_unresponsive[i] = is_selected[i] && is_ours &&
                             cluster_view_who_answers_as(facts.view, facts.view->cluster, list->members[i].id) == NULL;
    }
    if (admin->world->agents != NULL)
        admin->world->agents(admin->world->self, list, deadline_in_ms(AGENTS_MS), facts.has_agent);
    for (size_t i = 0; i < list->count; i++)
        is_unresponsive[i] &= !facts.has_agent[i];
    order_find_dead(admin, is_unresponsive, facts.is_dead);
    if (!check_objections(admin, &facts, is_selected, err) || (facts.by_side && !is_confirmed(admin, is_selected, err)))
        return false;
    print_absent_members(admin);
    for (size_t i = 0; i < list->count && facts.by_side; i++)
        if (is_selected[i])
            admin->whom[admin->whom_count++] = list->members[i].id;
    admin->skips_unresponsive = true;
    order_look(admin); /* the checks took time, and the quorum rule needs a fresh member list */
    return true;
}
_Static_assert((int)ORDER_WORDS_MAX >= (int)MEMBERS_MAX, "all members of another side have a place in `whom`");

/* --- Steps --- */
static struct order_decision decide(const struct order *admin)
{
    return retire_decide(&admin->facts, admin->whom, admin->whom_count);
}

static bool take(struct order *admin, const struct order_decision *decision)
{
    struct retire_rest rest = retire_rest_without(&admin->facts, decision->target);
    bool answers = cluster_view_who_answers_as(&admin->usher.view, admin->facts.cluster, decision->target) != NULL;
    bool is_dry = admin->settings->is_dry_run;
    char text[ORDER_TEXT_BYTES];

    if (!admin->is_retry)
        order_say(admin, "%s %s%s. Remaining voters: %zu; failures tolerated: %zu",
                  is_dry ? "would remove" : "removing", order_describe(admin, decision->target, text),
                  answers ? "" : ", which does not respond", rest.voters, rest.may_fail);
    if (!is_dry)
        return order_remove(admin, decision->target);
    order_pretend_gone(admin, decision->target);
    return true;
}

const struct order_kind order_retire = {.resolves_members = true, .check = check, .decide = decide, .take = take};
