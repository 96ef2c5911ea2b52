/* The table of `etcd-usher status`, rendered from the published status through the JSON that scripts get. */
#include <locale.h>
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
#include "status/status_display.h"
#include "usher/status/status_formats.h"

enum { LONG_BYTES = 250 };

static const struct terminal wide = {.columns = TABLE_COLUMNS}, narrow = {.columns = 80},
                             utf8 = {.columns = TABLE_COLUMNS, .is_utf8 = true};

static size_t widest(const struct terminal *terminal, const char *text)
{
    size_t most = 0;

    for (const char *end; (end = strchr(text, '\n')) != NULL; text = end + 1) {
        char line[4096];
        size_t cells;
        snprintf(line, sizeof line, "%.*s", (int)(end - text), text);
        cells = terminal_text_cells(terminal, line);
        most = cells > most ? cells : most;
    }
    return most;
}

/* The caller frees the text. Asserts that it fits the terminal and has no control characters, whatever the status
 * contains. */
static char *table_of(struct published_status *published, const struct terminal *terminal)
{
    struct bounded_text json, table;
    struct usher_error err = {0};
    json_t *status;
    char *copy;

    bounded_text_init(&json, 256 * 1024);
    bounded_text_init(&table, 256 * 1024);
    assert_true(status_json_write(published, "1.2.3", SCENE_NOW_MS, false, &json, &err));
    status = json_loads(bounded_text_c(&json), 0, NULL);
    assert_non_null(status);
    assert_true(status_table_write(status, terminal, &table));
    copy = strdup(bounded_text_c(&table));
    assert_non_null(copy);
    for (const char *at = copy; *at != '\0'; at++)
        if (((unsigned char)*at < ' ' && *at != '\n' && !terminal->has_colour) || *at == 0x7f)
            fail_msg("a control character:\n%s", copy);
    if (!terminal->has_colour && widest(terminal, copy) > terminal->columns)
        fail_msg("%zu columns:\n%s", widest(terminal, copy), copy);
    json_decref(status);
    bounded_text_done(&json);
    bounded_text_done(&table);
    free(published);
    return copy;
}

static void assert_table(struct published_status *published, const struct terminal *terminal, const char *wanted)
{
    char *table = table_of(published, terminal);

    if (strcmp(table, wanted) != 0)
        fail_msg("\n%s\ninstead of\n%s", table, wanted);
    free(table);
}

static void assert_contains(struct published_status *published, const struct terminal *terminal, const char *wanted)
{
    char *table = table_of(published, terminal);

    if (strstr(table, wanted) == NULL)
        fail_msg("\"%s\" is missing:\n%s", wanted, table);
    free(table);
}

static void a_healthy_cluster(void **state)
{
    struct published_status *published = scene_well();

    (void)state;
    published->clients = (struct tcp_clients){.was_read = true, .connections = 12, .count = 1};
    memcpy(published->clients.clients[0].address,
           (const uint8_t[]){0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff, 10, 1, 2, 3}, 16);
    published->clients.clients[0].connections = 12;
    assert_table(published, &wide,
                 "  NAME    ID                ROLE    VERSION  DB SIZE  IN USE  LAG  CLIENTS  STATE\n"
                 "> etcd-0  a0                leader  3.6.17   12.3 MB    62 %    0       12  healthy\n"
                 "  etcd-1  10000000000000a0  voter   3.6.17   12.3 MB    62 %    1        -  healthy\n"
                 "  etcd-2  20000000000000a0  voter   3.6.17   12.3 MB    62 %    2        -  healthy\n"
                 "\n"
                 "quorum    3 voters, 3 healthy: 1 may fail\n"
                 "this pod  etcd-0 is ready\n"
                 "clients   10.1.2.3 (12)\n");
}

