/* A printed command is the program's own decision: it is there only when following it at that very moment breaks
 * nothing that patience would save. */
#include "join_rules.h"
#include "rules.h"

static void say(const struct scene *scene, const struct join_decision *decision, enum rule rule, bool holds)
{
    struct judged judged = {scene, decision};
    rule_says(rule, holds, judged_describe, &judged);
}

static bool reads_the_datas_own_list(const struct scene *scene)
{
    return (scene->at[REACH] == LOOK_LIST && scene_wal_cluster(scene) == OUR_CLUSTER) ||
           (scene->at[REACH] == LOOK_OTHER_LIST && scene_wal_cluster(scene) == OTHER_CLUSTER);
}

/* By name, it is for data without ids: somebody has to live without it, unless there is none at all. */
static bool may_be_moved(const struct scene *scene, const struct join_decision *decision)
{
    if (decision->would_help.id == 0)
        return scene->at[WAL] == W_NONE || scene->at[REACH] == LOOK_LIST || scene->at[REACH] == LOOK_OTHER_LIST;
    return reads_the_datas_own_list(scene) && scene_own_entry(scene) < 0;
}

void join_rules_advice(const struct scene *scene, const struct join_decision *decision)
{
    int entry = scene_own_entry(scene);

    switch (decision->would_help.kind) {
    case PERMIT_FORGET: /* by ID a cluster, by name a claim */
        say(scene, decision, ADVICE_FORGETS,
            scene->at[WAL] == W_NONE &&
                (decision->would_help.id == 0 ? scene->at[RECORD] != R_CLAIMED_OTHER
                                              : scene->at[SIBLING] != S_MAY_HOLD_DATA || scene->at[MOVED] != 0));
        break;
    case PERMIT_ARCHIVE:
    case PERMIT_DROP: say(scene, decision, ADVICE_ARCHIVES, may_be_moved(scene, decision)); break;
    case PERMIT_REPLACE:
        say(scene, decision, ADVICE_REMOVES,
            entry >= 0 && !kind_is_up(scene_kind_at(scene, entry)) && scene->at[GAUGE] == G_DOWN);
        break;
    case PERMIT_START:
        say(scene, decision, ADVICE_STARTS,
            reads_the_datas_own_list(scene) && entry >= 0 && scene_holds_our_url(scene, entry) &&
                !kind_is_up(scene_kind_at(scene, entry)) && !scene_shows_life(scene));
        break;
    case PERMIT_RESCUE:
    case PERMIT_RESTORE:
    case PERMIT_UNKNOWN: break;
    }
}
