/* The launcher's report on the trial of a restore (launcher/trial_protocol.h). */
#pragma once

#include "usher/cluster/join_facts.h"
#include "usher/settings/settings.h"

enum { TRIAL_PROBLEM_BYTES = 610 };

struct trial_report {
    enum restore_trial_state state;    /* SERVED means only that etcd has reported readiness */
    char url[URL_BYTES];               /* with SERVED: its client URL, on loopback */
    char problem[TRIAL_PROBLEM_BYTES]; /* with FAILED: what failed, and etcd's last error */
};

/* The state is UNKNOWN until there is a result for the plan whose token ends with `id`. */
void trial_report_read(const struct settings *settings, const char *id, struct trial_report *out);
