/* `etcd-usher migrate`: prints the next step, or all with --dry-run, for the kubectl plugin. It changes nothing. */
#include "usher/operate/migrate.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "usher/core/sidecar/quorum.h"
#include "usher/join/observe.h"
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
    for (size_t i = 0; i < settings->word_count; i++)
        if (!parse_argument(settings->words[i], out)) {
            usher_error_set(err, "invalid argument \"%.100s\"; %s", settings->words[i], MIGRATE_USAGE);
            err->exit = USHER_EXIT_USAGE;
            return false;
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
               healthy = 0;

    if (admin->usher.view.live != LIVE_REACHABLE)
        return json_pack("{s:n, s:n, s:n}", "voters", "healthy_voters", "fault_tolerance");
    for (size_t i = 0; i < list->count; i++)
        healthy += !list->members[i].is_learner && admin->facts.health.is_healthy[i] ? 1 : 0;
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

/* Each step runs in a new process. If one gave up on a slow login, the next would have to start that login again. */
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

enum usher_exit migrate_next(struct admin_command *admin, struct usher_error *err)
{
    struct migrate_facts facts = {.observed = &admin->facts, .record = &admin->usher.record};
    struct migrate_decision decision;
    enum reason previous = REASON_UNKNOWN;
    bool reports_network = admin->settings->word_count == 1 && strcmp(admin->settings->words[0], "network") == 0;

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
