/* Whom a sidecar asks whether our member is reached at its peer URL, and how it tells that it is not. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "../../agent/sidecar/member_poll.h"
#include "fake_world.h"
#include "scratch.h"

static struct fake_world fake;
static struct sidecar sidecar;
static struct reached reached;
static struct member_id target;

static char asked[128];       /* whose gauges were read last, by the last letter of each address */
static const char *who_is_up; /* whose gauges are, by the same letters; NULL = as fake.shows_connected says */

static void gauges(void *self, const char *const *addresses, size_t count, struct member_id about,
                   struct deadline deadline, struct peer_metrics *out)
{
    (void)self, (void)about, (void)deadline;
    asked[count] = '\0';
    for (size_t i = 0; i < count; i++) {
        asked[i] = addresses[i][strlen(addresses[i]) - 1];
        out[i] = (struct peer_metrics){.was_read = true, .shows_connected = fake.shows_connected};
        if (who_is_up != NULL)
            out[i].shows_connected = strchr(who_is_up, asked[i]) != NULL;
        out[i].address[15] = (uint8_t)asked[i];
    }
}

static int64_t given_ms; /* for the last question to voters */

static void no_status(void *self, const char *const *addresses, size_t count, struct deadline deadline,
                      struct etcd_status *out, bool *known)
{
    (void)self, (void)addresses, (void)out;
    given_ms = deadline_left_ms(deadline);
    memset(known, 0, count * sizeof *known);
}

/* "http://silent..." is, and "http://refuses..." does. */
static void reach(void *self, const char *const *urls, size_t count, struct deadline deadline, enum reach *out)
{
    (void)self, (void)deadline;
    for (size_t i = 0; i < count; i++)
        out[i] = strstr(urls[i], "//silent") != NULL    ? REACH_SILENT
                 : strstr(urls[i], "//refuses") != NULL ? REACH_REFUSED
                                                        : REACH_ACCEPTS;
}

static int set_up(void **state)
{
    if (scratch_make(state) != 0)
        return -1;
    fake_world_init(&fake, *state, 5);
    fake_world_sidecar(&fake, &sidecar);
    memset(&reached, 0, sizeof reached);
    target = sidecar.iteration.id;
    who_is_up = NULL;
    return 0;
}

/* For so long, four times a second. */
static enum tri after(int64_t ms)
{
    enum tri verdict = TRI_UNKNOWN;

    for (; ms >= 0; ms -= 250, fake.jumped_ms += 250)
        verdict = reached_ask(&reached, &sidecar.iteration, target);
    return verdict;
}

static void who_is_not_reached_says_by_how_many_it_is(void **state)
{
    struct message message;

    (void)state;
    assert_int_not_equal(after(1000), TRI_YES);
    reached_describe(&reached, &sidecar.iteration, REASON_UNREADY_UNREACHED, &message);
    assert_non_null(strstr(message.text,
                           "0 of the 2 required voters can connect to http://etcd-0.peers:2380; from this pod, the "
                           "connection succeeds; it is unreachable from etcd-1 (http://1), "));
    fake.reach = REACH_REFUSED;
    snprintf(sidecar.usher.view.list.members[0].peer_urls.url[0], URL_BYTES, "http://moved:2380");
    assert_int_not_equal(after(1000), TRI_YES);
    reached_describe(&reached, &sidecar.iteration, REASON_UNREADY_UNREACHED, &message);
    assert_non_null(strstr(message.text, "http://moved:2380; from this pod, the connection is refused"));
}

static void who_was_reached_once_is_not_asked_about_again(void **state)
{
    unsigned reads;

    (void)state;
    fake.shows_connected = true;
    assert_int_equal(after(1000), TRI_YES);
    reads = fake.gauge_reads;
    fake.shows_connected = false;
    assert_int_equal(after(1000), TRI_YES);
    assert_int_equal(fake.gauge_reads, reads);
}

/* A client URL that leads elsewhere tells of somebody else's connections. */
static void only_who_answers_as_that_voter_is_heard(void **state)
{
    (void)state;
    fake.shows_connected = true;
    memset(fake.answers_status, 0, sizeof fake.answers_status);
    assert_int_not_equal(after(1000), TRI_YES);
}

