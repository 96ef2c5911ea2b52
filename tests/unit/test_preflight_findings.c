/* The findings of `etcd-usher preflight`, one row a case: how the facts differ from a fresh pod beside a healthy
 * cluster, and what is found then, and nothing else. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "../../agent/core/operate/preflight_rows.h"
#include "join_bench.h"

enum { MB = 1000 * 1000, SECOND = 1 }; /* the member that most rows are about, by its index */

struct pair { /* a pod of the new side, and what it sees */
    struct bench *bench;
    struct preflight_facts facts;
    struct url_list client_urls;
};

static void good(struct pair *p)
{
    struct preflight_facts *facts = &p->facts;
    struct join_facts *join = &p->bench->facts;

    facts->join = join;
    facts->client_urls = &p->client_urls;
    facts->flags.is_whole = true;
    facts->own_port = OWN_PORT_LEADS_HERE;
    facts->caller_count = 1;
    facts->decision = (struct join_decision){.action = JOIN_ADD, .reason = REASON_ADD_LEARNER};
    p->client_urls.count = 1;
    bench_set(p->client_urls.url[0], URL_BYTES, "http://pod-0:2379");
    bench_set(join->etcd_version, VERSION_BYTES, "3.7.4");
    join->free_bytes = INT64_C(8000) * MB;
    join->reachability.ours[0] = REACH_REFUSED; /* nothing listens there yet */
    for (size_t i = 0; i < p->bench->view.list.count; i++) {
        bench_set(p->bench->view.list.members[i].version, VERSION_BYTES, "3.7.4");
        p->bench->view.endpoints[i].db_size_bytes = 100 * MB;
        p->bench->view.endpoints[i].leader.value = BENCH_OURS + 1;
        join->reachability.members[i][0] = REACH_ACCEPTS;
        facts->members[i] = (struct preflight_member){.peer = PORT_ETCD,
                                                      .round_trip_ms = 2,
                                                      .has_agent = true,
                                                      .settings = {.quota_bytes = 2147483648, .flags.is_whole = true}};
    }
}

static struct cluster_view *view(struct pair *p) { return &p->bench->view; }
static struct member *second(struct pair *p) { return &view(p)->list.members[SECOND]; }
static struct join_facts *join(struct pair *p) { return &p->bench->facts; }
static struct preflight_member *told(struct pair *p) { return &p->facts.members[SECOND]; }
static void flag(struct etcd_flags *flags, enum etcd_flag which, const char *value)
{
    bench_set(flags->value[which], FLAG_VALUE_BYTES, value);
}
static void all_run(struct pair *p, const char *version)
{
    for (size_t i = 0; i < view(p)->list.count; i++)
        bench_set(view(p)->list.members[i].version, VERSION_BYTES, version);
}
static void we_run(struct pair *p, const char *version) { bench_set(join(p)->etcd_version, VERSION_BYTES, version); }

static void nothing(struct pair *p) { (void)p; }
/* -- the cluster -- */
static void nobody_there(struct pair *p) { bench_unreachable(p->bench); }
static void quorum_lost(struct pair *p) { bench_no_quorum(p->bench); }
static void no_name_server(struct pair *p)
{
    bench_unreachable(p->bench);
    view(p)->live = LIVE_NO_QUORUM; /* it may live: nobody founds on that */
    view(p)->endpoints[0].state = ENDPOINT_UNKNOWN;
}
static void nobody_to_compare_with(struct pair *p)
{
    nobody_there(p), bench_set(join(p)->etcd_version, VERSION_BYTES, "");
}
static void not_trusted(struct pair *p)
{
    bench_no_quorum(p->bench), view(p)->access = REASON_ACCESS_THEIR_CERTIFICATE;
}
static void may_only_read(struct pair *p) { view(p)->access = REASON_ACCESS_NOT_ROOT; }
static void two_clusters(struct pair *p) { bench_endpoint(p->bench, 0xb1, BENCH_OTHER_CLUSTER, ENDPOINT_SERVING); }
static void address_of_a_name(struct pair *p) { bench_endpoint(p->bench, 0, 0, ENDPOINT_UNREACHABLE); }
static void vacant(struct pair *p)
{
    address_of_a_name(p);
    p->facts.given = (const char(*)[URL_BYTES]) & view(p)->endpoints[3].address, p->facts.given_count = 1;
}
static void formerly_there(struct pair *p) { vacant(p), view(p)->endpoints[3].is_remembered = true; }
static void a_members_own(struct pair *p)
{
    vacant(p), bench_set(view(p)->endpoints[3].address, URL_BYTES, second(p)->client_urls.url[0]);
}
static void remembered_cluster(struct pair *p) { two_clusters(p), view(p)->endpoints[3].is_remembered = true; }
static void two_minors_ahead(struct pair *p) { all_run(p, "3.5.36"); }
static void older_than_all(struct pair *p) { we_run(p, "3.6.17"); }
static void next_to_early_35(struct pair *p) { we_run(p, "3.6.17"), all_run(p, "3.5.25"); }
static void next_to_late_35(struct pair *p) { we_run(p, "3.6.17"), all_run(p, "3.5.36"); }
static void next_to_early_36(struct pair *p) { all_run(p, "3.6.10"); }
static void next_to_late_36(struct pair *p)
{
    all_run(p, "3.6.17");
    for (size_t i = 0; i < view(p)->endpoint_count; i++)
        view(p)->endpoints[i].raft_index = 10001;
}
static void few_writes(struct pair *p) { next_to_late_36(p), view(p)->endpoints[0].raft_index = 10000; }
static void few_writes_and_one_has_read_them(struct pair *p)
{
    few_writes(p), bench_set(second(p)->version, VERSION_BYTES, "3.7.0");
}
static void single_old_voter(struct pair *p)
{
    we_run(p, "3.4.45");
    all_run(p, "3.3.27");
    view(p)->list.count = view(p)->endpoint_count = 1;
}
static void added_while_oldest_responded(struct pair *p)
{
    we_run(p, "3.6.17");
    second(p)->version[0] = '\0';
    second(p)->was_asked_version = true;
    p->facts.ours = join(p)->volume.join_record.member = view(p)->list.members[2].id;
}

