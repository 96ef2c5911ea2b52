/* The decisions of `etcd-usher undelete` (README.md, Undelete): what happens to each key, whether the keys fit
 * the quota, and which range the next page of etcd's history covers. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "usher/cluster/cluster_view.h"

/* The keys that the agent itself writes, such as the progress of import-v2. */
#define UNDELETE_AGENT_PREFIX "etcd-usher/"

enum undelete_verdict {
    UNDELETE_UNKNOWN = 0, /* a fact is missing */
    UNDELETE_CREATE,
    UNDELETE_OVERWRITE,
    UNDELETE_IDENTICAL, /* the key already has the source's value and lease */
    /* The key is skipped, because: */
    UNDELETE_EXISTS,        /* it has another value or lease, and --overwrite is not set */
    UNDELETE_LEASE_EXPIRED, /* without its lease it would never expire */
    UNDELETE_AGENT_KEY,     /* an old copy would mislead the agent */
    UNDELETE_CHANGED,       /* a client wrote or deleted it after the plan was made */
    UNDELETE_TOO_LARGE,     /* etcd rejects a transaction with this key alone; never a decision */
    UNDELETE_VERDICTS,
};

/* One key of the source, compared with the running cluster. */
struct undelete_facts {
    bool overwrites;
    bool is_agent_key;         /* and the user did not name the agent's keys */
    enum tri exists;           /* in the cluster now */
    uint64_t revision;         /* its mod revision there; 0 if it does not exist */
    bool is_identical;         /* in value and lease */
    enum tri is_lease_live;    /* YES for a key without a lease */
    bool is_planned;           /* the user has confirmed a write of this key, */
    uint64_t planned_revision; /* when `revision` was this */
};

/* A write is safe only in a transaction that compares the key's mod revision with facts->revision. */
enum undelete_verdict undelete_decide(const struct undelete_facts *facts);
bool undelete_is_write(enum undelete_verdict verdict);

/* Estimates how much etcd's database grows by one put whose key and value have `bytes` together. */
uint64_t undelete_database_bytes(uint64_t bytes);
/* Would the member stay within its quota after its data grew by `more_bytes`? UNKNOWN without its size or quota. */
enum tri undelete_fits(const struct endpoint_view *member, int64_t quota_bytes, uint64_t more_bytes);

/* Whatever its limit, etcd visits every key of a range in its index, so pages that all end with the prefix take
 * quadratic time. A page therefore covers only the keys that share `depth` bytes with its start. */
struct undelete_window {
    size_t depth;
    size_t limit; /* keys */
};

struct undelete_page {
    size_t count, bytes; /* of its keys and values */
    bool has_more;       /* in its window */
    size_t shared_bytes; /* the common prefix of its first and last key */
};

/* Returns the window after `page`, which was read with `last`. The depth is at least `prefix_bytes`. */
struct undelete_window undelete_next_window(struct undelete_window last, const struct undelete_page *page,
                                            size_t prefix_bytes);
