/* Tests when a member updates its own peer URL in the member list. Each row changes the base case: one of three voters
 * has a new URL. The other two can dial each other, but not it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "member/join/rules/url_decision.h"
#include "member_builder.h"
#include "usher/cluster/peer_url_kind.h"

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
    for (size_t i = 0; i < 3; i++) {
        ADD_MEMBER(&b->view.list, .id = 0xa0 + i, .peer_urls = {FORMATTED("http://old-%zu.test:2380", i)});
        b->facts.health.is_healthy[i] = true;
    }
    b->facts.view = &b->view;
    b->facts.ours.value = 0xa0;
    b->facts.peer_urls = &b->peer_urls;
    set_url(&b->peer_urls, 0, "http://new-0.test:2380");
    b->facts.reach[0] = REACH_ACCEPTS;
    b->facts.dials[1][0] = b->facts.dials[2][0] = DIAL_FAILS;
    b->facts.dials[1][2] = b->facts.dials[2][1] = DIAL_WORKS;
    return b;
}

static void plain(struct fixture *b) { (void)b; }
static void zeroed(struct fixture *b) { b->facts = (struct url_facts){0}; }
static void as_listed(struct fixture *b) { set_url(&b->peer_urls, 0, "http://old-0.test:2380/"); }
static void some_listed(struct fixture *b) { set_url(&b->peer_urls, 1, "http://old-0.test:2380"); }
static void more_listed(struct fixture *b) { set_url(&b->view.list.members[0].peer_urls, 1, "http://new-0.test:2380"); }
static void no_urls(struct fixture *b) { b->peer_urls.count = 0; }
static void learner(struct fixture *b) { b->view.list.members[0].is_learner = true; }
static void not_listed(struct fixture *b) { b->facts.ours.value = 0xb0; }
static void own_id_unknown(struct fixture *b) { b->facts.ours.value = 0; }
static void no_quorum(struct fixture *b) { b->view.live = LIVE_NO_QUORUM; }
static void another_cluster(struct fixture *b) { b->view.cluster.value = 0xc2; }
static void taken(struct fixture *b) { set_url(&b->peer_urls, 0, "http://old-1.test:2380"); }
static void held(struct fixture *b) { b->facts.holder = (struct url_holder){.is_held = true, .member = {0xa1}}; }
static void taken_by_a_member_running_elsewhere(struct fixture *b)
{
    taken(b), set_url(&b->view.list.members[1].client_urls, 0, "http://old-0.test:2379"), held(b);
    b->facts.disconnected_ms = URL_NAME_FAILED_MS;
}
static void taken_by_a_member_running_there(struct fixture *b)
{
    taken(b), set_url(&b->view.list.members[1].client_urls, 0, "http://OLD-1.test:2379");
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
    set_url(&b->peer_urls, 1, "http://new.test:1"), b->facts.reach[1] = REACH_TIMEOUT;
}
static void registered(struct fixture *b, const char *url) { set_url(&b->view.list.members[0].peer_urls, 0, url); }
static void to_address(struct fixture *b) { set_url(&b->peer_urls, 0, "http://10.0.0.2:2380"); }
static void rejected(struct fixture *b) { b->facts.is_rejected = true; }
static void connected(struct fixture *b) { b->facts.dials[2][0] = DIAL_WORKS; }
static void maybe_connected(struct fixture *b) { b->facts.dials[1][0] = DIAL_PENDING; }
static void one_unread(struct fixture *b) { b->facts.dials[2][0] = b->facts.dials[2][1] = DIAL_UNKNOWN; }
static void unread(struct fixture *b) { one_unread(b), b->facts.dials[1][0] = b->facts.dials[1][2] = DIAL_UNKNOWN; }
static void another_unreached(struct fixture *b) { b->facts.dials[1][2] = DIAL_FAILS; }
static void another_unproven(struct fixture *b) { b->facts.dials[2][1] = DIAL_PENDING; }
static void respelled(struct fixture *b)
{
    connected(b), to_address(b), registered(b, "http://[::ffff:10.0.0.2]:2380");
}
static void almost_failed(struct fixture *b)
{
    another_unreached(b), b->facts.disconnected_ms = URL_NAME_FAILED_MS - 1;
}
static void name_has_failed(struct fixture *b) { another_unreached(b), b->facts.disconnected_ms = URL_NAME_FAILED_MS; }
static void address_is_lost(struct fixture *b) { another_unreached(b), registered(b, "http://10.0.0.1:2380"); }
static void address_unread(struct fixture *b)
{
    address_is_lost(b), unread(b), b->facts.former_reach[0] = REACH_ACCEPTS;
}
static void closed_and_unread(struct fixture *b) { address_unread(b), b->facts.former_reach[0] = REACH_REFUSED; }
static void proxied(struct fixture *b) { connected(b), b->facts.is_proxied = true; }
static void address_works(struct fixture *b) { address_is_lost(b), connected(b); }
static void from_localhost(struct fixture *b) { another_unreached(b), registered(b, "http://localhost:2380"); }
static void learner_unreached(struct fixture *b) { another_unreached(b), b->view.list.members[2].is_learner = true; }
static void only_a_learner_connected(struct fixture *b) { connected(b), b->view.list.members[2].is_learner = true; }
static void to_tls(struct fixture *b) { set_url(&b->peer_urls, 0, "https://old-0.test:2380"); }
static void to_tls_unread(struct fixture *b) { to_tls(b), unread(b); }
static void to_tls_connected(struct fixture *b) { to_tls(b), connected(b); }
static void to_bare_name(struct fixture *b) { set_url(&b->peer_urls, 0, "http://new-0:2380"); }
static void to_bare_name_later(struct fixture *b) { to_bare_name(b), name_has_failed(b); }
static void alone(struct fixture *b) { unread(b), b->view.list.count = 1; }
static void between_bare_names(struct fixture *b) { to_bare_name(b), registered(b, "http://old:2380"); }
static void bare_name_to_localhost(struct fixture *b)
{
    between_bare_names(b), set_url(&b->peer_urls, 0, "http://localhost:2380");
}
static void alone_to_bare_name(struct fixture *b) { alone(b), to_bare_name(b); }
static void alone_to_localhost(struct fixture *b) { alone(b), set_url(&b->peer_urls, 0, "http://127.0.0.1:2380"); }
static void alone_from_localhost(struct fixture *b) { from_localhost(b), alone_to_bare_name(b); }
static void to_pod_ip(struct fixture *b) { to_address(b), b->facts.is_pod = true; }
static void back_to_pod_ip(struct fixture *b) { to_pod_ip(b), b->facts.proven = &b->peer_urls; }
static void back_to_bare_name(struct fixture *b) { to_bare_name(b), b->facts.proven = &b->peer_urls; }
static void to_bare_name_from_proven(struct fixture *b)
{
    to_bare_name(b), b->facts.proven = &b->view.list.members[0].peer_urls;
}
static void to_next_pod_ip(struct fixture *b) { registered(b, "http://10.0.0.1:2380"), to_pod_ip(b); }
static void to_dashed_ip(struct fixture *b) { to_pod_ip(b), set_url(&b->peer_urls, 0, "http://10-0-0-2.a.b.svc:2380"); }
static void to_pod_record(struct fixture *b) { to_pod_ip(b), set_url(&b->peer_urls, 0, "http://fd00--2.a.pod.b:2380"); }
static void to_pod_name(struct fixture *b) { b->facts.is_pod = true; }

#define ROW(name, arrange, before_start, action, reason)                                                               \
    {                                                                                                                  \
        name, arrange, URL_##before_start, URL_##action, REASON_##reason                                               \
    }

static const struct row {
    const char *name;
    void (*arrange)(struct fixture *);
    enum url_action before_start, action; /* `action` and `reason` apply while etcd runs */
    enum reason reason;
} rows[] = {
    ROW("moved", plain, UPDATE, UPDATE, URL_CORRECTED),
    ROW("nothing is known", zeroed, NOTHING, NOTHING, UNKNOWN),
    ROW("as listed, but for a slash", as_listed, NOTHING, NOTHING, UNKNOWN),
    ROW("one of two is listed", some_listed, NOTHING, NOTHING, UNKNOWN),
    ROW("an administrator added a second URL", more_listed, NOTHING, NOTHING, UNKNOWN),
    ROW("never with an empty list", no_urls, NOTHING, NOTHING, UNKNOWN),
    ROW("never for a learner", learner, NOTHING, NOTHING, UNKNOWN),
    ROW("not in the list", not_listed, NOTHING, NOTHING, UNKNOWN),
    ROW("our ID is not known", own_id_unknown, NOTHING, NOTHING, UNKNOWN),
    ROW("no quorum", no_quorum, NOTHING, NOTHING, UNKNOWN),
    ROW("another cluster's list", another_cluster, NOTHING, NOTHING, UNKNOWN),
    ROW("another member has it", taken, NOTHING, WAIT, URL_TAKEN),
    ROW("another member has it, and runs at our former address", taken_by_a_member_running_elsewhere, NOTHING, UPDATE,
        URL_CORRECTED),
    ROW("another member has it, and runs there", taken_by_a_member_running_there, NOTHING, WAIT, URL_TAKEN),
    ROW("another member has it, and is unresponsive", taken_by_an_unresponsive_member, NOTHING, WAIT, URL_TAKEN),
    ROW("it resolves to another member", held, NOTHING, WAIT, URL_TAKEN),
    ROW("DNS does not respond", not_probed, WAIT, WAIT, URL_UNREACHABLE),
    ROW("no such name, or not yet", no_name, WAIT, WAIT, URL_UNREACHABLE),
    ROW("nothing listens there", refused, UPDATE, WAIT, URL_UNREACHABLE),
    ROW("the connection times out", times_out, UPDATE, WAIT, URL_UNREACHABLE),
    ROW("one of two times out", second_times_out, UPDATE, WAIT, URL_UNREACHABLE),
    ROW("its certificate would be rejected", rejected, UPDATE, WAIT, URL_UNREACHABLE),
    ROW("a voter is connected to us", connected, UPDATE, WAIT, URL_WAITS),
    ROW("a voter may be connected to us", maybe_connected, UPDATE, WAIT, URL_WAITS),
    ROW("another voter's URL is not proven yet", another_unproven, WAIT, WAIT, URL_WAITS),
    ROW("listed with the other spelling of our URL", respelled, UPDATE, UPDATE, URL_CORRECTED),
    ROW("no voter reports its connections", unread, WAIT, WAIT, URL_WAITS),
    ROW("one voter does not report its connections", one_unread, WAIT, WAIT, URL_WAITS),
    ROW("another voter has a wrong URL already", another_unreached, WAIT, WAIT, URL_WAITS),
    ROW("our registered name may still be late in DNS", almost_failed, WAIT, WAIT, URL_WAITS),
    ROW("our registered name has failed for a minute", name_has_failed, WAIT, UPDATE, URL_CORRECTED),
    ROW("our registered address is lost", address_is_lost, WAIT, UPDATE, URL_CORRECTED),
    ROW("no metrics, and our registered address is open", address_unread, WAIT, WAIT, URL_WAITS),
    ROW("no metrics, and our registered address is closed", closed_and_unread, WAIT, UPDATE, URL_CORRECTED),
    ROW("a proxy applies to a peer URL", proxied, NOTHING, WAIT, URL_WAITS),
    ROW("our registered address works", address_works, WAIT, WAIT, URL_WAITS),
    ROW("no peer can use etcd's default URL", from_localhost, WAIT, UPDATE, URL_CORRECTED),
    ROW("a learner is unreachable", learner_unreached, UPDATE, UPDATE, URL_CORRECTED),
    ROW("only a learner is connected to us", only_a_learner_connected, UPDATE, UPDATE, URL_CORRECTED),
    ROW("TLS on the same port", to_tls, UPDATE, UPDATE, URL_CORRECTED),
    ROW("TLS on the same port, without metrics", to_tls_unread, WAIT, UPDATE, URL_CORRECTED),
    ROW("TLS on the same port, but the former scheme works", to_tls_connected, UPDATE, WAIT, URL_WAITS),
    ROW("to a name without a domain", to_bare_name, NOTHING, WAIT, URL_WAITS),
    ROW("from one such name to another", between_bare_names, UPDATE, UPDATE, URL_CORRECTED),
    ROW("from such a name to localhost", bare_name_to_localhost, NOTHING, WAIT, URL_WAITS),
    ROW("to such a name, from one that has failed", to_bare_name_later, NOTHING, UPDATE, URL_CORRECTED),
    ROW("from a name to a machine's address", to_address, UPDATE, UPDATE, URL_CORRECTED),
    ROW("from a name to a pod's address", to_pod_ip, NOTHING, WAIT, URL_KEEPS_NAME),
    ROW("back to a pod's address", back_to_pod_ip, UPDATE, UPDATE, URL_CORRECTED),
    ROW("back to a name without a domain", back_to_bare_name, UPDATE, UPDATE, URL_CORRECTED),
    ROW("to such a name, from a proven one", to_bare_name_from_proven, NOTHING, WAIT, URL_WAITS),
    ROW("to a name with that address", to_dashed_ip, NOTHING, WAIT, URL_KEEPS_NAME),
    ROW("to the pod's own DNS record", to_pod_record, NOTHING, WAIT, URL_KEEPS_NAME),
    ROW("from one pod address to the next", to_next_pod_ip, UPDATE, UPDATE, URL_CORRECTED),
    ROW("from one name of a pod to another", to_pod_name, UPDATE, UPDATE, URL_CORRECTED),
    ROW("a lone member", alone, UPDATE, UPDATE, URL_CORRECTED),
    ROW("a lone member with a bare name", alone_to_bare_name, NOTHING, WAIT, URL_WAITS),
    ROW("a lone member that advertises localhost", alone_to_localhost, NOTHING, WAIT, URL_WAITS),
    ROW("a lone member with etcd's default URL", alone_from_localhost, UPDATE, UPDATE, URL_CORRECTED),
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
        decision = url_decide_before_start(&b->facts, URL_START_DELAY_MS - 1);
        if (decision.action != rows[i].before_start)
            fail_msg("%s: action %d before the start", rows[i].name, decision.action);
        if (url_decide_before_start(&b->facts, URL_START_DELAY_MS).action != URL_NOTHING)
            fail_msg("%s: the start is delayed beyond the limit", rows[i].name);
        free(b);
    }
}

