/* The evidence that the voters can reach a member at its peer URL, and how long it takes to collect. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "fake_world.h"
#include "member/tasks/member_poll.h"
#include "scratch.h"
#include "usher/launcher/trial_protocol.h"

static struct fake_world fake;
static struct sidecar sidecar;
static const struct iteration *const iteration = &sidecar.iteration;
static struct member *const members = sidecar.usher.view.list.members;
static struct reached reached;

static struct peer_metrics metrics[3]; /* by member index */
static enum reach probes[2];           /* by peer URL */
static uint8_t caller;                 /* the first address byte of a connection to our peer port; 0 = none */
static int64_t round_ms;

static void read_metrics(void *self, const char *const *addresses, size_t count, struct member_id target,
                         struct deadline deadline, struct peer_metrics *out)
{
    (void)self, (void)target, (void)deadline;
    fake.metric_reads++;
    for (size_t i = 0; i < count; i++)
        out[i] = metrics[addresses[i][strlen("http://")] - '0'];
    fake.jumped_ms += round_ms;
}

static void probe(void *self, const char *const *urls, size_t count, struct deadline deadline, enum reach *out)
{
    (void)self;
    assert_in_range(deadline_left_ms(deadline), 0, 1000);
    fake.reaches++;
    for (size_t i = 0; i < count; i++)
        out[i] = probes[strstr(urls[i], "second") != NULL];
}

static void read_connections(void *self, struct tcp_callers *out)
{
    (void)self;
    if (caller != 0)
        out->of[out->count++] = (struct tcp_caller){.address = {caller}, .port = 40000};
}

/* Three voters that are connected to each other. We are member 1. */
static int set_up(void **state)
{
    if (scratch_make(state) != 0)
        return -1;
    fake_world_init(&fake, *state, 3);
    fake.members.read_peer_metrics = read_metrics;
    fake.world.network.probe = probe;
    fake.world.network.read_peer_connections = read_connections;
    fake_world_sidecar(&fake, &sidecar);
    for (uint8_t i = 0; i < 3; i++)
        metrics[i] = (struct peer_metrics){.was_read = true, .shows_connected = true, .address = {(uint8_t)(i + 1)}};
    probes[0] = probes[1] = REACH_ACCEPTS;
    caller = 0;
    round_ms = 0;
    reached = (struct reached){0};
    return 0;
}

static enum tri ask(uint64_t target) { return reached_ask(&reached, iteration, (struct member_id){target}); }

/* Starts a new check, and returns the time from its first round to the round that proves reachability; -1 = none does.
 */
static int64_t proof_ms(uint64_t target)
{
    static const int64_t times_ms[] = {0, 1, 250, 2500, 3500};

    reached = (struct reached){0};
    for (size_t i = 0; i < sizeof times_ms / sizeof times_ms[0]; i++) {
        fake.jumped_ms += i > 0 ? times_ms[i] - times_ms[i - 1] - round_ms : 0;
        if (ask(target) == TRI_YES)
            return times_ms[i];
    }
    return -1;
}

static void a_proof_lasts_until_the_member_or_its_url_changes(void **state)
{
    (void)state;
    assert_int_equal(proof_ms(1), 250);
    assert_int_equal(ask(1), TRI_YES);
    assert_true(fake.metric_reads == 3 && fake.reaches == 1);
    snprintf(members[0].peer_urls.url[0], URL_BYTES, "http://moved:2380");
    assert_int_equal(ask(1), TRI_UNKNOWN);
    assert_string_equal(reached.url, "http://moved:2380");
    assert_int_equal(reached.since_ms, iteration_now_ms(iteration));
    assert_int_equal(proof_ms(1), 250);
    members[1].peer_urls = members[0].peer_urls;
    assert_int_equal(ask(2), TRI_UNKNOWN);
}

static void a_dial_hangs_for_the_election_timeout(void **state)
{
    (void)state;
    probes[0] = REACH_TIMEOUT;
    assert_int_equal(proof_ms(1), 2500);
    scratch_write(scratch_path("%s/" ETCD_ELECTION_FILE, fake.settings.plan_dir), "10000", 5);
    assert_int_equal(proof_ms(1), -1);
}

