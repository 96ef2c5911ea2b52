/* Implements struct job_api with child processes. */
#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "calls.h"
#include "usher/util/child.h"
#include "usher/util/log.h"
#include "usher/util/memory_limit.h"

#define OWN_PROGRAM "/proc/self/exe"

enum {
    SLACK_MS = 5000, /* after its --timeout, so that a job can say itself what it was waiting for */
    REAP_MS = 200,
    ACTIVITY_BYTES = 400,
    ERROR_LINE_BYTES = 3000,
    MIB = 1024 * 1024,
    /* The part of the container's memory that no job may take. It holds the sidecar and the other jobs at their usual
     * sizes (docs/performance.md, Memory). */
    RESERVED_BYTES = 12 * MIB,
    /* The limit also counts memory that is never touched. A small fold reserves 38 MiB, and uses 6. A lower limit would
     * fail jobs that fit into the container. */
    JOB_LEAST_BYTES = 52 * MIB,
};

struct job_process {
    const struct job *job;
    struct child child;
    bool is_awaited; /* it was started, and its end has not been reported */
    json_t *result;
    uint64_t memory_bytes;         /* 0 = no limit */
    char activity[ACTIVITY_BYTES]; /* from its last progress line */
    int64_t progress_at_ms;
    bool has_stalled;
};

static struct job_process *find_process(const struct real_world *real, const struct job *job)
{
    for (size_t i = 0; i < JOBS_MAX && real->jobs[i] != NULL; i++)
        if (real->jobs[i]->job == job)
            return real->jobs[i];
    return NULL;
}

/* --- Starting --- */
static struct job_process *add_process(struct real_world *real, const struct job *job)
{
    for (size_t i = 0; i < JOBS_MAX; i++) {
        if (real->jobs[i] != NULL)
            continue;
        real->jobs[i] = calloc(1, sizeof *real->jobs[i]);
        if (real->jobs[i] != NULL)
            real->jobs[i]->job = job;
        return real->jobs[i];
    }
    return NULL;
}

/* If a container exceeds its limit, Kubernetes kills all its processes. An allocation must fail before that. */
static uint64_t memory_for_job(void)
{
#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
    return 0; /* a sanitizer reserves terabytes */
#else
    struct usher_error ignored = {0};
    uint64_t limit_bytes;

    if (!memory_limit_read("", &limit_bytes, &ignored))
        log_failure(LOG_LEVEL_DEBUG, &ignored, "the container's memory limit is unknown");
    if (limit_bytes == UINT64_MAX)
        return 0;
    return limit_bytes > JOB_LEAST_BYTES + RESERVED_BYTES ? limit_bytes - RESERVED_BYTES : JOB_LEAST_BYTES;
#endif
}

/* A process that is blocked in the kernel survives SIGKILL. Another one would only block as well. */
static bool kill_previous(struct job_process *process, struct usher_error *err)
{
    process->is_awaited = false;
    if (child_kill(&process->child, deadline_in_ms(REAP_MS)))
        return true;
    usher_error_set(err, "the previous %s process cannot be killed", process->job->command);
    usher_error_seen(err, "process %d is blocked in the kernel", (int)process->child.pid);
    return usher_error_next(err, "check the mounted volumes for one that hangs");
}

static bool spawn(struct job_process *process, const char *const arguments[], char *const environment[],
                  int64_t limit_ms, struct usher_error *err)
{
    const struct child_options options = {.input_fd = process->job->inherits_input ? STDIN_FILENO : -1,
                                          .keeps_descriptors = process->job->inherits_input,
                                          .output_fd = -1,
                                          .memory_bytes = process->memory_bytes};
    char words[JOB_ARGUMENTS_MAX + 3][PATH_BYTES + 64] = {"etcd-usher"}, *argv[JOB_ARGUMENTS_MAX + 4] = {NULL};
    size_t count = 1;

    snprintf(words[count++], sizeof words[0], "%s", process->job->command);
    for (size_t i = 0; i < JOB_ARGUMENTS_MAX && arguments[i] != NULL; i++)
        snprintf(words[count++], sizeof words[0], "%s", arguments[i]);
    snprintf(words[count++], sizeof words[0], "--timeout=%" PRId64 "ms", limit_ms);
    for (size_t i = 0; i < count; i++)
        argv[i] = words[i];
    return child_start(&process->child, OWN_PROGRAM, argv, environment, &options,
                       limit_ms > 0 ? deadline_in_ms(limit_ms + SLACK_MS) : deadline_never(), err);
}

