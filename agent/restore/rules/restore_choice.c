#include "restore_choice.h"

#include <limits.h>

bool member_runs_older_etcd(const struct member_facts *member, struct etcd_version than)
{
    return version_is_known(member->abilities.etcd_version) && member->abilities.etcd_version.minor < than.minor;
}

/* A pod that reports no version has never started its etcd container. */
static unsigned minor_or_last(const struct member_facts *member)
{
    return version_is_known(member->abilities.etcd_version) ? member->abilities.etcd_version.minor : UINT_MAX;
}

static bool is_better(const struct restore_members *members, size_t index, size_t best, size_t local)
{
    const struct member_facts *member = &members->of[index], *other = &members->of[best];

    if (minor_or_last(member) != minor_or_last(other))
        return minor_or_last(member) < minor_or_last(other);
    if (member->abilities.tries_restores != other->abilities.tries_restores)
        return member->abilities.tries_restores;
    if (member->is_serving != other->is_serving)
        return member->is_serving;
    return index == local;
}

static bool is_usable(const struct member_facts *member) { return member->is_ours && !member->is_gone; }

size_t restore_choose_for_snapshot(const struct restore_members *members, size_t local)
{
    size_t none = members->list.count, best = none;

    for (size_t i = 0; i < none; i++)
        if (is_usable(&members->of[i]) && (i == local || members->of[i].abilities.tries_restores) &&
            (best == none || is_better(members, i, best, local)))
            best = i;
    return best;
}

/* Applied entries were committed, so the volume with the highest applied index has everything that the others have. */
size_t restore_choose_volume(const struct restore_members *members, size_t local)
{
    size_t none = members->list.count, best = none;

    for (size_t i = 0; i < none; i++) {
        uint64_t applied = members->of[i].applied_index;
        if (is_usable(&members->of[i]) && applied > 0 &&
            (best == none || applied > members->of[best].applied_index ||
             (applied == members->of[best].applied_index && is_better(members, i, best, local))))
            best = i;
    }
    return best;
}
