/* Keeps our peer URLs in the member list up to date, and warns if the other members still use a former address. */
#include <inttypes.h>
#include <string.h>

#include "member/tasks/rules/url_decision.h"
#include "member_poll.h"
#include "url_witness.h"
#include "usher/cluster/etcd_timing.h"
#include "usher/cluster/record_restore.h"
#include "usher/destructive/destructive.h"
#include "usher/member/entry_points.h"
#include "usher/member/join/apply.h"
#include "usher/member/join/observe.h"
#include "usher/member/restore/restore.h"
#include "usher/member/tasks/peer_certificate.h"
#include "usher/member/tasks/task.h"

enum { AGAIN_MS = 5000, REACH_MS = 1500 };
/* Each attempt makes the other agents read the set record, so a change that stays unconfirmed is tried less often. */
enum { QUICK_ATTEMPTS = 12, SLOW_AGAIN_MS = 60 * 1000, WITNESS_KEPT_MS = 2 * SLOW_AGAIN_MS };
enum { QUIET_ATTEMPTS = 3 }; /* our URLs are published, the others try them, and we read the result */

struct urls_memory {
    int64_t again_at_ms;  /* when a stale entry is checked again */
    enum reason reported; /* the last reason reported for an entry that is not yet corrected */
    /* Our new URLs are unusable (a typo, for example). The former ones stay in the list, and we are not ready. */
    bool are_unusable;
    int64_t no_quorum_since_ms; /* 0 = there is a quorum, or etcd is down */
    bool has_moved;             /* no quorum, and the others still use our former peer URLs (usher.json) */
    unsigned attempts;          /* that lacked the other voters' confirmation */
    struct message warning;
    struct url_change change;
    uint64_t prompt_count; /* when we last tried the others' new URLs */
    int64_t witness_again_at_ms;
    char peer_ca[PLAN_PATH_BYTES]; /* the HTTP client keeps a pointer to it */
};

static void add_urls(struct message *message, const char *before, const struct url_list *urls)
{
    for (size_t i = 0; i < urls->count; i++)
        message_seen(message, "%s%s", i == 0 ? before : ", ", urls->url[i]);
}

static void describe_urls(const struct iteration *iteration, enum reason reason, const struct url_list *former,
                          struct message *out)
{
    describe_reason(out, reason);
    add_urls(out, "registered: ", former);
    add_urls(out, "; configured: ", &iteration->usher->settings->join.peer_urls);
    if (reason == REASON_URL_WAITS || reason == REASON_URL_KEEPS_NAME)
        message_seen(out, "; member ID: %" PRIx64, iteration->id.value);
}

static void report_urls(const struct iteration *iteration, bool is_warning, enum reason reason,
                        const struct url_list *former)
{
    struct message message;

    describe_urls(iteration, reason, former, &message);
    log_message(is_warning ? LOG_LEVEL_WARN : LOG_LEVEL_INFO, reason_name(reason), &message);
    usher_event(iteration->usher, is_warning, is_warning ? "PeerUrlStale" : "PeerUrlCorrected", &message);
}

static void read_reach(const struct iteration *iteration, const struct url_list *former, struct url_facts *facts)
{
    const struct world *world = iteration->usher->world;
    const char *urls[2 * MEMBER_URLS_MAX];
    enum reach reach[2 * MEMBER_URLS_MAX] = {REACH_UNKNOWN};
    size_t count = 0;

    for (size_t i = 0; i < facts->peer_urls->count; i++)
        urls[count++] = facts->peer_urls->url[i];
    for (size_t i = 0; i < former->count; i++)
        urls[count++] = former->url[i];
    world->network.probe(world->self, urls, count, deadline_in_ms(REACH_MS), reach);
    memcpy(facts->reach, reach, facts->peer_urls->count * sizeof *reach);
    memcpy(facts->former_reach, reach + facts->peer_urls->count, former->count * sizeof *reach);
}

/* A TLS port may end a handshake without a client certificate silently, but only after it has sent its own. */
static bool speaks_other_protocol(const struct world *world, const char *url, enum port_result result)
{
    if (result == PORT_NO_REPLY && url_is_https(url))
        return world->network.read_certificate(world->self, url, NULL, deadline_in_ms(REACH_MS)).until_s == 0;
    return result == PORT_NO_REPLY || result == PORT_OTHER;
}

/* Connects as a peer would, but without a client certificate. Without a peer CA, the certificate is not judged. */
static bool is_rejected(struct urls_memory *memory, const struct iteration *iteration)
{
    const struct usher *usher = iteration->usher;
    const struct url_list *ours = &usher->settings->join.peer_urls;
    const struct tls_files files = {peer_certificate_loaded_ca(usher->settings, memory->peer_ca), "", ""};
    struct port_answer answers[MEMBER_URLS_MAX] = {0};
    const char *urls[MEMBER_URLS_MAX] = {NULL};

    for (size_t i = 0; i < ours->count; i++)
        urls[i] = ours->url[i];
    usher->world->network.identify_ports(usher->world->self, urls, ours->count, files.authority != NULL ? &files : NULL,
                                         deadline_in_ms(REACH_MS), answers);
    for (size_t i = 0; i < ours->count; i++)
        if (speaks_other_protocol(usher->world, urls[i], answers[i].result) ||
            (answers[i].result == PORT_SERVER_UNTRUSTED && files.authority != NULL))
            return true;
    return false;
}

