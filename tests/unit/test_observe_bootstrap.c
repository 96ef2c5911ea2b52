/* An empty volume and nobody who answers: whom init asks before it founds, and what it tells the set record while it
 * waits. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "fake_world.h"
#include "scratch.h"
#include "usher/join/join_loop.h"
#include "usher/join/observe.h"

static struct fake_world fake;
static struct usher usher;

static int set_up(void **state)
{
    if (scratch_make(state) != 0)
        return -1;
    memset(&usher, 0, sizeof usher);
    memset(&fake, 0, sizeof fake);
    fake_world_init(&fake, *state, 3);
    fake.view.live = LIVE_UNREACHABLE;
    fake.view.endpoint_count = fake.view.list.count = 0;
    usher_init(&usher, &fake.settings, &fake.world, &fake.store);
    return 0;
}

/* In each way to found the API is asked, and where somebody may have to scale. */
static void the_set_is_asked_where_it_counts(void **state)
{
    static const struct {
        enum record_state record;
        enum api_answer answer;
    } cases[] = {{RECORD_EMPTY, API_FOUND},
                 {RECORD_CLAIMED, API_FOUND},
                 {RECORD_NOT_CONFIGURED, API_FOUND},
                 {RECORD_CLUSTER, API_FOUND},
                 {RECORD_UNREADABLE, API_UNKNOWN}};

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        fake.record.state = cases[i].record;
        observe_join(&usher);
        assert_true(usher.facts.has_api);
        assert_int_equal(usher.facts.set.answer, cases[i].answer);
    }
    fake.record.state = RECORD_EMPTY;
    fake.own_pod.set_name[0] = '\0'; /* a pod without a StatefulSet has no colleagues to ask about */
    observe_join(&usher);
    assert_int_equal(usher.facts.set.answer, API_NOT_FOUND);
    fake.own_pod.answer = API_UNKNOWN;
    observe_join(&usher);
    assert_int_equal(usher.facts.set.answer, API_UNKNOWN);
}

/* The last slot that comes up empty can tell by it that no data is left; once is enough. */
static void the_record_hears_of_an_empty_volume(void **state)
{
    struct join_iteration turn;
    struct usher_error err = {0};

    (void)state;
    assert_true(join_iteration(&usher, &turn, &err));
    assert_int_equal(turn.decision.reason, REASON_RECORD_HAS_CLUSTER);
    assert_true(fake.record.slots[0].is_empty && !fake.record.slots[1].is_empty && !fake.record.slots[2].is_empty);
    assert_int_equal(fake.record_swaps, 1);
    assert_true(join_iteration(&usher, &turn, &err));
    assert_int_equal(fake.record_swaps, 1);
}

static void a_record_that_cannot_be_written_holds_nobody_up(void **state)
{
    struct join_iteration turn;
    struct usher_error err = {0};

    (void)state;
    fake.swap_fails = true;
    assert_true(join_iteration(&usher, &turn, &err));
    assert_int_equal(turn.decision.action, JOIN_WAIT);
}

/* What the etcd-ushers beside the endpoints say, by their order in the view. */
static struct peer_agent words[2];
static size_t asked;

static void tell(void *self, const char *const *client_urls, size_t count, struct deadline deadline,
                 struct peer_agent *out)
{
    (void)self, (void)deadline;
    asked = count;
    for (size_t i = 0; i < count; i++)
        out[i] = words[strcmp(client_urls[i], fake.view.endpoints[0].address) == 0 ? 0 : 1];
}

