/* Which volume a rescue uses after a permanent loss of quorum, and when it refuses. Each row has one letter for each
 * member's volume, and one digit for its applied index. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "usher/member/restore/rules/rescue_decision.h"

/* H has data, E is recorded as empty, S is unresponsive, O has an agent that reports no data, Q has a quorum, F belongs
 * to another cluster. X, Y and Z are S, H and O that the user has declared gone. Lower case marks a learner. */
static const struct row {
    const char *volumes, *applied;
    enum live_cluster live;
    enum admin_action action;
    enum reason reason;
    uint64_t target; /* from 1 */
} rows[] = {
    {"EHE", "050", LIVE_NO_QUORUM, ADMIN_READ, REASON_RESCUE_NEWEST, 2},
    {"EHE", "050", LIVE_UNREACHABLE, ADMIN_READ, REASON_RESCUE_NEWEST, 2},
    {"EHE", "050", LIVE_REACHABLE, ADMIN_REFUSE, REASON_RESCUE_NOT_NEEDED, 0},
    {"HHE", "350", LIVE_NO_QUORUM, ADMIN_WAIT, REASON_RESCUE_NOT_NEEDED, 0},
    {"HHS", "350", LIVE_NO_QUORUM, ADMIN_WAIT, REASON_RESCUE_NOT_NEEDED, 0},
    {"HSE", "300", LIVE_NO_QUORUM, ADMIN_REFUSE, REASON_RESCUE_MAY_RETURN, 2},
    {"HXE", "300", LIVE_NO_QUORUM, ADMIN_READ, REASON_RESCUE_NEWEST, 1},
    {"HHEEE", "35000", LIVE_NO_QUORUM, ADMIN_READ, REASON_RESCUE_NEWEST, 2},
    {"HHEES", "53000", LIVE_NO_QUORUM, ADMIN_REFUSE, REASON_RESCUE_MAY_RETURN, 5},
    {"HFEEE", "39000", LIVE_NO_QUORUM, ADMIN_REFUSE, REASON_RESCUE_MAY_RETURN,
     2}, /* another cluster's data is no evidence about this cluster */
    {"HEh", "305", LIVE_NO_QUORUM, ADMIN_READ, REASON_RESCUE_NEWEST,
     3}, /* a learner may have newer data than the last voter, and does not count for the quorum */
    {"Hs", "30", LIVE_NO_QUORUM, ADMIN_REFUSE, REASON_RESCUE_MAY_RETURN,
     2}, /* the learner may have been promoted since */
    {"Hh", "33", LIVE_NO_QUORUM, ADMIN_WAIT, REASON_RESCUE_NOT_NEEDED, 0},
    {"HEs", "300", LIVE_NO_QUORUM, ADMIN_REFUSE, REASON_RESCUE_MAY_RETURN, 3},
    {"EEE", "000", LIVE_NO_QUORUM, ADMIN_REFUSE, REASON_RESCUE_NOTHING_LEFT, 0},
    {"EOE", "000", LIVE_NO_QUORUM, ADMIN_REFUSE, REASON_RESCUE_UNREAD,
     2}, /* an older agent or a damaged volume does not justify restoring an old snapshot */
    {"HOE", "300", LIVE_NO_QUORUM, ADMIN_REFUSE, REASON_RESCUE_UNREAD, 2},
    {"HZE", "300", LIVE_NO_QUORUM, ADMIN_READ, REASON_RESCUE_NEWEST, 1},
    {"SSS", "000", LIVE_UNREACHABLE, ADMIN_REFUSE, REASON_RESCUE_MAY_RETURN,
     1}, /* a StatefulSet that was scaled to 0 */
    {"HQX", "300", LIVE_UNREACHABLE, ADMIN_REFUSE, REASON_RESCUE_NOT_NEEDED,
     0}, /* the etcd with a quorum is unreachable from this pod */
    {"HYE", "390", LIVE_NO_QUORUM, ADMIN_READ, REASON_RESCUE_NEWEST, 1},
    {"HYE", "930", LIVE_NO_QUORUM, ADMIN_READ, REASON_RESCUE_NEWEST, 1},
    {"XXE", "000", LIVE_NO_QUORUM, ADMIN_REFUSE, REASON_RESCUE_NOTHING_LEFT, 0},
};

