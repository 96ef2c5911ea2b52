/* `etcd-usher import-v2`: copies the v2 keys to v3 while clients write. It starts when all members agree, follows
 * changes until the user confirms that no client writes through v2 any more (--writers-moved), and then compares every
 * key. */
#include <malloc.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "import_parts.h"
#include "usher/util/text_parts.h"

/* Each pass reads all v2 keys, so the pauses limit passes to a quarter of the time under constant writes. */
enum { PAUSE_MS = 1000, PAUSE_TIMES = 3, SAY_EVERY_MS = 60 * 1000 };
enum { MMAP_FROM_BYTES = 1024 * 1024 };

/* --- Choosing a member --- */
static struct order_decision await_members(struct order *order, void *self)
{
    return import_awaits(&order->usher.view, self);
}

/* Any other address may be a load balancer for several members. */
static bool is_members_own(const struct cluster_view *view, const struct endpoint_view *endpoint)
{
    const struct member *member = member_list_find(&view->list, endpoint->member);
    return member != NULL && url_list_contains(&member->client_urls, endpoint->address);
}

/* Returns true if this member serves the v2 API. Otherwise sets err, preferring a transient error to a refusal: a
 * member that is briefly unavailable may be the one that serves it. */
static bool try_member(struct import *import, const struct endpoint_view *endpoint, struct usher_error *err)
{
    struct usher_error problem = {0};
    uint64_t index;

    memcpy(import->address, endpoint->address, sizeof import->address);
    if (import_read_index(import, &index, &problem))
        return true;
    if (err->text[0] == '\0' || err->exit == USHER_EXIT_REFUSED)
        *err = problem;
    return false;
}

/* Chooses the first member that serves the v2 API, preferring advertised client URLs. */
static bool choose_member(struct import *import, struct usher_error *err)
{
    const struct cluster_view *view = &import->order->usher.view;

    *err = (struct usher_error){0};
    for (int turn = 0; turn < 2; turn++)
        for (size_t i = 0; i < view->endpoint_count; i++) {
            const struct endpoint_view *endpoint = &view->endpoints[i];
            if (endpoint->state == ENDPOINT_SERVING && cluster_id_equals(endpoint->cluster, view->cluster) &&
                is_members_own(view, endpoint) == (turn == 0) && try_member(import, endpoint, err))
                return true;
        }
    return err->text[0] != '\0' ? false : usher_error_set(err, "no member responds with a quorum");
}

/* --- Retrying a pass --- */
struct patience {
    struct deadline by;
    char said[ERROR_TEXT_BYTES];
};

static bool may_go_on(const struct order *order, const struct patience *patience)
{
    return !order->world->is_stopping(order->world->self) && !deadline_is_over(patience->by) &&
           !deadline_is_over(order->ends_by);
}

/* The failure may be transient, so this waits and chooses a member again. Returns false, with err set, if no retry is
 * possible. */
static bool try_elsewhere(struct import *import, struct patience *patience, struct usher_error *err)
{
    struct order *order = import->order;
    struct usher_error problem = {0};

    if (err->exit == USHER_EXIT_REFUSED || !may_go_on(order, patience))
        return false;
    if (strcmp(patience->said, err->text) != 0)
        order_say(order, "  retrying: %s", err->text);
    memcpy(patience->said, err->text, sizeof patience->said);
    (void)order->world->wait(order->world->self, deadline_in_ms(PAUSE_MS));
    order_look(order);
    if (!choose_member(import, &problem) && problem.exit == USHER_EXIT_REFUSED)
        *err = problem;
    return err->exit != USHER_EXIT_REFUSED;
}

static bool pass(struct import *import, const char *how, struct deadline by, struct import_counts *out_counts,
                 struct usher_error *err)
{
    struct patience patience = {.by = by};
    struct import_counts now = {0};

    *out_counts = now;
    do {
        *err = (struct usher_error){0};
        while (!import_pass(import, how, &now, err))
            if (!try_elsewhere(import, &patience, err))
                return false;
        out_counts->wanted = now.wanted;
        out_counts->written += now.written;
        out_counts->adopted += now.adopted;
        out_counts->deleted += now.deleted;
        out_counts->kept = now.kept;
        out_counts->theirs_kept += now.theirs_kept;
        out_counts->took_ms = now.took_ms;
        out_counts->is_taken_over = now.is_taken_over;
    } while (now.is_disturbed && may_go_on(import->order, &patience));
    return !now.is_disturbed ||
           usher_error_set(err, "the import kept conflicting with other clients that write the same v3 keys");
}

