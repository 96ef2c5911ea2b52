/* Implements struct host_api. Admin commands run as child processes, so that the sidecar's loop never blocks. */
#include "calls.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "usher/backup/store/store.h"
#include "usher/member/restore/rules/restore_sources.h"
#include "usher/record/record_json.h"
#include "usher/util/child.h"
#include "usher/volume/data_health.h"

#define OWN_PROGRAM "/proc/self/exe"

enum { SLACK_MS = 5000, REAP_MS = 200, ARG_BYTES = 64, ARGS_MAX = 8, ACTIVITY_BYTES = 400, ERROR_LINE_BYTES = 3000 };

struct admin_process {
    struct child child;
    const char *name; /* of the command */
    bool was_started;
    /* -- of a snapshot -- */
    char activity[ACTIVITY_BYTES]; /* from its last progress line */
    int64_t progress_at_ms;
    bool has_stalled;
};

static void admin_process_abandon(struct admin_process *process)
{
    if (process == NULL)
        return;
    child_terminate(&process->child);
    process->was_started = false;
}

/* Kills an abandoned process that still runs. One that is blocked in the kernel survives that. */
static bool admin_process_reap(struct admin_process *process, struct usher_error *err)
{
    if (child_kill(&process->child, deadline_in_ms(REAP_MS)))
        return true;
    usher_error_set(err, "the previous %s process cannot be killed", process->name);
    usher_error_seen(err, "process %d is blocked in the kernel", (int)process->child.pid);
    return usher_error_next(err, "check the mounted volumes for one that hangs");
}

/* Starts the command. `args` is its name, which is borrowed, its arguments and NULL. A --timeout is appended, so that
 * the command reports a timeout itself. Settings are passed in the environment. *process is initially NULL. */
static bool admin_process_begin(struct admin_process **process, const struct settings *settings,
                                const char *const args[], struct deadline deadline, struct usher_error *err)
{
    char texts[ARGS_MAX][PATH_BYTES] = {"etcd-usher"}, *argv[ARGS_MAX + 2] = {texts[0]};
    char **environment = settings_environment(settings, environ);
    size_t count = 1;
    bool is_started;

    if (*process == NULL)
        *process = calloc(1, sizeof **process);
    if (*process == NULL || environment == NULL) {
        free(environment);
        return usher_error_set(err, "out of memory");
    }
    for (size_t i = 0; args[i] != NULL && count < ARGS_MAX - 1; i++, count++) {
        snprintf(texts[count], sizeof texts[count], "%s", args[i]);
        argv[count] = texts[count];
    }
    snprintf(texts[count], ARG_BYTES, "--timeout=%lldms", (long long)deadline_left_ms(deadline) + 1);
    argv[count] = texts[count];
    (*process)->name = args[0];
    is_started =
        admin_process_reap(*process, err) && child_start(&(*process)->child, OWN_PROGRAM, argv, environment,
                                                         deadline_in_ms(deadline_left_ms(deadline) + SLACK_MS), err);
    (*process)->was_started = is_started;
    free(environment);
    return is_started;
}

/* Sets err to the child's last error line, or all lines of a usage error, without the command's prefix. */
static void read_last_error(const struct admin_process *process, struct usher_error *err)
{
    const char *from = process->child.errors;
    char before[ARG_BYTES], text[CHILD_OUTPUT_BYTES];
    struct message message;

    snprintf(before, sizeof before, "etcd-usher %s: ", process->name);
    for (const char *next = from; (next = strstr(next, before)) != NULL;)
        from = next += strlen(before);
    snprintf(text, sizeof text, "%s", from);
    for (size_t length = strlen(text); length > 0 && text[length - 1] == '\n'; length--)
        text[length - 1] = '\0';
    for (char *at = text; *at != '\0'; at++)
        *at = *at == '\n' ? ' ' : *at;
    if (text[0] == '\0') {
        usher_error_set(err, process->child.is_terminating ? "the process timed out"
                                                           : "the process exited without an error message");
        return;
    }
    text[ERROR_LINE_BYTES] = '\0';
    message_parse_line(&message, text);
    usher_error_message(err, &message);
}

/* TRI_UNKNOWN: running, or not started. TRI_NO: err has the command's last error. Each result is returned once. */
static enum tri admin_process_poll(struct admin_process *process, struct usher_error *err)
{
    if (process == NULL || !process->was_started || !child_has_exited(&process->child))
        return TRI_UNKNOWN;
    process->was_started = false;
    if (child_succeeded(&process->child))
        return TRI_YES;
    read_last_error(process, err);
    return TRI_NO;
}

