/* What speaks against an ADD, one row a case: how the facts differ from a fresh pod beside a healthy cluster that
 * reaches everybody. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "join_bench.h"

enum { MB = 1000 * 1000 };

struct row {
    const char *name;
    void (*bend)(struct bench *bench);
    enum reason reason;
    uint64_t target; /* for whom it waits */
};

static void all(struct bench *b, enum reach reach)
{
    struct reachability_facts *ways = &b->facts.reachability;

    ways->is_asked = true;
    ways->ours[0] = REACH_REFUSED; /* our etcd does not run yet */
    for (size_t i = 0; i < b->view.list.count; i++)
        ways->members[i][0] = reach;
}

static void not_asked(struct bench *b) { memset(&b->facts.reachability, 0, sizeof b->facts.reachability); }
static void all_is_well(struct bench *b) { (void)b; }

/* -- the volume -- */
static void room(struct bench *b, int64_t free_mb, int64_t database_mb)
{
    b->facts.free_bytes = free_mb * MB;
    b->view.endpoints[0].db_size_bytes = database_mb * MB;
}
static void too_small(struct bench *b) { room(b, 200, 260); }
static void too_small_beside_the_log(struct bench *b) { room(b, 300, 260); }
static void large_enough(struct bench *b) { room(b, 400, 260); }
static void log_lies_elsewhere(struct bench *b) { too_small_beside_the_log(b), b->facts.has_wal_dir = true; }
static void one_log_file_fits(struct bench *b) { room(b, 100, 1); }
static void no_log_file_fits(struct bench *b) { room(b, 60, 1); }
static void size_is_not_known(struct bench *b) { room(b, 200, 260), b->view.endpoints[0].db_size_bytes = -1; }

/* -- etcd's quota -- */
static void quota(struct bench *b, int64_t quota_mb, int64_t database_mb)
{
    b->facts.quota_bytes = quota_mb * MB;
    b->view.endpoints[0].db_size_bytes = database_mb * MB;
}
static void quota_is_below(struct bench *b) { quota(b, 2000, 2001); }
static void quota_is_reached(struct bench *b) { quota(b, 2000, 2000); }
static void quota_is_above(struct bench *b) { quota(b, 2000, 1999); }
static void quota_is_not_known(struct bench *b) { quota(b, 0, 2001); }
static void below_and_alarmed(struct bench *b) { quota_is_below(b), b->view.endpoints[1].no_space.count = 1; }
static void below_what_nobody_told(struct bench *b) { quota(b, 2000, 0), b->view.endpoints[0].db_size_bytes = -1; }

/* -- names -- */
static void own_name_is_unknown(struct bench *b) { b->facts.reachability.ours[0] = REACH_NO_NAME; }
static void second_own_name_is_unknown(struct bench *b)
{
    b->facts.settings.peer_urls.count = 2, b->facts.reachability.ours[1] = REACH_NO_NAME;
    bench_set(b->facts.settings.peer_urls.url[1], URL_BYTES, "http://typo:2380");
}
static void own_url_keeps_silent(struct bench *b) { b->facts.reachability.ours[0] = REACH_SILENT; }
static void members_name_is_unknown(struct bench *b) { b->facts.reachability.members[1][0] = REACH_NO_NAME; }
static void own_name_is_unclear(struct bench *b) { b->facts.reachability.ours[0] = REACH_UNKNOWN; }
static void members_name_is_unclear(struct bench *b) { b->facts.reachability.members[2][0] = REACH_UNKNOWN; }
static void unclear_for_long(struct bench *b)
{
    members_name_is_unclear(b), b->facts.reachability.asked_for_ms = JOIN_POLL_WINDOW_MS;
}