/* Three machines, a, b and this one; nobody's etcd runs, and no set record says anything. */
static void three_machines(enum reach reach)
{
    static const char *const urls[] = {"http://a:2379", "http://b:2379", "http://ours:2379"};

    memset(words, 0, sizeof words);
    words[0].word = words[1].word = PEER_AGENT_ABSENT;
    fake.world.agents.read_states = tell;
    fake.world.has_kubernetes = false;
    fake.record = (struct set_record){.state = RECORD_EMPTY};
    fake.settings.join.bootstrap = BOOTSTRAP_RECORD;
    fake.settings.endpoint_count = 3;
    fake.settings.client_urls.count = 1;
    snprintf(fake.settings.client_urls.url[0], URL_BYTES, "%s", urls[2]);
    fake.view.endpoint_count = 2;
    for (size_t i = 0; i < 3; i++)
        snprintf(fake.settings.endpoints[i], URL_BYTES, "%s", urls[i]);
    for (size_t i = 0; i < 2; i++) {
        fake.view.endpoints[i] = (struct endpoint_view){.state = ENDPOINT_UNREACHABLE, .reach = reach};
        snprintf(fake.view.endpoints[i].address, URL_BYTES, "%s", urls[i]);
    }
}

static void swap_endpoints(size_t i, size_t k)
{
    char text[URL_BYTES];

    memcpy(text, fake.settings.endpoints[i], sizeof text);
    memcpy(fake.settings.endpoints[i], fake.settings.endpoints[k], sizeof text);
    memcpy(fake.settings.endpoints[k], text, sizeof text);
}

static enum reason decided(void)
{
    usher.observed.record_read_at_ms = -1;
    observe_join(&usher);
    return join_decide(&usher.facts).reason;
}

static void who_stands_first_founds(void **state)
{
    (void)state;
    three_machines(REACH_REFUSED);
    assert_int_equal(decided(), REASON_NOT_THE_ONE);
    assert_string_equal(usher.facts.bootstrap.bootstrapper, "http://a:2379");
    swap_endpoints(0, 2);
    assert_int_equal(decided(), REASON_BOOTSTRAP);
    fake.settings.endpoint_count = 0; /* nobody says in which order the machines stand: the set record alone decides */
    assert_int_equal(decided(), REASON_BOOTSTRAP);
    fake.settings.endpoint_count = 2; /* we stand nowhere */
    swap_endpoints(0, 2);
    assert_int_equal(decided(), REASON_BOOTSTRAP);
}

/* "ours" is where http://10.0.0.3:2379 leads, as --endpoints has it. */
static void look_up(void *self, const char *const *urls, size_t count, struct deadline deadline,
                    struct resolved_url *out)
{
    (void)self, (void)deadline;
    for (size_t i = 0; i < count; i++) {
        bool is_ours = strstr(urls[i], "ours") != NULL || strstr(urls[i], "10.0.0.3") != NULL;
        out[i].count = 1;
        snprintf(out[i].address[0], RESOLVED_ADDRESS_BYTES, "%s", is_ours ? "10.0.0.3:2379" : urls[i]);
    }
}

static void our_place_is_found_by_another_spelling(void **state)
{
    (void)state;
    three_machines(REACH_REFUSED);
    snprintf(fake.settings.endpoints[2], URL_BYTES, "http://10.0.0.3:2379");
    assert_int_equal(decided(), REASON_BOOTSTRAP);
    fake.world.network.resolve_urls = look_up;
    assert_int_equal(decided(), REASON_NOT_THE_ONE);
    swap_endpoints(1, 2);
    assert_int_equal(decided(), REASON_NOT_THE_ONE);
    swap_endpoints(0, 1);
    assert_int_equal(decided(), REASON_BOOTSTRAP);
}

/* once:default, and all machines have that name: etcd's own default. */
static void a_name_may_be_several_machines(void **state)
{
    (void)state;
    three_machines(REACH_REFUSED);
    fake.settings.join.bootstrap = BOOTSTRAP_ONCE;
    snprintf(fake.settings.join.bootstrap_once_name, NAME_BYTES, "default");
    snprintf(fake.settings.join.name, NAME_BYTES, "default");
    assert_int_equal(decided(), REASON_NOT_THE_ONE);
    for (size_t i = 0; i < 2; i++) {
        words[i].word = PEER_AGENT_EMPTY;
        snprintf(words[i].name, NAME_BYTES, "%s", i == 0 ? "a" : "default");
    }
    assert_int_equal(decided(), REASON_NOT_THE_ONE);
    assert_string_equal(usher.facts.bootstrap.bootstrapper, "http://b:2379"); /* a has said that it is another one */
    snprintf(words[1].name, NAME_BYTES, "b");
    assert_int_equal(decided(), REASON_BOOTSTRAP);
}

