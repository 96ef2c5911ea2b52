/* Stores the set record in a file that all members share (`--set-record=file:PATH`). A write locks, compares and
 * renames. On a hung network mount a call may exceed its deadline. */
#pragma once

#include "usher/cluster/bootstrap_facts.h"
#include "usher/cluster/set_record.h"
#include "usher/util/deadline.h"
#include "usher/util/error.h"

enum { RECORD_FILE_BYTES = 256 * 1024 };

/* A missing file is an EMPTY record only if its directory exists and is readable. Any other read failure returns false.
 * out->version is a digest of the contents. */
USHER_MUST_CHECK bool record_file_read(const char *path, struct deadline deadline, struct set_record *out,
                                       struct usher_error *err);

/* Writes `record` if the file still has record->version. Returns false and sets *out_conflict if another process wrote
 * first. Polls the lock (PATH.lock) until the deadline. */
USHER_MUST_CHECK bool record_file_swap(const char *path, const struct set_record *record, struct deadline deadline,
                                       bool *out_conflict, struct usher_error *err);

/* Registers `ours` in the lock file, where each agent that may bootstrap from this record adds its own ID. `out_ids`
 * receives all registered IDs, including `ours`, one per line and newest last. When full, the oldest are dropped. */
USHER_MUST_CHECK bool record_file_readers(const char *path, const char *ours, struct deadline deadline,
                                          char out_ids[READERS_BYTES], struct usher_error *err);