/* -- addresses -- */
static void a_member_holds_our_url(struct bench *b)
{
    b->facts.reachability.holder = (struct url_holder){.is_held = true, .member = {BENCH_OURS + 2}};
}
static void somebody_of_the_cluster_does(struct bench *b) { b->facts.reachability.holder.is_held = true; }
static void member_has_moved(struct bench *b) { b->facts.reachability.members[1][0] = REACH_REFUSED; }
static void member_is_down(struct bench *b) { member_has_moved(b), b->view.endpoints[1].member.value = 0; }
static void member_has_a_second_url(struct bench *b)
{
    member_has_moved(b), b->view.list.members[1].peer_urls.count = 2,
                         b->facts.reachability.members[1][1] = REACH_ACCEPTS;
    bench_set(b->view.list.members[1].peer_urls.url[1], URL_BYTES, "http://outside:2380");
}
static void member_keeps_silent(struct bench *b) { b->facts.reachability.members[1][0] = REACH_SILENT; }

/* -- members that know no learners -- */
static void members_of_3_3(struct bench *b)
{
    for (size_t i = 0; i < b->view.list.count; i++)
        bench_set(b->view.list.members[i].version, VERSION_BYTES, i == 0 ? "3.3.27" : "3.4.23");
}
static void so_many_are_in_sync(struct bench *b, size_t count)
{
    members_of_3_3(b), b->facts.sync_is_asked = true, b->facts.voters_in_sync = count;
}
static void three_are_in_sync(struct bench *b) { so_many_are_in_sync(b, 3); }
static void two_are_in_sync(struct bench *b) { so_many_are_in_sync(b, 2); }
static void there_is_only_one(struct bench *b) { so_many_are_in_sync(b, 1), b->view.list.count = 1; }
static void there_are_two(struct bench *b) { so_many_are_in_sync(b, 2), b->view.list.count = 2; }

static void removed_just_now(struct bench *b) { b->facts.since_our_removal_ms = 0; }
static void removed_long_enough_ago(struct bench *b) { b->facts.since_our_removal_ms = 1100; }
static void first_name_is_unknown(struct bench *b) { b->facts.reachability.members[0][0] = REACH_NO_NAME; }
static void last_name_is_unknown(struct bench *b) { b->facts.reachability.members[2][0] = REACH_NO_NAME; }
static void first_has_moved(struct bench *b) { b->facts.reachability.members[0][0] = REACH_REFUSED; }
static void last_has_moved(struct bench *b) { b->facts.reachability.members[2][0] = REACH_REFUSED; }
static void first_name_is_unclear(struct bench *b) { b->facts.reachability.members[0][0] = REACH_UNKNOWN; }
static void last_reports_the_alarm(struct bench *b) { quota_is_below(b), b->view.endpoints[2].no_space.count = 1; }
static void smallest_quota(struct bench *b) { quota_is_below(b), b->facts.quota_bytes = 1; }
static void volume_is_full(struct bench *b) { room(b, 0, 1); }
static void fits_exactly(struct bench *b) { room(b, 388, 260); }
static void our_own_removal(struct bench *b) { b->facts.since_our_removal_ms = 100; }
static void etcd_is_tried(struct bench *b) { b->facts.etcd_is_tried = true; }
static void etcd_starts(struct bench *b) { b->facts.etcd_starts = TRI_YES; }

