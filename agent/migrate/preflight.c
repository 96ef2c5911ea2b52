#include "preflight.h"

#include <errno.h>
#include <jansson.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "usher/member/join/observe.h"
#include "usher/member/join/plan.h"
#include "usher/util/certificate.h"
#include "usher/volume/volume_probe.h"

enum { REQUEST_MS = 3000, ROUND_TRIP_MS = 2000, ROUND_TRIPS = 7, CALLERS_EVERY_MS = 200 };
enum { LOGIN_POLL_MS = 500, LOGINS_MS = 60 * 1000 }; /* one login ends sooner, but another may follow it */

/* --- The local etcd --- */
/* Reads the flags of the running etcd; --etcd-flags overrides them. */
static void read_local_flags(struct preflight *preflight)
{
    const struct world *world = preflight->admin.world;
    const char *given_flags = preflight->admin.settings->etcd_flags;
    struct etcd_flags *flags = &preflight->facts.flags;

    world->host.read_etcd_flags(world->self, deadline_in_ms(REQUEST_MS), flags);
    if (given_flags[0] == '\0')
        return;
    flags->is_whole = true;
    flags->has_file = false;
    etcd_flags_parse_command_line(flags, given_flags);
}

void preflight_init(struct preflight *preflight, const struct settings *settings, const struct world *world,
                    const struct record_store *store_or_null)
{
    admin_init(&preflight->admin, settings, world, store_or_null);
    preflight->facts.join = &preflight->admin.usher.facts;
    preflight->facts.client_urls = &settings->client_urls;
    preflight->facts.given = settings->endpoints;
    preflight->facts.given_count = settings->endpoint_count;
    preflight->facts.in_kubernetes = settings->in_kubernetes;
}

/* The handshake with the members also needs the key and the CA. */
static void check_peer_file(struct preflight *preflight, enum etcd_flag flag)
{
    struct certificate_facts *peer = &preflight->facts.certificates[CERTIFICATE_PEER];
    const char *path = preflight->facts.flags.value[flag];

    if (peer->state != CERTIFICATE_READ || path[0] == '\0' || access(path, R_OK) == 0)
        return;
    peer->state = CERTIFICATE_UNREADABLE;
    snprintf(peer->problem, sizeof peer->problem, "cannot read %.160s: %.60s", path, strerror(errno));
}

static void read_certificates(struct preflight *preflight)
{
    const struct settings *settings = preflight->admin.settings;
    static const enum etcd_flag flags[CERTIFICATES] = {FLAG_PEER_CERTIFICATE, FLAG_SERVER_CERTIFICATE};
    const struct url_list *urls[CERTIFICATES] = {&settings->join.peer_urls, &settings->client_urls};

    for (size_t i = 0; i < CERTIFICATES; i++) {
        const char *path = preflight->facts.flags.value[flags[i]];
        char host[URL_BYTES];
        url_span_copy(url_split(urls[i]->count > 0 ? urls[i]->url[0] : "").host, host, sizeof host);
        if (path[0] != '\0')
            certificate_read(path, host, &preflight->facts.certificates[i]);
    }
    check_peer_file(preflight, FLAG_PEER_KEY);
    check_peer_file(preflight, FLAG_PEER_CA);
}

/* --- Reachability of the local peer port --- */
/* Uses plain HTTP even if etcd will use TLS, because the expected response is from preflight's own listener. */
static void to_plain_http(const char *url, char out[URL_BYTES])
{
    snprintf(out, URL_BYTES, "http://%.*s", URL_BYTES - 8, url_split(url).authority.start);
}

/* Returns true if `init` has allowed the local etcd to start, which then needs the port. */
static bool is_planned(const struct settings *settings)
{
    enum plan_state state = PLAN_UNKNOWN;
    bool is_new = false;

    return plan_read(settings, &state, &is_new) == PLAN_FILE_READ && state == PLAN_START;
}

