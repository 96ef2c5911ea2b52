/* The task that applies --users-file (agent/users/rules/README.md, Application users), against a model of etcd's users
 * and roles. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "fake_world.h"
#include "scratch.h"
#include "stubs/auth_store.h"
#include "usher/admin/admin.h"
#include "usher/users/entry_points.h"

#define OUR_ROLE "etcd-usher/ours/app"
#define OTHER_ROLE "etcd-usher/other/app"
#define APP "'app': {'password': 'secret', 'readWrite': ['/app/'], 'read': ['/shared/']}"

enum { RETRY_MS = 5000, RECHECK_MS = 60 * 1000 };

static struct fake_world fake;
static struct sidecar sidecar;
static struct auth_store etcd;

static struct {
    unsigned at_request; /* the one that gets no response, counted from 1; 0 = none */
    bool is_applied;     /* etcd handles that request */
    bool is_permanent;   /* no request gets a response */
    bool has_happened;
} timeout;
static bool revokes_concurrently; /* another agent revokes what this one has just granted */
static bool joins_at_role_list;   /* another site gets a voter, unnoticed by the sidecar */
static const char *guarded_key;   /* the user `app` must be able to write it after every request; NULL = none */

static void raw_request(void *self, const char *address, const char *path, const char *body, struct deadline deadline,
                        struct plain_response *out)
{
    bool times_out = timeout.is_permanent || (!timeout.has_happened && etcd.requests + 1 == timeout.at_request);

    (void)self, (void)deadline;
    assert_string_equal(address, fake.settings.local_endpoint);
    if (!times_out || timeout.is_applied)
        auth_store_request(&etcd, path, body, out);
    if (times_out) {
        timeout.has_happened = true;
        bounded_text_done(&out->text);
        auth_store_time_out(out);
    }
    if (revokes_concurrently && strcmp(path, "/v3/auth/role/revoke") == 0)
        json_array_clear(json_object_get(etcd.roles, OUR_ROLE));
    if (joins_at_role_list && strcmp(path, "/v3/auth/role/list") == 0)
        fake.record.slot_count = 2;
    if (guarded_key != NULL && auth_store_access(&etcd, "app", guarded_key) != KEY_ACCESS_READ_WRITE)
        fail_msg("after %s, the user cannot write %s", path, guarded_key);
}

/* The job runs to its end as soon as it is started, unless the test lets it hang. */
static bool (*start_fake_job)(void *, const struct job *, const char *const[], int64_t, struct usher_error *);
static bool job_hangs, has_record;

static void keep_result(void *self, const char *line)
{
    (void)self;
    snprintf(fake.job.result, sizeof fake.job.result, "%s", line);
}

static bool run_job(void *self, const struct job *job, const char *const arguments[], int64_t limit_ms,
                    struct usher_error *err)
{
    static struct admin_command admin;
    static struct usher_error failure;

    assert_true(start_fake_job(self, job, arguments, limit_ms, err));
    fake.job.state = JOB_RUNNING;
    fake.job.result[0] = '\0';
    if (job_hangs)
        return true;
    memset(&admin, 0, sizeof admin);
    admin_init(&admin, &fake.settings, &fake.world, has_record ? &fake.store : NULL);
    admin.print = keep_result;
    fake.job.state = admin_run(&admin, &admin_apply_users_ops, &failure) == USHER_EXIT_DONE ? JOB_DONE : JOB_FAILED;
    fake.job.error = failure.text;
    return true;
}

/* Replaces the file as the kubelet does, so that it has another inode. Apostrophes stand for quotation marks. */
static void write_file(const char *text)
{
    const char *temporary = scratch_path("%s.new", fake.settings.users_file);
    char json[1024];

    snprintf(json, sizeof json, "%s", text);
    for (char *at = strchr(json, '\''); at != NULL; at = strchr(at, '\''))
        *at = '"';
    scratch_write(temporary, json, strlen(json));
    assert_int_equal(rename(temporary, fake.settings.users_file), 0);
}

