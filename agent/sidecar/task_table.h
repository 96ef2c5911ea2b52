/* The table of the sidecar's tasks. */
#pragma once

#include "usher/member/tasks/task.h"

/* When a task runs in an iteration. The phases follow each other in this order. */
enum task_phase {
    PHASE_ALWAYS = 1,
    PHASE_UNLESS_ASKED, /* skipped while a leave request is pending. The status is published after it */
    PHASE_BACKUP,       /* also during a leave request, because a running job must end before etcd stops */
    /* Like PHASE_UNLESS_ASKED, but time-boxed: the next iteration resumes after the task that overran. */
    PHASE_AS_TIME_ALLOWS,
    PHASE_WHEN_ASKED, /* for a leave request, even after an interrupted poll */
};

enum task_flag {
    /* It is not part of the membership core, so the loop limits its calls (optional_task.h). */
    TASK_OPTIONAL = 1 << 0,
    /* Its state describes the pod, or a request in progress. Any other is zeroed when the cluster ID changes. */
    TASK_OUTLIVES_CLUSTER = 1 << 1,
    /* It runs although the set record has another owner. In a copied namespace, any other task would act on the
     * original's members and backups. */
    TASK_FOR_ANY_OWNER = 1 << 2,
    /* It also runs while our pod's restart is held, because the hold may be waiting for its work. */
    TASK_DURING_HOLD = 1 << 3,
};

struct task_row {
    const struct sidecar_task *task;
    enum task_phase phase;
    unsigned flags;
};

extern const struct task_row task_table[]; /* within a phase, in the order in which they run */
extern const size_t task_count;
