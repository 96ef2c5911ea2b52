/* Tests how the voters are determined without a quorum: from the local etcd's member list, or else from the state file.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "fake_world.h"
#include "member/tasks/voters.h"
#include "scratch.h"

static struct fake_world fake;
static struct sidecar sidecar;

/* The state file has voters 5 and 6. The member list has voters 1 and 3, and learner 2. */
static int set_up(void **state)
{
    if (scratch_make(state) != 0)
        return -1;
    fake_world_init(&fake, *state, 3);
    fake_world_sidecar(&fake, &sidecar);
    sidecar.usher.state_file.voter_count = 2;
    sidecar.usher.state_file.voters[0].value = 5;
    sidecar.usher.state_file.voters[1].value = 6;
    snprintf(sidecar.usher.state_file.voter_urls[1], URL_BYTES, "http://noted:2380");
    fake.view.list.members[1].is_learner = true;
    fake.view.list_from = sidecar.iteration.id;
    fake.has_own_list = true;
    return 0;
}

/* Returns "ID ID at URL", with the peer URL of the second voter. */
static const char *voters(void)
{
    static struct voters result;
    static char text[URL_BYTES + 64];

    memset(&result, 0, sizeof result);
    voters_read(&sidecar.iteration, &result);
    assert_int_equal(result.count, 2);
    snprintf(text, sizeof text, "%llu %llu at %s", (unsigned long long)result.ids[0].value,
             (unsigned long long)result.ids[1].value, result.peer_urls[1]);
    return text;
}

static void the_local_member_list_takes_precedence_over_the_state_file(void **state)
{
    (void)state;
    assert_string_equal(voters(), "1 3 at http://etcd-2.peers:2380");
    fake.view.list_from.value = 3; /* --local-endpoint points to another member */
    assert_string_equal(voters(), "5 6 at http://noted:2380");
    fake.view.list_from = sidecar.iteration.id;
    fake.view.cluster.value = 9;
    assert_string_equal(voters(), "5 6 at http://noted:2380");
    fake.view.cluster.value = FAKE_CLUSTER;
    fake.has_own_list = false;
    assert_string_equal(voters(), "5 6 at http://noted:2380");
    fake.world.etcd.read_local_members = stub_world(NULL).etcd.read_local_members;
    assert_string_equal(voters(), "5 6 at http://noted:2380");
}

static void learners_are_known_only_from_the_local_etcd(void **state)
{
    struct voters result = {0};

    (void)state;
    for (int i = 0; i < 2; i++)
        voters_read(&sidecar.iteration, &result);
    assert_true(result.is_from_etcd);
    assert_int_equal(result.learner_count, 1);
    assert_int_equal(result.learners[0].value, 2);
    fake.has_own_list = false;
    voters_read(&sidecar.iteration, &result);
    assert_false(result.is_from_etcd);
}

/* The member list may show a voter as a learner, so the member itself must confirm that it is one. */
static void a_listed_learner_may_vote_until_it_confirms_its_role(void **state)
{
    struct voters result = {.may_be_more = true};

    (void)state;
    voters_read(&sidecar.iteration, &result);
    assert_true(result.may_be_more);
    sidecar.usher.view.endpoints[1].is_learner = true;
    voters_read(&sidecar.iteration, &result);
    assert_false(result.may_be_more);
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(the_local_member_list_takes_precedence_over_the_state_file, set_up,
                                        scratch_remove),
        cmocka_unit_test_setup_teardown(learners_are_known_only_from_the_local_etcd, set_up, scratch_remove),
        cmocka_unit_test_setup_teardown(a_listed_learner_may_vote_until_it_confirms_its_role, set_up, scratch_remove)};
    return cmocka_run_group_tests_name("voters", tests, NULL, NULL);
}
