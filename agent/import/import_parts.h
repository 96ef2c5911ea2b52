/* Shared by the files of `etcd-usher import-v2` alone: import_v2.c (the order), import_pass.c (what is to be done, and
 * doing it), import_tree.c (what the v2 API has), import_transform.c (what a person's own program makes of it),
 * import_state.c and import_store.c (v3), import_keys.c (names and keys), import_memory.c. */
#ifndef USHER_IMPORT_IMPORT_PARTS_H
#define USHER_IMPORT_IMPORT_PARTS_H

#include <jansson.h>

#include "import_memory.h"
#include "usher/core/import/import_decision.h"
#include "usher/operate/admin.h"

/* Where the notes lie in v3, until the import has ended: this key says how it was begun, PLACE/KEY that a key was
 * brought there, and how it was then. */
#define IMPORT_PLACE "etcd-usher/import-v2"
/* COMPLETED/DIGEST remains after an import has ended. DIGEST identifies its flags, and the value is the last index of
 * the v2 API that it covers. It sorts after the notes, because older releases reject unknown keys among those. */
#define IMPORT_COMPLETED "etcd-usher/imported-v2"
enum { IMPORT_COMPLETED_KEY_BYTES = sizeof IMPORT_COMPLETED "/0123456789abcdef" };
enum { IMPORT_HOW_BYTES = 4 * PATH_BYTES };

/* A key by the name that it gets in v3. */
struct import_name {
    char *text;
    size_t bytes;
};

/* A key with its value in memory; both are borrowed. */
struct import_pair {
    struct import_name name;
    const char *value;
    size_t value_bytes;
};

/* The budget in import_memory.c depends on the sizes of this struct, of struct import_note, and of struct step. */
struct import_key {
    struct import_name name;
    uint64_t value_offset; /* in the tree's `values`; UINT64_MAX = omitted */
    size_t value_bytes;
    int64_t ttl_s;   /* when the tree was read; 0 = it stays */
    uint64_t digest; /* of its value and its end: another one means that there is something to do */
};

/* All that the v2 API has, hidden keys aside, in the order of the names. */
struct import_tree {
    uint64_t index;            /* of the last change that is surely in it */
    uint64_t last_write_index; /* the highest modifiedIndex of the keys below --prefix */
    int64_t read_at_ms;
    size_t count, capacity;
    struct import_key *keys;
    struct import_arena names;
    struct import_spool values;
    struct import_usage usage;
    bool omits_noted; /* the notes are current, and values that match their note are not needed */
};

struct import_note {
    struct import_name name;
    uint64_t digest, revision;
    bool is_adopted; /* v3 had the value before it was written */
};
#define IMPORT_ADOPTED " adopted" /* follows its digest then */

struct import_notes {
    uint64_t begun; /* the revision of the key that says how; 0 = no import is under way */
    char how[IMPORT_HOW_BYTES];
    size_t count, capacity;
    struct import_note *notes; /* in the order of the names */
    struct import_arena names;
    struct import_usage usage;
};

struct import {
    struct order *order;
    char address[URL_BYTES]; /* of the member that is asked for everything */
    uint64_t memory_limit_bytes;
    struct import_tree tree;
    struct import_notes notes;
    /* The revision of the key that says how, since this process wrote it. Whoever comes later writes it anew, and from
     * then on nothing that this one does counts: what it read may be older than what the other one has written. 0 = not
     * yet. */
    uint64_t claim;
    uint64_t completed_index; /* not 0: an import with these flags has already ended, at this index of the v2 API */
};

/* -1, 0, 1: in the order of etcd. */
int import_name_compare(const struct import_name *a, const struct import_name *b);
/* `array` of `count` with room for one more; it may move. NULL: no memory, and it stays where it is. */
void *import_grow(void *array, size_t count, size_t *capacity, size_t size);
uint64_t import_digest(uint64_t seed, const char *bytes, size_t count);
bool import_is_below(const struct import_name *name, const char *prefix);
enum { IMPORT_NAMES_SHOWN = 3 };
/* A reason's sentence, the names that it is about, and what to do: exit = REFUSED. Returns false. */
bool import_refuse(enum reason reason, const struct import_name *names, size_t count, struct usher_error *err);

/* The index of the last change, by a quorum read at this member, which has applied all before it from then on. False
 * with exit REFUSED: it has no v2 API. */
USHER_MUST_CHECK bool import_read_index(const struct import *import, uint64_t *out_index, struct usher_error *err);
/* `omits_noted`: see struct import_tree. */
USHER_MUST_CHECK bool import_read_tree(struct import *import, bool omits_noted, struct usher_error *err);
void import_tree_done(struct import_tree *tree);

