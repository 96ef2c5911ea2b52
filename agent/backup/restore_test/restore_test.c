/* `etcd-usher test-restore`: restores the backup into a temporary etcd, and compares that with the live cluster
 * (agent/backup/rules/README.md, The restore test). */
#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

#include "key_digests.h"
#include "parts.h"
#include "usher/backup/entry_points.h"
#include "usher/backup/rules/snapshot_decision.h"
#include "usher/util/footprint.h"
#include "usher/util/json_fields.h"

enum { LIVE_ATTEMPTS = 3 }; /* a rolling restart may interrupt a member's snapshot */

static bool fold_copy(const struct restore_test *test, uint64_t revision, struct usher_error *err)
{
    const struct fold_request request = {.base_path = test->scratch.copy,
                                         .revision = revision,
                                         .out_path = test->scratch.copy,
                                         .cancel = {test->admin, restore_test_is_over}};

    return snapshot_fold(&request, err);
}

/* --- the live cluster --- */
static struct admin_decision choose_member(struct admin_command *admin, void *self)
{
    (void)self;
    return snapshot_decide(&admin->facts, &(struct snapshot_request){0});
}

/* Returns the address of a caught-up voter, which is valid until the next poll. NULL sets err. */
static const char *await_member(const struct restore_test *test, struct usher_error *err)
{
    struct admin_command *admin = test->admin;
    struct deadline by = deadline_earlier(admin->deadline, deadline_in_ms(ADMIN_PROGRESS_TIMEOUT_MS));
    struct admin_decision decision = admin_await(admin, choose_member, NULL, by);
    const char *address = decision.action == ADMIN_READ ? usher_address_of(&admin->usher, decision.target) : NULL;

    if (address == NULL)
        (void)admin_explain(admin, &decision, err);
    return address;
}

static bool find_cluster(struct restore_test *test, struct usher_error *err)
{
    if (await_member(test, err) == NULL)
        return restore_test_blame(test, REASON_RESTORE_TEST_NO_CLUSTER, err);
    test->cluster = test->admin->facts.cluster;
    test->start_revision = cluster_view_revision(&test->admin->usher.view, test->cluster);
    return test->start_revision > 0 || restore_test_fail(test, REASON_RESTORE_TEST_NO_CLUSTER, err);
}

static bool copy_member(const struct restore_test *test, const char *address, struct usher_error *err)
{
    const struct admin_command *admin = test->admin;
    struct atomic_file file = {.fd = -1, .directory = -1};
    const struct snapshot_sink sink = {&file, atomic_file_take};
    bool is_copied;

    admin_print(admin, "reading the live cluster from %s", address);
    is_copied = atomic_file_begin(&file, test->scratch.copy, err) &&
                admin->world->maintenance.snapshot(admin->world->self, address, &sink, admin->deadline, err) &&
                atomic_file_commit(&file, err);
    atomic_file_close(&file);
    return is_copied;
}

static bool copy_cluster(struct restore_test *test, struct snapshot_history *out, struct usher_error *err)
{
    for (unsigned attempt = 0; attempt < LIVE_ATTEMPTS; attempt++) {
        const char *address = await_member(test, err);
        if (address == NULL)
            break;
        if (copy_member(test, address, err) && snapshot_history_read(test->scratch.copy, out, err))
            return true;
    }
    return restore_test_blame(test, REASON_RESTORE_TEST_NO_CLUSTER, err);
}

/* This precedes the slower start of etcd, because the cluster may compact the revision at any time. */
static bool read_live_keys(struct restore_test *test, struct key_digests *digests, struct usher_error *err)
{
    struct snapshot_history live = {0};

    if (!copy_cluster(test, &live, err))
        return false;
    if (live.revision < test->revision) {
        restore_test_fail(test, REASON_RESTORE_TEST_DIFFERS, err);
        return usher_error_seen(err, "the backup has revision %" PRIu64 ", and the cluster only %" PRIu64,
                                test->revision, live.revision);
    }
    digests->result.is_compacted = live.compacted > test->revision;
    if (!fold_copy(test, digests->result.is_compacted ? live.compacted : test->revision, err) ||
        !key_digests_save_live(digests, test->scratch.copy, test->revision, err))
        return restore_test_blame(test, REASON_RESTORE_TEST_NO_CLUSTER, err);
    (void)unlink(test->scratch.copy);
    return true;
}

