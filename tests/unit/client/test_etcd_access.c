/* Why a running etcd denies the agent access, and how the auth token is renewed. The server is a fake etcd. */
#include <netinet/in.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

#include "http_bench.h"
#include "usher/client/etcd/etcd_client.h"
#include "usher/client/etcd/etcd_watch.h"

#define HEADER "\"header\":{\"cluster_id\":\"9\",\"member_id\":\"1\"}"
#define REFUSAL(text) "{\"code\":3,\"message\":\"etcdserver: " text "\"}"

#define VOTER "{\"ID\":\"1\",\"peerURLs\":[\"http://a:2380\"],\"clientURLs\":[\"http://a:2379\"]}"

/* An etcd with authentication. Its tokens are "t1", "t2" and so on; only the newest is valid. */
struct fake_etcd {
    struct fake_server server;
    bool has_auth, lists_to_all,
        is_learner; /* lists_to_all: like 3.4, it serves the member list and status without a token */
    const char *refuses_token_with, *roles, *members, *metrics; /* NULL: it is the only member; it has no metrics */
    const char *status_error;
    int login_takes_ms;
    const atomic_int *login_awaits, *denial_awaits; /* the response is sent once the counter is positive */
    bool has_no_quorum, hangs_up;
    bool uses_common_name; /* of a client certificate, for requests without a token; no such user exists */
    atomic_int logins, good_token, writes, denials, role_reads;
};

static int token_of(const char *request)
{
    const char *header = strstr(request, "\r\nAuthorization: t");
    return header == NULL ? 0 : (int)strtol(header + 18, NULL, 10);
}

static bool log_in(struct fake_etcd *etcd, struct fake_server *server, int connection)
{
    char body[128];

    if (!etcd->has_auth)
        return fake_reply(connection, 400, REFUSAL("authentication is not enabled"));
    if (etcd->is_learner)
        return fake_reply(connection, 503, REFUSAL("rpc not supported for learner"));
    atomic_fetch_add(&etcd->logins, 1);
    fake_clock_advance(etcd->login_takes_ms);
    if (etcd->login_awaits != NULL && !fake_wait_for(server, etcd->login_awaits, 1))
        return false;
    if (etcd->hangs_up)
        return false;
    if (etcd->has_no_quorum)
        return fake_reply(connection, 503, REFUSAL("request timed out"));
    if (etcd->roles == NULL)
        return fake_reply(connection, 400, REFUSAL("authentication failed, invalid user ID or password"));
    snprintf(body, sizeof body, "{" HEADER ",\"token\":\"t%d\"}", atomic_fetch_add(&etcd->good_token, 1) + 1);
    return fake_reply(connection, 200, body);
}

static bool deny(struct fake_etcd *etcd, struct fake_server *server, int connection)
{
    atomic_fetch_add(&etcd->denials, 1);
    return (etcd->denial_awaits == NULL || fake_wait_for(server, etcd->denial_awaits, 1)) &&
           fake_reply(connection, 403, REFUSAL("permission denied"));
}

static bool send_roles(struct fake_etcd *etcd, int connection)
{
    char body[512];
    bool is_sent;

    snprintf(body, sizeof body, "{" HEADER "%s}", etcd->roles);
    is_sent = fake_reply(connection, 200, body);
    atomic_fetch_add(&etcd->role_reads, 1);
    return is_sent;
}

