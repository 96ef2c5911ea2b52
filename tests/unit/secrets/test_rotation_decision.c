/* The table of agent/secrets/rules/README.md, Rotation. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "secrets/rules/rotation_decision.h"

static struct rotation_facts healthy(enum rotation_step last, enum rotation_step wanted)
{
    return (struct rotation_facts){.last = last,
                                   .wanted = wanted,
                                   .are_pods_current = true,
                                   .are_pods_ready = true,
                                   .has_all_members = true,
                                   .are_certificates_generated = true};
}

static void test_the_phases_have_one_order(void **state)
{
    /* The columns are trust, sign and finish. */
    static const enum rotation_action after[][3] = {
        [ROTATION_NONE] = {ROTATION_START, ROTATION_REFUSE_ORDER, ROTATION_REFUSE_ORDER},
        [ROTATION_CA_TRUST] = {ROTATION_RESUME, ROTATION_START, ROTATION_REFUSE_ORDER},
        [ROTATION_CA_SIGN] = {ROTATION_REFUSE_ORDER, ROTATION_RESUME, ROTATION_START},
        [ROTATION_CA_FINISH] = {ROTATION_START, ROTATION_REFUSE_ORDER, ROTATION_RESUME},
    };

    (void)state;
    for (enum rotation_step last = ROTATION_NONE; last <= ROTATION_CA_FINISH; last++)
        for (enum rotation_step wanted = ROTATION_CA_TRUST; wanted <= ROTATION_CA_FINISH; wanted++) {
            const struct rotation_facts facts = healthy(last, wanted);
            assert_int_equal(rotation_decide(&facts), after[last][wanted - ROTATION_CA_TRUST]);
        }
    assert_int_equal(rotation_decide(&(struct rotation_facts){0}), ROTATION_REFUSE_ORDER);
}

static void test_a_step_starts_only_with_each_proof(void **state)
{
    static const struct row {
        enum rotation_step last, wanted;
        enum rotation_action with_outdated_pods, with_own_certificates;
    } rows[] = {
        {ROTATION_NONE, ROTATION_CA_TRUST, ROTATION_START, ROTATION_REFUSE_OWN_CERTIFICATES},
        {ROTATION_CA_TRUST, ROTATION_CA_SIGN, ROTATION_REFUSE_OUTDATED_PODS, ROTATION_REFUSE_OWN_CERTIFICATES},
        {ROTATION_CA_SIGN, ROTATION_CA_FINISH, ROTATION_REFUSE_OUTDATED_PODS, ROTATION_REFUSE_OWN_CERTIFICATES},
        {ROTATION_NONE, ROTATION_PASSWORD, ROTATION_START, ROTATION_START},
    };

    (void)state;
    for (const struct row *row = rows; row < rows + sizeof rows / sizeof rows[0]; row++) {
        const struct rotation_facts good = healthy(row->last, row->wanted);
        struct rotation_facts outdated = good, own = good, unready = good, spread = good;

        outdated.are_pods_current = false;
        own.are_certificates_generated = false;
        unready.are_pods_ready = false;
        spread.has_all_members = false;
        assert_int_equal(rotation_decide(&outdated), row->with_outdated_pods);
        assert_int_equal(rotation_decide(&own), row->with_own_certificates);
        assert_int_equal(rotation_decide(&unready), ROTATION_REFUSE_UNREADY_PODS);
        assert_int_equal(rotation_decide(&spread), ROTATION_REFUSE_OTHER_MEMBERS);

        outdated.last = unready.last = row->wanted;
        assert_int_equal(rotation_decide(&outdated), ROTATION_RESUME);
        assert_int_equal(rotation_decide(&unready), ROTATION_RESUME);
        unready.are_pods_current = false;
        assert_int_equal(rotation_decide(&unready), ROTATION_REFUSE_UNREADY_PODS);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_phases_have_one_order),
        cmocka_unit_test(test_a_step_starts_only_with_each_proof),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
