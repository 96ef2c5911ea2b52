/* Versions of etcd as people write them, and which of them may meet in one cluster. Pure, and part of the launcher,
 * too. */
#ifndef USHER_CORE_VERSION_H
#define USHER_CORE_VERSION_H

#include <stdbool.h>
#include <stddef.h>

enum { VERSION_PATCH_UNKNOWN = 0 }; /* patch is counted from 1: 0 = "3.6" was all that was said */

struct etcd_version { /* zeroed = not known */
    unsigned major, minor;
    unsigned patch_and_one;
};

/* "3.6.17", "v3.6.17", "3.6", "3.6.17-debian-12-r0", "quay.io/coreos/etcd:v3.6.17@sha256:...", "etcd Version: 3.6.17".
 * What is no version of etcd ("latest", a date, a digest) is unknown. */
struct etcd_version version_parse(const char *text);
bool version_is_known(struct etcd_version version);
/* "3.6.17", or "3.6"; "" for unknown, or when it does not fit. */
void version_text(struct etcd_version version, char *out, size_t out_bytes);

/* What etcd learnt in one of its releases; the table in version.c says in which, and docs/upgrades.md tells the same.
 */
enum etcd_skill {
    ETCD_MOVES_LEADER,  /* hands its leadership over when it is told to */
    ETCD_HASHES_KEYS,   /* tells a hash of all keys at a revision */
    ETCD_HAS_LEARNERS,  /* a new member copies the data first, and then votes; older ones take it for a voter at once */
    ETCD_TELLS_APPLIED, /* its status has two indexes of raft's log; older ones have one, which is that of what they
                           have applied */
    ETCD_COUNTS_PEERS,  /* its metrics say whom it is connected to */
    ETCD_TELLS_DOWNGRADE,  /* its status says whether `etcdctl downgrade enable` is on */
    ETCD_NEEDS_V3,         /* and ends on requests of the old v2 API in its log */
    ETCD_NEEDS_V3_MEMBERS, /* and even on those by which 3.5 told who its members are */
    ETCD_TELLS_ROLES,      /* hands on who is a voter so that 3.6 and newer take it right (etcd issue 19557) */
    ETCD_ADDS_BY_QUORUM, /* takes a new member while a voter is away, if those who are there would be a quorum with one
                            more (etcd change 21667) */
    ETCD_READY_FOR_NEXT, /* etcd's guides want it on every member before the next minor version */
    ETCD_RAISES_REVISIONS, /* its etcdutl restores a snapshot with --bump-revision */
    ETCD_LISTS_BY_QUORUM, /* its member list is a quorum read, of somebody whose token is good: no other one has to come
                             first */
    ETCD_READS_ALIKE, /* a transaction with a read at a revision that is compacted ends alike on all members (etcd issue
                         18667) */
};
/* False for what is unknown; where the patch alone is not known, its newest counts. */
bool etcd_has(struct etcd_version version, enum etcd_skill skill);

/* What speaks against a meeting. The rows are etcd's own: its upgrade guides, and what its members do when they meet
 * all the same. */
enum version_conflict {
    VERSION_CONFLICT_NONE = 0, /* nothing that we know of; also for what is unknown */
    VERSION_TOO_NEW, /* ours is two or more minors ahead: the older ones panic at its first entry in raft's log, and at
                        each start after it */
    VERSION_NEEDS_PATCH, /* 3.6 or newer beside 3.5.0 to 3.5.25: voters are taken for learners (etcd issue 19557) */
    VERSION_TOO_OLD, /* ours is older than every member: etcd ends with "incompatible with current running cluster" */
};

/* The members' versions, gathered one by one; zeroed = nobody was heard. */
struct version_range {
    struct etcd_version lowest, highest;
};
void version_range_add(struct version_range *range, struct etcd_version version);

/* May an etcd of version `ours` become a member beside these? The lowest counts: the cluster speaks its language. */
enum version_conflict version_judge_join(struct etcd_version ours, const struct version_range *members);
/* May a member that has its data start as `ours`? Only what harms the others counts: an etcd that is too old for the
 * data ends by itself. */
enum version_conflict version_judge_start(struct etcd_version ours, const struct version_range *members);

#endif
