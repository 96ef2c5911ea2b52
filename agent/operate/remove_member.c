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
static bool is_named(const struct order *order, struct member_id id)
{
    for (size_t i = 0; i < order->whom_count; i++)
        if (member_id_equals(order->whom[i], id))
            return true;
    return false;
}

static void refuse(const struct order *order, enum reason reason, const char *whom, struct usher_error *err)
{
    const char *problem = reason == REASON_RETIRE_NO_RECORD ? order->usher.record_problem.text : "";

    usher_error_set(err, "%s%s%s%s%s. Next: %s", whom, whom[0] != '\0' ? ": " : "", reason_sentence(reason),
                    problem[0] != '\0' ? ": " : "", problem, reason_remedy(reason));
    err->exit = USHER_EXIT_REFUSED;
}

/* A refusal names all members that have the same objection. */
static bool judge(const struct order *order, const struct retire_facts *facts, const bool is_meant[MEMBERS_MAX],
                  struct usher_error *err)
{
    const struct member_list *list = &facts->view->list;
    enum reason reason = REASON_UNKNOWN;
    struct bounded_text text;
    char one[ORDER_TEXT_BYTES];

    bounded_text_init(&text, ERROR_TEXT_BYTES / 2);
    for (size_t i = 0; i < list->count; i++) {
        enum reason objection = is_meant[i] ? retire_objection(facts, i) : REASON_UNKNOWN;
        if (reason == REASON_UNKNOWN)
            reason = objection;
        if (objection != REASON_UNKNOWN && objection == reason)
            (void)bounded_text_printf(&text, "%s%s", text.length_bytes > 0 ? ", " : "",
                                      order_describe(order, list->members[i].id, one));
    }
    if (reason != REASON_UNKNOWN)
        refuse(order, reason, reason == REASON_RETIRE_NO_RECORD ? "" : bounded_text_c(&text), err);
    bounded_text_done(&text);
    return reason == REASON_UNKNOWN;
}

/* An ID that is not in the list is accepted, so that the command can be repeated. It may also be a typo, so it is
 * reported. */
static void tell_who_is_gone(const struct order *order)
{
    char text[ORDER_TEXT_BYTES];

    for (size_t i = 0; i < order->whom_count; i++)
        if (member_list_find(&order->usher.view.list, order->whom[i]) == NULL)
            order_say(order, "%s is not a member of this cluster: it was already removed, or the ID is wrong",
                      order_describe(order, order->whom[i], text));
}

static void say_side(const struct order *order, const char *does, const bool is_meant[MEMBERS_MAX], bool which)
{
    const struct member_list *list = &order->usher.view.list;
    char one[ORDER_TEXT_BYTES];

    for (size_t i = 0; i < list->count; i++)
        if (is_meant[i] == which)
            order_say(order, "%s  %s", does, order_describe(order, list->members[i].id, one));
}

/* --other-side names no members, so they are listed first, in case the user runs the command at the wrong site. */
static bool is_confirmed(const struct order *order, const bool is_meant[MEMBERS_MAX], struct usher_error *err)
{
    size_t count = 0;

    for (size_t i = 0; i < order->usher.view.list.count; i++)
        count += is_meant[i] ? 1 : 0;
    if (count == 0 || order->ask == NULL || order->settings->is_dry_run)
        return true;
    say_side(order, "keep  ", is_meant, false);
    say_side(order, "remove", is_meant, true);
    if (order->ask(order->say_self, "Remove these members from the cluster? Type yes: "))
        return true;
    usher_error_set(err, "the removal was not confirmed; nothing was changed. Next: run the command in a pod of the "
                         "site that you want to keep");
    err->exit = USHER_EXIT_REFUSED;
    return false;
}

static bool check(struct order *order, struct usher_error *err)
{
    const struct settings *settings = order->settings;
    const struct stateful_set_facts set = stateful_set_named(settings->pod_name);
    const struct member_list *list = &order->usher.view.list;
    struct retire_facts facts = {
        .view = &order->usher.view,
        .book = {.record = &order->usher.record, .set = &set, .peer_urls = &settings->join.peer_urls},
        .ours = order->facts.ours,
        .by_side = settings->other_side};
    bool is_meant[MEMBERS_MAX] = {false}, is_silent[MEMBERS_MAX] = {false};

    observe_record(&order->usher);
    for (size_t i = 0; i < list->count; i++) {
        bool is_ours = retire_is_ours(&facts, i);
        is_meant[i] = facts.by_side ? !is_ours : is_named(order, list->members[i].id);
        is_silent[i] = is_meant[i] && is_ours &&
                       cluster_view_who_answers_as(facts.view, facts.view->cluster, list->members[i].id) == NULL;
    }
    if (order->world->agents != NULL)
        order->world->agents(order->world->self, list, deadline_in_ms(AGENTS_MS), facts.has_agent);
    for (size_t i = 0; i < list->count; i++)
        is_silent[i] &= !facts.has_agent[i];
    order_find_dead(order, is_silent, facts.is_dead);
    if (!judge(order, &facts, is_meant, err) || (facts.by_side && !is_confirmed(order, is_meant, err)))
        return false;
    tell_who_is_gone(order);
    for (size_t i = 0; i < list->count && facts.by_side; i++)
        if (is_meant[i])
            order->whom[order->whom_count++] = list->members[i].id;
    order->hurries = true;
    order_look(order); /* the checks took time, and the quorum rule needs a fresh member list */
    return true;
}
_Static_assert((int)ORDER_WORDS_MAX >= (int)MEMBERS_MAX, "all members of another side have a place in `whom`");

/* --- Steps --- */
static struct order_decision decide(const struct order *order)
{
    return retire_decide(&order->facts, order->whom, order->whom_count);
}

static bool take(struct order *order, const struct order_decision *decision)
{
    struct retire_rest rest = retire_rest_without(&order->facts, decision->target);
    bool answers = cluster_view_who_answers_as(&order->usher.view, order->facts.cluster, decision->target) != NULL;
    bool is_dry = order->settings->is_dry_run;
    char text[ORDER_TEXT_BYTES];

    if (!order->is_again)
        order_say(order, "%s %s%s. Remaining voters: %zu; failures tolerated: %zu",
                  is_dry ? "would remove" : "removing", order_describe(order, decision->target, text),
                  answers ? "" : ", which does not respond", rest.voters, rest.may_fail);
    if (!is_dry)
        return order_remove(order, decision->target);
    order_pretend_gone(order, decision->target);
    return true;
}

const struct order_kind order_retire = {.wants_members = true, .check = check, .decide = decide, .take = take};
