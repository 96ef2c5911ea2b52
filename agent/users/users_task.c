/* Decides when --users-file is applied to etcd, and reports the result. A job makes each pass (apply_users.c). This
 * task itself sends nothing to etcd. */
#include <string.h>

#include "apply_users.h"
#include "users/rules/auth_decision.h"
#include "usher/member/tasks/task.h"
#include "usher/users/entry_points.h"
#include "usher/util/json_fields.h"
#include "usher/util/text_file.h"

enum { RETRY_MS = 5000, RECHECK_MS = 60 * 1000 };

static const struct job users_job = {.command = "apply-users", .stall_ms = 2 * APPLY_USER_MS};

/* What a pass depends on. A change stops the running pass, and starts another. */
struct pass_inputs {
    uint64_t file_stamp; /* 0 = there is no file, or another agent applies it */
    uint64_t raft_term;  /* another member may have led between two polls */
    enum tri auth_is_enabled;
    bool has_only_our_voters;
};

struct users_memory {
    struct pass_inputs inputs; /* of the last pass; zeroed = that pass is outdated */
    bool is_running;
    int64_t again_at_ms;   /* of the next pass, after a problem; 0 = none */
    bool failed_last_time; /* a call of the previous pass failed */
    struct message warning;
};

/* One agent of a StatefulSet is enough, and each pod receives a new file at another time. */
static bool is_responsible(const struct iteration *iteration)
{
    return iteration_is_serving_voter(iteration) && member_id_is_known(iteration->own.leader) &&
           (iteration_is_leader(iteration) || !set_record_has_id(&iteration->usher->record, iteration->own.leader));
}

/* This only starts a pass, which reads the members and the record itself. A failed poll is no reason for one. */
static bool has_only_our_voters(const struct users_memory *memory, const struct usher *usher)
{
    if (usher->view.live != LIVE_REACHABLE || usher->record.state == RECORD_UNREADABLE)
        return memory->inputs.has_only_our_voters;
    return auth_has_only_our_voters(&(struct auth_facts){.view = &usher->view, .record = &usher->record});
}

static bool inputs_equal(const struct pass_inputs *a, const struct pass_inputs *b)
{
    return a->file_stamp == b->file_stamp && a->raft_term == b->raft_term && a->auth_is_enabled == b->auth_is_enabled &&
           a->has_only_our_voters == b->has_only_our_voters;
}

/* One failure is no cause for a warning: another agent may have made the same change first. */
static void note_problem(struct users_memory *memory, const struct iteration *iteration, enum reason problem,
                         const struct message *message)
{
    bool has_failed = problem == REASON_USERS_NOT_APPLIED, is_first_failure = has_failed && !memory->failed_last_time;

    memory->failed_last_time = has_failed;
    if (problem != REASON_USER_PREFIX_WILDCARD) /* only a new file ends that */
        memory->again_at_ms = iteration_now_ms(iteration) + (is_first_failure ? RETRY_MS : RECHECK_MS);
    if (is_first_failure || strcmp(memory->warning.text, message->text) == 0)
        return;
    memory->warning = *message;
    usher_warn(iteration->usher, problem, "UserNotApplied", &memory->warning);
}

/* `result` is NULL if the job did not get as far as printing one. */
static void note_failure(struct users_memory *memory, const struct iteration *iteration, const json_t *result,
                         const struct usher_error *err)
{
    static const enum reason problems[] = {REASON_USERS_NOT_APPLIED, REASON_USER_NOT_OURS, REASON_USER_PASSWORD_DIFFERS,
                                           REASON_USER_NOT_LISTED, REASON_USER_PREFIX_WILDCARD};
    struct message message;

    for (size_t i = 0; i < sizeof problems / sizeof problems[0]; i++)
        if (json_text_is(result, "problem", reason_name(problems[i]))) {
            note_problem(memory, iteration, problems[i], &err->message);
            return;
        }
    message_set_reason(&message, REASON_USERS_NOT_APPLIED);
    message_seen(&message, "%.400s", err->text);
    note_problem(memory, iteration, REASON_USERS_NOT_APPLIED, &message);
}

static void follow_pass(struct users_memory *memory, const struct iteration *iteration)
{
    const struct world *world = iteration->usher->world;
    bool is_outdated = memory->inputs.file_stamp == 0;
    struct usher_error err = {0};
    const json_t *result;
    enum job_state state;

    if (is_outdated)
        world->jobs.stop(world->self, &users_job);
    state = world->jobs.poll(world->self, &users_job, &result, &err);
    memory->is_running = state == JOB_RUNNING;
    if (memory->is_running || is_outdated)
        return;
    if (state != JOB_DONE) {
        note_failure(memory, iteration, result, &err);
        return;
    }
    memory->failed_last_time = false;
    message_clear(&memory->warning);
}

static void begin_pass(struct users_memory *memory, const struct iteration *iteration, const struct pass_inputs *inputs)
{
    const struct world *world = iteration->usher->world;
    struct usher_error err = {0};

    memory->inputs = *inputs;
    memory->again_at_ms = 0;
    memory->is_running = world->jobs.start(world->self, &users_job, (const char *const[]){NULL}, 0, &err);
    if (!memory->is_running)
        note_failure(memory, iteration, NULL, &err);
}

static void run_iteration(void *own, const struct iteration *iteration)
{
    struct users_memory *memory = own;
    const struct usher *usher = iteration->usher;
    /* A missing file is not an empty list: the kubelet mounts an empty directory until the Secret exists. */
    const struct pass_inputs inputs = {.file_stamp =
                                           is_responsible(iteration) ? text_file_stamp(usher->settings->users_file) : 0,
                                       .raft_term = iteration->own.raft_term,
                                       .auth_is_enabled = iteration_last_status(iteration)->auth_is_enabled,
                                       .has_only_our_voters = has_only_our_voters(memory, usher)};

    if (!inputs_equal(&inputs, &memory->inputs))
        memory->inputs = (struct pass_inputs){0};
    if (memory->is_running)
        follow_pass(memory, iteration);
    if (inputs.file_stamp == 0)
        message_clear(&memory->warning);
    if (inputs.file_stamp == 0 || memory->is_running)
        return;
    if (memory->inputs.file_stamp == 0 ||
        (memory->again_at_ms != 0 && iteration_now_ms(iteration) >= memory->again_at_ms))
        begin_pass(memory, iteration, &inputs);
}

static void report(const void *own, struct report *out)
{
    const struct users_memory *memory = own;

    out->users_warning = &memory->warning;
}

const struct sidecar_task task_users = {run_iteration, report, sizeof(struct users_memory)};
