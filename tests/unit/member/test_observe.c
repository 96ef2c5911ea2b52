/* Tests the facts that an observation takes from the volume and the plan directory, and the limits of its poll. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "bolt_bench.h"
#include "fake_world.h"
#include "log_bench.h"
#include "scratch.h"
#include "usher/member/join/observe.h"
#include "usher/member/join/plan.h"
#include "usher/member/messages/wait_details.h"

#define NONCE "0123456789abcdef0123456789abcdef"

static struct fake_world fake;
static struct usher usher;

static int set_up(void **state)
{
    if (scratch_make(state) != 0)
        return -1;
    fake_world_init(&fake, *state, 3);
    memset(&usher, 0, sizeof usher);
    usher_init(&usher, &fake.settings, &fake.world, &fake.store);
    return 0;
}

static enum tri port_state_is_unknown(void *self, const char *address, struct deadline deadline)
{
    (void)self;
    (void)address;
    assert_in_range(deadline_left_ms(deadline), 0, 500); /* of the three seconds that a start may take */
    return TRI_UNKNOWN;
}

/* Our own address does not resolve. With an empty volume it is then unknown whether etcd runs here, but a member whose
 * data is not locked may start (I10). */
static void a_member_with_data_starts_even_if_its_name_does_not_resolve(void **state)
{
    (void)state;
    fake.world.network.port_accepts = port_state_is_unknown;
    observe_disk(&usher);
    assert_int_equal(usher.facts.etcd_runs_here, TRI_UNKNOWN);
    scratch_lay_member(fake.settings.data_dir);
    observe_disk(&usher);
    assert_int_equal(usher.facts.wal.state, WAL_IDS);
    assert_int_equal(usher.facts.etcd_runs_here, TRI_NO);
}

/* Each of these facts affects a decision, and is collected only here. */
static void permits_and_the_wal_directory_are_observed(void **state)
{
    static const char permits[] = "\xef\xbb\xbf"
                                  "archive=a0, drop=etcd-0\r\n";
    char path[PATH_BYTES + 32];
    FILE *file;

    (void)state;
    observe_disk(&usher);
    assert_int_equal(usher.facts.file_permits.count, 0);
    assert_false(usher.facts.has_wal_dir || usher.facts.has_plan || usher.facts.pod_turned_removed);
    assert_true(usher.facts.free_bytes > 0);
    snprintf(path, sizeof path, "%s/usher-permit", fake.settings.data_dir);
    file = fopen(path, "w");
    assert_non_null(file);
    assert_int_equal(fwrite(permits, 1, sizeof permits - 1, file), sizeof permits - 1);
    assert_int_equal(fclose(file), 0);
    snprintf(fake.settings.wal_dir, sizeof fake.settings.wal_dir, "%.1000s/wal", fake.settings.data_dir);
    observe_disk(&usher);
    assert_non_null(permit_find(&usher.facts.file_permits, PERMIT_ARCHIVE, 0xa0, NULL));
    assert_non_null(permit_find(&usher.facts.file_permits, PERMIT_DROP, 0, "etcd-0"));
    assert_int_equal(usher.facts.file_permits.permits[0].source, PERMIT_FROM_FILE);
    assert_true(usher.facts.has_wal_dir);
    assert_int_equal(unlink(path), 0);
    observe_disk(&usher);
    assert_int_equal(usher.facts.file_permits.count, 0);
}

static enum tri port_is_open(void *self, const char *address, struct deadline deadline)
{
    (void)self, (void)address, (void)deadline;
    return TRI_YES;
}

/* A running etcd appends to its WAL, so an earlier compatibility result is stale. */
static void a_running_etcd_invalidates_the_wal_compatibility(void **state)
{
    (void)state;
    fake.world.network.port_accepts = port_is_open;
    usher.facts.log = WAL_COMPAT_ALL;
    observe_join(&usher);
    assert_int_equal(usher.facts.etcd_runs_here, TRI_YES);
    assert_int_equal(usher.facts.log, WAL_COMPAT_UNKNOWN);
}

static int64_t gone_after(int64_t passed_ms)
{
    fake.jumped_ms += passed_ms;
    (void)usher_probe_learner(&usher);
    return usher_learner_gone_ms(&usher) / 1000;
}

