#include "usher/sidecar/member_state.h"

void standing_change(struct standing *standing, enum standing_change change)
{
    switch (change) {
    case STANDING_UNCHANGED:
        break;
    case STANDING_REMOVAL_ASKED:
    case STANDING_REMOVAL_OVER:
        standing->removal_was_asked = change == STANDING_REMOVAL_ASKED;
        break;
    case STANDING_LEFT:
    case STANDING_REMOVED:
    case STANDING_REMOVED_BEFORE:
        standing->has_left = change == STANDING_LEFT;
        standing->was_removed = change != STANDING_LEFT;
        standing->rejoins = change == STANDING_REMOVED_BEFORE;
        break;
    case STANDING_JOINS:
        standing->was_removed = standing->rejoins = false;
        break;
    case STANDING_FOUNDS:
        standing->was_removed = standing->rejoins = standing->is_recorded = false;
        break;
    case STANDING_START_SETTLED:
    case STANDING_START_OPEN:
        standing->start_is_settled = change == STANDING_START_SETTLED;
        break;
    case STANDING_RECORDED:
        standing->is_recorded = true;
        break;
    case STANDING_OTHER_RECORDED:
        standing->is_recorded = false;
        standing->other_cluster_is_recorded = true;
        break;
    case STANDING_OTHER_GONE:
        standing->other_cluster_is_recorded = false;
        break;
    case STANDING_POD_ENDS:
    case STANDING_POD_STAYS:
        standing->pod_ends = change == STANDING_POD_ENDS;
        break;
    }
}
