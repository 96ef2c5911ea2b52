/* The jobs with which `init` and the sidecar read a backup location. They do not handle SIGTERM, so that it ends them
 * even on a volume that hangs. */
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "usher/backup/continuous/timeline.h"
#include "usher/backup/entry_points.h"
#include "usher/io/job_api.h"
#include "usher/member/restore/rules/restore_sources.h"
#include "usher/record/record_json.h"
#include "usher/util/footprint.h"
#include "usher/util/json_fields.h"
#include "usher/volume/data_dir.h"
#include "usher/volume/password.h"

/* A missing snapshot or permission may appear later. */
enum { RETRY_S = 15 };

/* `operand` is the command's second argument. */
typedef bool location_reader(const struct settings *settings, struct store *store, const char *operand,
                             struct usher_error *err);

static struct store_limits limits_of(const struct settings *settings)
{
    return (struct store_limits){.deadline = settings->timeout_ms > 0 ? deadline_in_ms(settings->timeout_ms)
                                                                      : deadline_never()};
}

static bool attempt(const struct settings *settings, location_reader *reader, struct usher_error *err)
{
    struct store *store = NULL;
    bool is_done = store_open(settings->operands[0], settings, environ, &store, err) &&
                   reader(settings, store, settings->operands[1], err);

    store_close(store);
    return is_done;
}

/* The result so far is {"failure": MESSAGE} during the pause, and {} during an attempt. */
static bool pause_after_failure(const struct usher_error *err)
{
    if (!json_print_line(stdout, json_pack("{so}", "failure", foreign_text(err->text))) || fflush(stdout) != 0)
        return false;
    (void)sleep(RETRY_S);
    return json_print_line(stdout, json_object()) && fflush(stdout) == 0;
}

/* With --scheduled, this process retries by itself, because it cannot read a key or credentials from a pipe twice. */
static bool attempt_until_done(const struct settings *settings, location_reader *reader, struct usher_error *err)
{
    while (!attempt(settings, reader, err))
        if (!settings->is_scheduled || usher_error_is_out_of_memory(err) || !pause_after_failure(err))
            return false;
    return true;
}

static enum usher_exit read_location(const struct command *command, int argc, char *argv[], location_reader *reader)
{
    enum usher_exit result = USHER_EXIT_FAILED;
    struct settings *settings = command_read_settings(command, argc, argv, &result);
    struct usher_error err = {0};
    bool is_done;

    if (settings == NULL)
        return result;
    if (settings->operand_count != 2) {
        free(settings);
        return help_usage_error(command);
    }
    command_harden();
    footprint_shrink_thread_stacks();
    is_done = attempt_until_done(settings, reader, &err);
    free(settings);
    if (is_done)
        return USHER_EXIT_DONE;
    return command_report(argv[0], err.exit == USHER_EXIT_USAGE ? USHER_EXIT_USAGE : USHER_EXIT_FAILED, &err);
}

/* --- `etcd-usher fetch-snapshot LOCATION FILE` --- */
static void print_outcome(const struct timeline_result *result, const char *reset_users)
{
    if (reset_users[0] != '\0')
        fprintf(stderr,
                JOB_INFO_PREFIX
                "set the password of %s to the agent's current one in the copy of %s (--reset-root-password)\n",
                reset_users, result->base);
    if (result->continues_to > 0)
        fprintf(stderr,
                JOB_WARNING_PREFIX
                "--restore-from names one snapshot, so the later changes in the segments beside it are not restored. "
                "To get them, restore %s again with --to-revision=%" PRIu64 "\n",
                result->base, result->continues_to);
    if (result->is_folded)
        fprintf(stderr, JOB_INFO_PREFIX "restoring revision %" PRIu64 ", the newest change: %s and %zu segments\n",
                result->revision, result->base, result->segment_count);
}