static void a_changed_entry_needs_every_voter_that_reports(void **state)
{
    static const enum peer_dial cases[][3] = {
        {DIAL_WORKS, DIAL_WORKS, DIAL_WORKS},     {DIAL_WORKS, DIAL_UNKNOWN, DIAL_WORKS},
        {DIAL_WORKS, DIAL_PENDING, DIAL_PENDING}, {DIAL_WORKS, DIAL_FAILS, DIAL_FAILS},
        {DIAL_FAILS, DIAL_PENDING, DIAL_FAILS},   {DIAL_PROBED, DIAL_WORKS, DIAL_WORKS},
        {DIAL_PROBED, DIAL_PROBED, DIAL_FAILS},   {DIAL_PROBED, DIAL_UNKNOWN, DIAL_FAILS},
        {DIAL_PROBED, DIAL_FAILS, DIAL_FAILS},    {DIAL_PROBED, DIAL_PENDING, DIAL_PENDING},
    };
    struct fixture *b = fixture_new();

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        b->facts.dials[1][0] = cases[i][0];
        b->facts.dials[2][0] = cases[i][1];
        assert_int_equal(url_judge_entry(&b->facts), cases[i][2]);
    }
    free(b);
}

static void a_kept_url_holds_the_pod_until_it_is_seen_to_work(void **state)
{
    struct fixture *b = fixture_new();

    (void)state;
    unread(b);
    assert_true(url_decide(&b->facts).holds_pod);
    b->facts.was_connected = true;
    assert_false(url_decide(&b->facts).holds_pod);
    b->facts.was_connected = false;
    to_bare_name(b);
    assert_false(url_decide(&b->facts).holds_pod);
    to_pod_ip(b);
    assert_false(url_decide(&b->facts).holds_pod);
    no_name(b);
    assert_true(url_decide(&b->facts).holds_pod);
    free(b);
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

static void from_tls(struct fixture *b)
{
    as_listed(b), set_url(&b->view.list.members[0].peer_urls, 0, "https://old-0.test:2380");
}
static void to_tls_on_another_port(struct fixture *b) { set_url(&b->peer_urls, 0, "https://old-0.test:2382"); }
static void to_tls_with_a_second_address(struct fixture *b)
{
    to_tls(b), set_url(&b->view.list.members[0].peer_urls, 1, "http://nat:2380");
}
static void to_no_scheme(struct fixture *b) { set_url(&b->peer_urls, 0, "old-0.test:2380"); }
static void from_no_scheme(struct fixture *b)
{
    to_tls(b), set_url(&b->view.list.members[0].peer_urls, 0, "old-0.test:2380");
}

static void only_the_scheme_differs(void **state)
{
    static const struct {
        void (*change)(struct fixture *);
        bool is_same;
    } cases[] = {{to_tls, true},
                 {from_tls, true},
                 {plain, false},
                 {to_no_scheme, false},
                 {from_no_scheme, false},

                 {to_tls_on_another_port, false},
                 {to_tls_with_a_second_address, false}};

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct fixture *b = fixture_new();
        cases[i].change(b);
        if (url_list_has_addresses_of(&b->peer_urls, &b->view.list.members[0].peer_urls) != cases[i].is_same)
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
        cmocka_unit_test(a_changed_entry_needs_every_voter_that_reports),
        cmocka_unit_test(a_url_has_another_spelling),
        cmocka_unit_test(a_url_change_needs_two_known_and_disjoint_lists),
        cmocka_unit_test(only_the_scheme_differs),
        cmocka_unit_test(a_kept_url_holds_the_pod_until_it_is_seen_to_work),
        cmocka_unit_test(a_url_that_might_not_fit_has_no_other_spelling),
    };
    return cmocka_run_group_tests_name("url_decision", tests, NULL, NULL);
}
