/* What the Kubernetes API said about our pod and its StatefulSet, as far as decisions need it. Zeroed = not asked. */
#ifndef USHER_CORE_API_FACTS_H
#define USHER_CORE_API_FACTS_H

#include <stdint.h>

#include "usher/core/cluster/member_list.h"

enum { UID_BYTES = 64, WAITING_REASON_BYTES = 64 };

enum api_answer {
    API_UNKNOWN = 0, /* not asked, refused, no answer, or an answer that makes no sense */
    API_FOUND,
    API_NOT_FOUND, /* 404 from the API server itself */
};

enum volume_life {
    VOLUME_UNKNOWN = 0,
    VOLUME_LASTS,         /* a claim, a host path, anything that outlives the pod */
    VOLUME_GOES_WITH_POD, /* emptyDir, or a generic ephemeral volume */
};

struct pod_facts {
    enum api_answer answer;
    char uid[UID_BYTES];
    bool is_deleted;                           /* it has a deletionTimestamp */
    bool is_ready;                             /* its condition Ready is true */
    bool is_unscheduled;                       /* it is Pending, and has no node */
    char node[NAME_BYTES];                     /* spec.nodeName; "" = none */
    char waiting_reason[WAITING_REASON_BYTES]; /* of its first waiting container, such as ImagePullBackOff; "" = none */
    int64_t grace_left_ms;                     /* until the kubelet kills; -1 = not deleted, or not known */
    int64_t grace_ms;                          /* what an end gets, by the pod's spec; 0 = not known */
    char set_name[NAME_BYTES], set_uid[UID_BYTES]; /* the StatefulSet that controls it; "" = none */
    int64_t ordinal;                               /* the pod-index label's, else the name's; -1 = none */
    enum volume_life data_volume, wal_volume;      /* what holds the data and the WAL directory */
    char data_claim[NAME_BYTES]; /* the PersistentVolumeClaim of the data directory; "" = it has none, or it is not
                                    known */
    bool is_forbidden;           /* UNKNOWN because the API server refuses us (401, 403) */
    int64_t again_in_ms;         /* UNKNOWN, and the API server said when to ask again (Retry-After); 0 = it did not */
};

struct stateful_set_facts {
    enum api_answer answer;
    char name[NAME_BYTES], uid[UID_BYTES];
    bool is_deleted;         /* it has a deletionTimestamp, or its namespace is known to be terminating */
    int64_t start, replicas; /* wanted: [start, start + replicas); replicas -1 = not known */
    int64_t created;         /* status.replicas: pods that exist; -1 = not known */
    int64_t ready;           /* status.readyReplicas; -1 = not known */
    bool is_ordered; /* podManagementPolicy OrderedReady: each pod is made when those below are ready; false = Parallel,
                        or not known */
    bool is_forbidden; /* both as above */
    int64_t again_in_ms;
};

/* Pods that our StatefulSet wants, other than ours, whose volumes are older than ours: they were in use before, and may
 * hold a cluster. */
struct elder_volumes {
    size_t count;
    int64_t ordinals[MEMBERS_MAX];
};

#endif