/* A part of the tree: what a node is worth for the keys made of it. */
struct import_node {
    uint64_t modified; /* the index of its last change; a directory that came with its first key has the same */
    int64_t ttl_s;
    uint64_t end; /* digest of when it ends; the same as long as it does not move */
    /* With --transformer: where its JSON is in the list's `texts`. 0 bytes = it is not imported. */
    uint64_t text_offset;
    size_t text_bytes;
};
/* Copies the pair into the tree, and applies --dest-prefix. Fails if the memory limit or the free disk space does not
 * suffice. */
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

/* --- v3
 * ------------------------------------------------------------------------------------------------------------------------------------
 */
/* One transaction, as the JSON of two lists. */
struct import_batch {
    struct bounded_text conditions, steps;
    size_t count;
};
enum { IMPORT_BATCH_KEYS = 60, IMPORT_BATCH_BYTES = 512 * 1024 };

void import_batch_init(struct import_batch *batch);
void import_batch_done(struct import_batch *batch);
void import_batch_reset(struct import_batch *batch);
bool import_batch_is_full(const struct import_batch *batch, size_t more_bytes);
/* `is_note`: of the note about this key. */
void import_if_revision(struct import_batch *batch, bool is_note, const struct import_name *name, uint64_t revision);
void import_get(struct import_batch *batch, const struct import_name *name);
void import_put(struct import_batch *batch, const struct import_pair *pair, int64_t lease);
/* These two read the key's value from the tree's temporary file. */
USHER_MUST_CHECK bool import_put_key(struct import_batch *batch, const struct import_tree *tree,
                                     const struct import_key *key, int64_t lease, struct usher_error *err);
USHER_MUST_CHECK bool import_if_value(struct import_batch *batch, const struct import_tree *tree,
                                      const struct import_key *key, struct usher_error *err);
void import_put_note(struct import_batch *batch, const struct import_name *name, const char *text);
void import_delete(struct import_batch *batch, bool is_note, const struct import_name *name);
/* *out_is_done: all conditions held, and so the steps were taken. `out_reply_or_null`: json_decref() it. */
USHER_MUST_CHECK bool import_run(const struct import *import, struct import_batch *batch, bool *out_is_done,
                                 json_t **out_reply_or_null, struct usher_error *err);
USHER_MUST_CHECK bool import_ask(const struct import *import, const char *path, const char *body, json_t **out_reply,
                                 struct usher_error *err);
/* A lease that ends in so many seconds, at the earliest. */
USHER_MUST_CHECK bool import_grant(const struct import *import, int64_t ttl_s, int64_t *out_lease,
                                   struct usher_error *err);

USHER_MUST_CHECK bool import_read_notes(struct import *import, struct usher_error *err);
void import_completed_key(const char *how, char out[IMPORT_COMPLETED_KEY_BYTES]);
/* Sets `completed_index`. */
USHER_MUST_CHECK bool import_read_completed(struct import *import, const char *how, struct usher_error *err);
/* All of them, in one step: the import has ended. */
void import_delete_notes(struct import_batch *batch);
void import_notes_done(struct import_notes *notes);

/* --- all of it
 * -----------------------------------------------------------------------------------------------------------------------------
 */
struct import_counts {
    size_t wanted; /* by the v2 API */
    size_t written, adopted, deleted;
    int64_t took_ms;
    size_t kept;         /* gone from the v2 API, and left in v3 */
    size_t theirs_kept;  /* the same, since v3's own clients wrote them */
    size_t same, theirs; /* import_verify(): equal byte for byte; written or deleted by v3's own clients since it was
                            brought there */
    bool is_disturbed;   /* somebody wrote in between: some of it is still to do */
    bool is_taken_over;  /* another run has the claim, or has ended the import */
};

/* Brings v3 to what the v2 API has now; with --dry-run it only counts. Before anything is written, all of it is looked
 * at. `how`: the flags that decide where keys go. */
USHER_MUST_CHECK bool import_pass(struct import *import, const char *how, struct import_counts *out_counts,
                                  struct usher_error *err);
/* Compares every key of the last pass. */
USHER_MUST_CHECK bool import_verify(struct import *import, struct import_counts *out_counts, struct usher_error *err);
/* Replaces all notes with the record of completion. *out_is_done false: another run has the claim. */
USHER_MUST_CHECK bool import_end(const struct import *import, const char *how, bool *out_is_done,
                                 struct usher_error *err);
/* False: another run has the claim, or has ended the import. */
bool import_is_ours(const struct import *import);

#endif