/* --- Following changes --- */
static bool is_stopped(const struct order *order)
{
    return order->world->is_stopping(order->world->self) || deadline_is_over(order->ends_by);
}

static enum usher_exit say_taken_over(const struct order *order)
{
    order_say(order, "another import-v2 process has taken over this import, or has completed it");
    return USHER_EXIT_DONE;
}

static enum usher_exit say_completed(const struct import *import, const char *how, struct usher_error *err)
{
    char key[IMPORT_COMPLETED_KEY_BYTES];

    if (import->tree.last_write_index <= import->completed_index) {
        order_say(import->order, "this import is already complete; nothing was written");
        return USHER_EXIT_DONE;
    }
    import_completed_key(how, key);
    usher_error_set(err,
                    "this import is already complete, but a client has written through the v2 API since; nothing was "
                    "written" TEXT_NEXT "switch that client to v3. To import again, which also brings back keys that "
                    "v3 clients have deleted, first run "
                    "`ETCDCTL_API=3 etcdctl del %s`",
                    key);
    return err->exit = USHER_EXIT_REFUSED;
}

/* The run with --writers-moved starts while this one waits, possibly under the same memory limit. */
static void release_pass(struct import *import)
{
    uint64_t index = import->tree.index;

    import_tree_done(&import->tree);
    import_notes_done(&import->notes);
    import->tree.index = index;
    (void)malloc_trim(0);
}

static enum usher_exit follow(struct import *import, const char *how, struct usher_error *err)
{
    struct order *order = import->order;
    const struct world *world = order->world;
    uint64_t index = 0;
    struct import_counts counts = {0};
    size_t written = 0, deleted = 0, kept = 0;
    int64_t say_at_ms = 0;

    order_say(order, "following v2 changes. When no client writes through v2 any more, run the same command with "
                     "--writers-moved: it "
                     "compares every key, and this process then exits");
    while (!is_stopped(order)) {
        if (import->claim != 0 && !import_is_ours(import))
            return say_taken_over(order);
        if (!import_read_index(import, &index, err) || index != import->tree.index) {
            if (!pass(import, how, deadline_never(), &counts, err)) /* waits out an outage */
                break;
            if (counts.is_taken_over || import->completed_index != 0)
                return say_taken_over(order);
            written += counts.written;
            deleted += counts.deleted;
            kept += counts.theirs_kept;
        }
        if (written + deleted + kept > 0 && world->now_ms(world->self) >= say_at_ms) {
            order_say(order, "  %zu written, %zu deleted%s", written, deleted,
                      kept > 0 ? "; keys that v3 clients wrote were kept" : "");
            written = deleted = kept = 0;
            say_at_ms = world->now_ms(world->self) + SAY_EVERY_MS;
        }
        release_pass(import);
        (void)world->wait(world->self,
                          deadline_earlier(order->ends_by, deadline_in_ms(PAUSE_MS + PAUSE_TIMES * counts.took_ms)));
    }
    if (!is_stopped(order))
        return err->exit;
    usher_error_set(err, "the import stopped while following changes: further v2 writes are not copied to v3" TEXT_NEXT
                         "run the same command again to resume");
    return err->exit = USHER_EXIT_TIMEOUT;
}

static enum usher_exit not_ended(bool is_taken_over, struct usher_error *err)
{
    usher_error_set(err, "%s; the import is not complete" TEXT_NEXT "%s, and run the same command again",
                    is_taken_over ? "other import-v2 processes keep taking over this import"
                                  : "a client still writes through the v2 API",
                    is_taken_over ? "stop those processes" : "switch that client to v3");
    return err->exit = USHER_EXIT_TIMEOUT;
}

static void say_end(const struct order *order, const struct import_counts *found, size_t kept)
{
    if (kept > 0)
        order_say(order, "%zu keys disappeared from the v2 API, most of them at once; they were kept in v3", kept);
    order_say(
        order, "compared all %zu v2 keys: %zu are identical in v3%s", found->wanted, found->same,
        found->theirs == 0 ? "" : "; v3 clients have changed or deleted the others since, and those changes were kept");
}

/* Repeats until no change follows a comparison of all keys. If a following run started later and has the claim, this
 * run takes the claim back, and the other one exits. */