static void in_a_downgrade(struct pair *p) { bench_set(join(p)->downgrade_to, VERSION_BYTES, "3.6.0"); }
static void with_v2_keys(struct pair *p) { join(p)->has_v2_keys = TRI_YES; }
static void faulty_36(struct pair *p)
{
    we_run(p, "3.6.17"), all_run(p, "3.6.17"), bench_set(second(p)->version, VERSION_BYTES, "3.6.3");
}
static void version_unsaid(struct pair *p) { we_run(p, ""); }
static void full(struct pair *p) { view(p)->endpoints[0].no_space = (struct alarm_members){1, {{BENCH_OURS + 1}}}; }
static void corrupt(struct pair *p) { view(p)->endpoints[0].is_corrupt = true; }
static void silent_for_clients(struct pair *p) { view(p)->endpoints[SECOND].member.value = 0; }
static void silent(struct pair *p)
{
    silent_for_clients(p), told(p)->peer = PORT_SILENT, join(p)->reachability.members[SECOND][0] = REACH_REFUSED;
}
static void silent_of(struct pair *p, unsigned voters, const char *version)
{
    for (unsigned n = 4; n <= voters; n++) {
        bench_member(p->bench, BENCH_OURS + n, n);
        bench_endpoint(p->bench, BENCH_OURS + n, BENCH_CLUSTER, ENDPOINT_SERVING)->leader.value = BENCH_OURS + 1;
        join(p)->reachability.members[n - 1][0] = REACH_ACCEPTS;
        p->facts.members[n - 1] = p->facts.members[0];
    }
    we_run(p, version), all_run(p, version), silent(p);
}
static void one_of_four_away(struct pair *p) { silent_of(p, 4, "3.7.4"); }
static void one_of_five_away(struct pair *p) { silent_of(p, 5, "3.6.11"); }
static void one_of_five_away_before(struct pair *p) { silent_of(p, 5, "3.5.29"); }
static void learner(struct pair *p) { second(p)->is_learner = true; }
static void unstarted_learner(struct pair *p) { silent(p), learner(p), second(p)->client_urls.count = 0; }
static void our_own_learner(struct pair *p) { unstarted_learner(p), p->facts.ours = second(p)->id; }
static void no_data_dir(struct pair *p)
{
    join(p)->data_dir_state = DATA_DIR_MISSING, p->facts.decision = join_decide(join(p));
}
static void foreign_data(struct pair *p)
{
    bench_with_data(p->bench), join(p)->wal.cluster.value = BENCH_OTHER_CLUSTER,
                               join(p)->settings.expected_cluster.value = BENCH_CLUSTER;
    p->facts.decision = join_decide(join(p));
}
static void record_unread(struct pair *p)
{
    p->facts.decision = (struct join_decision){.action = JOIN_WAIT, .reason = REASON_RECORD_UNREAD};
}
static void in_its_place(struct pair *p)
{
    p->facts.decision = (struct join_decision){.action = JOIN_REMOVE, .target = second(p)->id};
}
static void bitnami(struct pair *p) { told(p)->settings.is_bitnami = true; }
static void without_usher(struct pair *p) { told(p)->has_agent = false; }
static void same_name(struct pair *p) { bench_set(second(p)->name, NAME_BYTES, "pod-0"); }
/* -- ways -- */
static void typo_in_our_domain(struct pair *p)
{
    join(p)->reachability.ours[0] = REACH_NO_NAME, p->facts.own_port = OWN_PORT_SILENT;
}
static void our_url_leads_to_a_member(struct pair *p)
{
    join(p)->reachability.holder = (struct url_holder){.is_held = true, .member = second(p)->id};
}
static void same_peer_url(struct pair *p)
{
    our_url_leads_to_a_member(p), bench_set(second(p)->peer_urls.url[0], URL_BYTES, BENCH_URL);
}
static void same_client_url(struct pair *p)
{
    bench_set(second(p)->client_urls.url[0], URL_BYTES, "http://pod-0:2379");
}
static void port_taken(struct pair *p) { p->facts.own_port = OWN_PORT_TAKEN; }
static void leads_elsewhere(struct pair *p) { p->facts.own_port = OWN_PORT_ELSEWHERE, p->facts.caller_count = 0; }
static void leads_elsewhere_and_they_came(struct pair *p) { p->facts.own_port = OWN_PORT_ELSEWHERE; }
static void nobody_came(struct pair *p) { p->facts.caller_count = 0; }
static void nobody_came_in_time(struct pair *p) { nobody_came(p), p->facts.waits_for_callers = true; }
static void name_lost(struct pair *p) { join(p)->reachability.members[SECOND][0] = REACH_NO_NAME; }
static void peer_port_closed(struct pair *p)
{
    join(p)->reachability.members[SECOND][0] = REACH_REFUSED, told(p)->peer = PORT_UNKNOWN;
}
static void no_word_about_a_name(struct pair *p) { join(p)->reachability.members[SECOND][0] = REACH_UNKNOWN; }
static void no_word_about_ours(struct pair *p) { join(p)->reachability.ours[0] = REACH_UNKNOWN; }
static void mesh(struct pair *p) { told(p)->peer = PORT_SILENT; }
static void tls(struct pair *p)
{
    bench_set(join(p)->settings.peer_urls.url[0], URL_BYTES, "https://pod-0:2380");
    for (size_t i = 0; i < view(p)->list.count; i++)
        snprintf(view(p)->list.members[i].peer_urls.url[0], URL_BYTES, "https://pod-%zu:2380", i + 1);
}
static void tls_there_alone(struct pair *p)
{
    tls(p), bench_set(join(p)->settings.peer_urls.url[0], URL_BYTES, BENCH_URL);
}
static void certificate(struct pair *p)
{
    p->facts.certificates[CERTIFICATE_PEER] =
        (struct certificate_facts){CERTIFICATE_READ, 90 * 86400, TRI_YES, TRI_YES, "", {0, 90 * 86400}};
}
static void with_certificate(struct pair *p) { tls(p), certificate(p); }
static void they_distrust_us(struct pair *p) { with_certificate(p), told(p)->peer = PORT_CLIENT_REJECTED; }
static void we_distrust_them(struct pair *p) { with_certificate(p), told(p)->peer = PORT_SERVER_UNTRUSTED; }
static void ended(struct pair *p) { with_certificate(p), p->facts.certificates[CERTIFICATE_PEER].left_s = 0; }
static void ends_soon(struct pair *p) { with_certificate(p), p->facts.certificates[CERTIFICATE_PEER].left_s = 86400; }
static void without_our_host(struct pair *p)
{
    with_certificate(p), p->facts.certificates[CERTIFICATE_PEER].holds_host = TRI_NO;
}
static void for_clients(struct pair *p)
{
    with_certificate(p), p->facts.certificates[CERTIFICATE_PEER].serves = TRI_NO;
}
static void unreadable(struct pair *p)
{
    with_certificate(p), p->facts.certificates[CERTIFICATE_SERVER].state = CERTIFICATE_UNREADABLE;
}
static void lose_peer_files(struct pair *p) { p->facts.certificates[CERTIFICATE_PEER].state = CERTIFICATE_UNREADABLE; }
static void rejected_without_files(struct pair *p) { they_distrust_us(p), lose_peer_files(p); }
static void unverified_without_files(struct pair *p) { we_distrust_them(p), lose_peer_files(p); }
/* -- limits -- */
static void small_volume(struct pair *p) { join(p)->free_bytes = 110 * MB; }
static void no_volume(struct pair *p) { join(p)->free_bytes = -1; }
static void small_quota(struct pair *p) { flag(&p->facts.flags, FLAG_QUOTA, "100000000"); }
static void small_quota_during_alarm(struct pair *p)
{
    small_quota(p);
    full(p);
}