static struct rescue_facts facts;

/* Every volume with data reports the complete member list. */
static void make(const struct row *row, struct volume_report *volumes, struct set_record *record)
{
    size_t count = strlen(row->volumes);

    *record = (struct set_record){.state = RECORD_CLUSTER, .cluster.value = 0xC1, .slot_count = count};
    for (size_t i = 0; i < count; i++) {
        char letter = row->volumes[i];
        struct volume_report *volume = &volumes[i];
        *volume = (struct volume_report){0};
        snprintf(volume->slot, sizeof volume->slot, "etcd-%zu", i);
        memcpy(record->slots[i].name, volume->slot, sizeof volume->slot);
        record->slots[i].id.value = i + 1;
        record->slots[i].is_empty = letter == 'E';
        if (strchr("HhFOQYZ", letter) == NULL)
            continue;
        volume->has_quorum = letter == 'Q';
        volume->member.value = i + 1;
        volume->cluster.value = letter == 'F' ? 0xC2 : 0xC1;
        volume->data.applied_index = (uint64_t)(row->applied[i] - '0');
        volume->data.member_count = count;
        for (size_t k = 0; k < count; k++)
            volume->data.members[k] = (struct last_member){.id.value = k + 1, .is_learner = row->volumes[k] >= 'a'};
    }
}

static void each_row_is_decided(void **state)
{
    static struct volume_report volumes[8];
    static struct set_record record;

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct row *row = &rows[i];
        struct admin_decision decision;
        make(row, volumes, &record);
        facts.live = row->live;
        rescue_gather(volumes, strlen(row->volumes), &record, &facts);
        for (size_t k = 0; k < facts.list.count; k++)
            facts.is_gone[k] = strchr("XYZ", row->volumes[k]) != NULL;
        decision = rescue_decide(&facts);
        if (decision.action != row->action || decision.reason != row->reason || decision.target.value != row->target)
            fail_msg("%s %s: %s about %llu", row->volumes, row->applied, reason_name(decision.reason),
                     (unsigned long long)decision.target.value);
    }
}

/* `second` is the response of the second member's etcd to the first poll. The next poll times out. */
static enum reason decide_after_election(const char *letters, struct endpoint_view second)
{
    static struct volume_report volumes[8];
    static struct set_record record;
    static struct cluster_view view = {.endpoint_count = 1};

    make(&(struct row){.volumes = letters, .applied = "354"}, volumes, &record);
    snprintf(volumes[1].url, URL_BYTES, "http://b:2379");
    view.endpoints[0] = second;
    facts.may_serve.count = 0;
    facts.live = LIVE_NO_QUORUM;
    rescue_gather(volumes, 3, &record, &facts);
    rescue_gather_etcds(volumes, 3, &view, &facts);
    view.endpoints[0] = (struct endpoint_view){0};
    rescue_gather(volumes, 3, &record, &facts);
    rescue_gather_etcds(volumes, 3, &view, &facts);
    facts.is_election_over = true;
    return rescue_decide(&facts).reason;
}