static void list_users(const char *entries)
{
    char text[1024];

    snprintf(text, sizeof text, "{'owner': 'ours', 'users': {%s}}", entries);
    write_file(text);
}

/* A new sidecar of the leader of three voters, and an etcd without users. */
static void begin(const char *folder)
{
    fake_world_init(&fake, folder, 3);
    fake.world.maintenance.raw_request = raw_request;
    start_fake_job = fake.world.jobs.start;
    fake.world.jobs.start = run_job;
    job_hangs = false;
    has_record = true;
    snprintf(fake.settings.users_file, PATH_BYTES, "%s/users.json", folder);
    fake_world_sidecar(&fake, &sidecar);
    auth_store_done(&etcd);
    auth_store_init(&etcd);
    memset(&timeout, 0, sizeof timeout);
    guarded_key = NULL;
    joins_at_role_list = revokes_concurrently = false;
}

static int set_up(void **state)
{
    if (scratch_make(state) != 0)
        return -1;
    begin(*state);
    return 0;
}

/* One iteration may start the job, and the next gets its result. Returns the number of requests that etcd handled. */
static unsigned run_pass(void)
{
    unsigned before = etcd.requests;

    fake_world_take(&sidecar, &task_users);
    fake_world_take(&sidecar, &task_users);
    return etcd.requests - before;
}

static unsigned run_pass_after(int64_t ms)
{
    fake.jumped_ms += ms;
    return run_pass();
}

/* The reason whose sentence starts the task's warning; REASON_UNKNOWN = there is no warning. */
static enum reason warning(void)
{
    static const enum reason reasons[] = {REASON_USER_NOT_OURS, REASON_USER_PASSWORD_DIFFERS, REASON_USERS_NOT_APPLIED,
                                          REASON_USER_NOT_LISTED, REASON_USER_PREFIX_WILDCARD};
    const char *text = sidecar.report.users_warning->text;

    for (size_t i = 0; i < sizeof reasons / sizeof reasons[0]; i++)
        if (strstr(text, reason_sentence(reasons[i])) == text)
            return reasons[i];
    assert_string_equal(text, "");
    return REASON_UNKNOWN;
}

static void assert_app_is_applied(void)
{
    assert_string_equal(auth_store_password(&etcd, "app"), "secret");
    assert_true(auth_store_has_role(&etcd, "app", OUR_ROLE));
    assert_int_equal(auth_store_access(&etcd, "app", "/app/key"), KEY_ACCESS_READ_WRITE);
    assert_int_equal(auth_store_access(&etcd, "app", "/shared/key"), KEY_ACCESS_READ);
    assert_int_equal(auth_store_access(&etcd, "app", "/app"), KEY_ACCESS_NONE);
    assert_int_equal(auth_store_access(&etcd, "app", "/app0"), KEY_ACCESS_NONE);
    assert_int_equal(warning(), REASON_UNKNOWN);
}

/* --- What a pass does --- */
static void a_listed_user_is_created(void **state)
{
    (void)state;
    list_users(APP);
    run_pass();
    assert_app_is_applied();
    assert_int_equal(fake.events, 1);
    assert_string_equal(fake.last_event, "UserApplied");
    assert_null(strstr(fake.last_event_text, "secret"));
}

