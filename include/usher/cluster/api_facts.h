/* What decisions need of our pod and its StatefulSet, from the Kubernetes API. Zeroed = the API was not queried. */
#pragma once

#include <stdint.h>

#include "usher/cluster/member_list.h"

enum { UID_BYTES = 64, WAITING_REASON_BYTES = 64 };

enum api_answer {
    API_UNKNOWN = 0, /* not queried, access denied, no response, or an invalid response */
    API_FOUND,
    API_NOT_FOUND, /* 404 from the API server itself */
};

enum volume_lifetime {
    VOLUME_UNKNOWN = 0,
    VOLUME_PERSISTENT, /* a PersistentVolumeClaim, a hostPath, or anything else that outlives the pod */
    VOLUME_EPHEMERAL,  /* emptyDir, or a generic ephemeral volume */
};

struct pod_facts {
    enum api_answer answer;
    char uid[UID_BYTES];
    bool is_deleted;                           /* it has a deletionTimestamp */
    bool is_ready;                             /* its condition Ready is true */
    bool is_unscheduled;                       /* it is Pending, and has no node */
    char node[NAME_BYTES];                     /* spec.nodeName; "" = none */
    char waiting_reason[WAITING_REASON_BYTES]; /* of its first waiting container, such as ImagePullBackOff; "" = none */
    int64_t deletion_grace_ms;                 /* the grace period of its deletion; -1 = not deleted, or unknown */
    int64_t grace_ms;                          /* the termination grace period in the pod's spec; 0 = unknown */
    char set_name[NAME_BYTES], set_uid[UID_BYTES]; /* the StatefulSet that controls it; "" = none */
    int64_t ordinal;                               /* from the pod-index label, else from the name; -1 = none */
    enum volume_lifetime data_volume, wal_volume;  /* the volumes of the data and WAL directories */
    char data_claim[NAME_BYTES]; /* the PersistentVolumeClaim of the data directory; "" = none, or unknown */
    bool is_forbidden;           /* API_UNKNOWN because the API server denied access (401, 403) */
    int64_t again_in_ms;         /* with API_UNKNOWN: the API server's Retry-After; 0 = none */
};

struct stateful_set_facts {
    enum api_answer answer;
    char name[NAME_BYTES], uid[UID_BYTES];
    bool is_deleted;         /* it has a deletionTimestamp, or its namespace is known to be terminating */
    int64_t start, replicas; /* the desired ordinals are [start, start + replicas); replicas -1 = unknown */
    int64_t created;         /* status.replicas: pods that exist; -1 = not known */
    int64_t ready;           /* status.readyReplicas; -1 = not known */
    /* podManagementPolicy OrderedReady: a pod is created once lower ordinals are ready. False = Parallel or unknown. */
    bool is_ordered;
    bool is_rolling;   /* some pods have the current template, but not all. False if unknown */
    bool is_forbidden; /* this field and the next: as in struct pod_facts */
    int64_t again_in_ms;
};

/* Our StatefulSet's other desired pods whose volumes predate ours, so were in use and may hold a cluster's data. */
struct older_volumes {
    size_t count;
    int64_t ordinals[MEMBERS_MAX];
};
