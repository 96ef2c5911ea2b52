/* What a member's own volume holds, for who has to choose among the volumes of a lost quorum
 * (core/operate/rescue_decision.h). Its etcd-usher tells it in /status once its etcd has had no quorum for
 * LAST_DATA_AFTER_MS: an election is no lost quorum. Zeroed = not told. */
#ifndef USHER_CORE_LAST_DATA_H
#define USHER_CORE_LAST_DATA_H

#include "usher/core/cluster/member_list.h"

enum { LAST_DATA_AFTER_MS = 10 * 1000 };

struct last_member {
    struct member_id id;
    bool is_learner;
    char peer_url[URL_BYTES]; /* "" = not known */
};

struct last_data {
    uint64_t applied_index; /* the last entry of raft's log whose change it has */
    uint64_t revision;      /* of the newest key */
    size_t member_count;    /* of the cluster, as this volume has it */
    struct last_member members[MEMBERS_MAX];
};

#endif
