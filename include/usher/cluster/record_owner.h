/* Does the set record belong to this StatefulSet (agent/member/join/rules/README.md, Ownership)? A copied namespace has
 * a copy of the record, with the member IDs and client URLs of the original. Names and URLs prove nothing, because they
 * are copied too. UIDs do, because the API server never assigns one twice. */
#pragma once

#include "usher/cluster/set_record.h"
#include "usher/reasons/reason.h"

/* What the agent knows about itself. Zeroed = nothing, which proves no ownership. */
struct owner_evidence {
    struct stateful_set_facts set; /* our StatefulSet */
    struct cluster_id data;        /* the cluster of our WAL, unless the volume came from another namespace */
    bool etcd_runs;                /* on that data */
};

/* Returns true if record_owner_judge() needs evidence for this freshly read record. `before` is from the last read. */
bool record_owner_needs_evidence(const struct set_record *record, const struct record_ownership *before);
/* Sets the verdict of a freshly read record. One that is or may be ours gets us as its owner, which the next write
 * stores. Any other becomes UNREADABLE and loses its contents, so that no decision can use them. */
void record_owner_judge(struct set_record *record, const struct record_ownership *before,
                        const struct owner_evidence *evidence);
/* True for FOREIGN and UNPROVEN: the record's contents are withheld. */
bool record_is_withheld(const struct set_record *record);
/* False if the sidecar's tasks and the admin commands must leave the cluster and its backups alone. */
bool record_owner_may_act(const struct set_record *record);
/* The reason to report while record_owner_may_act() is false. */
enum reason record_owner_reason(const struct set_record *record);
/* Returns the permit forget= that names the withheld cluster or claim, or NULL. */
const struct permit *record_owner_find_forget(const struct set_record *record, const struct permit_list *permits);

/* True if one of `urls` is the DNS name of a Service in another namespace than the record's ConfigMap. A copied
 * StatefulSet has such URLs until it is rendered again, and must not start a cluster under the original's names. */
bool record_owner_urls_are_copied(const struct set_record *record, const struct url_list *urls);