static void an_existing_user_is_changed_only_if_it_is_ours(void **state)
{
    static const struct {
        const char *what, *password, *role;
        const char *password_after; /* "" = the user is deleted */
        enum reason warning;
        bool is_listed, gets_our_role;
    } rows[] = {
        {"ours, with an old password", "old", OUR_ROLE, "secret", REASON_UNKNOWN, true, true},
        {"an interrupted creation", "secret", NULL, "secret", REASON_UNKNOWN, true, true},
        {"another label, with our password", "secret", OTHER_ROLE, "secret", REASON_UNKNOWN, true, false},
        {"another label, with an old password", "old", OTHER_ROLE, "secret", REASON_UNKNOWN, true, false},
        {"no role, and another password", "old", NULL, "old", REASON_USER_NOT_OURS, true, false},
        {"an administrator's role", "secret", "manual", "secret", REASON_USER_NOT_OURS, true, false},
        {"the role root", "secret", "root", "secret", REASON_USER_NOT_OURS, true, false},
        {"unlisted, and ours", "old", OUR_ROLE, "", REASON_UNKNOWN, false, false},
        {"unlisted, with another label", "old", OTHER_ROLE, "old", REASON_USER_NOT_LISTED, false, false},
        {"unlisted, with an administrator's role", "old", "manual", "old", REASON_UNKNOWN, false, false},
    };

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        bool is_untouched =
            rows[i].password_after[0] != '\0' && (rows[i].warning != REASON_UNKNOWN || !rows[i].is_listed);

        begin(*state);
        auth_store_add_user(&etcd, "app", rows[i].password, rows[i].role);
        list_users(rows[i].is_listed ? APP : "");
        run_pass();
        if (strcmp(auth_store_password(&etcd, "app"), rows[i].password_after) != 0 || warning() != rows[i].warning ||
            auth_store_has_role(&etcd, "app", OUR_ROLE) != rows[i].gets_our_role ||
            (etcd.revision == 0) != is_untouched)
            fail_msg("%s", rows[i].what);
    }
}

static void an_unlisted_user_with_the_role_root_loses_only_our_role(void **state)
{
    (void)state;
    auth_store_add_user(&etcd, "app", "secret", "root");
    json_array_append_new(json_object_get(json_object_get(etcd.users, "app"), "roles"), json_string(OUR_ROLE));
    json_object_set_new(etcd.roles, OUR_ROLE, json_array());
    list_users("");
    run_pass();
    assert_true(auth_store_has_role(&etcd, "app", "root"));
    assert_null(json_object_get(etcd.roles, OUR_ROLE));
}

static void a_key_in_both_lists_stays_accessible_while_permissions_change(void **state)
{
    (void)state;
    list_users("'app': {'password': 'secret', 'readWrite': ['/', '/shared/']}");
    run_pass();
    guarded_key = "/app/key";
    list_users(APP);
    run_pass();
    assert_app_is_applied();
}

static void a_prefix_that_another_agent_revokes_meanwhile_is_granted_again(void **state)
{
    (void)state;
    list_users("'app': {'password': 'secret', 'readWrite': ['/']}");
    run_pass();
    revokes_concurrently = true;
    list_users(APP);
    run_pass();
    assert_app_is_applied();
}

static void the_event_says_how_to_end_open_watches(void **state)
{
    static const struct {
        const char *list, *event;
        bool ends_access;
    } rows[] = {
        {"'app': {'password': 'a', 'read': ['/a/']}", "created", false},
        {"'app': {'password': 'a', 'read': ['/a/', '/b/']}", "updated", false},
        {"'app': {'password': 'a', 'read': ['/b/']}", "revoked a prefix", true},
        {"'app': {'password': 'b', 'read': ['/b/']}", "changed the password", true},
        {"", "deleted", true},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        list_users(rows[i].list);
        run_pass();
        assert_non_null(strstr(fake.last_event_text, rows[i].event));
        assert_int_equal(strstr(fake.last_event_text, "kubectl rollout restart") != NULL, rows[i].ends_access);
    }
}

/* --- Ownership --- */
/* The third voter is ours, or belongs to another site. */
static void set_other_site(bool has_voter)
{
    fake.record.slot_count = sidecar.usher.record.slot_count = has_voter ? 2 : 3;
}

/* Replaces the cluster with one that has no users yet. */
static void restore(void)
{
    auth_store_done(&etcd);
    auth_store_init(&etcd);
    fake.record.cluster.value = ++fake.view.cluster.value;
    sidecar.iteration.own.raft_term++;
}

static bool exists(const char *name) { return auth_store_password(&etcd, name)[0] != '\0'; }