static void nothing_is_queried_without_a_listed_url(void **state)
{
    (void)state;
    assert_int_equal(ask(9), TRI_UNKNOWN);
    members[1].peer_urls.count = 0;
    assert_int_equal(ask(2), TRI_UNKNOWN);
    sidecar.usher.view.live = LIVE_NO_QUORUM;
    assert_int_equal(ask(1), TRI_UNKNOWN);
    assert_true(fake.metric_reads == 0 && fake.reaches == 0);
}

static void a_single_voter_needs_no_proof_but_its_learner_does(void **state)
{
    (void)state;
    members[1].is_learner = members[2].is_learner = true;
    assert_int_equal(proof_ms(1), 0);
    assert_int_equal(fake.metric_reads, 0);
    assert_int_equal(proof_ms(2), 250);
}

static void a_round_without_voters_proves_nothing(void **state)
{
    static struct member_poll poll;

    (void)state;
    member_poll_begin(&poll, (struct member_id){1}, "http://0");
    assert_int_equal(reached_evaluate(&reached, iteration, &poll), TRI_UNKNOWN);
    assert_int_equal(proof_ms(1), 250);
    assert_int_equal(reached_evaluate(&reached, iteration, &poll), TRI_YES);
}

static void the_proof_takes_longer_if_a_connection_attempt_may_hang(void **state)
{
    (void)state;
    probes[0] = REACH_TIMEOUT;
    assert_int_equal(proof_ms(1), 2500);
    members[0].peer_urls.count = 2;
    snprintf(members[0].peer_urls.url[1], URL_BYTES, "http://second:2380");
    assert_int_equal(proof_ms(1), 2500);
    probes[0] = REACH_ACCEPTS;
    assert_int_equal(proof_ms(1), 250);
    probes[1] = REACH_TIMEOUT;
    assert_int_equal(proof_ms(1), 2500);
    metrics[1].response_ms = metrics[2].response_ms = 200; /* their election timeout is then two seconds */
    assert_int_equal(proof_ms(1), 3500);
}

static void distant_voters_and_those_of_another_set_may_hang(void **state)
{
    (void)state;
    round_ms = 100;
    assert_int_equal(proof_ms(1), 250);
    round_ms = 101;
    assert_int_equal(proof_ms(1), 2500);
    round_ms = 0;
    sidecar.usher.record.slot_count = 2;
    assert_int_equal(proof_ms(1), 2500);
    sidecar.usher.record.slot_count = 3;
    sidecar.usher.record.slots[1].id.value = 9;
    assert_int_equal(proof_ms(1), 2500);
    sidecar.usher.record.state = RECORD_UNREADABLE;
    assert_int_equal(proof_ms(1), 250);
}

static void a_voter_on_this_machine_cannot_hang_on_our_url(void **state)
{
    (void)state;
    probes[0] = REACH_TIMEOUT;
    metrics[2].is_here = true;
    caller = 3; /* a local connection may come from any process */
    assert_int_equal(proof_ms(1), 250);
    assert_int_equal(proof_ms(2), 2500);
}

static void a_voters_connection_to_our_peer_port_shortens_the_proof(void **state)
{
    (void)state;
    probes[0] = REACH_TIMEOUT;
    caller = 3;
    assert_int_equal(proof_ms(1), 1);
    assert_int_equal(proof_ms(2), 2500);      /* it says nothing about another member's port */
    sidecar.usher.other_learner.id.value = 9; /* it may be that learner's connection */
    assert_int_equal(proof_ms(1), 2500);
    sidecar.usher.other_learner.id.value = 0;
    snprintf(members[0].peer_urls.url[0], URL_BYTES, "https://etcd-0.peers:2380"); /* the handshake may still fail */
    assert_int_equal(proof_ms(1), 250);
}

