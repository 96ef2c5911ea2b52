/* `etcd-usher archives`: lists the archives of old data on this volume, and deletes them on request. */
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "usher/cli/command.h"
#include "usher/destructive/destructive.h"
#include "usher/maintain/entry_points.h"
#include "usher/server/control.h"
#include "usher/util/json_fields.h"
#include "usher/volume/data_dir.h"
#include "usher/volume/wal_header.h"

enum { STATUS_LIMIT_MS = 5000 };

#define MB(bytes) ((double)(bytes) / 1e6)

/* Ready means a voter that has just served a linearizable read, in a cluster that no restore has replaced. */
static bool check_status(const struct settings *settings, const json_t *status, struct usher_error *err)
{
    const char *sentence = json_get_text(status, "ready_sentence");
    char member[ID_TEXT_BYTES];
    struct wal_facts wal;

    if (!json_text_is(status, "ready_reason", reason_name(REASON_READY)))
        return usher_error_set(err, "%s", sentence != NULL ? sentence : "the sidecar's status cannot be read");
    wal_header_read(settings->data_dir, settings->wal_dir, &wal, NULL);
    id_to_hex(wal.member.value, member);
    return (wal.state == WAL_IDS && json_text_is(status, "member_id", member)) ||
           usher_error_set(err, "the sidecar at %s does not serve the member in %s", settings->plan_dir,
                           settings->data_dir);
}

static bool is_serving_voter(const struct settings *settings, struct usher_error *err)
{
    struct control_verdict verdict = {.exit = USHER_EXIT_FAILED};
    struct bounded_text text = {.max_bytes = CONTROL_ANSWER_BYTES};
    bool is_serving;

    is_serving = control_ask(settings->plan_dir, CONTROL_STATUS, deadline_in_ms(STATUS_LIMIT_MS), NULL, NULL, &verdict,
                             &text, err);
    if (is_serving) {
        json_t *status = json_loads(bounded_text_c(&text), 0, NULL);
        is_serving = check_status(settings, status, err);
        json_decref(status);
    }
    bounded_text_done(&text);
    return is_serving;
}

static bool is_deleting(const struct settings *settings)
{
    return settings->deletes_replaced || settings->delete_archive[0] != '\0';
}

static void select_archives(const struct settings *settings, struct archive_list *list)
{
    size_t count = 0;

    for (size_t i = 0; i < list->count; i++) {
        const char *name = list->archives[i].name;
        if (strcmp(name, settings->delete_archive) == 0 || (settings->deletes_replaced && archive_is_replaced(name)))
            list->archives[count++] = list->archives[i];
    }
    list->count = count;
}

/* Leaves in the list what was deleted, or what a dry run would delete. `err` describes a refusal or failure. */
static enum reason delete_archives(const struct settings *settings, struct archive_list *list, struct usher_error *err)
{
    select_archives(settings, list);
    if (list->count == 0 && !settings->deletes_replaced) {
        usher_error_set(err, "%s in %s", settings->delete_archive, settings->data_dir);
        return REASON_ARCHIVE_NOT_FOUND;
    }
    if (list->count > 0 && settings->deletes_replaced && !is_serving_voter(settings, err)) {
        list->count = 0;
        return REASON_ARCHIVES_STILL_NEEDED;
    }
    if (settings->is_dry_run)
        return REASON_ARCHIVES_LISTED;
    for (size_t i = 0; i < list->count; i++) {
        if (!archive_delete(settings->data_dir, settings->wal_dir, &list->archives[i], err)) {
            list->count = i;
            return REASON_ARCHIVES_FAILED;
        }
    }
    return REASON_ARCHIVES_DELETED;
}

static bool is_success(enum reason reason)
{
    return reason == REASON_ARCHIVES_LISTED || reason == REASON_ARCHIVES_DELETED;
}