static enum usher_exit finish(struct import *import, const char *how, struct usher_error *err)
{
    struct order *order = import->order;
    struct patience patience = {.by = deadline_in_ms(ORDER_PATIENCE_MS)};
    struct import_counts changes, found = {0};
    bool is_verified = false, is_ended = false, was_asked = false;

    while (pass(import, how, deadline_in_ms(ORDER_PATIENCE_MS), &changes, err)) {
        bool is_quiet =
            is_verified && !changes.is_taken_over && changes.written + changes.deleted + changes.adopted == 0;
        if (import->completed_index != 0)
            return say_completed(import, how, err);
        if (is_quiet && import->claim != 0) {
            was_asked = true;
            if (!import_end(import, how, &is_ended, err) && !try_elsewhere(import, &patience, err))
                break;
        }
        /* In the last case, the response to import_end() was lost. */
        if (is_ended || (is_quiet && import->claim == 0) || (was_asked && import->notes.begun == 0)) {
            say_end(order, &found, changes.kept);
            return USHER_EXIT_DONE;
        }
        if ((is_verified || changes.is_taken_over) && !may_go_on(order, &patience))
            return not_ended(is_quiet || changes.is_taken_over, err);
        if (is_quiet)
            continue;
        if (changes.is_taken_over)
            import->claim = 0;
        is_verified = !changes.is_taken_over && import_verify(import, &found, err);
        if (!is_verified && !changes.is_taken_over && !try_elsewhere(import, &patience, err))
            break;
    }
    return err->exit;
}

/* --- The command --- */
/* Formats the flags that determine the v3 keys. Different flags mean a different import. */
static void write_how(const struct settings *settings, char how[IMPORT_HOW_BYTES])
{
    const char *prefix = settings->prefix, *transformer = settings->transformer;

    snprintf(how, IMPORT_HOW_BYTES, "%s%s%s%s%s%s", prefix[0] != '\0' ? " --prefix=" : "", prefix,
             settings->has_dest_prefix ? " --dest-prefix=" : "", settings->dest_prefix,
             transformer[0] != '\0' ? " --transformer=" : "", transformer);
}

static enum usher_exit run_import(struct import *import, struct usher_error *err)
{
    struct order *order = import->order;
    const struct settings *settings = order->settings;
    char how[IMPORT_HOW_BYTES];
    struct import_counts counts;
    uint64_t index = 0;
    struct order_decision awaited =
        order_await(order, await_members, &index, deadline_earlier(order->ends_by, deadline_in_ms(ORDER_PATIENCE_MS)));

    if (awaited.action != ORDER_UNKNOWN)
        return order_explain(order, &awaited, awaited.action == ORDER_REFUSE ? USHER_EXIT_REFUSED : USHER_EXIT_TIMEOUT,
                             err);
    if (!choose_member(import, err))
        return err->exit;
    write_how(settings, how);
    if (!pass(import, how, deadline_in_ms(ORDER_PATIENCE_MS), &counts, err))
        return err->exit;
    if (import->completed_index != 0)
        return say_completed(import, how, err);
    order_say(order,
              "found %zu v2 keys to import: %zu %s, %zu already in v3 with the same value, %zu deleted from v2 since "
              "the last run",
              counts.wanted, counts.written, settings->is_dry_run ? "would be written" : "written", counts.adopted,
              counts.deleted);
    if (settings->is_dry_run)
        return USHER_EXIT_DONE;
    if (counts.is_taken_over && !settings->writers_moved)
        return say_taken_over(order);
    return settings->writers_moved ? finish(import, how, err) : follow(import, how, err);
}

static enum usher_exit run(struct order *order, struct usher_error *err)
{
    struct import *import = calloc(1, sizeof *import);
    enum usher_exit result;

    if (import == NULL) {
        usher_error_set(err, "out of memory");
        return USHER_EXIT_FAILED;
    }
    /* By default glibc raises this threshold after the first pass, and the growing arrays of the next would fragment
     * the heap. */
    (void)mallopt(M_MMAP_THRESHOLD, MMAP_FROM_BYTES);
    import->memory_limit_bytes = import_memory_limit("");
    import->order = order;
    order->ends_by = order->settings->timeout_ms > 0 ? deadline_in_ms(order->settings->timeout_ms) : deadline_never();
    result = run_import(import, err);
    import_tree_done(&import->tree);
    import_notes_done(&import->notes);
    free(import);
    return result;
}

const struct order_kind order_import_v2 = {.run = run};