static void a_learner_shows_its_progress(void **state)
{
    struct published_status *published = scene_well();

    (void)state;
    scene_add(published, "etcd-3", TRI_YES);
    published->members[3].is_learner = true;
    published->members[3].lag = 600;
    published->member = published->members[3].id;
    snprintf(published->name, sizeof published->name, "etcd-3");
    published->health.is_voter = false;
    published->health.is_learner = true;
    published->learner.is_known = published->learner.is_measured = true;
    published->learner.is_by_bytes = TRI_NO;
    published->learner.fraction = 0.4;
    published->learner.entries_to_go = 600;
    published->learner.left_ms = 12 * 1000;
    assert_table(published, &wide,
                 "  NAME    ID                ROLE     VERSION  DB SIZE  IN USE  LAG  CLIENTS  STATE\n"
                 "  etcd-0  a0                leader   3.6.17   12.3 MB    62 %    0        -  healthy\n"
                 "  etcd-1  10000000000000a0  voter    3.6.17   12.3 MB    62 %    1        -  healthy\n"
                 "  etcd-2  20000000000000a0  voter    3.6.17   12.3 MB    62 %    2        -  healthy\n"
                 "> etcd-3  30000000000000a0  learner  3.6.17   12.3 MB    62 %  600        -  healthy\n"
                 "\n"
                 "quorum    3 voters, 3 healthy: 1 may fail\n"
                 "this pod  etcd-3 is not ready: this member is still a learner\n"
                 "learner   40 % of the leader's log applied, 600 entries to go, about 12 s\n"
                 "next      the learner is promoted to voter automatically once it has caught up\n");
}

static void a_lost_quorum(void **state)
{
    struct published_status *published = scene_well();

    (void)state;
    published->health.quorum_read_at_ms = 0;
    published->members[0].is_leader = false;
    published->members[0].signs.response = published->members[1].signs.response = published->members[2].signs.response =
        RESPONSE_NONE;
    published->members[0].signs.response = RESPONSE_NO_QUORUM; /* it is running, so it need not be brought back */
    assert_contains(
        published, &wide,
        "-  no quorum\n"
        "  etcd-1  10000000000000a0  voter  3.6.17   12.3 MB    62 %    1        -  no answer\n"
        "  etcd-2  20000000000000a0  voter  3.6.17   12.3 MB    62 %    2        -  no answer\n\n"
        "quorum    LOST: 0 of 3 voters healthy, 2 needed\nnext      bring back 1 of etcd-1, etcd-2\nthis pod  "
        "etcd-0 is not ready: ");
}

static void a_restore_comes_first_and_explains_the_missing_quorum(void **state)
{
    static const struct {
        enum restore_phase phase;
        bool is_in_progress, is_replaced, is_lost;
        const char *start;
    } rows[] = {
        {RESTORE_PHASE_TRYING, true, false, false, "restore   in progress, phase trying: one member has stopped"},
        {RESTORE_PHASE_STOPPING, true, false, false, "restore   in progress, phase stopping: all members"},
        {RESTORE_PHASE_BOOTSTRAPPING, true, true, false, "restore   in progress, phase bootstrapping: one member"},
        {RESTORE_PHASE_JOINING, true, true, false, "restore   in progress, phase joining: the restored"},
        {RESTORE_PHASE_JOINING, true, false, true, "restore   in progress, phase joining: the restored"},
        {RESTORE_PHASE_JOINING, false, false, true, "  NAME"},
        {RESTORE_PHASE_WITHDRAWN, false, false, true, "  NAME"},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct published_status *published = scene_well();
        char *table;
        published->health.quorum_read_at_ms = 0;
        published->members[1].signs.response = published->members[2].signs.response = RESPONSE_NONE;
        published->restore.phase = rows[i].phase;
        published->restore.is_in_progress = rows[i].is_in_progress;
        published->restore.replaced_count = 1;
        published->restore.replaced[0].value = published->cluster.value + (rows[i].is_replaced ? 0 : 1);
        table = table_of(published, &wide);
        if (strncmp(table, rows[i].start, strlen(rows[i].start)) != 0 ||
            (strstr(table, "LOST") != NULL) != rows[i].is_lost ||
            (strstr(table, "bring back") != NULL) != rows[i].is_lost)
            fail_msg("row %zu:\n%s", i, table);
        free(table);
    }
}

