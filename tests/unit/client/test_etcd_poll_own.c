/* The local etcd in a poll. A poll that stops at the first linearizable read still waits for it, because a learner on a
 * busy disk responds later than the others and no other member knows its progress. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "fake_server.h"
#include "usher/client/etcd/etcd_client.h"

enum { POLL_MS = 20 * 1000, LATE_MS = 150, FAR_MS = 30 * 1000, REQUESTS_A_POLL = 3 /* status, range and list */ };

#define HEADER_OF(id)                                                                                                  \
    "\"header\":{\"cluster_id\":\"10\",\"member_id\":\"" id "\",\"revision\":\"5\",\"raft_term\":\"2\"}"

static bool answer_as_voter(int connection, const char *request)
{
    if (strstr(request, "/status") != NULL)
        return fake_reply(
            connection, 200,
            "{" HEADER_OF("1") ",\"version\":\"3.5.36\",\"leader\":\"1\",\"raftIndex\":\"9\",\"raftTerm\":\"2\"}");
    if (strstr(request, "/range") != NULL)
        return fake_reply(connection, 200, "{" HEADER_OF("1") "}");
    return fake_reply(
        connection, 200,
        "{" HEADER_OF("1") ",\"members\":[{\"ID\":\"1\",\"name\":\"a\",\"peerURLs\":[\"http://"
                           "a:2380\"],\"clientURLs\":[\"http://a:2379\"]},"
                           "{\"ID\":\"2\",\"name\":\"b\",\"peerURLs\":[\"http://b:2380\"],\"isLearner\":true}]}");
}

static void serve_as_voter(struct fake_server *server, int connection)
{
    char request[FAKE_REQUEST_BYTES];

    while (fake_read(server, connection, request) && answer_as_voter(connection, request))
        continue;
}

/* Responds after the voter in `self`. */
static void serve_as_late_learner(struct fake_server *server, int connection)
{
    const struct fake_server *voter = server->self;
    char request[FAKE_REQUEST_BYTES];

    while (fake_read(server, connection, request) && fake_wait_for(server, &voter->replies, REQUESTS_A_POLL) &&
           fake_delay(server, LATE_MS))
        if (strstr(request, "/status") != NULL)
            (void)fake_reply(connection, 200,
                             "{" HEADER_OF("2") ",\"version\":\"3.5.36\",\"leader\":\"1\",\"raftIndex\":\"7\","
                                                "\"raftTerm\":\"2\",\"isLearner\":true}");
        else
            (void)fake_reply(connection, 400, "{\"code\":14,\"error\":\"etcdserver: rpc not supported for learner\"}");
}

/* Responds after the server in `self` has sent its status. The linearizable read takes FAR_MS. */
static void serve_as_remote_voter(struct fake_server *server, int connection)
{
    const struct fake_server *other = server->self;
    char request[FAKE_REQUEST_BYTES];

    while (fake_read(server, connection, request) && fake_wait_for(server, &other->replies, 1)) {
        if (strstr(request, "/range") != NULL)
            fake_clock_advance(FAR_MS);
        if (!answer_as_voter(connection, request))
            return;
    }
}

/* Answers status requests, but nothing that needs a quorum. */
static void serve_status_only(struct fake_server *server, int connection)
{
    char request[FAKE_REQUEST_BYTES];

    while (fake_read(server, connection, request))
        if (strstr(request, "/status") == NULL || !answer_as_voter(connection, request))
            fake_stay_silent(server, connection);
}

/* After the first linearizable read, the poll does not wait for an endpoint that has reported its member ID. With a
 * remote region, that would double its duration. */
