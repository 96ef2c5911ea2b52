#include "usher/operate/admin.h"

#include <stdio.h>
#include <string.h>

#include "usher/join/apply.h"
#include "usher/join/observe.h"
#include "usher/util/bounded_text.h"
#include "usher/util/log.h"
#include "usher/util/text_parts.h"

enum { FIRST_POLL_MS = 5000, MEMBERS_POLL_MS = 2000, TRANSFER_MS = 10 * 1000, RETRY_MS = 500 };

void admin_init(struct admin_command *admin, const struct settings *settings, const struct world *world,
                const struct record_store *store_or_null)
{
    admin->settings = settings;
    admin->world = world;
    usher_init(&admin->usher, settings, world, store_or_null);
}

/* --- Polling --- */
/* Adds the configured endpoints and the local member's client URLs. The local endpoint is used only if there are
 * none. */
static void add_configured_endpoints(const struct admin_command *admin, struct poll_request *request)
{
    const struct settings *settings = admin->settings;

    observe_add_known_addresses(&admin->usher, request);
    for (size_t i = 0; i < settings->client_urls.count; i++)
        observe_add_address(request, settings->client_urls.url[i], false);
    if (request->address_count == 0)
        observe_add_address(request, settings->local_endpoint, false);
}

static void remember_members(struct admin_command *admin)
{
    const struct member_list *list = &admin->usher.view.list;

    if (admin->usher.view.live != LIVE_REACHABLE)
        return;
    admin->known_count = 0;
    for (size_t i = 0; i < list->count; i++)
        for (size_t k = 0; k < list->members[i].client_urls.count && admin->known_count < ENDPOINTS_MAX; k++)
            memcpy(admin->known[admin->known_count++], list->members[i].client_urls.url[k], URL_BYTES);
}

static void poll_endpoints(struct admin_command *admin, const struct poll_request *request, int64_t limit_ms)
{
    struct cluster_view *view = &admin->usher.view;
    struct usher_error err = {0};

    if (!admin->world->etcd.poll(admin->world->self, request, deadline_in_ms(limit_ms), view, &err)) {
        view->live = LIVE_UNKNOWN;
        view->endpoint_count = view->list.count = 0;
        log_warn("cannot read the cluster state: %s", err.text);
    }
}

static struct member_id own_member(const struct admin_command *admin)
{
    const struct member_list *list = &admin->usher.view.list;

    for (size_t i = 0; i < list->count; i++)
        if (url_list_overlaps(&list->members[i].client_urls, &admin->settings->client_urls))
            return list->members[i].id;
    return (struct member_id){0};
}

/* Marks the endpoints that the last poll already waited for in vain. This applies to one poll only, so a member that
 * the command is waiting for gets the full timeout again. */
static void mark_unresponsive(struct admin_command *admin, struct poll_request *request)
{
    const struct cluster_view *last = &admin->usher.view;

    for (size_t i = 0; i < request->address_count && admin->skips_unresponsive; i++)
        for (size_t k = 0; k < last->endpoint_count; k++)
            if (url_equals(last->endpoints[k].address, request->addresses[i].text))
                request->addresses[i].was_unresponsive = !member_id_is_known(last->endpoints[k].member);
    admin->skips_unresponsive = false;
}

