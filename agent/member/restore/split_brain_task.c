/* Detects a split brain: a cluster that replaced ours, or that ours replaced, is running at the same time. Or another
 * machine runs a cluster with our own IDs (member/duplicate.h).
 *
 * A check has three steps. Each takes about a second at most and has a loop iteration of its own, so that readiness
 * stays fresh:
 * 1. Poll: a survey of the other members, which also keeps their health in the metrics current. If all answer as our
 * cluster, and ours replaced none, the check ends here. If a member has kept it waiting, the survey's
 * traffic is measured in the next iteration.
 * 2. Scan: a linearizable read at every address that we know, including names and the endpoints from before the last
 * restore.
 * 3. Inspect: for each address where another cluster may run, check whether it is related to ours
 * (cluster/other_cluster.h). */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "usher/member/duplicate.h"
#include "usher/member/entry_points.h"
#include "usher/member/join/observe.h"
#include "usher/member/tasks/task.h"

enum {
    FIRST_CHECK_MS = 5000, /* after the sidecar's start, when a join has more urgent work */
    STEP_MS = 1000,
    NEXT_STEP_MS = 100,
    UNREACHABLE_KEPT_MS = 5 * 60 * 1000, /* a network partition does not end a split brain */
    EVENT_EVERY_MS = 30 * 60 * 1000,     /* Kubernetes deletes events after an hour */
    CANDIDATES_MAX = 16,
};

enum step { STEP_POLL = 0, STEP_TRAFFIC, STEP_SCAN, STEP_INSPECT };

struct split_brain_memory {
    enum step step;
    int64_t poll_at_ms;
    bool members_are_suspect; /* in the last poll, an address did not answer as our cluster */
    bool scan_is_conclusive;  /* about the address in `found` */
    size_t candidate_count, inspected;
    /* An ID of 0: the port accepts connections, but etcd did not identify itself. */
    struct other_cluster candidates[CANDIDATES_MAX];
    struct other_cluster best; /* of this check so far */

    struct other_cluster found;
    int64_t seen_at_ms, event_at_ms;
    struct message warning;

    int64_t survey_at_ms;
    uint64_t committed_index; /* of our etcd, at that survey */
    struct survey survey;
};

/* In Kubernetes the set record defines the cluster, and --endpoints may name a migration source that is long gone. */
static bool is_fixed_endpoint(const struct usher *usher, const char *address)
{
    const struct settings *settings = usher->settings;

    if (usher->record_store.read != NULL && settings->in_kubernetes)
        return false;
    for (size_t i = 0; i < settings->endpoint_count; i++)
        if (strncmp(address, "http", strlen("http")) == 0 && url_equals(settings->endpoints[i], address))
            return true;
    return false;
}

static bool are_fixed_endpoints_ours(const struct iteration *iteration)
{
    const struct usher *usher = iteration->usher;
    struct member_query queries[ENDPOINT_TEXTS_MAX];
    size_t count = 0;
    bool are_ours = true;

    for (size_t i = 0; i < usher->settings->endpoint_count; i++) {
        const char *address = usher->settings->endpoints[i];
        if (is_fixed_endpoint(usher, address) && member_list_find_by_client_url(&usher->view.list, address) == NULL)
            queries[count++] = (struct member_query){.address = address, .source = STATUS_FROM_REQUEST};
    }
    if (count > 0)
        usher->world->etcd.ask(usher->world->self, queries, count, deadline_in_ms(STEP_MS));
    for (size_t i = 0; i < count; i++)
        are_ours &= queries[i].responded == TRI_YES &&
                    cluster_id_equals(queries[i].status.cluster, iteration->cluster) &&
                    !member_id_equals(queries[i].status.member, iteration->id);
    return are_ours;
}

/* Only a scan shows what runs on the other machines behind a dns: or srv: entry. */
static bool is_alone_among_machines(const struct usher *usher)
{
    const struct settings *settings = usher->settings;

    if (settings->in_kubernetes || usher->view.list.count > 1)
        return false;
    for (size_t i = 0; i < settings->endpoint_count; i++)
        if (url_needs_lookup(settings->endpoints[i]))
            return true;
    return false;
}

