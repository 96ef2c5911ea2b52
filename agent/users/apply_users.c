/* `etcd-usher apply-users`: the job that makes one pass over --users-file. It handles first the listed users, then ours
 * that are no longer listed. A stop signal ends it between two users. */
#include <openssl/crypto.h>
#include <stdio.h>
#include <string.h>

#include "apply_users.h"
#include "user_sync.h"
#include "usher/admin/admin.h"
#include "usher/users/entry_points.h"
#include "usher/util/json_fields.h"
#include "usher/util/text_file.h"

enum { FILE_BYTES = 256 * 1024 };

struct pass {
    bool awaits_owner;
    enum reason problem;  /* the first of this pass */
    struct message found; /* describes it */
};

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

/* A failure takes precedence over a refusal, because it is retried sooner. */
static void note_problem(struct pass *pass, enum reason reason, const char *name, const struct usher_error *err)
{
    if (pass->problem == REASON_USERS_NOT_APPLIED ||
        (pass->problem != REASON_UNKNOWN && reason != REASON_USERS_NOT_APPLIED))
        return;
    pass->problem = reason;
    message_set_reason(&pass->found, reason);
    if (name[0] != '\0')
        message_seen(&pass->found, "the user %.100s%s", name, err != NULL ? ": " : "");
    if (err != NULL)
        message_seen(&pass->found, "%.400s", err->text);
}

/* Returns false if etcd's state is unknown afterwards. */
static bool apply_user(struct pass *pass, const struct user_sync *sync, const char *name)
{
    enum user_action action = USER_LEAVE;
    bool is_done = strlen(name) < NAME_BYTES && strchr(name, '/') == NULL
                       ? user_sync_apply(sync, name, &action)
                       : usher_error_set(sync->err, "the name is too long, or contains a slash");

    if (!is_done)
        note_problem(pass, REASON_USERS_NOT_APPLIED, name, sync->err);
    else if (action == USER_REFUSE_FOREIGN || action == USER_REFUSE_PASSWORD)
        note_problem(pass, action == USER_REFUSE_FOREIGN ? REASON_USER_NOT_OURS : REASON_USER_PASSWORD_DIFFERS, name,
                     NULL);
    pass->awaits_owner |= action == USER_AWAIT_OWNER && !sync->has_only_our_voters;
    return is_done;
}

static bool begin_step(const struct admin_command *admin, struct user_sync *sync)
{
    fputs(JOB_PROGRESS_PREFIX "waiting for etcd's authentication requests\n", stderr);
    sync->deadline = deadline_in_ms(APPLY_USER_MS);
    return !admin_is_interrupted(admin);
}

static void apply_listed(struct pass *pass, const struct admin_command *admin, struct user_sync *sync, json_t *users)
{
    for (void *entry = json_object_iter(users); entry != NULL && begin_step(admin, sync);
         entry = json_object_iter_next(users, entry))
        (void)apply_user(pass, sync, json_object_iter_key(entry));
}

static void delete_unlisted(struct pass *pass, const struct admin_command *admin, struct user_sync *sync)
{
    char name[NAME_BYTES];

    while (begin_step(admin, sync)) {
        if (!user_sync_find_unlisted(sync, name)) {
            note_problem(pass, REASON_USERS_NOT_APPLIED, "", sync->err);
            return;
        }
        if (name[0] == '\0' || !apply_user(pass, sync, name))
            return;
    }
}

static void run_pass(struct pass *pass, const struct admin_command *admin)
{
    struct usher_error err = {0};
    json_t *file = read_file(admin->settings->users_file, &err), *users = json_object_get(file, "users");
    struct user_sync sync = {.usher = &admin->usher,
                             .owner = json_get_text(file, "owner"),
                             .users = users,
                             .has_only_our_voters = admin->settings->operand_count > 0,
                             .err = &err};

    if (file == NULL) {
        note_problem(pass, REASON_USERS_NOT_APPLIED, "", &err);
        return;
    }
    apply_listed(pass, admin, &sync, users);
    delete_unlisted(pass, admin, &sync);
    json_decref(file);
    if (admin_is_interrupted(admin)) {
        usher_error_set(&err, "the command was interrupted");
        note_problem(pass, REASON_USERS_NOT_APPLIED, "", &err);
    }
}

static enum usher_exit run(struct admin_command *admin, struct usher_error *err)
{
    const struct settings *settings = admin->settings;
    struct pass pass = {0};

    if (settings->users_file[0] == '\0' ||
        (settings->operand_count > 0 && strcmp(settings->operands[0], APPLY_USERS_TAKE_OVER) != 0)) {
        usher_error_set(err, "expected --users-file, and no argument except " APPLY_USERS_TAKE_OVER);
        return USHER_EXIT_USAGE;
    }
    run_pass(&pass, admin);
    admin_print_job_result(admin, json_pack("{s:s?, s:b}", "problem",
                                            pass.problem != REASON_UNKNOWN ? reason_name(pass.problem) : NULL,
                                            "awaits_owner", pass.awaits_owner));
    if (pass.problem == REASON_UNKNOWN)
        return USHER_EXIT_DONE;
    usher_error_message(err, &pass.found);
    return pass.problem == REASON_USERS_NOT_APPLIED ? USHER_EXIT_FAILED : USHER_EXIT_REFUSED;
}

const struct admin_ops admin_apply_users_ops = {.run = run};