/* All have the founder's name, and each machine's list begins with itself: both would found. Who has not looked yet may
 * be one, too. */
static void two_founders_of_one_name_wait(void **state)
{
    (void)state;
    three_machines(REACH_REFUSED);
    swap_endpoints(0, 2);
    fake.settings.join.bootstrap = BOOTSTRAP_ONCE;
    fake.settings.join.has_set_record = false;
    snprintf(fake.settings.join.bootstrap_once_name, NAME_BYTES, "default");
    snprintf(fake.settings.join.name, NAME_BYTES, "default");
    words[1] = (struct peer_agent){
        .word = PEER_AGENT_EMPTY, .name = "default", .client_url = "http://b:2379", .is_first_endpoint = TRI_YES};
    assert_int_equal(decided(), REASON_BOOTSTRAPPERS_DISAGREE);
    assert_string_equal(usher.facts.bootstrap.rival, "http://b:2379");
    assert_int_equal(usher.observed.is_first_endpoint, TRI_YES);
    words[1].is_first_endpoint = TRI_UNKNOWN;
    assert_int_equal(decided(), REASON_SILENT_ENDPOINTS);
    words[1].is_first_endpoint = TRI_NO;
    assert_int_equal(decided(), REASON_BOOTSTRAP);
    words[1].is_first_endpoint = TRI_YES;
    snprintf(words[1].client_url, URL_BYTES, "http://ours:2379"); /* it is we who answer there */
    assert_int_equal(decided(), REASON_BOOTSTRAP);
    snprintf(words[1].client_url, URL_BYTES, "http://b:2379");
    snprintf(words[1].name, NAME_BYTES, "b");
    assert_int_equal(decided(), REASON_BOOTSTRAP);
    snprintf(words[1].name, NAME_BYTES, "default");
    fake.settings.join.has_set_record = true; /* it lets one of them claim */
    assert_int_equal(decided(), REASON_BOOTSTRAP);
    swap_endpoints(0, 2);
    assert_int_equal(decided(), REASON_NOT_THE_ONE);
    assert_int_equal(usher.observed.is_first_endpoint, TRI_NO);
}

/* Who signed beside our record: we, and whoever else reads that file. */
static char signed_there[READERS_BYTES];
static bool lock_is_held;

static bool sign(void *self, const char *ours, struct deadline deadline, char out_ids[READERS_BYTES],
                 struct usher_error *err)
{
    (void)self, (void)deadline;
    if (lock_is_held)
        return usher_error_set(err, "cannot lock the record");
    if (strstr(signed_there, ours) == NULL)
        snprintf(signed_there + strlen(signed_there), 64, "%s\n", ours);
    memcpy(out_ids, signed_there, sizeof signed_there);
    return true;
}

