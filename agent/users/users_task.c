/* Applies --users-file to etcd (docs/design.md, Application users). A pass handles one user in each iteration: first
 * the listed ones, then ours that are no longer listed. Between passes, this task sends nothing to etcd. */
#include <openssl/crypto.h>
#include <string.h>

#include "user_sync.h"
#include "users/rules/auth_decision.h"
#include "usher/member/tasks/task.h"
#include "usher/users/entry_points.h"
#include "usher/util/json_fields.h"
#include "usher/util/text_file.h"

enum { FILE_BYTES = 256 * 1024, STEP_MS = 5000, NEXT_STEP_MS = 50, RETRY_MS = 5000, RECHECK_MS = 60 * 1000 };

struct users_memory {
    /* What the last pass started from. A change starts another. */
    uint64_t file_stamp;
    uint64_t raft_term; /* another member may have led between two polls */
    enum tri auth_is_enabled;

    bool is_running, awaits_owner;
    size_t next;           /* the position of the next user in the file */
    int64_t again_at_ms;   /* of the next pass, after a problem; 0 = none */
    enum reason problem;   /* the first of this pass */
    struct message found;  /* describes it */
    bool failed_last_time; /* a call of the previous pass failed */
    struct message warning;
};

/* One agent of a StatefulSet is enough, and each pod receives a new file at another time. */
static bool is_responsible(const struct iteration *iteration)
{
    return iteration_is_serving_voter(iteration) && member_id_is_known(iteration->own.leader) &&
           (iteration_is_leader(iteration) || !set_record_has_id(&iteration->usher->record, iteration->own.leader));
}

/* Returns NULL with err set. jansson's error is not quoted, because it may contain a password. */
static json_t *read_file(const char *path, struct usher_error *err)
{
    struct bounded_text text = {.max_bytes = FILE_BYTES};
    json_t *file = NULL;

    usher_error_set(err, "%s is missing", path);
    if (text_file_read(path, FILE_BYTES, &text, err) == TEXT_FILE_READ) {
        const char *owner;
        file = json_loads(bounded_text_c(&text), JSON_REJECT_DUPLICATES, NULL);
        owner = json_get_text(file, "owner");
        if (owner == NULL || strlen(owner) >= NAME_BYTES || !json_is_object(json_object_get(file, "users"))) {
            usher_error_set(err, "%s is not a JSON object with `owner` and `users`", path);
            json_decref(file);
            file = NULL;
        }
    }
    if (text.data != NULL)
        OPENSSL_cleanse(text.data, text.length_bytes);
    bounded_text_done(&text);
    return file;
}

static const char *name_at(json_t *users, size_t position)
{
    void *entry = json_object_iter(users);

    for (size_t i = 0; i < position && entry != NULL; i++)
        entry = json_object_iter_next(users, entry);
    return entry != NULL ? json_object_iter_key(entry) : NULL;
}

/* A failure takes precedence over a refusal, because it is retried sooner. */
static void note_problem(struct users_memory *memory, enum reason reason, const char *name,
                         const struct usher_error *err)
{
    if (memory->problem == REASON_USERS_NOT_APPLIED ||
        (memory->problem != REASON_UNKNOWN && reason != REASON_USERS_NOT_APPLIED))
        return;
    memory->problem = reason;
    message_set_reason(&memory->found, reason);
    if (name[0] != '\0')
        message_seen(&memory->found, "the user %.100s%s", name, err != NULL ? ": " : "");
    if (err != NULL)
        message_seen(&memory->found, "%.400s", err->text);
}

/* Returns false if etcd's state is unknown afterwards. */
static bool apply_user(struct users_memory *memory, const struct user_sync *sync, const char *name)
{
    enum user_action action = USER_LEAVE;
    bool is_done = strlen(name) < NAME_BYTES && strchr(name, '/') == NULL
                       ? user_sync_apply(sync, name, &action)
                       : usher_error_set(sync->err, "the name is too long, or contains a slash");

    if (!is_done)
        note_problem(memory, REASON_USERS_NOT_APPLIED, name, sync->err);
    else if (action == USER_REFUSE_FOREIGN || action == USER_REFUSE_PASSWORD)
        note_problem(memory, action == USER_REFUSE_FOREIGN ? REASON_USER_NOT_OURS : REASON_USER_PASSWORD_DIFFERS, name,
                     NULL);
    memory->awaits_owner |= action == USER_AWAIT_OWNER && !sync->has_only_our_voters;
    return is_done;
}