static void intact_volumes_are_rescued_only_if_no_etcd_may_serve(void **state)
{
    static const struct {
        const char *volumes;
        struct endpoint_view second;
        enum reason reason;
    } cases[] = {
        {"HHH", {.address = "http://b:2379", .member = {2}}, REASON_RESCUE_NEWEST},
        {"HHS", {.address = "http://b:2379"}, REASON_RESCUE_MAY_RETURN},
        {"HHQ", {.address = "http://b:2379"}, REASON_RESCUE_NOT_NEEDED},
        {"HHH", {.address = "http://c:2379", .member = {2}, .leader = {1}}, REASON_RESCUE_NOT_NEEDED},
        {"HHH", {.address = "http://b:2379", .access = REASON_ACCESS_TLS_FILES}, REASON_RESCUE_NOT_NEEDED},
        {"HHH", {.address = "http://stray:2379", .access = REASON_ACCESS_WANTS_TLS}, REASON_RESCUE_NEWEST},
        {"HHH", {.address = "http://b:2379", .access = REASON_ACCESS_LOGIN}, REASON_RESCUE_NEWEST},
        {"HHH", {.address = "http://b:2379", .has_quorum = true}, REASON_RESCUE_NOT_NEEDED},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++)
        if (decide_after_election(cases[i].volumes, cases[i].second) != cases[i].reason)
            fail_msg("case %zu", i);
}

/* Without a set record, it is unknown which of the two clusters to rescue. */
static void volumes_of_two_clusters_are_refused(void **state)
{
    static struct volume_report volumes[8];
    static struct set_record record;

    (void)state;
    make(&(struct row){.volumes = "HFEEE", .applied = "39000"}, volumes, &record);
    record = (struct set_record){.state = RECORD_NOT_CONFIGURED};
    facts.live = LIVE_NO_QUORUM;
    rescue_gather(volumes, 5, &record, &facts);
    assert_int_equal(rescue_decide(&facts).reason, REASON_VERIFY_TWO_CLUSTERS);
    assert_int_equal(rescue_decide(&facts).action, ADMIN_REFUSE);
}

/* Members are shown by their pod names. Two addresses of the same agent count as one volume. */
static void two_reports_of_one_member_count_once(void **state)
{
    static struct volume_report volumes[8];
    static struct set_record record;

    (void)state;
    make(&(struct row){.volumes = "HEE", .applied = "300"}, volumes, &record);
    volumes[3] = volumes[0];
    facts.live = LIVE_NO_QUORUM;
    rescue_gather(volumes, 4, &record, &facts);
    assert_int_equal(rescue_decide(&facts).reason, REASON_RESCUE_NEWEST);
    assert_int_equal(facts.applied[0], 3);
    assert_string_equal(facts.list.members[1].name, "etcd-1");
    for (uint64_t applied = 0; applied < 6; applied++) { /* of two copies, the newer one counts, in either order */
        volumes[3].data.applied_index = applied;
        volumes[3].data.revision = applied * 10;
        volumes[0].data.revision = 30;
        rescue_gather(volumes, 4, &record, &facts);
        assert_int_equal(facts.statuses[0], VOLUME_PRESENT);
        assert_int_equal(facts.applied[0], applied > 3 ? applied : 3);
        assert_int_equal(facts.revisions[0], applied > 3 ? applied * 10 : 30);
    }
    record = (struct set_record){.state = RECORD_NOT_CONFIGURED};
    rescue_gather(volumes, 4, &record, &facts);
    assert_string_equal(facts.list.members[0].name, "etcd-0"); /* the name that its agent reported */
}

/* A member that was down during a scale-up does not list the new members, which have the later writes. */
static void members_that_joined_later_block_the_rescue(void **state)
{
    static struct volume_report volumes[8];
    static struct set_record record;

    (void)state;
    make(&(struct row){.volumes = "HEESS", .applied = "30000"}, volumes, &record);
    volumes[0].data.member_count = 3;
    facts.live = LIVE_NO_QUORUM;
    rescue_gather(volumes, 5, &record, &facts);
    assert_int_equal(rescue_decide(&facts).reason, REASON_RESCUE_MAY_RETURN);
    assert_int_equal(rescue_decide(&facts).target.value, 4);
    record.slots[3].has_left = record.slots[4].has_left = true;
    rescue_gather(volumes, 5, &record, &facts);
    assert_int_equal(rescue_decide(&facts).reason, REASON_RESCUE_NEWEST);
}

