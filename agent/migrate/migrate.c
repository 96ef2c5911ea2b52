/* `etcd-usher migrate`: prints the next step, or all with --dry-run, for the kubectl plugin. It changes nothing. */
#include "migrate.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "usher/cluster/quorum.h"
#include "usher/member/join/observe.h"
#include "usher/migrate/entry_points.h"
#include "usher/util/json_fields.h"

enum { PLAN_STEPS_MAX = 80, SITE_REPLICAS_MAX = 99 };
enum { LOGIN_POLLS_MAX = 20, LOGIN_POLL_MS = 500, LOGIN_WAIT_MS = 15 * 1000 };

/* Parses "REPLICAS:FULL_SIZE:agent" or "REPLICAS:FULL_SIZE:plain". */
static bool parse_site(const char *text, struct migrate_site *out)
{
    char *end;

    out->replicas = strtol(text, &end, 10);
    if (end == text || *end != ':' || out->replicas < 0 || out->replicas > SITE_REPLICAS_MAX)
        return false;
    text = end + 1;
    out->full_size = strtol(text, &end, 10);
    if (end == text || *end != ':' || out->full_size < 0 || out->full_size > SITE_REPLICAS_MAX)
        return false;
    out->has_agent = strcmp(end, ":agent") == 0;
    return out->has_agent || strcmp(end, ":plain") == 0;
}

static bool parse_argument(const char *argument, struct migrate_facts *out)
{
    if (strncmp(argument, "source=", 7) == 0)
        return parse_site(argument + 7, &out->source);
    if (strncmp(argument, "target=", 7) == 0)
        return parse_site(argument + 7, &out->target);
    if (strncmp(argument, "ready=", 6) == 0) {
        out->kept_pods = argument + 6;
        return true;
    }
    if (strcmp(argument, "prepared") == 0)
        return out->is_prepared = true;
    if (strcmp(argument, "clients-moved") == 0)
        return out->clients_have_moved = true;
    if (strcmp(argument, "back") == 0)
        return out->we_are_source = true;
    return false;
}

static bool parse_arguments(const struct settings *settings, struct migrate_facts *out, struct usher_error *err)
{
    out->source = out->target = (struct migrate_site){.replicas = -1};
    for (size_t i = 0; i < settings->operand_count; i++)
        if (!parse_argument(settings->operands[i], out)) {
            usher_error_set(err, "invalid argument \"%.100s\"; %s", settings->operands[i], MIGRATE_USAGE);
            return usher_error_exit(err, USHER_EXIT_USAGE);
        }
    return true;
}

/* A member that exists only in a dry run's plan has no real ID and no URL. */
static bool names_member(const struct admin_command *admin, struct member_id id)
{
    const struct member *member = member_list_find(&admin->usher.view.list, id);

    return member_id_is_known(id) && (member == NULL || member->peer_urls.count > 0);
}

static void describe(const struct admin_command *admin, const struct migrate_facts *facts,
                     const struct migrate_decision *decision, struct message *out)
{
    const struct migrate_counts counts = migrate_count(facts);
    char member[ADMIN_TEXT_BYTES];

    if (admin->settings->is_dry_run && decision->reason == REASON_ORDER_NO_QUORUM && facts->target.replicas == 0 &&
        !facts->we_are_source)
        message_set(out,
                    "not checked: the old side, which this pod cannot reach (a dry run creates no DNS names). The plan "
                    "assumes %lld healthy members there",
                    (long long)facts->source.replicas);
    else if (admin->settings->is_dry_run && decision->step == MIGRATE_WAIT && decision->reason != REASON_MOVE_JOINING)
        message_set(out, "%s. The rest of the plan assumes that this is resolved", reason_sentence(decision->reason));
    else if (decision->reason == REASON_ORDER_NO_QUORUM) /* its usual message says that nothing was changed */
        message_set(out, "the cluster has no quorum, or it cannot be reached");
    else if (decision->step == MIGRATE_REFUSE || decision->reason == REASON_MOVE_SOURCE_AWAY ||
             decision->reason == REASON_MOVE_NOT_HEALTHY)
        message_set_reason(out, decision->reason);
    else if (names_member(admin, decision->member))
        message_set(out, "%s: %s", reason_sentence(decision->reason),
                    admin_describe_member(admin, decision->member, member));
    else if (decision->reason == REASON_MOVE_JOINING)
        message_set(out, "the new side has %zu of %lld voters; learners catching up: %zu", counts.target_voters,
                    (long long)facts->target.full_size, counts.target_learners);
    else
        message_set(out, "%s", reason_sentence(decision->reason));
}