/* A learner is removed only if it was probed throughout the period. Old probe results do not count. */
static void a_learner_counts_as_gone_only_while_it_is_probed(void **state)
{
    (void)state;
    usher.view = fake.view;
    usher.other_learner.id = fake.view.list.members[2].id;
    fake.reach = REACH_REFUSED;
    assert_int_equal(gone_after(60 * 1000), 0);
    assert_int_equal(gone_after(10 * 1000), 10);
    assert_int_equal(gone_after(10 * 1000), 20);
    fake.jumped_ms += 60 * 1000;
    assert_int_equal(usher_learner_gone_ms(&usher), 0);
    assert_int_equal(gone_after(0), 0);
    assert_int_equal(gone_after(10 * 1000), 10);
    fake.reach = REACH_ACCEPTS;
    assert_int_equal(gone_after(10 * 1000), 0);
}

static const char *state_file_location(void) { return scratch_path("%s/usher.json", fake.settings.data_dir); }

/* "readable owner left join-record cluster nonce", each ID as "cluster/member". */
static const char *volume(void)
{
    static char text[1024];
    const struct volume_facts *facts = &usher.facts.volume;

    observe_disk(&usher);
    snprintf(text, sizeof text, "%d '%s' %llx/%llx %llx/%llx %llx '%.3s'%s%s", (int)facts->is_readable,
             facts->owner_slot, (unsigned long long)facts->left.cluster.value,
             (unsigned long long)facts->left.member.value, (unsigned long long)facts->join_record.cluster.value,
             (unsigned long long)facts->join_record.member.value, (unsigned long long)facts->cluster.value,
             facts->nonce, facts->nonce_was_used ? " used" : "", facts->has_trace ? " trace" : "");
    return text;
}

static void the_state_file_supplies_the_volume_facts(void **state)
{
    struct state_file file = {.slot = "etcd-9",
                              .left = {{1}, {2}},
                              .join_record = {{3}, {4}},
                              .cluster = {5},
                              .nonce = NONCE,
                              .nonce_was_used = true};
    struct usher_error err = {0};

    (void)state;
    assert_string_equal(volume(), "2 '' 0/0 0/0 0 ''");
    assert_true(state_file_write(fake.settings.data_dir, &file, &err));
    assert_string_equal(volume(), "2 'etcd-9' 1/2 3/4 5 '012' used trace");
    assert_int_equal(usher.facts.volume.is_of_other_slot, TRI_YES);
    scratch_write(state_file_location(), "torn", 4);
    assert_string_equal(volume(), "1 '' 0/0 0/0 0 ''");
    assert_int_equal(usher.facts.volume.is_of_other_slot, TRI_UNKNOWN);
    assert_true(usher.observed.state_file_problem.text[0] != '\0');
    assert_true(state_file_write(fake.settings.data_dir, &file, &err));
    assert_string_equal(volume(), "2 'etcd-9' 1/2 3/4 5 '012' used trace");
    assert_string_equal(usher.observed.state_file_problem.text, "");
    assert_int_equal(unlink(state_file_location()), 0);
    assert_string_equal(volume(), "2 '' 0/0 0/0 0 ''");
    assert_string_equal(usher.state_file.slot, "");
}

/* An empty data directory next to a WAL is a wrong path, unless the agent emptied it by archiving. That exception does
 * not apply to a former voter or a registered member. */
static void a_wal_next_to_an_empty_data_directory_indicates_a_wrong_path(void **state)
{
    struct state_file file = {.was_voter = true};
    struct usher_error err = {0};

    (void)state;
    scratch_write(scratch_path("%s/../wal/0.wal", fake.settings.data_dir), "x", 1);
    observe_disk(&usher);
    assert_int_equal(usher.facts.data_dir_state, DATA_DIR_WAL_ELSEWHERE);
    assert_non_null(strstr(usher.observed.data_dir_detail, "wal"));
    scratch_mkdir(scratch_path("%s/usher-archive-1", fake.settings.data_dir));
    observe_disk(&usher);
    assert_int_equal(usher.facts.data_dir_state, DATA_DIR_GOOD);
    assert_true(state_file_write(fake.settings.data_dir, &file, &err));
    observe_disk(&usher);
    assert_int_equal(usher.facts.data_dir_state, DATA_DIR_WAL_ELSEWHERE);
    file.was_voter = false;
    file.registered = fake.settings.join.peer_urls;
    assert_true(state_file_write(fake.settings.data_dir, &file, &err));
    observe_disk(&usher);
    assert_int_equal(usher.facts.data_dir_state, DATA_DIR_WAL_ELSEWHERE);
    scratch_lay_member(fake.settings.data_dir); /* next to valid data, the WAL is a backup */
    observe_disk(&usher);
    assert_int_equal(usher.facts.data_dir_state, DATA_DIR_GOOD);
}

