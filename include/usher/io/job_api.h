/* Jobs: commands of this program that `init` and the sidecar run as child processes. All work that can hang, crash or
 * need much memory is a job, so that it cannot stop the loop or the probes. No function here waits for a job to
 * finish. For an example, see agent/users/auth_task.c.
 *
 * A job gets its parent's settings in the environment. Every job reports in the same way:
 *   - Each JSON object on standard output, one to a line, is its result so far. The last one counts.
 *   - A line on standard error that starts with one of the prefixes below is progress, or goes to the parent's log.
 *   - Exit code 0 means success. After any other, the last message on standard error is the cause.
 * It exits with its parent, and on SIGTERM. SIGKILL follows after 5 s. */
#pragma once

#include <stdint.h>

#include "usher/util/error.h"

struct json_t;

#define JOB_PROGRESS_PREFIX "progress: " /* the activity, which completes "it was ..." */
#define JOB_INFO_PREFIX "info: "
#define JOB_WARNING_PREFIX "warning: "

enum { JOB_ARGUMENTS_MAX = 6 };

/* A kind of job, which must be a static object. Only one job of each kind runs at a time. */
struct job {
    const char *command;
    const char *log_label; /* precedes its lines in the parent's log; NULL = nothing */
    int64_t stall_ms;      /* it fails after this long without a progress line; 0 = it prints none */
    bool inherits_input;   /* it may read the parent's standard input, and a path such as /dev/fd/63 */
};

enum job_state {
    JOB_NONE = 0, /* it was never started, or was abandoned, or its end was already reported */
    JOB_RUNNING,
    JOB_DONE,
    JOB_FAILED,
};

struct job_api {
    /* Starts the job, and kills an earlier one of its kind. `arguments` ends with NULL. The job gets `limit_ms` as its
     * --timeout, and SIGTERM 5 s after that; 0 = no limit. Fails within 200 ms if the earlier one cannot be killed. */
    USHER_MUST_CHECK bool (*start)(void *self, const struct job *job, const char *const arguments[], int64_t limit_ms,
                                   struct usher_error *err);
    /* Sets *out_result to the result so far, or to NULL. That stays valid until the next call of any function here.
     * DONE and FAILED are returned once. FAILED sets err, and is returned even if a stalled job cannot be killed. Any
     * other job that cannot be killed stays RUNNING. */
    enum job_state (*poll)(void *self, const struct job *job, const struct json_t **out_result,
                           struct usher_error *err);
    /* Asks the job to exit. A later poll reports its end. */
    void (*stop)(void *self, const struct job *job);
    /* Asks all jobs to exit, and discards their results. */
    void (*abandon_all)(void *self);
};