static void smaller_quota(struct pair *p) { flag(&p->facts.flags, FLAG_QUOTA, "200000000"); }
static void no_quota(struct pair *p) { flag(&p->facts.flags, FLAG_QUOTA, "-1"); }
static void larger_quota_there(struct pair *p) { told(p)->settings.quota_bytes = INT64_C(4294967296); }
static void nearly_full(struct pair *p) { told(p)->settings.quota_bytes = 120 * MB; }
static void far(struct pair *p, int64_t round_trip_ms) { told(p)->round_trip_ms = round_trip_ms; }
static void next_door(struct pair *p) { far(p, 100); }
static void another_region(struct pair *p) { far(p, 101); }
static void another_region_with_timing(struct pair *p)
{
    far(p, 140), flag(&p->facts.flags, FLAG_HEARTBEAT, "140"), flag(&p->facts.flags, FLAG_ELECTION, "1400");
    for (size_t i = 0; i < 3; i++)
        flag(&p->facts.members[i].settings.flags, FLAG_HEARTBEAT, "140"),
            flag(&p->facts.members[i].settings.flags, FLAG_ELECTION, "1400");
}
static void the_moon(struct pair *p) { far(p, 2600); }
static void others_are_far_apart(struct pair *p)
{
    p->facts.members[0].settings.ways.count = 1;
    p->facts.members[0].settings.ways.of[0].to = view(p)->list.members[2].id;
    p->facts.members[0].settings.ways.of[0].round_trip_ms = 101;
}
static void who_has_gone_was_far(struct pair *p)
{
    others_are_far_apart(p), p->facts.members[0].settings.ways.of[0].to.value = 0x60e;
}
static void one_of_them_waits_too_little(struct pair *p)
{
    another_region_with_timing(p), flag(&told(p)->settings.flags, FLAG_ELECTION, "1000");
}
static void slow_next_door(struct pair *p)
{
    another_region_with_timing(p), far(p, 90), flag(&p->facts.flags, FLAG_HEARTBEAT, "160"),
        flag(&p->facts.flags, FLAG_ELECTION, "1600");
    for (size_t i = 0; i < 3; i++)
        p->facts.members[i].settings.flags = p->facts.flags;
}
static void not_measured(struct pair *p) { far(p, 0); }
static void not_measured_behind_a_proxy(struct pair *p) { not_measured(p), mesh(p); }
static void clock_ahead(struct pair *p) { told(p)->clock_skew_ms = 1001; }
static void clock_behind(struct pair *p) { told(p)->clock_skew_ms = -1001; }
static void clock_a_little_off(struct pair *p) { told(p)->clock_skew_ms = 1000; }
static void other_tokens(struct pair *p) { flag(&told(p)->settings.flags, FLAG_AUTH_TOKEN, "jwt"); }
static void flags_unsaid(struct pair *p) { p->facts.flags.is_whole = false, other_tokens(p); }
static void flags_in_a_file(struct pair *p) { told(p)->settings.flags.is_whole = false; }
static void timing_in_variables(struct pair *p)
{
    another_region_with_timing(p), told(p)->settings.flags = (struct etcd_flags){0};
}
static void large_database_unknown_quota(struct pair *p)
{
    p->facts.flags.is_whole = false, view(p)->endpoints[0].db_size_bytes = INT64_C(3000) * MB;
    p->facts.members[0].settings.quota_bytes = INT64_C(8000) * MB;
}
static void the_moon_unknown_timing(struct pair *p)
{
    the_moon(p), p->facts.flags.is_whole = false;
    for (size_t i = 0; i < 3; i++)
        flag(&p->facts.members[i].settings.flags, FLAG_ELECTION, "26000");
}
static void the_moon_their_default(struct pair *p) { the_moon(p), p->facts.flags.is_whole = false; }
static void peer_not_asked(struct pair *p) { told(p)->peer = PORT_UNKNOWN; }
static void silent_without_files(struct pair *p) { with_certificate(p), mesh(p), lose_peer_files(p); }

