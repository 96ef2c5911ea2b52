/* Reads the launcher's report on the trial of a restore, and checks the etcd that it has started. */
#include <stdio.h>
#include <string.h>

#include "member/join/launcher_link.h"
#include "usher/launcher/trial_protocol.h"
#include "usher/member/join/plan.h"
#include "usher/member/restore/restore.h"
#include "usher/member/restore/rules/restore_objection.h"

enum { REPORT_BYTES = 8192, CHECK_MS = 10 * 1000 };
/* An etcd that has just died fails the check, too. The launcher has reported the real cause by the next attempt. */
enum { CHECK_ATTEMPTS = 3 };

struct report {
    char text[REPORT_BYTES];
    const char *state, *detail, *log_line; /* point into `text` */
};

/* False unless the launcher has reported on this request. The plan's token ends with the request's ID. */
static bool read_report(const struct usher *usher, struct report *out)
{
    const char *id = usher->record.restore.id, *token;
    char *rest = out->text;

    if (!plan_dir_read_text(usher->settings, RESTORE_TRIAL_FILE, out->text, sizeof out->text))
        return false;
    token = strsep(&rest, "\n");
    out->state = strsep(&rest, "\n");
    out->detail = strsep(&rest, "\n");
    out->log_line = rest;
    return rest != NULL && strlen(token) > strlen(id) && strcmp(token + strlen(token) - strlen(id), id) == 0;
}

static void note_failure(struct trial_watch *watch, const struct report *report)
{
    char error[EXIT_LOG_BYTES];

    exit_log_parse_line(report->log_line, error);
    watch->result.state = RESTORE_TRIAL_FAILED;
    snprintf(watch->problem, sizeof watch->problem, "%.200s%s%.400s", report->detail, error[0] != '\0' ? ": " : "",
             error);
}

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
    struct report report = {0};

    if (strcmp(watch->id, usher->record.restore.id) != 0) {
        *watch = (struct trial_watch){0};
        memcpy(watch->id, usher->record.restore.id, sizeof watch->id);
    }
    if (watch->result.state == RESTORE_TRIAL_UNKNOWN && read_report(usher, &report)) {
        if (strcmp(report.state, RESTORE_TRIAL_FAILS) == 0)
            note_failure(watch, &report);
        else if (strcmp(report.state, RESTORE_TRIAL_SKIPPED) == 0)
            watch->result.state = RESTORE_TRIAL_UNISOLATED;
        else if (strcmp(report.state, RESTORE_TRIAL_SERVES) == 0)
            check_etcd(usher, report.detail, watch);
    }
    usher->facts.trial = watch->result;
}
