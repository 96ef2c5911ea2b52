/* What the published status shows about the other members. A voter in steady state polls only its local etcd. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "fake_world.h"
#include "scratch.h"
#include "sidecar/publish.h"

enum { LONG_MS = 100 * 1000 };

static struct fake_world fake;
static struct sidecar sidecar;
static struct published_status last;

/* Three voters. The poll queried only the first, which is the local member. */
static int set_up(void **state)
{
    if (scratch_make(state) != 0)
        return -1;
    fake_world_init(&fake, *state, 3);
    fake_world_sidecar(&fake, &sidecar);
    fake.view.endpoint_count = 1;
    sidecar.usher.view = fake.view;
    sidecar.usher.record = fake.record;
    memset(&last, 0, sizeof last);
    publish_fill(&sidecar, &last);
    return 0;
}

static void assert_health(enum member_health first, enum member_health second, enum member_health third)
{
    assert_int_equal(last.member_count, 3);
    assert_int_equal(published_member_health(&last.members[0]), first);
    assert_int_equal(published_member_health(&last.members[1]), second);
    assert_int_equal(published_member_health(&last.members[2]), third);
}

static void a_reported_status_is_kept_until_it_expires(void **state)
{
    static const struct survey survey = {
        .count = 2,
        .of = {{.id = {2},
                .address = "http://1",
                .status = {.version = "3.6.17", .db_size_bytes = 7, .db_in_use_bytes = 5},
                .signs.response = RESPONSE_HAS_LEADER},
               {.id = {3}, .signs.response = RESPONSE_NONE}}};

    (void)state;
    assert_health(MEMBER_HEALTHY, MEMBER_HEALTH_UNKNOWN, MEMBER_HEALTH_UNKNOWN);
    assert_string_equal(last.members[2].slot, "etcd-2");
    sidecar.report.survey = &survey;
    sidecar.report.survey_at_ms = monotonic_ms();
    publish_fill(&sidecar, &last);
    assert_health(MEMBER_HEALTHY, MEMBER_HEALTHY, MEMBER_SILENT);
    assert_true(last.members[1].db_size_bytes == 7 && last.members[1].db_in_use_bytes == 5);
    fake_clock_advance(LONG_MS);
    publish_fill(&sidecar, &last);
    assert_health(MEMBER_HEALTHY, MEMBER_HEALTH_UNKNOWN, MEMBER_HEALTH_UNKNOWN);
    assert_string_equal(last.members[1].version, "3.6.17");
}

static void a_poll_that_cannot_reach_a_member_keeps_its_traffic(void **state)
{
    static const struct survey survey = {.count = 1,
                                         .of = {{.id = {3}, .signs = {RESPONSE_NONE, .has_traffic = true}}}};

    (void)state;
    sidecar.report.survey = &survey;
    sidecar.report.survey_at_ms = monotonic_ms();
    sidecar.usher.view.endpoint_count = 3;
    sidecar.usher.view.endpoints[2].state = ENDPOINT_UNREACHABLE;
    sidecar.usher.view.endpoints[2].member = (struct member_id){0};
    publish_fill(&sidecar, &last);
    assert_health(MEMBER_HEALTHY, MEMBER_HEALTHY, MEMBER_HEALTHY);
    fake_clock_advance(LONG_MS); /* without another survey */
    publish_fill(&sidecar, &last);
    publish_fill(&sidecar, &last);
    assert_health(MEMBER_HEALTHY, MEMBER_HEALTHY, MEMBER_SILENT);
}

static void a_survey_in_the_millisecond_of_a_poll_is_taken(void **state)
{
    static const struct survey survey = {.count = 1,
                                         .of = {{.id = {3}, .signs = {RESPONSE_NONE, .has_traffic = true}}}};

    (void)state;
    sidecar.usher.view.endpoint_count = 3;
    sidecar.usher.view.endpoints[2].state = ENDPOINT_UNREACHABLE;
    sidecar.usher.view.endpoints[2].member = (struct member_id){0};
    publish_fill(&sidecar, &last);
    assert_health(MEMBER_HEALTHY, MEMBER_HEALTHY, MEMBER_SILENT);
    sidecar.report.survey = &survey;
    sidecar.report.survey_at_ms = last.members[2].received_at_ms;
    publish_fill(&sidecar, &last);
    assert_health(MEMBER_HEALTHY, MEMBER_HEALTHY, MEMBER_HEALTHY);
}

/* All members advertise the same load balancer, and the poll reached the second through it. The third may be down. */
static void a_shared_url_counts_only_for_the_member_that_responds(void **state)
{
    (void)state;
    for (size_t i = 0; i < 3; i++)
        snprintf(sidecar.usher.view.list.members[i].client_urls.url[0], URL_BYTES, "http://etcd");
    sidecar.usher.view.endpoint_count = 2;
    snprintf(sidecar.usher.view.endpoints[1].address, URL_BYTES, "http://etcd");
    publish_fill(&sidecar, &last);
    assert_health(MEMBER_HEALTHY, MEMBER_HEALTHY, MEMBER_HEALTH_UNKNOWN);
}