static bool start(void *self, const struct job *job, const char *const arguments[], int64_t limit_ms,
                  struct usher_error *err)
{
    struct real_world *real = self;
    struct job_process *process = find_process(real, job);
    char **environment;

    if (process == NULL)
        process = add_process(real, job);
    if (process == NULL)
        return usher_error_set(err, real->jobs[JOBS_MAX - 1] != NULL ? "too many kinds of jobs" : "out of memory");
    if (!kill_previous(process, err))
        return false;
    environment = settings_environment(real->settings, environ);
    if (environment == NULL)
        return usher_error_set(err, "out of memory");
    json_decref(process->result);
    process->result = NULL;
    process->memory_bytes = memory_for_job();
    snprintf(process->activity, sizeof process->activity, "starting");
    process->progress_at_ms = monotonic_ms();
    process->has_stalled = false;
    process->is_awaited = spawn(process, arguments, environment, limit_ms, err);
    free(environment);
    return process->is_awaited;
}

/* --- While it runs --- */
static void log_lines(struct job_process *process, const char *prefix, enum log_level level)
{
    char line[MESSAGE_BYTES];
    struct message message;

    while (child_take_line(&process->child.errors, prefix, line, sizeof line)) {
        message_parse_line(&message, line);
        if (process->job->log_label != NULL)
            message_prepend(&message, "%s: ", process->job->log_label);
        log_message(level, NULL, &message);
    }
}

static void read_results(struct job_process *process)
{
    char line[CHILD_OUTPUT_BYTES];

    while (child_take_line(&process->child.output, "", line, sizeof line)) {
        json_t *result = line[0] == '{' ? json_loads(line, 0, NULL) : NULL;
        if (result == NULL)
            continue;
        json_decref(process->result);
        process->result = result;
    }
}

/* The job cannot watch itself: it may be blocked in the kernel. */
static void watch_progress(struct job_process *process)
{
    int64_t stall_ms = process->job->stall_ms;

    while (child_take_line(&process->child.errors, JOB_PROGRESS_PREFIX, process->activity, sizeof process->activity))
        if (!process->has_stalled)
            process->progress_at_ms = monotonic_ms();
    if (process->child.pid != 0 && stall_ms > 0 && monotonic_ms() - process->progress_at_ms >= stall_ms) {
        process->has_stalled = true;
        child_terminate(&process->child);
    }
}

/* Returns true once the process has exited. */
static bool tend(struct job_process *process)
{
    bool has_exited = child_has_exited(&process->child);

    log_lines(process, JOB_INFO_PREFIX, LOG_LEVEL_INFO);
    log_lines(process, JOB_WARNING_PREFIX, LOG_LEVEL_WARN);
    read_results(process);
    watch_progress(process);
    return has_exited;
}

void real_world_tend_jobs(struct real_world *real)
{
    for (size_t i = 0; i < JOBS_MAX && real->jobs[i] != NULL; i++)
        if (real->jobs[i]->child.pid != 0)
            (void)tend(real->jobs[i]);
}