static void another_sites_user_is_taken_over_once_all_voters_are_ours(void **state)
{
    static const char *const roles[] = {OTHER_ROLE, OUR_ROLE};

    for (size_t i = 0; i < sizeof roles / sizeof roles[0]; i++) {
        begin(*state);
        fake.record.users.has_joined = true;
        set_other_site(true);
        auth_store_add_user(&etcd, "app", "secret", roles[i]);
        list_users(APP);
        run_pass();
        list_users("'app': {'password': 'new', 'read': ['/app/']}");
        run_pass();
        assert_int_equal(warning(), REASON_USER_PASSWORD_DIFFERS);
        assert_int_equal(etcd.revision, 0);

        set_other_site(false);
        run_pass();
        assert_string_equal(auth_store_password(&etcd, "app"), "new");
        assert_int_equal(auth_store_access(&etcd, "app", "/app/key"), KEY_ACCESS_READ);
        assert_true(auth_store_has_role(&etcd, "app", roles[i]) && json_object_size(etcd.roles) == 1);
    }
}

static void a_sole_manager_applies_its_list_to_any_backup(void **state)
{
    (void)state;
    list_users(APP);
    run_pass();
    restore();
    auth_store_add_user(&etcd, "app", "old", OTHER_ROLE);
    auth_store_add_user(&etcd, "never-listed", "old", "etcd-usher/other/never-listed");
    run_pass();
    assert_string_equal(auth_store_password(&etcd, "app"), "secret");
    assert_true(!exists("never-listed") && json_object_size(etcd.roles) == 1);
}

/* Both sites have the same label. */
static void beside_another_site_only_claimed_users_change(void **state)
{
    (void)state;
    set_other_site(true);
    auth_store_add_user(&etcd, "theirs", "theirs", "etcd-usher/ours/theirs");
    list_users("'app': {'password': 'old'}");
    run_pass();
    list_users(APP);
    run_pass();
    assert_app_is_applied();
    list_users("");
    run_pass();
    assert_true(!exists("app") && exists("theirs"));

    auth_store_add_user(&etcd, "app", "theirs", OUR_ROLE); /* the other site lists it now */
    list_users("");
    run_pass();
    assert_true(exists("app"));
    assert_int_equal(warning(), REASON_UNKNOWN);
}

static void a_restore_at_one_of_several_sites_spares_the_others(void **state)
{
    (void)state;
    list_users(APP ", 'removed': {'password': 'old'}");
    run_pass();
    list_users(APP);
    run_pass();
    set_other_site(true);
    run_pass();

    restore();
    set_other_site(false);
    auth_store_add_user(&etcd, "removed", "old", "etcd-usher/other/removed");
    auth_store_add_user(&etcd, "theirs", "theirs", "etcd-usher/ours/theirs");
    run_pass();
    run_pass_after(RECHECK_MS);
    assert_true(exists("app") && exists("theirs") && !exists("removed"));
    assert_int_equal(warning(), REASON_USER_NOT_LISTED);
    assert_non_null(strstr(fake.last_event_text, "the user theirs"));

    set_other_site(true);
    run_pass();
    assert_int_equal(warning(), REASON_UNKNOWN);
}

static void a_site_that_joins_during_a_pass_keeps_its_users(void **state)
{
    (void)state;
    list_users(APP);
    run_pass();
    auth_store_add_user(&etcd, "theirs", "theirs", "etcd-usher/other/theirs");
    joins_at_role_list = true;
    list_users(APP);
    run_pass();
    assert_true(exists("theirs"));
}

static void an_upgraded_site_claims_the_users_with_its_label(void **state)
{
    (void)state;
    set_other_site(true);
    auth_store_add_user(&etcd, "app", "secret", OUR_ROLE);
    list_users("'app': {'password': 'secret'}");
    run_pass();
    assert_int_equal(etcd.revision, 0);
    list_users("");
    run_pass();
    assert_false(exists("app"));
}

