/* The named schedules. A schedule that the agent does not handle yet is disabled until the missing rule exists. `sim
 * -w NAME` runs it anyway. */
#include <string.h>

#include "sim.h"

static struct {
    const char *name;
    bool is_on;
} schedules[SCHEDULES] = {
    [SCHEDULE_LATE] = {"late", true},
    [SCHEDULE_OUTER_URLS] = {"outer-urls", true},
    [SCHEDULE_REINSTALLED] = {"reinstalled", true},
    [SCHEDULE_UPGRADED_IN_MIGRATION] = {"upgraded-in-a-move", true},
    [SCHEDULE_OLD_VOLUME] = {"old-volume", true},
    [SCHEDULE_OLD_RECORD] = {"old-record", true},
    [SCHEDULE_OLD_PERMIT] = {"old-permit", true},
    [SCHEDULE_READ_ONLY_RECORD] = {"read-only-record", true},
    [SCHEDULE_OLD_USHER] = {"old-usher", true},
    [SCHEDULE_FRESH_WHERE_MOVED] = {"fresh-where-moved", true},
    [SCHEDULE_SHARED_RECORD] = {"shared-record", true},
    [SCHEDULE_MACHINES] = {"machines", true},
    [SCHEDULE_ONE_NAME] = {"one-name", true},
    [SCHEDULE_COPIED_NAME] = {"copied-name", true},
    [SCHEDULE_COPIED_NAMESPACE] = {"copied-namespace", true},
    [SCHEDULE_SILENT_SIDECAR] = {"silent-sidecar", true},
    [SCHEDULE_BAD_VOLUME] = {"bad-volume", true},
    [SCHEDULE_ETCD_CANNOT_START] = {"etcd-cannot-start", true},
    [SCHEDULE_MIXED_VERSIONS] = {"mixed-versions", true},
    [SCHEDULE_SCALED_IN_RESTORE] = {"scaled-in-restore", true},
    [SCHEDULE_TWO_RESCUES] = {"two-rescues", true},
    [SCHEDULE_OWN_BACKUP] = {"own-backup", true},
    [SCHEDULE_CHANGES] = {"changes", true},
    [SCHEDULE_DRILL] = {"drill", true},
    [SCHEDULE_FAILED_LISTING] = {"failed-listing", true},
    [SCHEDULE_LOST_BACKUPS] = {"lost-backups", true},
    [SCHEDULE_REHEARSAL] = {"rehearsal", true},
};

bool schedule_is_on(enum schedule schedule) { return schedules[schedule].is_on; }

bool schedule_set(const char *name, bool is_on)
{
    bool is_known = false;

    for (size_t i = 0; i < SCHEDULES; i++)
        if (strcmp(name, "all") == 0 || strcmp(name, schedules[i].name) == 0) {
            schedules[i].is_on = is_on;
            is_known = true;
        }
    return is_known;
}
