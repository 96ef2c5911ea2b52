#include "usher/operate/admin.h"

#include <stdio.h>
#include <string.h>

#include "usher/join/apply.h"
#include "usher/join/observe.h"
#include "usher/util/bounded_text.h"
#include "usher/util/log.h"
#include "usher/util/text_parts.h"

enum { ORDER_LOOK_MS = 5000, MEMBERS_LOOK_MS = 2000, MOVE_MS = 10 * 1000, AGAIN_MS = 500 };

void order_init(struct order *order, const struct settings *settings, const struct world *world,
                const struct record_store *store_or_null)
{
    order->settings = settings;
    order->world = world;
    usher_init(&order->usher, settings, world, store_or_null);
}

/* --- Polling --- */
/* Adds the configured endpoints and the local member's client URLs. The local endpoint is used only if there are
 * none. */
static void add_given(const struct order *order, struct look_request *request)
{
    const struct settings *settings = order->settings;

    observe_add_known_addresses(&order->usher, request);
    for (size_t i = 0; i < settings->client_urls.count; i++)
        observe_add_address(request, settings->client_urls.url[i], false);
    if (request->address_count == 0)
        observe_add_address(request, settings->local_endpoint, false);
}

static void remember_members(struct order *order)
{
    const struct member_list *list = &order->usher.view.list;

    if (order->usher.view.live != LIVE_REACHABLE)
        return;
    order->known_count = 0;
    for (size_t i = 0; i < list->count; i++)
        for (size_t k = 0; k < list->members[i].client_urls.count && order->known_count < ENDPOINTS_MAX; k++)
            memcpy(order->known[order->known_count++], list->members[i].client_urls.url[k], URL_BYTES);
}

static void look_at(struct order *order, const struct look_request *request, int64_t limit_ms)
{
    struct cluster_view *view = &order->usher.view;
    struct usher_error err = {0};

    if (!order->world->look(order->world->self, request, deadline_in_ms(limit_ms), view, &err)) {
        view->live = LIVE_UNKNOWN;
        view->endpoint_count = view->list.count = 0;
        log_warn("cannot read the cluster state: %s", err.text);
    }
}

static struct member_id own_member(const struct order *order)
{
    const struct member_list *list = &order->usher.view.list;

    for (size_t i = 0; i < list->count; i++)
        if (url_list_overlaps(&list->members[i].client_urls, &order->settings->client_urls))
            return list->members[i].id;
    return (struct member_id){0};
}

/* Marks the endpoints that the last poll already waited for in vain. This applies to one poll only, so a member that
 * the command is waiting for gets the full timeout again. */
static void note_silent(struct order *order, struct look_request *request)
{
    const struct cluster_view *last = &order->usher.view;

    for (size_t i = 0; i < request->address_count && order->hurries; i++)
        for (size_t k = 0; k < last->endpoint_count; k++)
            if (url_equals(last->endpoints[k].address, request->addresses[i].text))
                request->addresses[i].was_silent = !member_id_is_known(last->endpoints[k].member);
    order->hurries = false;
}

void order_look(struct order *order)
{
    struct cluster_view *view = &order->usher.view;
    struct look_request first = {.first_barrier_is_enough = true, .includes_own = true, .wanted = order->facts.cluster};
    struct look_request all = {.includes_own = true};
    const struct endpoint_view *leader;

    if (order->known_count == 0) {
        add_given(order, &first);
        look_at(order, &first, ORDER_LOOK_MS);
        remember_members(order);
    }
    all.wanted = cluster_id_is_known(order->facts.cluster) ? order->facts.cluster : view->cluster;
    add_given(order, &all); /* the member list's URLs may be unreachable from here */
    for (size_t i = 0; i < order->known_count; i++)
        observe_add_address(&all, order->known[i], false);
    if (all.address_count > 0) {
        add_given(order, &all); /* an advertised URL may be unusable: old machines advertise localhost */
        note_silent(order, &all);
        look_at(order, &all, MEMBERS_LOOK_MS);
    }
    remember_members(order);
    leave_believe_voters(view, (struct member_id){0});
    leader = cluster_view_leader(view);
    order->facts.view = view;
    order->facts.record = &order->usher.record;
    order->facts.peer_urls = &order->settings->join.peer_urls;
    quorum_health_from_view(view, &order->facts.health);
    observe_heard(&order->usher, &order->facts.health);
    if (view->live == LIVE_REACHABLE) {
        order->facts.cluster = view->cluster;
        order->facts.ours = own_member(order);
    }
    order->facts.leader = leader != NULL ? leader->member : (struct member_id){0};
    order->facts.preference_count = order->settings->leader_preference_count;
    memcpy(order->facts.preferences, order->settings->leader_preferences, sizeof order->facts.preferences);
}