void admin_poll(struct admin_command *admin)
{
    struct cluster_view *view = &admin->usher.view;
    struct poll_request first = {
        .first_linearizable_read_is_enough = true, .includes_own = true, .wanted = admin->facts.cluster};
    struct poll_request all = {.includes_own = true};
    const struct endpoint_view *leader;

    if (admin->known_count == 0) {
        add_configured_endpoints(admin, &first);
        poll_endpoints(admin, &first, FIRST_POLL_MS);
        remember_members(admin);
    }
    all.wanted = cluster_id_is_known(admin->facts.cluster) ? admin->facts.cluster : view->cluster;
    /* The member list's URLs may be unreachable from here, or unusable: old machines advertise localhost. */
    add_configured_endpoints(admin, &all);
    for (size_t i = 0; i < admin->known_count; i++)
        observe_add_address(&all, admin->known[i], false);
    if (all.address_count > 0) {
        mark_unresponsive(admin, &all);
        poll_endpoints(admin, &all, MEMBERS_POLL_MS);
    }
    remember_members(admin);
    cluster_correct_learner_flags(view, (struct member_id){0});
    leader = cluster_view_leader(view);
    admin->facts.view = view;
    admin->facts.record = &admin->usher.record;
    admin->facts.peer_urls = &admin->settings->join.peer_urls;
    quorum_health_from_view(view, &admin->facts.health);
    observe_peer_traffic(&admin->usher, &admin->facts.health);
    if (view->live == LIVE_REACHABLE) {
        admin->facts.cluster = view->cluster;
        admin->facts.ours = own_member(admin);
    }
    admin->facts.leader = leader != NULL ? leader->member : (struct member_id){0};
    admin->facts.preference_count = admin->settings->leader_preference_count;
    memcpy(admin->facts.preferences, admin->settings->leader_preferences, sizeof admin->facts.preferences);
}

/* --- Resolving member arguments --- */
static void list_members(const struct admin_command *admin, const char *argument, struct bounded_text *out)
{
    const struct member_list *list = &admin->usher.view.list;
    const char *before = "";

    for (size_t i = 0; i < list->count; i++) {
        char text[ADMIN_TEXT_BYTES];
        if (argument != NULL && !admin_member_matches(&list->members[i], argument))
            continue;
        (void)bounded_text_printf(out, "%s%s", before, admin_describe_member(admin, list->members[i].id, text));
        before = ", ";
    }
}

/* An ID is accepted even if no member has it (any longer); the decision handles that case. */
bool admin_resolve_member(struct admin_command *admin, const char *argument, struct usher_error *err)
{
    struct member_id id = {0};
    size_t count = admin_find_member(&admin->usher.view.list, argument, &id);
    struct bounded_text text;

    if (count == 1 || (count == 0 && strlen(argument) >= ID_TEXT_BYTES - 3 && id_from_hex(argument, &id.value))) {
        admin->whom[admin->whom_count++] = id;
        return true;
    }
    bounded_text_init(&text, ERROR_TEXT_BYTES / 2);
    list_members(admin, count == 0 ? NULL : argument, &text);
    if (count == 0)
        usher_error_set(err, "this cluster has no member \"%.100s\"%s. Its members are: %s", argument,
                        strchr(argument, ',') != NULL ? " (separate several members with spaces)" : "",
                        bounded_text_c(&text));
    else
        usher_error_set(err, "%zu members match \"%.100s\": specify one by its ID or host. They are: %s", count,
                        argument, bounded_text_c(&text));
    bounded_text_done(&text);
    err->exit = USHER_EXIT_USAGE;
    return false;
}

/* Resolves and checks the arguments once, as soon as there is a member list. */
static bool find_members(struct admin_command *admin, const struct admin_ops *kind, struct usher_error *err)
{
    if (admin->was_checked || admin->usher.view.live != LIVE_REACHABLE)
        return true;
    while (kind->resolves_members && admin->whom_count < admin->settings->word_count)
        if (!admin_resolve_member(admin, admin->settings->words[admin->whom_count], err))
            return false;
    admin->was_checked = kind->check == NULL || kind->check(admin, err);
    return admin->was_checked;
}

/* --- Steps --- */
bool admin_step_succeeded(struct admin_command *admin, const struct etcd_answer *answer)
{
    bool was_reported = strncmp(admin->refusal, answer->message, sizeof admin->refusal) == 0;

    if (answer->outcome != CALL_OK && !was_reported)
        admin_print(admin, "  retrying: %s", answer->message);
    snprintf(admin->refusal, sizeof admin->refusal, "%s", answer->outcome == CALL_OK ? "" : answer->message);
    return answer->outcome == CALL_OK;
}