/* The member list on the newest volume lacks the volume's own member, which had just been removed. */
static void a_removed_member_may_have_the_newest_data(void **state)
{
    static struct volume_report volumes[8];
    static struct set_record record;

    (void)state;
    make(&(struct row){.volumes = "HEEH", .applied = "3009"}, volumes, &record);
    volumes[3].data.member_count = 3;
    record.slots[3].has_left = true;
    facts.live = LIVE_NO_QUORUM;
    rescue_gather(volumes, 4, &record, &facts);
    assert_int_equal(rescue_decide(&facts).reason, REASON_RESCUE_NEWEST);
    assert_int_equal(rescue_decide(&facts).target.value, 4);
}

/* Both sites of a migration may have a pod of the same name. An empty volume at the other site is no evidence about the
 * member at this one. */
static void an_empty_volume_of_the_same_name_at_another_site_proves_no_loss(void **state)
{
    static struct volume_report volumes[8];
    static struct set_record record;

    (void)state;
    make(&(struct row){.volumes = "HSE", .applied = "300"}, volumes, &record);
    volumes[3] = (struct volume_report){.slot = "etcd-1", .is_empty = true};
    facts.live = LIVE_NO_QUORUM;
    rescue_gather(volumes, 4, &record, &facts);
    assert_int_equal(rescue_decide(&facts).reason, REASON_RESCUE_MAY_RETURN);
}

/* During a restore, the newest data has already been archived. */
static void a_rescue_is_refused_during_a_restore(void **state)
{
    static struct volume_report volumes[8];
    static struct set_record record;

    (void)state;
    make(&(struct row){.volumes = "EHE", .applied = "030"}, volumes, &record);
    assert_true(set_record_replace(&record));
    facts.live = LIVE_NO_QUORUM;
    rescue_gather(volumes, 3, &record, &facts);
    assert_int_equal(rescue_decide(&facts).reason, REASON_RESTORE_AWAITED);
    assert_int_equal(rescue_decide(&facts).action, ADMIN_REFUSE);
}

/* Each pod queries its own agent first, and `kubectl usher rescue` requires all pods to choose the same volume. */
static void the_choice_does_not_depend_on_the_order_of_the_reports(void **state)
{
    static struct volume_report volumes[8];
    static struct set_record record;
    struct volume_report first;

    (void)state;
    make(&(struct row){.volumes = "EHHEE", .applied = "03300"}, volumes, &record);
    record = (struct set_record){.state = RECORD_NOT_CONFIGURED};
    facts.live = LIVE_NO_QUORUM;
    for (unsigned pass = 0; pass < 2; pass++) {
        rescue_gather(volumes, 5, &record, &facts);
        for (size_t k = 0; k < facts.list.count; k++)
            facts.is_gone[k] = facts.applied[k] == 0;
        assert_int_equal(rescue_decide(&facts).target.value, 2);
        first = volumes[1];
        volumes[1] = volumes[2];
        volumes[2] = first;
        for (size_t k = 0; k < 5; k++)
            volumes[1].data.members[k].id.value = 5 - k;
    }
}

static void a_successor_has_a_recorded_cluster_with_a_quorum(void **state)
{
    static const struct {
        uint64_t old, cluster;
        bool has_quorum, bootstraps, succeeds;
    } cases[] = {{1, 3, true, false, true},   {2, 3, true, false, true}, {9, 3, true, false, false},
                 {1, 3, false, false, false}, {1, 3, true, true, false}, {1, 0, true, false, false},
                 {1, 2, true, false, false}};
    static struct volume_report volume = {.replaced_count = 2, .replaced = {{1}, {2}}};

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        volume.cluster.value = cases[i].cluster;
        volume.has_quorum = cases[i].has_quorum;
        volume.bootstraps = cases[i].bootstraps;
        assert_int_equal(volume_report_succeeds(&volume, (struct cluster_id){cases[i].old}), cases[i].succeeds);
    }
}