/* A set record on each machine's own disk, and each list begins with its own machine: both records are empty. */
static void two_records_found_no_two_clusters(void **state)
{
    struct peer_agent other = {.word = PEER_AGENT_EMPTY,
                               .client_url = "http://b:2379",
                               .is_first_endpoint = TRI_YES,
                               .reader = "00000000000000bb"};

    (void)state;
    three_machines(REACH_REFUSED);
    swap_endpoints(0, 2);
    signed_there[0] = '\0';
    usher.record_store.readers = sign;
    words[1] = other;
    assert_int_equal(decided(), REASON_SILENT_ENDPOINTS); /* the other one has not heard of us yet */
    assert_int_equal(strlen(usher.observed.reader), READER_BYTES - 1);
    assert_int_equal(decided(), REASON_BOOTSTRAPPERS_DISAGREE);
    assert_string_equal(usher.facts.bootstrap.rival, "http://b:2379");
    words[1].is_first_endpoint = TRI_NO; /* with one list for all */
    assert_int_equal(decided(), REASON_BOOTSTRAP);
    words[1] = other;
    strcat(signed_there, "00000000000000bb\n"); /* or one file for all: it lets one of them claim */
    assert_int_equal(decided(), REASON_BOOTSTRAP);
    words[1].is_first_endpoint = TRI_UNKNOWN;
    assert_int_equal(decided(), REASON_SILENT_ENDPOINTS);
    words[1].is_first_endpoint = TRI_YES;
    words[1].reader[0] = '\0'; /* an older program, or one that never founds */
    assert_int_equal(decided(), REASON_BOOTSTRAP);
    lock_is_held = true;
    assert_int_equal(decided(), REASON_RECORD_NOT_READABLE);
    lock_is_held = false;
    fake.record.state = RECORD_CLUSTER;
    fake.record.cluster.value = 0xc9;
    assert_int_equal(decided(), REASON_RECORD_HAS_CLUSTER);
    assert_string_equal(usher.observed.reader, "");
}

/* Record emptied, every etcd down: the etcd-ushers beside the other machines know what the record has lost. */
static void the_others_may_remember_a_cluster(void **state)
{
    (void)state;
    three_machines(REACH_REFUSED);
    swap_endpoints(0, 2);
    fake.view.endpoints[0].reach = REACH_NO_NAME;
    assert_int_equal(decided(), REASON_BOOTSTRAP);
    assert_int_equal(asked, 1); /* nobody is there to be asked */
    words[1].word = PEER_AGENT_UNKNOWN;
    assert_int_equal(decided(), REASON_SILENT_ENDPOINTS);
    assert_string_equal(usher.facts.bootstrap.unresponsive, "http://b:2379");
    words[1] = (struct peer_agent){.word = PEER_AGENT_HAS_CLUSTER, .cluster = {0xc9}};
    assert_int_equal(decided(), REASON_CLUSTER_REMEMBERED);
    fake.record.forgotten[fake.record.forgotten_count++].value = 0xc9; /* a person gave it up */
    assert_int_equal(decided(), REASON_BOOTSTRAP);
    asked = 0;
    fake.record = (struct set_record){.state = RECORD_CLUSTER, .cluster = {0xc9}};
    assert_int_equal(decided(), REASON_RECORD_HAS_CLUSTER);
    assert_int_equal(asked, 0); /* nothing is to be founded */
}

static struct older_volumes elders;
static bool api_tells_claims;

static bool elder_volumes(void *self, const struct stateful_set_facts *set, struct deadline deadline,
                          struct older_volumes *out)
{
    (void)self;
    assert_string_equal(set->name, "etcd");
    assert_true(deadline_left_ms(deadline) >
                9 * 500); /* nine pods, and an API server that takes half a second for each */
    *out = elders;
    return api_tells_claims;
}

/* The set and its record were deleted and applied again; only the first pod has a new volume. */
static void an_older_volume_may_hold_a_cluster(void **state)
{
    (void)state;
    three_machines(REACH_REFUSED);
    fake.settings.endpoint_count = 0;
    fake.settings.with_init = api_tells_claims = true;
    fake.set = (struct stateful_set_facts){.answer = API_FOUND, .name = "etcd", .replicas = 3};
    fake.world.has_kubernetes = true;
    fake.world.kube.find_older_volumes = elder_volumes;
    elders = (struct older_volumes){.count = 2, .ordinals = {1, 2}};
    words[0] = (struct peer_agent){.word = PEER_AGENT_EMPTY, .slot = "etcd-1"};
    assert_int_equal(decided(), REASON_ELDER_VOLUME);
    assert_int_equal(usher.facts.bootstrap.older_ordinal, 2);
    words[1] = (struct peer_agent){.word = PEER_AGENT_NO_CLUSTER, .slot = "etcd-2"};
    assert_int_equal(decided(), REASON_BOOTSTRAP);
    words[1] = (struct peer_agent){.word = PEER_AGENT_UNKNOWN, .slot = "etcd-2"}; /* it has not read its volume yet */
    assert_int_equal(decided(), REASON_SILENT_ENDPOINTS);
    elders.count = 0;
    words[1].word = PEER_AGENT_ABSENT;
    assert_int_equal(decided(), REASON_BOOTSTRAP);
    api_tells_claims = false;
    assert_int_equal(decided(), REASON_SET_NOT_KNOWN);
    fake.settings.with_init = false; /* pods that wait in init cannot say what they hold */
    assert_int_equal(decided(), REASON_BOOTSTRAP);
}

