/* The preflight checks of names, addresses and certificates. */
#include "preflight_scene.h"

static void typo_in_our_domain(void)
{
    join->reachability.ours[0] = REACH_NO_NAME;
    facts.own_port = OWN_PORT_NO_REPLY;
}
static void our_url_leads_to_a_member(void)
{
    join->reachability.holder = (struct url_holder){.is_held = true, .member = second->id};
}
static void same_peer_url(void)
{
    our_url_leads_to_a_member();
    bench_set(second->peer_urls.url[0], URL_BYTES, BENCH_URL);
}
static void same_client_url(void) { bench_set(second->client_urls.url[0], URL_BYTES, "http://pod-0:2379"); }
static void port_taken(void) { facts.own_port = OWN_PORT_TAKEN; }
static void leads_elsewhere(void)
{
    facts.own_port = OWN_PORT_ELSEWHERE;
    facts.caller_count = 0;
}
static void leads_elsewhere_but_peer_connected(void) { facts.own_port = OWN_PORT_ELSEWHERE; }
static void no_connection(void) { facts.caller_count = 0; }
static void no_connection_while_waiting(void)
{
    no_connection();
    facts.waits_for_callers = true;
}
static void member_name_unknown(void) { join->reachability.members[SECOND][0] = REACH_NO_NAME; }
static void peer_port_closed(void)
{
    join->reachability.members[SECOND][0] = REACH_REFUSED;
    second_facts->peer = PORT_UNKNOWN;
}
static void member_lookup_times_out(void) { join->reachability.members[SECOND][0] = REACH_UNKNOWN; }
static void own_lookup_times_out(void) { join->reachability.ours[0] = REACH_UNKNOWN; }
static void mesh(void) { second_facts->peer = PORT_NO_REPLY; }
static void tls(void)
{
    bench_set(join->settings.peer_urls.url[0], URL_BYTES, "https://pod-0:2380");
    for (size_t i = 0; i < view->list.count; i++)
        snprintf(view->list.members[i].peer_urls.url[0], URL_BYTES, "https://pod-%zu:2380", i + 1);
}
static void tls_only_on_members(void)
{
    tls();
    bench_set(join->settings.peer_urls.url[0], URL_BYTES, BENCH_URL);
}
static void certificate(void)
{
    facts.certificates[CERTIFICATE_PEER] =
        (struct certificate_facts){CERTIFICATE_READ, 90 * 86400, TRI_YES, TRI_YES, "", {.until_s = 90 * 86400}};
}
static void with_certificate(void)
{
    tls();
    certificate();
}
static void they_distrust_us(void)
{
    with_certificate();
    second_facts->peer = PORT_CLIENT_REJECTED;
}
static void our_key_is_unusable(void)
{
    with_certificate();
    second_facts->peer = PORT_FILES_UNUSABLE;
}
static void we_distrust_them(void)
{
    with_certificate();
    second_facts->peer = PORT_SERVER_UNTRUSTED;
}
static void expired(void)
{
    with_certificate();
    facts.certificates[CERTIFICATE_PEER].left_s = 0;
}
static void expires_tomorrow(void)
{
    with_certificate();
    facts.certificates[CERTIFICATE_PEER].left_s = 86400;
}
static void without_our_host(void)
{
    with_certificate();
    facts.certificates[CERTIFICATE_PEER].holds_host = TRI_NO;
}
static void for_clients(void)
{
    with_certificate();
    facts.certificates[CERTIFICATE_PEER].serves = TRI_NO;
}
static void unreadable(void)
{
    with_certificate();
    facts.certificates[CERTIFICATE_SERVER].state = CERTIFICATE_UNREADABLE;
}
static void lose_peer_files(void) { facts.certificates[CERTIFICATE_PEER].state = CERTIFICATE_UNREADABLE; }
static void rejected_without_files(void)
{
    they_distrust_us();
    lose_peer_files();
}
static void unverified_without_files(void)
{
    we_distrust_them();
    lose_peer_files();
}
static void peer_not_probed(void) { second_facts->peer = PORT_UNKNOWN; }
static void silent_without_files(void)
{
    with_certificate();
    mesh();
    lose_peer_files();
}