static bool answer(struct fake_etcd *etcd, struct fake_server *server, int connection, const char *request)
{
    int token = token_of(request);
    bool is_list = strstr(request, "/v3/cluster/member/list") != NULL,
         is_status = strstr(request, "/v3/maintenance/status") != NULL;
    char body[512];

    if (etcd->metrics != NULL && strstr(request, "/metrics") != NULL)
        return fake_reply(connection, 200, etcd->metrics);
    if (etcd->is_learner && strstr(request, "/v3/kv/range") != NULL)
        return fake_reply(connection, 503, REFUSAL("rpc not supported for learner"));
    if (strstr(request, "/v3/auth/authenticate") != NULL)
        return log_in(etcd, server, connection);
    if (etcd->has_auth && !(etcd->lists_to_all && (is_list || is_status))) {
        if (token == 0 && etcd->uses_common_name)
            return deny(etcd, server, connection);
        if (token == 0)
            return fake_reply(connection, 400, REFUSAL("user name is empty"));
        if (token != atomic_load(&etcd->good_token))
            return fake_reply(connection, 401, etcd->refuses_token_with);
    }
    if (is_list) {
        snprintf(body, sizeof body, "{" HEADER ",\"members\":[%s]}", etcd->members != NULL ? etcd->members : VOTER);
        return fake_reply(connection, 200, body);
    }
    if (is_status && etcd->status_error != NULL)
        return fake_reply(connection, 504, etcd->status_error);
    if (is_status)
        return fake_reply(connection, 200, "{" HEADER ",\"version\":\"3.6.14\",\"leader\":\"1\"}");
    if (strstr(request, "/v3/auth/user/get") != NULL)
        return send_roles(etcd, connection);
    atomic_fetch_add(&etcd->writes, strstr(request, "/v3/cluster/member/remove") != NULL ? 1 : 0);
    return fake_reply(connection, 200, "{" HEADER "}");
}

static void serve_as_etcd(struct fake_server *server, int connection)
{
    struct fake_etcd *etcd = server->self;
    char *request = malloc(FAKE_REQUEST_BYTES);

    while (request != NULL && fake_read(server, connection, request) && answer(etcd, server, connection, request))
        continue;
    free(request);
}

struct bench {
    struct fake_etcd etcd;
    struct settings settings;
    struct etcd_client client;
    struct cluster_view view;
};

static int set_up(void **state)
{
    struct bench *bench = calloc(1, sizeof *bench);

    assert_non_null(bench);
    bench->etcd.has_auth = true;
    bench->etcd.refuses_token_with = REFUSAL("invalid auth token");
    bench->etcd.roles = ",\"roles\":[\"root\"]";
    snprintf(bench->settings.tls.user, NAME_BYTES, "root");
    snprintf(bench->settings.tls.password, NAME_BYTES, "secret");
    fake_server_start(&bench->etcd.server, serve_as_etcd, &bench->etcd);
    assert_true(etcd_client_init(&bench->client, &bench->settings, -1, NULL));
    *state = bench;
    return 0;
}

static int tear_down(void **state)
{
    struct bench *bench = *state;

    fake_clock_allow(0);
    etcd_client_done(&bench->client);
    fake_server_stop(&bench->etcd.server);
    free(bench);
    return 0;
}

static const struct endpoint_view *poll_etcd(struct bench *bench, int limit_ms)
{
    struct poll_request request = {
        .address_count = 1, .addresses = {{.text = bench->etcd.server.url}}, .includes_own = true};

    assert_true(etcd_client_poll(&bench->client, &request, deadline_in_ms(limit_ms), &bench->view, NULL));
    assert_int_equal(bench->view.endpoint_count, 1);
    return &bench->view.endpoints[0];
}

static void skip_retry_pause(struct bench *bench) { bench->client.login.retry_at_ms = 0; }

static bool read_status(struct etcd_client *client, const char *address, struct deadline deadline,
                        struct etcd_status *out)
{
    struct member_query query = {.address = address, .source = STATUS_FROM_REQUEST};

    etcd_client_ask(client, &query, 1, deadline);
    *out = query.status;
    return query.responded == TRI_YES;
}

