/* The members of the cluster that a restore would replace, and what is known about each. Pure. */
#pragma once

#include "usher/member/restore/rules/rescue_decision.h"

enum member_presence {
    PRESENCE_UNRESPONSIVE = 0, /* nothing answers: it may be running behind a network partition */
    PRESENCE_DOWN,             /* silent, and Kubernetes has no such pod, or has not scheduled it */
    PRESENCE_READY,            /* silent, although Kubernetes reports its pod as ready */
    PRESENCE_ETCD_ONLY,        /* its etcd answers, and its agent does not */
    PRESENCE_NO_REQUESTS,      /* an agent answers that does not support restore requests */
    PRESENCE_AGENT,            /* an agent answers that will follow a request */
    PRESENCE_STOPPED,          /* that agent has already stopped its etcd for a pending request */
};

struct member_facts {
    bool is_ours; /* of this set: it reads our set record, and its name in the list is its slot */
    enum member_presence presence;
    bool is_gone;           /* named by --gone */
    bool is_empty;          /* its volume is known to hold no data */
    bool has_withdrawn;     /* as in struct volume_report */
    bool is_started;        /* its etcd responds, or its agent lets it run */
    bool is_serving;        /* its etcd has a quorum */
    uint64_t applied_index; /* of its volume; 0 = not reported, as is the case while there is a quorum */
    uint64_t revision;      /* likewise */
    struct member_abilities abilities;
};

/* Another cluster of the recorded one's lineage, at another site. */
struct relative {
    struct cluster_id cluster;
    bool serves; /* otherwise it has replaced ours, and has data but no quorum */
    char url[URL_BYTES];
};

enum { RELATIVES_MAX = 4 };

struct restore_members {
    struct member_list list; /* a member known only by its slot or URL has a made-up ID */
    struct member_facts of[MEMBERS_MAX];
    uint64_t min_revision; /* the highest lower bound for revisions that an agent of any site has in its set record */
    bool has_successor;    /* an agent of another set has replaced the cluster */
    bool is_replaced_elsewhere; /* it has, or an agent without one of our members reports a bootstrap */
    bool is_incomplete;         /* there are more than MEMBERS_MAX */
    bool may_lack_pods;         /* no member list is left, and the wanted pods are unknown */
    size_t relative_count;      /* without those that have stopped to join another */
    struct relative relatives[RELATIVES_MAX];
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
 * record's endpoints if no list is left or the set has migrated away. Only then are the wanted pods added that the
 * record does not know. The caller adds is_gone, and refines PRESENCE_UNRESPONSIVE with what the Kubernetes API says.
 */
void restore_members_gather(const struct set_record *record, const struct cluster_view *view,
                            const struct rescue_facts *volumes, const struct agent_answers *answers,
                            const struct wanted_pods *wanted, struct restore_members *out);

/* The name by which --gone accepts this member: its slot, a URL, or its ID, which is then written to `id`. */
const char *restore_members_name(const struct restore_members *members, size_t index, char id[ID_TEXT_BYTES]);
/* True if it has reported less free space than that. */
bool member_lacks_space(const struct member_facts *member, int64_t needed_bytes);

/* The index of this set's member in that slot, or list.count. */
size_t restore_members_find(const struct restore_members *members, const char *slot);