/* Until each member has refilled the record, some of our voters look like another site's. */
static void a_lost_record_only_postpones_a_deletion(void **state)
{
    (void)state;
    set_other_site(true);
    auth_store_add_user(&etcd, "app", "secret", OUR_ROLE);
    list_users("");
    run_pass();
    assert_true(exists("app"));
    set_other_site(false);
    run_pass();
    assert_false(exists("app"));
}

static void without_a_record_the_label_decides(void **state)
{
    (void)state;
    has_record = false;
    auth_store_add_user(&etcd, "app", "old", OUR_ROLE);
    auth_store_add_user(&etcd, "removed", "old", "etcd-usher/ours/removed");
    auth_store_add_user(&etcd, "theirs", "theirs", "etcd-usher/other/theirs");
    json_object_set_new(etcd.roles, "etcd-usher/ours/theirs", json_array());
    list_users(APP);
    run_pass();
    assert_app_is_applied();
    assert_true(exists("theirs") && !exists("removed") && json_object_size(etcd.roles) == 2);
}

static void nothing_changes_unless_the_record_can_be_used(void **state)
{
    bool *const faults[] = {&fake.record_is_unreadable, &fake.swap_fails};

    for (size_t i = 0; i < sizeof faults / sizeof faults[0]; i++) {
        begin(*state);
        *faults[i] = true;
        list_users(APP);
        run_pass();
        run_pass_after(RETRY_MS);
        assert_int_equal(etcd.revision, 0);
        assert_non_null(strstr(fake.last_event_text, "set record"));
        *faults[i] = false;
        run_pass_after(RECHECK_MS);
        assert_app_is_applied();
    }
}

static void a_password_is_corrected_once_authentication_is_enabled(void **state)
{
    (void)state;
    etcd.is_enabled = false;
    auth_store_add_user(&etcd, "app", "old", OUR_ROLE);
    list_users(APP);
    run_pass();
    assert_string_equal(auth_store_password(&etcd, "app"), "old");
    assert_int_equal(warning(), REASON_UNKNOWN);

    etcd.is_enabled = true;
    sidecar.report.status.auth_is_enabled = TRI_YES;
    run_pass();
    assert_app_is_applied();
}

/* --- When a pass runs --- */
/* Each change would invalidate all JWT tokens. */
static void only_a_new_file_or_term_starts_a_pass_and_that_changes_nothing(void **state)
{
    unsigned revision;

    (void)state;
    list_users(APP);
    run_pass();
    revision = etcd.revision;
    assert_int_equal(run_pass_after(RECHECK_MS), 0);
    sidecar.iteration.own.raft_term++;
    assert_int_not_equal(run_pass(), 0);
    list_users(APP);
    assert_int_not_equal(run_pass(), 0);
    assert_int_equal(etcd.revision, revision);
    assert_int_equal(fake.events, 1);
}

static void only_a_responsible_agent_sends_requests(void **state)
{
    static const struct {
        const char *what;
        uint64_t leader;
        enum membership membership;
        bool has_quorum, is_responsible;
    } rows[] = {
        {"the leader", 1, MEMBERSHIP_VOTER, true, true},
        {"a follower of one of our members", 2, MEMBERSHIP_VOTER, true, false},
        {"a follower of another site's member", 9, MEMBERSHIP_VOTER, true, true},
        {"a learner", 9, MEMBERSHIP_LEARNER, true, false},
        {"the leader is unknown", 0, MEMBERSHIP_VOTER, true, false},
        {"no quorum", 1, MEMBERSHIP_VOTER, false, false},
    };

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        begin(*state);
        list_users(APP);
        sidecar.iteration.own.leader.value = rows[i].leader;
        sidecar.iteration.own.has_quorum = rows[i].has_quorum;
        sidecar.iteration.membership = rows[i].membership;
        if ((run_pass() > 0) != rows[i].is_responsible)
            fail_msg("%s", rows[i].what);
    }
}