bool admin_remove_member(struct admin_command *admin, struct member_id id)
{
    const struct world *world = admin->world;
    const char *address = usher_some_voter(&admin->usher, id);
    struct etcd_answer answer = {0};

    if (address == NULL)
        return false;
    world->etcd.remove(world->self, address, id, deadline_in_ms(WRITE_CALL_MS), &answer);
    /* Not found: an earlier call succeeded, but its response was lost. */
    return answer.refusal == REFUSAL_MEMBER_NOT_FOUND || admin_step_succeeded(admin, &answer);
}

static bool transfer_leader(struct admin_command *admin, const struct admin_decision *decision)
{
    const char *address = usher_address_of(&admin->usher, admin->facts.leader);
    struct etcd_answer answer = {0};

    if (address == NULL)
        return false;
    admin->world->etcd.move_leader(admin->world->self, address, decision->target, deadline_in_ms(TRANSFER_MS), &answer);
    return admin_step_succeeded(admin, &answer);
}

void admin_simulate_leader(struct admin_command *admin, struct member_id to)
{
    struct cluster_view *view = &admin->usher.view;

    for (size_t i = 0; i < view->endpoint_count; i++)
        view->endpoints[i].leader = to;
    admin->facts.leader = to;
}

void admin_simulate_removal(struct admin_command *admin, struct member_id id)
{
    struct member_list *list = &admin->usher.view.list;
    bool *is_healthy = admin->facts.health.is_healthy;
    const struct member *member = member_list_find(list, id);
    size_t at, following;

    if (member == NULL)
        return;
    at = (size_t)(member - list->members);
    following = --list->count - at;
    memmove(&list->members[at], &list->members[at + 1], following * sizeof list->members[0]);
    memmove(&is_healthy[at], &is_healthy[at + 1], following * sizeof is_healthy[0]);
}

static bool take_step(struct admin_command *admin, const struct admin_ops *kind, const struct admin_decision *decision)
{
    char from[ADMIN_TEXT_BYTES], to[ADMIN_TEXT_BYTES];
    bool is_dry = admin->settings->is_dry_run;

    if (decision->action != ADMIN_MOVE_LEADER)
        return kind->take != NULL && kind->take(admin, decision);
    if (!admin->is_retry)
        admin_print(admin, "%s leadership from %s to %s", is_dry ? "would transfer" : "transferring",
                    admin_describe_member(admin, admin->facts.leader, from),
                    admin_describe_member(admin, decision->target, to));
    if (!is_dry)
        return transfer_leader(admin, decision);
    admin_simulate_leader(admin, decision->target);
    return true;
}

static bool is_step(enum admin_action action) { return action > ADMIN_REFUSE; }

static enum usher_exit fail_with(const struct admin_command *admin, const struct admin_decision *decision,
                                 enum usher_exit exit, struct usher_error *err)
{
    char target[ADMIN_TEXT_BYTES], endpoints[ADMIN_TEXT_BYTES];

    admin_describe_endpoints(admin, endpoints);
    usher_error_set(err, "%s%s%s" TEXT_NEXT "%s", reason_sentence(decision->reason),
                    endpoints[0] != '\0' ? TEXT_SEEN : "", endpoints,
                    cluster_view_remedy(&admin->usher.view, decision->reason));
    if (member_id_is_known(decision->target))
        usher_error_wrap(err, "%s", admin_describe_member(admin, decision->target, target));
    return err->exit = exit;
}

/* Ends the command after a timeout or an interrupt. */
static enum usher_exit give_up(const struct admin_command *admin, const struct admin_decision *decision,
                               struct usher_error *err)
{
    if (!is_step(decision->action))
        return fail_with(admin, decision, USHER_EXIT_TIMEOUT, err);
    usher_error_set(
        err, "the command did not finish. Its next step was \"%s\"%s%s. Next: run the same command again to resume",
        reason_sentence(decision->reason), admin->refusal[0] != '\0' ? ", which failed: " : "", admin->refusal);
    return err->exit = USHER_EXIT_TIMEOUT;
}