/* With a stalled disk, etcd's status request can block while its gateway still works. */
static void a_timeout_at_the_gateway_is_no_response(void **state)
{
    static const struct {
        const char *error;
        enum tri responded;
    } rows[] = {
        {"{\"code\":4,\"message\":\"context deadline exceeded\"}", TRI_NO},
        {"{\"code\":4,\"message\":\"stream terminated by RST_STREAM with error code: CANCEL\"}", TRI_NO},
        {"<html>a proxy's error page</html>", TRI_UNKNOWN},
    };
    struct bench *bench = *state;

    bench->etcd.has_auth = false;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct member_query query = {.address = bench->etcd.server.url, .source = STATUS_FROM_REQUEST};
        bench->etcd.status_error = rows[i].error;
        etcd_client_ask(&bench->client, &query, 1, deadline_in_ms(LONG_MS));
        assert_int_equal(query.responded, rows[i].responded);
    }
}

static void a_token_is_renewed_wherever_it_is_refused(void **state)
{
    static const char *const refusals[] = {REFUSAL("invalid auth token"), REFUSAL("revision of auth store is old")};
    struct bench *bench = *state;
    const char *address = bench->etcd.server.url;

    assert_int_equal(poll_etcd(bench, LONG_MS)->state, ENDPOINT_SERVING);
    assert_int_equal(atomic_load(&bench->etcd.logins), 1);
    for (size_t i = 0; i < 2; i++) {
        struct etcd_status status;
        struct etcd_answer removal;
        bool is_known;
        bench->etcd.refuses_token_with = refusals[i];
        atomic_fetch_add(&bench->etcd.good_token, 1);
        skip_retry_pause(bench);
        assert_int_equal(poll_etcd(bench, LONG_MS)->state, ENDPOINT_SERVING);
        atomic_fetch_add(&bench->etcd.good_token, 1);
        skip_retry_pause(bench);
        is_known = read_status(&bench->client, address, deadline_in_ms(LONG_MS), &status);
        assert_true(is_known);
        atomic_fetch_add(&bench->etcd.good_token, 1);
        skip_retry_pause(bench);
        etcd_client_call(&bench->client, address, "/v3/cluster/member/remove", "{}", REPLY_HEADER,
                         deadline_in_ms(LONG_MS), &removal);
        assert_int_equal(removal.outcome, CALL_OK);
        assert_int_equal(atomic_load(&bench->etcd.writes), i + 1); /* the refused attempt was not executed */
    }
    assert_int_equal(atomic_load(&bench->etcd.logins), 7);
    assert_in_range(atomic_load(&bench->etcd.server.requests), 20,
                    60); /* an etcd that also refuses /metrics is not asked for it repeatedly */
}

/* A learner cannot authenticate clients and rejects a token that it does not know, so the client logs in at a voter. */
static void the_login_for_a_learner_goes_to_a_voter(void **state)
{
    struct bench *bench = *state;
    struct fake_etcd *learner = calloc(1, sizeof *learner);
    const char *address;
    struct etcd_status status;
    bool is_known;

    assert_non_null(learner);
    assert_int_equal(poll_etcd(bench, LONG_MS)->state, ENDPOINT_SERVING);
    *learner =
        (struct fake_etcd){.has_auth = true, .is_learner = true, .refuses_token_with = REFUSAL("invalid auth token")};
    atomic_store(&learner->good_token, 2); /* it learns of the second token through Raft */
    fake_server_start(&learner->server, serve_as_etcd, learner);
    address = learner->server.url;
    skip_retry_pause(bench);
    is_known = read_status(&bench->client, address, deadline_in_ms(LONG_MS), &status);
    assert_true(is_known);
    assert_int_equal(atomic_load(&learner->logins), 0);
    fake_server_stop(&learner->server);
    free(learner);
}