static void without_a_list_nothing_is_known_and_alone_nobody_is_needed(void **state)
{
    (void)state;
    fake.shows_connected = true;
    sidecar.usher.view.live = LIVE_NO_QUORUM;
    assert_int_equal(after(1000), TRI_UNKNOWN);
    sidecar.usher.view.live = LIVE_REACHABLE;
    sidecar.usher.view.list.count = 1;
    fake.shows_connected = false;
    assert_int_equal(after(0), TRI_YES);
    assert_true(reached.is_shown);
}

static void a_new_url_is_a_new_question(void **state)
{
    (void)state;
    fake.shows_connected = true;
    assert_int_equal(after(1000), TRI_YES);
    fake.shows_connected = false;
    snprintf(sidecar.usher.view.list.members[0].peer_urls.url[0], URL_BYTES, "http://moved:2380");
    assert_int_not_equal(after(1000), TRI_YES);
}

/* Those of who answers as itself, and for this cluster: two of the four others are needed. */
static void whose_gauges_count(void **state)
{
    (void)state;
    fake.world.etcd.read_peer_metrics = gauges;
    fake.answers_status[2] = false;
    who_is_up = "12";
    assert_int_not_equal(after(1000), TRI_YES);
    assert_string_equal(asked, "1234");
    who_is_up = "13";
    assert_int_equal(after(1000), TRI_YES);
    memset(&reached, 0, sizeof reached);
    fake.view.cluster.value = 9;
    assert_int_not_equal(after(1000), TRI_YES);
}

static const char *callers; /* at our peer port: each holds one connection, at the address by its letter */

static void peer_callers(void *self, struct tcp_callers *out)
{
    (void)self;
    for (out->count = 0; callers[out->count] != '\0'; out->count++) {
        out->of[out->count] = (struct tcp_caller){.port = 1};
        out->of[out->count].address[15] = (uint8_t)callers[out->count];
    }
}

/* Of other sets, so that a dial may hang: who is seen to have dialled us is not waited for. */
static void who_is_on_the_line_is_not_waited_for(void **state)
{
    (void)state;
    fake.world.etcd.read_peer_metrics = gauges;
    fake.world.network.read_peer_connections = peer_callers;
    fake.shows_connected = true;
    sidecar.usher.record = fake.record;
    for (size_t i = 1; i < 5; i++)
        sidecar.usher.record.slots[i].id.value = 70 + i;
    callers = "13";
    assert_int_not_equal(after(0), TRI_YES); /* they may have come a moment ago */
    assert_int_equal(after(0), TRI_YES);
    memset(&reached, 0, sizeof reached);
    callers = "1"; /* one is too few */
    assert_int_not_equal(after(1000), TRI_YES);
    memset(&reached, 0, sizeof reached);
    callers = "13";
    sidecar.usher.other_learner.id.value = 9; /* behind the same address, perhaps */
    assert_int_not_equal(after(1000), TRI_YES);
    sidecar.usher.other_learner.id.value = 0;
    memset(&reached, 0, sizeof reached);
    target.value = 2; /* who dials another member is not seen here */
    assert_int_not_equal(after(1000), TRI_YES);
}

static void all_at_one_address(void *self, const char *const *addresses, size_t count, struct member_id about,
                               struct deadline deadline, struct peer_metrics *out)
{
    gauges(self, addresses, count, about, deadline, out);
    for (size_t i = 0; i < count; i++)
        out[i].address[15] = '1';
}

/* Behind a router: one of them is on the line, nobody knows who, and how many. */
static void one_address_is_one_voter(void **state)
{
    (void)state;
    fake.world.etcd.read_peer_metrics = all_at_one_address;
    fake.world.network.read_peer_connections = peer_callers;
    fake.shows_connected = true;
    fake.reach = REACH_SILENT;
    callers = "1111";
    assert_int_not_equal(after(1000), TRI_YES);
    sidecar.usher.view.list.count = 3; /* of two others one is enough */
    assert_int_equal(after(0), TRI_YES);
}

