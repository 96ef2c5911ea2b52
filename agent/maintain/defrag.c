/* `etcd-usher defrag`: optionally compacts the history, then defragments the members one at a time. */
#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>

#include "maintain/rules/defrag_decision.h"
#include "usher/admin/maintenance_lock.h"
#include "usher/destructive/destructive.h"
#include "usher/maintain/entry_points.h"
#include "usher/member/survey.h"
#include "usher/util/json_fields.h"

/* Allows a slow disk to read, write and sync the data in use. A slower run may still succeed (SHRINK_OPEN). */
enum { SLOW_BYTES_PER_MS = 4 * 1000, MIN_TIMEOUT_MS = 60 * 1000 };
enum { FREE_SPACE_MS = 1000, RECOUNT_MS = 5000, COUNTED_MS = 200, SIZES_BYTES = 64 };
/* etcd closes its own read transaction in the background, so it can hold freed pages during one more commit. The
 * second commit then releases the pages, and the third counts them as free. */
enum { RECOUNT_WRITES = 3 };

struct run {
    struct maintenance_lock lock;
    struct defrag_progress progress;
    int64_t free_bytes[MEMBERS_MAX];  /* by index in the last list; -1 = unknown */
    json_t *defragmented, *unchecked; /* member IDs, for the result line */
};

static void observe(struct admin_command *admin)
{
    struct run *run = admin->state;
    const struct member_list *list = &admin->usher.view.list;
    struct agent_report agents[MEMBERS_MAX];

    survey_agents(admin->world, list, deadline_in_ms(FREE_SPACE_MS), agents);
    for (size_t i = 0; i < MEMBERS_MAX; i++)
        run->free_bytes[i] = i < list->count && agents[i].has_free_bytes ? agents[i].free_bytes : -1;
}

static struct defrag_facts facts_of(const struct admin_command *admin)
{
    const struct run *run = admin->state;

    return (struct defrag_facts){.observed = &admin->facts,
                                 .drops_history = admin->settings->drops_history,
                                 .keep = admin->settings->keep_revisions,
                                 .progress = &run->progress,
                                 .free_bytes = run->free_bytes,
                                 .holds_lock = maintenance_lock_is_fresh(&run->lock, admin),
                                 .is_lock_waived = run->lock.is_waived};
}

static struct admin_decision decide(const struct admin_command *admin)
{
    const struct defrag_facts facts = facts_of(admin);
    return defrag_decide(&facts);
}

/* "947 MB, 473 MB in use"; "" where neither is known. */
static const char *sizes_text(int64_t size, int64_t in_use, char out[SIZES_BYTES])
{
    out[0] = '\0';
    if (size > 0)
        snprintf(out, SIZES_BYTES, "%.1f MB", (double)size / 1e6);
    if (size > 0 && in_use > 0)
        text_append(out, SIZES_BYTES, ", ", "%.1f MB in use", (double)in_use / 1e6);
    return out;
}

static struct deadline deadline_for(const struct admin_command *admin, const struct endpoint_view *endpoint)
{
    return deadline_earlier(admin->deadline,
                            deadline_in_ms(MIN_TIMEOUT_MS + endpoint->db_size_bytes / SLOW_BYTES_PER_MS));
}

static void mark_done(struct defrag_progress *progress, struct member_id id)
{
    if (progress->done_count < MEMBERS_MAX)
        progress->done[progress->done_count++] = id;
    progress->unconfirmed = (struct member_id){0};
    progress->tries = 0;
}

static bool skip(struct admin_command *admin, const struct admin_decision *decision)
{
    struct run *run = admin->state;
    char member_text[ADMIN_TEXT_BYTES];

    if (!member_id_is_known(decision->target)) {
        run->progress.history_is_settled = true;
        admin_print(admin, "%s", reason_sentence(decision->reason));
        return true;
    }
    admin_print(admin, "%s: %s", admin_describe_member(admin, decision->target, member_text),
                reason_sentence(decision->reason));
    mark_done(&run->progress, decision->target);
    return true;
}