static void an_identified_endpoint_is_not_waited_for(void **state)
{
    static struct settings settings;
    struct cluster_view *view = calloc(1, sizeof *view);
    struct fake_server far, slower;
    struct etcd_client client;
    struct poll_request request = {.first_linearizable_read_is_enough = true, .address_count = 2};
    int64_t began_ms = monotonic_ms();

    (void)state;
    assert_non_null(view);
    fake_server_start(&slower, serve_status_only, NULL);
    fake_server_start(&far, serve_as_remote_voter, &slower);
    fake_clock_allow_after(&far.replies, REQUESTS_A_POLL, 10 * FAR_MS);
    request.addresses[0].text = far.url;
    request.addresses[1].text = slower.url;
    assert_true(etcd_client_init(&client, &settings, -1, NULL));
    assert_true(etcd_client_poll(&client, &request, deadline_in_ms(10 * FAR_MS), view, NULL));
    fake_clock_allow(0);
    assert_int_equal(view->live, LIVE_REACHABLE);
    assert_int_equal(view->endpoints[1].state, ENDPOINT_UNKNOWN);
    assert_int_equal(view->endpoints[1].member.value, 1);
    assert_in_range(monotonic_ms() - began_ms, FAR_MS, FAR_MS + 1000);
    etcd_client_done(&client);
    fake_server_stop(&far);
    fake_server_stop(&slower);
    free(view);
}

static void a_slow_local_learner_is_waited_for(void **state)
{
    static struct settings settings;
    struct cluster_view *view = calloc(1, sizeof *view);
    struct fake_server local, other;
    struct etcd_client client;
    struct poll_request request = {.first_linearizable_read_is_enough = true, .includes_own = true, .address_count = 2};

    (void)state;
    assert_non_null(view);
    fake_server_start(&other, serve_as_voter, NULL);
    fake_server_start(&local, serve_as_late_learner, &other);
    request.addresses[0].text = local.url;
    request.addresses[1].text = other.url;
    assert_true(etcd_client_init(&client, &settings, -1, NULL));
    assert_true(etcd_client_poll(&client, &request, deadline_in_ms(POLL_MS), view, NULL));
    assert_int_equal(view->live, LIVE_REACHABLE);
    assert_int_equal(view->endpoints[0].state, ENDPOINT_LEARNER);
    etcd_client_done(&client);
    fake_server_stop(&local);
    fake_server_stop(&other);
    free(view);
}

/* An etcd that can refuse the member list, and counts its linearizable reads and list requests. */
struct lister {
    const char *version, *refusal; /* NULL = it returns the list */
    atomic_bool delays_status;
    atomic_int reads, lists, statuses;
};

static void serve_as_lister(struct fake_server *server, int connection)
{
    struct lister *lister = server->self;
    char request[FAKE_REQUEST_BYTES], reply[512];

    while (fake_read(server, connection, request)) {
        bool wants_list = strstr(request, "/list") != NULL;
        int number = strstr(request, "/status") != NULL ? ++lister->statuses : 0; /* of the poll; each has one list */
        if (number > 0 && lister->delays_status &&
            !(fake_wait_for(server, &lister->lists, number) && fake_delay(server, LATE_MS)))
            return;
        atomic_fetch_add(strstr(request, "/range") != NULL ? &lister->reads : &lister->lists,
                         strstr(request, "/status") == NULL);
        snprintf(reply, sizeof reply,
                 "{" HEADER_OF("1") ",\"version\":\"%s\",\"leader\":\"1\",\"raftIndex\":\"9\",\"raftTerm\":\"2\"%s}",
                 lister->version,
                 wants_list ? ",\"members\":[{\"ID\":\"1\",\"name\":\"a\",\"peerURLs\":[\"http://a:2380\"]}]" : "");
        (void)(wants_list && lister->refusal != NULL ? fake_reply(connection, 400, lister->refusal)
                                                     : fake_reply(connection, 200, reply));
    }
}

static void poll_local(struct etcd_client *client, const struct fake_server *local, struct cluster_view *view)
{
    struct poll_request request = {.first_linearizable_read_is_enough = true,
                                   .includes_own = true,
                                   .address_count = 1,
                                   .addresses = {{.text = local->url}}};

    assert_true(etcd_client_poll(client, &request, deadline_in_ms(POLL_MS), view, NULL));
    assert_int_equal(view->endpoint_count, 1);
}

static void a_status_that_arrives_after_the_list_is_waited_for(void **state)
{
    static struct settings settings;
    struct cluster_view *view = calloc(1, sizeof *view);
    struct lister lister = {.version = "3.4.45", .delays_status = true};
    struct fake_server local;
    struct etcd_client client;

    (void)state;
    assert_non_null(view);
    fake_server_start(&local, serve_as_lister, &lister);
    assert_true(etcd_client_init(&client, &settings, -1, NULL));
    poll_local(&client, &local, view);
    assert_int_equal(view->endpoints[0].leader.value, 1);
    etcd_client_done(&client);
    fake_server_stop(&local);
    free(view);
}