enum { FOUND_MAX = 3 };

/* clang-format off */
static const struct row {
    const char *name;
    void (*bend)(struct pair *p);
    const char *found[FOUND_MAX]; /* NULL = nothing */
    enum severity severity; /* of the first */
} rows[] = {
    {"a good pair", nothing, {NULL}, SEVERITY_UNKNOWN},
    {"nobody answers", nobody_there, {"no-cluster"}, SEVERITY_STOP},
    {"nobody answers, and our version is not told", nobody_to_compare_with, {"no-cluster"}, SEVERITY_STOP},
    {"no name server answers", no_name_server, {"no-cluster"}, SEVERITY_STOP},
    {"no quorum", quorum_lost, {"no-quorum"}, SEVERITY_STOP},
    {"another authority", not_trusted, {"etcd-is-not-trusted"}, SEVERITY_STOP},
    {"a user that may only read", may_only_read, {"not-root"}, SEVERITY_STOP},
    {"endpoints of two clusters", two_clusters, {"clusters-disagree"}, SEVERITY_STOP},
    {"a mistyped endpoint", vacant, {"endpoint-vacant"}, SEVERITY_NOTE},
    {"an address that a dns: name has, such as our own", address_of_a_name, {NULL}, SEVERITY_UNKNOWN},
    {"an endpoint of former times", formerly_there, {NULL}, SEVERITY_UNKNOWN},
    {"a member's own URL, where its others answer", a_members_own, {NULL}, SEVERITY_UNKNOWN},
    {"an address of former times", remembered_cluster, {NULL}, SEVERITY_UNKNOWN},
    {"two minors ahead", two_minors_ahead, {"version-too-new"}, SEVERITY_STOP},
    {"older than all", older_than_all, {"version-too-old"}, SEVERITY_STOP},
    {"3.6 beside 3.5.25", next_to_early_35, {"version-needs-patch", "version-known-bad"}, SEVERITY_STOP},
    {"3.6 beside 3.5.36", next_to_late_35, {"version-one-way"}, SEVERITY_WARN},
    {"3.7 beside 3.6.10", next_to_early_36, {"version-early", "version-one-way", "version-known-bad"}, SEVERITY_WARN},
    {"3.7 beside 3.6", next_to_late_36, {"version-one-way"}, SEVERITY_WARN},
    {"3.7 beside 3.6 with few writes", few_writes, {"version-one-way", "log-may-be-too-old"}, SEVERITY_WARN},
    {"a member of 3.7 has read them", few_writes_and_one_has_read_them, {"version-one-way", "version-known-bad"}, SEVERITY_WARN},
    {"the only voter runs 3.3", single_old_voter, {"single-member-too-old", "version-one-way"}, SEVERITY_STOP},
    {"already added, and a member's version is missing", added_while_oldest_responded, {"already-member"}, SEVERITY_NOTE},
    {"a downgrade is on", in_a_downgrade, {"downgrade-is-on"}, SEVERITY_STOP},
    {"keys of the v2 API", with_v2_keys, {"v2-keys"}, SEVERITY_STOP},
    {"a version with a fault", faulty_36, {"version-known-bad"}, SEVERITY_WARN},
    {"our version is not told", version_unsaid, {"version-not-told"}, SEVERITY_NOTE},
    {"alarm NOSPACE", full, {"alarm-no-space"}, SEVERITY_STOP},
    {"alarm CORRUPT", corrupt, {"alarm-corrupt"}, SEVERITY_STOP},
    {"a voter is down", silent, {"voter-away"}, SEVERITY_STOP},
    {"one of four is down", one_of_four_away, {"voter-spared"}, SEVERITY_WARN},
    {"one of five is down", one_of_five_away, {"voter-spared", "version-known-bad"}, SEVERITY_WARN},
    {"one of five is down, and all are older", one_of_five_away_before, {"voter-away", "version-known-bad"}, SEVERITY_STOP},
    {"a member's client port is closed to us", silent_for_clients, {"client-url-unreachable"}, SEVERITY_WARN},
    {"a learner catches up", learner, {"learner-before-us"}, SEVERITY_WARN},
    {"a learner never started", unstarted_learner, {"learner-never-started"}, SEVERITY_STOP},
    {"it is ours", our_own_learner, {"already-member"}, SEVERITY_NOTE},
    {"no data directory", no_data_dir, {"data-dir-missing"}, SEVERITY_STOP},
    {"data of another cluster", foreign_data, {"foreign-cluster"}, SEVERITY_STOP},
    {"a wait that passes by itself", record_unread, {"record-unread"}, SEVERITY_NOTE},
    {"a dead member's place", in_its_place, {"would-replace"}, SEVERITY_WARN},
    {"bitnami's scripts", bitnami, {"other-chart"}, SEVERITY_WARN},
    {"nobody knows who looks after a member", without_usher, {"other-changers"}, SEVERITY_NOTE},
    {"a name twice", same_name, {"name-shared"}, SEVERITY_NOTE},

    {"a typo in our domain", typo_in_our_domain, {"own-url-unknown"}, SEVERITY_STOP},
    {"our URL leads to a member", our_url_leads_to_a_member, {"own-url-held"}, SEVERITY_STOP},
    {"our peer URL is a member's", same_peer_url, {"peer-url-taken"}, SEVERITY_STOP},
    {"our client URL is a member's", same_client_url, {"client-url-taken"}, SEVERITY_STOP},
    {"something has our peer port", port_taken, {"peer-port-taken"}, SEVERITY_STOP},
    {"our URL leads elsewhere", leads_elsewhere, {"own-url-elsewhere", "way-back-not-checked"}, SEVERITY_WARN},
    {"from here alone", leads_elsewhere_and_they_came, {NULL}, SEVERITY_UNKNOWN},
    {"nobody tried the way to us", nobody_came, {"way-back-not-checked"}, SEVERITY_NOTE},
    {"nobody came, though told to", nobody_came_in_time, {"way-back-not-checked"}, SEVERITY_WARN},
    {"a member without a name", name_lost, {"name-unknown"}, SEVERITY_STOP},
    {"a member's peer port is closed to us", peer_port_closed, {"member-elsewhere"}, SEVERITY_STOP},
    {"no word about a member's name", no_word_about_a_name, {"names-unclear"}, SEVERITY_NOTE},
    {"no word about our name", no_word_about_ours, {"names-unclear"}, SEVERITY_NOTE},
    {"a proxy takes the connection", mesh, {"peer-port-silent"}, SEVERITY_WARN},
    {"TLS, and no certificate told", tls, {"certificates-not-told"}, SEVERITY_NOTE},
    {"TLS on one side", tls_there_alone, {"schemes-differ", "certificates-not-told"}, SEVERITY_WARN},
    {"TLS, and all is well", with_certificate, {NULL}, SEVERITY_UNKNOWN},
    {"they do not take our certificate", they_distrust_us, {"peer-distrusts-us"}, SEVERITY_STOP},
    {"we do not take theirs", we_distrust_them, {"peer-not-trusted"}, SEVERITY_STOP},
    {"rejected, but our certificate cannot be read", rejected_without_files, {"certificate-unreadable"}, SEVERITY_NOTE},
    {"unverified, but our certificate cannot be read", unverified_without_files, {"certificate-unreadable"}, SEVERITY_NOTE},
    {"our certificate has ended", ended, {"certificate-ended"}, SEVERITY_STOP},
    {"it ends tomorrow", ends_soon, {"certificate-ends-soon"}, SEVERITY_WARN},
    {"it lacks our host", without_our_host, {"certificate-lacks-host"}, SEVERITY_STOP},
    {"it is for clients alone", for_clients, {"certificate-for-clients"}, SEVERITY_STOP},
    {"one cannot be read", unreadable, {"certificate-unreadable"}, SEVERITY_NOTE},

    {"a volume with room for the log alone", small_volume, {"volume-too-small"}, SEVERITY_STOP},
    {"no volume here", no_volume, {"free-space-unknown"}, SEVERITY_NOTE},
    {"a quota as large as the database", small_quota, {"quota-below-database"}, SEVERITY_STOP},
    {"a small quota during a NOSPACE alarm", small_quota_during_alarm, {"alarm-no-space", "quota-below-theirs"}, SEVERITY_STOP},
    {"a quota smaller than theirs", smaller_quota, {"quota-below-theirs"}, SEVERITY_WARN},
    {"no quota at all", no_quota, {NULL}, SEVERITY_UNKNOWN},
    {"the default quota beside a larger one", larger_quota_there, {"quota-below-theirs"}, SEVERITY_WARN},
    {"a database close to its quota", nearly_full, {"database-near-quota"}, SEVERITY_WARN},
    {"as far as the defaults allow", next_door, {NULL}, SEVERITY_UNKNOWN},
    {"farther", another_region, {"timing-too-short"}, SEVERITY_WARN},
    {"two others are farther from each other", others_are_far_apart, {"timing-too-short"}, SEVERITY_WARN},
    {"who is no member any more was far away", who_has_gone_was_far, {NULL}, SEVERITY_UNKNOWN},
    {"told to etcd, and not to all", one_of_them_waits_too_little, {"timing-too-short"}, SEVERITY_WARN},
    {"more patience than the distance needs", slow_next_door, {"timing-long"}, SEVERITY_NOTE},
    {"farther, and told to etcd", another_region_with_timing, {NULL}, SEVERITY_UNKNOWN},
    {"farther than an election lasts", the_moon, {"round-trip-over-election"}, SEVERITY_STOP},
    {"a distance that is not known", not_measured, {"not-measured"}, SEVERITY_NOTE},
    {"a proxy hides how far it is", not_measured_behind_a_proxy, {"peer-port-silent", "not-measured"}, SEVERITY_WARN},
    {"a clock ahead", clock_ahead, {"clocks-differ"}, SEVERITY_WARN},
    {"a clock behind", clock_behind, {"clocks-differ"}, SEVERITY_WARN},
    {"a clock a little off", clock_a_little_off, {NULL}, SEVERITY_UNKNOWN},
    {"other tokens", other_tokens, {"flags-differ"}, SEVERITY_WARN},
    {"our flags are not told", flags_unsaid, {"flags-not-told"}, SEVERITY_NOTE},
    {"their flags are in a file", flags_in_a_file, {"flags-hidden"}, SEVERITY_NOTE},
    {"their timing may be in variables", timing_in_variables, {"timing-unknown", "flags-hidden"}, SEVERITY_WARN},
    {"a large database, and our quota is unknown", large_database_unknown_quota, {"quota-below-database", "flags-not-told"}, SEVERITY_WARN},
    {"very far, and our timing is unknown", the_moon_unknown_timing, {"round-trip-over-election", "flags-not-told"}, SEVERITY_WARN},
    {"very far, and their timing is too short", the_moon_their_default, {"round-trip-over-election", "flags-not-told"}, SEVERITY_STOP},
    {"a peer port that could not be asked", peer_not_asked, {NULL}, SEVERITY_UNKNOWN},
    {"a silent peer port, but our certificate cannot be read", silent_without_files, {"certificate-unreadable"}, SEVERITY_NOTE},
};
/* clang-format on */
enum { ROWS = sizeof rows / sizeof rows[0] };