/* The reasons' messages call the site that is being left "old". In a rollback, the user knows that site as "new". */
static void swap_site_names(char *text)
{
    for (char *side = strstr(text, " side"); side != NULL; side = strstr(side + 1, " side"))
        if (side - text >= 3 && (strncmp(side - 3, "old", 3) == 0 || strncmp(side - 3, "new", 3) == 0))
            memcpy(side - 3, side[-3] == 'o' ? "new" : "old", 3);
}

/* All three are null unless a linearizable read succeeded. */
static json_t *quorum_json(const struct admin_command *admin)
{
    const struct member_list *list = &admin->usher.view.list;
    json_int_t voters = (json_int_t)member_list_voter_count(list), needed = (json_int_t)quorum_size((size_t)voters),
               healthy = (json_int_t)quorum_healthy_voters(list, &admin->facts.health, (struct member_id){0});

    if (admin->usher.view.live != LIVE_REACHABLE)
        return json_pack("{s:n, s:n, s:n}", "voters", "healthy_voters", "fault_tolerance");
    return json_pack("{s:I, s:I, s:I}", "voters", voters, "healthy_voters", healthy, "fault_tolerance",
                     healthy > needed ? healthy - needed : 0);
}

static void print_json(const struct admin_command *admin, const struct migrate_decision *decision, const char *member,
                       const char *text)
{
    json_t *step = json_pack("{s:s, s:I, s:s?, s:s, s:o}", "step", migrate_step_name(decision->step), "number",
                             (json_int_t)decision->number, "member", member[0] != '-' ? member : NULL, "reason",
                             reason_name(decision->reason), "message", foreign_text(text));

    if (json_object_update_new(step, quorum_json(admin)) == 0)
        admin_print_json(admin, step);
    else
        json_decref(step);
}

static void print(const struct admin_command *admin, const struct migrate_facts *facts,
                  const struct migrate_decision *decision)
{
    char text[2 * ADMIN_TEXT_BYTES], member[ID_TEXT_BYTES] = "-";
    struct message message;

    describe(admin, facts, decision, &message);
    message_copy_line(&message, text, sizeof text);
    if (names_member(admin, decision->member))
        id_to_hex(decision->member.value, member);
    /* Plugins that read the text do this themselves. */
    if (admin_wants_json(admin) && facts->we_are_source)
        swap_site_names(text);
    if (admin_wants_json(admin))
        print_json(admin, decision, member, text);
    else
        admin_print(admin, "%s %lld %s %s %s", migrate_step_name(decision->step), (long long)decision->number, member,
                    reason_name(decision->reason), text);
}

/* A missing response does not prove that a member is dead: only this pod may be unable to reach it. */
static void find_dead(const struct admin_command *admin, struct migrate_facts *facts)
{
    const struct member_list *list = &admin->usher.view.list;
    bool is_unresponsive[MEMBERS_MAX] = {false}, is_dead[MEMBERS_MAX] = {false};

    facts->dead_count = 0;
    for (size_t i = 0; i < list->count; i++)
        is_unresponsive[i] = !admin->facts.health.is_healthy[i] && migrate_is_source(facts, list->members[i].id);
    admin_find_dead(admin, is_unresponsive, is_dead);
    for (size_t i = 0; i < list->count; i++)
        if (is_dead[i])
            facts->dead[facts->dead_count++] = list->members[i].id;
}