/* A restore gives the local etcd a new member ID. That is no load balancer, and the new etcd may be older. */
static void a_new_local_member_gets_a_linearizable_read(void **state)
{
    static struct settings settings;
    struct cluster_view *view = calloc(1, sizeof *view);
    struct lister lister = {.version = "3.4.45"};
    struct fake_server local;
    struct etcd_client client;

    (void)state;
    assert_non_null(view);
    fake_server_start(&local, serve_as_lister, &lister);
    snprintf(settings.local_endpoint, sizeof settings.local_endpoint, "%s", local.url);
    assert_true(etcd_client_init(&client, &settings, -1, NULL));
    client.linearizable_member.value = 7;
    poll_local(&client, &local, view);
    assert_string_equal(view->endpoints[0].problem, "");
    assert_true(view->live == LIVE_REACHABLE && view->endpoints[0].has_quorum);
    assert_int_equal(atomic_load(&lister.reads), 1);
    assert_int_equal(atomic_load(&lister.lists), 2); /* the first one proves nothing */
    etcd_client_done(&client);
    fake_server_stop(&local);
    free(view);
}

/* If the member list is itself linearizable, the local etcd gets no separate read from the second poll on. A refused
 * list then means the same as a refused read, and the poll waits for the status. */
static void a_linearizable_list_replaces_the_read(void **state)
{
    static const struct {
        const char *version, *refusal;
        int reads; /* in three polls; the list is refused in the second */
        enum endpoint_state then;
        bool has_quorum, is_local;
    } rows[] = {
        {"3.5.29", NULL, 3, ENDPOINT_SERVING, true, true},
        {"3.4.45", NULL, 3, ENDPOINT_SERVING, true, true},
        {"3.6.17", NULL, 3, ENDPOINT_SERVING, true, false},
        {"3.6.17", NULL, 1, ENDPOINT_SERVING, true, true},
        {"3.5.36", "{\"code\":14,\"error\":\"etcdserver: no leader\"}", 2, ENDPOINT_NO_QUORUM, false, true},
        {"3.7.4", "{\"code\":14,\"error\":\"etcdserver: rpc not supported for learner\"}", 2, ENDPOINT_LEARNER, false,
         true},
        {"3.7.4", "{\"code\":3,\"error\":\"etcdserver: user name is empty\"}", 2, ENDPOINT_REFUSES, true, true},
    };
    static struct settings settings;
    struct cluster_view *view = calloc(1, sizeof *view);

    (void)state;
    assert_non_null(view);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct lister lister = {.version = rows[i].version};
        struct fake_server local;
        struct etcd_client client;
        fake_server_start(&local, serve_as_lister, &lister);
        snprintf(settings.local_endpoint, sizeof settings.local_endpoint, "%s",
                 rows[i].is_local ? local.url : "http://127.0.0.1:2379");
        assert_true(etcd_client_init(&client, &settings, -1, NULL));
        poll_local(&client, &local, view);
        assert_true(view->live == LIVE_REACHABLE && view->endpoints[0].has_quorum);
        lister.refusal = rows[i].refusal;
        poll_local(&client, &local, view);
        if (view->endpoints[0].state != rows[i].then || view->endpoints[0].has_quorum != rows[i].has_quorum)
            fail_msg("%s, %s: state %d", rows[i].version, rows[i].refusal, (int)view->endpoints[0].state);
        assert_int_equal(view->live, rows[i].refusal == NULL ? LIVE_REACHABLE : LIVE_NO_QUORUM);
        lister.refusal = NULL;
        lister.delays_status = rows[i].reads == 1;
        poll_local(&client, &local, view);
        assert_true(view->live == LIVE_REACHABLE && view->list.count == 1 && view->endpoints[0].has_quorum);
        assert_int_equal(view->endpoints[0].leader.value, 1);
        assert_int_equal(atomic_load(&lister.reads), rows[i].reads);
        assert_int_equal(atomic_load(&lister.lists), 3);
        etcd_client_done(&client);
        fake_server_stop(&local);
    }
    free(view);
}

