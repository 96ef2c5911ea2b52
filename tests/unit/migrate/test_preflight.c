/* How preflight reports its findings: suggested commands contain no shell
 * metacharacters, and a failed poll is reported as an error. */
#include <jansson.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "fake_world.h"
#include "migrate/preflight.h"
#include "scratch.h"

static struct fake_world fake;
static struct preflight *preflight;

static int set_up(void **state)
{
    if (scratch_make(state) != 0)
        return -1;
    fake_world_init(&fake, *state, 3);
    fake.silence_ms = 3000; /* the timeout of an admin command */
    preflight = calloc(1, sizeof *preflight);
    preflight_init(preflight, &fake.settings, &fake.world, NULL);
    preflight->admin.usher.view = fake.view;
    preflight->facts.join = &preflight->admin.usher.facts;
    preflight->admin.usher.facts.view = &preflight->admin.usher.view;
    return 0;
}

static int tear_down(void **state)
{
    free(preflight);
    return scratch_remove(state);
}

static const char *pasted(enum preflight_command command)
{
    static char line[FINDING_TEXT_BYTES];

    preflight_command(preflight, &(struct finding){.about = 7, .command = command}, line);
    return line;
}

static const char *seen(enum preflight_evidence evidence)
{
    static struct message message;

    preflight_describe(preflight, &(struct finding){.about = 7, .sentence = "x", .seen = evidence}, &message);
    return message_parts(&message).seen.at;
}

/* A member's URL is untrusted input: another client wrote it to the member list. */
static void untrusted_urls_are_sanitized_for_the_shell(void **state)
{
    struct member *member = &preflight->admin.usher.view.list.members[0];

    (void)state;
    preflight->admin.usher.view.list.count = 1;
    member->peer_urls.count = 1;
    snprintf(member->peer_urls.url[0], URL_BYTES, "http://a$(reboot);`x`'|&\\\"\x1b:2380");
    assert_string_equal(pasted(COMMAND_REACH_MEMBERS), "etcd-usher preflight --reach=http://a??reboot???x???????:2380");
    assert_string_equal(seen(SEEN_PEER_URLS), member->peer_urls.url[0]);
}

static void own_hosts_include_a_whole_ipv6_address(void **state)
{
    (void)state;
    fake.settings.join.peer_urls = (struct url_list){.count = 1, .url = {"https://[fd00::1]:2380"}};
    fake.settings.client_urls = (struct url_list){.count = 1, .url = {"https://etcd-0.etcd:2379"}};
    assert_string_equal(pasted(COMMAND_DNS_NAMES), "--set 'tls.certManager.extraDnsNames={fd00::1,etcd-0.etcd}'");
}

/* The other members' flags are reported unchanged, but the suggested flags are adjusted to the round-trip time. */
static void suggested_flags_follow_the_members_and_the_round_trip(void **state)
{
    struct preflight_member *member = &preflight->facts.members[0];

    (void)state;
    member->settings.flags.is_whole = true;
    snprintf(member->settings.flags.value[FLAG_ELECTION], FLAG_VALUE_BYTES, "500");
    member->settings.quota_bytes = 5;
    member->round_trip_ms = 20;
    assert_string_equal(pasted(COMMAND_FLAGS), "--quota-backend-bytes=5 --election-timeout=500");
    member->round_trip_ms = 120;
    assert_string_equal(pasted(COMMAND_FLAGS),
                        "--quota-backend-bytes=5 --heartbeat-interval=120 --election-timeout=1200");
    assert_string_equal(seen(SEEN_THEIR_FLAGS), "the members run with --quota-backend-bytes=5 --election-timeout=500");
    preflight->admin.usher.view.list.count = 2; /* our own member is listed, and its round-trip time is ignored */
    preflight->facts.members[1].round_trip_ms = 1;
    preflight->facts.ours = preflight->admin.usher.view.list.members[1].id;
    member->settings.round_trips.count = 1;
    member->settings.round_trips.of[0].to = preflight->facts.ours;
    member->settings.round_trips.of[0].round_trip_ms = 130;
    assert_null(strstr(seen(SEEN_TIMING), " 1 ms"));
    assert_non_null(strstr(seen(SEEN_TIMING), "has a round-trip time of 120 ms"));
    assert_non_null(strstr(seen(SEEN_TIMING), "130 ms between them"));
}