static void a_refusal_is_reported_once_and_checked_every_minute(void **state)
{
    (void)state;
    auth_store_add_user(&etcd, "app", "secret", "manual");
    list_users(APP);
    run_pass();
    assert_string_equal(fake.last_event, "UserNotApplied");
    assert_int_equal(run_pass_after(RECHECK_MS - 1), 0);
    assert_int_not_equal(run_pass_after(1), 0);
    assert_int_equal(fake.events, 1);

    json_object_del(etcd.users, "app");
    run_pass_after(RECHECK_MS);
    assert_app_is_applied();
}

/* --- The job --- */
static void begin_hanging_pass(const char *folder)
{
    begin(folder);
    job_hangs = true;
    list_users(APP);
    run_pass();
    assert_string_equal(fake.job.command_line, "apply-users");
    assert_int_equal(fake.job.stops, 0);
}

/* Two passes at once could undo each other's changes. */
static void a_new_file_stops_the_pass_and_waits_for_its_end(void **state)
{
    begin_hanging_pass(*state);
    list_users(APP);
    run_pass();
    assert_true(fake.job.stops > 0 && fake.job.starts == 1);

    job_hangs = false;
    fake.job.state = JOB_FAILED;
    fake.job.error = "the command was interrupted";
    run_pass();
    assert_app_is_applied();
}

static void a_pass_stops_if_another_agent_becomes_responsible(void **state)
{
    begin_hanging_pass(*state);
    sidecar.iteration.own.leader.value = 2;
    run_pass();
    assert_true(fake.job.stops > 0);
}

static void a_pass_restarts_if_another_site_gets_a_voter(void **state)
{
    begin_hanging_pass(*state);
    set_other_site(true);
    run_pass();
    assert_true(fake.job.stops > 0);
    fake.job.state = JOB_DONE;
    run_pass();
    assert_int_equal(fake.job.starts, 2);
}

static void a_job_that_keeps_crashing_is_reported(void **state)
{
    begin_hanging_pass(*state);
    fake.job.error = "it was killed by signal 11";
    for (int attempt = 0; attempt < 2; attempt++) {
        assert_int_equal(warning(), REASON_UNKNOWN);
        fake.job.state = JOB_FAILED;
        run_pass();
        run_pass_after(RETRY_MS);
    }
    assert_int_equal(warning(), REASON_USERS_NOT_APPLIED);
    assert_non_null(strstr(fake.last_event_text, "signal 11"));
}

/* --- Failures --- */
/* Returns false if the pass ended before the request. */
static bool recovers_from_timeout(const char *folder, unsigned at_request, bool is_applied)
{
    begin(folder);
    auth_store_add_user(&etcd, "former", "old", "etcd-usher/ours/former");
    timeout.at_request = at_request;
    timeout.is_applied = is_applied;
    list_users(APP);
    run_pass();
    assert_int_equal(warning(), REASON_UNKNOWN);
    run_pass_after(RETRY_MS);
    assert_app_is_applied();
    assert_int_equal(json_object_size(etcd.users), 1);
    assert_int_equal(json_object_size(etcd.roles), 1);
    return timeout.has_happened;
}

static void the_next_pass_repairs_a_timeout_at_any_request(void **state)
{
    unsigned request = 1;

    while (recovers_from_timeout(*state, request, false) && recovers_from_timeout(*state, request, true))
        request++;
    assert_true(request > 10);
}

static void the_second_failure_warns_and_slows_the_retries(void **state)
{
    (void)state;
    timeout.is_permanent = true;
    list_users(APP);
    run_pass();
    assert_int_equal(fake.events, 0);
    run_pass_after(RETRY_MS);
    assert_int_equal(warning(), REASON_USERS_NOT_APPLIED);
    assert_non_null(strstr(fake.last_event_text, "Timeout was reached"));

    timeout.is_permanent = false;
    assert_int_equal(run_pass_after(RECHECK_MS - 1), 0);
    run_pass_after(1);
    assert_app_is_applied();
}

