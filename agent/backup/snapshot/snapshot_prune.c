#include "snapshot_prune.h"

#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "usher/backup/rules/shipping_decision.h"
#include "usher/member/join/observe.h"
#include "usher/record/shipping_json.h"
#include "usher/util/temporary_file.h"
#include "usher/volume/data_dir.h"

enum { PRUNE_LEAST_MS = 60 * 1000, PRUNE_SHARE = 16 };

/* Leaves room for a database that grows by half. */
static bool is_space_short(const struct snapshot_target *target, uint64_t bytes)
{
    const struct store_location *location = store_location(target->store);
    int64_t free_bytes = location->kind == STORE_FILE ? data_dir_free_bytes(location->path) : -1;

    return free_bytes >= 0 && (uint64_t)free_bytes < store_space_for_snapshot(bytes);
}

static bool has_diverged(const struct admin_command *admin, const struct snapshot_target *target)
{
    const struct settings *settings = admin->settings;
    struct shipping_progress progress;

    return shipping_file_read(settings->data_dir, target->name.cluster, shipping_location_id(settings->operands[0]),
                              &progress) &&
           progress.has_diverged;
}

/* A year of segments takes hours to delete, and the sidecar learns of the snapshot only when its job ends. The next
 * snapshot continues. */
static struct store_limits retention_limits(const struct admin_command *admin, const struct snapshot_target *target)
{
    const struct settings *settings = admin->settings;
    struct store_limits limits = target->limits;

    if (settings->is_scheduled)
        limits.deadline = deadline_earlier(limits.deadline,
                                           deadline_in_ms(PRUNE_LEAST_MS + settings->snapshot_every_ms / PRUNE_SHARE));
    return limits;
}

static bool has_flag(const struct settings *settings, const char *flag)
{
    for (int i = 1; i < settings->argument_count; i++) {
        const char *word = settings->arguments[i];
        if (strcspn(word, "=") == strlen(flag) && strncmp(word, flag, strlen(flag)) == 0)
            return true;
    }
    return false;
}

/* True if the schedule has a location, and the snapshot went to another one, such as an archive. */
static bool is_other_location(const struct admin_command *admin, const struct snapshot_target *target)
{
    const struct settings *settings = admin->settings;
    const struct store_location *used = store_location(target->store);
    struct store_location configured;
    struct usher_error ignored = {0};

    if (settings->snapshot_to[0] == '\0')
        return false;
    if (!store_location_parse(settings->snapshot_to, &configured, &ignored))
        return true;
    return used->kind != configured.kind || strcmp(used->bucket, configured.bucket) != 0 ||
           strcmp(used->path, configured.path) != 0 ||
           (used->kind != STORE_FILE && has_flag(settings, "--s3-endpoint"));
}

/* A command in a pod inherits the variables of the schedule. In another location they can protect files, but only a
 * flag can cause a deletion. A count alone deletes nothing in a bucket. */
static bool retention_applies(const struct admin_command *admin, const struct snapshot_target *target)
{
    const struct settings *settings = admin->settings;
    bool has_count = settings->snapshot_keep > 0, has_period = settings->snapshot_keep_for_ms > 0;

    if (!is_other_location(admin, target))
        return has_count || has_period;
    if (has_period && has_flag(settings, "--snapshot-keep-for"))
        return true;
    return has_count && has_flag(settings, "--snapshot-keep") && store_location(target->store)->kind == STORE_FILE;
}

void snapshot_report_deletions(const struct admin_command *admin, const struct snapshot_target *target)
{
    const struct settings *settings = admin->settings;
    struct store_deletions deleted = target->store != NULL ? store_deleted(target->store) : (struct store_deletions){0};

    if (deleted.snapshots > 0 || deleted.other_files > 0)
        admin_print(admin, "%sretention deleted old backups in %s (snapshots: %llu, segments and markers: %llu)",
                    settings->is_scheduled ? JOB_INFO_PREFIX : "", settings->operands[0],
                    (unsigned long long)deleted.snapshots, (unsigned long long)deleted.other_files);
}

/* Returns false if nothing may be deleted. */
static bool read_retention(struct admin_command *admin, const struct snapshot_target *target,
                           struct snapshot_retention *out)
{
    const struct settings *settings = admin->settings;
    struct usher *usher = &admin->usher;

    if (!snapshot_target_is_series(target) || settings->from_volume || !retention_applies(admin, target))
        return false;
    if (has_diverged(admin, target)) {
        admin_print(admin, "warning: nothing is deleted, because the location has writes that the cluster lost");
        return false;
    }
    observe_record(usher);
    if (usher->record.state == RECORD_UNREADABLE)
        admin_print(admin, "warning: the set record cannot be read, so snapshots from before a restore are kept: %s",
                    usher->observed.record_problem.text);
    *out = (struct snapshot_retention){.keep = settings->snapshot_keep,
                                       .keep_for_s = settings->snapshot_keep_for_ms / 1000,
                                       .verified = target->name,
                                       .record = &usher->record};
    if (settings->snapshot_changes_ms > 0)
        out->every_s = settings->snapshot_every_ms / 1000;
    return true;
}

/* A network file system dates a new file by the server's clock. Returns 0 if no file can be created. */
static int64_t read_store_clock_s(const struct snapshot_target *target)
{
    int fd = temporary_file_open(store_location(target->store)->path);
    struct stat file;
    bool is_read = fd >= 0 && fstat(fd, &file) == 0;

    if (fd >= 0)
        close(fd);
    return is_read ? (int64_t)file.st_mtime : 0;
}

/* Only an attempt shows how much space a compressed snapshot needs. */
bool snapshot_make_room(struct admin_command *admin, struct snapshot_target *target)
{
    const struct store_limits limits = retention_limits(admin, target);
    struct snapshot_retention retention;
    struct usher_error why = {0};
    uint64_t deleted;

    if (!target->has_write_failed || !snapshot_target_is_series(target) ||
        !is_space_short(target, target->database_bytes) || !read_retention(admin, target, &retention) ||
        !snapshot_target_restart(target))
        return false;
    retention.is_before_write = true;
    retention.verified.stored_s = read_store_clock_s(target);
    deleted = store_deleted(target->store).snapshots;
    if (!store_prune(target->store, &retention, &limits, &why))
        admin_print(admin, "warning: cannot make room for the snapshot: %s", why.text);
    return store_deleted(target->store).snapshots > deleted;
}

void snapshot_prune(struct admin_command *admin, const struct snapshot_target *target, struct message *out_warning)
{
    const struct store_limits limits = retention_limits(admin, target);
    struct snapshot_retention retention;
    struct usher_error why = {0};

    if (!read_retention(admin, target, &retention))
        return;
    retention.is_space_short = is_space_short(target, store_written_bytes(target->store));
    retention.is_bucket = store_location(target->store)->kind != STORE_FILE;
    retention.pause_max_s = 2 * admin->settings->snapshot_every_ms / 1000; /* the store may share a wrong clock */
    if (store_prune(target->store, &retention, &limits, &why))
        return;
    *out_warning = why.message;
    message_prepend(out_warning, "%s: ", reason_sentence(REASON_STORE_NOT_PRUNED));
    if (!admin->settings->is_scheduled) /* the sidecar logs it */
        admin_print(admin, "warning: %s", out_warning->text);
}
