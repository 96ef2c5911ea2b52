/* The jobs of a sidecar. `snapshot` and `apply-users` are the real commands. shipping.c models `ship`, and
 * locations.c runs `check-location`. */
#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "defects.h"
#include "usher/backup/entry_points.h"
#include "usher/users/entry_points.h"

static struct pod_command *snapshots[SLOTS], *user_passes[SLOTS];

static bool is_shipper(const struct job *job) { return strcmp(job->command, "ship") == 0; }

static bool is_check(const struct job *job) { return strcmp(job->command, "check-location") == 0; }

/* NULL for a job that is not simulated as a command. */
static struct pod_command **command_of(const struct caller *caller, const struct job *job)
{
    if (strcmp(job->command, "snapshot") == 0)
        return &snapshots[caller->slot];
    return strcmp(job->command, "apply-users") == 0 ? &user_passes[caller->slot] : NULL;
}

static bool start(void *self, const struct job *job, const char *const arguments[], int64_t limit_ms,
                  struct usher_error *err)
{
    const struct caller *caller = self;
    struct pod_command **command = command_of(caller, job);
    bool is_snapshot = command == &snapshots[caller->slot];

    (void)limit_ms;
    if (is_shipper(job)) {
        shipping_start(caller, (struct cluster_id){strtoull(arguments[1], NULL, 16)}, strtoull(arguments[2], NULL, 10));
        return true;
    }
    if (is_check(job)) {
        locations_start_check(caller->slot, (struct cluster_id){strtoull(arguments[1], NULL, 16)});
        return true;
    }
    if (command == NULL)
        return usher_error_set(err, "%s is not simulated", job->command);
    command_release(command);
    *command = command_start(caller->slot, is_snapshot ? &admin_snapshot_ops : &admin_apply_users_ops);
    for (; *arguments != NULL && (*arguments)[0] != '-'; arguments++)
        command_add_word(*command, *arguments);
    if (!(*command)->settings.join.has_set_record)
        (*command)->store = (struct record_store){0};
    (*command)->settings.is_scheduled = is_snapshot;
    return true;
}

static enum job_state poll_command(struct pod_command **owned, json_t **out_result, struct usher_error *err)
{
    const struct pod_command *command = *owned;
    bool is_done;

    if (command->task != NULL)
        return JOB_RUNNING;
    *out_result = json_loads(command->output, 0, NULL);
    is_done = command->has_exited && command->exit == USHER_EXIT_DONE;
    if (!is_done && command->has_exited)
        usher_error_message(err, &command->err.message);
    else if (!is_done)
        usher_error_set(err, "it was killed");
    command_release(owned);
    return is_done ? JOB_DONE : JOB_FAILED;
}

static enum job_state poll_job(void *self, const struct job *job, const json_t **out_result, struct usher_error *err)
{
    static json_t *results[SLOTS];
    const struct caller *caller = self;
    struct pod_command **command = command_of(caller, job);
    json_t **result = &results[caller->slot];
    enum job_state state = JOB_NONE;

    json_decref(*result);
    *result = NULL;
    if (is_shipper(job))
        state = shipping_poll(caller->slot, result, err);
    else if (is_check(job))
        state = locations_poll_check(caller->slot, result, err);
    else if (command != NULL && *command != NULL)
        state = poll_command(command, result, err);
    *out_result = *result;
    return state;
}

static void terminate(struct pod_command *command)
{
    if (command != NULL)
        command->is_terminated = true;
}

static void stop(void *self, const struct job *job)
{
    const struct caller *caller = self;
    struct pod_command **command = command_of(caller, job);

    if (is_shipper(job))
        shipping_stop(caller->slot);
    else if (command != NULL)
        terminate(*command);
}

static void abandon_all(void *self)
{
    const struct caller *caller = self;

    terminate(snapshots[caller->slot]);
    terminate(user_passes[caller->slot]);
    shipping_stop(caller->slot);
}

void sim_jobs_init(struct world *world) { world->jobs = (struct job_api){start, poll_job, stop, abandon_all}; }