/* Returns true if every other member that has started responds as a member of our cluster. */
static bool survey_others(struct split_brain_memory *memory, const struct iteration *iteration)
{
    const struct usher *usher = iteration->usher;
    const struct member_list *list = &usher->view.list;
    struct survey *survey = &memory->survey;
    bool wanted[MEMBERS_MAX] = {false}, are_ours = true;

    survey_begin(survey, &usher->view, POLL_ENDED_EARLY);
    survey->committed_index = memory->committed_index;
    memory->committed_index = cluster_view_served_index(&usher->view);
    memory->survey_at_ms = iteration_now_ms(iteration);
    for (size_t i = 0; i < list->count; i++)
        wanted[i] = member_is_started(&list->members[i]) && !member_id_equals(list->members[i].id, iteration->id);
    survey_ask(survey, usher->world, wanted, deadline_in_ms(STEP_MS));
    for (size_t i = 0; i < list->count; i++)
        are_ours &= !wanted[i] || cluster_id_equals(survey->of[i].status.cluster, iteration->cluster);
    return are_ours;
}

static void finish_poll(struct split_brain_memory *memory, const struct usher *usher)
{
    bool scans = memory->members_are_suspect || cluster_id_is_known(memory->found.id) ||
                 usher->record.forgotten_count > 0 || is_alone_among_machines(usher);

    survey_measure_traffic(&memory->survey, usher->world, deadline_never());
    memory->step = scans ? STEP_SCAN : STEP_POLL;
}

static void poll_members(struct split_brain_memory *memory, const struct iteration *iteration)
{
    memory->members_are_suspect = !survey_others(memory, iteration) || !are_fixed_endpoints_ours(iteration);
    memory->step = STEP_TRAFFIC;
    if (iteration_now_ms(iteration) - memory->survey_at_ms < STEP_MS / 4)
        finish_poll(memory, iteration->usher);
}

/* The survey has borrowed its addresses from an earlier view. */
static void renew_addresses(struct survey *survey, const struct usher *usher)
{
    for (size_t i = 0; i < survey->count; i++) {
        struct surveyed_member *member = &survey->of[i];
        member->urls[0] = usher_address_of(usher, member->id);
        member->address = member->address != NULL ? member->urls[0] : NULL;
    }
}

static void add_unless_member(const struct usher *usher, struct poll_request *request, const char *address)
{
    if (member_list_find_by_client_url(&usher->view.list, address) == NULL)
        observe_add_address(request, address, false);
}

static void choose_scanned(const struct split_brain_memory *memory, const struct iteration *iteration,
                           struct poll_request *request)
{
    const struct usher *usher = iteration->usher;
    const struct member_list *list = &usher->view.list;

    observe_add_address(request, usher->settings->local_endpoint, true);
    observe_add_address(request, memory->found.address, true);
    for (size_t i = 0; memory->members_are_suspect && i < list->count; i++)
        if (member_is_started(&list->members[i]) && !member_id_equals(list->members[i].id, iteration->id))
            observe_add_address(request, list->members[i].client_urls.url[0], true);
    for (size_t i = 0; i < usher->record.restore.old_endpoint_count; i++)
        add_unless_member(usher, request, usher->record.restore.old_endpoints[i]);
    for (size_t i = 0; i < usher->settings->remote_endpoint_count; i++)
        add_unless_member(usher, request, usher->settings->remote_endpoints[i]);
    for (size_t i = 0; i < usher->settings->endpoint_count; i++)
        add_unless_member(usher, request, usher->settings->endpoints[i]);
}

/* Only a member with a quorum keeps a leader: raft's leader steps down without one. */
static void take_endpoint(struct split_brain_memory *memory, const struct iteration *iteration,
                          const struct endpoint_view *endpoint)
{
    bool is_identified = cluster_id_is_known(endpoint->cluster);
    bool is_our_peer =
        cluster_id_equals(endpoint->cluster, iteration->cluster) && !member_id_equals(endpoint->member, iteration->id);
    struct other_cluster *candidate;

    if (url_equals(endpoint->address, memory->found.address))
        memory->scan_is_conclusive =
            is_identified || endpoint->reach == REACH_REFUSED || endpoint->reach == REACH_NO_NAME;
    if (is_our_peer || (!is_identified && endpoint->reach != REACH_ACCEPTS) ||
        memory->candidate_count == CANDIDATES_MAX)
        return;
    candidate = &memory->candidates[memory->candidate_count++];
    candidate->id = endpoint->cluster;
    candidate->has_quorum = endpoint->has_quorum || member_id_is_known(endpoint->leader);
    memcpy(candidate->address, endpoint->address, sizeof candidate->address);
}