void admin_process_free(struct admin_process *process)
{
    if (process != NULL)
        child_done(&process->child);
    free(process);
}

static void log_warnings(const char *errors)
{
    static const char prefix[] = "warning: ";
    char line[MESSAGE_BYTES];
    struct message warning;

    for (const char *at = errors; (at = strstr(at, prefix)) != NULL; at += strcspn(at, "\n")) {
        at += strlen(prefix);
        snprintf(line, sizeof line, "scheduled snapshot: %.*s", (int)strcspn(at, "\n"), at);
        message_parse_line(&warning, line);
        log_message(LOG_LEVEL_WARN, NULL, &warning);
    }
}

static bool begin_snapshot(void *self, struct member_id from, struct deadline deadline, struct usher_error *err)
{
    struct real_world *real = self;
    char member[ID_TEXT_BYTES];
    const char *const args[] = {"snapshot", real->settings->snapshot_to, member, "--output=json", "--scheduled", NULL};

    id_to_hex(from.value, member);
    if (!admin_process_begin(&real->snapshot_process, real->settings, args, deadline, err))
        return false;
    snprintf(real->snapshot_process->activity, ACTIVITY_BYTES, "connecting to etcd");
    real->snapshot_process->progress_at_ms = monotonic_ms();
    real->snapshot_process->has_stalled = false;
    return true;
}

/* The child cannot watch itself: it may be blocked in the kernel. Returns false once a stalled child has had its time
 * to exit with an error of its own. */
static bool watch_progress(struct admin_process *process)
{
    int64_t idle_ms;

    if (child_take_lines(&process->child, SNAPSHOT_PROGRESS_PREFIX, process->activity, sizeof process->activity) &&
        !process->has_stalled)
        process->progress_at_ms = monotonic_ms();
    idle_ms = monotonic_ms() - process->progress_at_ms;
    if (process->child.pid != 0 && idle_ms >= SNAPSHOT_STALL_MS) {
        process->has_stalled = true;
        child_terminate(&process->child);
    }
    return idle_ms < SNAPSHOT_STALL_MS + 2 * CHILD_KILL_AFTER_MS;
}

static void describe_stall(const struct admin_process *process, struct usher_error *err)
{
    usher_error_set(err, "it made no progress for %d s", SNAPSHOT_STALL_MS / 1000);
    usher_error_seen(err, "it was %s", process->activity);
    usher_error_next(err, "check that this server or volume responds. The agent retries");
}

static enum snapshot_progress poll_snapshot(void *self, struct taken_snapshot *out, struct usher_error *err)
{
    struct real_world *real = self;
    struct admin_process *process = real->snapshot_process;
    const char *warning;
    json_t *line;
    bool has_exited, is_read;

    if (process == NULL || !process->was_started)
        return SNAPSHOT_PROGRESS_UNKNOWN;
    has_exited = child_has_exited(&process->child);
    if (watch_progress(process) && !has_exited)
        return SNAPSHOT_RUNNING;
    if (admin_process_poll(process, err) != TRI_YES) {
        admin_process_abandon(process);
        if (process->has_stalled)
            describe_stall(process, err);
        return SNAPSHOT_FAILED;
    }
    log_warnings(process->child.errors);
    line = json_loads(process->child.output, JSON_DISABLE_EOF_CHECK, NULL);
    is_read = taken_snapshot_read(line, out);
    warning = json_string_value(json_object_get(line, "location_warning"));
    if (warning != NULL)
        message_parse_line(&err->message, warning);
    json_decref(line);
    if (is_read)
        return SNAPSHOT_DONE;
    usher_error_set(err, "the snapshot process exited without reporting a result");
    return SNAPSHOT_FAILED;
}

static void end_snapshot(void *self)
{
    struct real_world *real = self;

    if (real->snapshot_process != NULL)
        child_terminate(&real->snapshot_process->child);
}

static bool begin_shipper(void *self, struct cluster_id cluster, uint64_t after, struct usher_error *err)
{
    struct real_world *real = self;
    char start[ARG_BYTES];
    const char *const args[] = {"snapshot", real->settings->snapshot_to, start, "--scheduled", NULL};

    snprintf(start, sizeof start, SHIPPER_OPERAND_PREFIX "%" PRIx64 ":%" PRIu64, cluster.value, after);
    return admin_process_begin(&real->shipper_process, real->settings, args,
                               deadline_in_ms(SHIPPER_LIFE_MS + SNAPSHOT_STALL_MS), err);
}

