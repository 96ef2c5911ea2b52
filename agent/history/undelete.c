/* `etcd-usher undelete`: writes keys into the running cluster as they were at a revision. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "history_source.h"
#include "undelete_parts.h"
#include "usher/backup/snapshot/snapshot_location.h"
#include "usher/history/entry_points.h"
#include "usher/util/json_fields.h"
#include "usher/util/key_text.h"

enum { QUOTA_READ_MS = 5000 };

/* --- Output --- */
static size_t sum(const size_t counts[UNDELETE_VERDICTS], enum undelete_verdict first, enum undelete_verdict last)
{
    size_t total = 0;

    for (size_t i = first; i <= last; i++)
        total += counts[i];
    return total;
}

static bool show_plan(struct undelete *run, struct usher_error *err)
{
    const struct timeline_result *source = &run->source;
    size_t count = sum(run->planned, UNDELETE_CREATE, UNDELETE_TOO_LARGE);
    char text[KEY_TEXT_BYTES], cluster[64] = "", received[UTC_TIME_BYTES];

    if (cluster_id_is_known(source->cluster))
        snprintf(cluster, sizeof cluster, " of cluster %" PRIx64, source->cluster.value);
    admin_print(run->admin, "source: revision %" PRIu64 "%s, from %s%s", source->revision, cluster,
                source->base[0] != '\0' ? source->base : "etcd's history",
                source->segment_count > 0 ? " and the continuous backup after it" : "");
    if (source->time_ms != 0)
        admin_print(run->admin, "that revision was received at %s", timeline_time_text(source->time_ms, received));
    admin_print(run->admin, "keys %s %s: %zu", run->admin->settings->has_prefix ? "with the prefix" : "named",
                key_text(run->selected.at, run->selected.bytes, text), count);
    if (!undelete_plan_show(run, err))
        return false;
    undelete_print_counts(run, run->planned, UNDELETE_CREATE);
    if (run->deleted_count > 0)
        admin_print(run->admin,
                    "warning: revision %" PRIu64 " itself deleted %" PRIu64 " of the selected keys, and those are not "
                    "included. To bring them back, use --to-revision=%" PRIu64,
                    source->revision, run->deleted_count, source->revision - 1);
    if (count > 0)
        return true;
    undelete_refuse(run, REASON_UNDELETE_NO_KEYS, err);
    if (run->deleted_count > 0)
        usher_error_seen(err, "the delete is revision %" PRIu64 ", so --to-revision=%" PRIu64 " has the keys",
                         source->revision, source->revision - 1);
    return false;
}

/* After a lost response, our own write looks like a key that is already identical. */
static size_t written_count(const struct undelete *run)
{
    return sum(run->results, UNDELETE_CREATE, UNDELETE_IDENTICAL);
}

static json_t *result_json(const struct undelete *run)
{
    const struct timeline_result *source = &run->source;
    json_t *skipped = json_object();

    for (size_t i = UNDELETE_EXISTS; i < UNDELETE_VERDICTS; i++)
        (void)json_object_set_new(skipped, undelete_verdict_name((enum undelete_verdict)i),
                                  json_integer((json_int_t)run->planned[i] + (json_int_t)run->results[i]));
    return json_pack("{so sI so so sI sI sI sI so sI}", "cluster_id", json_id_or_null(run->cluster.value), "revision",
                     (json_int_t)source->revision, "source_cluster_id", json_id_or_null(source->cluster.value),
                     "snapshot", source->base[0] != '\0' ? foreign_text(source->base) : json_null(), "to_create",
                     (json_int_t)run->planned[UNDELETE_CREATE], "to_overwrite",
                     (json_int_t)run->planned[UNDELETE_OVERWRITE], "identical",
                     (json_int_t)run->planned[UNDELETE_IDENTICAL], "written", (json_int_t)written_count(run), "skipped",
                     skipped, "deleted_at_revision", (json_int_t)run->deleted_count);
}

/* --- The command --- */
static bool check_usage(const struct undelete *run, struct usher_error *err)
{
    const struct settings *settings = run->admin->settings;
    const struct history_settings *history = &settings->history;
    bool is_stdin = strcmp(history->from, "-") == 0;
    char text[KEY_TEXT_BYTES];

    if (!settings->has_prefix && run->selected.bytes == 0) {
        usher_error_set(err, "KEY is empty");
    } else if (history->from[0] == '\0' && history->to.revision == 0 && history->to.time_ms == 0) {
        usher_error_set(err, "--to-revision, --to-time or --from is missing: the state to bring back");
        usher_error_next(err, "find the delete with `etcd-usher changes %s%s`, and give the revision before it",
                         settings->has_prefix ? "--prefix=" : "",
                         key_text(run->selected.at, run->selected.bytes, text));
    } else if (history->to.time_ms != 0 &&
               (is_stdin || (history->from[0] == '\0' && settings->snapshot_to[0] == '\0'))) {
        usher_error_set(err, "--to-time needs a continuous backup, because etcd records no times");
        usher_error_next(err, "name the backup location with --from, or use --to-revision");
    } else if (is_stdin && isatty(STDIN_FILENO) == 1) {
        usher_error_set(err, "standard input is a terminal: redirect a snapshot to it, or name a file");
    } else {
        return true;
    }
    return usher_error_exit(err, USHER_EXIT_USAGE);
}