/* --- the result --- */
static bool read_restored_keys(struct restore_test *test, struct key_digests *digests, struct usher_error *err)
{
    struct trial_keys served;

    if (!trial_etcd_read(test, &served, err))
        return false;
    digests->result.served = served.count;
    return fold_copy(test, served.revision, err) && key_digests_compare_restored(digests, test->scratch.copy, err);
}

static bool report_difference(struct restore_test *test, const struct key_comparison *keys, struct usher_error *err)
{
    restore_test_fail(test, REASON_RESTORE_TEST_DIFFERS, err);
    if (keys->unmatched_revision > 0)
        return usher_error_seen(
            err, "a key that the cluster wrote at revision %" PRIu64 " is missing or different in the backup",
            keys->unmatched_revision);
    return usher_error_seen(err,
                            "at revision %" PRIu64 ", the cluster has %" PRIu64 " keys, the backup has %" PRIu64
                            ", and the restored etcd serves %" PRIu64,
                            test->revision, keys->live, keys->restored, keys->served);
}

static bool judge(struct restore_test *test, const struct key_comparison *keys, struct usher_error *err)
{
    test->reason = restore_test_judge_keys(keys);
    if (test->reason == REASON_RESTORE_TEST_DIFFERS)
        return report_difference(test, keys, err);
    if (test->reason == REASON_RESTORE_TEST_PARTLY_COMPARED)
        admin_print(test->admin,
                    "warning: the cluster has compacted that revision, so the keys that it has changed or deleted "
                    "since then were not compared");
    admin_print(test->admin,
                "The restore test passed: the backup restores revision %" PRIu64 " of cluster %" PRIx64 ", and %" PRIu64
                " of its %" PRIu64 " keys were compared with the live cluster.",
                test->revision, test->cluster.value, keys->matched, keys->restored);
    return true;
}

static bool run_steps(struct restore_test *test, struct key_digests *digests, struct usher_error *err)
{
    bool has_passed;

    if (!trial_etcd_connect(test, err) || !scratch_create(test->admin->settings->data_dir, &test->scratch, err))
        return false;
    snprintf(test->fetched_path, sizeof test->fetched_path, "%s/fetched.db", test->scratch.directory);
    has_passed = find_cluster(test, err) && recovery_fetch(test, err) && read_live_keys(test, digests, err) &&
                 read_restored_keys(test, digests, err) && judge(test, &digests->result, err);
    work_file_close(&digests->file);
    scratch_close(&test->scratch);
    return has_passed;
}

static json_t *fields_of_pass(const struct restore_test *test, const struct key_comparison *keys)
{
    return json_pack("{so sI sI sI}", "cluster", json_hex_id(test->cluster.value), "revision",
                     (json_int_t)test->revision, "keys", (json_int_t)keys->restored, "compared_keys",
                     (json_int_t)keys->matched);
}

static enum usher_exit run(struct admin_command *admin, struct usher_error *err)
{
    struct restore_test test = {.admin = admin, .reason = REASON_COMMAND_FAILED};
    struct key_digests *digests = calloc(1, sizeof *digests);
    bool has_passed;

    if (digests == NULL) {
        usher_error_set(err, "out of memory");
        return err->exit;
    }
    footprint_tune_heap();
    admin->deadline = admin_timeout(admin);
    admin_redirect_progress(admin, false);
    has_passed = run_steps(&test, digests, err);
    if (has_passed)
        admin_print_result(admin, USHER_EXIT_DONE, test.reason, NULL, fields_of_pass(&test, &digests->result));
    else
        admin_print_result(admin, err->exit, test.reason, err, json_object());
    free(digests);
    return has_passed ? USHER_EXIT_DONE : err->exit;
}

const struct admin_ops admin_test_restore_ops = {.run = run};
