#include "usher/core/operate/transfer_leader_decision.h"

static struct admin_decision decided(enum admin_action action, enum reason reason)
{
    return (struct admin_decision){.action = action, .reason = reason};
}

struct admin_decision transfer_leader_decide(const struct cluster_facts *facts, struct member_id to)
{
    struct admin_decision decision = admin_objection(facts->view);
    const struct member *next;

    if (decision.action != ADMIN_UNKNOWN)
        return decision;
    if (member_id_is_known(to) ? member_id_equals(facts->leader, to) : !member_id_equals(facts->leader, facts->ours))
        return decided(ADMIN_DONE, REASON_HANDOVER_DONE);
    if (!member_id_is_known(to))
        to = cluster_choose_leader(facts);
    if (!member_id_is_known(to))
        return decided(ADMIN_WAIT, REASON_HANDOVER_NOBODY_FIT);
    next = member_list_find(&facts->view->list, to);
    if (next == NULL)
        return decided(ADMIN_REFUSE, REASON_ORDER_NO_SUCH_MEMBER);
    if (next->is_learner)
        return decided(ADMIN_REFUSE, REASON_HANDOVER_LEARNER);
    if (!facts->health.is_healthy[next - facts->view->list.members] || !cluster_is_caught_up(facts, to))
        return decided(ADMIN_WAIT, REASON_HANDOVER_NOT_FIT);
    return admin_transfer_leader(facts->view, REASON_HANDOVER_MOVE, to);
}
