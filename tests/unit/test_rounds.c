/* Rounds: who is asked when somebody looks at the cluster, and what becomes of the answers. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <cmocka.h>

#include "cluster_scene.h"
#include "fake_server.h"
#include "usher/status/cluster_poll.h"
#include "usher/util/deadline.h"

enum { ETCDS = 3, GENEROUS_MS = 60 * 1000, METRICS_BYTES_MAX = 2048 };

/* Three etcds, and beside the third a sidecar; all have its port, and the others are not there. */
struct bench {
    struct settings settings;
    struct fake_server etcds[ETCDS], sidecar;
    char metrics[ETCDS][METRICS_BYTES_MAX];
    struct status_board *board;
    struct cluster_poll *rounds;
    struct published_status seen;
};

static const char sidecar_says[] =
    "{\"member_id\": \"20000000000000a0\", \"cluster_id\": \"c1\", \"clients\": {\"connections\": 7}, "
    "\"snapshots\": {\"failure\": \"no room\"},"
    "\"learner\": {\"percent\": 40, \"entries_to_go\": 600, \"seconds_to_go\": 12, \"is_stalled\": false}}";

static void answer(struct fake_server *server, int connection)
{
    char request[FAKE_REQUEST_BYTES];

    while (fake_read(server, connection, request)) {
        if (server->self == NULL)
            fake_stay_silent(server, connection);
        else if (!fake_reply(connection, 200, server->self))
            return;
    }
}

static void write_metrics(struct bench *bench, size_t index, const char *id, const char *links, unsigned applied)
{
    snprintf(
        bench->metrics[index], METRICS_BYTES_MAX,
        "# HELP etcd_mvcc_db_total_size_in_bytes\netcd_mvcc_db_total_size_in_bytes "
        "2000\netcd_mvcc_db_total_size_in_use_in_bytes 1500\n%s"
        "etcd_server_has_leader 1\netcd_server_id{server_id=\"%s\"} 1\netcd_server_proposals_applied_total %u\n"
        "etcd_server_proposals_committed_total 1000\netcd_server_version{server_version=\"3.6.17\"} 1\n# HELP grpc\n",
        links, id, applied);
}

#define LINK(to, count) "etcd_network_active_peers{Local=\"1\",Remote=\"" to "\"} " count "\n"

static int set_up(void **state)
{
    struct bench *bench = calloc(1, sizeof *bench);
    struct published_status *snapshot = scene_well();
    const char *colon;

    assert_non_null(bench);
    write_metrics(bench, 0, "a0", LINK("10000000000000a0", "1") LINK("20000000000000a0", "2"), 1000);
    write_metrics(bench, 1, "10000000000000a0", LINK("a0", "1") LINK("20000000000000a0", "0"), 1000);
    write_metrics(bench, 2, "20000000000000a0", LINK("a0", "1"), 400);
    for (size_t i = 0; i < ETCDS; i++) {
        fake_server_start(&bench->etcds[i], answer, bench->metrics[i]);
        snapshot->members[i] = (struct published_member){.id = snapshot->members[i].id,
                                                         .is_started = true,
                                                         .is_learner = i == 2,
                                                         .db_size_bytes = -1,
                                                         .heard_at_ms = -1};
        snprintf(snapshot->members[i].client_url, URL_BYTES, "%s", bench->etcds[i].url);
    }
    fake_server_start(&bench->sidecar, answer, (void *)(uintptr_t)sidecar_says);
    colon = strrchr(bench->sidecar.url, ':');
    snapshot->listen_port = (uint16_t)strtoul(colon + 1, NULL, 10);
    snprintf(bench->settings.local_endpoint, sizeof bench->settings.local_endpoint, "%s", bench->etcds[0].url);
    assert_true(status_board_new(&bench->board, NULL));
    status_board_publish(bench->board, snapshot);
    assert_true(cluster_poll_start(&bench->settings, bench->board, &bench->rounds, NULL));
    free(snapshot);
    *state = bench;
    return 0;
}

static int tear_down(void **state)
{
    struct bench *bench = *state;

    cluster_poll_stop(bench->rounds);
    status_board_free(bench->board);
    for (size_t i = 0; i < ETCDS; i++)
        fake_server_stop(&bench->etcds[i]);
    fake_server_stop(&bench->sidecar);
    free(bench);
    return 0;
}

static void look(struct bench *bench)
{
    const struct timespec pause = {.tv_nsec = 1000 * 1000};
    struct deadline limit = deadline_in_ms(GENEROUS_MS);

    status_board_request_round(bench->board);
    while (status_board_read(bench->board, &bench->seen) != 0 && bench->seen.asked_at_ms < 0) {
        if (deadline_is_over(limit))
            fail_msg("nobody was asked");
        nanosleep(&pause, NULL);
    }
}

static void assert_reaches(const struct bench *bench, const char *wanted)
{
    char rows[ETCDS * ETCDS + 1] = "";

    for (size_t i = 0; i < ETCDS * ETCDS; i++)
        rows[i] = "?ny"[bench->seen.members[i / ETCDS].reaches[i % ETCDS]];
    assert_string_equal(rows, wanted);
}