static void an_unpolled_member_is_not_shown_as_down(void **state)
{
    struct published_status *published = scene_well();

    (void)state;
    published->members[1].signs.response = published->members[2].signs.response = RESPONSE_UNKNOWN;
    assert_contains(published, &wide,
                    "quorum    3 voters, quorum is available, 2 not checked: failure tolerance is unknown\n");
    published = scene_well();
    published->members[2].signs.response = RESPONSE_UNKNOWN;
    assert_contains(published, &wide, "quorum    3 voters, 2 healthy, 1 not checked: failure tolerance is unknown\n");
    published = scene_well();
    published->members[1].has_lag =
        false; /* polled only by the main loop, not together with the others, so its lag is unknown */
    assert_contains(published, &wide, " 62 %    -        -  healthy\n");
}

static void a_pod_that_is_held_back(void **state)
{
    struct published_status *published = scene_nothing();

    (void)state;
    snprintf(published->name, sizeof published->name, "etcd-2");
    published->plan = PLAN_REFUSED;
    published->last_reason = REASON_COPY_LIVES;
    snprintf(published->last_text, sizeof published->last_text,
             "an etcd elsewhere answers as our member. Next: stop that etcd");
    assert_contains(published, &wide,
                    "\non hold   an etcd elsewhere answers as our member\nnext      stop that etcd\n");
    published = scene_nothing();
    published->plan = PLAN_REFUSED;
    snprintf(published->last_text, sizeof published->last_text,
             "it is a copy. Seen: http://b answers as it. Next: stop it");
    assert_contains(published, &wide,
                    "\non hold   it is a copy\nseen      http://b answers as it\nnext      stop it\n");
    published = scene_nothing();
    published->waiting_for = published->last_reason = REASON_NO_QUORUM_WAIT;
    published->waiting_since_ms = SCENE_NOW_MS - 7000;
    snprintf(published->waiting_text, sizeof published->waiting_text, "the cluster lives, but has no");
    snprintf(published->last_text, sizeof published->last_text,
             "the cluster lives, but has no quorum. Next: bring its other members back");
    assert_contains(
        published, &wide,
        "\nwaiting   the cluster lives, but has no quorum\nnext      bring its other members back\nsince     7 s\n");
}

static void an_unstarted_member_is_shown_by_its_pod_name(void **state)
{
    struct published_status *published = scene_well();

    (void)state;
    scene_add(published, "", TRI_UNKNOWN);
    published->members[3].is_learner = true;
    published->members[3].is_started = false;
    snprintf(published->members[3].slot, NAME_BYTES, "etcd-3");
    assert_contains(published, &wide,
                    "  etcd-3  30000000000000a0  learner  -              -       -    -        -  not started\n");
}

static void a_learner_that_blocks_joins_is_shown_with_a_remedy(void **state)
{
    struct published_status *published = scene_well();

    (void)state;
    published->other_learner.id.value = 0xa3;
    published->other_learner.since_ms = SCENE_NOW_MS - 31000;
    snprintf(published->other_learner.text, sizeof published->other_learner.text,
             "learner a3 was added but never started");
    assert_contains(published, &wide,
                    "never started\nnext      start the learner, or remove it with `etcd-usher remove-member a3`");
}

/* A joining member's sidecar reports its progress before its etcd responds. That report is obsolete once the member
 * list shows a voter. */
static void a_joining_member_is_not_shown_as_down(void **state)
{
    struct published_status *published = scene_well();
    struct published_member *joiner = scene_add(published, "etcd-3", TRI_NO);

    (void)state;
    joiner->is_learner = true;
    joiner->learner = (struct learner_report){.is_known = true,
                                              .is_measured = true,
                                              .is_by_bytes = TRI_NO,
                                              .fraction = 0.9,
                                              .entries_to_go = 8,
                                              .left_ms = -1};
    assert_contains(
        published, &wide,
        "  joining\n\nquorum    3 voters, 3 healthy: 1 may fail\nlearner   etcd-3: 90 % of the leader's log "
        "applied, 8 entries to go\n");
    published = scene_well();
    published->members[2].learner = (struct learner_report){.is_known = true, .left_ms = -1};
    assert_contains(published, &wide, "1 may fail\nthis pod");
}

