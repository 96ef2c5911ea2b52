/* `etcd-usher transfer-leader [MEMBER]`: transfers the leadership to MEMBER, or by default to any member but the local
 * one. */
#include "usher/core/operate/admin_decision.h"
#include "usher/operate/admin.h"

static struct admin_decision decide(const struct admin_command *admin)
{
    return transfer_leader_decide(&admin->facts, admin->whom_count > 0 ? admin->whom[0] : (struct member_id){0});
}

const struct admin_ops admin_transfer_leader_ops = {.resolves_members = true, .decide = decide};
