/* Checks the commands that join messages suggest. A command may be printed only if running it immediately destroys
 * nothing that waiting would preserve. */
#include "join_rules.h"
#include "rules.h"

static void check_rule(const struct scene *scene, const struct join_decision *decision, enum rule rule, bool holds)
{
    struct judged judged = {scene, decision};
    rule_check(rule, holds, judged_describe, &judged);
}

static bool reads_list_of_wal_cluster(const struct scene *scene)
{
    return (scene->at[REACH] == POLL_LIST && scene_wal_cluster(scene) == OUR_CLUSTER) ||
           (scene->at[REACH] == POLL_OTHER_LIST && scene_wal_cluster(scene) == OTHER_CLUSTER);
}

/* A permit by name applies to data without IDs. It needs a cluster with a quorum, unless there is no data at all. */
static bool may_be_moved(const struct scene *scene, const struct join_decision *decision)
{
    if (decision->would_help.id == 0)
        return scene->at[WAL] == W_NONE || scene->at[REACH] == POLL_LIST || scene->at[REACH] == POLL_OTHER_LIST;
    return reads_list_of_wal_cluster(scene) && scene_own_entry(scene) < 0;
}

void join_rules_advice(const struct scene *scene, const struct join_decision *decision)
{
    int entry = scene_own_entry(scene);

    switch (decision->would_help.kind) {
    case PERMIT_FORGET: /* an ID names a cluster, a name a bootstrap claim */
        check_rule(scene, decision, ADVICE_FORGETS,
                   scene->at[WAL] == W_NONE &&
                       (decision->would_help.id == 0 ? scene->at[RECORD] != R_CLAIMED_OTHER
                                                     : scene->at[SIBLING] != S_MAY_HOLD_DATA || scene->at[MOVED] != 0));
        break;
    case PERMIT_ARCHIVE:
    case PERMIT_DROP: check_rule(scene, decision, ADVICE_ARCHIVES, may_be_moved(scene, decision)); break;
    case PERMIT_REPLACE:
        check_rule(scene, decision, ADVICE_REMOVES,
                   entry >= 0 && !kind_is_up(scene_kind_at(scene, entry)) && scene->at[GAUGE] == G_DOWN);
        break;
    case PERMIT_START:
        check_rule(scene, decision, ADVICE_STARTS,
                   reads_list_of_wal_cluster(scene) && entry >= 0 && scene_holds_our_url(scene, entry) &&
                       !kind_is_up(scene_kind_at(scene, entry)) && !scene_shows_connection(scene));
        break;
    case PERMIT_RESCUE:
    case PERMIT_RESTORE:
    case PERMIT_UNKNOWN: break;
    }
}
