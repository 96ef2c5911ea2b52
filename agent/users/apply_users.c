/* `etcd-usher apply-users`: the job that makes one pass over --users-file. It handles first the listed users, then ours
 * that are no longer listed. A stop signal ends it between two users. */
#include <stdio.h>
#include <string.h>

#include "apply_users.h"
#include "user_sync.h"
#include "usher/admin/admin.h"
#include "usher/users/entry_points.h"

struct pass {
    const struct admin_command *admin;
    struct users_file file;
    struct ownership_state ownership;
    struct user_sync sync;
    struct usher_error err;
    struct unclaimed_users left;
    enum reason problem;  /* the first of the highest rank */
    struct message found; /* describes it */
};

/* A failure ranks highest, because it is retried soonest. A wildcard is not checked again, so it must hide nothing. */
static int rank_of(enum reason problem)
{
    if (problem == REASON_UNKNOWN)
        return 0;
    if (problem == REASON_USER_PREFIX_WILDCARD)
        return 1;
    return problem == REASON_USERS_NOT_APPLIED ? 3 : 2;
}

/* `name` and `detail` may be empty. */
static void note_problem(struct pass *pass, enum reason reason, const char *name, const char *detail)
{
    if (rank_of(reason) <= rank_of(pass->problem))
        return;
    pass->problem = reason;
    message_set_reason(&pass->found, reason);
    if (name[0] != '\0')
        message_seen(&pass->found, "the user %.100s%s", name, detail[0] != '\0' ? ": " : "");
    message_seen(&pass->found, "%.400s", detail);
}

static void note_failure(struct pass *pass, const char *name)
{
    note_problem(pass, REASON_USERS_NOT_APPLIED, name, pass->err.text);
}

static bool begin_step(struct pass *pass)
{
    fputs(JOB_PROGRESS_PREFIX "waiting for etcd's authentication requests\n", stderr);
    pass->sync.deadline = deadline_in_ms(APPLY_USER_MS);
    if (!admin_is_interrupted(pass->admin))
        return true;
    note_problem(pass, REASON_USERS_NOT_APPLIED, "", "the command was interrupted");
    return false;
}

static bool observe(struct pass *pass)
{
    if (!begin_step(pass))
        return false;
    if (ownership_observe(&pass->ownership, &pass->err) &&
        ownership_accept_file(&pass->ownership, &pass->file, &pass->err))
        return true;
    note_failure(pass, "");
    return false;
}

static void apply_user(struct pass *pass, const char *name)
{
    const char *wildcard = users_file_find_wildcard(&pass->file, name);
    enum user_action action = USER_LEAVE;

    if (!user_sync_apply(&pass->sync, name, &action))
        note_failure(pass, name);
    else if (action == USER_REFUSE_FOREIGN)
        note_problem(pass, REASON_USER_NOT_OURS, name, "");
    else if (action == USER_REFUSE_PASSWORD)
        note_problem(pass, REASON_USER_PASSWORD_DIFFERS, name, "");
    else if (wildcard != NULL)
        note_problem(pass, REASON_USER_PREFIX_WILDCARD, name, wildcard);
    /* The user has no claim yet, so only a first pass could delete it later. */
    pass->left.has_postponed |=
        action == USER_REFUSE_PASSWORD && pass->ownership.site.is_first_pass && !pass->ownership.site.has_joined;
}

static void apply_listed(struct pass *pass)
{
    json_t *users = pass->file.users;

    for (void *at = json_object_iter(users); at != NULL && begin_step(pass); at = json_object_iter_next(users, at))
        apply_user(pass, json_object_iter_key(at));
}

static void remove_role(struct pass *pass, const char *role)
{
    enum user_action action;

    if (!user_sync_remove(&pass->sync, role, &action)) {
        note_failure(pass, user_sync_user_of_role(role));
    } else if (action == USER_POSTPONE) {
        pass->left.has_postponed = true;
    } else if (action == USER_REFUSE_DELETE) {
        pass->left.has_refused = true;
        note_problem(pass, REASON_USER_NOT_LISTED, user_sync_user_of_role(role), "");
    }
}

/* A site that has just joined may have created one of these roles, so the members are read again after them. */
static void remove_unlisted(struct pass *pass)
{
    json_t *roles = user_sync_list_unlisted(&pass->sync);

    if (roles == NULL)
        note_failure(pass, "");
    if (json_array_size(roles) > 0 && observe(pass))
        for (size_t i = 0; i < json_array_size(roles) && begin_step(pass); i++)
            remove_role(pass, json_string_value(json_array_get(roles, i)));
    json_decref(roles);
}

static void warn_of_ignored_field(const char *field)
{
    if (field != NULL)
        fprintf(stderr, JOB_WARNING_PREFIX "--users-file: the field `%.*s` is unknown, and is ignored\n",
                (int)strcspn(field, "\r\n"), field);
}

static void run_pass(struct pass *pass)
{
    warn_of_ignored_field(pass->file.ignored_field);
    if (!observe(pass))
        return;
    apply_listed(pass);
    if (begin_step(pass))
        remove_unlisted(pass);
    if (pass->problem != REASON_USERS_NOT_APPLIED &&
        !ownership_finish(&pass->ownership, &pass->file, pass->left, &pass->err))
        note_failure(pass, "");
}

static enum usher_exit run(struct admin_command *admin, struct usher_error *err)
{
    struct pass pass = {.admin = admin, .ownership.usher = &admin->usher};

    if (admin->settings->users_file[0] == '\0') {
        usher_error_set(err, "expected --users-file");
        return USHER_EXIT_USAGE;
    }
    pass.sync =
        (struct user_sync){.usher = &admin->usher, .file = &pass.file, .ownership = &pass.ownership, .err = &pass.err};
    if (users_file_read(admin->settings->users_file, &pass.file, &pass.err))
        run_pass(&pass);
    else
        note_failure(&pass, "");
    json_decref(pass.file.root);
    admin_print_job_result(
        admin, json_pack("{s:s?}", "problem", pass.problem != REASON_UNKNOWN ? reason_name(pass.problem) : NULL));
    if (pass.problem == REASON_UNKNOWN)
        return USHER_EXIT_DONE;
    usher_error_message(err, &pass.found);
    return pass.problem == REASON_USERS_NOT_APPLIED ? USHER_EXIT_FAILED : USHER_EXIT_REFUSED;
}

const struct admin_ops admin_apply_users_ops = {.run = run};