static bool is_disconnected(const struct iteration *iteration)
{
    struct member_poll voters;
    bool was_read = false;

    member_poll_begin(&voters, iteration->id, iteration->usher->settings->local_endpoint);
    member_poll_add_voters(&voters, iteration);
    member_poll_run(&voters, iteration);
    for (size_t i = 0; i < voters.voter_count; i++) {
        size_t at = member_poll_find(&voters, iteration, voters.voters[i]);
        if (at == 0 || !voters.queries[at].metrics.was_read)
            continue;
        if (voters.queries[at].metrics.shows_connected)
            return false;
        was_read = true;
    }
    return was_read;
}

/* The next member list shows whether the update took effect, whatever the answer was. */
static void update(const struct iteration *iteration, const char *through, const struct url_list *former,
                   bool needs_other_spelling)
{
    struct usher *usher = iteration->usher;
    const struct world *world = usher->world;
    struct url_list urls = usher->settings->join.peer_urls;
    struct etcd_answer answer = {0};

    for (size_t i = 0; needs_other_spelling && i < urls.count; i++)
        if (!url_respell(usher->settings->join.peer_urls.url[i], urls.url[i]))
            log_warn("peer URL %s is registered for another member; correct that member with `etcdctl member update`",
                     urls.url[i]);
    world->destructive->update_peer_urls(world->self, through, iteration->id, &urls, deadline_in_ms(WRITE_CALL_MS),
                                         &answer);
    if (answer.outcome != CALL_OK) {
        log_warn("cannot update the peer URLs of this member: %s; retrying", answer.message);
        return;
    }
    usher->counters.url_updates++;
    report_urls(iteration, false, REASON_URL_CORRECTED, former);
}

static struct url_facts facts_of(const struct iteration *iteration)
{
    return (struct url_facts){.view = &iteration->usher->view,
                              .cluster = iteration->cluster,
                              .ours = iteration->id,
                              .is_pod = iteration->usher->settings->in_kubernetes,
                              .peer_urls = &iteration->usher->settings->join.peer_urls};
}

/* The prompt carries no URL, so it needs no authentication. The other agents read ours from /status. */
static void request_witnesses(struct urls_memory *memory, const struct iteration *iteration)
{
    memory->change.wanted = iteration->usher->settings->join.peer_urls;
    observe_prompt_agents(iteration->usher);
    if (++memory->attempts >= QUICK_ATTEMPTS)
        memory->again_at_ms = iteration_now_ms(iteration) + SLOW_AGAIN_MS;
}

static void report_wait(struct urls_memory *memory, const struct iteration *iteration, enum reason reason,
                        const struct url_list *former)
{
    if (reason == memory->reported || (reason == REASON_URL_WAITS && memory->attempts < QUIET_ATTEMPTS))
        return;
    memory->reported = reason;
    describe_urls(iteration, reason, former, &memory->warning);
    report_urls(iteration, true, reason, former);
}

static void correct_entry(struct urls_memory *memory, const struct iteration *iteration, const char *through)
{
    struct usher *usher = iteration->usher;
    struct url_facts facts = facts_of(iteration);
    struct url_decision decision;
    struct url_list former;

    if (!url_entry_is_stale(&facts)) {
        memory->reported = REASON_UNKNOWN;
        memory->are_unusable = false;
        memory->attempts = 0;
        memory->change.wanted.count = 0;
        message_clear(&memory->warning);
        return;
    }
    if (!iteration_is_due(iteration, &memory->again_at_ms, AGAIN_MS))
        return;
    facts.health = iteration_poll_all(iteration).health;
    if (!url_entry_is_stale(&facts))
        return;
    former = member_list_find(&usher->view.list, iteration->id)->peer_urls;
    read_reach(iteration, &former, &facts);
    facts.holder = observe_url_holder(usher, iteration->id, deadline_in_ms(REACH_MS));
    facts.is_rejected = is_rejected(memory, iteration);
    if (url_decide(&facts).reason == REASON_URL_WAITS) {
        facts.is_disconnected = is_disconnected(iteration);
        facts.witness_count = url_witness_count(iteration);
    }
    decision = url_decide(&facts);
    if (decision.reason == REASON_URL_WAITS)
        request_witnesses(memory, iteration);
    if (decision.reason == REASON_URL_KEEPS_NAME)
        memory->again_at_ms = iteration_now_ms(iteration) + SLOW_AGAIN_MS;
    if (decision.action == URL_UPDATE)
        update(iteration, through, &former, decision.needs_other_spelling);
    else if (decision.action == URL_WAIT)
        report_wait(memory, iteration, decision.reason, &former);
    memory->are_unusable = decision.reason == REASON_URL_UNREACHABLE || decision.reason == REASON_URL_TAKEN;
}