/* The file gets its name last, so that the agent never reads one whose password is half reset. */
static bool fetch(const struct settings *settings, struct store *store, const char *path, struct usher_error *err)
{
    const struct store_limits limits = limits_of(settings);
    const struct timeline_request request = {.store = store, .limits = &limits, .has_no_target_flags = true};
    char unfinished[PATH_MAX], users[PASSWORD_USERS_BYTES] = "";
    struct timeline_result result = {0};

    if (snprintf(unfinished, sizeof unfinished, "%s" RESTORE_UNFINISHED, path) >= (int)sizeof unfinished)
        return usher_error_set(err, "the path of FILE is too long");
    if (access(path, F_OK) == 0)
        return usher_error_set(err, "%s already exists", path);
    (void)unlink(unfinished); /* of an attempt that was killed */
    if (timeline_fetch(&request, unfinished, &result, err) &&
        (!settings->resets_root_password || password_reset_in_snapshot(&settings->tls, unfinished, users, err)) &&
        (rename(unfinished, path) == 0 || usher_error_errno(err, errno, "cannot rename %s", unfinished))) {
        print_outcome(&result, users);
        return true;
    }
    (void)unlink(unfinished);
    return false;
}

enum usher_exit command_fetch_snapshot(const struct command *command, int argc, char *argv[])
{
    return read_location(command, argc, argv, fetch);
}

/* --- `etcd-usher find-snapshot LOCATION CLUSTER_IDS` --- */
/* Fills the record's cluster from the first ID, and the clusters that it has replaced from the others. */
static bool parse_lineage(const char *text, struct set_record *out)
{
    for (size_t count = 0; count <= FORGOTTEN_MAX; count++) {
        struct cluster_id *id = count == 0 ? &out->cluster : &out->replaced[out->replaced_count++];
        size_t length = strcspn(text, ",");
        char hex[ID_TEXT_BYTES];

        snprintf(hex, sizeof hex, "%.*s", (int)length, text);
        if (length >= sizeof hex || !id_from_hex(hex, &id->value))
            return false;
        if (text[length] == '\0')
            return true;
        text += length + 1;
    }
    return false;
}

/* The location may be shared with other clusters. */
static struct taken_snapshot newest_of(const struct set_record *lineage, const struct store_entry *entries,
                                       size_t count)
{
    struct taken_snapshot newest = {0};

    for (size_t i = 0; i < count; i++) {
        const struct snapshot_name *name = &entries[i].name;
        const struct restore_source source = {.cluster = name->cluster, .revision = name->revision};
        const struct restore_source best = {.cluster = newest.cluster, .revision = newest.revision};
        bool is_ours =
            cluster_id_equals(name->cluster, lineage->cluster) || set_record_replaced(lineage, name->cluster);

        if (!is_ours || strlen(entries[i].location) >= sizeof newest.location ||
            (newest.revision > 0 && restore_source_is_newer(lineage, &best, &source)))
            continue;
        newest =
            (struct taken_snapshot){.cluster = name->cluster, .revision = name->revision, .at_s = entries[i].time_s};
        memcpy(newest.location, entries[i].location, strlen(entries[i].location) + 1);
    }
    return newest;
}

static bool find(const struct settings *settings, struct store *store, const char *cluster_ids, struct usher_error *err)
{
    const struct store_limits limits = limits_of(settings);
    struct set_record lineage = {.state = RECORD_CLUSTER};
    struct store_entry *entries = NULL;
    struct taken_snapshot newest;
    size_t count = 0;

    if (!parse_lineage(cluster_ids, &lineage)) {
        usher_error_set(err, "CLUSTER_IDS: expected at most %d hexadecimal IDs, separated by commas",
                        FORGOTTEN_MAX + 1);
        return usher_error_exit(err, USHER_EXIT_USAGE);
    }
    if (!store_list(store, &limits, &entries, &count, err))
        return false;
    newest = newest_of(&lineage, entries, count);
    free(entries);
    return newest.location[0] == '\0' || json_print_line(stdout, taken_snapshot_new(&newest)) ||
           usher_error_set(err, "cannot print the result");
}

enum usher_exit command_find_snapshot(const struct command *command, int argc, char *argv[])
{
    return read_location(command, argc, argv, find);
}