static void the_database_supplies_keys_and_the_applied_index(void **state)
{
    static uint8_t pages[BOLT_BYTES];

    (void)state;
    bolt_make(pages);
    bolt_give_bucket(pages, "key", "k", 1);
    scratch_write(scratch_path("%s/member/snap/db", fake.settings.data_dir), pages, sizeof pages);
    observe_disk(&usher);
    assert_int_equal(usher.facts.wal.state, WAL_REMAINS);
    assert_int_equal(usher.facts.remains_hold_keys, TRI_YES);
    scratch_lay_member(fake.settings.data_dir);
    bolt_lay_applied(fake.settings.data_dir, 5);
    observe_disk(&usher);
    assert_int_equal(usher.facts.remains_hold_keys, TRI_UNKNOWN);
    assert_int_equal(usher.facts.database.applied_index, 5);
    snprintf(fake.settings.data_dir, PATH_BYTES, "%s", fake.settings.plan_dir); /* an empty one */
    observe_disk(&usher);
    assert_int_equal(usher.facts.database.applied_index, 0);
}

static void the_start_plan_is_observed(void **state)
{
    static struct plan plan = {.state = PLAN_START, .reason = "start-listed"};
    struct usher_error err = {0};

    (void)state;
    snprintf(fake.settings.etcd_version, VERSION_BYTES, "3.5.21");
    assert_true(plan_write(&fake.settings, &plan, &err));
    observe_disk(&usher);
    assert_true(usher.facts.has_plan);
    assert_false(usher.facts.pod_turned_removed);
    assert_string_equal(usher.facts.etcd_version, "3.5.21");
    plan.state = PLAN_HOLD;
    assert_true(plan_write(&fake.settings, &plan, &err));
    assert_true(plan_remember_removed(&fake.settings, &err));
    observe_disk(&usher);
    assert_false(usher.facts.has_plan);
    assert_true(usher.facts.pod_turned_removed);
}

enum { FORGOTTEN = 0xf0 };

static void our_own(struct state_file *file) { snprintf(file->slot, sizeof file->slot, "etcd-0"); }
static void without_an_owner(struct state_file *file) { file->slot[0] = '\0'; }
static void of_another_pod(struct state_file *file) { snprintf(file->slot, sizeof file->slot, "etcd-1"); }
static void of_a_former_name(struct state_file *file)
{
    of_another_pod(file), file->registered.count = 1;
    snprintf(file->registered.url[0], URL_BYTES, "http://etcd-0.peers:2380"); /* ours */
}
static void of_our_namespace(struct state_file *file)
{
    snprintf(file->pod_namespace, sizeof file->pod_namespace, "ours");
}
static void of_another_namespace(struct state_file *file)
{
    snprintf(file->pod_namespace, sizeof file->pod_namespace, "theirs");
}
static void that_was_added(struct state_file *file)
{
    file->join_record.member.value = 7, file->join_record.cluster.value = FAKE_CLUSTER;
}
static void that_was_left(struct state_file *file)
{
    file->left.member.value = 7, file->left.cluster.value = FAKE_CLUSTER;
}
static void with_a_nonce(struct state_file *file) { snprintf(file->nonce, sizeof file->nonce, "0123"); }
static void that_bootstrapped(struct state_file *file) { with_a_nonce(file), file->nonce_was_used = true; }

static void that_knew_others(struct state_file *file)
{
    file->endpoint_count = 1;
    snprintf(file->endpoints[0], sizeof file->endpoints[0], "http://1");
}