/* Our etcd serves nothing while it waits for a snapshot that the leader sends to the former URL. */
static void correct_scheme_through_peer(struct urls_memory *memory, const struct iteration *iteration)
{
    struct url_facts facts = facts_of(iteration);
    const struct cluster_view *view = facts.view;
    bool is_running = iteration->own.answered || iteration->usher->facts.etcd_runs_here == TRI_YES;
    char through[URL_BYTES];

    if (!is_running || !url_scheme_is_stale(&facts))
        return;
    for (size_t i = 0; i < view->endpoint_count; i++)
        if (view->endpoints[i].state == ENDPOINT_SERVING &&
            cluster_id_equals(view->endpoints[i].cluster, iteration->cluster)) {
            memcpy(through, view->endpoints[i].address, sizeof through);
            correct_entry(memory, iteration, through);
            return;
        }
}

static bool is_same(const struct url_list *a, const struct url_list *b)
{
    for (size_t i = 0; i < a->count; i++)
        if (!url_list_contains(b, a->url[i]))
            return false;
    return a->count == b->count;
}

/* Saves our registered peer URLs for an outage, when no member list is available. */
static void remember_entry(const struct iteration *iteration)
{
    struct usher *usher = iteration->usher;
    const struct member *ours = NULL;
    struct usher_error err = {0};

    if (iteration_has_member_list(iteration))
        ours = member_list_find(&usher->view.list, iteration->id);
    if (ours == NULL || usher->state_file_status != STATE_FILE_READ || ours->peer_urls.count == 0 ||
        is_same(&ours->peer_urls, &usher->state_file.registered))
        return;
    if (!apply_state_peer_urls(usher, &ours->peer_urls, &err))
        log_failure(LOG_LEVEL_WARN, &err, "cannot save the registered peer URLs");
}

/* The others cannot reach us, and we cannot reach those whose addresses have changed too. Waiting does not fix that,
 * and the member list cannot be changed without a quorum. */
static void report_address_change(struct urls_memory *memory, const struct iteration *iteration)
{
    const struct usher *usher = iteration->usher;
    int64_t now_ms = iteration_now_ms(iteration);

    if (iteration->own.has_quorum || iteration->own.port_accepts != TRI_YES) {
        memory->no_quorum_since_ms = 0;
        memory->has_moved = false;
        return;
    }
    if (memory->no_quorum_since_ms == 0)
        memory->no_quorum_since_ms = now_ms;
    if (memory->has_moved || usher->state_file_status != STATE_FILE_READ ||
        !url_has_moved(&usher->state_file.registered, &usher->settings->join.peer_urls) ||
        now_ms - memory->no_quorum_since_ms < election_over_ms(observe_election_timeout_ms(iteration->usher)) / 2)
        return;
    if (observe_resolves_to_us(usher, &usher->state_file.registered, deadline_in_ms(REACH_MS))) {
        memory->no_quorum_since_ms = now_ms; /* same host, spelled differently: resolve again later */
        return;
    }
    memory->has_moved = true;
    report_urls(iteration, true, REASON_ADDRESS_MOVED, &usher->state_file.registered);
}

/* A restore prompts the agents too, and must not wait for these requests. */
static void act_as_witness(struct urls_memory *memory, const struct iteration *iteration)
{
    if (iteration_now_ms(iteration) - memory->witness_again_at_ms >= WITNESS_KEPT_MS)
        memory->change.reached_count = 0;
    if (memory->prompt_count == iteration->prompt_count || set_record_is_restoring(&iteration->usher->record) ||
        !iteration_is_serving_voter(iteration) ||
        !iteration_is_due(iteration, &memory->witness_again_at_ms, AGAIN_MS / 2))
        return;
    memory->prompt_count = iteration->prompt_count;
    url_witness_try(iteration, &memory->change);
}

static void run_iteration(void *own, const struct iteration *iteration)
{
    struct urls_memory *memory = own;

    report_address_change(memory, iteration);
    act_as_witness(memory, iteration);
    if (!iteration->own.answered || !iteration->own.has_quorum) {
        correct_scheme_through_peer(memory, iteration);
        return;
    }
    correct_entry(memory, iteration, iteration->usher->settings->local_endpoint);
    remember_entry(iteration);
}

static void report(const void *own, struct report *out)
{
    const struct urls_memory *memory = own;

    out->peer_url_problem = memory->are_unusable ? memory->reported : REASON_UNKNOWN;
    out->peer_url_warning = &memory->warning;
    out->status.url_change = memory->change;
    out->has_moved = memory->has_moved;
}

const struct sidecar_task task_urls = {run_iteration, report, sizeof(struct urls_memory)};
