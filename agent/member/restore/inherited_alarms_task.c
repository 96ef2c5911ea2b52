/* Clears the alarms that a new cluster inherited from its snapshot, before the bootstrap member reports ready.
 * usher.json marks the bootstrap as unconfirmed until reconcile.c, which runs after this task, has recorded the
 * cluster. If this task is unfinished by then, it leaves a marker file with the cluster ID, to resume after a restart.
 * It does not wait for a member list from a linearizable read, because etcd can refuse reads during a CORRUPT alarm. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "usher/member/entry_points.h"
#include "usher/member/tasks/rules/record_verdict.h"
#include "usher/member/tasks/task.h"
#include "usher/util/text_file.h"

#define MARKER_FILE ".usher-restore-alarms"

enum { CALL_MS = 1000, CONFIRM_MS = 10, MARKER_PATH_BYTES = PATH_BYTES + 32 };

struct inherited_alarms_memory {
    bool marker_was_read, has_marker, is_pending, is_done, has_warned;
};

static const char *marker_path(const struct iteration *iteration, char out[MARKER_PATH_BYTES])
{
    snprintf(out, MARKER_PATH_BYTES, "%s/" MARKER_FILE, iteration->usher->settings->data_dir);
    return out;
}

static bool marker_names_our_cluster(const struct iteration *iteration)
{
    char path[MARKER_PATH_BYTES], hex[ID_TEXT_BYTES];
    struct bounded_text text USHER_CLEANUP(bounded_text_done) = {.max_bytes = ID_TEXT_BYTES};

    id_to_hex(iteration->cluster.value, hex);
    return text_file_read(marker_path(iteration, path), ID_TEXT_BYTES, &text, NULL) == TEXT_FILE_READ &&
           strcmp(bounded_text_c(&text), hex) == 0;
}

static void warn_once(struct inherited_alarms_memory *memory, const char *problem)
{
    struct message message;

    if (memory->has_warned)
        return;
    memory->has_warned = true;
    message_set_reason(&message, REASON_ALARMS_INHERITED);
    message_seen(&message, "%s", problem);
    log_message(LOG_LEVEL_WARN, reason_name(REASON_ALARMS_INHERITED), &message);
}

static void write_marker(struct inherited_alarms_memory *memory, const struct iteration *iteration)
{
    char path[MARKER_PATH_BYTES], hex[ID_TEXT_BYTES];
    struct usher_error err = {0};

    if (memory->has_marker)
        return;
    id_to_hex(iteration->cluster.value, hex);
    memory->has_marker = text_file_write(marker_path(iteration, path), hex, strlen(hex), 0600, true, &err);
    if (!memory->has_marker)
        warn_once(memory, err.text);
}

static void finish(struct inherited_alarms_memory *memory, const struct iteration *iteration)
{
    char path[MARKER_PATH_BYTES];
    struct usher_error err = {0};

    if (!text_file_remove(marker_path(iteration, path), &err))
        log_message(LOG_LEVEL_WARN, NULL, &err.message);
    memory->is_done = true;
    memory->is_pending = memory->has_marker = false;
}

/* Reduces the list to the inherited alarms. False, with an empty list, if our etcd did not return its member list. */
static bool select_inherited(const struct iteration *iteration, struct alarm_list *list)
{
    const struct world *world = iteration->usher->world;
    struct member_list *members = calloc(1, sizeof *members);
    struct cluster_id cluster = {0};
    struct member_id from = {0};
    size_t count = 0;
    bool is_read = members != NULL &&
                   world->etcd.read_local_members(world->self, iteration->usher->settings->local_endpoint,
                                                  deadline_in_ms(CALL_MS), &cluster, &from, members) &&
                   cluster_id_equals(cluster, iteration->cluster) && member_list_find(members, iteration->id) != NULL;

    for (size_t i = 0; is_read && i < list->count; i++)
        if (alarm_is_inherited(list->alarms[i], members))
            list->alarms[count++] = list->alarms[i];
    list->count = count;
    free(members);
    return is_read;
}

static void disarm_all(struct inherited_alarms_memory *memory, const struct iteration *iteration,
                       const struct alarm_list *list)
{
    const struct usher *usher = iteration->usher;
    char hex[ID_TEXT_BYTES];
    struct message message;

    for (size_t i = 0; i < list->count; i++) {
        struct etcd_answer answer = {0};
        usher->world->maintenance.disarm_alarm(usher->world->self, usher->settings->local_endpoint, list->alarms[i],
                                               deadline_in_ms(CALL_MS), &answer);
        if (answer.outcome != CALL_OK) {
            warn_once(memory, answer.message);
            return;
        }
        id_to_hex(list->alarms[i].member.value, hex);
        message_set(&message, "%s", reason_sentence(REASON_ALARM_CLEARED));
        message_seen(&message, "%s, raised for member %s of the original cluster",
                     alarm_type_name(list->alarms[i].type), hex);
        usher_warn(usher, REASON_ALARM_CLEARED, "AlarmCleared", &message);
    }
    iteration_again_in(iteration, CONFIRM_MS);
}

static void run_iteration(void *own, const struct iteration *iteration)
{
    struct inherited_alarms_memory *memory = own;
    const struct usher *usher = iteration->usher;
    struct alarm_list list;

    if (!iteration->own.answered)
        return;
    if (!memory->marker_was_read)
        memory->has_marker = marker_names_our_cluster(iteration);
    memory->marker_was_read = true;
    memory->is_pending |=
        !memory->is_done &&
        (memory->has_marker || bootstrap_is_unconfirmed(usher->state_file.nonce, usher->state_file.was_voter));
    if (!memory->is_pending)
        return;
    list = alarm_list_of(&usher->view.endpoints[0]);
    if (list.is_known && (list.count == 0 || select_inherited(iteration, &list)) && list.count == 0) {
        finish(memory, iteration);
        return;
    }
    write_marker(memory, iteration);
    if (list.count > 0)
        disarm_all(memory, iteration, &list);
}

static void report(const void *own, struct report *out)
{
    const struct inherited_alarms_memory *memory = own;
    out->may_have_inherited_alarms = memory->is_pending;
}

const struct sidecar_task task_inherited_alarms = {run_iteration, report, sizeof(struct inherited_alarms_memory)};
