/* `etcd-usher replace POD`: removes the member of a pod of this StatefulSet. `kubectl usher replace` then deletes the
 * pod, which joins again. */
#include <string.h>

#include "maintenance_lock.h"
#include "result_line.h"
#include "usher/core/operate/remove_member_decision.h"
#include "usher/core/operate/replace_decision.h"
#include "usher/join/observe.h"

enum { SET_READ_MS = 3000 };

struct run {
    struct maintenance_lock lock;
    struct stateful_set_facts set;
    struct member_id confirmed, found; /* `found` is the pod's member in the first list */
    const char *found_state;           /* NULL until that list and the set record were read */
};

/* The set record is read after the member list, so it is at least as new. */
static void observe(struct order *order)
{
    struct run *run = order->own;
    const struct world *world = order->world;
    const struct stateful_set_facts named = stateful_set_named(order->settings->pod_name);

    run->set = (struct stateful_set_facts){0};
    if (world->read_set != NULL)
        world->read_set(world->self, named.name, deadline_in_ms(SET_READ_MS), &run->set, NULL);
    observe_record(&order->usher);
    order->facts.set = &run->set;
}

static const char *state_of(const struct leave_facts *facts, const struct member *member)
{
    if (member == NULL)
        return "none";
    if (member->is_learner)
        return "learner";
    return facts->health.is_healthy[member - facts->view->list.members] ? "voter" : "unhealthy";
}

/* Without --expect-plan, the target is the first member seen for the pod, never its successor. */
static bool check(struct order *order, struct usher_error *err)
{
    const struct settings *settings = order->settings;
    const struct member *member = replace_member_of(&order->facts, settings->words[0]);
    const char *expected = settings->restore.expected;
    struct run *run = order->own;

    run->found = member != NULL ? member->id : (struct member_id){0};
    run->found_state = state_of(&order->facts, member);
    if (expected[0] == '\0')
        run->confirmed = run->found;
    else if (strcmp(expected, "none") != 0 && !id_from_hex(expected, &run->confirmed.value)) {
        usher_error_set(err, "--expect-plan: \"%.64s\" is neither a member ID nor \"none\"", expected);
        err->exit = USHER_EXIT_USAGE;
        return false;
    }
    return true;
}

static struct order_decision decide(const struct order *order)
{
    const struct run *run = order->own;
    const struct replace_facts facts = {.cluster = &order->facts,
                                        .pod = order->settings->words[0],
                                        .may_rejoin = order->settings->join.rejoin != REJOIN_NEVER,
                                        .holds_lock =
                                            order->settings->is_dry_run || maintenance_lock_is_fresh(&run->lock, order),
                                        .confirmed = run->confirmed};

    return replace_decide(&facts);
}

static bool remove_member(struct order *order, const struct order_decision *decision)
{
    struct retire_rest rest = retire_rest_without(&order->facts, decision->target);
    bool is_dry = order->settings->is_dry_run;
    char text[ORDER_TEXT_BYTES];

    if (!order->is_again)
        order_say(order, "%s %s. Voters until the pod has rejoined: %zu; failures tolerated: %zu",
                  is_dry ? "would remove" : "removing", order_describe(order, decision->target, text), rest.voters,
                  rest.may_fail);
    if (!is_dry)
        return order_remove(order, decision->target);
    order_pretend_gone(order, decision->target);
    return true;
}

static bool take(struct order *order, const struct order_decision *decision)
{
    struct run *run = order->own;
    struct etcd_answer answer = {0};

    if (decision->action != ORDER_LOCK)
        return remove_member(order, decision);
    maintenance_lock_acquire(&run->lock, order, &answer);
    return order_took(order, &answer);
}

static enum usher_exit run_steps(struct order *order, struct usher_error *err)
{
    static const struct order_kind steps = {.check = check, .observe = observe, .decide = decide, .take = take};
    struct result_line line = result_line_begin(order, false);
    struct run run = {0};
    enum usher_exit result;

    order->own = &run;
    result = order_run(order, &steps, err);
    maintenance_lock_release(&run.lock, order);
    order->own = NULL;
    order->facts.set = NULL;
    result_line_print(&line, result, order->decision.reason, err,
                      json_pack("{so ss? so sb}", "member", result_line_id(run.found.value), "member_state",
                                run.found_state, "plan",
                                member_id_is_known(run.found) ? result_line_id(run.found.value) : json_string("none"),
                                "dry_run", order->settings->is_dry_run));
    return result;
}

const struct order_kind order_replace = {.run = run_steps};
