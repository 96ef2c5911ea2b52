/* `etcd-usher transfer-leader [MEMBER]`: transfers the leadership to MEMBER, or by default to any member but the local
 * one. */
#include "usher/core/operate/transfer_leader_decision.h"
#include "usher/operate/admin.h"

static struct order_decision decide(const struct order *order)
{
    return handover_decide(&order->facts, order->whom_count > 0 ? order->whom[0] : (struct member_id){0});
}

const struct order_kind order_handover = {.wants_members = true, .decide = decide};
