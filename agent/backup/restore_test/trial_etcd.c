/* The temporary etcd of a restore test. It is the launcher's trial of a restore, which listens only on loopback. */
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "parts.h"
#include "usher/client/etcd/maintenance.h"
#include "usher/client/etcd/trial_client.h"
#include "usher/launcher/presence.h"
#include "usher/member/join/plan.h"
#include "usher/member/restore/rules/restore_objection.h"
#include "usher/member/restore/trial_report.h"
#include "usher/util/atomic_file.h"
#include "usher/volume/snapshot_file.h"

enum { CALL_MS = 60 * 1000 }; /* etcd counts millions of keys in seconds */

/* --- the launcher --- */
static bool is_absent(const char *directory, const char *name)
{
    char path[RESTORE_TEST_PATH_BYTES];

    snprintf(path, sizeof path, "%s/%s", directory, name);
    return access(path, F_OK) != 0 && errno == ENOENT;
}

static enum presence find_launcher(const struct settings *settings)
{
    char path[PLAN_PATH_BYTES];

    return presence_read(plan_dir_path(settings, PRESENCE_OF_LAUNCHER, path));
}

/* In a member's pod, the test would replace the start plan, and fill the data volume. */
bool trial_etcd_connect(struct restore_test *test, struct usher_error *err)
{
    const struct settings *settings = test->admin->settings;
    struct deadline by = deadline_in_ms(PRESENCE_WAIT_MS);
    char path[PLAN_PATH_BYTES];

    if (!is_absent(settings->plan_dir, "launch") || !is_absent(settings->data_dir, "member")) {
        restore_test_fail(test, REASON_RESTORE_TEST_IN_USE, err);
        usher_error_seen(err, "%s has a start plan, or %s has a member's data", settings->plan_dir, settings->data_dir);
        return usher_error_exit(err, USHER_EXIT_REFUSED);
    }
    if (!presence_announce(plan_dir_path(settings, PRESENCE_OF_TEST, path)))
        return usher_error_errno(err, errno, "cannot create %s", path);
    while (find_launcher(settings) == PRESENCE_UNKNOWN && !deadline_is_over(by))
        if (!restore_test_sleep(test, RESTORE_TEST_POLL_MS, err))
            return false;
    if (find_launcher(settings) == PRESENCE_RUNS)
        return true;
    usher_error_set(err, "no `etcd-usher-exec test-restore` runs with the plan directory %s", settings->plan_dir);
    return usher_error_next(err, "check the state and the log of the container etcd in this pod");
}

static bool request_trial(const struct restore_test *test, const char *id, struct usher_error *err)
{
    const struct settings *settings = test->admin->settings;
    const struct url_list *urls = &settings->join.peer_urls;
    struct plan *plan = calloc(1, sizeof *plan);
    struct snapshot_file file;
    bool is_written;

    if (plan == NULL)
        return usher_error_set(err, "out of memory");
    snapshot_file_read(test->fetched_path, &file);
    plan->state = PLAN_HOLD;
    plan->reason = reason_name(REASON_RESTORE_TRYING);
    plan->trial_snapshot = test->fetched_path;
    plan->revision_bump = restore_revision_bump(&file, 0, settings->restore_bump);
    plan->database_bytes = file.bytes;
    memcpy(plan->snapshot_version, file.version, sizeof plan->snapshot_version);
    snprintf(plan->token, sizeof plan->token, "restore-test-%s", id);
    for (size_t i = 0; i < urls->count; i++)
        text_append(plan->initial_cluster, sizeof plan->initial_cluster, ",", "%s=%s", settings->join.name,
                    urls->url[i]);
    is_written = plan_write(settings, plan, err);
    free(plan);
    return is_written;
}

static bool await_trial(struct restore_test *test, const char *id, struct trial_report *out, struct usher_error *err)
{
    const struct settings *settings = test->admin->settings;

    for (;;) {
        bool has_ended = find_launcher(settings) == PRESENCE_ENDED; /* first, because it reports and then exits */
        trial_report_read(settings, id, out);
        if (has_ended || out->state != RESTORE_TRIAL_UNKNOWN)
            break;
        if (!restore_test_sleep(test, RESTORE_TEST_POLL_MS, err))
            return false;
    }
    if (out->state == RESTORE_TRIAL_SERVED)
        return true;
    restore_test_fail(test, REASON_RESTORE_TEST_ETCD_FAILED, err);
    if (out->state == RESTORE_TRIAL_FAILED)
        return usher_error_seen(err, "%s", out->problem);
    if (out->state == RESTORE_TRIAL_UNISOLATED)
        return usher_error_seen(err, "the launcher's program is not etcd, and a script cannot be isolated");
    return usher_error_seen(err, "etcd's container was killed (check the memory limit)");
}

/* --- etcd --- */
static bool save_snapshot(const struct restore_test *test, struct trial_client *client, const char *url,
                          struct usher_error *err)
{
    const struct world *world = test->admin->world;
    const struct snapshot_limits limits = {test->admin->deadline, SNAPSHOT_SILENCE_MS, world->clock.is_stopping,
                                           world->self};
    struct atomic_file file = {.fd = -1, .directory = -1};
    const struct snapshot_sink sink = {&file, atomic_file_take};
    bool is_saved = atomic_file_begin(&file, test->scratch.copy, err) &&
                    etcd_client_snapshot(&client->etcd, url, &sink, &limits, err) && atomic_file_commit(&file, err);

    atomic_file_close(&file);
    return is_saved;
}

/* Leases expire in this etcd, so its newest revision may lack keys. */
static bool read_keys(const struct restore_test *test, struct trial_client *client, const char *url,
                      struct trial_keys *out, struct usher_error *err)
{
    uint64_t raised = test->revision + test->admin->settings->restore_bump;
    struct etcd_status status;

    if (!trial_client_check(client, url, deadline_in_ms(CALL_MS), &status, err))
        return false;
    out->revision = status.revision >= raised ? raised : test->revision;
    return trial_client_count_keys(client, url, out->revision, deadline_in_ms(CALL_MS), &out->count, err) &&
           save_snapshot(test, client, url, err);
}

bool trial_etcd_read(struct restore_test *test, struct trial_keys *out, struct usher_error *err)
{
    const struct world *world = test->admin->world;
    struct trial_client *client = NULL;
    struct trial_report report;
    char id[ID_TEXT_BYTES];
    bool is_read;

    id_to_hex(world->clock.random(world->self), id);
    admin_print(test->admin, "starting a temporary etcd on revision %" PRIu64 " of the backup", test->revision);
    if (!request_trial(test, id, err) || !await_trial(test, id, &report, err))
        return false;
    (void)unlink(test->fetched_path);
    is_read = trial_client_new(test->admin->settings, &client, err) && read_keys(test, client, report.url, out, err);
    trial_client_free(client);
    return is_read || restore_test_blame(test, REASON_RESTORE_TEST_ETCD_FAILED, err);
}
