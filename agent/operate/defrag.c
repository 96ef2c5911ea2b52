/* `etcd-usher defrag`: optionally compacts the history, then defragments the members one at a time. */
#include <inttypes.h>
#include <stdio.h>

#include "maintenance_lock.h"
#include "result_line.h"
#include "usher/core/operate/defrag_decision.h"
#include "usher/util/text_parts.h"

/* The timeout allows a slow disk to read, write and sync the data in use. A defragmentation that takes longer may still
 * succeed (SHRINK_OPEN). */
enum {
    SLOW_BYTES_PER_MS = 4 * 1000,
    LEAST_MS = 60 * 1000,
    STATUS_MS = 2000,
    RECOUNT_MS = 5000,
    COUNTED_MS = 200,
    SIZES_BYTES = 64
};

enum { FREE_SPACE_MS = 1000 };

struct run {
    struct maintenance_lock lock;
    int64_t free_bytes[MEMBERS_MAX];  /* by index in the last list; -1 = unknown */
    json_t *defragmented, *unchecked; /* member IDs, for the result line */
};

static void observe(struct order *order)
{
    struct run *run = order->own;

    for (size_t i = 0; i < MEMBERS_MAX; i++)
        run->free_bytes[i] = -1;
    if (order->world->free_space != NULL)
        order->world->free_space(order->world->self, &order->usher.view.list, deadline_in_ms(FREE_SPACE_MS),
                                 run->free_bytes);
}

static struct shrink_facts facts_of(const struct order *order)
{
    const struct run *run = order->own;

    return (struct shrink_facts){.seen = &order->facts,
                                 .drops_history = order->settings->drops_history,
                                 .keep = order->settings->keep_revisions,
                                 .progress = &order->shrink,
                                 .free_bytes = run->free_bytes,
                                 .holds_lock =
                                     order->settings->is_dry_run || maintenance_lock_is_fresh(&run->lock, order)};
}

static struct order_decision decide(const struct order *order)
{
    const struct shrink_facts facts = facts_of(order);
    return shrink_decide(&facts);
}

/* "947 MB, 473 MB in use"; "" where neither is known. */
static const char *sizes_text(int64_t size, int64_t in_use, char out[SIZES_BYTES])
{
    int used = 0;

    out[0] = '\0';
    if (size > 0)
        used = snprintf(out, SIZES_BYTES, "%.1f MB", (double)size / 1e6);
    if (size > 0 && in_use > 0)
        snprintf(out + used, SIZES_BYTES - (size_t)used, ", %.1f MB in use", (double)in_use / 1e6);
    return out;
}

static struct deadline deadline_for(const struct order *order, const struct endpoint_view *endpoint)
{
    return deadline_earlier(order->ends_by, deadline_in_ms(LEAST_MS + endpoint->db_size_bytes / SLOW_BYTES_PER_MS));
}

static void note_done(struct order *order, struct member_id id)
{
    struct shrink_progress *progress = &order->shrink;

    if (progress->done_count < MEMBERS_MAX)
        progress->done[progress->done_count++] = id;
    progress->open = (struct member_id){0};
    progress->tries = 0;
}

static bool leave_alone(struct order *order, const struct order_decision *decision)
{
    char whom[ORDER_TEXT_BYTES];

    if (!member_id_is_known(decision->target)) {
        order->shrink.history_is_settled = true;
        order_say(order, "%s", reason_sentence(decision->reason));
        return true;
    }
    order_say(order, "%s: %s", order_describe(order, decision->target, whom), reason_sentence(decision->reason));
    note_done(order, decision->target);
    return true;
}

/* The size in use after a compaction cannot be predicted. */
static void pretend_compaction(struct order *order)
{
    for (size_t i = 0; i < order->usher.view.endpoint_count; i++)
        order->usher.view.endpoints[i].db_in_use_bytes = 0;
}

/* Calls every voter, so that the space is freed inside each one's database file (world.h). The first call replicates
 * the compaction to the others. */
static bool compact(struct order *order)
{
    const struct cluster_view *view = &order->usher.view;
    const struct shrink_facts facts = facts_of(order);
    uint64_t revision = shrink_compacts_to(&facts);

    if (!order->is_again)
        order_say(order, "%s the key history up to revision %" PRIu64,
                  order->settings->is_dry_run ? "would compact" : "compacting", revision);
    if (order->settings->is_dry_run)
        pretend_compaction(order);
    for (size_t i = 0; i < view->endpoint_count && !order->settings->is_dry_run; i++) {
        const struct endpoint_view *endpoint = &view->endpoints[i];
        struct etcd_answer answer = {0};
        if (endpoint->state != ENDPOINT_SERVING || !cluster_id_equals(endpoint->cluster, view->cluster))
            continue;
        order->world->compact(order->world->self, endpoint->address, revision, deadline_for(order, endpoint), &answer);
        if (answer.outcome == CALL_REFUSED && answer.refusal == REFUSAL_NO_REVISION)
            answer.outcome = CALL_OK;
        if (!order_took(order, &answer))
            return false;
    }
    order->shrink.history_is_settled = true;
    return true;
}

/* Each member commits a write within a tenth of a second. It takes two commits if a reader still held the freed pages
 * during the first. */
static bool recount(struct order *order)
{
    const char *address = usher_address_of(&order->usher, order->facts.leader);
    struct etcd_answer answer = {0};

    if (address == NULL)
        return false;
    for (int i = 0; i < 2 && !order->settings->is_dry_run; i++) {
        order->world->recount(order->world->self, address, deadline_in_ms(RECOUNT_MS), &answer);
        if (!order_took(order, &answer))
            return false;
        (void)order->world->wait(order->world->self, deadline_in_ms(COUNTED_MS));
    }
    order->shrink.is_counted = true;
    return true;
}

