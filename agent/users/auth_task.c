/* The agent has credentials (--user), but etcd's authentication is disabled: enables it (--enable-auth), or warns. That
 * setting is part of the data, so restoring a snapshot from before `auth enable` opens the cluster to every client. */
#include "users/rules/auth_decision.h"
#include "usher/member/join/apply.h"
#include "usher/member/tasks/task.h"
#include "usher/users/entry_points.h"

enum { CHECK_EVERY_MS = 60 * 1000, CHECK_SOON_MS = 5000, CALL_MS = 1000, ENABLE_LIMIT_MS = 60 * 1000 };

/* etcd hashes the password with bcrypt, which can take seconds. */
static const struct job enable_job = {.command = "enable-auth"};

struct auth_memory {
    int64_t check_at_ms;
    bool is_enabling;        /* the job runs */
    enum tri is_enabled;     /* the last known state */
    enum auth_action action; /* the one that `warning` explains */
    struct message warning;
};

static enum tri check(const struct usher *usher)
{
    return usher->world->maintenance.auth_is_enabled(usher->world->self, usher->settings->local_endpoint,
                                                     usher_deadline(usher, CALL_MS));
}

/* A newer set record may end a wait, or show that there is one. */
static enum auth_action decide(const struct iteration *iteration, const struct auth_facts *facts)
{
    enum auth_action action = auth_decide(facts);

    if (action == AUTH_NOTHING || action == AUTH_WARN || iteration->usher->record_store.read == NULL)
        return action;
    return iteration_read_record(iteration) ? auth_decide(facts) : action;
}

/* The record that is read here may have the next request, so it is judged again. */
static void end_wait(const struct iteration *iteration, const struct auth_facts *facts)
{
    struct usher_error err = {0};

    if (iteration_read_record(iteration) && auth_wait_is_over(facts) &&
        !apply_record_sites_joined(iteration->usher, &err))
        log_failure(LOG_LEVEL_DEBUG, &err, "cannot update the set record, will retry");
}

static void warn(struct auth_memory *memory, const struct usher *usher, const struct usher_error *problem)
{
    struct message *warning = &memory->warning;

    message_set(warning, "%s", reason_sentence(REASON_AUTH_DISABLED));
    message_seen(warning, "--user is %.100s", usher->settings->tls.user);
    if (memory->action == AUTH_WARN) {
        message_next(warning, "%s", reason_remedy(REASON_AUTH_DISABLED));
    } else if (memory->action == AUTH_AWAIT_SITES) {
        message_seen(warning, "; --enable-auth waits for the other sites to join the restored cluster, which they "
                              "could not do without credentials");
        message_next(warning, "run `kubectl usher restore --join` at each other site. If those sites have credentials "
                              "or will not return, run `etcd-usher enable-auth` in this pod");
    } else {
        message_seen(warning, "; --enable-auth has not succeeded, and is retried: %.300s",
                     memory->action == AUTH_POSTPONE ? "not all voters are known to belong to this StatefulSet"
                                                     : problem->text);
        message_next(warning, "%s",
                     memory->action == AUTH_POSTPONE
                         ? "wait until the other sites have left. Or give their agents and clients credentials, then "
                           "run `etcd-usher enable-auth` in this pod (docs/security.md)"
                         : "correct that cause; the agent keeps retrying (docs/security.md)");
    }
    usher_warn(usher, REASON_AUTH_DISABLED, "AuthDisabled", warning);
}

static void note_state(struct auth_memory *memory, const struct iteration *iteration, enum auth_action action,
                       enum tri is_enabled, const struct usher_error *problem)
{
    memory->check_at_ms = iteration_now_ms(iteration) + (is_enabled == TRI_YES ? CHECK_EVERY_MS : CHECK_SOON_MS);
    if (is_enabled == TRI_UNKNOWN || (is_enabled == memory->is_enabled && action == memory->action))
        return;
    memory->action = action;
    if (is_enabled == TRI_NO) {
        warn(memory, iteration->usher, problem);
    } else if (memory->is_enabled == TRI_NO) {
        message_clear(&memory->warning);
        log_info("etcd's authentication is now enabled");
    }
    memory->is_enabled = is_enabled;
}

/* Another member may do the same concurrently, so a failure counts only if authentication is still disabled. */
static void follow_enabling(struct auth_memory *memory, const struct iteration *iteration)
{
    const struct usher *usher = iteration->usher;
    struct usher_error problem = {0};
    const struct json_t *unused;
    enum job_state state = usher->world->jobs.poll(usher->world->self, &enable_job, &unused, &problem);

    if (state == JOB_RUNNING)
        return;
    memory->is_enabling = false;
    if (state == JOB_DONE) {
        log_info("enabled etcd's authentication; the user %s has the root role", usher->settings->tls.user);
        usher_event_text(usher, false, "AuthEnabled", "etcd's authentication was enabled");
    }
    note_state(memory, iteration, AUTH_ENABLE, state == JOB_DONE ? TRI_YES : check(usher), &problem);
}

static void check_and_act(struct auth_memory *memory, const struct iteration *iteration, struct auth_facts *facts)
{
    const struct world *world = iteration->usher->world;
    struct usher_error problem = {0};
    enum auth_action action;

    facts->is_enabled = check(iteration->usher);
    if (auth_wait_is_over(facts))
        end_wait(iteration, facts);
    action = decide(iteration, facts);
    memory->is_enabling =
        action == AUTH_ENABLE &&
        world->jobs.start(world->self, &enable_job, (const char *const[]){NULL}, ENABLE_LIMIT_MS, &problem);
    if (!memory->is_enabling)
        note_state(memory, iteration, action, facts->is_enabled, &problem);
}

static void run_iteration(void *own, const struct iteration *iteration)
{
    struct auth_memory *memory = own;
    const struct usher *usher = iteration->usher;
    struct auth_facts facts = {
        .has_credentials = usher->settings->tls.user[0] != '\0',
        .may_enable = usher->settings->enables_auth,
        .is_voter = iteration->membership == MEMBERSHIP_VOTER,
        .has_quorum = iteration->own.has_quorum,
        .has_seen_other_site = usher->has_seen_other_site,
        .view = &usher->view,
        .record = &usher->record,
    };

    if (memory->is_enabling)
        follow_enabling(memory, iteration);
    else if (auth_is_monitored(&facts) && iteration_now_ms(iteration) >= memory->check_at_ms)
        check_and_act(memory, iteration, &facts);
}

static void report(const void *own, struct report *out)
{
    const struct auth_memory *memory = own;

    out->status.auth_is_enabled = memory->is_enabled;
    out->auth_warning = &memory->warning;
}

const struct sidecar_task task_auth = {run_iteration, report, sizeof(struct auth_memory)};