static void the_last_list_stays_without_a_quorum(void **state)
{
    (void)state;
    sidecar.usher.view = fake.view;
    sidecar.usher.view.live = LIVE_NO_QUORUM;
    sidecar.usher.view.list.count = 0;
    sidecar.usher.view.endpoint_count = 3;
    sidecar.usher.view.endpoints[0].state = ENDPOINT_NO_QUORUM;
    for (size_t i = 1; i < 3; i++) {
        sidecar.usher.view.endpoints[i].state = ENDPOINT_UNREACHABLE;
        sidecar.usher.view.endpoints[i].member = (struct member_id){0};
    }
    publish_fill(&sidecar, &last);
    assert_health(MEMBER_WITHOUT_QUORUM, MEMBER_SILENT, MEMBER_SILENT);
}

static void a_removed_member_is_not_published(void **state)
{
    (void)state;
    sidecar.usher.view.list.count = 2;
    publish_fill(&sidecar, &last);
    assert_int_equal(last.member_count, 2);
}

static void alarms_are_attributed_to_their_members(void **state)
{
    (void)state;
    sidecar.report.status.alarms = (struct alarm_list){true, 2, {{ALARM_NO_SPACE, {2}}, {ALARM_CORRUPT, {3}}}};
    sidecar.report.no_space_alarm = &(struct message){.text = "alarm NOSPACE"};
    publish_fill(&sidecar, &last);
    assert_true(!last.members[1].is_corrupt && last.members[2].is_corrupt);
    assert_true(!last.members[0].has_no_space && last.members[1].has_no_space && !last.members[2].has_no_space);
    assert_int_equal(last.warning_count, 1);
    sidecar.report.status.alarms.count = 0;
    sidecar.report.no_space_alarm = &(struct message){.text = ""};
    publish_fill(&sidecar, &last);
    assert_true(!last.members[1].has_no_space && last.warning_count == 0);
}

static void only_one_space_warning_is_published(void **state)
{
    (void)state;
    sidecar.report.quota_is_near = &(struct message){.text = "nearly full"};
    publish_fill(&sidecar, &last);
    assert_string_equal(last.warnings[0], "nearly full");
    sidecar.report.no_space_alarm = &(struct message){.text = "alarm NOSPACE"};
    publish_fill(&sidecar, &last);
    assert_non_null(strstr(last.warnings[0], "alarm NOSPACE"));
    sidecar.report.database_is_full = &(struct message){.text = "most of it is in use"};
    publish_fill(&sidecar, &last);
    assert_string_equal(last.warnings[0], "most of it is in use");
    assert_int_equal(last.warning_count, 1);
}

static void an_etcd_that_does_not_run_is_not_a_lost_quorum(void **state)
{
    (void)state;
    sidecar.iteration.plan = PLAN_START;
    sidecar.iteration.own.port_accepts = TRI_NO;
    sidecar.usher.facts.etcd_runs_here = TRI_NO;
    publish_fill(&sidecar, &last);
    assert_int_equal(last.health.no_quorum_for, REASON_UNREADY_DOWN);
    sidecar.usher.facts.etcd_runs_here = TRI_YES; /* it is replaying its WAL */
    publish_fill(&sidecar, &last);
    assert_int_equal(last.health.no_quorum_for, REASON_UNKNOWN);
}

/* Otherwise its clients would write to a cluster whose data is about to be archived. */
static void a_member_of_a_replaced_cluster_is_not_ready(void **state)
{
    (void)state;
    assert_int_equal(last.health.held_for, REASON_UNKNOWN);
    assert_true(set_record_replace(&sidecar.usher.record));
    publish_fill(&sidecar, &last);
    assert_int_equal(last.health.held_for, REASON_ARCHIVE_REPLACED);
}

/* A message that does not fit loses its evidence first, which is etcd's own error. */
static void a_snapshot_failure_is_published_whole_with_every_remedy(void **state)
{
    static struct message failure;

    (void)state;
    fake.settings.snapshot_every_ms = LONG_MS;
    sidecar.report.snapshot_failure = &failure;
    for (unsigned i = 0; reason_at(i) != REASON_UNKNOWN; i++) {
        message_set_reason(&failure, reason_at(i));
        message_prepend(&failure, "%s: ", reason_sentence(REASON_SCHEDULE_FAILED));
        message_seen(&failure, "%0*d", PROBLEM_BYTES, 0);
        publish_fill(&sidecar, &last);
        assert_string_equal(last.schedule.failure, failure.text);
        assert_string_equal(last.warnings[0], failure.text);
    }
}

int main(void)
{
#define TEST(function) cmocka_unit_test_setup_teardown(function, set_up, scratch_remove)
    static const struct CMUnitTest tests[] = {TEST(a_reported_status_is_kept_until_it_expires),
                                              TEST(a_shared_url_counts_only_for_the_member_that_responds),
                                              TEST(a_poll_that_cannot_reach_a_member_keeps_its_traffic),
                                              TEST(a_survey_in_the_millisecond_of_a_poll_is_taken),
                                              TEST(the_last_list_stays_without_a_quorum),
                                              TEST(a_removed_member_is_not_published),
                                              TEST(alarms_are_attributed_to_their_members),
                                              TEST(only_one_space_warning_is_published),
                                              TEST(an_etcd_that_does_not_run_is_not_a_lost_quorum),
                                              TEST(a_member_of_a_replaced_cluster_is_not_ready),
                                              TEST(a_snapshot_failure_is_published_whole_with_every_remedy)};
    return cmocka_run_group_tests_name("publish_members", tests, NULL, NULL);
}
