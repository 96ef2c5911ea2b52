/* Compares the keys of two databases, with their values, versions, revisions and lease IDs. Only one of them needs to
 * be on disk at a time, and memory does not grow with the number of keys. */
#pragma once

#include "backup/fold/work_file.h"
#include "backup/rules/restore_test_decision.h"

/* Starts zeroed. It is large: allocate it. Close `file` afterwards. */
struct key_digests {
    struct work_file file;
    struct key_comparison result;
};

/* Each `path` is a result of snapshot_fold(). */
/* Saves a digest of each key that was last changed up to `revision`. Borrows `path`. */
USHER_MUST_CHECK bool key_digests_save_live(struct key_digests *digests, const char *path, uint64_t revision,
                                            struct usher_error *err);
/* Looks for those keys, and completes `result`. A difference is no error. */
USHER_MUST_CHECK bool key_digests_compare_restored(struct key_digests *digests, const char *path,
                                                   struct usher_error *err);