/* What is said of any pair that can be looked at. */
static bool is_always_said(const char *name)
{
    return strcmp(name, "way-back") == 0 || strcmp(name, "timing-fits") == 0;
}

static void a_row_is_found(void **state)
{
    const struct row *row = *state;
    struct pair *p = calloc(1, sizeof *p);
    struct finding findings[FINDINGS_MAX];
    size_t count, found = 0;

    assert_non_null(p);
    p->bench = bench_new();
    good(p);
    row->bend(p);
    count = preflight_judge(&p->facts, findings);
    for (size_t i = 0; i < count; i++) {
        if (is_always_said(findings[i].name))
            continue;
        if (found == FOUND_MAX || row->found[found] == NULL)
            fail_msg("%s, too", findings[i].name);
        assert_string_equal(findings[i].name, row->found[found]);
        if (found++ == 0)
            assert_int_equal(findings[i].severity, row->severity);
        assert_true(findings[i].sentence[0] != '\0' && findings[i].seen[0] != '\0' && findings[i].fix[0] != '\0');
    }
    assert_true(found == FOUND_MAX || row->found[found] == NULL);
    free(p->bench);
    free(p);
}

/* "Look whether its members run" is no help against a typo. */
static void names_that_do_not_exist_are_doubted(void **state)
{
    struct pair *p = calloc(1, sizeof *p);
    struct finding findings[FINDINGS_MAX];

    (void)state;
    assert_non_null(p);
    p->bench = bench_new();
    good(p), nobody_there(p);
    preflight_judge(&p->facts, findings);
    assert_null(strstr(findings[0].fix, "DNS"));
    view(p)->endpoints[0].reach = REACH_NO_NAME;
    preflight_judge(&p->facts, findings);
    assert_string_equal(findings[0].name, "no-cluster");
    assert_non_null(strstr(findings[0].fix, "DNS"));
    free(p->bench);
    free(p);
}

