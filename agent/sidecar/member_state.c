#include "usher/sidecar/member_state.h"

void member_state_change(struct member_state *standing, enum member_state_change change)
{
    switch (change) {
    case MEMBER_STATE_UNCHANGED:
        break;
    case MEMBER_STATE_REMOVAL_ASKED:
    case MEMBER_STATE_REMOVAL_OVER:
        standing->removal_was_asked = change == MEMBER_STATE_REMOVAL_ASKED;
        break;
    case MEMBER_STATE_LEFT:
    case MEMBER_STATE_REMOVED:
    case MEMBER_STATE_REMOVED_BEFORE:
        standing->has_left = change == MEMBER_STATE_LEFT;
        standing->was_removed = change != MEMBER_STATE_LEFT;
        standing->rejoins = change == MEMBER_STATE_REMOVED_BEFORE;
        break;
    case MEMBER_STATE_JOINS:
        standing->was_removed = standing->rejoins = false;
        break;
    case MEMBER_STATE_BOOTSTRAPS:
        standing->was_removed = standing->rejoins = standing->is_recorded = false;
        break;
    case MEMBER_STATE_START_SETTLED:
    case MEMBER_STATE_START_OPEN:
        standing->start_is_settled = change == MEMBER_STATE_START_SETTLED;
        break;
    case MEMBER_STATE_RECORDED:
        standing->is_recorded = true;
        break;
    case MEMBER_STATE_OTHER_RECORDED:
        standing->is_recorded = false;
        standing->other_cluster_is_recorded = true;
        break;
    case MEMBER_STATE_OTHER_GONE:
        standing->other_cluster_is_recorded = false;
        break;
    case MEMBER_STATE_POD_TERMINATES:
    case MEMBER_STATE_POD_STAYS:
        standing->pod_is_terminating = change == MEMBER_STATE_POD_TERMINATES;
        break;
    }
}