/* Uses a separate view, because the other tasks rely on the loop's. An interrupted scan is repeated. */
static void scan(struct split_brain_memory *memory, const struct iteration *iteration)
{
    const struct world *world = iteration->usher->world;
    struct poll_request request = {.includes_own = true, .wanted = iteration->cluster};
    struct cluster_view *view = calloc(1, sizeof *view);

    choose_scanned(memory, iteration, &request);
    if (view != NULL && world->etcd.poll(world->self, &request, deadline_in_ms(STEP_MS), view, NULL)) {
        memory->step = STEP_INSPECT;
        memory->best = (struct other_cluster){0};
        memory->candidate_count = memory->inspected = 0;
        memory->scan_is_conclusive = false;
        for (size_t i = 1; i < view->endpoint_count; i++)
            take_endpoint(memory, iteration, &view->endpoints[i]);
    }
    free(view);
}

static bool is_related_by_member_list(const struct iteration *iteration, const char *address,
                                      struct other_cluster_facts facts)
{
    const struct world *world = iteration->usher->world;
    struct member_list *list = calloc(1, sizeof *list);
    struct cluster_id cluster = {0};
    struct member_id from = {0};
    bool is_related;

    if (list != NULL &&
        world->etcd.read_local_members(world->self, address, deadline_in_ms(STEP_MS / 2), &cluster, &from, list) &&
        cluster_id_equals(cluster, facts.theirs))
        facts.their_entry = member_list_find(list, from);
    is_related = other_cluster_is_related(&facts);
    free(list);
    return is_related;
}

/* The address may also lead to our own etcd, as a virtual IP or a second name does. */
static void inspect_duplicate(struct split_brain_memory *memory, const struct usher *usher,
                              const struct other_cluster *candidate)
{
    enum tri is_duplicate = duplicate_member_check(usher->world, usher->settings->local_endpoint, candidate->address,
                                                   deadline_in_ms(STEP_MS / 2));

    if (is_duplicate == TRI_YES)
        memory->best = *candidate;
    else if (is_duplicate == TRI_UNKNOWN && cluster_id_equals(candidate->id, memory->found.id))
        memory->scan_is_conclusive = false;
}

/* An etcd started without a quorum, or with other credentials, serves us nothing. Its agent reports the cluster. */
static void inspect(struct split_brain_memory *memory, const struct iteration *iteration,
                    struct other_cluster candidate)
{
    const struct usher *usher = iteration->usher;
    struct agent_identity agent = {0};
    struct other_cluster_facts facts = {
        .ours = iteration->cluster,
        .our_former = former_clusters_of(&usher->record),
        .is_fixed_endpoint = is_fixed_endpoint(usher, candidate.address),
        .ips_are_reused = usher->settings->in_kubernetes,
        .our_entry = member_list_find_by_client_url(&usher->view.list, candidate.address),
    };

    usher->world->agents.identify(usher->world->self, candidate.address, iteration->cluster,
                                  deadline_in_ms(STEP_MS / 2), &agent);
    if (!cluster_id_is_known(candidate.id))
        candidate.id = agent.cluster;
    if (!cluster_id_is_known(candidate.id)) {
        usher->world->maintenance.renew_token(usher->world->self, candidate.address,
                                              deadline_in_ms(STEP_MS / 2)); /* for the next check */
        return;
    }
    if (cluster_id_equals(agent.cluster, candidate.id)) {
        facts.their_former = agent.former;
        candidate.has_quorum |= agent.is_ready;
    }
    if (cluster_id_equals(candidate.id, iteration->cluster)) {
        inspect_duplicate(memory, usher, &candidate);
        return;
    }
    facts.theirs = candidate.id;
    facts.was_related = cluster_id_equals(candidate.id, memory->found.id);
    if (other_cluster_is_related(&facts) ||
        (facts.our_entry != NULL && is_related_by_member_list(iteration, candidate.address, facts)))
        memory->best = candidate;
}