static void alarms_are_shown_at_their_members(void **state)
{
    struct published_status *published = scene_well();

    (void)state;
    published->members[1].has_no_space = true;
    published_status_add_warning(published,
                                 &(struct message){.text = "alarm NOSPACE: etcd takes no writes. Next: make room"});
    assert_contains(published, &wide, "  NOSPACE\n");
    published = scene_well();
    published->members[1].has_no_space = published->members[1].is_corrupt = true;
    assert_contains(published, &wide, "  CORRUPT\n");
}

static void a_compressed_snapshot_says_which_size_is_shown(void **state)
{
    struct published_status *published = scene_well();

    (void)state;
    published->schedule.every_ms = 3600 * 1000;
    published->tasks.last_snapshot = (struct taken_snapshot){
        .revision = 4711, .bytes = 8123456, .at_s = (int64_t)time(NULL), .location = "s3://b/x.db.gz.age"};
    assert_contains(published, &wide, "8.1 MB before compression, revision 4711: s3://b/x.db.gz.age\n");
}

static void scheduled_snapshots_are_shown(void **state)
{
    static const struct {
        int64_t age_s;
        const char *expected;
    } rows[] = {{90, "snapshot  90 s ago"},
                {600, "snapshot  10 min ago"},
                {5 * 3600, "snapshot  5 h ago"},
                {72 * 3600, "snapshot  3 days ago"}};
    struct published_status *published = scene_well();
    struct taken_snapshot last = {.revision = 4711, .bytes = 8123456, .location = "s3://backups/etcd/x.db"};

    (void)state;
    published->schedule.every_ms = 3600 * 1000;
    assert_contains(published, &wide, "snapshot  none yet\n");
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        char wanted[128];
        last.at_s = (int64_t)time(NULL) - rows[i].age_s - 5;
        published = scene_well();
        published->schedule.every_ms = 3600 * 1000;
        published->tasks.last_snapshot = last;
        snprintf(wanted, sizeof wanted, "%s, 8.1 MB, revision 4711: s3://backups/etcd/x.db\n", rows[i].expected);
        assert_contains(published, &wide, i == 0 ? "snapshot  9" : wanted);
    }
    published = scene_well();
    published->schedule.every_ms = 3600 * 1000;
    published->tasks.last_snapshot = last;
    published->members[1].snapshot_failed = true;
    assert_contains(published, &wide,
                    "warning   etcd-1 failed to take the last scheduled snapshot\nnext      run `etcd-usher status`");
}

static void missing_data_is_shown_as_unknown(void **state)
{
    struct bounded_text table, small;
    json_t *nothing = json_object(),
           *odd = json_pack("{s:{s:[i,n,s,{}]},s:i,s:[n,i],s:[],s:s,s:{s:{}}}", "cluster", "members", 1, "x", "name", 7,
                            "warnings", 7, "waiting", "clients", "x", "snapshots", "last");

    (void)state;
    assert_contains(scene_nothing(), &wide, "quorum    the member list has not been read yet\n");
    bounded_text_init(&table, 4096);
    bounded_text_init(&small, 10);
    assert_true(status_table_write(nothing, &wide, &table));
    assert_non_null(strstr(bounded_text_c(&table), "this pod  the member is not ready"));
    assert_non_null(odd);
    assert_true(status_table_write(odd, &wide, &table));
    assert_false(status_table_write(NULL, &wide, &small));
    json_decref(nothing);
    json_decref(odd);
    bounded_text_done(&table);
    bounded_text_done(&small);
}

/* Very long names, with whitespace, escape sequences and double-width characters. The ID stays complete, and the lines
 * fit (table_of checks that). */
static void odd_names_fit(void **state)
{
    static const char *const names[] = {
        "\033[2Jetcd\r\n\t-0", "\342\200\256evil", "\xe4\xb8\xad\xe6\x96\x87", "caf\xc3\xa9", "", "\x7f\xc2\x9b"};
    static const struct terminal *const terminals[] = {&wide, &narrow, &utf8};
    char name[LONG_BYTES + 1];

    (void)state;
    for (size_t t = 0; t < 3; t++)
        for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
            struct published_status *published = scene_well();
            name[0] = '\0';
            while (strlen(name) + strlen(names[i]) + 1 < sizeof name && names[i][0] != '\0')
                strcat(name, names[i]);
            scene_add(published, names[i], TRI_YES);
            scene_add(published, name, TRI_NO);
            snprintf(published->members[4].slot, NAME_BYTES, "slot-%.200s", name);
            snprintf(published->name, sizeof published->name, "%s", name);
            assert_contains(published, terminals[t], "40000000000000a0");
        }
}