/* A row that no case here brings about could be wrong for ever. */
static void each_row_has_a_case(void **state)
{
    static const struct preflight_table *const tables[] = {&preflight_cluster_rows, &preflight_network_rows,
                                                           &preflight_limit_rows};

    (void)state;
    for (size_t t = 0; t < 3; t++)
        for (size_t i = 0; i < tables[t]->count; i++) {
            const char *name = tables[t]->rows[i].name;
            assert_true(strlen(tables[t]->rows[i].sentence) <
                        REASON_SENTENCE_BYTES); /* what a tired person reads first */
            bool has_case =
                is_always_said(name) || tables[t]->rows[i].sentence[0] == '\0'; /* those have the name of a reason */
            for (size_t k = 0; k < ROWS; k++)
                for (size_t n = 0; n < 2 && rows[k].found[n] != NULL; n++)
                    has_case |= strcmp(rows[k].found[n], name) == 0;
            if (!has_case)
                fail_msg("%s", name);
        }
}

/* A command is typed where it is read. What concerns another chart than ours is set over there. */
static bool is_of_kubernetes(const char *fix)
{
    return strstr(fix, "kubectl") != NULL || strstr(fix, "\n--set ") != NULL || strstr(fix, "charts/") != NULL ||
           strstr(fix, "container") != NULL;
}
static bool is_of_machines(const char *fix) { return strstr(fix, "systemctl") != NULL || strstr(fix, "\nss ") != NULL; }