/* In a mixed 3.4 and 3.5 cluster, each version accepts only its own tokens. The client logs in once at each member. */
static void each_member_gets_its_own_token(void **state)
{
    struct bench *bench = *state;
    struct fake_etcd *other = calloc(1, sizeof *other);
    struct poll_request request = {.address_count = 2, .includes_own = true};

    assert_non_null(other);
    *other = (struct fake_etcd){
        .has_auth = true, .refuses_token_with = REFUSAL("invalid auth token"), .roles = bench->etcd.roles};
    atomic_store(&other->good_token, 100);
    fake_server_start(&other->server, serve_as_etcd, other);
    request.addresses[0].text = bench->etcd.server.url;
    request.addresses[1].text = other->server.url;
    for (int i = 0; i < 4; i++) {
        assert_true(etcd_client_poll(&bench->client, &request, deadline_in_ms(LONG_MS), &bench->view, NULL));
        assert_int_equal(bench->view.endpoints[0].state, ENDPOINT_SERVING);
        assert_int_equal(
            bench->view.endpoints[1].state,
            ENDPOINT_SERVING); /* already in the first poll: the second login does not wait for the retry pause */
        skip_retry_pause(bench);
    }
    assert_int_equal(atomic_load(&bench->etcd.logins), 1);
    assert_int_equal(atomic_load(&other->logins), 1);
    fake_server_stop(&other->server);
    free(other);
}

/* A 3.5 learner among 3.4 members accepts no token and cannot authenticate clients. Its status is read from its
 * metrics. */
static void a_learner_that_accepts_no_token_is_read_from_its_metrics(void **state)
{
    static const char metrics[] =
        "# TYPE etcd_server_has_leader gauge\netcd_server_has_leader 1\netcd_server_id{server_id=\"ab\"} 1\n"
        "etcd_server_is_learner 0\netcd_server_proposals_applied_total 1.234567e+06\n"
        "etcd_server_proposals_committed_total 1.234568e+06\netcd_server_version{server_version=\"3.5.33\"} 1\n";
    static const struct {
        const char *what, *members;
        bool has_status;
    } rows[] = {
        {"a learner", VOTER ",{\"ID\":\"171\",\"peerURLs\":[\"http://b:2380\"],\"isLearner\":true}", true},
        {"promoted: it can authenticate clients", VOTER ",{\"ID\":\"171\",\"peerURLs\":[\"http://b:2380\"]}", false},
        {"a member of another cluster", VOTER, false},
    };
    struct bench *bench = *state;
    struct fake_etcd *learner = calloc(1, sizeof *learner);
    struct poll_request request = {.address_count = 2, .includes_own = true};
    const char *address;

    assert_non_null(learner);
    *learner = (struct fake_etcd){
        .has_auth = true, .is_learner = true, .refuses_token_with = REFUSAL("invalid auth token"), .metrics = metrics};
    atomic_store(&learner->good_token, 1000);
    fake_server_start(&learner->server, serve_as_etcd, learner);
    address = learner->server.url;
    request.addresses[0].text = bench->etcd.server.url;
    request.addresses[1].text = address;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct endpoint_view *seen = &bench->view.endpoints[1];
        struct etcd_status status = {0};
        bool is_known;
        bench->etcd.members = rows[i].members;
        assert_true(etcd_client_poll(&bench->client, &request, deadline_in_ms(LONG_MS), &bench->view, NULL));
        is_known = read_status(&bench->client, address, deadline_in_ms(LONG_MS), &status);
        if (is_known != rows[i].has_status || member_id_is_known(seen->member) != rows[i].has_status ||
            seen->state != ENDPOINT_LEARNER)
            fail_msg("%s: %d, state %d, %s", rows[i].what, is_known, (int)seen->state, seen->problem);
        if (!is_known)
            continue;
        assert_true(status.member.value == 0xab && status.is_learner && status.cluster.value == 9 &&
                    status.leader.value == 1);
        assert_true(status.raft_applied_index == 1234567 && status.raft_index == 1234568);
        assert_true(seen->member.value == 0xab && seen->cluster.value == 9 && seen->leader.value == 1);
    }
    fake_server_stop(&learner->server);
    free(learner);
}

/* The poll waits only once and briefly for a slow login. The login is not restarted, and its token is used when it
 * arrives. */