/* Each step runs in a new process. If one gave up on a slow login, the next would have to start that login again.
 * The wait is limited because installed plugins kill a step after 30 s. */
static void poll_logged_in(struct admin_command *admin)
{
    const struct deadline by = deadline_in_ms(LOGIN_WAIT_MS);

    admin_poll(admin);
    for (int i = 0; i < LOGIN_POLLS_MAX && admin->usher.view.access == REASON_ACCESS_LOGIN && !deadline_is_over(by);
         i++) {
        if (admin_sleep(admin, LOGIN_POLL_MS, deadline_never()))
            return;
        admin_poll(admin);
    }
}

static enum usher_exit print_next(struct admin_command *admin, struct usher_error *err)
{
    struct migrate_facts facts = {.observed = &admin->facts,
                                  .record = &admin->usher.record,
                                  .expected_cluster = admin->settings->source_cluster,
                                  .we_only_join = admin->settings->join.bootstrap == BOOTSTRAP_NEVER};
    struct migrate_decision decision;
    enum reason previous = REASON_UNKNOWN;
    bool reports_network = admin->settings->operand_count == 1 && strcmp(admin->settings->operands[0], "network") == 0;

    if (!reports_network && !parse_arguments(admin->settings, &facts, err))
        return err->exit;
    observe_record(&admin->usher);
    poll_logged_in(admin);
    if (reports_network) {
        (void)admin_print_connectivity(admin);
        return USHER_EXIT_DONE;
    }
    decision = migrate_decide(&facts);
    if (decision.reason == REASON_MOVE_LEAVING || decision.reason == REASON_MOVE_NOT_HEALTHY)
        find_dead(admin, &facts);
    for (int i = 0; i < PLAN_STEPS_MAX; i++) {
        decision = migrate_decide(&facts);
        if (decision.step == MIGRATE_WAIT && decision.reason == previous) /* the plan cannot get past this wait */
            break;
        previous = decision.reason;
        print(admin, &facts, &decision);
        if (!admin->settings->is_dry_run || !migrate_simulate(admin, &facts, &decision))
            break;
    }
    return USHER_EXIT_DONE;
}

/* Simulates a migration for --dry-run: each step is applied to a copy of the observed state, as if it had succeeded. */
enum { NEW_IDS = 0x7f000000 };

/* Removes the last members of the site that is being left, until `number` remain. */
static void simulate_leave(struct admin_command *admin, const struct migrate_facts *facts, size_t number)
{
    const struct member_list *list = &admin->usher.view.list;

    for (size_t i = list->count; i-- > 0 && migrate_count(facts).source > number;)
        if (migrate_is_source(facts, list->members[i].id))
            admin_simulate_removal(admin, list->members[i].id);
}

/* Marks members of the site that is being left as dead, as if their pods were deleted, until the wait ends. */
static void simulate_dead_members(struct admin_command *admin, struct migrate_facts *facts)
{
    const struct member_list *list = &admin->usher.view.list;

    facts->kept_pods = NULL;
    for (size_t i = list->count; i-- > 0 && migrate_decide(facts).step == MIGRATE_WAIT;)
        if (migrate_is_source(facts, list->members[i].id)) {
            admin->facts.health.is_healthy[i] = false;
            facts->dead[facts->dead_count++] = list->members[i].id;
        }
}