static void what_is_advised_fits_where_it_runs(void **state)
{
    struct pair *p = calloc(1, sizeof *p);
    struct finding findings[FINDINGS_MAX];

    (void)state;
    assert_non_null(p);
    for (size_t k = 0; k < 2 * ROWS; k++) {
        size_t count;
        *p = (struct pair){.bench = bench_new()};
        good(p);
        rows[k / 2].bend(p);
        p->facts.in_kubernetes = k % 2 == 0;
        count = preflight_judge(&p->facts, findings);
        for (size_t i = 0; i < count; i++)
            if (strcmp(findings[i].name, "other-chart") != 0 &&
                (p->facts.in_kubernetes ? is_of_machines(findings[i].fix) : is_of_kubernetes(findings[i].fix)))
                fail_msg("%s, %s Kubernetes: %s", findings[i].name, p->facts.in_kubernetes ? "in" : "without",
                         findings[i].fix);
        free(p->bench);
    }
    free(p);
}

static void the_worst_comes_first(void **state)
{
    struct pair *p = calloc(1, sizeof *p);
    struct finding findings[FINDINGS_MAX];
    size_t count;

    (void)state;
    assert_non_null(p);
    p->bench = bench_new();
    good(p);
    version_unsaid(p), clock_ahead(p), small_volume(p), full(p);
    count = preflight_judge(&p->facts, findings);
    assert_string_equal(findings[0].name, "alarm-no-space"); /* of equals in the order of the tables */
    assert_string_equal(findings[1].name, "volume-too-small");
    assert_string_equal(findings[2].name, "clocks-differ");
    assert_int_equal(findings[2].about, 1U << SECOND);
    for (size_t i = 1; i < count; i++)
        assert_true(findings[i - 1].severity >= findings[i].severity);
    free(p->bench);
    free(p);
}