static void of_a_forgotten_cluster(struct state_file *file)
{
    that_was_added(file), that_bootstrapped(file), that_knew_others(file);
    file->cluster.value = FORGOTTEN;
}

static const struct {
    const char *name;
    void (*change)(struct state_file *file);
    enum tri is_of_other_slot;
    bool has_trace, has_nonce, nonce_was_used;
} cases[] = {
    {"our own", our_own, TRI_NO, false, false, false},
    {"no owner yet", without_an_owner, TRI_NO, false, false, false},
    {"of another pod", of_another_pod, TRI_YES, false, false, false},
    {"of this machine under another name", of_a_former_name, TRI_NO, false, false, false},
    {"of our namespace", of_our_namespace, TRI_NO, false, false, false},
    {"of another namespace", of_another_namespace, TRI_YES, false, false, false},
    {"added once", that_was_added, TRI_NO, true, false, false},
    {"left once", that_was_left, TRI_NO, true, false, false},
    {"about to bootstrap", with_a_nonce, TRI_NO, false, true, false},
    {"has bootstrapped", that_bootstrapped, TRI_NO, false, true, true},
    {"knew other members", that_knew_others, TRI_NO, true, false, false},
    {"everything is from an abandoned cluster", of_a_forgotten_cluster, TRI_NO, false, false, false},
};

static void each_state_file_field_sets_its_fact(void **state)
{
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct state_file file = {0};
        struct usher_error err = {0};
        const struct volume_facts *volume = &usher.facts.volume;

        fake_world_init(&fake, scratch_path("%s/%zu", (const char *)*state, i), 3);
        snprintf(fake.settings.pod_namespace, sizeof fake.settings.pod_namespace, "ours");
        our_own(&file);
        cases[i].change(&file);
        assert_true(state_file_write(fake.settings.data_dir, &file, &err));
        memset(&usher, 0, sizeof usher);
        usher_init(&usher, &fake.settings, &fake.world, &fake.store);
        usher.record = fake.record;
        usher.record.forgotten[usher.record.forgotten_count++].value = FORGOTTEN;
        observe_disk(&usher);
        if (volume->is_readable != TRI_YES || volume->is_of_other_slot != cases[i].is_of_other_slot ||
            volume->has_trace != cases[i].has_trace || (volume->nonce[0] != '\0') != cases[i].has_nonce ||
            volume->nonce_was_used != cases[i].nonce_was_used)
            fail_msg("%s", cases[i].name);
        assert_int_equal(volume->join_record.member.value, file.join_record.member.value);
        assert_int_equal(volume->left.member.value, file.left.member.value);
    }
}

static void names_of_one_letter_are_compared_too(void **state)
{
    struct state_file file = {.slot = "a"};

    (void)state;
    assert_true(state_file_write(fake.settings.data_dir, &file, NULL));
    observe_disk(&usher);
    assert_int_equal(usher.facts.volume.is_of_other_slot, TRI_YES);
    file = (struct state_file){.pod_namespace = "a"};
    assert_true(state_file_write(fake.settings.data_dir, &file, NULL));
    observe_disk(&usher);
    assert_int_equal(usher.facts.volume.is_of_other_slot, TRI_NO); /* our namespace is unknown */
    snprintf(fake.settings.pod_namespace, NAME_BYTES, "b");
    snprintf(fake.settings.wal_dir, PATH_BYTES, "w");
    observe_disk(&usher);
    assert_int_equal(usher.facts.volume.is_of_other_slot, TRI_YES);
    assert_true(usher.facts.has_wal_dir);
}

static void an_unused_nonce_outlives_a_forgotten_cluster(void **state)
{
    struct state_file file = {.cluster = {FORGOTTEN}, .nonce = NONCE};

    (void)state;
    assert_true(state_file_write(fake.settings.data_dir, &file, NULL));
    usher.record = (struct set_record){.state = RECORD_EMPTY, .forgotten_count = 1, .forgotten = {{FORGOTTEN}}};
    observe_disk(&usher);
    assert_string_equal(usher.facts.volume.nonce, NONCE);
}

