#include "usher/cluster/admin_step.h"

struct admin_decision admin_decided(enum admin_action action, enum reason reason)
{
    return (struct admin_decision){.action = action, .reason = reason};
}

struct admin_decision admin_decided_for(enum admin_action action, enum reason reason, struct member_id target)
{
    return (struct admin_decision){.action = action, .reason = reason, .target = target};
}