/* Returns true if the pass goes on. */
static bool run_step(struct users_memory *memory, const struct usher *usher, bool has_only_our_voters)
{
    struct usher_error err = {0};
    json_t *file = read_file(usher->settings->users_file, &err), *users = json_object_get(file, "users");
    const struct user_sync sync = {
        usher, json_get_text(file, "owner"), users, has_only_our_voters, deadline_in_ms(STEP_MS), &err};
    const char *name = name_at(users, memory->next++);
    char unlisted[NAME_BYTES];
    bool goes_on = name != NULL;

    if (name != NULL)
        (void)apply_user(memory, &sync, name);
    else if (file != NULL && user_sync_find_unlisted(&sync, unlisted))
        goes_on = unlisted[0] != '\0' && apply_user(memory, &sync, unlisted);
    else
        note_problem(memory, REASON_USERS_NOT_APPLIED, "", &err);
    json_decref(file);
    return goes_on;
}

/* One failure is no cause for a warning: another agent may have made the same change first. */
static void end_pass(struct users_memory *memory, const struct iteration *iteration)
{
    bool has_failed = memory->problem == REASON_USERS_NOT_APPLIED;

    memory->is_running = false;
    if (memory->problem == REASON_UNKNOWN) {
        message_clear(&memory->warning);
    } else {
        memory->again_at_ms =
            iteration_now_ms(iteration) + (has_failed && !memory->failed_last_time ? RETRY_MS : RECHECK_MS);
        if ((!has_failed || memory->failed_last_time) && strcmp(memory->warning.text, memory->found.text) != 0) {
            memory->warning = memory->found;
            usher_warn(iteration->usher, memory->problem, "UserNotApplied", &memory->warning);
        }
    }
    memory->failed_last_time = has_failed;
}

static void run_iteration(void *own, const struct iteration *iteration)
{
    struct users_memory *memory = own;
    const struct usher *usher = iteration->usher;
    uint64_t file_stamp = text_file_stamp(usher->settings->users_file);
    enum tri auth_is_enabled;
    bool has_only_our_voters;

    /* A missing file is not an empty list: the kubelet mounts an empty directory until the Secret exists. */
    if (file_stamp == 0 || !is_responsible(iteration)) {
        message_clear(&memory->warning);
        memory->file_stamp = 0; /* another agent may apply an older file meanwhile */
        return;
    }
    auth_is_enabled = iteration_last_status(iteration)->auth_is_enabled;
    has_only_our_voters =
        auth_has_only_our_voters(&(struct auth_facts){.view = &usher->view, .record = &usher->record});
    if (file_stamp != memory->file_stamp || iteration->own.raft_term != memory->raft_term ||
        auth_is_enabled != memory->auth_is_enabled || (memory->awaits_owner && has_only_our_voters) ||
        (memory->again_at_ms != 0 && iteration_now_ms(iteration) >= memory->again_at_ms)) {
        memory->file_stamp = file_stamp;
        memory->raft_term = iteration->own.raft_term;
        memory->auth_is_enabled = auth_is_enabled;
        memory->is_running = true;
        memory->awaits_owner = false;
        memory->next = 0;
        memory->again_at_ms = 0;
        memory->problem = REASON_UNKNOWN;
    }
    if (!memory->is_running)
        return;
    if (run_step(memory, usher, has_only_our_voters))
        iteration_again_in(iteration, NEXT_STEP_MS);
    else
        end_pass(memory, iteration);
}

static void report(const void *own, struct report *out)
{
    const struct users_memory *memory = own;

    out->users_warning = &memory->warning;
}

const struct sidecar_task task_users = {run_iteration, report, sizeof(struct users_memory)};