/* Listens on the peer port. Skipped if the URL does not resolve or leads to a member, which other checks report. */
static void listen_on_peer_port(struct preflight *preflight)
{
    const struct settings *settings = preflight->admin.settings;
    const struct world *world = preflight->admin.world;
    const struct reachability_facts *reach = &preflight->admin.usher.facts.reachability;
    const char *url = settings->join.peer_urls.url[0];
    struct port_answer answer = {0};
    struct usher_error err = {0};
    char plain[URL_BYTES];
    const char *queried = plain;
    bool is_taken = false;

    if (settings->join.peer_urls.count == 0 || member_id_is_known(preflight->facts.ours) ||
        reach->ours[0] == REACH_NO_NAME || reach->holder.is_held || is_planned(settings))
        return;
    snprintf(preflight->greeting, sizeof preflight->greeting, "%.80s, for %.120s, %llx", settings->join.slot_name, url,
             (unsigned long long)world->clock.random(world->self));
    if (!world->network.hold_port(world->self, url, preflight->greeting, &is_taken, &err)) {
        preflight->facts.own_port = is_taken ? OWN_PORT_TAKEN : OWN_PORT_UNKNOWN;
        snprintf(preflight->own_port_text, PROBLEM_BYTES, "%.250s", err.text);
        return;
    }
    to_plain_http(url, plain);
    world->network.identify_ports(world->self, &queried, 1, NULL, deadline_in_ms(REQUEST_MS), &answer);
    preflight->facts.own_port = answer.result <= PORT_NO_REPLY ? OWN_PORT_NO_REPLY
                                : answer.result == PORT_PREFLIGHT && strcmp(answer.text, preflight->greeting) == 0
                                    ? OWN_PORT_LEADS_HERE
                                    : OWN_PORT_ELSEWHERE;
    snprintf(preflight->own_port_text, PROBLEM_BYTES, "%.60s: %.180s", url,
             answer.text[0] != '\0' ? answer.text : "another server responds");
    (void)world->network.held_port_clients(world->self, preflight->callers,
                                           CALLERS_MAX); /* discards our own connection */
}

static size_t started_members(const struct preflight *preflight)
{
    const struct member_list *list = &preflight->admin.usher.view.list;
    size_t count = 0;

    for (size_t i = 0; preflight->admin.usher.view.live == LIVE_REACHABLE && i < list->count; i++)
        count += member_is_started(&list->members[i]) ? 1 : 0;
    return count;
}

/* When the plugin reads this line, it makes the other site connect. */
static void announce_port(const struct preflight *preflight)
{
    const struct settings *settings = preflight->admin.settings;

    if (admin_wants_result(&preflight->admin))
        admin_print_json(&preflight->admin, json_pack("{s:s}", "reach", settings->join.peer_urls.url[0]));
    else
        admin_print(&preflight->admin,
                    "Our peer port is open for %lld s. To test it, run this in each pod of the source: etcd-usher "
                    "preflight --reach=%s",
                    (long long)(settings->listen_for_ms / 1000), settings->join.peer_urls.url[0]);
}

/* Waits for as many hosts to connect as there are members. Ends on timeout, interrupt, or if etcd needs the port. */
static void wait_for_callers(struct preflight *preflight, struct deadline end)
{
    const struct settings *settings = preflight->admin.settings;
    const struct world *world = preflight->admin.world;
    struct deadline by = deadline_earlier(end, deadline_in_ms(settings->listen_for_ms));
    size_t wanted = started_members(preflight), *count = &preflight->facts.caller_count;

    if (settings->listen_for_ms == 0 || preflight->greeting[0] == '\0' || preflight->facts.own_port == OWN_PORT_TAKEN)
        return;
    preflight->facts.waits_for_callers = true;
    announce_port(preflight);
    while ((wanted == 0 || *count < wanted) && *count < CALLERS_MAX && !deadline_is_over(by) &&
           !admin_is_interrupted(&preflight->admin) && !is_planned(settings)) {
        char found[CALLERS_MAX][RESOLVED_ADDRESS_BYTES];
        size_t more = world->network.held_port_clients(world->self, found, CALLERS_MAX);
        for (size_t i = 0; i < more; i++) {
            size_t at = 0;
            while (at < *count && strcmp(preflight->callers[at], found[i]) != 0)
                at++;
            if (at == *count && at < CALLERS_MAX)
                memcpy(preflight->callers[(*count)++], found[i], RESOLVED_ADDRESS_BYTES);
        }
        (void)admin_sleep(&preflight->admin, CALLERS_EVERY_MS, by);
    }
}

/* --- The members --- */
struct queried { /* members to query, with one URL each */
    size_t count, member[MEMBERS_MAX];
    const char *url[MEMBERS_MAX];
};

static struct queried clients_of(const struct preflight *preflight)
{
    const struct usher *usher = &preflight->admin.usher;
    struct queried queried = {0};

