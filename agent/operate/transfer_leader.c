/* `etcd-usher transfer-leader [MEMBER]`: transfers the leadership to MEMBER, or by default to any member but the local
 * one. */
#include "usher/core/operate/transfer_leader_decision.h"
#include "usher/operate/admin.h"

static struct order_decision decide(const struct order *admin)
{
    return handover_decide(&admin->facts, admin->whom_count > 0 ? admin->whom[0] : (struct member_id){0});
}

const struct order_kind order_handover = {.resolves_members = true, .decide = decide};
