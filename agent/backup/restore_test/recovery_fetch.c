/* Reads the backup with the job of --restore-from, so the test has a recovery's choice of history and memory limit. */
#include <errno.h>
#include <inttypes.h>
#include <sys/stat.h>
#include <time.h>

#include "backup/rules/restore_test_decision.h"
#include "parts.h"
#include "usher/backup/snapshot/snapshot_location.h"
#include "usher/util/json_fields.h"
#include "usher/volume/snapshot_file.h"

enum { LIST_MS = 60 * 1000, LISTINGS_PER_INTERVAL = 4, MIB = 1024 * 1024 };

static const struct job fetch_job = {.command = "fetch-snapshot", .inherits_input = true};

/* The store is opened each time, because temporary credentials may expire during the wait. */
static bool survey_location(const struct restore_test *test, struct timeline_survey *out, struct usher_error *err)
{
    const struct settings *settings = test->admin->settings;
    const struct store_limits limits = snapshot_limits(test->admin, deadline_in_ms(LIST_MS));
    struct timeline_request request = {.limits = &limits};
    bool is_listed;

    if (!store_open_argument(settings->snapshot_to, settings, &request.store, err))
        return false;
    store_set_own_cluster(request.store, test->cluster, &test->admin->usher.record);
    is_listed = timeline_survey(&request, out, err);
    store_close(request.store);
    return is_listed;
}

/* A backup that has stopped would restore perfectly. So a continuous one must reach the start of the test. A refusal
 * ends the wait, and the fetch reports it. */
static bool await_changes(struct restore_test *test, struct timeline_survey *out, struct usher_error *err)
{
    int64_t interval_ms = test->admin->settings->snapshot_changes_ms;
    struct deadline by = deadline_in_ms(restore_test_lag_limit_ms(interval_ms));

    for (bool is_first = true;; is_first = false) {
        if (!survey_location(test, out, err))
            return restore_test_blame(test, REASON_RESTORE_TEST_UNREADABLE, err);
        if (out->newest >= test->start_revision || out->refusal.text[0] != '\0' || deadline_is_over(by))
            return true;
        if (is_first)
            admin_print(test->admin, "waiting until the continuous backup has revision %" PRIu64, test->start_revision);
        if (!restore_test_sleep(test, interval_ms / LISTINGS_PER_INTERVAL, err))
            return false;
    }
}

/* The password may have changed since the snapshot. As in a recovery, the copy gets the current one. */
static bool start_fetch(const struct restore_test *test, struct usher_error *err)
{
    const struct world *world = test->admin->world;
    const struct settings *settings = test->admin->settings;
    char named[sizeof "--from-cluster=" + ID_TEXT_BYTES];
    const char *const arguments[] = {settings->snapshot_to, test->fetched_path, "--reset-root-password",
                                     cluster_id_is_known(settings->history.cluster) ? named : NULL, NULL};

    snprintf(named, sizeof named, "--from-cluster=%" PRIx64, settings->history.cluster.value);
    admin_print(test->admin, "reading the backup in %s", settings->snapshot_to);
    return world->jobs.start(world->self, &fetch_job, arguments, settings->timeout_ms, err);
}

static bool await_fetch(struct restore_test *test, struct fetched_backup *out, struct usher_error *err)
{
    const struct world *world = test->admin->world;
    const json_t *result = NULL;
    enum job_state state;

    while ((state = world->jobs.poll(world->self, &fetch_job, &result, err)) == JOB_RUNNING)
        if (!restore_test_sleep(test, RESTORE_TEST_POLL_MS, err))
            return false;
    if (state != JOB_DONE)
        return restore_test_blame(test, REASON_RESTORE_TEST_UNREADABLE, err);
    if (!json_read_id(result, "cluster", &out->cluster.value) || !json_read_count(result, "revision", &out->revision) ||
        out->revision == 0)
        return usher_error_set(err, "the process that read the backup did not report its revision");
    return true;
}

/* The test's own volume may be larger than a member's, which must hold the snapshot, the restored copy and the WAL. */
static bool check_space(struct restore_test *test, struct usher_error *err)
{
    unsigned volume_mib = test->admin->settings->member_volume_mib;
    struct stat file;
    uint64_t needed_mib;

    if (stat(test->fetched_path, &file) != 0)
        return usher_error_errno(err, errno, "cannot read the size of %s", test->fetched_path);
    needed_mib = restore_space_needed_bytes((uint64_t)file.st_size) / MIB + 1;
    if (volume_mib == 0 || needed_mib <= volume_mib)
        return true;
    restore_test_fail(test, REASON_RESTORE_TEST_NO_SPACE, err);
    return usher_error_seen(err, "it needs at least %" PRIu64 " MiB, and the volume has %u MiB", needed_mib,
                            volume_mib);
}

bool recovery_fetch(struct restore_test *test, struct usher_error *err)
{
    const struct settings *settings = test->admin->settings;
    struct fetched_backup backup = {.live_cluster = test->cluster,
                                    .live_revision = test->start_revision,
                                    .snapshot_every_ms = settings->snapshot_every_ms,
                                    .is_continuous = settings->snapshot_changes_ms > 0};
    struct timeline_survey survey = {0};
    enum reason objection;

    if (!await_changes(test, &survey, err))
        return false;
    backup.age_ms = ((int64_t)time(NULL) - survey.newest_s) * 1000;
    if (!start_fetch(test, err) || !await_fetch(test, &backup, err))
        return false;
    test->revision = backup.revision;
    objection = restore_test_object_to_backup(&backup);
    if (objection == REASON_UNKNOWN)
        return check_space(test, err);
    restore_test_fail(test, objection, err);
    return usher_error_seen(err,
                            "it restores revision %" PRIu64 " of cluster %" PRIx64 ". The live cluster is %" PRIx64
                            ", and had revision %" PRIu64 " when the test began",
                            backup.revision, backup.cluster.value, test->cluster.value, test->start_revision);
}