static void poll_shipper(void *self, struct shipper_news *out, struct usher_error *err)
{
    struct admin_process *process = ((struct real_world *)self)->shipper_process;
    char line[ERROR_LINE_BYTES];

    if (process == NULL || !process->was_started)
        return;
    out->is_running = !child_has_exited(&process->child);
    if (child_take_lines(&process->child, SHIPPER_UPLOADED_PREFIX, line, sizeof line))
        out->shipped = strtoull(line, NULL, 10);
    out->has_failed = child_take_lines(&process->child, SHIPPER_FAILED_PREFIX, line, sizeof line);
    if (out->has_failed)
        message_parse_line(&err->message, line);
    if (out->is_running)
        return;
    out->cannot_continue = child_take_lines(&process->child, SHIPPER_GAP_PREFIX, line, sizeof line);
    out->has_failed = admin_process_poll(process, err) == TRI_NO;
}

static void end_shipper(void *self)
{
    struct real_world *real = self;

    if (real->shipper_process != NULL)
        child_terminate(&real->shipper_process->child);
}

static bool begin_defrag(void *self, struct deadline deadline, struct usher_error *err)
{
    static const char *const args[] = {"shrink", NULL};
    struct real_world *real = self;
    return admin_process_begin(&real->defrag_process, real->settings, args, deadline, err);
}

static enum tri poll_defrag(void *self, struct usher_error *err)
{
    struct real_world *real = self;
    return admin_process_poll(real->defrag_process, err);
}

static void abandon_commands(void *self)
{
    struct real_world *real = self;

    admin_process_abandon(real->snapshot_process);
    admin_process_abandon(real->shipper_process);
    admin_process_abandon(real->defrag_process);
}

static enum restore_state fetch(void *self, const char *path, char out_text[RESTORE_STATUS_BYTES])
{
    struct real_world *real = self;
    return real->never_fetches ? RESTORE_UNKNOWN : fetch_snapshot(&real->fetch, real->settings, path, out_text);
}

/* With --render-config, etcd's config file holds exactly our ETCD_* variables. */
static void read_etcd_flags(void *self, struct deadline deadline, struct etcd_flags *out)
{
    struct real_world *real = self;

    if (real->world.has_kubernetes && !real->settings->render_config)
        kube_read_etcd_flags(&real->kube, real->settings->pod_name, deadline, out);
    else
        for (char **variable = environ; *variable != NULL; variable++)
            etcd_flags_parse_variable(out, *variable);
    out->is_whole |= real->settings->render_config;
}

static void find_snapshot(void *self, const struct set_record *record, struct deadline deadline,
                          struct taken_snapshot *newest)
{
    const struct real_world *real = self;
    const struct store_limits limits = {.deadline = deadline};
    struct store_entry *entries = NULL;
    struct usher_error err = {0};
    struct store *store = NULL;
    size_t count = 0;

    *newest = (struct taken_snapshot){0};
    if (!store_open(real->settings->snapshot_to, real->settings, environ, &store, &err) ||
        !store_list(store, &limits, &entries, &count, &err))
        count = 0; /* the credentials may be write-only; the command reports that */
    for (size_t i = 0; i < count; i++) {
        const struct snapshot_name *name = &entries[i].name;
        const struct restore_source source = {.cluster = name->cluster, .revision = name->revision};
        const struct restore_source best = {.cluster = newest->cluster, .revision = newest->revision};
        if (!(cluster_id_equals(name->cluster, record->cluster) || set_record_replaced(record, name->cluster)) ||
            strlen(entries[i].location) >= sizeof newest->location ||
            (newest->revision > 0 && restore_source_is_newer(record, &best, &source)))
            continue;
        *newest =
            (struct taken_snapshot){.cluster = name->cluster, .revision = name->revision, .at_s = entries[i].time_s};
        memcpy(newest->location, entries[i].location, strlen(entries[i].location) + 1);
    }
    free(entries);
    store_close(store);
}

const struct host_api host_calls = {
    .begin_snapshot = begin_snapshot,
    .poll_snapshot = poll_snapshot,
    .end_snapshot = end_snapshot,
    .begin_shipper = begin_shipper,
    .poll_shipper = poll_shipper,
    .end_shipper = end_shipper,
    .begin_defrag = begin_defrag,
    .poll_defrag = poll_defrag,
    .abandon_commands = abandon_commands,
    .fetch_snapshot = fetch,
    .find_snapshot = find_snapshot,
    .check_data = data_health_read,
    .read_etcd_flags = read_etcd_flags,
};