/* `restore --join`, the usual remedy, needs two cluster IDs. */
static void describe(const struct other_cluster *other, const struct iteration *iteration, enum reason reason,
                     struct message *out)
{
    if (cluster_id_differs(other->id, iteration->cluster)) {
        message_set_reason(out, reason);
        message_seen(out, "%s belongs to cluster %" PRIx64 ", this member to cluster %" PRIx64, other->address,
                     other->id.value, iteration->cluster.value);
        return;
    }
    message_set(out, "%s", reason_sentence(reason));
    message_seen(out, "%s is a separate etcd that also runs as member %" PRIx64 " of cluster %" PRIx64, other->address,
                 iteration->id.value, iteration->cluster.value);
    message_next(out, "%s", reason_remedy(REASON_DUPLICATE_MEMBER));
}

static void set_found(struct split_brain_memory *memory, const struct iteration *iteration, int64_t now_ms)
{
    const struct other_cluster *other = &memory->best;
    enum reason reason = other->has_quorum ? REASON_TWO_CLUSTERS : REASON_OTHER_CLUSTER_MEMBER;
    bool is_new = !cluster_id_equals(other->id, memory->found.id) || other->has_quorum != memory->found.has_quorum;

    memory->found = *other;
    memory->seen_at_ms = now_ms;
    describe(other, iteration, reason, &memory->warning);
    if (!is_new && now_ms < memory->event_at_ms)
        return;
    memory->event_at_ms = now_ms + EVENT_EVERY_MS;
    log_message(other->has_quorum ? LOG_LEVEL_ERROR : LOG_LEVEL_WARN, reason_name(reason), &memory->warning);
    usher_event(iteration->usher, true, other->has_quorum ? "TwoClusters" : "OtherClusterMember", &memory->warning);
}

static void clear_found(struct split_brain_memory *memory)
{
    if (cluster_id_is_known(memory->found.id))
        log_info("cleared the warning about a second etcd cluster: cluster %" PRIx64
                 " is no longer seen at %s (it has stopped, was replaced, or is unreachable)",
                 memory->found.id.value, memory->found.address);
    memory->found = (struct other_cluster){0};
    message_clear(&memory->warning);
}

static void inspect_next(struct split_brain_memory *memory, const struct iteration *iteration, int64_t now_ms)
{
    if (memory->inspected < memory->candidate_count)
        inspect(memory, iteration, memory->candidates[memory->inspected++]);
    if (memory->inspected < memory->candidate_count && !memory->best.has_quorum)
        return;
    memory->step = STEP_POLL;
    if (cluster_id_is_known(memory->best.id))
        set_found(memory, iteration, now_ms);
    else if (memory->scan_is_conclusive)
        clear_found(memory);
}

static void run_iteration(void *own, const struct iteration *iteration)
{
    struct split_brain_memory *memory = own;
    int64_t now_ms = iteration_now_ms(iteration);

    if (now_ms - memory->seen_at_ms >= UNREACHABLE_KEPT_MS)
        clear_found(memory);
    if (!iteration_is_listed(iteration) || iteration->leaving_since_ms >= 0 ||
        now_ms - iteration->started_at_ms < FIRST_CHECK_MS)
        return;
    if (memory->step == STEP_INSPECT) {
        inspect_next(memory, iteration, now_ms);
    } else if (memory->step == STEP_TRAFFIC) {
        renew_addresses(&memory->survey, iteration->usher);
        /* A stalled etcd may block the status request and still serve the metrics that `status` reads. This index
         * shows that it is behind, and every healthy member has had time to reach it. */
        memory->survey.committed_index = memory->committed_index;
        finish_poll(memory, iteration->usher);
    } else if (memory->step == STEP_SCAN) {
        scan(memory, iteration);
    } else if (iteration_is_due(iteration, &memory->poll_at_ms, MEMBERS_SURVEY_EVERY_MS)) {
        poll_members(memory, iteration);
    }
    if (memory->step == STEP_INSPECT && memory->inspected < memory->candidate_count)
        iteration_again_in(iteration, NEXT_STEP_MS);
}

static void report(const void *own, struct report *out)
{
    const struct split_brain_memory *memory = own;

    out->status.other_cluster = memory->found;
    out->other_cluster_warning = &memory->warning;
    out->survey = memory->step != STEP_TRAFFIC ? &memory->survey : NULL;
    out->survey_at_ms = memory->survey_at_ms;
}

const struct sidecar_task task_split_brain = {run_iteration, report, sizeof(struct split_brain_memory)};