    for (size_t i = 0; usher->view.live == LIVE_REACHABLE && i < usher->view.list.count; i++) {
        const char *address = usher_address_of(usher, usher->view.list.members[i].id);
        if (address == NULL)
            continue;
        queried.member[queried.count] = i;
        queried.url[queried.count++] = address;
    }
    return queried;
}

/* Selects each member's first peer URL that accepts a connection. */
static struct queried peers_of(const struct preflight *preflight)
{
    const struct usher *usher = &preflight->admin.usher;
    struct queried queried = {0};

    for (size_t i = 0; usher->view.live == LIVE_REACHABLE && i < usher->view.list.count; i++) {
        const struct url_list *urls = &usher->view.list.members[i].peer_urls;
        size_t k = 0;
        while (k < urls->count && usher->facts.reachability.members[i][k] != REACH_ACCEPTS)
            k++;
        if (k == urls->count)
            continue;
        queried.member[queried.count] = i;
        queried.url[queried.count++] = urls->url[k];
    }
    return queried;
}

static void probe_peers(struct preflight *preflight)
{
    const struct world *world = preflight->admin.world;
    const struct etcd_flags *flags = &preflight->facts.flags;
    const struct tls_files files = {flags->value[FLAG_PEER_CA], flags->value[FLAG_PEER_CERTIFICATE],
                                    flags->value[FLAG_PEER_KEY]};
    struct queried queried = peers_of(preflight);
    struct port_answer answers[MEMBERS_MAX];

    if (queried.count == 0)
        return;
    world->network.identify_ports(world->self, queried.url, queried.count, files.certificate[0] != '\0' ? &files : NULL,
                                  deadline_in_ms(REQUEST_MS), answers);
    for (size_t i = 0; i < queried.count; i++)
        preflight->facts.members[queried.member[i]].peer = answers[i].result;
}

static int compare_int64(const void *a, const void *b)
{
    int64_t first = *(const int64_t *)a, second = *(const int64_t *)b;
    return first < second ? -1 : first > second ? 1 : 0;
}

/* Requests the version, which etcd serves from memory, so that only the network is measured and not the disk. A member
 * that does not respond is dropped from later rounds. */
static void measure_round(struct preflight *preflight, struct queried *queried, int64_t (*took_ms)[ROUND_TRIPS],
                          size_t counts[MEMBERS_MAX], bool is_counted)
{
    const struct world *world = preflight->admin.world;
    struct port_answer answers[MEMBERS_MAX];
    size_t left = 0;

    world->network.identify_ports(world->self, queried->url, queried->count, NULL, deadline_in_ms(ROUND_TRIP_MS),
                                  answers);
    for (size_t i = 0; i < queried->count; i++) {
        size_t member = queried->member[i];
        if (answers[i].result != PORT_ETCD)
            continue;
        preflight->facts.members[member].clock_skew_ms = answers[i].clock_skew_ms;
        if (is_counted)
            took_ms[member][counts[member]++] = answers[i].took_ms;
        queried->member[left] = member;
        queried->url[left++] = queried->url[i];
    }
    queried->count = left;
}

/* Takes the median of several round trips. The first one also opens the connection, and is not counted. */
static void measure_round_trips(struct preflight *preflight, struct queried queried)
{
    int64_t took_ms[MEMBERS_MAX][ROUND_TRIPS];
    size_t counts[MEMBERS_MAX] = {0};

    for (int round = 0; round <= ROUND_TRIPS && queried.count > 0; round++)
        measure_round(preflight, &queried, took_ms, counts, round > 0);
    for (size_t i = 0; i < MEMBERS_MAX; i++) {
        if (counts[i] == 0)
            continue;
        qsort(took_ms[i], counts[i], sizeof took_ms[i][0], compare_int64);
        preflight->facts.members[i].round_trip_ms = took_ms[i][counts[i] / 2] + 1;
    }
}

static void find_agents(struct preflight *preflight)
{
    const struct usher *usher = &preflight->admin.usher;
    struct agent_report agents[MEMBERS_MAX];

    if (usher->view.live != LIVE_REACHABLE)
        return;
    survey_agents(usher->world, &usher->view.list, deadline_in_ms(REQUEST_MS), agents);
    for (size_t i = 0; i < usher->view.list.count; i++)
        preflight->facts.members[i].has_agent = agents[i].responded;
}

