#include "location_decision.h"

#include <string.h>

#include "schedule_decision.h"

enum {
    CHECK_INTERVALS = 30,         /* of the continuous backup, so that listings stay a small part of its requests */
    PAUSE_LEAST_MS = 5000,        /* each listing starts a process */
    PAUSE_MAX_MS = 5 * 60 * 1000, /* an operator's patience */
    /* An operator's patience after granting the permission. Each denied request is an entry in an audit log. */
    FAILED_PAUSE_MAX_MS = 60 * 60 * 1000,
    DOUBLINGS_MAX = 16,
    READ_MAX_MS = 10 * 1000, /* longer than the deadline of a poll */
};

static int64_t shorter(int64_t a, int64_t b) { return a < b ? a : b; }

static int64_t doubled(int64_t ms, unsigned times) { return ms << (times < DOUBLINGS_MAX ? times : DOUBLINGS_MAX); }

int64_t location_check_pause_ms(const struct location_schedule *schedule, unsigned failures)
{
    int64_t pause_ms = shorter(schedule->snapshot_every_ms / SCHEDULE_PARTS, PAUSE_MAX_MS);

    if (schedule->changes_every_ms > 0)
        pause_ms = shorter(pause_ms, CHECK_INTERVALS * schedule->changes_every_ms);
    return shorter(doubled(pause_ms > PAUSE_LEAST_MS ? pause_ms : PAUSE_LEAST_MS, failures), FAILED_PAUSE_MAX_MS);
}

/* On machines, each member may have a directory of its own, which lacks the snapshots of the others. And a script may
 * move every snapshot away. Neither must cause a snapshot after each listing. */
bool location_is_repaired(const struct location_schedule *schedule, const struct location_loss *loss)
{
    if (loss->revision > 0 && !loss->is_writer)
        return false;
    return loss->repairs == 0 ||
           loss->since_repair_ms >= doubled(location_check_pause_ms(schedule, 0), loss->repairs - 1);
}

bool location_is_recent(const struct location_schedule *schedule, int64_t age_ms)
{
    return age_ms < 2 * schedule->snapshot_every_ms + location_check_pause_ms(schedule, 0);
}

/* Without the agent's retention, a lifecycle rule or a script may keep any period, but hardly less than an interval.
 * Half an interval absorbs the difference between two members' clocks. */
bool location_has_lost_history(const struct location_schedule *schedule, const struct location_history *history)
{
    int64_t promised_ms = history->keep_for_ms > 0 ? history->keep_for_ms : schedule->snapshot_every_ms;

    if (history->keep_for_ms == 0 && history->keep > 0)
        return false;
    return history->earlier_revision > 0 && history->revision > history->earlier_revision &&
           history->age_ms < promised_ms - schedule->snapshot_every_ms / 2;
}

/* A read that began before the listing may lack a revision that was uploaded in between. */
enum tri location_is_ahead(uint64_t listed, uint64_t served, int64_t read_after_ms)
{
    if (served >= listed)
        return TRI_NO;
    return served > 0 && read_after_ms >= READ_MAX_MS ? TRI_YES : TRI_UNKNOWN;
}

/* The number of slashes between the parts of a location, or after them, makes no difference. */
bool location_is_bypassed(const char *snapshot_to, const char *restore_from)
{
    if (restore_from[0] == '\0')
        return false;
    while (snapshot_to[0] != '\0' || restore_from[0] != '\0') {
        size_t length = strcspn(snapshot_to, "/");
        if (length != strcspn(restore_from, "/") || strncmp(snapshot_to, restore_from, length) != 0)
            return true;
        snapshot_to += length + strspn(snapshot_to + length, "/");
        restore_from += length + strspn(restore_from + length, "/");
    }
    return false;
}