static void a_wal_problem_is_cleared_with_its_cause(void **state)
{
    (void)state;
    scratch_lay_member(fake.settings.data_dir);
    assert_int_equal(unlink(scratch_path("%s/member/snap/db", fake.settings.data_dir)), 0);
    observe_disk(&usher);
    assert_string_not_equal(usher.observed.wal_problem.text, "");
    bolt_lay_applied(fake.settings.data_dir, 5);
    observe_disk(&usher);
    assert_string_equal(usher.observed.wal_problem.text, "");
}

/* etcd creates its WAL directory by a rename, which fails on a mount point. */
static void an_empty_wal_directory_must_not_be_a_mount_point(void **state)
{
    (void)state;
    snprintf(fake.settings.wal_dir, PATH_BYTES, "/proc");
    observe_disk(&usher);
    assert_int_equal(usher.facts.data_dir_state, DATA_DIR_WAL_IS_MOUNT);
}

static void a_poll_request_omits_empty_duplicate_and_excess_addresses(void **state)
{
    static char addresses[ENDPOINTS_MAX + 1][32];
    struct poll_request request = {0};

    (void)state;
    observe_add_address(&request, "", false);
    assert_int_equal(request.address_count, 0);
    for (size_t i = 0; i <= ENDPOINTS_MAX; i++) {
        snprintf(addresses[i], sizeof addresses[i], "http://host-%zu", i);
        observe_add_address(&request, addresses[i], false);
        observe_add_address(&request, addresses[i], false);
        assert_int_equal(request.address_count, i < ENDPOINTS_MAX ? i + 1 : ENDPOINTS_MAX);
    }
    request.address_count = 0;
    usher.state_file.endpoint_count = 1;
    snprintf(usher.state_file.endpoints[0], URL_BYTES, "http://remembered");
    observe_add_known_addresses(&usher, &request);
    assert_int_equal(request.address_count, 1);
}

static void the_response_to_our_own_change_replaces_one_poll(void **state)
{
    (void)state;
    observe_take_list(&usher, &fake.view.list);
    observe_cluster(&usher, deadline_never());
    assert_true(fake.polls == 0 && usher.view.list.count == 3);
    observe_cluster(&usher, deadline_never());
    assert_int_equal(fake.polls, 1);
}

static void at_most_eight_endpoints_of_other_clusters_are_logged(void **state)
{
    (void)state;
    log_bench_begin();
    observe_join(&usher);
    assert_int_equal(log_bench_count("ignoring the response"), 0);
    scratch_lay_member(fake.settings.data_dir);
    fake.view.cluster.value = 0xbad;
    fake.view.endpoint_count = 9;
    for (size_t i = 0; i < 9; i++) {
        fake.view.endpoints[i] =
            (struct endpoint_view){.is_remembered = true, .state = ENDPOINT_SERVING, .cluster = {0xbad}};
        snprintf(fake.view.endpoints[i].address, URL_BYTES, "http://%0*zu", URL_BYTES - 8, i); /* the longest URL */
    }
    observe_join(&usher);
    assert_int_equal(log_bench_count("(cluster bad)"), 8);
    assert_int_equal(usher.view.live, LIVE_UNREACHABLE);
    fake.view.endpoints[8] = (struct endpoint_view){.state = ENDPOINT_NO_QUORUM};
    observe_join(&usher);
    assert_int_equal(usher.view.live, LIVE_NO_QUORUM);
    log_bench_end();
}

static void resolve_to_one_address(void *self, const char *const *urls, size_t count, struct deadline deadline,
                                   struct resolved_url *out)
{
    (void)self, (void)urls, (void)deadline;
    for (size_t i = 0; i < count; i++)
        out[i] = (struct resolved_url){.count = 1, .address = {"10.0.0.1:2380"}};
}

static void our_url_is_found_under_another_spelling_in_either_kind_of_list(void **state)
{
    (void)state;
    fake.world.network.resolve_urls = resolve_to_one_address;
    fake.reach = REACH_REFUSED;
    fake.view.list.count = 1;
    snprintf(fake.settings.join.peer_urls.url[0], URL_BYTES, "http://alias:2380");
    observe_join(&usher);
    assert_int_equal(usher.facts.here.count, 1);
    fake.view.live = LIVE_NO_QUORUM;
    observe_join(&usher);
    assert_int_equal(usher.facts.here.count, 0);
    fake.view.endpoints[0].state = ENDPOINT_NO_QUORUM;
    fake.has_own_list = true;
    observe_join(&usher);
    assert_int_equal(usher.facts.here.count, 1);
}