/* Calls every voter, to free the space inside each database file (world.h). The first call replicates to the others. */
static bool compact(struct admin_command *admin)
{
    struct run *run = admin->state;
    const struct cluster_view *view = &admin->usher.view;
    const struct defrag_facts facts = facts_of(admin);
    uint64_t revision = defrag_compacts_to(&facts);

    if (!admin->is_retry)
        admin_print(admin, "%s the key history up to revision %" PRIu64,
                    admin->settings->is_dry_run ? "would compact" : "compacting", revision);
    for (size_t i = 0; i < view->endpoint_count; i++) {
        struct endpoint_view *endpoint = &admin->usher.view.endpoints[i];
        struct etcd_answer answer = {0};
        if (admin->settings->is_dry_run) {
            endpoint->db_in_use_bytes = 0; /* the size in use afterwards cannot be predicted */
            continue;
        }
        if (endpoint->state != ENDPOINT_SERVING || !cluster_id_equals(endpoint->cluster, view->cluster))
            continue;
        admin->world->destructive->compact(admin->world->self, endpoint->address, revision,
                                           deadline_for(admin, endpoint), &answer);
        if (answer.outcome == CALL_REFUSED && answer.refusal == REFUSAL_NO_REVISION)
            answer.outcome = CALL_OK;
        if (!admin_step_succeeded(admin, &answer))
            return false;
    }
    run->progress.history_is_settled = true;
    return true;
}

/* A member commits within 0.1 s of a write, so the pause gives each write its own commit. */
static bool refresh_free_pages(struct admin_command *admin)
{
    struct run *run = admin->state;
    const char *address = usher_address_of(&admin->usher, admin->facts.leader);
    struct etcd_answer answer = {0};

    if (address == NULL)
        return false;
    for (int i = 0; i < RECOUNT_WRITES && !admin->settings->is_dry_run; i++) {
        admin->world->maintenance.refresh_free_pages(admin->world->self, address, deadline_in_ms(RECOUNT_MS), &answer);
        if (!admin_step_succeeded(admin, &answer))
            return false;
        (void)admin_sleep(admin, COUNTED_MS, deadline_never());
    }
    run->progress.is_counted = true;
    return true;
}

static size_t index_of(const struct admin_command *admin, struct member_id id)
{
    const struct member_list *list = &admin->usher.view.list;

    return (size_t)(member_list_find(list, id) - list->members);
}

static void warn_if_unchecked(const struct admin_command *admin, const struct endpoint_view *endpoint)
{
    const struct run *run = admin->state;
    const struct defrag_facts facts = facts_of(admin);
    size_t index = index_of(admin, endpoint->member);

    if (defrag_has_space(&facts, index) == TRI_YES)
        return;
    (void)json_array_append_new(run->unchecked, json_id_or_null(endpoint->member.value));
    admin_print(admin, "  warning: its free space was not checked (%s); it needs up to %.1f MB",
                run->free_bytes[index] < 0 ? "no agent reports it for this member"
                                           : "the size of its data in use is unknown",
                (double)defrag_needs_bytes(endpoint) / 1e6);
}

static void print_step(const struct admin_command *admin, const struct admin_decision *decision,
                       const struct endpoint_view *endpoint)
{
    char member_text[ADMIN_TEXT_BYTES], sizes[SIZES_BYTES];

    admin_print(admin, "%s %s: %s", admin->settings->is_dry_run ? "would defragment" : "defragmenting",
                admin_describe_member(admin, decision->target, member_text),
                sizes_text(endpoint->db_size_bytes, endpoint->db_in_use_bytes, sizes));
    warn_if_unchecked(admin, endpoint);
    if (decision->reason == REASON_SHRINK_ALONE)
        admin_print(admin, "  %s", reason_sentence(decision->reason));
}

static void print_result(const struct admin_command *admin, const char *address, int64_t took_ms)
{
    struct etcd_status status;
    char sizes[SIZES_BYTES];

    if (admin_read_status(admin, address, &status))
        admin_print(admin, "  now %s; the member served no requests for %.1f s",
                    sizes_text(status.db_size_bytes, 0, sizes), (double)took_ms / 1000);
}

/* The poll may be seconds old. If another run has finished a member since, that run is about to pause the next one. */
static bool sizes_are_unchanged(const struct admin_command *admin)
{
    const struct cluster_view *view = &admin->usher.view;

    for (size_t i = 0; i < view->list.count; i++) {
        const struct endpoint_view *endpoint =
            cluster_view_find_endpoint(view, admin->facts.cluster, view->list.members[i].id);
        struct etcd_status status;
        if (endpoint == NULL || !admin_read_status(admin, endpoint->address, &status) ||
            status.db_size_bytes != endpoint->db_size_bytes)
            return false;
    }
    return true;
}