/* clang-format off */
static const struct row rows[] = {
    {"everybody is reached", all_is_well, REASON_ADD_LEARNER, 0},
    {"nobody was asked", not_asked, REASON_ADD_LEARNER, 0},
    {"the volume is smaller than the database", too_small, REASON_VOLUME_TOO_SMALL, 0},
    {"etcd's log takes the room for it", too_small_beside_the_log, REASON_VOLUME_TOO_SMALL, 0},
    {"log and database fit", large_enough, REASON_ADD_LEARNER, 0},
    {"the log lies elsewhere", log_lies_elsewhere, REASON_ADD_LEARNER, 0},
    {"a volume for one log file", one_log_file_fits, REASON_ADD_LEARNER, 0},
    {"a volume for no log file", no_log_file_fits, REASON_VOLUME_TOO_SMALL, 0},
    {"the database's size is not known", size_is_not_known, REASON_ADD_LEARNER, 0},
    {"a quota below the database", quota_is_below, REASON_QUOTA_TOO_SMALL, 0},
    {"a quota that the database reaches", quota_is_reached, REASON_QUOTA_TOO_SMALL, 0},
    {"a quota above the database", quota_is_above, REASON_ADD_LEARNER, 0},
    {"the quota is not known", quota_is_not_known, REASON_ADD_LEARNER, 0},
    {"no writes are taken in any case", below_and_alarmed, REASON_ADD_LEARNER, 0},
    {"a quota and no word of the size", below_what_nobody_told, REASON_ADD_LEARNER, 0},
    {"a typo in our own URL", own_name_is_unknown, REASON_OWN_URL_UNKNOWN, 0},
    {"a typo in our second URL", second_own_name_is_unknown, REASON_OWN_URL_UNKNOWN, 0},
    {"a way to us that we cannot go ourselves", own_url_keeps_silent, REASON_ADD_LEARNER, 0},
    {"our URL leads to a member", a_member_holds_our_url, REASON_OWN_URL_HELD, BENCH_OURS + 2},
    {"our URL leads to one of the cluster", somebody_of_the_cluster_does, REASON_OWN_URL_HELD, 0},
    {"a member without a name", members_name_is_unknown, REASON_NAME_UNKNOWN, BENCH_OURS + 2},
    {"no word about our name", own_name_is_unclear, REASON_NAMES_UNCLEAR, 0},
    {"no word about a member's name", members_name_is_unclear, REASON_NAMES_UNCLEAR, 0},
    {"no word for ten seconds", unclear_for_long, REASON_ADD_LEARNER, 0},
    {"a living member has moved", member_has_moved, REASON_MEMBER_ELSEWHERE, BENCH_OURS + 2},
    {"a member is down: etcd itself judges that", member_is_down, REASON_ADD_LEARNER, 0},
    {"a living member has a second URL", member_has_a_second_url, REASON_ADD_LEARNER, 0},
    {"a living member's old machine is gone", member_keeps_silent, REASON_MEMBER_ELSEWHERE, BENCH_OURS + 2},
    {"etcd 3.3 takes it for a voter", members_of_3_3, REASON_ADD_VOTER, 0},
    {"and all three are a quorum of four", three_are_in_sync, REASON_ADD_VOTER, 0},
    {"and two are not", two_are_in_sync, REASON_VOTER_AWAY, 0},
    {"a single member of 3.3", there_is_only_one, REASON_SINGLE_MEMBER_TOO_OLD, 0},
    {"two members of 3.3 can remove a third again", there_are_two, REASON_ADD_VOTER, 0},
    {"we took somebody out a moment ago", our_own_removal, REASON_REMOVAL_SPACING, 0},
    {"its etcd is tried just now", etcd_is_tried, REASON_ETCD_IS_TRIED, 0},
    {"its etcd was seen to start", etcd_starts, REASON_ADD_LEARNER, 0},
    {"a removal in this millisecond", removed_just_now, REASON_REMOVAL_SPACING, 0},
    {"a removal 1.1 s ago", removed_long_enough_ago, REASON_ADD_LEARNER, 0},
    {"the first member's name does not exist", first_name_is_unknown, REASON_NAME_UNKNOWN, BENCH_OURS + 1},
    {"the last member's name does not exist", last_name_is_unknown, REASON_NAME_UNKNOWN, BENCH_OURS + 3},
    {"the first member has moved", first_has_moved, REASON_MEMBER_ELSEWHERE, BENCH_OURS + 1},
    {"the last member has moved", last_has_moved, REASON_MEMBER_ELSEWHERE, BENCH_OURS + 3},
    {"the first member's lookup timed out", first_name_is_unclear, REASON_NAMES_UNCLEAR, 0},
    {"only the last member reports NOSPACE", last_reports_the_alarm, REASON_ADD_LEARNER, 0},
    {"a quota of one byte", smallest_quota, REASON_QUOTA_TOO_SMALL, 0},
    {"a full volume", volume_is_full, REASON_VOLUME_TOO_SMALL, 0},
    {"the database and two WAL segments fit exactly", fits_exactly, REASON_ADD_LEARNER, 0},
};
/* clang-format on */