/* --- Resolving member arguments --- */
static void list_members(const struct order *order, const char *word, struct bounded_text *out)
{
    const struct member_list *list = &order->usher.view.list;
    const char *before = "";

    for (size_t i = 0; i < list->count; i++) {
        char text[ORDER_TEXT_BYTES];
        if (word != NULL && !order_word_fits(&list->members[i], word))
            continue;
        (void)bounded_text_printf(out, "%s%s", before, order_describe(order, list->members[i].id, text));
        before = ", ";
    }
}

/* An ID is accepted even if no member has it (any longer); the decision handles that case. */
bool order_find_whom(struct order *order, const char *word, struct usher_error *err)
{
    struct member_id id = {0};
    size_t count = order_find_member(&order->usher.view.list, word, &id);
    struct bounded_text text;

    if (count == 1 || (count == 0 && strlen(word) >= ID_TEXT_BYTES - 3 && id_from_hex(word, &id.value))) {
        order->whom[order->whom_count++] = id;
        return true;
    }
    bounded_text_init(&text, ERROR_TEXT_BYTES / 2);
    list_members(order, count == 0 ? NULL : word, &text);
    if (count == 0)
        usher_error_set(err, "this cluster has no member \"%.100s\"%s. Its members are: %s", word,
                        strchr(word, ',') != NULL ? " (separate several members with spaces)" : "",
                        bounded_text_c(&text));
    else
        usher_error_set(err, "%zu members match \"%.100s\": specify one by its ID or host. They are: %s", count, word,
                        bounded_text_c(&text));
    bounded_text_done(&text);
    err->exit = USHER_EXIT_USAGE;
    return false;
}

/* Resolves and checks the arguments once, as soon as there is a member list. */
static bool find_members(struct order *order, const struct order_kind *kind, struct usher_error *err)
{
    if (order->was_checked || order->usher.view.live != LIVE_REACHABLE)
        return true;
    while (kind->wants_members && order->whom_count < order->settings->word_count)
        if (!order_find_whom(order, order->settings->words[order->whom_count], err))
            return false;
    order->was_checked = kind->check == NULL || kind->check(order, err);
    return order->was_checked;
}

/* --- Steps --- */
bool order_took(struct order *order, const struct etcd_answer *answer)
{
    bool was_told = strncmp(order->refusal, answer->message, sizeof order->refusal) == 0;

    if (answer->outcome != CALL_OK && !was_told)
        order_say(order, "  retrying: %s", answer->message);
    snprintf(order->refusal, sizeof order->refusal, "%s", answer->outcome == CALL_OK ? "" : answer->message);
    return answer->outcome == CALL_OK;
}

bool order_remove(struct order *order, struct member_id id)
{
    const struct world *world = order->world;
    const char *address = usher_some_voter(&order->usher, id);
    struct etcd_answer answer = {0};

    if (address == NULL)
        return false;
    world->remove(world->self, address, id, deadline_in_ms(WRITE_CALL_MS), &answer);
    /* Not found: an earlier call succeeded, but its response was lost. */
    return answer.refusal == REFUSAL_MEMBER_NOT_FOUND || order_took(order, &answer);
}

static bool move_leader(struct order *order, const struct order_decision *decision)
{
    const char *address = usher_address_of(&order->usher, order->facts.leader);
    struct etcd_answer answer = {0};

    if (address == NULL)
        return false;
    order->world->move_leader(order->world->self, address, decision->target, deadline_in_ms(MOVE_MS), &answer);
    return order_took(order, &answer);
}

void order_pretend_leader(struct order *order, struct member_id to)
{
    struct cluster_view *view = &order->usher.view;

    for (size_t i = 0; i < view->endpoint_count; i++)
        view->endpoints[i].leader = to;
    order->facts.leader = to;
}

void order_pretend_gone(struct order *order, struct member_id id)
{
    struct member_list *list = &order->usher.view.list;
    bool *is_healthy = order->facts.health.is_healthy;
    const struct member *member = member_list_find(list, id);
    size_t at, behind;

    if (member == NULL)
        return;
    at = (size_t)(member - list->members);
    behind = --list->count - at;
    memmove(&list->members[at], &list->members[at + 1], behind * sizeof list->members[0]);
    memmove(&is_healthy[at], &is_healthy[at + 1], behind * sizeof is_healthy[0]);
}

static bool take_step(struct order *order, const struct order_kind *kind, const struct order_decision *decision)
{
    char from[ORDER_TEXT_BYTES], to[ORDER_TEXT_BYTES];
    bool is_dry = order->settings->is_dry_run;

    if (decision->action != ORDER_MOVE_LEADER)
        return kind->take != NULL && kind->take(order, decision);
    if (!order->is_again)
        order_say(order, "%s leadership from %s to %s", is_dry ? "would transfer" : "transferring",
                  order_describe(order, order->facts.leader, from), order_describe(order, decision->target, to));
    if (!is_dry)
        return move_leader(order, decision);
    order_pretend_leader(order, decision->target);
    return true;
}

static bool is_step(enum order_action action) { return action > ORDER_REFUSE; }

