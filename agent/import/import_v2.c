/* `etcd-usher import-v2`: copies the v2 keys to v3 while clients write. It starts when all members agree, follows
 * changes until the user confirms that all v2 writes have stopped (--writers-moved), and then compares every key. */
#include <malloc.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "import_parts.h"
#include "usher/import/entry_points.h"

/* Each pass reads all v2 keys, so the pauses limit passes to a quarter of the time under constant writes. */
enum { PAUSE_MS = 1000, PAUSE_TIMES = 3, REPORT_EVERY_MS = 60 * 1000 };
enum { MMAP_FROM_BYTES = 1024 * 1024 };

/* --- Choosing a member --- */
static struct admin_decision await_members(struct admin_command *admin, void *self)
{
    return import_decide_start(&admin->usher.view, self);
}

/* Any other address may be a load balancer for several members. */
static bool is_advertised_url(const struct cluster_view *view, const struct endpoint_view *endpoint)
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
    const struct cluster_view *view = &import->admin->usher.view;

    *err = (struct usher_error){0};
    for (int attempt = 0; attempt < 2; attempt++)
        for (size_t i = 0; i < view->endpoint_count; i++) {
            const struct endpoint_view *endpoint = &view->endpoints[i];
            if (endpoint->state == ENDPOINT_SERVING && cluster_id_equals(endpoint->cluster, view->cluster) &&
                is_advertised_url(view, endpoint) == (attempt == 0) && try_member(import, endpoint, err))
                return true;
        }
    return err->text[0] != '\0' ? false : usher_error_set(err, "no member responds with a quorum");
}

/* --- Retrying a pass --- */
struct retry {
    struct deadline by;
    char last_error[ERROR_TEXT_BYTES];
};

static bool may_retry(const struct admin_command *admin, const struct retry *retry)
{
    return !admin->world->clock.is_stopping(admin->world->self) && !deadline_is_over(retry->by) &&
           !deadline_is_over(admin->deadline);
}

/* The failure may be transient, so this waits and chooses a member again. Returns false, with err set, if no retry is
 * possible. */
static bool prepare_retry(struct import *import, struct retry *retry, struct usher_error *err)
{
    struct admin_command *admin = import->admin;
    struct usher_error problem = {0};

    if (err->exit == USHER_EXIT_REFUSED || !may_retry(admin, retry))
        return false;
    if (strcmp(retry->last_error, err->text) != 0)
        admin_print(admin, "  retrying: %s", err->text);
    memcpy(retry->last_error, err->text, sizeof retry->last_error);
    (void)admin->world->clock.wait(admin->world->self, deadline_in_ms(PAUSE_MS));
    admin_poll(admin);
    if (!choose_member(import, &problem) && problem.exit == USHER_EXIT_REFUSED)
        *err = problem;
    return err->exit != USHER_EXIT_REFUSED;
}

static bool pass(struct import *import, const char *flags, struct deadline by, struct import_counts *out_counts,
                 struct usher_error *err)
{
    struct retry retry = {.by = by};
    struct import_counts now = {0};

    *out_counts = now;
    do {
        *err = (struct usher_error){0};
        while (!import_pass(import, flags, &now, err))
            if (!prepare_retry(import, &retry, err))
                return false;
        out_counts->wanted = now.wanted;
        out_counts->written += now.written;
        out_counts->adopted += now.adopted;
        out_counts->deleted += now.deleted;
        out_counts->kept = now.kept;
        out_counts->kept_for_v3 += now.kept_for_v3;
        out_counts->took_ms = now.took_ms;
        out_counts->is_taken_over = now.is_taken_over;
    } while (now.has_conflict && may_retry(import->admin, &retry));
    return !now.has_conflict ||
           usher_error_set(err, "the import kept conflicting with other clients that write the same v3 keys");
}

/* --- Following changes --- */
static bool is_stopped(const struct admin_command *admin)
{
    return admin->world->clock.is_stopping(admin->world->self) || deadline_is_over(admin->deadline);
}

static enum usher_exit report_taken_over(const struct admin_command *admin)
{
    admin_print(admin, "another import-v2 process has taken over this import, or has completed it");
    return USHER_EXIT_DONE;
}