static bool print_json(const struct settings *settings, const struct archive_list *list, enum reason reason,
                       const char *message)
{
    struct archive_usage usage = archive_list_usage(list);
    json_t *rows = json_array(), *root;
    bool is_complete = true;

    for (size_t i = 0; i < list->count; i++) {
        const struct archive *archive = &list->archives[i];
        json_t *row = json_pack("{s:o, s:s?, s:o, s:I}", "name", foreign_text(archive->name), "time",
                                archive->time[0] != '\0' ? archive->time : NULL, "why",
                                archive->why[0] != '\0' ? foreign_text(archive->why) : json_null(), "bytes",
                                (json_int_t)archive->bytes);
        is_complete &= json_array_append_new(rows, row) == 0;
    }
    root = json_pack("{s:s, s:o, s:b, s:o, s:I, s:I}", "reason", reason_name(reason), "message", foreign_text(message),
                     "dry_run", settings->is_dry_run, "archives", rows, "bytes", (json_int_t)usage.bytes,
                     "replaced_bytes", (json_int_t)usage.replaced_bytes);
    /* Installed plugins add "ok" to --output=json themselves. */
    if (settings->is_for_plugin)
        is_complete &= json_object_set_new(root, "ok", json_boolean(is_success(reason))) == 0;
    is_complete = is_complete && root != NULL && json_dumpf(root, stdout, JSON_COMPACT) == 0 && putchar('\n') != EOF;
    json_decref(root);
    return is_complete;
}

static void print_rows(const struct archive_list *list)
{
    if (list->count > 0)
        printf("%-20s  %-10s  %11s  %s\n", "TIME", "WHY", "SIZE", "NAME");
    for (size_t i = 0; i < list->count; i++) {
        const struct archive *archive = &list->archives[i];
        printf("%-20s  %-10s  %8.1f MB  %s\n", archive->time[0] != '\0' ? archive->time : "-",
               archive->why[0] != '\0' ? archive->why : "-", MB(archive->bytes), archive->name);
    }
}

static void summarize(const struct settings *settings, const struct archive_list *list, struct message *out)
{
    struct archive_usage usage = archive_list_usage(list);
    const char *plural = list->count == 1 ? "" : "s";

    if (is_deleting(settings))
        message_set(out, "%s %zu archive%s (%.1f MB)", settings->is_dry_run ? "dry run: would delete" : "deleted",
                    list->count, plural, MB(usage.bytes));
    else if (usage.replaced_count > 0 && !settings->is_for_plugin) /* the plugin advises its own command */
        message_set(out, "%zu archive%s (%.1f MB); `etcd-usher archives --delete-replaced` frees %.1f MB", list->count,
                    plural, MB(usage.bytes), MB(usage.replaced_bytes));
    else
        message_set(out, "%zu archive%s (%.1f MB)", list->count, plural, MB(usage.bytes));
}

static enum usher_exit run(const struct settings *settings, const char *name)
{
    struct archive_list list = {0};
    struct usher_error err = {0};
    enum reason reason = REASON_ARCHIVES_FAILED;
    enum usher_exit result;
    struct message message;
    char before[64];

    if (archive_list_read(settings->data_dir, settings->wal_dir, &list, &err))
        reason = is_deleting(settings) ? delete_archives(settings, &list, &err) : REASON_ARCHIVES_LISTED;
    if (is_success(reason)) {
        result = USHER_EXIT_DONE;
        summarize(settings, &list, &message);
    } else {
        result = reason == REASON_ARCHIVES_FAILED ? USHER_EXIT_FAILED : USHER_EXIT_REFUSED;
        message_set_reason(&message, reason);
        message_seen(&message, "%s", err.text);
        snprintf(before, sizeof before, "etcd-usher %s: ", name);
        message_print(stderr, before, &message, "");
    }
    if (settings->output != STATUS_OUTPUT_JSON) {
        print_rows(&list);
        if (result == USHER_EXIT_DONE)
            puts(message.text);
    }
    if ((settings->output == STATUS_OUTPUT_JSON || settings->is_for_plugin) &&
        !print_json(settings, &list, reason, message.text))
        result = USHER_EXIT_FAILED;
    archive_list_done(&list);
    return result;
}

enum usher_exit command_archives(const struct command *command, int argc, char *argv[])
{
    return command_run(command, argc, argv, run);
}