static void a_missing_or_invalid_file_deletes_no_user(void **state)
{
    static const char *const files[] = {
        "",
        "{'owner': 'ours'}",
        "{'owner': 'ours', 'users': []}",
        "{'owner': 'ours', 'users': {}, 'users': {}}",
        "{'owner': 'ours', 'users': {'app': {'password': 'secret",
    };

    (void)state;
    auth_store_add_user(&etcd, "app", "secret", OUR_ROLE);
    assert_int_equal(run_pass(), 0);
    assert_int_equal(warning(), REASON_UNKNOWN);
    for (size_t i = 0; i < sizeof files / sizeof files[0]; i++) {
        write_file(files[i]);
        assert_int_equal(run_pass() + run_pass_after(RETRY_MS), 0);
        assert_int_equal(warning(), REASON_USERS_NOT_APPLIED);
        assert_null(strstr(sidecar.report.users_warning->text, "secret"));
    }
}

static void a_mistake_in_the_file_changes_nothing_and_is_named(void **state)
{
    static const struct {
        const char *file, *cause;
    } rows[] = {
        {"{'users': {'app': {'password': 'secret', 'readwrite': ['/app/']}}}", "the user app: the field `readwrite`"},
        {"{'users': {'app': {'password': 'secret', 'readWrite': '/app/'}}}", "`readWrite` is not a list"},
        {"{'users': {'app': {'password': 'secret', 'read': [1]}}}", "`read` is not a list"},
        {"{'users': {'app': {'password': 1234}}}", "`password` is not a string"},
        {"{'users': {'new': {'password': 'secret'}, 'app': 'secret'}}", "the user app: its entry"},
        {"{'users': {}, 'app': {'password': 'secret'}}", "the field `app`"},
        {"{'owner': 'ours', 'users': {}, 'app': {'password': 'secret'}}", "the field `app`"},
        {"{'users': {'new': {'password': 'secret', 'app': {'password': 'secret'}}}}", "the user new: the field `app`"},
        {"{'users': {'app': {'password': 'secret', 'prefixes': ['/app/']}}}", "the field `prefixes`"},
        {"{'users': {'app': {'password': 'secret', 'ReadWrite': '/app/'}}}", "the field `ReadWrite`"},
        {"{'users': {'app': {'password': 'secret', 'write': '/app/'}}}", "the field `write`"},
        {"{'users': {'app': {'password': 'secret', 'rw': '/app/'}}}", "the field `rw`"},
        {"{'users': {'app': {'password': 'secret', 'may': {'readWrite': ['/app/']}}}}", "the field `may`"},
        {"{'owner': 'ours', 'users': {}, 'more': {'app': {'password': 'secret'}}}", "the field `more`"},
        {"{'users': {}, 'ownr': 'ours'}", "the field `ownr`"},
        {"{'users': {}, 'owner': 1}", "`owner`"},
        {"{'users': {\n'app': {'password': secret}}}", "line 2"},
    };

    (void)state;
    list_users(APP);
    run_pass();
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        write_file(rows[i].file);
        assert_int_equal(run_pass() + run_pass_after(RETRY_MS), 0);
        if (strstr(fake.last_event_text, rows[i].cause) == NULL || strstr(fake.last_event_text, "secret") != NULL)
            fail_msg("%s: %s", rows[i].cause, fake.last_event_text);
    }
}

static void a_field_that_cannot_grant_access_is_ignored(void **state)
{
    (void)state;
    write_file("{'version': 2, 'owner': 'ours', 'users': {'app': {'comment': 'the shop', 'labels': {'team': 'a'}, "
               "'password': 'secret', 'readWrite': ['/app/'], 'read': ['/shared/']}}}");
    run_pass();
    assert_app_is_applied();
}

static void the_owner_is_optional_and_a_list_may_be_null(void **state)
{
    (void)state;
    write_file("\xef\xbb\xbf{'users':\r\n{'app': {'name': 'app', 'password': 'p', 'read': null, 'readWrite': ['/']}}}");
    run_pass();
    assert_true(auth_store_has_role(&etcd, "app", "etcd-usher/default/app"));
}

