/* Tests when a member updates its own peer URL in the member list. Each row changes the base case: one of three voters
 * has a new URL, which one other voter has reached. Its former URL is unreachable. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "member/tasks/rules/url_decision.h"

struct fixture {
    struct url_facts facts;
    struct cluster_view view;
    struct url_list peer_urls;
};

static void set_url(struct url_list *list, size_t at, const char *url)
{
    if (list->count <= at)
        list->count = at + 1;
    snprintf(list->url[at], URL_BYTES, "%s", url);
}

static struct fixture *fixture_new(void)
{
    struct fixture *b = calloc(1, sizeof *b);

    if (b == NULL)
        abort();
    b->view.live = LIVE_REACHABLE;
    b->view.cluster.value = b->facts.cluster.value = 0xc1;
    b->view.list.count = 3;
    for (size_t i = 0; i < 3; i++) {
        char url[URL_BYTES];
        snprintf(url, sizeof url, "http://old-%zu:2380", i);
        b->view.list.members[i].id.value = 0xa0 + i;
        set_url(&b->view.list.members[i].peer_urls, 0, url);
        b->facts.health.is_healthy[i] = true;
    }
    b->facts.view = &b->view;
    b->facts.ours.value = 0xa0;
    b->facts.peer_urls = &b->peer_urls;
    set_url(&b->peer_urls, 0, "http://new-0:2380");
    b->facts.reach[0] = REACH_ACCEPTS;
    b->facts.former_reach[0] = REACH_NO_NAME;
    b->facts.witness_count = 1;
    return b;
}

static void plain(struct fixture *b) { (void)b; }
static void zeroed(struct fixture *b) { b->facts = (struct url_facts){0}; }
static void as_listed(struct fixture *b) { set_url(&b->peer_urls, 0, "http://old-0:2380/"); }
static void some_listed(struct fixture *b) { set_url(&b->peer_urls, 1, "http://old-0:2380"); }
static void more_listed(struct fixture *b) { set_url(&b->view.list.members[0].peer_urls, 1, "http://new-0:2380"); }
static void no_urls(struct fixture *b) { b->peer_urls.count = 0; }
static void learner(struct fixture *b) { b->view.list.members[0].is_learner = true; }
static void not_listed(struct fixture *b) { b->facts.ours.value = 0xb0; }
static void own_id_unknown(struct fixture *b) { b->facts.ours.value = 0; }
static void no_quorum(struct fixture *b) { b->view.live = LIVE_NO_QUORUM; }
static void another_cluster(struct fixture *b) { b->view.cluster.value = 0xc2; }
static void taken(struct fixture *b) { set_url(&b->peer_urls, 0, "http://old-1:2380"); }
static void held(struct fixture *b) { b->facts.holder = (struct url_holder){.is_held = true, .member = {0xa1}}; }
static void taken_by_a_member_running_elsewhere(struct fixture *b)
{
    taken(b), set_url(&b->view.list.members[1].client_urls, 0, "http://old-0:2379"), held(b);
}
static void taken_by_a_member_running_there(struct fixture *b)
{
    taken(b), set_url(&b->view.list.members[1].client_urls, 0, "http://OLD-1:2379");
}
static void taken_by_an_unresponsive_member(struct fixture *b)
{
    taken_by_a_member_running_elsewhere(b), b->facts.health.is_healthy[1] = false;
}
static void not_probed(struct fixture *b) { b->facts.reach[0] = REACH_UNKNOWN; }
static void no_name(struct fixture *b) { b->facts.reach[0] = REACH_NO_NAME; }
static void refused(struct fixture *b) { b->facts.reach[0] = REACH_REFUSED; }
static void times_out(struct fixture *b) { b->facts.reach[0] = REACH_TIMEOUT; }
static void second_times_out(struct fixture *b)
{
    set_url(&b->peer_urls, 1, "http://new:1"), b->facts.reach[1] = REACH_TIMEOUT;
}
static void one_down(struct fixture *b) { b->facts.health.is_healthy[2] = false; }
static void both_work(struct fixture *b) { b->facts.former_reach[0] = REACH_ACCEPTS; }
static void both_work_one_down(struct fixture *b) { both_work(b), one_down(b); }
static void from_localhost(struct fixture *b)
{
    both_work_one_down(b), set_url(&b->view.list.members[0].peer_urls, 0, "http://localhost:2380");
}
static void from_ipv6_loopback(struct fixture *b)
{
    both_work_one_down(b), set_url(&b->view.list.members[0].peer_urls, 0, "http://[::1]:2380");
}
static void to_tls_one_down(struct fixture *b)
{
    both_work_one_down(b), set_url(&b->peer_urls, 0, "https://old-0:2380");
}
static void both_work_of_two(struct fixture *b)
{
    both_work(b), b->view.list.count = 2, b->facts.health.is_healthy[1] = false;
}
static void alone(struct fixture *b) { both_work(b), b->view.list.count = 1; }
static void unconfirmed(struct fixture *b) { b->facts.witness_count = 0; }
static void confirmed_by_all(struct fixture *b) { both_work(b), b->facts.witness_count = 2; }
static void rejected(struct fixture *b) { confirmed_by_all(b), b->facts.is_rejected = true; }
static void former_is_reused(struct fixture *b) { both_work(b), b->facts.is_disconnected = true; }
static void dns_lags(struct fixture *b) { unconfirmed(b), b->facts.is_disconnected = true; }
static void behind_nat(struct fixture *b)
{
    unconfirmed(b), set_url(&b->view.list.members[0].peer_urls, 0, "http://10.0.0.1:2380");
}
static void address_is_lost(struct fixture *b) { behind_nat(b), b->facts.is_disconnected = true; }
static void address_is_firewalled(struct fixture *b) { address_is_lost(b), both_work(b); }
static void alone_with_domain(struct fixture *b) { alone(b), set_url(&b->peer_urls, 0, "http://new-0.test:2380"); }
static void alone_to_localhost(struct fixture *b) { alone(b), set_url(&b->peer_urls, 0, "http://127.0.0.1:2380"); }
static void alone_from_localhost(struct fixture *b) { from_localhost(b), alone(b); }
static void to_address(struct fixture *b) { confirmed_by_all(b), set_url(&b->peer_urls, 0, "http://10.0.0.2:2380"); }
static void to_pod_ip(struct fixture *b) { to_address(b), b->facts.is_pod = true; }
static void to_next_pod_ip(struct fixture *b) { address_is_lost(b), to_pod_ip(b); }
static void to_dashed_ip(struct fixture *b) { to_pod_ip(b), set_url(&b->peer_urls, 0, "http://10-0-0-2.a.b.svc:2380"); }
static void to_pod_record(struct fixture *b) { to_pod_ip(b), set_url(&b->peer_urls, 0, "http://fd00--2.a.pod.b:2380"); }
static void to_pod_name(struct fixture *b) { confirmed_by_all(b), b->facts.is_pod = true; }

static const struct row {
    const char *name;
    void (*arrange)(struct fixture *);
    enum url_action action;
    enum reason reason;
} rows[] = {
    {"moved", plain, URL_UPDATE, REASON_URL_CORRECTED},
    {"nothing is known", zeroed, URL_NOTHING, REASON_UNKNOWN},
    {"as listed, but for a slash", as_listed, URL_NOTHING, REASON_UNKNOWN},
    {"one of two is listed", some_listed, URL_NOTHING, REASON_UNKNOWN},
    {"an administrator added a second URL", more_listed, URL_NOTHING, REASON_UNKNOWN},
    {"never with an empty list", no_urls, URL_NOTHING, REASON_UNKNOWN},
    {"never for a learner", learner, URL_NOTHING, REASON_UNKNOWN},
    {"not in the list", not_listed, URL_NOTHING, REASON_UNKNOWN},
    {"our ID is not known", own_id_unknown, URL_NOTHING, REASON_UNKNOWN},
    {"no quorum", no_quorum, URL_NOTHING, REASON_UNKNOWN},
    {"another cluster's list", another_cluster, URL_NOTHING, REASON_UNKNOWN},
    {"another member has it", taken, URL_WAIT, REASON_URL_TAKEN},
    {"another member has it, and runs at our former address", taken_by_a_member_running_elsewhere, URL_UPDATE,
     REASON_URL_CORRECTED},
    {"another member has it, and runs there", taken_by_a_member_running_there, URL_WAIT, REASON_URL_TAKEN},
    {"another member has it, and is unresponsive", taken_by_an_unresponsive_member, URL_WAIT, REASON_URL_TAKEN},
    {"it resolves to another member", held, URL_WAIT, REASON_URL_TAKEN},
    {"not tried", not_probed, URL_WAIT, REASON_URL_UNREACHABLE},
    {"a typo: no such name", no_name, URL_WAIT, REASON_URL_UNREACHABLE},
    {"nothing listens there", refused, URL_WAIT, REASON_URL_UNREACHABLE},
    {"the connection times out", times_out, URL_WAIT, REASON_URL_UNREACHABLE},
    {"one of two times out", second_times_out, URL_WAIT, REASON_URL_UNREACHABLE},
    {"a voter is down, and our former URL is unreachable", one_down, URL_UPDATE, REASON_URL_CORRECTED},
    {"the former URL still works", both_work, URL_WAIT, REASON_URL_WAITS},
    {"every voter has reached the new one", confirmed_by_all, URL_UPDATE, REASON_URL_CORRECTED},
    {"its certificate would be rejected", rejected, URL_WAIT, REASON_URL_UNREACHABLE},
    {"only our own pod has reached it", unconfirmed, URL_WAIT, REASON_URL_WAITS},
    {"the former URL leads to another host", former_is_reused, URL_UPDATE, REASON_URL_CORRECTED},
    {"the former name is not in DNS yet", dns_lags, URL_WAIT, REASON_URL_WAITS},
    {"only we cannot reach the former address", behind_nat, URL_WAIT, REASON_URL_WAITS},
    {"only the others cannot reach it", address_is_firewalled, URL_WAIT, REASON_URL_WAITS},
    {"no member reaches it", address_is_lost, URL_UPDATE, REASON_URL_CORRECTED},
    {"the former URL still works and we are needed", both_work_one_down, URL_WAIT, REASON_URL_WAITS},
    {"no peer can use etcd's default URL", from_localhost, URL_UPDATE, REASON_URL_CORRECTED},
    {"no peer can use an IPv6 loopback address", from_ipv6_loopback, URL_UPDATE, REASON_URL_CORRECTED},
    {"TLS on the same port: the former URL only seems to work", to_tls_one_down, URL_UPDATE, REASON_URL_CORRECTED},
    {"the only other voter has reached it", both_work_of_two, URL_UPDATE, REASON_URL_CORRECTED},
    {"from a name to a machine's address", to_address, URL_UPDATE, REASON_URL_CORRECTED},
    {"from a name to a pod's address", to_pod_ip, URL_WAIT, REASON_URL_KEEPS_NAME},
    {"to a name with that address", to_dashed_ip, URL_WAIT, REASON_URL_KEEPS_NAME},
    {"to the pod's own DNS record", to_pod_record, URL_WAIT, REASON_URL_KEEPS_NAME},
    {"from one pod address to the next", to_next_pod_ip, URL_UPDATE, REASON_URL_CORRECTED},
    {"from one name of a pod to another", to_pod_name, URL_UPDATE, REASON_URL_CORRECTED},
    {"a lone member", alone_with_domain, URL_UPDATE, REASON_URL_CORRECTED},
    {"a lone member with a bare name", alone, URL_WAIT, REASON_URL_WAITS},
    {"a lone member that advertises localhost", alone_to_localhost, URL_WAIT, REASON_URL_WAITS},
    {"a lone member with etcd's default URL", alone_from_localhost, URL_UPDATE, REASON_URL_CORRECTED},
};

static void a_url_has_another_spelling(void **state)
{
    static const char *const spellings[][2] = {{"http://etcd-0:2380", "http://Etcd-0:2380"},
                                               {"https://0a.test:2380", "https://0A.test:2380"},
                                               {"http://10.0.0.1:2380", "http://[::ffff:10.0.0.1]:2380"},
                                               {"http://[fd00::1]:2380", NULL},
                                               {"http://10-0-0-z:2380", "http://10-0-0-Z:2380"},
                                               {"http://10-0-0-1:2380", NULL},
                                               {"http://::1:2380", NULL},
                                               {"etcd", NULL}};
    char out[URL_BYTES];

    (void)state;
    for (size_t i = 0; i < sizeof spellings / sizeof spellings[0]; i++) {
        assert_int_equal(url_respell(spellings[i][0], out), spellings[i][1] != NULL);
        if (spellings[i][1] != NULL)
            assert_string_equal(out, spellings[i][1]);
    }
}

static void each_row_gives_the_expected_decision(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct fixture *b = fixture_new();
        struct url_decision decision;
        rows[i].arrange(b);
        decision = url_decide(&b->facts);
        if (decision.action != rows[i].action || decision.reason != rows[i].reason ||
            decision.needs_other_spelling != (rows[i].arrange == taken_by_a_member_running_elsewhere))
            fail_msg("%s: action %d, %s", rows[i].name, decision.action, reason_name(decision.reason));
        free(b);
    }
}

static void a_url_change_needs_two_known_and_disjoint_lists(void **state)
{
    static const struct url_list none, here = {1, {"http://a:2380"}}, there = {1, {"http://b:2380"}},
                                       both = {2, {"http://a:2380/", "http://b:2380"}};

    (void)state;
    assert_true(url_has_moved(&here, &there));
    assert_false(url_has_moved(&none, &there));
    assert_false(url_has_moved(&here, &none));
    assert_false(url_has_moved(&here, &here));
    assert_false(url_has_moved(&here, &both));
}

static void to_tls(struct fixture *b) { set_url(&b->peer_urls, 0, "https://old-0:2380"); }
static void from_tls(struct fixture *b)
{
    as_listed(b), set_url(&b->view.list.members[0].peer_urls, 0, "https://old-0:2380");
}
static void to_tls_on_another_port(struct fixture *b) { set_url(&b->peer_urls, 0, "https://old-0:2382"); }
static void to_tls_with_a_second_address(struct fixture *b)
{
    to_tls(b), set_url(&b->view.list.members[0].peer_urls, 1, "http://nat:2380");
}
static void to_no_scheme(struct fixture *b) { set_url(&b->peer_urls, 0, "old-0:2380"); }
static void from_no_scheme(struct fixture *b)
{
    to_tls(b), set_url(&b->view.list.members[0].peer_urls, 0, "old-0:2380");
}
static void to_tls_without_quorum(struct fixture *b) { to_tls(b), no_quorum(b); }

static void only_the_scheme_is_stale(void **state)
{
    static const struct {
        void (*change)(struct fixture *);
        bool is_stale;
    } cases[] = {{to_tls, true},
                 {from_tls, true},
                 {plain, false},
                 {to_no_scheme, false},
                 {from_no_scheme, false},
                 {zeroed, false},
                 {as_listed, false},
                 {to_tls_on_another_port, false},
                 {to_tls_with_a_second_address, false},
                 {to_tls_without_quorum, false}};

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct fixture *b = fixture_new();
        cases[i].change(b);
        if (url_scheme_is_stale(&b->facts) != cases[i].is_stale)
            fail_msg("case %zu", i);
        free(b);
    }
}

static void a_url_that_might_not_fit_has_no_other_spelling(void **state)
{
    char url[URL_BYTES], out[URL_BYTES];

    (void)state;
    snprintf(url, sizeof url, "http://%0298d:2380", 1);
    assert_true(url_respell(url, out));
    snprintf(url, sizeof url, "http://%0299d:2380", 1);
    assert_false(url_respell(url, out));
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_row_gives_the_expected_decision),
        cmocka_unit_test(a_url_has_another_spelling),
        cmocka_unit_test(a_url_change_needs_two_known_and_disjoint_lists),
        cmocka_unit_test(only_the_scheme_is_stale),
        cmocka_unit_test(a_url_that_might_not_fit_has_no_other_spelling),
    };
    return cmocka_run_group_tests_name("url_decision", tests, NULL, NULL);
}
