#include "usher/core/operate/transfer_leader_decision.h"

static struct order_decision decided(enum order_action action, enum reason reason)
{
    return (struct order_decision){.action = action, .reason = reason};
}

struct order_decision handover_decide(const struct leave_facts *facts, struct member_id to)
{
    struct order_decision decision = order_objection(facts->view);
    const struct member *next;

    if (decision.action != ORDER_UNKNOWN)
        return decision;
    if (member_id_is_known(to) ? member_id_equals(facts->leader, to) : !member_id_equals(facts->leader, facts->ours))
        return decided(ORDER_DONE, REASON_HANDOVER_DONE);
    if (!member_id_is_known(to))
        to = leave_choose_leader(facts);
    if (!member_id_is_known(to))
        return decided(ORDER_WAIT, REASON_HANDOVER_NOBODY_FIT);
    next = member_list_find(&facts->view->list, to);
    if (next == NULL)
        return decided(ORDER_REFUSE, REASON_ORDER_NO_SUCH_MEMBER);
    if (next->is_learner)
        return decided(ORDER_REFUSE, REASON_HANDOVER_LEARNER);
    if (!facts->health.is_healthy[next - facts->view->list.members] || !leave_is_caught_up(facts, to))
        return decided(ORDER_WAIT, REASON_HANDOVER_NOT_FIT);
    return order_move_leader(facts->view, REASON_HANDOVER_MOVE, to);
}