static void query_members(struct preflight *preflight)
{
    const struct world *world = preflight->admin.world;
    struct queried queried = clients_of(preflight);
    struct member_settings *settings = calloc(MEMBERS_MAX, sizeof *settings);

    if (settings != NULL && queried.count > 0) {
        measure_round_trips(preflight, queried);
        world->etcd.read_flags(world->self, queried.url, queried.count, deadline_in_ms(REQUEST_MS), settings);
        for (size_t i = 0; i < queried.count; i++)
            preflight->facts.members[queried.member[i]].settings = settings[i];
    }
    free(settings);
}

/* --- Running the checks --- */
static void find_local_member(struct preflight *preflight)
{
    const struct usher *usher = &preflight->admin.usher;
    struct member_id id = preflight->facts.decision.action == JOIN_START_JOINING ? preflight->facts.decision.target
                                                                                 : usher->facts.wal.member;

    if (usher->view.live == LIVE_REACHABLE && member_list_find(&usher->view.list, id) != NULL)
        preflight->facts.ours = id;
}

/* Polls the configured endpoints, the local etcd if it runs, and the client URLs of all known members. The configured
 * endpoints stay included, because the advertised URLs may be unreachable from here, which must be reported. */
static void poll_all_endpoints(struct preflight *preflight, bool first_linearizable_read_is_enough)
{
    struct usher *usher = &preflight->admin.usher;
    bool is_member = usher->facts.etcd_runs_here == TRI_YES && usher->facts.wal.state == WAL_IDS;
    struct poll_request request = {.first_linearizable_read_is_enough = first_linearizable_read_is_enough,
                                   .includes_own = is_member,
                                   .wanted = usher->view.cluster};
    char(*known)[URL_BYTES] = preflight->admin.member_urls; /* copies, because the poll overwrites the member list */
    struct usher_error err = {0};
    size_t count = 0;

    observe_add_known_addresses(usher, &request);
    if (is_member)
        observe_add_address(&request, preflight->admin.settings->local_endpoint, false);
    for (size_t i = 0; usher->view.live == LIVE_REACHABLE && i < usher->view.list.count; i++)
        for (size_t k = 0; k < usher->view.list.members[i].client_urls.count && count < ENDPOINTS_MAX; k++) {
            memcpy(known[count], usher->view.list.members[i].client_urls.url[k], URL_BYTES);
            observe_add_address(&request, known[count++], false);
        }
    if (!usher->world->etcd.poll(usher->world->self, &request,
                                 deadline_in_ms(first_linearizable_read_is_enough ? CLUSTER_POLL_MS : REQUEST_MS),
                                 &usher->view, &err))
        usher->view.live = LIVE_UNKNOWN;
    cluster_correct_learner_flags(&usher->view, (struct member_id){0});
}

/* `kubectl usher migrate` runs this in a helper pod with the first member's name and settings, but its own volume. */
static bool is_on_another_volume(const struct world *world)
{
    struct pod_facts pod = {0};

    if (world->has_kubernetes)
        world->kube.read_pod(world->self, NULL, deadline_in_ms(REQUEST_MS), &pod, NULL);
    return pod.answer == API_NOT_FOUND;
}

static void measure_volumes(struct preflight *preflight, bool is_helper_pod, struct deadline end)
{
    const struct settings *settings = preflight->admin.settings;
    const char *directories[VOLUMES] = {settings->data_dir, settings->wal_dir};

    for (size_t i = 0; i < VOLUMES && !admin_is_interrupted(&preflight->admin) && !deadline_is_over(end); i++) {
        struct volume_latency *volume = &preflight->facts.volumes[i];
        char path[SETTING_TEXT_BYTES];
        if (directories[i][0] == '\0')
            continue;
        snprintf(path, sizeof path, "%s", directories[i]);
        /* etcd creates its WAL directory, on the file system of the parent. */
        snprintf(preflight->directories[i], SETTING_TEXT_BYTES, "%s",
                 i == VOLUME_WAL && access(path, F_OK) != 0 && errno == ENOENT ? dirname(path) : path);
        if (is_helper_pod)
            snprintf(volume->problem, sizeof volume->problem, "this helper pod does not have the member's volume");
        else
            *volume = volume_measure_latency(preflight->directories[i],
                                             deadline_earlier(end, deadline_in_ms(VOLUME_MEASURE_MS)));
    }
}

