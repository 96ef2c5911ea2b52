/* Private to `etcd-usher import-v2`: import_v2.c (the command), import_pass.c (plans and applies one pass),
 * import_tree.c (reads the v2 API), import_transform.c (runs the user's transformer), import_v3.c
 * (the v3 side), import_keys.c (key helpers) and import_memory.c (memory limits). */
#pragma once

#include <jansson.h>

#include "import/rules/import_decision.h"
#include "import_memory.h"
#include "usher/admin/admin.h"

/* The v3 prefix of the progress records, which exist until the import completes. The key itself is the claim key, and
 * holds the import's flags. PREFIX/KEY records that KEY was copied, and its digest at that time. */
#define IMPORT_STATE_KEY "etcd-usher/import-v2"
/* COMPLETED/DIGEST remains after an import has completed. DIGEST identifies its flags, and the value is the last v2
 * index that it covers. It sorts after the progress records, because older releases reject unknown keys among those. */
#define IMPORT_COMPLETED "etcd-usher/imported-v2"
enum { IMPORT_COMPLETED_KEY_BYTES = sizeof IMPORT_COMPLETED "/0123456789abcdef" };
enum { IMPORT_FLAGS_BYTES = 4 * PATH_BYTES };

/* The name of a key in v3. */
struct import_name {
    char *text;
    size_t bytes;
};

extern const struct import_name import_claim_key; /* IMPORT_STATE_KEY */

/* A key with its value in memory; both are borrowed. */
struct import_pair {
    struct import_name name;
    const char *value;
    size_t value_bytes;
};

/* The budget in import_memory.c depends on the sizes of this struct, of struct import_record, and of struct step. */
struct import_key {
    struct import_name name;
    uint64_t value_offset; /* in the tree's `values`; UINT64_MAX = omitted */
    size_t value_bytes;
    int64_t ttl_s;   /* at the time the tree was read; 0 = no expiry */
    uint64_t digest; /* of its value and expiry; if it changes, the key must be written again */
};

/* All v2 keys except hidden ones, sorted by name. */
struct import_tree {
    uint64_t index;            /* v2 index of the last change that is certainly included */
    uint64_t last_write_index; /* the highest modifiedIndex of the keys below --prefix */
    int64_t read_at_ms;
    size_t count, capacity;
    struct import_key *keys;
    struct import_arena names;
    struct import_spool values;
    struct import_usage usage;
    bool omits_unchanged; /* the progress records are current, so values that match their record are not stored */
};

struct import_record {
    struct import_name name;
    uint64_t digest, revision;
    bool is_adopted; /* v3 already had this value, so the import did not write it */
};
#define IMPORT_ADOPTED " adopted" /* follows the digest in the record of such a key */

struct import_records {
    uint64_t claim_revision; /* revision of the claim key; 0 = no import is in progress */
    char flags[IMPORT_FLAGS_BYTES];
    size_t count, capacity;
    struct import_record *records; /* sorted by name */
    struct import_arena names;
    struct import_usage usage;
};

struct import {
    struct admin_command *admin;
    char address[URL_BYTES]; /* of the member that gets all requests */
    uint64_t memory_limit_bytes;
    struct import_tree tree;
    struct import_records records;
    /* The revision at which this process wrote the claim key; 0 = not yet. A later process rewrites that key, and all
     * further transactions of this one then fail, because what it read may be older than what the other has written. */
    uint64_t claim;
    uint64_t completed_index; /* not 0: an import with these flags has already ended, at this index of the v2 API */
};

/* Compares like memcmp(), in etcd's key order. */
int import_name_compare(const struct import_name *a, const struct import_name *b);
/* Returns `array`, possibly reallocated, with capacity for one element more than `count`. Returns NULL without memory;
 * `array` then stays valid. */
void *import_grow(void *array, size_t count, size_t *capacity, size_t size);
uint64_t import_digest(uint64_t seed, const char *bytes, size_t count);
bool import_is_below(const struct import_name *name, const char *prefix);

/* The keys that a refusal is about. Starts zeroed. */
enum { IMPORT_NAMES_SHOWN = 3 };
struct import_key_list {
    size_t count;
    char text[IMPORT_NAMES_SHOWN * 204]; /* the first names, shortened */
};
void import_key_list_add(struct import_key_list *list, const struct import_name *name);
/* Sets err to the reason's message, the affected keys and the remedy, with exit REFUSED. Returns false. */
bool import_refuse(enum reason reason, const struct import_key_list *keys, struct usher_error *err);

/* Reads the current v2 index with a quorum read, after which this member has applied all changes up to it. Fails with
 * exit REFUSED if the member does not serve the v2 API. */
USHER_MUST_CHECK bool import_read_index(const struct import *import, uint64_t *out_index, struct usher_error *err);
/* Reads all v2 keys into import->tree. For `omits_unchanged`, see struct import_tree. */
USHER_MUST_CHECK bool import_read_tree(struct import *import, bool omits_unchanged, struct usher_error *err);
void import_tree_done(struct import_tree *tree);

/* The properties of a v2 node that apply to the keys derived from it. */
struct import_node {
    uint64_t modified; /* its modifiedIndex, which a directory shares with the key that created it */
    int64_t ttl_s;
    uint64_t expiry_digest; /* of its expiration time; constant unless that time changes */
    /* With --transformer: where its JSON is in the list's `texts`. 0 bytes = it is not imported. */
    uint64_t text_offset;
    size_t text_bytes;
};
/* Copies the pair into the tree, and applies --dest-prefix. Fails at the memory limit, or without disk space. */
USHER_MUST_CHECK bool import_add_key(struct import *import, const struct import_pair *pair,
                                     const struct import_node *node_or_null, struct usher_error *err);