/* With five voters, counting it for both would prove what only one of them has shown. */
static void a_connection_from_a_shared_address_counts_for_one_voter(void **state)
{
    static const struct {
        bool shows_connected[2];
        uint64_t denied;
    } rows[] = {{{false, true}, 2}, {{true, false}, 3}, {{false, false}, 3}};

    (void)state;
    caller = metrics[2].address[0] = metrics[1].address[0];
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        reached = (struct reached){0};
        metrics[1].shows_connected = rows[i].shows_connected[0];
        metrics[2].shows_connected = rows[i].shows_connected[1];
        assert_int_equal(ask(1), TRI_NO);
        fake.jumped_ms += REACHED_HELD_MS;
        assert_int_equal(ask(1), TRI_YES);
        assert_int_equal(reached.denied_count, 1);
        assert_int_equal(reached.denied[0].value, rows[i].denied);
    }
}

static void voters_without_a_connection_are_named(void **state)
{
    char names[DENIED_BYTES] = "stale";

    (void)state;
    metrics[1].shows_connected = metrics[2].shows_connected = false;
    assert_int_equal(ask(1), TRI_NO);
    assert_int_equal(ask(1), TRI_NO);
    reached_name_denied(&reached, iteration, names);
    assert_string_equal(names, "etcd-1 (http://1), etcd-2 (http://2)");
    sidecar.usher.view.endpoint_count = members[1].client_urls.count = 0;
    members[2].id.value = 9;
    reached_name_denied(&reached, iteration, names);
    assert_string_equal(names, "etcd-1 (no URL)");
}

static void an_unresponsive_voter_reports_no_failure(void **state)
{
    (void)state;
    metrics[1].shows_connected = false;
    fake.answers_status[1] = false;
    metrics[2] = (struct peer_metrics){0};
    assert_int_equal(ask(1), TRI_UNKNOWN);
    assert_true(reached.denied_count == 0 && reached.reached_count == 0 && reached.needed == 1);
}

static void the_message_has_the_counts_and_our_own_probe(void **state)
{
    static const struct {
        enum reach reach;
        const char *text;
    } rows[] = {{REACH_UNKNOWN, "not tested"},
                {REACH_NO_NAME, "does not resolve"},
                {REACH_REFUSED, "is refused"},
                {REACH_TIMEOUT, "times out"},
                {REACH_ACCEPTS, "succeeds"}};
    struct message message = {0};

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        reached = (struct reached){0};
        probes[0] = rows[i].reach;
        assert_int_equal(ask(1), TRI_UNKNOWN);
        reached_describe(&reached, iteration, REASON_OWN_URL_HELD, &message);
        assert_non_null(strstr(message.text, reason_sentence(REASON_OWN_URL_HELD)));
        assert_non_null(strstr(message.text, "1 of the 1 required voters can connect to http://etcd-0.peers:2380"));
        assert_non_null(strstr(message.text, rows[i].text));
        assert_null(strstr(message.text, "unreachable from"));
    }
    metrics[1].was_read = metrics[2].shows_connected = false;
    assert_int_equal(ask(1), TRI_NO);
    reached_describe(&reached, iteration, REASON_OWN_URL_HELD, &message);
    assert_non_null(strstr(message.text, "0 of the 1 "));
    assert_non_null(strstr(message.text, "unreachable from etcd-2 (http://2)"));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, scratch_remove)
    static const struct CMUnitTest tests[] = {
        TEST(a_proof_lasts_until_the_member_or_its_url_changes),
        TEST(nothing_is_queried_without_a_listed_url),
        TEST(a_dial_hangs_for_the_election_timeout),
        TEST(a_single_voter_needs_no_proof_but_its_learner_does),
        TEST(a_round_without_voters_proves_nothing),
        TEST(the_proof_takes_longer_if_a_connection_attempt_may_hang),
        TEST(distant_voters_and_those_of_another_set_may_hang),
        TEST(a_voter_on_this_machine_cannot_hang_on_our_url),
        TEST(a_voters_connection_to_our_peer_port_shortens_the_proof),
        TEST(a_connection_from_a_shared_address_counts_for_one_voter),
        TEST(voters_without_a_connection_are_named),
        TEST(an_unresponsive_voter_reports_no_failure),
        TEST(the_message_has_the_counts_and_our_own_probe),
    };
    return cmocka_run_group_tests_name("member_poll_reached", tests, NULL, NULL);
}