static void print_waiting(const struct admin_command *admin, const struct admin_decision *decision)
{
    const struct member_list *list = &admin->usher.view.list;
    char text[ADMIN_TEXT_BYTES];

    if (member_id_is_known(decision->target)) {
        admin_print(admin, "waiting for %s: %s", admin_describe_member(admin, decision->target, text),
                    reason_sentence(decision->reason));
        return;
    }
    admin_print(admin, "waiting: %s", reason_sentence(decision->reason));
    admin_describe_endpoints(admin, text);
    if (text[0] != '\0')
        admin_print(admin, "  %s", text);
    for (size_t i = 0; i < list->count && admin->usher.view.live == LIVE_REACHABLE; i++)
        if (!admin->facts.health.is_healthy[i])
            admin_print(admin, "  %s does not respond", admin_describe_member(admin, list->members[i].id, text));
}

static void wait_to_retry(struct admin_command *admin, const struct admin_decision *decision,
                          enum reason *last_reported, struct deadline by)
{
    const struct world *world = admin->world;

    if (!is_step(decision->action) && decision->reason != *last_reported)
        print_waiting(admin, decision);
    *last_reported = decision->reason;
    admin_note_waiting(admin, decision->reason);
    (void)world->clock.wait(world->self, deadline_earlier(by, deadline_in_ms(RETRY_MS)));
}

static void print_done(const struct admin_command *admin, const char *prefix, enum reason reason, bool has_simulated)
{
    const char *remedy = reason_remedy(reason);
    bool needs_no_action = strcmp(remedy, "nothing") == 0;

    admin_print(admin, "%s%s%s%s%s", has_simulated ? "expected result: " : "", prefix != NULL ? prefix : "",
                reason_sentence(reason), needs_no_action ? "" : ". Next: ", needs_no_action ? "" : remedy);
}

static void poll_members(struct admin_command *admin, const struct admin_ops *kind)
{
    admin_poll(admin);
    if (kind->observe != NULL)
        kind->observe(admin);
}

enum usher_exit admin_run(struct admin_command *admin, const struct admin_ops *kind, struct usher_error *err)
{
    const struct settings *settings = admin->settings;
    int64_t timeout_ms = settings->timeout_ms > 0 ? settings->timeout_ms : ADMIN_PROGRESS_TIMEOUT_MS;
    struct deadline by = deadline_in_ms(timeout_ms);
    struct admin_decision decision = {0}, last;
    enum reason last_reported = REASON_UNKNOWN;
    bool has_simulated = false;

    if (kind->run != NULL)
        return kind->run(admin, err);
    admin->deadline = settings->timeout_ms > 0 ? by : deadline_never();
    poll_members(admin, kind);
    for (;;) {
        if (!find_members(admin, kind, err))
            return err->exit;
        last = decision;
        admin->decision = decision = kind->decide(admin);
        if (decision.action == ADMIN_DONE) {
            print_done(admin, kind->done_prefix, decision.reason, has_simulated);
            return USHER_EXIT_DONE;
        }
        if (decision.action == ADMIN_REFUSE)
            return fail_with(admin, &decision, USHER_EXIT_REFUSED, err);
        /* A dry run cannot wait after a simulated step, because a new poll would undo that step. */
        if (deadline_left_ms(by) == 0 || admin->world->clock.is_stopping(admin->world->self) ||
            (has_simulated && !is_step(decision.action)))
            return give_up(admin, &decision, err);
        admin->is_retry = decision.action == last.action && decision.target.value == last.target.value;
        if (is_step(decision.action) && take_step(admin, kind, &decision)) {
            if (settings->timeout_ms == 0 && decision.action != ADMIN_LOCK) /* a lock is no progress */
                by = deadline_in_ms(timeout_ms);
            has_simulated = settings->is_dry_run;
            if (has_simulated)
                continue;
            admin->skips_unresponsive = true;
            admin->waiting_for = REASON_UNKNOWN;
        } else {
            /* Some refusals are transient, as for a voter that has been away for less than 5 s. */
            wait_to_retry(admin, &decision, &last_reported, by);
        }
        poll_members(admin, kind);
    }
}