static void what_is_reached_from_the_other_side(void **state)
{
    static const struct reach_facts facts = {
        .count = 8,
        .reach = {REACH_ACCEPTS, REACH_NO_NAME, REACH_REFUSED, REACH_SILENT, REACH_ACCEPTS, REACH_ACCEPTS,
                  REACH_UNKNOWN, REACH_REFUSED},
        .word = {PORT_PREFLIGHT, PORT_UNKNOWN, PORT_SILENT, PORT_SILENT, PORT_ETCD, PORT_OTHER, PORT_UNKNOWN,
                 PORT_SILENT},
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
    struct finding findings[FINDINGS_MAX];
    size_t count = preflight_judge_reach(&facts, findings);

    (void)state;
    assert_int_equal(count, sizeof expected / sizeof expected[0]);
    for (size_t i = 0; i < count; i++) {
        assert_string_equal(findings[i].name, expected[i].name);
        assert_int_equal(findings[i].about, expected[i].about);
        assert_int_equal(findings[i].severity, expected[i].severity);
    }
}

static void timing_for_a_distance(void **state)
{
    static const int64_t expected[][3] = {
        {1, 100, 1000}, {100, 100, 1000}, {101, 110, 1100}, {260, 260, 2600}, {9000, 9000, 50000}};

    (void)state;
    for (size_t i = 0; i < sizeof expected / sizeof expected[0]; i++) {
        struct preflight_timing timing = preflight_timing_for(expected[i][0]);
        assert_int_equal(timing.heartbeat_ms, expected[i][1]);
        assert_int_equal(timing.election_ms, expected[i][2]);
    }
}

static bool is_said(const struct pair *p, const char *name)
{
    struct finding findings[FINDINGS_MAX];
    size_t count = preflight_judge(&p->facts, findings);

    for (size_t i = 0; i < count; i++)
        if (strcmp(findings[i].name, name) == 0)
            return true;
    return false;
}

/* Never where something was not measured, or not told. */
static void what_fits_is_said(void **state)
{
    static void (*const doubts[])(struct pair *) = {another_region, the_moon,     not_measured,       flags_unsaid,
                                                    slow_next_door, nobody_there, timing_in_variables};
    struct pair *p = calloc(1, sizeof *p);

    (void)state;
    assert_non_null(p);
    for (size_t i = 0; i <= sizeof doubts / sizeof doubts[0]; i++) {
        *p = (struct pair){.bench = bench_new()};
        good(p);
        if (i > 0)
            doubts[i - 1](p);
        assert_int_equal(is_said(p, "timing-fits"), i == 0);
        free(p->bench);
    }
    free(p);
}

static void only_named_checks_are_ignored(void **state)
{
    struct pair *p = calloc(1, sizeof *p);
    struct finding findings[FINDINGS_MAX];
    size_t count;

    (void)state;
    assert_non_null(p);
    p->bench = bench_new();
    good(p), full(p), small_volume(p), older_than_all(p);
    count = preflight_judge(&p->facts, findings);
    preflight_ignore("version-too-old,alarm-no-space,volume-too", findings, count);
    assert_string_equal(findings[0].name, "version-too-old");
    assert_string_equal(findings[1].name, "volume-too-small");
    assert_string_equal(findings[2].name, "alarm-no-space");
    for (size_t i = 0; i < 3; i++)
        assert_true(findings[i].severity == (i < 2 ? SEVERITY_STOP : SEVERITY_WARN) &&
                    findings[i].is_ignored == (i == 2));
    assert_string_equal(preflight_first_not_ignorable("silent,volume-too,refused"), "volume-too,refused");
    assert_null(preflight_first_not_ignorable(""));
    free(p->bench);
    free(p);
}

static void quorum_versions_and_identity_are_mandatory(void **state)
{
    static const struct preflight_table *const tables[] = {&preflight_cluster_rows, &preflight_network_rows,
                                                           &preflight_limit_rows};
    static const char mandatory[] =
        "no-cluster no-quorum kept-out voter-away version-too-new version-needs-patch version-too-old v2-keys "
        "downgrade-is-on clusters-disagree init-waits own-url-held peer-url-taken single-member-too-old";

    (void)state;
    for (size_t t = 0; t < 3; t++)
        for (const struct preflight_row *row = tables[t]->rows; row < tables[t]->rows + tables[t]->count; row++)
            if (row->severity == SEVERITY_STOP &&
                (strstr(mandatory, row->name) == NULL) != (preflight_first_not_ignorable(row->name) == NULL))
                fail_msg("%s", row->name);
}

int main(void)
{
    struct CMUnitTest tests[ROWS + 9];

    for (size_t i = 0; i < ROWS; i++)
        tests[i] = (struct CMUnitTest){rows[i].name, a_row_is_found, NULL, NULL, (void *)(uintptr_t)&rows[i]};
    tests[ROWS] = (struct CMUnitTest)cmocka_unit_test(each_row_has_a_case);
    tests[ROWS + 1] = (struct CMUnitTest)cmocka_unit_test(the_worst_comes_first);
    tests[ROWS + 2] = (struct CMUnitTest)cmocka_unit_test(what_is_reached_from_the_other_side);
    tests[ROWS + 3] = (struct CMUnitTest)cmocka_unit_test(timing_for_a_distance);
    tests[ROWS + 4] = (struct CMUnitTest)cmocka_unit_test(what_is_advised_fits_where_it_runs);
    tests[ROWS + 5] = (struct CMUnitTest)cmocka_unit_test(names_that_do_not_exist_are_doubted);
    tests[ROWS + 6] = (struct CMUnitTest)cmocka_unit_test(what_fits_is_said);
    tests[ROWS + 7] = (struct CMUnitTest)cmocka_unit_test(only_named_checks_are_ignored);
    tests[ROWS + 8] = (struct CMUnitTest)cmocka_unit_test(quorum_versions_and_identity_are_mandatory);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
