/* A site that waits for the cluster of another site. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "usher/cluster/record_restore.h"
#include "usher/member/restore/rules/restore_join.h"

static void a_request_accepts_only_the_cluster_that_it_means(void **state)
{
    static struct set_record record = {.state = RECORD_CLUSTER, .cluster = {0xc1}, .restore.id = "1"};
    static struct volume_report other = {.cluster = {0xc2}, .has_quorum = true, .replaced = {{0xc1}}};

    (void)state;
    assert_false(restore_join_accepts(&record, &other));
    other.replaced_count = 1;
    assert_true(restore_join_accepts(&record, &other));
    restore_request_name_cluster(&record.restore, (struct cluster_id){0xc3});
    assert_false(restore_join_accepts(&record, &other));
    other.replaced[0].value = 0xc3;
    assert_true(restore_join_accepts(&record, &other));
    other = (struct volume_report){.cluster = {0xc3}, .has_quorum = true};
    assert_true(restore_join_accepts(&record, &other));
    other.is_restoring = true; /* both sites were told to join */
    assert_false(restore_join_accepts(&record, &other));
}

static void a_wait_ends_only_while_no_other_site_relies_on_it(void **state)
{
    static struct restore_members members = {
        .list.count = 2, .of = {{.is_ours = true}, {.presence = PRESENCE_AGENT, .is_started = true}}};
    static struct restore_request request = {.id = "1"};
    const int64_t late_ms = 5 + RESTORE_JOIN_PATIENCE_MS;
    struct restore_join_wait wait = {0};

    (void)state;
    assert_false(restore_join_gives_up(&wait, &request, &members, 5));
    assert_false(restore_join_gives_up(&wait, &request, &members, late_ms - 1));
    assert_true(restore_join_gives_up(&wait, &request, &members, late_ms));
    members.of[1].is_started = false; /* its agent may not have read its record */
    for (int presence = PRESENCE_UNRESPONSIVE; presence <= PRESENCE_STOPPED; presence++) {
        members.of[1].presence = (enum member_presence)presence;
        assert_int_equal(restore_join_gives_up(&wait, &request, &members, late_ms), presence == PRESENCE_STOPPED);
    }
    members.is_replaced_elsewhere = true;
    assert_false(restore_join_gives_up(&wait, &request, &members, late_ms));
    members.is_replaced_elsewhere = false; /* that request was withdrawn */
    assert_true(restore_join_gives_up(&wait, &request, &members, 6));
    members.of[1] = (struct member_facts){.presence = PRESENCE_AGENT, .is_started = true};
    assert_false(restore_join_gives_up(&wait, &request, &members, 6)); /* it cannot read its record */
    members.of[1].has_withdrawn = true;
    assert_true(restore_join_gives_up(&wait, &request, &members, 6));
    members.of[1].presence = PRESENCE_ETCD_ONLY; /* its silent agent may have made another request */
    assert_false(restore_join_gives_up(&wait, &request, &members, late_ms));
    members.of[1].presence = PRESENCE_AGENT;
    request.id[0] = '2';
    assert_false(restore_join_gives_up(&wait, &request, &members, late_ms));
}

static bool has_left(struct volume_report other)
{
    static struct set_record record = {.state = RECORD_CLUSTER, .cluster = {0xc1}, .restore.id = "1"};

    restore_request_name_cluster(&record.restore, (struct cluster_id){0xc2});
    return restore_join_target_has_left(&record, &other, 1);
}

static void two_sites_do_not_wait_for_each_other(void **state)
{
    (void)state;
    assert_true(has_left((struct volume_report){.cluster = {0xc2}, .is_stopped = true}));
    assert_true(has_left((struct volume_report){.replaced_count = 1, .replaced = {{0xc2}}}));
    assert_false(has_left((struct volume_report){0}));
    assert_false(has_left((struct volume_report){.cluster = {0xc2}}));
    /* It is being restored, or has been. */
    assert_false(has_left((struct volume_report){.cluster = {0xc2}, .is_stopped = true, .bootstraps = true}));
    assert_false(has_left((struct volume_report){.replaced_count = 2, .replaced = {{0xc1}, {0xc2}}}));
    /* Our own agents, if our cluster once replaced the named one. */
    assert_false(has_left((struct volume_report){.cluster = {0xc1}, .replaced_count = 1, .replaced = {{0xc2}}}));
    assert_false(has_left((struct volume_report){.is_restoring = true, .replaced_count = 1, .replaced = {{0xc2}}}));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_request_accepts_only_the_cluster_that_it_means),
        cmocka_unit_test(a_wait_ends_only_while_no_other_site_relies_on_it),
        cmocka_unit_test(two_sites_do_not_wait_for_each_other),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