/* A poll does not wait for a slow login, and the checks would take it for a rejected one. */
static void observe_logged_in(struct preflight *preflight, struct deadline end)
{
    struct usher *usher = &preflight->admin.usher;
    const struct deadline by = deadline_earlier(end, deadline_in_ms(LOGINS_MS));

    do {
        observe_join(usher);
        preflight->facts.decision = join_decide(&usher->facts);
        if (usher->facts.etcd_runs_here == TRI_YES) /* observe_join() did not poll the cluster */
            poll_all_endpoints(preflight, true);
    } while (usher->view.login_is_pending && !admin_is_interrupted(&preflight->admin) && !deadline_is_over(by) &&
             !admin_sleep(&preflight->admin, LOGIN_POLL_MS, by));
}

static void collect_facts(struct preflight *preflight, struct deadline end)
{
    struct usher *usher = &preflight->admin.usher;
    bool is_helper_pod = is_on_another_volume(usher->world);

    read_local_flags(preflight);
    observe_logged_in(preflight, end);
    if (usher->view.live == LIVE_REACHABLE)
        poll_all_endpoints(preflight, false);
    survey_health(usher->world, &usher->view, POLL_ENDED_EARLY, &preflight->facts.health);
    observe_member_versions(usher);
    observe_v2_keys(usher);
    observe_proxy(usher);
    find_local_member(preflight);
    if (is_helper_pod)
        usher->facts.free_bytes = -1;
    usher->facts.reachability = (struct reachability_facts){0};
    observe_reach(usher, deadline_in_ms(REQUEST_MS));
    if (usher->view.live == LIVE_REACHABLE)
        usher->facts.reachability.holder = observe_url_holder(usher, preflight->facts.ours, deadline_in_ms(REQUEST_MS));
    probe_peers(preflight);
    query_members(preflight);
    find_agents(preflight);
    read_certificates(preflight);
    measure_volumes(preflight, is_helper_pod, end);
    listen_on_peer_port(preflight);
}

static void try_urls(struct preflight *preflight)
{
    const struct url_list *urls = &preflight->admin.settings->reach_urls;
    const struct world *world = preflight->admin.world;
    const char *queried[MEMBER_URLS_MAX];
    struct port_answer answers[MEMBER_URLS_MAX];
    char plain[MEMBER_URLS_MAX][URL_BYTES];

    for (size_t i = 0; i < urls->count; i++) {
        to_plain_http(urls->url[i], plain[i]);
        queried[i] = plain[i];
    }
    preflight->reach.count = urls->count;
    world->network.probe(world->self, queried, urls->count, deadline_in_ms(REQUEST_MS), preflight->reach.reach);
    world->network.identify_ports(world->self, queried, urls->count, NULL, deadline_in_ms(REQUEST_MS), answers);
    for (size_t i = 0; i < urls->count; i++)
        preflight->reach.result[i] = answers[i].result;
}

static bool check_ignored_names(const char *names, struct usher_error *err)
{
    const char *wrong = preflight_first_not_ignorable(names);

    return wrong == NULL ||
           usher_error_set(
               err,
               "--ignore-checks: \"%.*s\" is not a check that can be ignored. Use the name in parentheses after a "
               "finding. Checks of the quorum, of versions and of the cluster's identity always apply",
               (int)strcspn(wrong, ","), wrong);
}

enum usher_exit preflight_run(struct preflight *preflight, struct usher_error *err)
{
    const struct settings *settings = preflight->admin.settings;
    struct deadline end = admin_timeout(&preflight->admin);

    if (!check_ignored_names(settings->ignored_checks, err))
        return err->exit = USHER_EXIT_USAGE;
    if (settings->reach_urls.count > 0) {
        try_urls(preflight);
        preflight->finding_count = preflight_judge_reach(&preflight->reach, preflight->findings);
    } else {
        collect_facts(preflight, end);
        if (admin_is_interrupted(&preflight->admin) || deadline_is_over(end)) {
            usher_error_set(err, "preflight timed out or was interrupted before all checks had run");
            return err->exit = USHER_EXIT_TIMEOUT;
        }
        if (preflight->admin.usher.view.live == LIVE_UNKNOWN) {
            usher_error_set(err, "cannot read the cluster state: this machine is out of memory or sockets");
            return err->exit;
        }
        wait_for_callers(preflight, end);
        preflight->finding_count = preflight_judge(&preflight->facts, preflight->findings);
    }
    preflight_ignore(settings->ignored_checks, preflight->findings, preflight->finding_count);
    return preflight->finding_count > 0 && preflight->findings[0].severity == SEVERITY_STOP ? USHER_EXIT_REFUSED
                                                                                            : USHER_EXIT_DONE;
}
