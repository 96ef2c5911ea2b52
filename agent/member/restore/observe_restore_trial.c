/* Reads the launcher's report on the trial of a restore, and checks the etcd that it has started. */
#include <stdio.h>
#include <string.h>

#include "usher/member/restore/restore.h"
#include "usher/member/restore/rules/restore_objection.h"
#include "usher/member/restore/trial_report.h"

enum { CHECK_MS = 10 * 1000 };
/* An etcd that has just died fails the check, too. The launcher has reported the real cause by the next attempt. */
enum { CHECK_ATTEMPTS = 3 };

static void check_etcd(const struct usher *usher, const char *url, struct trial_watch *watch)
{
    const struct world *world = usher->world;
    struct etcd_status status = {0};
    struct usher_error err = {0};

    if (world->etcd.check_trial(world->self, url, deadline_in_ms(CHECK_MS), &status, &err)) {
        watch->result = (struct restore_trial){
            .state = RESTORE_TRIAL_SERVED,
            .revision = status.revision,
            .was_raised =
                restore_raises_revision(usher->settings->restore_bump, usher->facts.restore_tool, status.version),
        };
    } else if (++watch->failed_checks >= CHECK_ATTEMPTS) {
        watch->result.state = RESTORE_TRIAL_FAILED;
        snprintf(watch->problem, sizeof watch->problem, "%.600s", err.text);
    }
}

/* The result is kept, because the trial's etcd stops before the set record has been updated. */
void observe_restore_trial(struct usher *usher)
{
    struct trial_watch *watch = &usher->observed.restore_trial;
    struct trial_report report = {0};

    if (strcmp(watch->id, usher->record.restore.id) != 0) {
        *watch = (struct trial_watch){0};
        memcpy(watch->id, usher->record.restore.id, sizeof watch->id);
    }
    if (watch->result.state == RESTORE_TRIAL_UNKNOWN)
        trial_report_read(usher->settings, watch->id, &report);
    if (report.state == RESTORE_TRIAL_SERVED) {
        check_etcd(usher, report.url, watch);
    } else if (report.state != RESTORE_TRIAL_UNKNOWN) {
        watch->result.state = report.state;
        snprintf(watch->problem, sizeof watch->problem, "%s", report.problem);
    }
    usher->facts.trial = watch->result;
}
