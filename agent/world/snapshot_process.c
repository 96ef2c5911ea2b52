#include "snapshot_process.h"

#include <string.h>

#include "usher/record/taken_snapshot_json.h"
#include "usher/util/log.h"

bool snapshot_process_begin(struct admin_process **process, const struct settings *settings, struct member_id from,
                            struct deadline deadline, struct usher_error *err)
{
    char member[ID_TEXT_BYTES];
    const char *const args[] = {"snapshot", settings->snapshot_to, member, "--output=json", NULL};

    id_to_hex(from.value, member);
    return admin_process_begin(process, settings, args, deadline, err);
}

static void log_warnings(const char *errors)
{
    static const char prefix[] = "warning: ";

    for (const char *at = errors; (at = strstr(at, prefix)) != NULL; at += strcspn(at, "\n")) {
        at += strlen(prefix);
        log_warn("scheduled snapshot: %.*s", (int)strcspn(at, "\n"), at);
    }
}

enum snapshot_progress snapshot_process_poll(struct admin_process *process, struct taken_snapshot *out,
                                             struct usher_error *err)
{
    json_t *line;
    bool is_read;

    if (process == NULL || !process->was_started)
        return SNAPSHOT_PROGRESS_UNKNOWN;
    switch (admin_process_poll(process, err)) {
    case TRI_YES:
        break;
    case TRI_NO:
        return SNAPSHOT_FAILED;
    case TRI_UNKNOWN:
        return SNAPSHOT_RUNNING;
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
