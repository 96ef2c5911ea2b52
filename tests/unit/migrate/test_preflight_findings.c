/* The order of preflight's findings, --reach and --ignore-checks. */
#include "preflight_scene.h"

static void fail_two_checks(void)
{
    join->free_bytes = 110 * MB;
    view->endpoints[0].no_space.count = 1;
}

static void findings_are_sorted_by_severity(void **state)
{
    size_t count;

    (void)state;
    fail_two_checks();
    join->etcd_version[0] = '\0';
    second_facts->clock_skew_ms = 1001;
    count = preflight_judge(&facts, findings);
    assert_string_equal(findings[0].name, "alarm-no-space"); /* equal severities keep the order of the tables */
    assert_string_equal(findings[1].name, "volume-too-small");
    assert_string_equal(findings[2].name, "clocks-differ");
    assert_int_equal(findings[2].about, 1U << SECOND);
    for (size_t i = 1; i < count; i++)
        assert_true(findings[i - 1].severity >= findings[i].severity);
}

static void each_probed_url_has_one_finding(void **state)
{
    static const struct reach_facts probes = {
        .count = 8,
        .reach = {REACH_ACCEPTS, REACH_NO_NAME, REACH_REFUSED, REACH_TIMEOUT, REACH_ACCEPTS, REACH_ACCEPTS,
                  REACH_UNKNOWN, REACH_REFUSED},
        .result = {PORT_PREFLIGHT, PORT_UNKNOWN, PORT_UNKNOWN, PORT_UNKNOWN, PORT_ETCD, PORT_OTHER, PORT_UNKNOWN,
                   PORT_NO_REPLY},
    };
    static const struct {
        const char *name;
        uint32_t about;
        enum severity severity;
    } expected[] = {
        {"name-unknown", 1U << 1, SEVERITY_STOP}, {"refused", 1U << 2 | 1U << 7, SEVERITY_STOP},
        {"silent", 1U << 3, SEVERITY_STOP},       {"something-answers", 1U << 5, SEVERITY_WARN},
        {"reached", 1U << 0, SEVERITY_NOTE},      {"reached", 1U << 4, SEVERITY_NOTE},
        {"not-known", 1U << 6, SEVERITY_NOTE},
    };
    size_t count = preflight_judge_reach(&probes, findings);

    (void)state;
    assert_int_equal(count, sizeof expected / sizeof expected[0]);
    for (size_t i = 0; i < count; i++) {
        assert_string_equal(findings[i].name, expected[i].name);
        assert_int_equal(findings[i].about, expected[i].about);
        assert_int_equal(findings[i].severity, expected[i].severity);
        assert_false(findings[i].is_ignored);
    }
}

static void only_named_checks_are_ignored(void **state)
{
    size_t count;

    (void)state;
    fail_two_checks();
    bench_set(join->etcd_version, VERSION_BYTES, "3.6.17");
    count = preflight_judge(&facts, findings);
    preflight_ignore("version-too-old,alarm-no-space,volume-too", findings, count);
    assert_string_equal(findings[0].name, "version-too-old");
    assert_string_equal(findings[1].name, "volume-too-small");
    assert_string_equal(findings[2].name, "alarm-no-space");
    for (size_t i = 0; i < 3; i++)
        assert_true(findings[i].severity == (i < 2 ? SEVERITY_STOP : SEVERITY_WARN) &&
                    findings[i].is_ignored == (i == 2));
    assert_string_equal(preflight_first_not_ignorable("silent,volume-too,refused"), "volume-too,refused");
    assert_null(preflight_first_not_ignorable(""));
}

static void quorum_versions_and_identity_are_mandatory(void **state)
{
    struct finding check;
    static const char mandatory[] =
        "no-cluster no-quorum kept-out voter-away version-too-new version-needs-patch version-too-old v2-keys "
        "downgrade-is-on clusters-disagree init-waits own-url-held peer-url-taken single-member-too-old";

    (void)state;
    for (size_t i = 0; preflight_check_at(i, &check); i++)
        if (check.severity == SEVERITY_STOP &&
            (strstr(mandatory, check.name) == NULL) != (preflight_first_not_ignorable(check.name) == NULL))
            fail_msg("%s", check.name);
}

static void a_later_stop_precedes_an_earlier_warning(void **state)
{
    (void)state;
    second->is_learner = true;
    join->free_bytes = 110 * MB;
    assert_ptr_equal(reported("volume-too-small"), &findings[0]);
    assert_ptr_equal(reported("learner-before-us"), &findings[1]);
}

static void a_finding_names_every_matching_member_except_ours(void **state)
{
    (void)state;
    for (size_t i = 0; i < 3; i++)
        facts.members[i].clock_skew_ms = 1001;
    facts.ours = second->id;
    assert_int_equal(reported("clocks-differ")->about, 1U << 0 | 1U << 2);
}

static void any_response_at_a_peer_url_counts(void **state)
{
    (void)state;
    second_facts->peer = PORT_OTHER;
    assert_true(preflight_peer_url_responds(&facts, SECOND));
    second_facts->peer = PORT_NO_REPLY;
    assert_false(preflight_peer_url_responds(&facts, SECOND));
}

static void a_machine_gets_the_fix_of_the_same_check(void **state)
{
    (void)state;
    fail_two_checks();
    assert_int_equal(reported("volume-too-small")->command, COMMAND_NONE);
    assert_int_equal(reported("alarm-no-space")->command, COMMAND_DEFRAGMENT);
}

static void the_last_finding_can_be_ignored(void **state)
{
    struct finding finding = {.severity = SEVERITY_STOP, .name = "volume-too-small"};

    (void)state;
    preflight_ignore("volume-too-small", &finding, 1);
    assert_true(finding.is_ignored && finding.severity == SEVERITY_WARN);
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        TEST(findings_are_sorted_by_severity),
        TEST(each_probed_url_has_one_finding),
        TEST(only_named_checks_are_ignored),
        TEST(quorum_versions_and_identity_are_mandatory),
        TEST(a_later_stop_precedes_an_earlier_warning),
        TEST(a_finding_names_every_matching_member_except_ours),
        TEST(any_response_at_a_peer_url_counts),
        TEST(a_machine_gets_the_fix_of_the_same_check),
        TEST(the_last_finding_can_be_ignored),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