static void a_row_decides(void **state)
{
    const struct row *row = *state;
    struct bench *bench = bench_new();
    struct join_decision decision;

    all(bench, REACH_ACCEPTS);
    row->bend(bench);
    decision = join_decide(&bench->facts);
    assert_string_equal(reason_name(decision.reason), reason_name(row->reason));
    assert_int_equal(decision.action, row->reason == REASON_ADD_LEARNER || row->reason == REASON_ADD_VOTER ? JOIN_ADD
                                      : row->reason == REASON_SINGLE_MEMBER_TOO_OLD                        ? JOIN_REFUSE
                                                                                                           : JOIN_WAIT);
    assert_int_equal(decision.target.value, row->target);
    assert_int_equal(decision.again_in_ms,
                     decision.action == JOIN_WAIT ? bench_again_ms(&bench->facts, decision.reason) : 0);
    free(bench);
}

/* Added for this very volume, then the peer URL changed: nobody else would take that learner out (it would be waited
 * for without end). */
static void our_own_learner_under_an_old_url_is_taken_out(void **state)
{
    struct bench *bench = bench_new();
    struct member *given = bench_member(bench, 0xe0, 9);
    struct join_decision decision;

    (void)state;
    given->is_learner = true;
    given->client_urls.count = 0;
    bench->facts.learners_refused = 1;
    decision = join_decide(&bench->facts);
    assert_int_equal(decision.reason, REASON_LEARNER_BEFORE_US);
    bench->facts.volume.join_record.cluster.value = BENCH_CLUSTER;
    bench->facts.volume.join_record.member.value = 0xe0;
    decision = join_decide(&bench->facts);
    assert_true(decision.action == JOIN_REMOVE && decision.target.value == 0xe0);
    given->client_urls.count = 1; /* it ran: not by this rule */
    assert_int_equal(join_decide(&bench->facts).action, JOIN_WAIT);
    free(bench);
}

/* Neither registered, nor is a voter's entry taken out for it: a person corrects what keeps its etcd from starting. */
static void who_cannot_start_changes_nothing(void **state)
{
    struct bench *bench = bench_new();

    (void)state;
    all(bench, REACH_ACCEPTS);
    bench->facts.etcd_starts = TRI_NO;
    assert_int_equal(join_decide(&bench->facts).reason, REASON_ETCD_CANNOT_START);
    assert_int_equal(join_decide(&bench->facts).action, JOIN_REFUSE);
    bench_listed(bench);
    bench_recorded(bench);
    bench->facts.our_connectivity = CONNECTIVITY_DISCONNECTED;
    bench->facts.has_api = true;
    assert_int_equal(join_decide(&bench->facts).reason, REASON_ETCD_CANNOT_START);
    bench->facts.etcd_starts = TRI_UNKNOWN;
    assert_int_equal(join_decide(&bench->facts).reason, REASON_REPLACE_LOST);
    free(bench);
}

/* Of our own set, never started, and for long nothing has listened where it should be: the roll-out that would mend its
 * pod may wait for us. */
