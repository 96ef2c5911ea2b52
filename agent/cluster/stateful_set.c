#include "usher/cluster/stateful_set.h"

#include <string.h>

bool stateful_set_wants_no_pods(const struct stateful_set_facts *set)
{
    return set->answer == API_NOT_FOUND || (set->answer == API_FOUND && (set->is_deleted || set->replicas == 0));
}

bool stateful_set_wants_others(const struct stateful_set_facts *set, int64_t ordinal)
{
    if (set->answer != API_FOUND || set->is_deleted || set->replicas <= 0)
        return false;
    return set->replicas > 1 || set->start != ordinal;
}

enum tri stateful_set_excludes(const struct stateful_set_facts *set, int64_t ordinal)
{
    if (set->answer != API_FOUND || set->is_deleted || set->replicas <= 0 || set->start < 0 || ordinal < 0)
        return TRI_UNKNOWN;
    return ordinal < set->start || ordinal - set->start >= set->replicas ? TRI_YES : TRI_NO;
}

int64_t stateful_set_ordinal(const char *set_name, const char *pod_name)
{
    size_t length = strlen(set_name);
    int64_t ordinal = 0;

    if (length == 0 || strncmp(pod_name, set_name, length) != 0 || pod_name[length] != '-' ||
        pod_name[length + 1] == '\0' || (pod_name[length + 1] == '0' && pod_name[length + 2] != '\0'))
        return -1;
    for (const char *digit = pod_name + length + 1; *digit != '\0'; digit++) {
        if (*digit < '0' || *digit > '9' || ordinal > INT32_MAX / 10)
            return -1;
        ordinal = ordinal * 10 + (*digit - '0');
    }
    return ordinal;
}

struct stateful_set_facts stateful_set_named(const char *pod_name)
{
    struct stateful_set_facts set = {0};
    const char *dash = strrchr(pod_name, '-');

    if (dash != NULL && (size_t)(dash - pod_name) < sizeof set.name)
        memcpy(set.name, pod_name, (size_t)(dash - pod_name));
    return set;
}

bool stateful_set_waits_for_us(const struct stateful_set_facts *set)
{
    return set->answer == API_FOUND && !set->is_deleted && set->is_ordered && set->created >= 0 &&
           set->created < set->replicas;
}
