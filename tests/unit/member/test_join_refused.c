/* etcd refuses a member add because a voter is unavailable: which endpoint gets the retry, and which member the message
 * names. Also tests that peer URLs are probed only immediately before an add. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "fake_world.h"
#include "join_message_line.h"
#include "member/join/observe_needs.h"
#include "scratch.h"
#include "usher/member/join/apply.h"
#include "usher/member/join/observe.h"
#include "usher/member/messages/wait_details.h"

enum { LONG_MS = 9000 };

static struct fake_world fake;
static struct usher usher;
static struct usher_error err;

static int set_up(void **state)
{
    if (scratch_make(state) != 0)
        return -1;
    fake_world_init(&fake, *state, 3);
    memset(&usher, 0, sizeof usher);
    usher_init(&usher, &fake.settings, &fake.world, &fake.store);
    usher.view = fake.view;
    usher.record = fake.record;
    fake.answer =
        (struct etcd_answer){.outcome = CALL_REFUSED, .refusal = REFUSAL_UNHEALTHY_CLUSTER, .cluster = {FAKE_CLUSTER}};
    snprintf(fake.answer.message, sizeof fake.answer.message, "etcdserver: unhealthy cluster");
    return 0;
}

static void add(void)
{
    struct join_decision decision = {.action = JOIN_ADD, .reason = REASON_ADD_LEARNER, .cluster = {FAKE_CLUSTER}};
    int64_t again_in_ms = -1;

    assert_int_equal(apply_join(&usher, &decision, &again_in_ms, &err), APPLY_REFUSED);
    assert_true(again_in_ms > 0);
}

/* Only some voters may have lost the connection, for example during a rolling switch to peer TLS. */
static void retries_rotate_through_the_voters(void **state)
{
    static const char *const asked[] = {"http://0", "http://1", "http://2", "http://0"};

    (void)state;
    for (size_t i = 0; i < sizeof asked / sizeof asked[0]; i++) {
        add();
        assert_string_equal(fake.written_to, asked[i]);
    }
    fake.answer.refusal = REFUSAL_TOO_MANY_LEARNERS; /* every voter would return this error */
    add();
    add();
    assert_string_equal(fake.written_to, "http://0");
}

/* A restarting voter is back within seconds. If it stays unavailable, the message gives its ID, slot and URL. */
static void a_voter_that_stays_unavailable_is_named(void **state)
{
    (void)state;
    usher.view.endpoints[2].member.value = 0;
    usher.view.endpoints[2].state = ENDPOINT_UNREACHABLE;
    fake.answers_status[2] = false;
    add();
    assert_non_null(strstr(err.text, "etcdserver: unhealthy cluster"));
    usher.progress.waiting_for = REASON_VOTER_AWAY;
    usher.progress.waiting_since_ms = fake.world.clock.now_ms(&fake);
    fake.jumped_ms += LONG_MS;
    add();
    assert_non_null(strstr(err.text, "member 3 (etcd-2, http://etcd-2.peers:2380) does not respond"));
    assert_non_null(strstr(err.text, "etcd-usher remove-member 3"));
    assert_null(strstr(err.text, "etcd-1"));
}

/* All voters respond, but one has no peer connections. The message must not suggest a removal. */
static void a_missing_peer_connection_is_named(void **state)
{
    char text[WAIT_DETAILS_BYTES];

    (void)state;
    unavailable_voters_line(&usher, "http://1", text, sizeof text);
    assert_non_null(
        strstr(text, "member 2 (etcd-1, http://etcd-1.peers:2380) has no peer connection to member 1 (etcd-0"));
    assert_null(strstr(text, "remove"));
    fake.shows_connected = true;
    unavailable_voters_line(&usher, "http://1", text, sizeof text);
    assert_non_null(strstr(text, "all voters respond"));
}

static void peer_urls_are_probed_only_before_an_add(void **state)
{
    (void)state;
    fake.record = (struct set_record){.state = RECORD_EMPTY};
    fake.settings.join.slot_name[0] = 'x';
    snprintf(fake.settings.join.peer_urls.url[0], URL_BYTES, "http://new:2380");
    fake.settings.data_dir[0] = '\0'; /* without a data directory, no add is due */
    observe_join(&usher);
    assert_int_equal(fake.reaches, 0);
    assert_false(usher.facts.reachability.is_asked);
    usher.facts.data_dir_state = DATA_DIR_GOOD;
    usher.facts.wal.state = WAL_NONE;
    usher.facts.volume.is_readable = TRI_YES;
    usher.facts.etcd_runs_here = TRI_NO;
    usher.facts.free_bytes = -1;
    fake.reach = REACH_NO_NAME;
    observe_needed_facts(&usher, JOIN_FACT_REACHABILITY - 1);
    assert_int_equal(fake.reaches, 1);
    assert_int_equal(join_decide(&usher.facts).reason, REASON_OWN_URL_UNKNOWN);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(retries_rotate_through_the_voters, set_up, scratch_remove),
        cmocka_unit_test_setup_teardown(a_voter_that_stays_unavailable_is_named, set_up, scratch_remove),
        cmocka_unit_test_setup_teardown(a_missing_peer_connection_is_named, set_up, scratch_remove),
        cmocka_unit_test_setup_teardown(peer_urls_are_probed_only_before_an_add, set_up, scratch_remove),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