static void hear_nothing(void *self, const char *const *client_urls, size_t count, struct deadline deadline,
                         struct peer_agent *out)
{
    (void)self, (void)client_urls, (void)count, (void)deadline, (void)out;
}

/* No memory for the question, say: "nobody remembers a cluster" is a word that somebody has to say. */
static void whom_nobody_asked_may_remember_one(void **state)
{
    (void)state;
    three_machines(REACH_REFUSED);
    swap_endpoints(0, 2);
    fake.view.endpoint_count = 1;
    fake.world.agents.read_states = hear_nothing;
    assert_int_equal(decided(), REASON_SILENT_ENDPOINTS);
}

/* The set gave its cluster up for a snapshot, and --restore-from is gone: the one that would found says so, the others
 * wait for it. */
static void who_would_restore_is_told_in_time(void **state)
{
    (void)state;
    three_machines(REACH_REFUSED);
    fake.record.forgotten_count = fake.record.replaced_count = 1;
    fake.record.forgotten[0].value = fake.record.replaced[0].value = FAKE_CLUSTER;
    assert_int_equal(decided(), REASON_NOT_THE_ONE);
    swap_endpoints(0, 2);
    assert_int_equal(decided(), REASON_RESTORE_UNSAID);
}

/* Something takes the connections in the place of each etcd: a container's port mapping. Only "my volume is empty" says
 * that none stands behind. */
static void a_port_that_takes_everything_is_no_etcd(void **state)
{
    (void)state;
    three_machines(REACH_ACCEPTS);
    swap_endpoints(0, 2);
    fake.view.live = LIVE_NO_QUORUM;
    fake.view.endpoints[0].state = ENDPOINT_NO_QUORUM;
    fake.view.endpoints[1].state = ENDPOINT_REFUSES;
    words[0].word = words[1].word = PEER_AGENT_EMPTY;
    assert_int_equal(decided(), REASON_BOOTSTRAP);
    for (enum peer_agent_state word = PEER_AGENT_UNKNOWN; word <= PEER_AGENT_NO_CLUSTER; word++) {
        words[1].word = word;
        assert_int_not_equal(decided(), REASON_BOOTSTRAP);
    }
    words[1].word = PEER_AGENT_EMPTY;
    fake.view.endpoints[1].cluster.value = 0xc9; /* an etcd did speak */
    assert_int_not_equal(decided(), REASON_BOOTSTRAP);
}

static size_t resolved_count; /* of the last call; SIZE_MAX = there was none */

static void count_and_look_up(void *self, const char *const *urls, size_t count, struct deadline deadline,
                              struct resolved_url *out)
{
    resolved_count = count;
    look_up(self, urls, count, deadline, out);
}

static size_t names_resolved(void)
{
    resolved_count = SIZE_MAX;
    observe_bootstrap(&usher);
    return resolved_count;
}

