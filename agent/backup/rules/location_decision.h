/* Decides when a sidecar lists its backup location, and what follows if a backup is missing from it (README.md, The
 * location's check). */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "usher/cluster/ids.h"

struct location_schedule {
    int64_t snapshot_every_ms;
    int64_t changes_every_ms; /* 0 = off */
};

/* The pause before the next listing. It grows with consecutive `failures`, as for credentials that may only write. */
int64_t location_check_pause_ms(const struct location_schedule *schedule, unsigned failures);

struct location_loss {
    uint64_t revision;       /* that the files still reach; 0 = there is no snapshot of this cluster */
    bool is_writer;          /* this member took the last snapshot, or uploads the changes */
    unsigned repairs;        /* the snapshots that it has recently taken for earlier losses */
    int64_t since_repair_ms; /* of the last of those */
};

/* True if this member takes a snapshot outside the schedule. */
bool location_is_repaired(const struct location_schedule *schedule, const struct location_loss *loss);
/* True if a repair of that age still counts. */
bool location_is_recent(const struct location_schedule *schedule, int64_t age_ms);

/* The oldest snapshot of this cluster, at two listings. */
struct location_history {
    uint64_t earlier_revision, revision; /* 0 = unknown, or there is none */
    int64_t age_ms;                      /* of the snapshot with `revision` */
    int64_t keep_for_ms;                 /* 0 = not set */
    unsigned keep;                       /* 0 = not set */
};

/* True if something has deleted history that the retention would have kept. */
bool location_has_lost_history(const struct location_schedule *schedule, const struct location_history *history);

/* Is the location's `listed` revision above the cluster's, as after a start from older volumes? `served` is that of the
 * last linearizable read, or 0. That read ended `read_after_ms` after the listing. */
enum tri location_is_ahead(uint64_t listed, uint64_t served, int64_t read_after_ms);

/* True if a reinstall would not read the cluster's own backups: `restore_from` is set, and names another location or
 * one snapshot. */
bool location_is_bypassed(const char *snapshot_to, const char *restore_from);
