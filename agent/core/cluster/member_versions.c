#include "usher/core/cluster/member_versions.h"

#include <string.h>

enum versions_reported member_versions(const struct cluster_view *view, struct version_range *out)
{
    enum versions_reported reported = VERSIONS_ALL_REPORTED;

    *out = (struct version_range){0};
    for (size_t i = 0; i < view->list.count; i++) {
        const struct member *member = &view->list.members[i];
        if (member->version[0] != '\0')
            version_range_add(out, version_parse(member->version));
        else if (member_is_started(member) && reported != VERSIONS_UNKNOWN)
            reported = member->was_asked_version ? VERSIONS_SOME_REPORTED : VERSIONS_UNKNOWN;
    }
    if (reported == VERSIONS_SOME_REPORTED) /* an unresponsive member is at least as new as the cluster version */
        version_range_add(out, version_parse(view->version));
    return reported;
}

const struct member *member_versions_find(const struct cluster_view *view, struct etcd_version version)
{
    for (size_t i = 0; i < view->list.count; i++) {
        struct etcd_version theirs = version_parse(view->list.members[i].version);
        if (version_is_known(theirs) && theirs.minor == version.minor &&
            theirs.patch_plus_one == version.patch_plus_one)
            return &view->list.members[i];
    }
    return NULL;
}

void member_versions_text(const struct cluster_view *view, char out[VERSIONS_BYTES])
{
    struct version_range range;
    size_t length;

    (void)member_versions(view, &range);
    version_text(range.lowest, out, VERSION_BYTES);
    length = strlen(out);
    if (length == 0)
        return;
    out[length] = ',';
    version_text(range.highest, out + length + 1, VERSION_BYTES);
}
