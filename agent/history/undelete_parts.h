/* Shared by the files of `etcd-usher undelete`. A run has two passes. The first compares the source's keys with the
 * cluster, and saves the plan in a temporary file. The second writes exactly that plan, so it needs no history. */
#pragma once

#include <jansson.h>
#include <stdio.h>

#include "history/rules/undelete_decision.h"
#include "usher/admin/admin.h"
#include "usher/backup/continuous/timeline.h"
#include "usher/volume/change.h"

enum { UNDELETE_BATCH_KEYS = 128 /* etcd's default --max-txn-ops */, UNDELETE_LEASES = 1021 };
enum { UNDELETE_BUFFER_BYTES = 16 * 1024 * 1024 };

/* In the plan's file, the key and the value follow it. */
struct undelete_key {
    enum undelete_verdict verdict;
    int64_t lease;
    uint64_t revision; /* its mod revision in the cluster when the plan was made; 0 = it did not exist */
    size_t key_bytes, value_bytes;
    size_t offset; /* of the key in the batch's bytes; the value follows */
};

struct undelete {
    struct admin_command *admin;
    enum reason reason;        /* of a failure; UNKNOWN = none of undelete's own */
    struct byte_view selected; /* the key or prefix */
    const char *directory;     /* for temporary files */

    char address[URL_BYTES];   /* of the member that is asked */
    struct cluster_id cluster; /* every response must come from it */
    struct deadline by;        /* --timeout, or the limit for the next progress */
    struct usher_error last_problem;

    struct timeline_result source; /* base "" = etcd's history */
    uint64_t deleted_count;        /* selected keys that the source's revision itself deleted, at least */

    FILE *plan;
    bool is_cluster_confirmed;          /* `address` has responded as `cluster` since the last wait */
    bool is_writing;                    /* the second pass */
    size_t planned[UNDELETE_VERDICTS];  /* keys, by their verdict in the first pass */
    size_t results[UNDELETE_VERDICTS];  /* the same, of those that the second pass has finished */
    size_t listed[UNDELETE_VERDICTS];   /* the same, of those that undelete_list() was given */
    uint64_t growth_bytes;              /* of etcd's database, if the plan is written */
    size_t batch_count, operations_max; /* the maximum falls if etcd rejects a transaction */
    struct undelete_key batch[UNDELETE_BATCH_KEYS];
    struct bounded_text batch_bytes;
    struct {
        int64_t id;
        enum tri is_live;
    } leases[UNDELETE_LEASES]; /* a cache, indexed by ID */
};

/* --- undelete_etcd.c --- */
enum undelete_outcome {
    OUTCOME_FAILED = 0, /* err is set */
    OUTCOME_OK,
    OUTCOME_NO_RESPONSE, /* perhaps it took too long: repeat the request with fewer keys */
    OUTCOME_TOO_LARGE,   /* the request or the response. This and the following set err too */
    OUTCOME_TOO_MANY,
    OUTCOME_NO_LEASE,
    OUTCOME_COMPACTED,
};

/* Waits for a quorum, and chooses a member. */
USHER_MUST_CHECK bool undelete_connect(struct undelete *run, struct usher_error *err);
/* Extends run->by, unless it is --timeout. */
void undelete_note_progress(struct undelete *run);
/* Sends a request that is harmless if etcd executes it twice, and releases it. Retries a transient failure at any
 * member. Only if `has_several_keys` can it return NO_RESPONSE. After OK, the caller releases *out_reply. */
enum undelete_outcome undelete_call(struct undelete *run, const char *path, struct bounded_text *request,
                                    bool has_several_keys, json_t **out_reply, struct usher_error *err);
/* Asks etcd, unless run->leases has the answer. UNKNOWN sets err. */
enum tri undelete_is_lease_live(struct undelete *run, int64_t lease, struct usher_error *err);
/* Appends `before`, and the bytes as a JSON string in base64. undelete_call() checks for an overflow. */
void undelete_add_bytes(struct bounded_text *request, const char *before, struct byte_view bytes);
/* etcd omits a field that is zero. */
int64_t undelete_read_number(const json_t *object, const char *field);
/* Replaces the content of `out` with the decoded field, and returns it. Check out->overflowed for a failure. */
struct byte_view undelete_read_bytes(const json_t *object, const char *field, struct bounded_text *out);

/* --- undelete_source.c --- */
/* Chooses the source, and makes the plan from it. */
USHER_MUST_CHECK bool undelete_read_source(struct undelete *run, struct usher_error *err);

/* --- undelete_backup.c --- */
/* Adds the selected keys of a snapshot file, a backup location or standard input ("-") to the plan. */
USHER_MUST_CHECK bool undelete_read_backup(struct undelete *run, const char *from, struct usher_error *err);

/* --- undelete_plan.c --- */
/* Starts an empty plan, and discards any earlier one. Between these two calls, add each key of the source once. */
USHER_MUST_CHECK bool undelete_plan_begin(struct undelete *run, struct usher_error *err);
USHER_MUST_CHECK bool undelete_plan_add(struct undelete *run, const struct change *put, struct usher_error *err);
/* For a key whose value is too large to be read. */
USHER_MUST_CHECK bool undelete_plan_skip(struct undelete *run, struct byte_view key, struct usher_error *err);
USHER_MUST_CHECK bool undelete_plan_end(struct undelete *run, struct usher_error *err);
/* Passes each key of the plan to undelete_list(). */
USHER_MUST_CHECK bool undelete_plan_show(struct undelete *run, struct usher_error *err);
USHER_MUST_CHECK bool undelete_plan_write(struct undelete *run, struct usher_error *err);

/* --- undelete_report.c --- */
const char *undelete_verdict_name(enum undelete_verdict verdict);
/* Prints how many keys have each verdict from `first` on, and resets run->listed. */
void undelete_print_counts(struct undelete *run, const size_t counts[UNDELETE_VERDICTS], enum undelete_verdict first);
/* Prints what happens to a key. */
void undelete_list(struct undelete *run, enum undelete_verdict verdict, struct byte_view key);
/* Ends the run with exit code 3, the reason's sentence and its remedy. Returns false. */
bool undelete_refuse(struct undelete *run, enum reason reason, struct usher_error *err);