/* Observes the volume as a user who may enter every directory of `mode` 0711, but not list it. */
static enum data_dir_state state_with_mode(const char *path, mode_t mode)
{
    scratch_mkdir(path);
    assert_int_equal(chmod(path, mode), 0);
    assert_int_equal(seteuid(65534), 0);
    observe_disk(&usher);
    assert_int_equal(seteuid(0), 0);
    assert_int_equal(chmod(path, 0755), 0);
    return usher.facts.data_dir_state;
}

static void a_failed_listing_does_not_prove_a_volume_empty(void **state)
{
    const char *data_dir = fake.settings.data_dir;

    if (geteuid() != 0)
        skip();
    assert_int_equal(chmod(*state, 0755), 0);
    assert_int_equal(state_with_mode(data_dir, 0711), DATA_DIR_UNLISTED);
    assert_non_null(strstr(usher.observed.data_dir_detail, "Permission denied"));
    usher.facts.etcd_runs_here = TRI_NO;
    assert_int_equal(join_decide(&usher.facts).reason, REASON_DATA_DIR_UNLISTED);
    assert_int_equal(join_decide(&usher.facts).action, JOIN_WAIT);
    assert_int_equal(state_with_mode(scratch_path("%s/etcd", data_dir), 0700), DATA_DIR_UNLISTED);
    assert_non_null(strstr(usher.observed.data_dir_detail, "/etcd/wal"));
    assert_int_equal(state_with_mode(scratch_path("%s/../wal", data_dir), 0700), DATA_DIR_UNLISTED);
}

static void ordinary_unreadable_directories_do_not_block_a_start(void **state)
{
    const char *data_dir = fake.settings.data_dir;

    if (geteuid() != 0)
        skip();
    assert_int_equal(chmod(data_dir, 0755), 0);
    scratch_write(scratch_path("%s/a-file", data_dir), "x", 1);
    assert_int_equal(state_with_mode(*state, 0711), DATA_DIR_GOOD);
    assert_int_equal(state_with_mode(scratch_path("%s/lost+found", data_dir), 0700), DATA_DIR_GOOD);
    assert_int_equal(usher.facts.wal.state, WAL_NONE);
    scratch_lay_member(data_dir);
    assert_int_equal(state_with_mode(data_dir, 0711), DATA_DIR_GOOD);
}

int main(void)
{
#define TEST(function) cmocka_unit_test_setup_teardown(function, set_up, scratch_remove)
    static const struct CMUnitTest tests[] = {
        TEST(a_member_with_data_starts_even_if_its_name_does_not_resolve),
        TEST(permits_and_the_wal_directory_are_observed),
        TEST(a_running_etcd_invalidates_the_wal_compatibility),
        TEST(a_learner_counts_as_gone_only_while_it_is_probed),
        TEST(the_state_file_supplies_the_volume_facts),
        TEST(a_wal_next_to_an_empty_data_directory_indicates_a_wrong_path),
        TEST(the_database_supplies_keys_and_the_applied_index),
        TEST(the_start_plan_is_observed),
        TEST(each_state_file_field_sets_its_fact),
        TEST(names_of_one_letter_are_compared_too),
        TEST(an_unused_nonce_outlives_a_forgotten_cluster),
        TEST(a_wal_problem_is_cleared_with_its_cause),
        TEST(an_empty_wal_directory_must_not_be_a_mount_point),
        TEST(a_poll_request_omits_empty_duplicate_and_excess_addresses),
        TEST(the_response_to_our_own_change_replaces_one_poll),
        TEST(at_most_eight_endpoints_of_other_clusters_are_logged),
        TEST(our_url_is_found_under_another_spelling_in_either_kind_of_list),
        TEST(a_failed_listing_does_not_prove_a_volume_empty),
        TEST(ordinary_unreadable_directories_do_not_block_a_start),
    };
    return cmocka_run_group_tests_name("observe", tests, NULL, NULL);
}