static void the_list_has_the_members_of_the_newest_volume_then_all_others_as_learners(void **state)
{
    static const struct set_record record = {
        .state = RECORD_CLUSTER, .cluster = {0xC1}, .slot_count = 2, .slots = {{.name = "without-id"}, {.id = {2}}}};
    static const struct volume_report volumes[] = {
        {.cluster = {0xC1}, .member = {3}, .url = "c", .is_empty = true},
        {.cluster = {0xC2}, .member = {4}, .has_quorum = true},
        {.cluster = {0xC1},
         .member = {1},
         .url = "a",
         .quorum_at_s = 70,
         .data = {.applied_index = 1, .member_count = 1, .members = {{.id = {1}, .peer_url = "http://a:2380"}}}}};
    const struct member *members = facts.list.members;

    (void)state;
    facts.live = LIVE_NO_QUORUM;
    rescue_gather(volumes, 3, &record, &facts);
    assert_true(facts.list.count == 3 && facts.listed_count == 1 && !facts.has_quorum);
    for (size_t i = 0; i < 3; i++)
        assert_true(members[i].id.value == i + 1 && members[i].is_learner == (i > 0));
    assert_true(members[0].peer_urls.count == 1 && members[0].client_urls.count == 0);
    assert_string_equal(members[0].peer_urls.url[0], "http://a:2380");
    assert_true(members[2].peer_urls.count == 0 && members[2].client_urls.count == 1);
    assert_true(facts.statuses[0] == VOLUME_PRESENT && facts.statuses[1] == VOLUME_UNRESPONSIVE &&
                facts.statuses[2] == VOLUME_LOST);
    assert_int_equal(facts.quorum_at_s[0], 70);
    facts.is_gone[0] = facts.is_gone[1] = true;
    assert_int_equal(rescue_decide(&facts).reason, REASON_RESCUE_NOTHING_LEFT);
}

/* The cluster 0xC2 comes from a restore that did not finish. */
static void after_a_failed_restore_only_the_replaced_cluster_is_a_source(void **state)
{
    static struct volume_report volumes[8];
    static struct set_record record;

    (void)state;
    make(&(struct row){.volumes = "HF", .applied = "39"}, volumes, &record);
    assert_true(set_record_replace(&record));
    record.restore.replaces.value = 0xC1;
    rescue_gather(volumes, 2, &record, &facts);
    assert_true(facts.has_two_clusters); /* a restore by permit has no request ID */
    record.restore.id[0] = '1';
    rescue_gather(volumes, 2, &record, &facts);
    assert_true(!facts.has_two_clusters && facts.applied[0] == 3 && facts.applied[1] == 0);
    record.replaced_count = 0; /* it was forgotten, and no restore is awaited */
    rescue_gather(volumes, 2, &record, &facts);
    assert_true(facts.has_two_clusters);
    volumes[1].data.applied_index = 1;
    rescue_gather(volumes, 2, &record, &facts);
    assert_true(facts.has_two_clusters);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_row_is_decided),
        cmocka_unit_test(intact_volumes_are_rescued_only_if_no_etcd_may_serve),
        cmocka_unit_test(volumes_of_two_clusters_are_refused),
        cmocka_unit_test(two_reports_of_one_member_count_once),
        cmocka_unit_test(members_that_joined_later_block_the_rescue),
        cmocka_unit_test(a_removed_member_may_have_the_newest_data),
        cmocka_unit_test(an_empty_volume_of_the_same_name_at_another_site_proves_no_loss),
        cmocka_unit_test(a_rescue_is_refused_during_a_restore),
        cmocka_unit_test(the_choice_does_not_depend_on_the_order_of_the_reports),
        cmocka_unit_test(a_successor_has_a_recorded_cluster_with_a_quorum),
        cmocka_unit_test(the_list_has_the_members_of_the_newest_volume_then_all_others_as_learners),
        cmocka_unit_test(after_a_failed_restore_only_the_replaced_cluster_is_a_source),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