/* The input of --transformer, with each directory before its children. */
struct import_nodes {
    struct import_node *nodes;
    size_t count, capacity, value_count;
    struct import_spool texts;
    struct import_usage usage;
};
/* Appends a node that is not imported, unless import_nodes_set() follows for *out_index. */
USHER_MUST_CHECK bool import_nodes_reserve(const struct import *import, struct import_nodes *list, size_t *out_index,
                                           struct usher_error *err);
USHER_MUST_CHECK bool import_nodes_set(const struct import *import, struct import_nodes *list, size_t index,
                                       const struct import_node *node, const json_t *json, struct usher_error *err);
void import_nodes_done(struct import_nodes *list);
/* Runs --transformer, as `etcdctl migrate` does, and adds its output to the tree: the nodes go in as JSON, and
 * key-values come out, each after its length (8 bytes, little-endian). A key-value whose mod_revision is a node's
 * modifiedIndex expires with that node. Afterwards the list is good only for import_nodes_done(). */
USHER_MUST_CHECK bool import_transform(struct import *import, struct import_nodes *list, struct usher_error *err);

/* --- The v3 API --- */
/* One transaction, as the JSON of its comparisons and its operations. */
struct import_batch {
    struct bounded_text conditions, operations;
    size_t count;
};
enum { IMPORT_BATCH_KEYS = 60, IMPORT_BATCH_BYTES = 512 * 1024 };

void import_batch_init(struct import_batch *batch);
void import_batch_done(struct import_batch *batch);
void import_batch_reset(struct import_batch *batch);
bool import_batch_is_full(const struct import_batch *batch, size_t more_bytes);
/* Adds a comparison of the key's mod_revision. */
void import_if_revision(struct import_batch *batch, const struct import_name *name, uint64_t revision);
void import_get(struct import_batch *batch, const struct import_name *name);
void import_put(struct import_batch *batch, const struct import_pair *pair, int64_t lease);
/* These two read the key's value from the tree's temporary file. */
USHER_MUST_CHECK bool import_put_key(struct import_batch *batch, const struct import_tree *tree,
                                     const struct import_key *key, int64_t lease, struct usher_error *err);
USHER_MUST_CHECK bool import_if_value(struct import_batch *batch, const struct import_tree *tree,
                                      const struct import_key *key, struct usher_error *err);
void import_put_record(struct import_batch *batch, const struct import_name *name, const char *text);
/* With `is_record`, deletes the key's progress record instead. */
void import_delete(struct import_batch *batch, bool is_record, const struct import_name *name);
/* Sends the transaction. *out_is_done is true if all comparisons held and the operations were applied. The caller
 * releases the reply with json_decref(). */
USHER_MUST_CHECK bool import_commit(const struct import *import, struct import_batch *batch, bool *out_is_done,
                                    json_t **out_reply_or_null, struct usher_error *err);
/* Reads a 64-bit field, which etcd's JSON has as a string; 0 if it is absent. */
uint64_t import_json_number(const json_t *object, const char *field);
/* Grants a lease that lasts at least `ttl_s` seconds. */
USHER_MUST_CHECK bool import_grant(const struct import *import, int64_t ttl_s, int64_t *out_lease,
                                   struct usher_error *err);

USHER_MUST_CHECK bool import_read_records(struct import *import, struct usher_error *err);
void import_completed_key(const char *flags, char out[IMPORT_COMPLETED_KEY_BYTES]);
/* Sets `completed_index`. */
USHER_MUST_CHECK bool import_read_completed(struct import *import, const char *flags, struct usher_error *err);
/* Adds one operation that deletes the claim key and all progress records, which ends the import. */
void import_delete_records(struct import_batch *batch);
void import_records_done(struct import_records *records);

/* --- Passes --- */
struct import_counts {
    size_t wanted; /* keys in the v2 API */
    size_t written, adopted, deleted;
    int64_t took_ms;
    size_t kept;                /* deleted in v2, but kept in v3 */
    size_t kept_for_v3;         /* likewise, because v3 clients wrote them */
    size_t same, changed_in_v3; /* from import_verify(): identical; changed or deleted by v3 clients since the copy */
    bool has_conflict;          /* a concurrent write interfered, so work remains */
    bool is_taken_over;         /* another run has the claim, or has ended the import */
};

/* Updates v3 to match the current v2 keys; with --dry-run it only counts. All keys are checked before anything is
 * written. `flags` holds the flags that determine the v3 keys. */
USHER_MUST_CHECK bool import_pass(struct import *import, const char *flags, struct import_counts *out_counts,
                                  struct usher_error *err);
/* Compares every key of the last pass. */
USHER_MUST_CHECK bool import_verify(struct import *import, struct import_counts *out_counts, struct usher_error *err);
/* Replaces all progress records with the completion record. *out_is_done is false if another run has the claim. */
USHER_MUST_CHECK bool import_end(const struct import *import, const char *flags, bool *out_is_done,
                                 struct usher_error *err);
/* False: another run has the claim, or has ended the import. */
bool import_holds_claim(const struct import *import);
