#include "usher/cluster/plan_state.h"

const char *plan_state_name(enum plan_state state)
{
    static const char *const names[] = {"unknown", "start", "hold", "removed", "refused"};

    return names[(size_t)state < sizeof names / sizeof names[0] ? state : PLAN_UNKNOWN];
}