static void a_look_brings_everybodys_word(void **state)
{
    struct bench *bench = *state;
    const struct published_member *third = &bench->seen.members[2];
    int asked;

    assert_int_equal(bench->etcds[0].requests + bench->etcds[1].requests + bench->sidecar.requests, 0);
    look(bench);
    for (size_t i = 0; i < ETCDS; i++) {
        assert_int_equal(bench->seen.members[i].is_healthy, TRI_YES);
        assert_true(bench->seen.members[i].db_size_bytes == 2000 && bench->seen.members[i].db_in_use_bytes == 1500);
        assert_string_equal(bench->seen.members[i].version, "3.6.17");
    }
    assert_true(third->has_lag && third->lag == 600 && bench->seen.members[1].has_lag &&
                bench->seen.members[1].lag == 0);
    assert_reaches(bench, "?yyy?nyn?"); /* the third has no gauge for the second: it was never connected */
    assert_true(third->has_connections && third->connections == 7 && !bench->seen.members[1].has_connections);
    assert_true(third->snapshot_failed && !bench->seen.members[1].snapshot_failed);
    assert_true(third->learner.is_measured && third->learner.entries_to_go == 600 && third->learner.left_ms == 12000);
    asked = bench->etcds[1].requests;
    for (int i = 0; i < 100; i++)
        status_board_request_round(bench->board);
    look(bench);
    assert_int_equal(bench->etcds[1].requests, asked); /* once in a while, however many look */
}

/* The gauge of one that ended can stay up: then nobody knows. */
static void who_does_not_answer_is_not_said_to_be_reached(void **state)
{
    struct bench *bench = *state;

    fake_server_stop_listening(&bench->etcds[2]);
    look(bench);
    assert_int_equal(bench->seen.members[2].is_healthy, TRI_NO);
    assert_false(bench->seen.members[2].has_lag);
    assert_reaches(bench, "?y?y?n???");
}

/* As a URL that leads to whoever is there: the first etcd answers for the second as well. */
static void nobody_speaks_for_another(void **state)
{
    struct bench *bench = *state;

    write_metrics(bench, 1, "a0", LINK("20000000000000a0", "1"), 1000);
    look(bench);
    assert_int_equal(bench->seen.members[1].is_healthy, TRI_UNKNOWN);
    assert_reaches(bench, "??y???yn?");
}

static void who_keeps_silent_keeps_nothing_up(void **state)
{
    struct bench *bench = *state;

    bench->etcds[1].self = NULL;
    look(bench);
    assert_int_equal(bench->seen.members[0].is_healthy, TRI_YES);
    assert_int_equal(bench->seen.members[1].is_healthy, TRI_NO);
}

/* A member left and another joined since; and of one the loop has heard anew. */
static void a_round_stands_beside_what_came_later(void **state)
{
    struct bench *bench = *state;
    struct published_status *later = scene_well();

    look(bench);
    later->members[0] = (struct published_member){.id = bench->seen.members[2].id, .heard_at_ms = -1};
    later->members[1] = (struct published_member){.id = {0xb1}, .heard_at_ms = -1};
    later->members[2] = (struct published_member){
        .id = bench->seen.members[0].id, .is_healthy = TRI_NO, .heard_at_ms = bench->seen.members[0].heard_at_ms + 1};
    status_board_publish(bench->board, later);
    (void)status_board_read(bench->board, &bench->seen);
    assert_reaches(bench, "??y???y??");
    assert_int_equal(bench->seen.members[0].is_healthy, TRI_YES);
    assert_int_equal(bench->seen.members[2].is_healthy, TRI_NO);
    assert_true(bench->seen.members[0].has_connections && !bench->seen.members[1].has_lag);
    free(later);
}

static void a_version_with_a_fault_is_named_once(void **state)
{
    struct bench *bench = *state;
    struct published_status *old = scene_well();

    snprintf(old->members[0].version, VERSION_BYTES, "3.4.23");
    snprintf(old->members[2].version, VERSION_BYTES, "3.4.23");
    status_board_publish(bench->board, old);
    (void)status_board_read(bench->board, &bench->seen);
    assert_int_equal(bench->seen.warning_count, 1);
    assert_ptr_equal(strstr(bench->seen.warnings[0], "etcd 3.4.23 (etcd-0, etcd-2): "), bench->seen.warnings[0]);
    free(old);
}

int main(void)
{
#define TEST(function) cmocka_unit_test_setup_teardown(function, set_up, tear_down)
    static const struct CMUnitTest tests[] = {TEST(a_version_with_a_fault_is_named_once),
                                              TEST(a_look_brings_everybodys_word),
                                              TEST(who_does_not_answer_is_not_said_to_be_reached),
                                              TEST(nobody_speaks_for_another),
                                              TEST(who_keeps_silent_keeps_nothing_up),
                                              TEST(a_round_stands_beside_what_came_later)};
    return cmocka_run_group_tests_name("rounds", tests, NULL, NULL);
}