/* clang-format off */
static const struct check_case cases[] = {
    {"a typo in our domain", typo_in_our_domain, {"own-url-unknown"}, SEVERITY_STOP},
    {"our URL leads to a member", our_url_leads_to_a_member, {"own-url-held"}, SEVERITY_STOP},
    {"our peer URL is a member's", same_peer_url, {"peer-url-taken"}, SEVERITY_STOP},
    {"our client URL is a member's", same_client_url, {"client-url-taken"}, SEVERITY_STOP},
    {"our peer port is in use", port_taken, {"peer-port-taken"}, SEVERITY_STOP},
    {"our URL leads elsewhere", leads_elsewhere, {"own-url-elsewhere", "way-back-not-checked"}, SEVERITY_WARN},
    {"our URL leads elsewhere only from here", leads_elsewhere_but_peer_connected, {NULL}, SEVERITY_UNKNOWN},
    {"no peer connected", no_connection, {"way-back-not-checked"}, SEVERITY_NOTE},
    {"no peer connected while we waited", no_connection_while_waiting, {"way-back-not-checked"}, SEVERITY_WARN},
    {"a member's name does not resolve", member_name_unknown, {"name-unknown"}, SEVERITY_STOP},
    {"a member's peer port is closed to us", peer_port_closed, {"member-elsewhere"}, SEVERITY_STOP},
    {"the lookup of a member's name times out", member_lookup_times_out, {"names-unclear"}, SEVERITY_NOTE},
    {"the lookup of our name times out", own_lookup_times_out, {"names-unclear"}, SEVERITY_NOTE},
    {"a proxy takes the connection", mesh, {"peer-port-silent"}, SEVERITY_WARN},
    {"TLS without a given certificate", tls, {"certificates-not-told"}, SEVERITY_NOTE},
    {"TLS on one side", tls_only_on_members, {"schemes-differ", "certificates-not-told"}, SEVERITY_WARN},
    {"TLS with a valid certificate", with_certificate, {NULL}, SEVERITY_UNKNOWN},
    {"a member rejects our certificate", they_distrust_us, {"peer-distrusts-us"}, SEVERITY_STOP},
    {"our key cannot be loaded", our_key_is_unusable, {"peer-files-unusable"}, SEVERITY_STOP},
    {"we reject a member's certificate", we_distrust_them, {"peer-not-trusted"}, SEVERITY_STOP},
    {"rejected, but our certificate cannot be read", rejected_without_files, {"certificate-unreadable"}, SEVERITY_NOTE},
    {"unverified, but our certificate cannot be read", unverified_without_files,
     {"certificate-unreadable"}, SEVERITY_NOTE},
    {"our certificate has expired", expired, {"certificate-ended"}, SEVERITY_STOP},
    {"our certificate expires tomorrow", expires_tomorrow, {"certificate-ends-soon"}, SEVERITY_WARN},
    {"our certificate lacks our host", without_our_host, {"certificate-lacks-host"}, SEVERITY_STOP},
    {"our certificate is only for clients", for_clients, {"certificate-for-clients"}, SEVERITY_STOP},
    {"a certificate cannot be read", unreadable, {"certificate-unreadable"}, SEVERITY_NOTE},
    {"a peer port that was not probed", peer_not_probed, {NULL}, SEVERITY_UNKNOWN},
    {"a silent peer port, but our certificate cannot be read", silent_without_files,
     {"certificate-unreadable"}, SEVERITY_NOTE},
};
/* clang-format on */
enum { CASES = sizeof cases / sizeof cases[0] };

static void each_check_has_a_case(void **state)
{
    (void)state;
    assert_each_check_has_a_case(&preflight_network_rows, cases, CASES);
}

static void a_silent_peer_port_suggests_a_proxy_only_if_a_running_member_accepts_the_connection(void **state)
{
    (void)state;
    mesh();
    join->reachability.members[SECOND][0] = REACH_REFUSED;
    assert_null(reported("peer-port-silent"));
    join->reachability.members[SECOND][0] = REACH_ACCEPTS;
    view->endpoints[SECOND].member.value = 0;
    facts.health.is_healthy[SECOND] = false;
    assert_null(reported("peer-port-silent"));
}

static void our_unknown_name_is_reported_only_once(void **state)
{
    (void)state;
    typo_in_our_domain();
    no_connection();
    assert_null(reported("own-url-elsewhere"));
}

static void one_inbound_connection_confirms_our_peer_url(void **state)
{
    (void)state;
    assert_int_equal(severity_of("way-back"), SEVERITY_NOTE);
    no_connection_while_waiting();
    assert_null(reported("way-back"));
    assert_non_null(strstr(reported("way-back-not-checked")->sentence, "No connection arrived"));
    facts.ours = second->id; /* a member needs no such check */
    assert_null(reported("way-back-not-checked"));
}

static void a_missing_peer_url_has_no_scheme(void **state)
{
    (void)state;
    tls();
    second->peer_urls.count = 0;
    assert_int_equal(reported("certificates-not-told")->about, 1U << 0 | 1U << 2);
    assert_null(reported("schemes-differ"));
    tls_only_on_members();
    join->settings.peer_urls.count = 0;
    assert_null(reported("schemes-differ"));
}

static void a_certificate_expires_soon_in_its_last_two_weeks(void **state)
{
    int64_t *left_s = &facts.certificates[CERTIFICATE_PEER].left_s;

    (void)state;
    with_certificate();
    *left_s = 14 * 86400;
    assert_null(reported("certificate-ends-soon"));
    *left_s = 14 * 86400 - 1;
    assert_non_null(reported("certificate-ends-soon"));
    *left_s = 1;
    assert_non_null(reported("certificate-ends-soon"));
    assert_null(reported("certificate-ended"));
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        TEST(each_check_has_a_case),
        TEST(a_silent_peer_port_suggests_a_proxy_only_if_a_running_member_accepts_the_connection),
        TEST(our_unknown_name_is_reported_only_once),
        TEST(one_inbound_connection_confirms_our_peer_url),
        TEST(a_missing_peer_url_has_no_scheme),
        TEST(a_certificate_expires_soon_in_its_last_two_weeks),
    };
    struct CMUnitTest case_tests[CASES];

    tests_of_cases(cases, CASES, case_tests);
    return cmocka_run_group_tests(case_tests, NULL, NULL) + cmocka_run_group_tests(tests, NULL, NULL);
}