/* Adds a healthy voter that exists only in the plan. */
static bool add_voter(struct admin_command *admin, bool is_in_our_record)
{
    struct cluster_view *view = &admin->usher.view;
    struct set_record *record = &admin->usher.record;
    const struct member_id id = {NEW_IDS + view->list.count};

    if (view->list.count >= MEMBERS_MAX || view->endpoint_count >= ENDPOINTS_MAX || record->slot_count >= SLOTS_MAX)
        return false;
    view->endpoints[view->endpoint_count++] = (struct endpoint_view){.state = ENDPOINT_SERVING,
                                                                     .cluster = view->cluster,
                                                                     .member = id,
                                                                     .leader = admin->facts.leader,
                                                                     .raft_index = UINT64_MAX / 2,
                                                                     .raft_applied_index = UINT64_MAX / 2};
    admin->facts.health.is_healthy[view->list.count] = true;
    view->list.members[view->list.count++] = (struct member){.id = id};
    if (is_in_our_record)
        record->slots[record->slot_count++].id = id;
    return true;
}

/* Adds a voter to the site that stays, by promoting a learner or adding a member. */
static bool simulate_join(struct admin_command *admin, const struct migrate_facts *facts)
{
    struct member_list *list = &admin->usher.view.list;

    for (size_t i = 0; i < list->count; i++)
        if (list->members[i].is_learner && !migrate_is_source(facts, list->members[i].id)) {
            list->members[i].is_learner = false;
            admin->facts.health.is_healthy[i] = true;
            return true;
        }
    return add_voter(admin, !facts->we_are_source);
}

/* Replaces the observation by one healthy voter per replica of both StatefulSets, so that the plan gets past a wait. */
static bool assume_healthy_cluster(struct admin_command *admin, struct migrate_facts *facts)
{
    struct cluster_view *view = &admin->usher.view;
    bool target_leads =
        member_list_find(&view->list, admin->facts.leader) != NULL && !migrate_is_source(facts, admin->facts.leader);

    view->live = LIVE_REACHABLE;
    view->access = REASON_UNKNOWN;
    view->cluster = admin->facts.cluster = facts->expected_cluster = (struct cluster_id){NEW_IDS};
    view->list.count = view->endpoint_count = admin->usher.record.slot_count = facts->dead_count = 0;
    admin->usher.record.state = RECORD_CLUSTER;
    admin->facts.leader.value =
        NEW_IDS + (uint64_t)(target_leads && facts->target.replicas > 0 ? facts->source.replicas : 0);
    for (int64_t i = 0; i < facts->source.replicas + facts->target.replicas; i++)
        if (!add_voter(admin, (i < facts->source.replicas) == facts->we_are_source))
            return false;
    return view->list.count > 0;
}

static bool simulate_all_joins(struct admin_command *admin, const struct migrate_facts *facts)
{
    while (migrate_count(facts).target_voters < (size_t)facts->target.replicas)
        if (!simulate_join(admin, facts))
            return false;
    return true;
}

bool migrate_simulate(struct admin_command *admin, struct migrate_facts *facts, const struct migrate_decision *decision)
{
    switch (decision->step) {
    case MIGRATE_PREPARE: return facts->is_prepared = true;
    case MIGRATE_SCALE_TARGET: facts->target.replicas = decision->number; return simulate_all_joins(admin, facts);
    case MIGRATE_WAIT:
        return decision->reason == REASON_MOVE_JOINING ? simulate_all_joins(admin, facts)
                                                       : assume_healthy_cluster(admin, facts);
    case MIGRATE_TRANSFER_LEADER: admin_simulate_leader(admin, decision->member); return true;
    case MIGRATE_CLIENTS: return facts->clients_have_moved = true;
    case MIGRATE_REMOVE_MEMBER: admin_simulate_removal(admin, decision->member); return true;
    case MIGRATE_SCALE_SOURCE:
        facts->source.replicas = decision->number;
        if (facts->source.has_agent)
            simulate_leave(admin, facts, (size_t)decision->number);
        else
            simulate_dead_members(admin, facts);
        return true;
    case MIGRATE_DONE:
    case MIGRATE_REFUSE:
    case MIGRATE_UNKNOWN: break;
    }
    return false;
}

const struct admin_ops admin_migrate_ops = {.run = print_next};