static enum usher_exit end(const struct order *order, const struct order_decision *decision, enum usher_exit exit,
                           struct usher_error *err)
{
    char whom[ORDER_TEXT_BYTES], silence[ORDER_TEXT_BYTES];

    order_describe_silence(order, silence);
    usher_error_set(err, "%s%s%s" TEXT_NEXT "%s", reason_sentence(decision->reason),
                    silence[0] != '\0' ? TEXT_SEEN : "", silence,
                    cluster_view_remedy(&order->usher.view, decision->reason));
    if (member_id_is_known(decision->target))
        usher_error_wrap(err, "%s", order_describe(order, decision->target, whom));
    return err->exit = exit;
}

/* Ends the command after a timeout or an interrupt. */
static enum usher_exit give_up(const struct order *order, const struct order_decision *decision,
                               struct usher_error *err)
{
    if (!is_step(decision->action))
        return end(order, decision, USHER_EXIT_TIMEOUT, err);
    usher_error_set(
        err, "the command did not finish. Its next step was \"%s\"%s%s. Next: run the same command again to resume",
        reason_sentence(decision->reason), order->refusal[0] != '\0' ? ", which failed: " : "", order->refusal);
    return err->exit = USHER_EXIT_TIMEOUT;
}

static void say_waiting(const struct order *order, const struct order_decision *decision)
{
    const struct member_list *list = &order->usher.view.list;
    char text[ORDER_TEXT_BYTES];

    if (member_id_is_known(decision->target)) {
        order_say(order, "waiting for %s: %s", order_describe(order, decision->target, text),
                  reason_sentence(decision->reason));
        return;
    }
    order_say(order, "waiting: %s", reason_sentence(decision->reason));
    order_describe_silence(order, text);
    if (text[0] != '\0')
        order_say(order, "  %s", text);
    for (size_t i = 0; i < list->count && order->usher.view.live == LIVE_REACHABLE; i++)
        if (!order->facts.health.is_healthy[i])
            order_say(order, "  %s does not respond", order_describe(order, list->members[i].id, text));
}

static void wait_a_moment(struct order *order, const struct order_decision *decision, enum reason *said,
                          struct deadline by)
{
    const struct world *world = order->world;

    if (!is_step(decision->action) && decision->reason != *said)
        say_waiting(order, decision);
    *said = decision->reason;
    order_linger(order, decision->reason);
    (void)world->wait(world->self, deadline_earlier(by, deadline_in_ms(AGAIN_MS)));
}

static void say_done(const struct order *order, const char *prefix, enum reason reason, bool has_pretended)
{
    const char *remedy = reason_remedy(reason);
    bool is_all = strcmp(remedy, "nothing") == 0;

    order_say(order, "%s%s%s%s%s", has_pretended ? "expected result: " : "", prefix != NULL ? prefix : "",
              reason_sentence(reason), is_all ? "" : ". Next: ", is_all ? "" : remedy);
}

static void poll_members(struct order *order, const struct order_kind *kind)
{
    order_look(order);
    if (kind->observe != NULL)
        kind->observe(order);
}

enum usher_exit order_run(struct order *order, const struct order_kind *kind, struct usher_error *err)
{
    const struct settings *settings = order->settings;
    int64_t patience_ms = settings->timeout_ms > 0 ? settings->timeout_ms : ORDER_PATIENCE_MS;
    struct deadline by = deadline_in_ms(patience_ms);
    struct order_decision decision = {0}, last;
    enum reason said = REASON_UNKNOWN;
    bool has_pretended = false;

    if (kind->run != NULL)
        return kind->run(order, err);
    order->ends_by = settings->timeout_ms > 0 ? by : deadline_never();
    poll_members(order, kind);
    for (;;) {
        if (!find_members(order, kind, err))
            return err->exit;
        last = decision;
        order->decision = decision = kind->decide(order);
        if (decision.action == ORDER_DONE) {
            say_done(order, kind->done_prefix, decision.reason, has_pretended);
            return USHER_EXIT_DONE;
        }
        if (decision.action == ORDER_REFUSE)
            return end(order, &decision, USHER_EXIT_REFUSED, err);
        /* A dry run cannot wait after a simulated step, because a new poll would undo that step. */
        if (deadline_left_ms(by) == 0 || order->world->is_stopping(order->world->self) ||
            (has_pretended && !is_step(decision.action)))
            return give_up(order, &decision, err);
        order->is_again = decision.action == last.action && decision.target.value == last.target.value;
        if (is_step(decision.action) && take_step(order, kind, &decision)) {
            if (settings->timeout_ms == 0 && decision.action != ORDER_LOCK) /* a lock is no progress */
                by = deadline_in_ms(patience_ms);
            has_pretended = settings->is_dry_run;
            if (has_pretended)
                continue;
            order->hurries = true;
            order->waits_for = REASON_UNKNOWN;
        } else {
            /* Some refusals are transient, as for a voter that has been away for less than 5 s. */
            wait_a_moment(order, &decision, &said, by);
        }
        poll_members(order, kind);
    }
}