static enum usher_exit report_completed(const struct import *import, const char *flags, struct usher_error *err)
{
    char key[IMPORT_COMPLETED_KEY_BYTES];

    if (import->tree.last_write_index <= import->completed_index) {
        admin_print(import->admin, "this import is already complete; nothing was written");
        return USHER_EXIT_DONE;
    }
    import_completed_key(flags, key);
    usher_error_set(
        err, "this import is already complete, but a client has written through the v2 API since; nothing was written");
    usher_error_next(err,
                     "switch that client to v3. To import again, which also brings back keys that v3 clients have "
                     "deleted, first run `ETCDCTL_API=3 etcdctl del %s`",
                     key);
    return err->exit = USHER_EXIT_REFUSED;
}

/* The run with --writers-moved starts while this one waits, possibly under the same memory limit. */
static void release_pass(struct import *import)
{
    uint64_t index = import->tree.index;

    import_tree_done(&import->tree);
    import_records_done(&import->records);
    import->tree.index = index;
    (void)malloc_trim(0);
}

static enum usher_exit follow(struct import *import, const char *flags, struct usher_error *err)
{
    struct admin_command *admin = import->admin;
    const struct world *world = admin->world;
    uint64_t index = 0;
    struct import_counts counts = {0};
    size_t written = 0, deleted = 0, kept = 0;
    int64_t report_at_ms = 0;

    admin_print(admin, "following v2 changes. When no client writes through v2 any more, run the same command with "
                       "--writers-moved: it compares every key, and this process then exits");
    while (!is_stopped(admin)) {
        if (import->claim != 0 && !import_holds_claim(import))
            return report_taken_over(admin);
        if (!import_read_index(import, &index, err) || index != import->tree.index) {
            if (!pass(import, flags, deadline_never(), &counts, err)) /* waits out an outage */
                break;
            if (counts.is_taken_over || import->completed_index != 0)
                return report_taken_over(admin);
            written += counts.written;
            deleted += counts.deleted;
            kept += counts.kept_for_v3;
        }
        if (written + deleted + kept > 0 && world_now_ms(world) >= report_at_ms) {
            admin_print(admin, "  %zu written, %zu deleted%s", written, deleted,
                        kept > 0 ? "; keys that v3 clients wrote were kept" : "");
            written = deleted = kept = 0;
            report_at_ms = world_now_ms(world) + REPORT_EVERY_MS;
        }
        release_pass(import);
        (void)world->clock.wait(
            world->self, deadline_earlier(admin->deadline, deadline_in_ms(PAUSE_MS + PAUSE_TIMES * counts.took_ms)));
    }
    if (!is_stopped(admin))
        return err->exit;
    usher_error_set(err, "the import stopped while following changes: further v2 writes are not copied to v3");
    usher_error_next(err, "run the same command again to resume");
    return err->exit = USHER_EXIT_TIMEOUT;
}

static enum usher_exit report_incomplete(bool is_taken_over, struct usher_error *err)
{
    usher_error_set(err, "%s; the import is not complete",
                    is_taken_over ? "other import-v2 processes keep taking over this import"
                                  : "a client still writes through the v2 API");
    usher_error_next(err, "%s, and run the same command again",
                     is_taken_over ? "stop those processes" : "switch that client to v3");
    return err->exit = USHER_EXIT_TIMEOUT;
}

static void print_summary(const struct admin_command *admin, const struct import_counts *verified, size_t kept)
{
    if (kept > 0)
        admin_print(admin, "%zu keys disappeared from the v2 API, most of them at once; they were kept in v3", kept);
    admin_print(admin, "compared all %zu v2 keys: %zu are identical in v3%s", verified->wanted, verified->same,
                verified->changed_in_v3 == 0
                    ? ""
                    : "; v3 clients have changed or deleted the others since, and those changes were kept");
}

/* Repeats until no change follows a comparison of all keys. If a following run started later and has the claim, this
 * run takes the claim back, and the other one exits. */
static enum usher_exit finish(struct import *import, const char *flags, struct usher_error *err)
{
    struct admin_command *admin = import->admin;
    struct retry retry = {.by = deadline_in_ms(ADMIN_PROGRESS_TIMEOUT_MS)};
    struct import_counts changes, verified = {0};
    bool is_verified = false, is_ended = false, was_end_sent = false;

