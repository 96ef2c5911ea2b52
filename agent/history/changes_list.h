/* Prints changes as a table or as JSON lines: one line for each revision, or with --keys for each key. Only the keys
 * that the command's KEY or --prefix selects are counted. Memory is constant. */
#pragma once

#include "usher/admin/admin.h"
#include "usher/volume/change.h"

enum { COMMON_PREFIX_BYTES = 200 };

/* The selected changes of one revision, or a run of deletes in several. */
struct change_group {
    uint64_t revision, last_revision; /* 0 = none */
    int64_t time_ms;                  /* 0 = unknown */
    uint64_t puts, deletes;
    bool is_one_key; /* `prefix` is the whole key of every change */
    size_t prefix_bytes;
    uint8_t prefix[COMMON_PREFIX_BYTES]; /* with which all its keys start */
};

/* Zero it, and set `admin`. */
struct changes_list {
    const struct admin_command *admin;
    uint64_t read_count, line_count, revision_count; /* changes read; table lines; selected revisions */
    uint64_t newest_read;                            /* the last revision, selected or not; 0 = none */
    bool has_times;                                  /* of at least one selected change */
    struct change_group open, open_deletes;          /* the revision that is being read; its deletes alone */
    struct change_group run;                         /* the latest deletes that one `undelete` would undo */
    int64_t last_delete_ms;                          /* of that run; 0 = unknown */
    size_t shared_with_put;                          /* the longest part of its prefix that a later put has too */
    struct change_group largest_delete;              /* of two runs that are equally large, the later one */
};

/* The `take` of struct change_sink. Fails if the output cannot be written, or if the user interrupts the command. */
bool changes_list_take(void *self, const struct change *change, struct usher_error *err);
/* Prints the last revision. */
USHER_MUST_CHECK bool changes_list_end(struct changes_list *list, struct usher_error *err);
/* The group as a JSON object, which the caller releases. NULL if out of memory. */
struct json_t *change_group_json(const struct change_group *group);
