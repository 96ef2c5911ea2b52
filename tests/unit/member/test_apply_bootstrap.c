/* The claim in the set record is checked and written immediately before the bootstrap plan. A member that bootstraps
 * without the claim would create a second cluster. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "fake_world.h"
#include "scratch.h"
#include "usher/member/join/apply.h"

static const struct {
    const char *name;
    enum record_state record;
    const char *slot, *nonce;
    bool is_unreadable, swap_fails, bootstraps;
} cases[] = {
    {"the record is unclaimed", RECORD_EMPTY, "", "", false, false, true},
    {"we hold the claim", RECORD_CLAIMED, "etcd-0", "0123", false, false, true},
    {"the claim cannot be written", RECORD_EMPTY, "", "", false, true, false},
    {"another slot has claimed it", RECORD_CLAIMED, "etcd-1", "0123", false, false, false},
    {"another volume of our slot has claimed it", RECORD_CLAIMED, "etcd-0", "4567", false, false, false},
    {"another member has bootstrapped meanwhile", RECORD_CLUSTER, "", "", false, false, false},
    {"the record cannot be read", RECORD_EMPTY, "", "", true, false, false},
};

static void a_bootstrap_requires_the_claim(void **state)
{
    static struct fake_world fake;
    static struct usher usher;
    struct join_decision decision = {.action = JOIN_BOOTSTRAP, .reason = REASON_BOOTSTRAP};

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct usher_error err = {0};
        int64_t again_in_ms = 0;
        bool is_planned;

        fake_world_init(&fake, scratch_path("%s/%zu", (const char *)*state, i), 1);
        fake.record = (struct set_record){.state = cases[i].record};
        fake.record.cluster.value = cases[i].record == RECORD_CLUSTER ? FAKE_CLUSTER : 0;
        snprintf(fake.record.claim.slot, sizeof fake.record.claim.slot, "%s", cases[i].slot);
        snprintf(fake.record.claim.nonce, sizeof fake.record.claim.nonce, "%s", cases[i].nonce);
        fake.record_is_unreadable = cases[i].is_unreadable;
        fake.swap_fails = cases[i].swap_fails;
        memset(&usher, 0, sizeof usher);
        usher_init(&usher, &fake.settings, &fake.world, &fake.store);
        snprintf(usher.state_file.nonce, sizeof usher.state_file.nonce, "0123");
        is_planned = apply_join(&usher, &decision, &again_in_ms, &err) == APPLY_DONE;
        if (is_planned != cases[i].bootstraps ||
            scratch_exists(scratch_path("%s/launch", fake.settings.plan_dir)) != cases[i].bootstraps)
            fail_msg("%s: %s", cases[i].name, err.text);
        if (is_planned && (fake.record.state != RECORD_CLAIMED || strcmp(fake.record.claim.nonce, "0123") != 0))
            fail_msg("%s: the claim is not in the record", cases[i].name);
    }
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_bootstrap_requires_the_claim, scratch_make, scratch_remove)};
    return cmocka_run_group_tests_name("apply_bootstrap", tests, NULL, NULL);
}