static void simulate_defragmentation(struct cluster_view *view, struct member_id id)
{
    for (size_t i = 0; i < view->endpoint_count; i++)
        if (member_id_equals(view->endpoints[i].member, id))
            view->endpoints[i].db_size_bytes = -1; /* it cannot be predicted */
}

/* After any result but success the defragmentation may still be running, so the next poll waits for this member. */
static bool defragment(struct admin_command *admin, const struct admin_decision *decision)
{
    const struct world *world = admin->world;
    const struct endpoint_view *endpoint =
        cluster_view_find_endpoint(&admin->usher.view, admin->facts.cluster, decision->target);
    int64_t began_ms = world_now_ms(world);
    struct etcd_answer answer = {0};
    struct run *run = admin->state;

    if (endpoint == NULL)
        return false;
    if ((run->lock.is_waived && !sizes_are_unchanged(admin)) || !maintenance_lock_confirm(&run->lock, admin))
        return false;
    if (!member_id_equals(run->progress.unconfirmed, decision->target))
        print_step(admin, decision, endpoint);
    if (admin->settings->is_dry_run) {
        simulate_defragmentation(&admin->usher.view, decision->target);
    } else {
        world->maintenance.defragment(world->self, endpoint->address, deadline_for(admin, endpoint), &answer);
        maintenance_lock_release(&run->lock, admin);
        if (!admin_step_succeeded(admin, &answer)) {
            run->progress.unconfirmed = decision->target;
            run->progress.tries += answer.outcome == CALL_NOT_SENT ? 0 : 1;
            return false;
        }
        print_result(admin, endpoint->address, world_now_ms(world) - began_ms);
    }
    (void)json_array_append_new(run->defragmented, json_id_or_null(decision->target.value));
    mark_done(&run->progress, decision->target);
    return true;
}

static bool take(struct admin_command *admin, const struct admin_decision *decision)
{
    struct run *run = admin->state;

    switch ((int)decision->action) {
    case ADMIN_SKIP: return skip(admin, decision);
    case ADMIN_COMPACT: return compact(admin);
    case ADMIN_RECOUNT: return refresh_free_pages(admin);
    case ADMIN_DEFRAGMENT: return defragment(admin, decision);
    case ADMIN_LOCK: return maintenance_lock_acquire(&run->lock, admin);
    default: return false;
    }
}

static void explain_no_space(const struct admin_command *admin, struct usher_error *err)
{
    const struct run *run = admin->state;
    struct member_id id = admin->decision.target;
    const struct endpoint_view *endpoint = cluster_view_find_endpoint(&admin->usher.view, admin->facts.cluster, id);
    char member_text[ADMIN_TEXT_BYTES];

    if (endpoint == NULL)
        return;
    usher_error_reason(err, REASON_SHRINK_NO_SPACE);
    usher_error_wrap(err, "%s", admin_describe_member(admin, id, member_text));
    usher_error_seen(err, "%.1f MB are free, and %.1f MB are needed",
                     (double)run->free_bytes[index_of(admin, id)] / 1e6, (double)defrag_needs_bytes(endpoint) / 1e6);
    err->exit = USHER_EXIT_REFUSED;
}

static enum usher_exit run_steps(struct admin_command *admin, struct usher_error *err)
{
    static const struct admin_ops steps = {.observe = observe, .decide = decide, .take = take};
    struct run run = {.defragmented = json_array(), .unchecked = json_array()};
    enum usher_exit result;

    admin_redirect_progress(admin, false);
    admin->state = &run;
    result = admin_run(admin, &steps, err);
    maintenance_lock_release(&run.lock, admin);
    if (admin->decision.reason == REASON_SHRINK_NO_SPACE)
        explain_no_space(admin, err);
    admin->state = NULL;
    admin_print_result(admin, result, admin->decision.reason, err,
                       json_pack("{so sb so so}", "member", json_id_or_null(admin->decision.target.value), "dry_run",
                                 admin->settings->is_dry_run, "defragmented", run.defragmented, "free_space_unchecked",
                                 run.unchecked));
    return result;
}

const struct admin_ops admin_defrag_ops = {.run = run_steps};
