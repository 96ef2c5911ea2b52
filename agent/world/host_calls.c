/* Implements struct host_api. */
#include <jansson.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "admin_process.h"
#include "calls.h"
#include "fetch.h"
#include "usher/disk/data_health.h"
#include "usher/record/taken_snapshot_json.h"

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
    const char *const args[] = {"snapshot", real->settings->snapshot_to, member, "--output=json", NULL};

    id_to_hex(from.value, member);
    return admin_process_begin(&real->snapshot_process, real->settings, args, deadline, err);
}

static enum snapshot_progress poll_snapshot(void *self, struct taken_snapshot *out, struct usher_error *err)
{
    struct real_world *real = self;
    struct admin_process *process = real->snapshot_process;
    json_t *line;
    bool is_read;

    if (process == NULL || !process->was_started)
        return SNAPSHOT_PROGRESS_UNKNOWN;
    switch (admin_process_poll(process, err)) {
    case TRI_YES: break;
    case TRI_NO: return SNAPSHOT_FAILED;
    case TRI_UNKNOWN: return SNAPSHOT_RUNNING;
    }
    log_warnings(process->child.errors);
    line = json_loads(process->child.output, JSON_DISABLE_EOF_CHECK, NULL);
    is_read = taken_snapshot_read(line, out);
    json_decref(line);
    if (is_read)
        return SNAPSHOT_DONE;
    usher_error_set(err, "the snapshot process exited without reporting a result");
    return SNAPSHOT_FAILED;
}

static void end_snapshot(void *self)
{
    struct real_world *real = self;
    admin_process_stop(real->snapshot_process);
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

const struct host_api host_calls = {
    .begin_snapshot = begin_snapshot,
    .poll_snapshot = poll_snapshot,
    .end_snapshot = end_snapshot,
    .begin_defrag = begin_defrag,
    .poll_defrag = poll_defrag,
    .fetch_snapshot = fetch,
    .check_data = data_health_read,
    .read_etcd_flags = read_etcd_flags,
};