/* A write beyond the quota raises the NOSPACE alarm, which stops the writes of all clients. */
static bool check_quota(struct undelete *run, struct usher_error *err)
{
    const struct admin_command *admin = run->admin;
    const struct cluster_view *view = &admin->usher.view;
    bool is_checked = false;

    for (size_t i = 0; i < view->list.count; i++) {
        const struct endpoint_view *member = cluster_view_find_endpoint(view, run->cluster, view->list.members[i].id);
        struct member_settings settings = {0};
        enum tri fits;
        if (member == NULL)
            continue;
        admin->world->etcd.read_flags(admin->world->self, &(const char *){member->address}, 1,
                                      deadline_in_ms(QUOTA_READ_MS), &settings);
        fits = undelete_fits(member, settings.quota_bytes, run->growth_bytes);
        is_checked |= fits == TRI_YES;
        if (fits != TRI_NO)
            continue;
        undelete_refuse(run, REASON_UNDELETE_NO_SPACE, err);
        return usher_error_seen(
            err, "%sthey need about %.1f MB, and the database of %s has %.1f MB (%.1f MB in use) of %.1f MB",
            member->no_space.count > 0 ? "a NOSPACE alarm is active; " : "", (double)run->growth_bytes * 1.1 / 1e6,
            member->address, (double)member->db_size_bytes / 1e6, (double)member->db_in_use_bytes / 1e6,
            (double)settings.quota_bytes / 1e6);
    }
    if (!is_checked)
        admin_print(admin, "warning: cannot read etcd's quota. The keys need about %.1f MB",
                    (double)run->growth_bytes * 1.1 / 1e6);
    return true;
}

static bool write_keys(struct undelete *run, size_t count, struct usher_error *err)
{
    bool is_written = undelete_plan_write(run, err);

    undelete_print_counts(run, run->results, UNDELETE_EXISTS);
    admin_print(run->admin, "wrote %s%zu of %zu keys", is_written ? "" : "at least ", written_count(run), count);
    if (!is_written && err->message.next_bytes == 0)
        usher_error_next(err, "run the same command again to write the remaining keys");
    return is_written;
}

/* As in a restore, a dry run and JSON output succeed with the plan alone. */
static bool end_unconfirmed(struct undelete *run, struct usher_error *err)
{
    run->reason = REASON_UNDELETE_UNCONFIRMED;
    if (run->admin->settings->is_dry_run)
        admin_print(run->admin, "this was a dry run: nothing was changed");
    if (run->admin->settings->is_dry_run || admin_wants_json(run->admin))
        return true;
    usher_error_reason(err, run->reason);
    return usher_error_exit(err, USHER_EXIT_USAGE);
}

static bool undelete(struct undelete *run, struct usher_error *err)
{
    struct admin_command *admin = run->admin;
    const struct settings *settings = admin->settings;
    size_t count;

    if (!check_usage(run, err))
        return false;
    scratch_remove_abandoned(run->directory);
    admin->deadline = admin_timeout(admin);
    if (!undelete_connect(run, err) || !undelete_read_source(run, err) || !show_plan(run, err))
        return false;
    count = sum(run->planned, UNDELETE_CREATE, UNDELETE_OVERWRITE);
    if (count > 0 && (!undelete_connect(run, err) || !check_quota(run, err)))
        return false;
    if (count > 0 && settings->is_dry_run)
        return end_unconfirmed(run, err);
    if (count > 0 && !settings->restore.is_confirmed) {
        if (admin->confirm == NULL || admin_wants_json(admin) ||
            !admin->confirm(admin->callback_self, "Type \"yes\" to write these keys: "))
            return end_unconfirmed(run, err);
        admin->deadline = admin_timeout(admin); /* the prompt may have waited for hours */
        if (!undelete_connect(run, err) || !check_quota(run, err))
            return false;
    }
    if (count > 0 && !write_keys(run, count, err))
        return false;
    if (!settings->is_dry_run && run->planned[UNDELETE_TOO_LARGE] + run->results[UNDELETE_TOO_LARGE] > 0)
        return undelete_refuse(run, REASON_UNDELETE_TOO_LARGE, err);
    run->reason = count > 0 ? REASON_UNDELETE_DONE : REASON_UNDELETE_NOTHING;
    if (count == 0)
        admin_print(admin, "%s", reason_sentence(run->reason));
    return true;
}

static enum usher_exit run_command(struct admin_command *admin, struct usher_error *err)
{
    const struct settings *settings = admin->settings;
    const char *selected = settings->has_prefix ? settings->prefix : settings->operands[0];
    struct undelete *run = calloc(1, sizeof *run);
    enum usher_exit result;

    admin_redirect_progress(admin, false);
    if (run == NULL) {
        usher_error_set(err, "out of memory");
        admin_print_result(admin, USHER_EXIT_FAILED, REASON_COMMAND_FAILED, err, NULL);
        return USHER_EXIT_FAILED;
    }
    run->admin = admin;
    run->selected = (struct byte_view){(const uint8_t *)selected, strlen(selected)};
    run->directory = scratch_parent(settings);
    result = undelete(run, err) ? USHER_EXIT_DONE : err->exit;
    admin_print_result(admin, result, run->reason, err, result_json(run));
    if (run->plan != NULL)
        (void)fclose(run->plan);
    bounded_text_done(&run->batch_bytes);
    free(run);
    return result;
}

const struct admin_ops admin_undelete_ops = {.read_input = snapshot_read_key, .run = run_command};
