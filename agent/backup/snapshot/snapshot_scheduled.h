/* What `etcd-usher snapshot --scheduled` adds for the sidecar, which runs it unattended: progress lines, by which the
 * sidecar tells a slow snapshot from a stalled one, and a check of the backup location. */
#pragma once

#include "snapshot_target.h"
#include "usher/admin/admin.h"

struct scheduled_run {
    struct admin_command *admin;
    struct snapshot_target *target;
    const char *activity; /* the last one given to scheduled_begin() */
    int64_t printed_at_ms;
    struct message warning; /* the location holds an unrelated cluster's snapshots; empty = not as far as is known */
};

/* Reports the next activity, such as "writing to", which the location completes. Does nothing without --scheduled. */
void scheduled_begin(struct scheduled_run *run, const char *activity);
/* The `on_progress` of struct store_limits: repeats the last line, at most once a second. */
void scheduled_note_progress(void *self);
/* False if the snapshot of `member` must not be written, because it would follow another cluster's backups with an
 * empty one. May set run->warning instead. True without --scheduled. */
USHER_MUST_CHECK bool scheduled_check_location(struct scheduled_run *run, const struct endpoint_view *member,
                                               struct usher_error *err);