static bool read_status(struct etcd_client *client, const char *address, struct deadline deadline,
                        struct etcd_status *out)
{
    struct member_query query = {.address = address, .source = STATUS_FROM_REQUEST};

    etcd_client_ask(client, &query, 1, deadline);
    *out = query.status;
    return query.responded == TRI_YES;
}

/* A learner refuses the member list. By the time it is promoted, its version is known from its status. */
static void the_version_is_also_learned_from_a_status(void **state)
{
    static struct settings settings;
    struct cluster_view *view = calloc(1, sizeof *view);
    struct lister lister = {.version = "3.6.17"};
    struct etcd_status status;
    struct fake_server local;
    struct etcd_client client;
    const char *address;
    bool is_known = false;

    (void)state;
    assert_non_null(view);
    fake_server_start(&local, serve_as_lister, &lister);
    address = local.url;
    snprintf(settings.local_endpoint, sizeof settings.local_endpoint, "%s", local.url);
    assert_true(etcd_client_init(&client, &settings, -1, NULL));
    is_known = read_status(&client, address, deadline_in_ms(POLL_MS), &status);
    assert_true(is_known);
    poll_local(&client, &local, view);
    assert_true(view->live == LIVE_REACHABLE && view->endpoints[0].has_quorum);
    assert_int_equal(atomic_load(&lister.reads), 0);
    etcd_client_done(&client);
    fake_server_stop(&local);
    free(view);
}

static atomic_uint statuses_at_removed;

/* Has applied its own removal: it lists only the other member, and answers nothing that needs a quorum. */
static void serve_as_removed(struct fake_server *server, int connection)
{
    char request[FAKE_REQUEST_BYTES];

    while (fake_read(server, connection, request)) {
        if (strstr(request, "/status") != NULL)
            atomic_fetch_add(&statuses_at_removed, 1);
        if (strstr(request, "\"linearizable\":false") == NULL)
            fake_stay_silent(server, connection);
        else
            (void)fake_reply(connection, 200,
                             "{" HEADER_OF("3") ",\"members\":[{\"ID\":\"1\",\"peerURLs\":[\"http://a:2380\"]}]}");
    }
}

/* etcd would panic on the status request. The other member's status is still read. */
static void a_removed_member_gets_no_status_request_and_is_not_waited_for(void **state)
{
    static struct settings settings;
    struct cluster_view *view = calloc(1, sizeof *view);
    struct fake_server removed, voter;
    struct etcd_client client;
    struct poll_request request = {.first_linearizable_read_is_enough = true,
                                   .includes_own = true,
                                   .expects_removals = true,
                                   .others_grace_ms = POLL_MS,
                                   .address_count = 2};

    (void)state;
    assert_non_null(view);
    fake_server_start(&removed, serve_as_removed, NULL);
    fake_server_start(&voter, serve_as_voter, NULL);
    request.addresses[0].text = voter.url;
    request.addresses[1].text = removed.url;
    assert_true(etcd_client_init(&client, &settings, -1, NULL));
    assert_true(etcd_client_poll(&client, &request, deadline_in_ms(POLL_MS), view, NULL));
    assert_int_equal(atomic_load(&statuses_at_removed), 0);
    assert_int_equal(view->live, LIVE_REACHABLE);
    assert_int_equal(view->endpoints[0].raft_index, 9);
    assert_int_equal(view->endpoints[1].state, ENDPOINT_NO_QUORUM);
    assert_int_equal(view->endpoints[1].reach, REACH_ACCEPTS);
    etcd_client_done(&client);
    fake_server_stop(&removed);
    fake_server_stop(&voter);
    free(view);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_slow_local_learner_is_waited_for),
                                       cmocka_unit_test(an_identified_endpoint_is_not_waited_for),
                                       cmocka_unit_test(a_status_that_arrives_after_the_list_is_waited_for),
                                       cmocka_unit_test(a_linearizable_list_replaces_the_read),
                                       cmocka_unit_test(a_new_local_member_gets_a_linearizable_read),
                                       cmocka_unit_test(a_removed_member_gets_no_status_request_and_is_not_waited_for),
                                       cmocka_unit_test(the_version_is_also_learned_from_a_status)};
    return cmocka_run_group_tests_name("etcd_poll_own", tests, NULL, NULL);
}
