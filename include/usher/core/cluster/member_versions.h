/* The range of etcd versions that the members have reported (see struct member). */
#pragma once

#include "usher/core/cluster/cluster_view.h"
#include "usher/core/cluster/version.h"

enum { VERSIONS_BYTES = 2 * VERSION_BYTES };

/* How many of the started members have reported their version. */
enum versions_reported {
    VERSIONS_UNKNOWN = 0,   /* some were never queried: draw no conclusion */
    VERSIONS_SOME_REPORTED, /* some were queried, but did not respond */
    VERSIONS_ALL_REPORTED,
};

/* Stores the members' version range in *out, which is zeroed if no version is known. The cluster version substitutes
 * for members that did not respond. */
enum versions_reported member_versions(const struct cluster_view *view, struct version_range *out);
/* Returns the first member that runs `version`, or NULL. */
const struct member *member_versions_find(const struct cluster_view *view, struct etcd_version version);
/* Formats the range for the start plan as "LOWEST,HIGHEST", such as "3.4.23,3.5.36"; "" if it is unknown. */
void member_versions_text(const struct cluster_view *view, char out[VERSIONS_BYTES]);
