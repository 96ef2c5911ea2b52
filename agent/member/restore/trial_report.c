#include "usher/member/restore/trial_report.h"

#include <stdio.h>
#include <string.h>

#include "member/join/launcher_link.h"
#include "usher/launcher/trial_protocol.h"
#include "usher/member/join/plan.h"

enum { REPORT_BYTES = 8192 };

void trial_report_read(const struct settings *settings, const char *id, struct trial_report *out)
{
    char text[REPORT_BYTES], error[EXIT_LOG_BYTES], *rest = text;
    const char *token, *state, *detail;

    *out = (struct trial_report){0};
    if (!plan_dir_read_text(settings, RESTORE_TRIAL_FILE, text, sizeof text))
        return;
    token = strsep(&rest, "\n");
    state = strsep(&rest, "\n");
    detail = strsep(&rest, "\n");
    if (rest == NULL || strlen(token) <= strlen(id) || strcmp(token + strlen(token) - strlen(id), id) != 0)
        return;
    if (strcmp(state, RESTORE_TRIAL_FAILS) == 0) {
        out->state = RESTORE_TRIAL_FAILED;
        exit_log_parse_line(rest, error);
        snprintf(out->problem, sizeof out->problem, "%.200s%s%.400s", detail, error[0] != '\0' ? ": " : "", error);
    } else if (strcmp(state, RESTORE_TRIAL_SKIPPED) == 0) {
        out->state = RESTORE_TRIAL_UNISOLATED;
    } else if (strcmp(state, RESTORE_TRIAL_SERVES) == 0) {
        out->state = RESTORE_TRIAL_SERVED;
        snprintf(out->url, sizeof out->url, "%s", detail);
    }
}