static void a_slow_login_succeeds_without_delaying_polls(void **state)
{
    enum { POLL_MS = 900 };
    static atomic_int may_log_in;
    struct bench *bench = *state;

    bench->etcd.login_awaits = &may_log_in;
    fake_clock_allow_after(&bench->etcd.logins, 1, POLL_MS / 3);
    for (int i = 0; i < 3; i++) {
        assert_int_equal(poll_etcd(bench, POLL_MS)->state, ENDPOINT_REFUSES);
        assert_true(bench->view.endpoints[0].has_quorum);
        assert_int_equal(bench->view.access, REASON_ACCESS_LOGIN);
        assert_true(bench->view.login_is_pending);
        fake_clock_advance(POLL_MS);
    }
    may_log_in = 1;
    FAKE_AWAIT(poll_etcd(bench, POLL_MS)->state == ENDPOINT_SERVING && bench->view.access == REASON_UNKNOWN);
    assert_int_equal(atomic_load(&bench->etcd.logins), 1);
}

static void each_access_problem_has_its_reason(void **state)
{
    static const struct {
        const char *what, *user, *roles;
        bool lists_to_all;
        enum endpoint_state endpoint;
        enum reason access;
        const char *text;
    } rows[] = {
        {"no user", "", ",\"roles\":[\"root\"]", false, ENDPOINT_REFUSES, REASON_ACCESS_NO_USER, "user name is empty"},
        {"no user, 3.4", "", ",\"roles\":[\"root\"]", true, ENDPOINT_SERVING, REASON_ACCESS_NO_USER, ""},
        {"a wrong password", "root", NULL, false, ENDPOINT_REFUSES, REASON_ACCESS_LOGIN, "authentication failed"},
        {"a wrong password, 3.4", "root", NULL, true, ENDPOINT_SERVING, REASON_ACCESS_LOGIN, "authentication failed"},
        {"a user without root", "app", ",\"roles\":[\"readers\"]", false, ENDPOINT_SERVING, REASON_ACCESS_NOT_ROOT, ""},
        {"a user without roles", "app", "", false, ENDPOINT_SERVING, REASON_ACCESS_NOT_ROOT, ""},
        {"root", "root", ",\"roles\":[\"a\",\"root\"]", false, ENDPOINT_SERVING, REASON_UNKNOWN, ""},
    };
    struct bench *bench = *state;

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct endpoint_view *endpoint;
        etcd_client_done(&bench->client);
        snprintf(bench->settings.tls.user, NAME_BYTES, "%s", rows[i].user);
        bench->etcd.roles = rows[i].roles;
        bench->etcd.lists_to_all = rows[i].lists_to_all;
        assert_true(etcd_client_init(&bench->client, &bench->settings, -1, NULL));
        endpoint = poll_etcd(bench, LONG_MS);
        if (endpoint->state != rows[i].endpoint || bench->view.access != rows[i].access || !endpoint->has_quorum ||
            bench->view.awaits_login || strstr(endpoint->problem, rows[i].text) == NULL)
            fail_msg("%s: state %d, %s, %d, %s", rows[i].what, (int)endpoint->state, reason_name(bench->view.access),
                     endpoint->has_quorum, endpoint->problem);
    }
}

static bool keep_watching(void *self)
{
    (void)self;
    return true;
}

static void a_watch_names_the_login_that_it_waited_for(void **state)
{
    static const atomic_int never;
    struct bench *bench = *state;
    struct usher_error err = {0};
    uint64_t compacted = 0;

    bench->etcd.login_awaits = &never;
    fake_clock_allow_after(&bench->etcd.logins, 1, 10 * 1000);
    assert_int_equal(etcd_client_watch(&bench->client, bench->etcd.server.url,
                                       &(struct watch_request){.first = 1, .on_tick = keep_watching}, deadline_never(),
                                       &compacted, &err),
                     WATCH_FAILED);
    if (strstr(err.text, "has not answered the login after 10 s") == NULL || err.message.next_bytes == 0)
        fail_msg("%s", err.text);
}

