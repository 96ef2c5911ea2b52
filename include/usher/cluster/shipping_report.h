/* What an agent reports about the continuous backup of its cluster to its own backup location. Zeroed = nothing. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

enum { INITIAL_AUTH_REVISION = 1 }; /* of a cluster that never had a user or a role */

/* etcd raises the revision for each change of a user or a role, but not when authentication is enabled. */
struct auth_state {
    uint64_t revision; /* 0 = unknown */
    bool is_enabled;   /* false also if that is unknown */
};

struct shipping_progress {
    /* The newest run of segments has every revision after `from`, up to `shipped`. */
    uint64_t from, shipped;
    /* The highest revision that a snapshot and the segments after it reach. Below `from`, the run lacks a snapshot. */
    uint64_t restorable;
    uint64_t server;        /* location_server_id() of the store that has these files; 0 = not reported */
    struct auth_state auth; /* the latest that a snapshot is known to contain */
    bool has_diverged;      /* the cluster's revision was seen below its backup's, so they have different histories */
};

struct shipping_report {
    uint64_t location; /* shipping_location_id() of its --snapshot-to; 0 = continuous backup is off */
    struct shipping_progress progress;
    bool can_ship;    /* it would take over */
    bool is_shipping; /* its shipper runs, and keeps up */
    bool has_queue;   /* its shipper has closed segments that are not uploaded yet */
};

/* Identifies a backup location by its text. Never 0. */
uint64_t shipping_location_id(const char *snapshot_to);
