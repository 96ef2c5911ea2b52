/* The first pass of a fold: which records and leases does the result keep, and do the changes continue the base?
 *
 * A table of all keys would be accessed at random, and would thrash once it outgrows the memory limit. So a short
 * summary of each record is sorted by key on disk instead. */
#pragma once

#include <openssl/evp.h>

#include "disk_sort.h"
#include "usher/backup/fold/snapshot_history.h"

struct record_place {
    uint64_t revision, position;
};

/* There may be several for one lease. */
struct lease_note {
    uint64_t id;
    int64_t ttl_s; /* 0 = unknown */
    uint64_t is_kept;
};

/* Must be zeroed before fold_plan_open(). */
struct fold_plan {
    const struct fold_request *request;
    uint64_t base_revision;
    int64_t poll_at_ms;
    struct record_place last; /* of the newest change after the base */
    EVP_MD *sha256;
    EVP_MD_CTX *digest;
    struct disk_sort summaries;
    /* The result, after fold_plan_finish(): */
    struct disk_sort live;   /* of struct record_place: the last put of each key that exists at the target */
    struct disk_sort leases; /* of struct lease_note, by ID */
    uint64_t live_bytes;     /* the size of those records */
};

/* Always call fold_plan_close() afterwards. */
USHER_MUST_CHECK bool fold_plan_open(struct fold_plan *plan, const struct fold_request *request, uint64_t base_revision,
                                     struct usher_error *err);
/* Takes the base's records up to the target, and then the later changes. */
USHER_MUST_CHECK bool fold_plan_add(struct fold_plan *plan, const struct change *change, bool is_later,
                                    struct usher_error *err);
USHER_MUST_CHECK bool fold_plan_add_lease(struct fold_plan *plan, struct lease_note lease, struct usher_error *err);
USHER_MUST_CHECK bool fold_plan_finish(struct fold_plan *plan, struct usher_error *err);
/* Call in every loop of the fold. Returns false, and sets err, if the request was cancelled. */
USHER_MUST_CHECK bool fold_plan_poll(struct fold_plan *plan, struct usher_error *err);
void fold_plan_close(struct fold_plan *plan);