static void names_are_resolved_only_to_find_our_url_among_other_urls(void **state)
{
    (void)state;
    three_machines(REACH_REFUSED);
    swap_endpoints(0, 2);
    assert_int_equal(decided(), REASON_BOOTSTRAP);
    fake.world.network.resolve_urls = count_and_look_up;
    assert_int_equal(names_resolved(), SIZE_MAX);
    snprintf(fake.settings.endpoints[0], URL_BYTES, "dns:etcd:2379");
    snprintf(fake.settings.endpoints[1], URL_BYTES, "http://10.0.0.3:2379");
    assert_int_equal(names_resolved(), 3);
    assert_int_equal(usher.observed.is_first_endpoint, TRI_YES); /* a name for several members has no order */
    swap_endpoints(1, 2);
    assert_int_equal(decided(), REASON_NOT_THE_ONE);
    assert_string_equal(usher.facts.bootstrap.bootstrapper, "http://a:2379");
    fake.settings.endpoint_count = 1;
    assert_int_equal(names_resolved(), SIZE_MAX);
    fake.settings.endpoint_count = 3;
    fake.settings.client_urls.count = 0;
    assert_int_equal(names_resolved(), SIZE_MAX);
}

/* Another candidate needs both to tell whether it may bootstrap. */
static void a_waiting_agent_reports_its_position_and_reader_id(void **state)
{
    (void)state;
    three_machines(REACH_SILENT);
    signed_there[0] = '\0';
    usher.record_store.readers = sign;
    assert_int_equal(decided(), REASON_SILENT_ENDPOINTS);
    assert_int_equal(usher.observed.is_first_endpoint, TRI_NO);
    assert_string_equal(usher.observed.reader, "0000000000000007");
    swap_endpoints(0, 2);
    lock_is_held = true;
    assert_int_equal(decided(), REASON_RECORD_NOT_READABLE);
    assert_int_equal(usher.observed.is_first_endpoint, TRI_YES);
    assert_string_equal(usher.observed.reader, "");
    lock_is_held = false;
    assert_int_equal(decided(), REASON_SILENT_ENDPOINTS);
    assert_string_equal(usher.observed.reader, "0000000000000007");
    fake.record = (struct set_record){.state = RECORD_CLUSTER, .cluster = {0xc9}};
    assert_int_equal(decided(), REASON_RECORD_HAS_CLUSTER);
    assert_string_equal(usher.observed.reader, "");
}

static void a_member_with_data_is_a_candidate_only_for_a_restore(void **state)
{
    (void)state;
    three_machines(REACH_REFUSED);
    swap_endpoints(0, 2);
    scratch_lay_member(fake.settings.data_dir);
    assert_int_equal(decided(), REASON_START_UNSEEN);
    assert_int_equal(usher.observed.is_first_endpoint, TRI_UNKNOWN);
    fake.settings.join.restores = true;
    fake.record = (struct set_record){.state = RECORD_CLUSTER, .cluster = usher.facts.wal.cluster};
    permit_list_parse(&fake.record.permits, scratch_path("restore=%llx", (unsigned long long)fake.record.cluster.value),
                      PERMIT_FROM_RECORD);
    assert_int_equal(decided(), REASON_SNAPSHOT_COMES);
    assert_int_equal(usher.observed.is_first_endpoint, TRI_YES);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, scratch_remove)
    static const struct CMUnitTest tests[] = {
        TEST(the_set_is_asked_where_it_counts),
        TEST(the_record_hears_of_an_empty_volume),
        TEST(a_record_that_cannot_be_written_holds_nobody_up),
        TEST(who_stands_first_founds),
        TEST(two_records_found_no_two_clusters),
        TEST(our_place_is_found_by_another_spelling),
        TEST(a_name_may_be_several_machines),
        TEST(two_founders_of_one_name_wait),
        TEST(the_others_may_remember_a_cluster),
        TEST(an_older_volume_may_hold_a_cluster),
        TEST(whom_nobody_asked_may_remember_one),
        TEST(who_would_restore_is_told_in_time),
        TEST(a_port_that_takes_everything_is_no_etcd),
        TEST(names_are_resolved_only_to_find_our_url_among_other_urls),
        TEST(a_waiting_agent_reports_its_position_and_reader_id),
        TEST(a_member_with_data_is_a_candidate_only_for_a_restore),
    };
    return cmocka_run_group_tests_name("observe_bootstrap", tests, NULL, NULL);
}
