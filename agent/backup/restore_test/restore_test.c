/* `etcd-usher test-restore`: restores the backup into a temporary etcd, and compares that with the live cluster
 * (agent/backup/rules/README.md, The restore test). */
#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

#include "backup/rules/location_decision.h"
#include "key_digests.h"
#include "parts.h"
#include "usher/backup/entry_points.h"
#include "usher/backup/rules/snapshot_decision.h"
#include "usher/util/footprint.h"
#include "usher/util/json_fields.h"

enum { LIVE_ATTEMPTS = 3 }; /* a rolling restart may interrupt a member's snapshot */
/* One voter is not enough: if it is corrupt, and has saved the backup, the two agree. */
enum { WITNESSES_MAX = 2 };

/* The voters with which the backup is compared. Starts zeroed. It is large: allocate it. */
struct witnesses {
    size_t count;
    struct witness {
        struct member_id member;
        struct key_digests digests;
    } of[WITNESSES_MAX];
};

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
    const struct witnesses *witnesses = self;
    struct snapshot_request request = {0};

    for (size_t i = 0; i < witnesses->count; i++)
        request.damaged[request.damaged_count++] = witnesses->of[i].member; /* which excludes it */
    return snapshot_decide(&admin->facts, &request);
}

/* Waits for a caught-up voter that is no witness yet. Unless the action is ADMIN_READ, it sets err. */
static struct admin_decision await_member(const struct restore_test *test, struct witnesses *witnesses,
                                          struct usher_error *err)
{
    struct deadline by = deadline_earlier(test->admin->deadline, deadline_in_ms(ADMIN_PROGRESS_TIMEOUT_MS));
    struct admin_decision decision = admin_await(test->admin, choose_member, witnesses, by);

    if (decision.action != ADMIN_READ)
        (void)admin_explain(test->admin, &decision, err);
    return decision;
}

static bool find_cluster(struct restore_test *test, struct witnesses *witnesses, struct usher_error *err)
{
    if (await_member(test, witnesses, err).action != ADMIN_READ)
        return restore_test_blame(test, REASON_RESTORE_TEST_NO_CLUSTER, err);
    test->cluster = test->admin->facts.cluster;
    test->start_revision = cluster_view_revision(&test->admin->usher.view, test->cluster);
    return test->start_revision > 0 || restore_test_fail(test, REASON_RESTORE_TEST_NO_CLUSTER, err);
}

static bool copy_member(const struct restore_test *test, struct member_id member, struct usher_error *err)
{
    const struct admin_command *admin = test->admin;
    const char *address = usher_address_of(&admin->usher, member);
    struct atomic_file file = {.fd = -1, .directory = -1};
    const struct snapshot_sink sink = {&file, atomic_file_take};
    bool is_copied;

    if (address == NULL)
        return usher_error_set(err, "member %" PRIx64 " no longer responds", member.value);
    admin_print(admin, "reading the live cluster from %s", address);
    is_copied = atomic_file_begin(&file, test->scratch.copy, err) &&
                admin->world->maintenance.snapshot(admin->world->self, address, &sink, admin->deadline, err) &&
                atomic_file_commit(&file, err);
    atomic_file_close(&file);
    return is_copied;
}