static void a_denial_without_a_token_is_not_blamed_on_the_user(void **state)
{
    struct bench *bench = *state;

    bench->etcd.uses_common_name = bench->etcd.lists_to_all = bench->etcd.has_no_quorum = true;
    poll_etcd(bench, LONG_MS);
    assert_int_equal(bench->view.access, REASON_ACCESS_LOGIN);
    assert_true(bench->view.awaits_login);
    bench->etcd.has_no_quorum = false;
    skip_retry_pause(bench);
    assert_int_equal(poll_etcd(bench, LONG_MS)->state, ENDPOINT_SERVING);
    assert_int_equal(bench->view.access, REASON_UNKNOWN);
}

static void a_denial_is_judged_by_the_token_that_was_sent(void **state)
{
    struct bench *bench = *state;

    bench->etcd.uses_common_name = true;
    /* The poll starts without a token after 1 s, and the token arrives before the denial. */
    fake_clock_allow_after(&bench->etcd.logins, 1, 1000);
    bench->etcd.login_awaits = &bench->etcd.denials;
    bench->etcd.denial_awaits = &bench->etcd.role_reads;
    poll_etcd(bench, 30 * 1000);
    assert_true(bench->etcd.denials > 0);
    assert_int_not_equal(bench->view.access, REASON_ACCESS_NOT_ROOT);
}

static void waiting_for_a_quorum_does_not_lengthen_the_pause(void **state)
{
    struct bench *bench = *state;
    const char *address = bench->etcd.server.url;

    bench->etcd.has_no_quorum = true;
    bench->etcd.login_takes_ms = 900; /* ten times this exceeds the shortest pause */
    bench->client.login.is_wanted = true;
    assert_false(etcd_client_authenticate(&bench->client, &address, 1, LONG_MS));
    assert_int_equal(atomic_load(&bench->etcd.logins), 1);
    assert_int_equal(bench->client.login.retry_at_ms, monotonic_ms() + 5000);
}

static void a_member_that_shuts_down_does_not_lengthen_the_pause(void **state)
{
    struct bench *bench = *state;

    bench->etcd.hangs_up = true;
    waiting_for_a_quorum_does_not_lengthen_the_pause(state);
}

static void a_dead_machine_does_not_lengthen_the_pause(void **state)
{
    struct bench *bench = *state;
    char hole_url[64];
    int fillers[BLACK_HOLE_FILLERS], hole = fake_black_hole(hole_url, fillers);
    const char *addresses[] = {hole_url, bench->etcd.server.url};

    bench->client.login.is_wanted = true;
    fake_clock_allow(1000); /* until the second address is tried */
    assert_false(etcd_client_authenticate(&bench->client, addresses, 2, 1000));
    FAKE_AWAIT(!etcd_client_authenticate(&bench->client, addresses, 2, 0) && bench->etcd.role_reads == 1);
    fake_clock_advance(1000); /* until the first is abandoned */
    assert_true(etcd_client_authenticate(&bench->client, addresses, 2, 0));
    assert_int_equal(bench->client.login.retry_at_ms, monotonic_ms() + 5000);
    close(hole);
    for (int i = 0; i < BLACK_HOLE_FILLERS; i++)
        close(fillers[i]);
}

/* Logins are expensive for etcd. A refused login is not retried at once, and none is repeated if authentication is
 * disabled. */
static void logins_are_rare(void **state)
{
    struct bench *bench = *state;

    bench->etcd.roles = NULL;
    for (int i = 0; i < 5; i++)
        poll_etcd(bench, LONG_MS);
    assert_int_equal(atomic_load(&bench->etcd.logins), 1);
}