    while (pass(import, flags, deadline_in_ms(ADMIN_PROGRESS_TIMEOUT_MS), &changes, err)) {
        bool is_quiet =
            is_verified && !changes.is_taken_over && changes.written + changes.deleted + changes.adopted == 0;
        if (import->completed_index != 0)
            return report_completed(import, flags, err);
        if (is_quiet && import->claim != 0) {
            was_end_sent = true;
            if (!import_end(import, flags, &is_ended, err) && !prepare_retry(import, &retry, err))
                break;
        }
        /* In the last case, the response to import_end() was lost. */
        if (is_ended || (is_quiet && import->claim == 0) || (was_end_sent && import->records.claim_revision == 0)) {
            print_summary(admin, &verified, changes.kept);
            return USHER_EXIT_DONE;
        }
        if ((is_verified || changes.is_taken_over) && !may_retry(admin, &retry))
            return report_incomplete(is_quiet || changes.is_taken_over, err);
        if (is_quiet)
            continue;
        if (changes.is_taken_over)
            import->claim = 0;
        is_verified = !changes.is_taken_over && import_verify(import, &verified, err);
        if (!is_verified && !changes.is_taken_over && !prepare_retry(import, &retry, err))
            break;
    }
    return err->exit;
}

/* --- The command --- */
/* Formats the flags that determine the v3 keys. Different flags mean a different import. */
static void format_flags(const struct settings *settings, char flags[IMPORT_FLAGS_BYTES])
{
    const char *prefix = settings->prefix, *transformer = settings->transformer;

    snprintf(flags, IMPORT_FLAGS_BYTES, "%s%s%s%s%s%s", prefix[0] != '\0' ? " --prefix=" : "", prefix,
             settings->has_dest_prefix ? " --dest-prefix=" : "", settings->dest_prefix,
             transformer[0] != '\0' ? " --transformer=" : "", transformer);
}

static enum usher_exit run_import(struct import *import, struct usher_error *err)
{
    struct admin_command *admin = import->admin;
    const struct settings *settings = admin->settings;
    char flags[IMPORT_FLAGS_BYTES];
    struct import_counts counts;
    uint64_t index = 0;
    struct admin_decision awaited = admin_await(
        admin, await_members, &index, deadline_earlier(admin->deadline, deadline_in_ms(ADMIN_PROGRESS_TIMEOUT_MS)));

    if (awaited.action != ADMIN_UNKNOWN)
        return admin_explain(admin, &awaited, err);
    if (!choose_member(import, err))
        return err->exit;
    format_flags(settings, flags);
    if (!pass(import, flags, deadline_in_ms(ADMIN_PROGRESS_TIMEOUT_MS), &counts, err))
        return err->exit;
    if (import->completed_index != 0)
        return report_completed(import, flags, err);
    admin_print(admin,
                "found %zu v2 keys to import: %zu %s, %zu already in v3 with the same value, %zu deleted from v2 since "
                "the last run",
                counts.wanted, counts.written, settings->is_dry_run ? "would be written" : "written", counts.adopted,
                counts.deleted);
    if (settings->is_dry_run)
        return USHER_EXIT_DONE;
    if (counts.is_taken_over && !settings->writers_moved)
        return report_taken_over(admin);
    return settings->writers_moved ? finish(import, flags, err) : follow(import, flags, err);
}

static enum usher_exit run(struct admin_command *admin, struct usher_error *err)
{
    struct import *import = calloc(1, sizeof *import);
    enum usher_exit result;

    if (import == NULL) {
        usher_error_set(err, "out of memory");
        return USHER_EXIT_FAILED;
    }
    /* glibc would raise this threshold after one pass, and the next one's growing arrays would fragment the heap. */
    (void)mallopt(M_MMAP_THRESHOLD, MMAP_FROM_BYTES);
    import->memory_limit_bytes = import_memory_limit("");
    import->admin = admin;
    admin->deadline = admin->settings->timeout_ms > 0 ? deadline_in_ms(admin->settings->timeout_ms) : deadline_never();
    result = run_import(import, err);
    import_tree_done(&import->tree);
    import_records_done(&import->records);
    free(import);
    return result;
}

const struct admin_ops admin_import_v2_ops = {.run = run};