static void a_wildcard_is_applied_literally_and_reported(void **state)
{
    (void)state;
    list_users("'app': {'password': 'secret', 'readWrite': ['/other/'], 'read': ['/app/*']}");
    run_pass();
    assert_int_equal(auth_store_access(&etcd, "app", "/other/key"), KEY_ACCESS_READ_WRITE);
    assert_int_equal(auth_store_access(&etcd, "app", "/app/*"), KEY_ACCESS_READ);
    assert_int_equal(warning(), REASON_USER_PREFIX_WILDCARD);
    assert_non_null(strstr(fake.last_event_text, "the user app: /app/*"));
    assert_int_equal(run_pass_after(RECHECK_MS), 0);
}

static void an_invalid_entry_does_not_block_the_next_user(void **state)
{
    static const char *const lists[] = {
        "'bad/name': {'password': 'p'}, " APP,
        "'bad': {'read': ['/']}, " APP,
        "'bad': {'password': ''}, " APP,
        "'bad': {'password': 'p', 'read': ['']}, " APP,
    };

    for (size_t i = 0; i < sizeof lists / sizeof lists[0]; i++) {
        begin(*state);
        list_users(lists[i]);
        run_pass();
        run_pass_after(RETRY_MS);
        assert_int_equal(warning(), REASON_USERS_NOT_APPLIED);
        assert_non_null(strstr(fake.last_event_text, "the user bad"));
        assert_int_equal(json_object_size(etcd.users), 1);
        assert_int_equal(auth_store_access(&etcd, "app", "/app/key"), KEY_ACCESS_READ_WRITE);
    }
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, scratch_remove)
    static const struct CMUnitTest tests[] = {
        TEST(a_listed_user_is_created),
        TEST(an_existing_user_is_changed_only_if_it_is_ours),
        TEST(an_unlisted_user_with_the_role_root_loses_only_our_role),
        TEST(a_key_in_both_lists_stays_accessible_while_permissions_change),
        TEST(a_prefix_that_another_agent_revokes_meanwhile_is_granted_again),
        TEST(the_event_says_how_to_end_open_watches),
        TEST(another_sites_user_is_taken_over_once_all_voters_are_ours),
        TEST(a_sole_manager_applies_its_list_to_any_backup),
        TEST(beside_another_site_only_claimed_users_change),
        TEST(a_restore_at_one_of_several_sites_spares_the_others),
        TEST(a_site_that_joins_during_a_pass_keeps_its_users),
        TEST(an_upgraded_site_claims_the_users_with_its_label),
        TEST(a_lost_record_only_postpones_a_deletion),
        TEST(without_a_record_the_label_decides),
        TEST(nothing_changes_unless_the_record_can_be_used),
        TEST(a_password_is_corrected_once_authentication_is_enabled),
        TEST(only_a_new_file_or_term_starts_a_pass_and_that_changes_nothing),
        TEST(only_a_responsible_agent_sends_requests),
        TEST(a_refusal_is_reported_once_and_checked_every_minute),
        TEST(a_new_file_stops_the_pass_and_waits_for_its_end),
        TEST(a_pass_stops_if_another_agent_becomes_responsible),
        TEST(a_pass_restarts_if_another_site_gets_a_voter),
        TEST(a_job_that_keeps_crashing_is_reported),
        TEST(the_next_pass_repairs_a_timeout_at_any_request),
        TEST(the_second_failure_warns_and_slows_the_retries),
        TEST(a_missing_or_invalid_file_deletes_no_user),
        TEST(a_mistake_in_the_file_changes_nothing_and_is_named),
        TEST(a_field_that_cannot_grant_access_is_ignored),
        TEST(the_owner_is_optional_and_a_list_may_be_null),
        TEST(a_wildcard_is_applied_literally_and_reported),
        TEST(an_invalid_entry_does_not_block_the_next_user),
    };
    return cmocka_run_group_tests_name("sidecar_users", tests, NULL, NULL);
}