static void long_names_lose_their_middle(void **state)
{
    struct published_status *published = scene_well();

    (void)state;
    snprintf(published->members[1].name, NAME_BYTES, "etcd-of-the-second-cluster-in-a-far-away-region-1");
    snprintf(published->members[1].slot, NAME_BYTES, "%s", published->members[1].name);
    assert_contains(published, &wide, "  etcd-of-th..ay-region-1  10000000000000a0  voter ");
}

/* The members of both sites of a migration often have the same names. */
static struct published_status *two_sites_new(bool by_name, bool by_domain)
{
    struct published_status *published = scene_well();

    for (int i = 0; i < 6; i++) {
        struct published_member *member = i < 3 ? &published->members[i] : scene_add(published, "", TRI_YES);
        snprintf(member->name, NAME_BYTES, "etcd-%d", i % 3);
        snprintf(member->slot, NAME_BYTES, "%s", i < 3 ? member->name : "");
        const char *site = i < 3 ? "west" : "east";
        if (by_name || by_domain)
            snprintf(member->peer_url, URL_BYTES, "http://%s-%d.db.%s.example:2380", by_name ? site : "etcd", i % 3,
                     by_domain ? site : "the");
    }
    scene_connect(published);
    return published;
}

static void a_migration_shows_both_sites(void **state)
{
    struct published_status *published = two_sites_new(false, true);

    (void)state;
    published->members[5].is_learner = true;
    assert_table(published, &wide,
                 "  NAME    SITE  ID                ROLE     VERSION  DB SIZE  IN USE  LAG  CLIENTS  STATE\n"
                 "  etcd-0  east  30000000000000a0  voter    3.6.17   12.3 MB    62 %    3        -  healthy\n"
                 "  etcd-1  east  40000000000000a0  voter    3.6.17   12.3 MB    62 %    4        -  healthy\n"
                 "  etcd-2  east  50000000000000a0  learner  3.6.17   12.3 MB    62 %    5        -  healthy\n"
                 "> etcd-0  west  a0                leader   3.6.17   12.3 MB    62 %    0        -  healthy\n"
                 "  etcd-1  west  10000000000000a0  voter    3.6.17   12.3 MB    62 %    1        -  healthy\n"
                 "  etcd-2  west  20000000000000a0  voter    3.6.17   12.3 MB    62 %    2        -  healthy\n"
                 "\n"
                 "quorum    5 voters, 5 healthy: 2 may fail\n"
                 "sites     east has 2 voters and 1 learner, west has 3 voters: quorum survives the loss of east;\n"
                 "          losing west stops all writes\n"
                 "this pod  etcd-0 (west) is ready\n");
    assert_contains(two_sites_new(true, false), &wide,
                    "sites     east has 3 voters, west has 3 voters: quorum survives the loss of neither site\n");
    assert_contains(two_sites_new(false, false), &wide, "> etcd-0  a0 "); /* the sites cannot be distinguished */
}