static void a_missing_gateway_is_recognized(void **state)
{
    static const struct {
        const char *what, *text;
        enum reason access;
    } rows[] = {
        {"the gateway is off", "HTTP/1.1 404 Not Found\r\nContent-Length: 19\r\n\r\n404 page not found\n",
         REASON_ACCESS_NO_GATEWAY},
        {"gRPC alone", "XXX", REASON_ACCESS_NO_GATEWAY},
        {"a web server", "HTTP/1.1 404 Not Found\r\nContent-Length: 30\r\n\r\n<p>404 page not found here</p>",
         REASON_UNKNOWN},
    };

    struct bench *bench = *state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct fake_server server;
        struct poll_request request = {.address_count = 1};
        fake_server_start(&server, say_after_request, (void *)(uintptr_t)rows[i].text);
        request.addresses[0].text = server.url;
        bench->settings.tls.user[0] = '\0';
        assert_true(etcd_client_poll(&bench->client, &request, deadline_in_ms(LONG_MS), &bench->view, NULL));
        if (bench->view.access != rows[i].access || bench->view.endpoints[0].state != ENDPOINT_REFUSES)
            fail_msg("%s: %s, %s", rows[i].what, reason_name(bench->view.access), bench->view.endpoints[0].problem);
        fake_server_stop(&server);
    }
}

/* A dead machine makes only the first poll run to its deadline. */
static void an_unresponsive_endpoint_is_not_waited_for_again(void **state)
{
    struct bench *bench = *state;
    char hole_url[64];
    int fillers[BLACK_HOLE_FILLERS], hole = fake_black_hole(hole_url, fillers);
    struct poll_request request = {.address_count = 2,
                                   .addresses = {{.text = bench->etcd.server.url}, {.text = hole_url}}};
    enum { REQUESTS_A_POLL = 3 }; /* status, range and list */
    int64_t began_ms;

    bench->etcd.has_auth = false;
    bench->settings.tls.user[0] = '\0';
    fake_clock_allow_after(&bench->etcd.server.replies, REQUESTS_A_POLL, SHORT_MS);
    assert_true(etcd_client_poll(&bench->client, &request, deadline_in_ms(SHORT_MS), &bench->view, NULL));
    assert_int_equal(bench->view.endpoints[1].reach, REACH_TIMEOUT);
    request.addresses[1].was_unresponsive = true;
    fake_clock_allow_after(&bench->etcd.server.replies, 2 * REQUESTS_A_POLL, LONG_MS);
    began_ms = monotonic_ms();
    assert_true(etcd_client_poll(&bench->client, &request, deadline_in_ms(LONG_MS), &bench->view, NULL));
    assert_true(monotonic_ms() - began_ms < 1000);
    assert_int_equal(bench->view.live, LIVE_REACHABLE);
    assert_int_equal(bench->view.endpoints[0].state, ENDPOINT_SERVING);
    assert_int_equal(bench->view.endpoints[1].state, ENDPOINT_UNKNOWN); /* it may have come back */
    close(hole);
    for (int i = 0; i < BLACK_HOLE_FILLERS; i++)
        close(fillers[i]);
}

/* A call that the server rejected is retried once over gRPC. A write that may have arrived is not retried. */
static void a_write_is_never_sent_twice(void **state)
{
    static const struct {
        const char *what, *text;
        int connections;
    } rows[] = {
        {"the gateway is off", "HTTP/1.1 404 Not Found\r\nContent-Length: 19\r\n\r\n404 page not found\n", 2},
        {"gRPC alone", "XXX", 1},
        {"it hangs up", "", 1},
    };
    struct bench *bench = *state;

    bench->settings.tls.user[0] = '\0';
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct fake_server server;
        struct etcd_answer answer;
        fake_server_start(&server, say_after_request, (void *)(uintptr_t)rows[i].text);
        etcd_client_call(&bench->client, server.url, "/v3/cluster/member/remove", "{\"ID\":\"1\"}", REPLY_HEADER,
                         deadline_in_ms(LONG_MS), &answer);
        if (atomic_load(&server.connections) != rows[i].connections || answer.outcome != CALL_UNKNOWN)
            fail_msg("%s: %d connections, outcome %d: %s", rows[i].what, atomic_load(&server.connections),
                     (int)answer.outcome, answer.message);
        fake_server_stop(&server);
    }
}

