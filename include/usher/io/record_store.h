/* Storage interface of the set record: a file on machines, a ConfigMap in Kubernetes. */
#pragma once

#include "usher/cluster/bootstrap_facts.h"
#include "usher/cluster/set_record.h"
#include "usher/util/deadline.h"
#include "usher/util/error.h"

struct record_store {
    void *self; /* borrowed; the functions are NULL if no set record is configured */
    /* How long a waiting agent may cache the record, so that it does not query the API server in every iteration. */
    int64_t keep_ms;
    /* Reads the record, with state EMPTY, CLAIMED or CLUSTER. False means unreadable, never empty. err->exit is
     * USHER_EXIT_REFUSED if the store answered that the record is forbidden or does not exist. */
    bool (*read)(void *self, struct deadline deadline, struct set_record *out, struct usher_error *err);
    /* Writes the record by compare-and-swap on record->version. Returns false and sets *out_conflict if another writer
     * came first. After any other failure the outcome is unknown. In both cases, read the record again. */
    bool (*swap)(void *self, const struct set_record *record, struct deadline deadline, bool *out_conflict,
                 struct usher_error *err);
    /* Adds the ID `ours` to the list of readers that is kept next to the record, unless it is listed, and returns the
     * list. NULL if the store guarantees that all slots read the same record. */
    bool (*readers)(void *self, const char *ours, struct deadline deadline, char out_ids[READERS_BYTES],
                    struct usher_error *err);
};