static void network_partitions_are_shown(void **state)
{
    struct published_status *published = two_sites_new(false, true);

    (void)state;
    published->members[1].reaches[5] = TRI_NO;
    assert_contains(published, &wide, "\nnetwork   etcd-1 (west) cannot reach etcd-2 (east)\nthis pod");
    published = two_sites_new(true, false);
    for (int i = 0; i < 6; i++)
        snprintf(published->members[i].peer_url, URL_BYTES, "http://%s-%d.db.default.svc:2380", i < 3 ? "west" : "east",
                 i % 3);
    published->members[1].reaches[5] = TRI_NO;
    assert_contains(published, &wide, "\nnext      if pods restarted during a paused migration");
    published = scene_well();
    scene_connect(published);
    published->members[0].reaches[2] = published->members[1].reaches[2] = TRI_NO;
    published->members[2].reaches[0] = published->members[2].reaches[1] = TRI_NO;
    assert_contains(published, &wide, "1 may fail\nnetwork   no member can reach etcd-2\nthis pod");
    published = scene_well();
    scene_add(published, "etcd-3", TRI_YES);
    scene_connect(published);
    for (size_t i = 0; i < 4; i++) /* a partition into two pairs */
        for (size_t k = 0; k < 4; k++)
            published->members[i].reaches[k] = i / 2 == k / 2 ? published->members[i].reaches[k] : TRI_NO;
    assert_contains(published, &wide,
                    "\nnetwork   etcd-0 and etcd-1 cannot reach etcd-2 and etcd-3\nnetwork   etcd-2 and etcd-3 cannot "
                    "reach etcd-0 and etcd-1\n");
}

static void the_document_has_the_whole_matrix(void **state)
{
    struct published_status *published = scene_well();
    struct bounded_text json;

    (void)state;
    scene_connect(published);
    published->members[0].reaches[1] = TRI_NO;
    published->members[0].reaches[2] = TRI_UNKNOWN;
    memset(published->members[2].reaches, 0, sizeof published->members[2].reaches);
    bounded_text_init(&json, 256 * 1024);
    assert_true(status_json_write(published, "1.2.3", SCENE_NOW_MS, false, &json, NULL));
    assert_non_null(
        strstr(bounded_text_c(&json), "\"reaches\":{\"10000000000000a0\":false,\"20000000000000a0\":null}"));
    assert_non_null(strstr(bounded_text_c(&json), "\"reaches\":{\"a0\":true,\"20000000000000a0\":true}"));
    assert_non_null(strstr(bounded_text_c(&json), "\"reaches\":null,"));
    bounded_text_done(&json);
    free(published);
}

static void colour_is_used_if_the_terminal_has_it(void **state)
{
    const struct terminal coloured = {.columns = TABLE_COLUMNS, .has_colour = true};

    (void)state;
    assert_contains(scene_well(), &coloured, "\033[32mhealthy\033[0m\n");
}

/* Converting such a number to an integer is undefined. */
static void a_negative_duration_is_unknown(void **state)
{
    json_t *ages = json_pack("{sf sf}", "negative", -1e300, "zero", 0.0);

    (void)state;
    assert_true(value_seconds(ages, "negative") == -1);
    assert_true(value_seconds(ages, "zero") == 0);
    json_decref(ages);
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_healthy_cluster),
        cmocka_unit_test(a_learner_shows_its_progress),
        cmocka_unit_test(a_lost_quorum),
        cmocka_unit_test(a_restore_comes_first_and_explains_the_missing_quorum),
        cmocka_unit_test(an_unpolled_member_is_not_shown_as_down),
        cmocka_unit_test(a_pod_that_is_held_back),
        cmocka_unit_test(an_unstarted_member_is_shown_by_its_pod_name),
        cmocka_unit_test(a_learner_that_blocks_joins_is_shown_with_a_remedy),
        cmocka_unit_test(a_joining_member_is_not_shown_as_down),
        cmocka_unit_test(alarms_are_shown_at_their_members),
        cmocka_unit_test(a_compressed_snapshot_says_which_size_is_shown),
        cmocka_unit_test(scheduled_snapshots_are_shown),
        cmocka_unit_test(missing_data_is_shown_as_unknown),
        cmocka_unit_test(odd_names_fit),
        cmocka_unit_test(a_negative_duration_is_unknown),
        cmocka_unit_test(long_names_lose_their_middle),
        cmocka_unit_test(a_migration_shows_both_sites),
        cmocka_unit_test(network_partitions_are_shown),
        cmocka_unit_test(the_document_has_the_whole_matrix),
        cmocka_unit_test(colour_is_used_if_the_terminal_has_it),
    };

    if (setlocale(LC_CTYPE, "C.UTF-8") == NULL)
        return 1;
    return cmocka_run_group_tests(tests, NULL, NULL);
}