static void a_learner_that_was_left_behind_gives_way(void **state)
{
    struct bench *bench = bench_new();
    struct member *learner = bench_member(bench, 1, 9);
    struct join_decision decision;

    (void)state;
    learner->is_learner = true;
    learner->client_urls.count = 0;
    bench->facts.learners_refused = 1;
    bench_recorded(bench);
    bench_set(bench->record.slots[bench->record.slot_count].name, NAME_BYTES, "pod-9");
    bench->record.slots[bench->record.slot_count++].id.value = 1;
    bench->facts.learner_gone_ms = JOIN_LEARNER_GONE_MS;
    assert_int_equal(join_decide(&bench->facts).action, JOIN_WAIT); /* the voters may hear of it */
    bench->facts.learner_connectivity = CONNECTIVITY_CONNECTED;
    assert_int_equal(join_decide(&bench->facts).action, JOIN_WAIT);
    bench->facts.learner_connectivity = CONNECTIVITY_DISCONNECTED;
    bench->facts.learner_gone_ms = JOIN_LEARNER_GONE_MS - 1;
    assert_int_equal(join_decide(&bench->facts).action, JOIN_WAIT);
    bench->facts.learner_gone_ms = JOIN_LEARNER_GONE_MS;
    decision = join_decide(&bench->facts);
    assert_true(decision.action == JOIN_REMOVE && decision.target.value == 1 &&
                decision.reason == REASON_LEARNER_LEFT_BEHIND);
    learner->client_urls.count = 1; /* it ran */
    assert_int_equal(join_decide(&bench->facts).action, JOIN_WAIT);
    bench->view.list_from = bench->view.list.members[0].id;
    bench_set(bench->view.list.members[0].version, VERSION_BYTES, "3.6.17"); /* it may be a voter that 3.5 promoted */
    assert_int_equal(join_decide(&bench->facts).action, JOIN_WAIT);
    bench_set(bench->view.list.members[0].version, VERSION_BYTES, "3.5.36");
    assert_int_equal(join_decide(&bench->facts).reason, REASON_LEARNER_LEFT_BEHIND);
    learner->client_urls.count = 0;
    bench->record.slot_count--; /* of another set */
    assert_int_equal(join_decide(&bench->facts).action, JOIN_WAIT);
    free(bench);
}

/* Added for this very volume, then its name went astray: no etcd starts with it, and its place becomes free. */
static void an_entry_whose_url_leads_to_a_member_is_taken_back(void **state)
{
    struct bench *bench = bench_new();
    struct member *given = bench_listed(bench);
    struct join_decision decision;

    (void)state;
    given->is_learner = true;
    given->client_urls.count = 0;
    bench->facts.volume.join_record.cluster.value = BENCH_CLUSTER;
    bench->facts.volume.join_record.member.value = BENCH_OURS;
    assert_int_equal(join_decide(&bench->facts).action, JOIN_START_JOINING);
    a_member_holds_our_url(bench);
    decision = join_decide(&bench->facts);
    assert_true(decision.action == JOIN_REMOVE && decision.target.value == BENCH_OURS &&
                decision.reason == REASON_OWN_URL_HELD);
    free(bench);
}

static void up_to_two_wal_segments_are_reserved(void **state)
{
    static const int64_t cases[][2] = {{-1, -1},      {0, 0}, {64000000, 0}, {64000001, 1}, {128000000, 64000000},
                                       {128000001, 1}};
    static struct join_facts facts;

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        facts.free_bytes = cases[i][0];
        assert_int_equal(join_free_bytes_for_db(&facts), cases[i][1]);
    }
}

int main(void)
{
    struct CMUnitTest tests[sizeof rows / sizeof rows[0] + 5];
    size_t count = 0;

    for (; count < sizeof rows / sizeof rows[0]; count++)
        tests[count] =
            (struct CMUnitTest){rows[count].name, a_row_decides, NULL, NULL, (void *)(uintptr_t)&rows[count]};
    tests[count++] = (struct CMUnitTest)cmocka_unit_test(our_own_learner_under_an_old_url_is_taken_out);
    tests[count++] = (struct CMUnitTest)cmocka_unit_test(who_cannot_start_changes_nothing);
    tests[count++] = (struct CMUnitTest)cmocka_unit_test(a_learner_that_was_left_behind_gives_way);
    tests[count++] = (struct CMUnitTest)cmocka_unit_test(an_entry_whose_url_leads_to_a_member_is_taken_back);
    tests[count++] = (struct CMUnitTest)cmocka_unit_test(up_to_two_wal_segments_are_reserved);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