static bool save_live_keys(struct restore_test *test, struct key_digests *digests, struct usher_error *err)
{
    struct snapshot_history live = {0};

    if (!snapshot_history_read(test->scratch.copy, &live, err))
        return restore_test_blame(test, REASON_RESTORE_TEST_NO_CLUSTER, err);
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

/* This precedes the slower start of etcd, because the cluster may compact the revision at any time. */
static bool read_witnesses(struct restore_test *test, struct witnesses *witnesses, struct usher_error *err)
{
    for (unsigned failures = 0; witnesses->count < WITNESSES_MAX;) {
        struct admin_decision decision = await_member(test, witnesses, err);
        struct witness *witness = &witnesses->of[witnesses->count];

        if (decision.reason == REASON_SNAPSHOT_DAMAGED) /* there is no further voter */
            return true;
        if (decision.action == ADMIN_READ && copy_member(test, decision.target, err)) {
            witness->member = decision.target;
            witnesses->count++;
            if (!save_live_keys(test, &witness->digests, err))
                return false;
        } else if (decision.action != ADMIN_READ || ++failures == LIVE_ATTEMPTS) {
            return restore_test_blame(test, REASON_RESTORE_TEST_NO_CLUSTER, err);
        }
    }
    return true;
}

/* --- the result --- */
static bool report_difference(struct restore_test *test, const struct witness *witness, struct usher_error *err)
{
    const struct key_comparison *keys = &witness->digests.result;
    char member[ADMIN_TEXT_BYTES];

    admin_describe_member(test->admin, witness->member, member);
    restore_test_fail(test, REASON_RESTORE_TEST_DIFFERS, err);
    if (keys->unmatched_revision > 0)
        return usher_error_seen(err, "%s has a key of revision %" PRIu64 " that is missing or different in the backup",
                                member, keys->unmatched_revision);
    return usher_error_seen(err,
                            "at revision %" PRIu64 ", %s has %" PRIu64 " keys, the backup has %" PRIu64
                            ", and the restored etcd serves %" PRIu64,
                            test->revision, member, keys->live, keys->restored, keys->served);
}

/* *out is the comparison with the last witness, which a compaction affects first. */
static bool compare(struct restore_test *test, struct witnesses *witnesses, struct key_comparison *out,
                    struct usher_error *err)
{
    struct trial_keys served;

    if (!trial_etcd_read(test, &served, err) || !fold_copy(test, served.revision, err))
        return false;
    for (size_t i = 0; i < witnesses->count; i++) {
        struct key_digests *digests = &witnesses->of[i].digests;
        digests->result.served = served.count;
        if (!key_digests_compare_restored(digests, test->scratch.copy, err))
            return false;
        if (restore_test_judge_keys(&digests->result) == REASON_RESTORE_TEST_DIFFERS)
            return report_difference(test, &witnesses->of[i], err);
        *out = digests->result;
    }
    return true;
}

static bool conclude(struct restore_test *test, const struct key_comparison *keys, struct usher_error *err)
{
    const struct settings *settings = test->admin->settings;

    if (location_is_bypassed(settings->snapshot_to, settings->restore_from)) {
        restore_test_fail(test, REASON_STORE_OLD_SOURCE, err);
        return usher_error_seen(err, "the backup in %s agrees with the cluster, but a reinstall would read %s",
                                settings->snapshot_to, settings->restore_from);
    }
    test->reason = restore_test_judge_keys(keys);
    if (test->reason == REASON_RESTORE_TEST_PARTLY_COMPARED)
        admin_print(test->admin, "warning: the cluster has compacted that revision, so the keys that it has changed or "
                                 "deleted since then were not compared");
    admin_print(test->admin,
                "The restore test passed: the backup restores revision %" PRIu64 " of cluster %" PRIx64 ", and %" PRIu64
                " of its %" PRIu64 " keys were compared with the live cluster.",
                test->revision, test->cluster.value, keys->matched, keys->restored);
    return true;
}

static bool run_steps(struct restore_test *test, struct key_comparison *out, struct usher_error *err)
{
    struct witnesses *witnesses = calloc(1, sizeof *witnesses);
    bool has_passed;

    if (witnesses == NULL)
        return usher_error_set(err, "out of memory");
    snprintf(test->fetched_path, sizeof test->fetched_path, "%s/fetched.db", test->scratch.directory);
    has_passed = find_cluster(test, witnesses, err) && recovery_fetch(test, err) &&
                 read_witnesses(test, witnesses, err) && compare(test, witnesses, out, err) && conclude(test, out, err);
    for (size_t i = 0; i < witnesses->count; i++)
        work_file_close(&witnesses->of[i].digests.file);
    free(witnesses);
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
    struct key_comparison keys = {0};
    bool has_passed = false;

    footprint_tune_heap();
    admin->deadline = admin_timeout(admin);
    admin_redirect_progress(admin, false);
    if (trial_etcd_connect(&test, err) && scratch_create(admin->settings->data_dir, &test.scratch, err)) {
        has_passed = run_steps(&test, &keys, err);
        scratch_close(&test.scratch);
    }
    if (has_passed)
        admin_print_result(admin, USHER_EXIT_DONE, test.reason, NULL, fields_of_pass(&test, &keys));
    else
        admin_print_result(admin, err->exit, test.reason, err, json_object());
    return has_passed ? USHER_EXIT_DONE : err->exit;
}

const struct admin_ops admin_test_restore_ops = {.run = run};