static size_t index_of(const struct order *order, struct member_id id)
{
    const struct member_list *list = &order->usher.view.list;

    return (size_t)(member_list_find(list, id) - list->members);
}

static void warn_if_unchecked(const struct order *order, const struct endpoint_view *endpoint)
{
    const struct run *run = order->own;
    const struct shrink_facts facts = facts_of(order);
    size_t index = index_of(order, endpoint->member);

    if (shrink_has_space(&facts, index) == TRI_YES)
        return;
    (void)json_array_append_new(run->unchecked, result_line_id(endpoint->member.value));
    order_say(order, "  warning: its free space was not checked (%s); it needs up to %.1f MB",
              run->free_bytes[index] < 0 ? "no agent reports it for this member"
                                         : "the size of its data in use is unknown",
              (double)shrink_needs_bytes(endpoint) / 1e6);
}

static void tell_step(const struct order *order, const struct order_decision *decision,
                      const struct endpoint_view *endpoint)
{
    char whom[ORDER_TEXT_BYTES], sizes[SIZES_BYTES];

    order_say(order, "%s %s: %s", order->settings->is_dry_run ? "would defragment" : "defragmenting",
              order_describe(order, decision->target, whom),
              sizes_text(endpoint->db_size_bytes, endpoint->db_in_use_bytes, sizes));
    warn_if_unchecked(order, endpoint);
    if (decision->reason == REASON_SHRINK_ALONE)
        order_say(order, "  %s", reason_sentence(decision->reason));
}

static void tell_result(const struct order *order, const char *address, int64_t took_ms)
{
    struct etcd_status status;
    bool is_known = false;
    char sizes[SIZES_BYTES];

    order->world->statuses(order->world->self, &address, 1, deadline_in_ms(STATUS_MS), &status, &is_known);
    if (is_known)
        order_say(order, "  now %s; the member served no requests for %.1f s",
                  sizes_text(status.db_size_bytes, 0, sizes), (double)took_ms / 1000);
}

/* After any result but success the defragmentation may still be running, so the next poll waits for this member. */
static bool defragment(struct order *order, const struct order_decision *decision)
{
    const struct world *world = order->world;
    const struct endpoint_view *endpoint =
        cluster_view_who_answers_as(&order->usher.view, order->facts.cluster, decision->target);
    int64_t began_ms = world->now_ms(world->self);
    struct etcd_answer answer = {0};
    struct run *run = order->own;

    if (endpoint == NULL)
        return false;
    if (!member_id_equals(order->shrink.open, decision->target))
        tell_step(order, decision, endpoint);
    if (!order->settings->is_dry_run) {
        world->defragment(world->self, endpoint->address, deadline_for(order, endpoint), &answer);
        maintenance_lock_release(&run->lock, order);
        if (!order_took(order, &answer)) {
            order->shrink.open = decision->target;
            order->shrink.tries += answer.outcome == CALL_NOT_SENT ? 0 : 1;
            return false;
        }
        tell_result(order, endpoint->address, world->now_ms(world->self) - began_ms);
    }
    (void)json_array_append_new(run->defragmented, result_line_id(decision->target.value));
    note_done(order, decision->target);
    return true;
}

static bool lock(struct order *order)
{
    struct run *run = order->own;
    struct etcd_answer answer = {0};

    maintenance_lock_acquire(&run->lock, order, &answer);
    return order_took(order, &answer);
}

static bool take(struct order *order, const struct order_decision *decision)
{
    switch ((int)decision->action) {
    case ORDER_LEAVE_ALONE:
        return leave_alone(order, decision);
    case ORDER_COMPACT:
        return compact(order);
    case ORDER_RECOUNT:
        return recount(order);
    case ORDER_DEFRAGMENT:
        return defragment(order, decision);
    case ORDER_LOCK:
        return lock(order);
    default:
        return false;
    }
}

static void explain_no_space(const struct order *order, struct usher_error *err)
{
    const struct run *run = order->own;
    struct member_id id = order->decision.target;
    const struct endpoint_view *endpoint = cluster_view_who_answers_as(&order->usher.view, order->facts.cluster, id);
    char whom[ORDER_TEXT_BYTES];

    if (endpoint == NULL)
        return;
    usher_error_set(err, "%s: %s" TEXT_SEEN "%.1f MB are free, and %.1f MB are needed" TEXT_NEXT "%s",
                    order_describe(order, id, whom), reason_sentence(REASON_SHRINK_NO_SPACE),
                    (double)run->free_bytes[index_of(order, id)] / 1e6, (double)shrink_needs_bytes(endpoint) / 1e6,
                    reason_remedy(REASON_SHRINK_NO_SPACE));
    err->exit = USHER_EXIT_REFUSED;
}

static enum usher_exit run_steps(struct order *order, struct usher_error *err)
{
    static const struct order_kind steps = {.observe = observe, .decide = decide, .take = take};
    struct run run = {.defragmented = json_array(), .unchecked = json_array()};
    struct result_line line = result_line_begin(order, false);
    enum usher_exit result;

    order->own = &run;
    result = order_run(order, &steps, err);
    maintenance_lock_release(&run.lock, order);
    if (order->decision.reason == REASON_SHRINK_NO_SPACE)
        explain_no_space(order, err);
    order->own = NULL;
    result_line_print(&line, result, order->decision.reason, err,
                      json_pack("{so sb so so}", "member", result_line_id(order->decision.target.value), "dry_run",
                                order->settings->is_dry_run, "defragmented", run.defragmented, "free_space_unchecked",
                                run.unchecked));
    return result;
}

const struct order_kind order_shrink = {.run = run_steps};