/* A promotion, and all that the sidecar does beside it, waits for who keeps silent. */
static void voters_have_a_second_to_answer(void **state)
{
    (void)state;
    fake.world.etcd.read_statuses = no_status;
    (void)after(0);
    assert_in_range(given_ms, 1, 1000);
}

/* The only voter is ours, and no client URL of it is known yet: a learner needs it all the same. */
static void a_learner_beside_one_voter(void **state)
{
    (void)state;
    target.value = 2;
    fake.world.etcd.read_peer_metrics = gauges;
    sidecar.usher.view.list.count = 2;
    sidecar.usher.view.list.members[1].is_learner = true;
    sidecar.usher.view.list.members[0].client_urls.count = sidecar.usher.view.endpoint_count = 0;
    assert_int_not_equal(after(1000), TRI_YES);
    assert_string_equal(asked, "0");
    fake.shows_connected = true;
    assert_int_equal(after(1000), TRI_YES);
    assert_int_equal(reached.reached_count, 1);
}

/* etcd 3.6 can list voters as learners that 3.5 promoted: a list of learners alone does not say that nobody has to
 * reach this one. */
static void a_list_without_voters_is_wrong(void **state)
{
    (void)state;
    target.value = 2;
    fake.world.etcd.read_peer_metrics = gauges;
    for (size_t i = 0; i < sidecar.usher.view.list.count; i++)
        sidecar.usher.view.list.members[i].is_learner = true;
    for (size_t i = 0; i < sidecar.usher.view.endpoint_count; i++)
        sidecar.usher.view.endpoints[i].is_learner = i == 1 || i == 4; /* in their own words */
    assert_int_not_equal(after(1000), TRI_YES);
    assert_string_equal(asked, "023");
    fake.shows_connected = true;
    assert_int_equal(after(1000), TRI_YES);
}

/* A dial from there may hang for two seconds, with the gauge up: whichever of them is of another set. */
static void another_set_needs_longer(void **state)
{
    (void)state;
    fake.shows_connected = true;
    assert_int_equal(after(500), TRI_YES);
    for (size_t other = 1; other < 5; other++) {
        memset(&reached, 0, sizeof reached);
        sidecar.usher.record = fake.record;
        sidecar.usher.record.slots[other].id.value = 77;
        assert_int_not_equal(after(2250), TRI_YES);
        assert_int_equal(after(500), TRI_YES);
    }
}

/* etcd tries all of its URLs in turn: the worst of them is told. */
static void of_several_urls_one_may_hang(void **state)
{
    static const struct {
        const char *urls[3];
        enum reach from_here;
    } rows[] = {{{"http://a", "http://b", "http://silent"}, REACH_SILENT},
                {{"http://a", "http://refuses", "http://b"}, REACH_REFUSED},
                {{"http://silent", "http://a", "http://b"}, REACH_SILENT},
                {{"http://b", "http://a", "http://c"}, REACH_ACCEPTS}};
    struct url_list *urls = &sidecar.usher.view.list.members[0].peer_urls;

    (void)state;
    fake.world.network.probe = reach;
    urls->count = 3;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        for (size_t k = 0; k < 3; k++)
            snprintf(urls->url[k], URL_BYTES, "%s", rows[i].urls[k]);
        memset(&reached, 0, sizeof reached);
        (void)after(0);
        assert_int_equal(reached.from_here, rows[i].from_here);
    }
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, scratch_remove)
    static const struct CMUnitTest tests[] = {
        TEST(who_is_not_reached_says_by_how_many_it_is),
        TEST(who_was_reached_once_is_not_asked_about_again),
        TEST(only_who_answers_as_that_voter_is_heard),
        TEST(without_a_list_nothing_is_known_and_alone_nobody_is_needed),
        TEST(a_new_url_is_a_new_question),
        TEST(whose_gauges_count),
        TEST(who_is_on_the_line_is_not_waited_for),
        TEST(one_address_is_one_voter),
        TEST(voters_have_a_second_to_answer),
        TEST(a_learner_beside_one_voter),
        TEST(a_list_without_voters_is_wrong),
        TEST(another_set_needs_longer),
        TEST(of_several_urls_one_may_hang),
    };
    return cmocka_run_group_tests_name("sidecar_reached", tests, NULL, NULL);
}