/* Returns a socket that is bound to `url`, but refuses connections. */
static int closed_port(char url[URL_BYTES])
{
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    struct sockaddr_in own = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t bytes = sizeof own;

    assert_int_equal(bind(fd, (struct sockaddr *)&own, bytes), 0);
    assert_int_equal(getsockname(fd, (struct sockaddr *)&own, &bytes), 0);
    snprintf(url, URL_BYTES, "http://127.0.0.1:%d", ntohs(own.sin_port));
    return fd;
}

static void a_login_that_reached_no_server_does_not_delay_the_next(void **state)
{
    struct bench *bench = *state;
    char closed[URL_BYTES];
    const char *address = closed;
    int fd = closed_port(closed);

    assert_false(etcd_client_authenticate(&bench->client, &address, 1, LONG_MS));
    close(fd);
    assert_non_null(strstr(bench->client.login.problem, "connect"));
    assert_int_equal(poll_etcd(bench, LONG_MS)->state, ENDPOINT_SERVING);
    assert_int_equal(bench->view.access, REASON_UNKNOWN);
}

/* The target of a migration lists its own pods, which do not run yet. */
static void a_closed_port_does_not_fail_a_login_that_is_under_way(void **state)
{
    static atomic_int may_log_in;
    struct bench *bench = *state;
    char closed[URL_BYTES];
    const char *addresses[] = {closed, bench->etcd.server.url};
    int fd = closed_port(closed);

    bench->etcd.login_awaits = &may_log_in;
    FAKE_AWAIT(!etcd_client_authenticate(&bench->client, addresses, 2, 0) && bench->etcd.logins == 1);
    close(fd);
    may_log_in = 1;
    assert_string_equal(bench->client.login.problem, "");
}

static void a_closed_port_does_not_hide_the_error_of_a_member(void **state)
{
    struct bench *bench = *state;
    char closed[URL_BYTES];
    const char *addresses[] = {bench->etcd.server.url, closed};
    int fd = closed_port(closed);

    bench->etcd.has_no_quorum = true;
    assert_false(etcd_client_authenticate(&bench->client, addresses, 2, LONG_MS));
    close(fd);
    assert_non_null(strstr(bench->client.login.problem, "etcdserver: "));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_timeout_at_the_gateway_is_no_response, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_token_is_renewed_wherever_it_is_refused, set_up, tear_down),
        cmocka_unit_test_setup_teardown(the_login_for_a_learner_goes_to_a_voter, set_up, tear_down),
        cmocka_unit_test_setup_teardown(each_member_gets_its_own_token, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_learner_that_accepts_no_token_is_read_from_its_metrics, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_slow_login_succeeds_without_delaying_polls, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_denial_without_a_token_is_not_blamed_on_the_user, set_up, tear_down),
        cmocka_unit_test_setup_teardown(each_access_problem_has_its_reason, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_denial_is_judged_by_the_token_that_was_sent, set_up, tear_down),
        cmocka_unit_test_setup_teardown(waiting_for_a_quorum_does_not_lengthen_the_pause, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_dead_machine_does_not_lengthen_the_pause, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_member_that_shuts_down_does_not_lengthen_the_pause, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_watch_names_the_login_that_it_waited_for, set_up, tear_down),
        cmocka_unit_test_setup_teardown(logins_are_rare, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_missing_gateway_is_recognized, set_up, tear_down),
        cmocka_unit_test_setup_teardown(an_unresponsive_endpoint_is_not_waited_for_again, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_write_is_never_sent_twice, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_login_that_reached_no_server_does_not_delay_the_next, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_closed_port_does_not_fail_a_login_that_is_under_way, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_closed_port_does_not_hide_the_error_of_a_member, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