/* --- Its end --- */
/* Sets err to the last error message, or to all lines of a usage error, without the command's prefix. */
static bool read_last_error(const struct job_process *process, struct usher_error *err)
{
    const char *from = process->child.errors.text;
    char before[64], text[ERROR_LINE_BYTES];
    struct message message;

    snprintf(before, sizeof before, "etcd-usher %s: ", process->job->command);
    for (const char *next = from; (next = strstr(next, before)) != NULL;)
        from = next += strlen(before);
    snprintf(text, sizeof text, "%.*s", ERROR_LINE_BYTES - 1, from);
    for (size_t length = strlen(text); length > 0 && text[length - 1] == '\n'; length--)
        text[length - 1] = '\0';
    for (char *at = strchr(text, '\n'); at != NULL; at = strchr(at, '\n'))
        *at = ' ';
    if (text[0] == '\0')
        return false;
    message_parse_line(&message, text);
    usher_error_message(err, &message);
    return true;
}

/* The job's own advice is for another cause. */
static void advise_more_memory(const struct job_process *process, struct usher_error *err)
{
    char cause[ERROR_LINE_BYTES];

    message_quote(&err->message, cause, sizeof cause);
    usher_error_set(err, "the %s process needs more than %" PRIu64 " MiB of memory", process->job->command,
                    process->memory_bytes / MIB);
    usher_error_seen(err, "%s", cause);
    usher_error_next(err, "raise the agent's memory limit (chart: usher.resources.limits.memory)");
}

static void describe_failure(const struct job_process *process, struct usher_error *err)
{
    const struct child *child = &process->child;

    if (process->has_stalled) {
        usher_error_set(err, "it made no progress for %" PRId64 " s", process->job->stall_ms / 1000);
        usher_error_seen(err, "it was %s", process->activity);
        usher_error_next(err, "check that this server or volume responds. The agent retries");
    } else if (child->status != -1 && WIFSIGNALED(child->status) && !child->is_terminating) {
        usher_error_set(err, "the %s process was killed by signal %d (%s)", process->job->command,
                        WTERMSIG(child->status), strsignal(WTERMSIG(child->status)));
    } else if (!read_last_error(process, err)) {
        usher_error_set(err, child->is_terminating ? "the process timed out"
                                                   : "the process exited without an error message");
    }
    if (process->memory_bytes > 0 && usher_error_is_out_of_memory(err))
        advise_more_memory(process, err);
}

/* A stalled job has had its time to exit after SIGTERM and SIGKILL. */
static bool is_given_up(const struct job_process *process)
{
    return process->has_stalled &&
           monotonic_ms() - process->progress_at_ms >= process->job->stall_ms + 2 * CHILD_KILL_AFTER_MS;
}

static enum job_state poll_job(void *self, const struct job *job, const json_t **out_result, struct usher_error *err)
{
    struct job_process *process = find_process(self, job);
    bool has_exited;

    *out_result = NULL;
    if (process == NULL || !process->is_awaited)
        return JOB_NONE;
    has_exited = tend(process);
    *out_result = process->result;
    if (!has_exited && !is_given_up(process))
        return JOB_RUNNING;
    process->is_awaited = false;
    if (child_succeeded(&process->child))
        return JOB_DONE;
    describe_failure(process, err);
    return JOB_FAILED;
}

static void stop(void *self, const struct job *job)
{
    struct job_process *process = find_process(self, job);

    if (process != NULL)
        child_terminate(&process->child);
}

static void abandon_all(void *self)
{
    struct real_world *real = self;

    for (size_t i = 0; i < JOBS_MAX && real->jobs[i] != NULL; i++) {
        child_terminate(&real->jobs[i]->child);
        real->jobs[i]->is_awaited = false;
    }
}

void world_free_jobs(struct real_world *real)
{
    struct deadline by = deadline_in_ms(2 * CHILD_KILL_AFTER_MS);

    abandon_all(real);
    for (size_t i = 0; i < JOBS_MAX && real->jobs[i] != NULL; i++) {
        (void)child_wait(&real->jobs[i]->child, by);
        json_decref(real->jobs[i]->result);
        free(real->jobs[i]);
        real->jobs[i] = NULL;
    }
}

const struct job_api job_calls = {.start = start, .poll = poll_job, .stop = stop, .abandon_all = abandon_all};
