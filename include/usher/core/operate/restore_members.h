/* The members of the cluster that a restore would replace, and what is known about each. Pure. */
#pragma once

#include "usher/core/operate/rescue_decision.h"

enum member_presence {
    PRESENCE_UNRESPONSIVE = 0, /* nothing answers: it may be running behind a network partition */
    PRESENCE_DOWN,             /* silent, and Kubernetes has no such pod, or has not scheduled it */
    PRESENCE_READY,            /* silent, although Kubernetes reports its pod as ready */
    PRESENCE_NO_REQUESTS,      /* its etcd answers without an agent, or its agent does not support restore requests */
    PRESENCE_AGENT,            /* an agent answers that will follow a request */
    PRESENCE_STOPPED,          /* that agent has already stopped its etcd for a pending request */
};

struct member_facts {
    bool is_ours; /* of this set: it reads our set record, and its name in the list is its slot */
    enum member_presence presence;
    bool is_gone;           /* named by --gone */
    bool is_empty;          /* its volume is known to hold no data */
    int64_t free_bytes;     /* on its volume; 0 = not reported */
    uint64_t applied_index; /* of its volume; 0 = not reported, as is the case while there is a quorum */
};

struct restore_members {
    struct member_list list; /* a member known only by its slot or URL has a made-up ID */
    struct member_facts of[MEMBERS_MAX];
    uint64_t min_revision; /* the highest lower bound for revisions that an agent of any site has in its set record */
    bool is_replaced_elsewhere; /* an agent of another set has replaced the cluster, or is about to */
    bool is_incomplete;         /* there are more than MEMBERS_MAX */
    bool may_lack_pods;         /* no member list is left, and the wanted pods are unknown */
};

/* What the agent at a client URL answered. */
struct agent_answers {
    size_t count;
    const char *const *urls;
    const struct volume_report *volumes;
    /* it is known to be the pod of that name in our StatefulSet: other sites have pods of the same names */
    const bool *is_our_pod;
};

/* The pods that the StatefulSet wants; none where there is no StatefulSet. */
struct wanted_pods {
    bool is_unknown; /* the Kubernetes API has not answered */
    size_t count;
    char names[MEMBERS_MAX][NAME_BYTES];
};

/* Lists the record's slots, then the members of other sites: from the member list of `view` or `volumes`, or from the
 * record's endpoints if no list is left. Only then are the wanted pods added that the record does not know. The caller
 * adds is_gone, and refines PRESENCE_SILENT with what the Kubernetes API says. */
void restore_members_gather(const struct set_record *record, const struct cluster_view *view,
                            const struct rescue_facts *volumes, const struct agent_answers *answers,
                            const struct wanted_pods *wanted, struct restore_members *out);

/* The index of this set's member in that slot, or list.count. */
size_t restore_members_find(const struct restore_members *members, const char *slot);
