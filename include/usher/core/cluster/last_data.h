/* A summary of the data on a member's volume, used to choose a volume after a quorum loss
 * (core/operate/rescue_decision.h). The agent publishes it in /status once its etcd has had no quorum for
 * LAST_DATA_AFTER_MS, so that an election does not count as a quorum loss. Zeroed = not reported. */
#pragma once

#include "usher/core/cluster/member_list.h"

enum { LAST_DATA_AFTER_MS = 10 * 1000 };

struct last_member {
    struct member_id id;
    bool is_learner;
    char peer_url[URL_BYTES]; /* "" = not known */
};

struct last_data {
    uint64_t applied_index; /* the last Raft entry applied to this data */
    uint64_t revision;      /* of the newest key */
    size_t member_count;    /* the cluster's members, as stored on this volume */
    struct last_member members[MEMBERS_MAX];
};