static void findings_are_reported_as_text_and_json(void **state)
{
    static const struct finding findings[] = {
        {SEVERITY_STOP, "first", .sentence = "it would fail", .seen = SEEN_OWN_PORT,
         .fix = "Do this:", .command = COMMAND_TIMING, .about = 1},
        {SEVERITY_NOTE, "second", .sentence = "good to know", .seen = SEEN_OWN_PORT},
    };
    static const char expected[] =
        "stop  it would fail (first)\n"
        "      seen ?[2J\n"
        "      Do this:\n"
        "        --heartbeat-interval=100 --election-timeout=1000\n\n"
        "note  good to know (second)\n"
        "      seen ?[2J\n\n"
        "To mend before the move: 1 (checks that block the migration); warnings: 0; notes: 1. Nothing was changed.\n";
    struct bounded_text text;
    const char *name = NULL, *paste = NULL, *member = NULL;
    json_t *root;

    (void)state;
    memcpy(preflight->findings, findings, sizeof findings);
    preflight->finding_count = 2;
    snprintf(preflight->own_port_text, PROBLEM_BYTES, "seen \x1b[2J");
    bounded_text_init(&text, REPORT_BYTES);
    preflight_report(preflight, &text);
    assert_string_equal(bounded_text_c(&text), expected);
    bounded_text_reset(&text);
    assert_true(preflight_report_json(preflight, &text));
    root = json_loads(bounded_text_c(&text), 0, NULL);
    assert_int_equal(json_array_size(root), 2);
    assert_int_equal(
        json_unpack(json_array_get(root, 0), "{s:s, s:s, s:[s]}", "name", &name, "paste", &paste, "members", &member),
        0);
    assert_string_equal(name, "first");
    assert_string_equal(paste, "--heartbeat-interval=100 --election-timeout=1000");
    assert_string_equal(member, "1");
    json_decref(root);
    bounded_text_done(&text);
}

static bool failing_poll(void *self, const struct poll_request *request, struct deadline deadline,
                         struct cluster_view *out, struct usher_error *err)
{
    (void)self, (void)request, (void)deadline, (void)out;
    return usher_error_set(err, "no sockets");
}

static bool is_stopping(void *self)
{
    (void)self;
    return true;
}

static void a_failed_poll_yields_no_findings(void **state)
{
    struct usher_error err = {0};

    (void)state;
    fake.world.etcd.poll = failing_poll;
    assert_int_equal(preflight_run(preflight, &err), USHER_EXIT_FAILED);
    assert_true(preflight->finding_count == 0 && err.text[0] != '\0');
    fake.world.clock.is_stopping = is_stopping;
    assert_int_equal(preflight_run(preflight, &err), USHER_EXIT_TIMEOUT);
}

static bool has_finding(const char *name)
{
    for (size_t i = 0; i < preflight->finding_count; i++)
        if (strcmp(preflight->findings[i].name, name) == 0)
            return true;
    return false;
}

/* If preflight runs in a helper pod, its free space says nothing about the future member, which will use another
 * volume. */
static void free_space_is_unknown_in_a_helper_pod(void **state)
{
    struct usher_error err = {0};

    (void)state;
    fake.own_pod.answer = API_FOUND;
    (void)preflight_run(preflight, &err);
    assert_false(has_finding("free-space-unknown"));
    fake.own_pod.answer = API_NOT_FOUND;
    (void)preflight_run(preflight, &err);
    assert_true(has_finding("free-space-unknown"));
    assert_non_null(strstr(preflight->facts.volumes[VOLUME_DATA].problem, "helper pod"));
}

/* A flag overrides its environment variable. Defaults are assumed only if the complete command line is known. */
static void read_etcd_flags(void *self, struct deadline deadline, struct etcd_flags *out)
{
    (void)self, (void)deadline;
    etcd_flags_parse_variable(out, "ETCD_HEARTBEAT_INTERVAL=150");
    etcd_flags_parse_variable(out, "ETCD_ELECTION_TIMEOUT=1500");
}

static void our_flags_override_our_variables(void **state)
{
    const struct etcd_flags *flags = &preflight->facts.flags;
    struct usher_error err = {0};

    (void)state;
    fake.world.host.read_etcd_flags = read_etcd_flags;
    (void)preflight_run(preflight, &err);
    assert_string_equal(etcd_flags_value(flags, FLAG_HEARTBEAT), "150");
    assert_string_equal(etcd_flags_value(flags, FLAG_MAX_REQUEST), "");
    snprintf(fake.settings.etcd_flags, sizeof fake.settings.etcd_flags, "  --heartbeat-interval  200 --auth-token=jwt");
    (void)preflight_run(preflight, &err);
    assert_string_equal(etcd_flags_value(flags, FLAG_HEARTBEAT), "200");
    assert_string_equal(etcd_flags_value(flags, FLAG_ELECTION), "1500");
    assert_string_equal(etcd_flags_value(flags, FLAG_AUTH_TOKEN), "jwt");
    assert_string_equal(etcd_flags_value(flags, FLAG_MAX_REQUEST), "1572864");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(untrusted_urls_are_sanitized_for_the_shell, set_up, tear_down),
        cmocka_unit_test_setup_teardown(own_hosts_include_a_whole_ipv6_address, set_up, tear_down),
        cmocka_unit_test_setup_teardown(findings_are_reported_as_text_and_json, set_up, tear_down),
        cmocka_unit_test_setup_teardown(suggested_flags_follow_the_members_and_the_round_trip, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_failed_poll_yields_no_findings, set_up, tear_down),
        cmocka_unit_test_setup_teardown(free_space_is_unknown_in_a_helper_pod, set_up, tear_down),
        cmocka_unit_test_setup_teardown(our_flags_override_our_variables, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
