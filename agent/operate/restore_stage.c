/* Brings the source of a restore onto this member's volume while the cluster still runs: the download is no part of the
 * outage, and the agents need no credentials for the backup location. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "restore_parts.h"
#include "snapshot_location.h"
#include "usher/disk/snapshot_file.h"
#include "usher/util/atomic_file.h"

/* The object store may have been on the lost nodes, and a rescue lists it only for comparison. */
enum { LIST_MS = 30 * 1000, RESCUE_LIST_MS = 10 * 1000 };

static bool name_source(struct restore_run *run, const char *location, struct usher_error *err)
{
    struct restore_source *chosen = &run->facts.chosen;
    const char *slash = strrchr(location, '/');
    struct snapshot_name name;

    if (strlen(location) >= sizeof chosen->name)
        return usher_error_set(err, "the snapshot's location is longer than %zu bytes", sizeof chosen->name - 1);
    memcpy(chosen->name, location, strlen(location) + 1);
    if (slash != NULL && snapshot_name_read(slash + 1, &name))
        chosen->cluster = name.cluster;
    return true;
}

static bool open_store(struct restore_run *run, struct usher_error *err)
{
    const struct store_limits limits = snapshot_limits(run->admin, admin_timeout(run->admin));
    char newest[STORE_TEXT_BYTES];

    if (!snapshot_open_location(run->admin, &run->store, err) || !store_find_newest(run->store, &limits, newest, err))
        return false;
    store_location_format(store_location(run->store), run->folder);
    if (strcmp(run->folder, newest) != 0)
        run->facts.folder = run->folder;
    return name_source(run, newest, err);
}

bool restore_open_source(struct restore_run *run, struct usher_error *err)
{
    const struct settings *settings = run->admin->settings;
    struct restore_source *chosen = &run->facts.chosen;

    if (run->facts.mode == RESTORE_FROM_VOLUME) {
        snprintf(chosen->name, sizeof chosen->name, RESTORE_VOLUME "%s", settings->join.slot_name);
        chosen->is_volume = true;
    }
    if (run->facts.mode != RESTORE_FROM_SNAPSHOT)
        return true;
    if (strcmp(settings->operands[0], "-") != 0)
        return open_store(run, err);
    return isatty(STDIN_FILENO) == 1
               ? usher_error_set(err, "standard input is a terminal: redirect a snapshot to it, or name a file")
               : name_source(run, RESTORE_STDIN, err);
}

static bool take_piece(void *self, const void *piece, size_t bytes, uint64_t left_bytes, struct usher_error *err)
{
    struct atomic_file *file = self;

    return atomic_file_has_space(file, bytes + left_bytes, err) && atomic_file_write(file, piece, bytes, err);
}

static bool copy_volume(const struct restore_run *run, const char *path, struct deadline deadline,
                        struct usher_error *err)
{
    struct atomic_file file = {.fd = -1, .directory = -1};
    const struct volume_sink sink = {&file, take_piece};
    bool is_copied = atomic_file_begin(&file, path, err) &&
                     volume_copy(run->admin->settings->data_dir, &sink, deadline, err) &&
                     atomic_file_commit(&file, err);

    atomic_file_close(&file);
    return is_copied;
}

static void add_backup(struct restore_run *run, const struct store_entry *entry)
{
    struct restore_source *source = &run->backups[run->backup_count];

    if (entry == NULL || run->backup_count == sizeof run->backups / sizeof run->backups[0] ||
        strlen(entry->location) >= sizeof source->name)
        return;
    *source = (struct restore_source){
        .cluster = entry->name.cluster, .revision = entry->name.revision, .at_s = entry->time_s};
    memcpy(source->name, entry->location, strlen(entry->location) + 1);
    run->backup_count++;
    restore_sources_add(&run->facts.sources, source);
}

/* Keeps our cluster's newest snapshot, and the one with the highest revision, which the new cluster must exceed. */
static void list_location(struct restore_run *run, struct store *store, const char *location)
{
    const struct store_limits limits =
        snapshot_limits(run->admin, deadline_in_ms(run->facts.mode == RESTORE_FROM_VOLUME ? RESCUE_LIST_MS : LIST_MS));
    struct cluster_id ours = restore_target_cluster(&run->admin->usher.record);
    const struct store_entry *newest = NULL, *highest = NULL;
    struct store_entry *entries = NULL;
    struct usher_error err = {0};
    size_t count = 0;

    if (!store_list(store, &limits, &entries, &count, &err))
        admin_print(run->admin, "warning: not checked whether %s holds a newer snapshot: %.1500s", location, err.text);
    for (size_t i = 0; i < count; i++) {
        if (strcmp(entries[i].location, run->facts.chosen.name) == 0)
            run->facts.chosen.at_s = entries[i].time_s;
        if (cluster_id_equals(entries[i].name.cluster, ours) &&
            (newest == NULL || entries[i].name.revision >= newest->name.revision))
            newest = &entries[i];
        if (highest == NULL || entries[i].name.revision >= highest->name.revision)
            highest = &entries[i];
    }
    add_backup(run, newest);
    add_backup(run, highest);
    free(entries);
}

void restore_list_backups(struct restore_run *run)
{
    const struct settings *settings = run->admin->settings;
    struct usher_error err = {0};
    struct store *scheduled = NULL;
    char text[STORE_TEXT_BYTES];

    run->backup_count = 0;
    run->has_listed = true;
    if (run->store != NULL)
        list_location(run, run->store, run->folder);
    if (settings->snapshot_to[0] == '\0')
        return;
    if (!store_open(settings->snapshot_to, settings, environ, &scheduled, &err)) {
        if (strcmp(settings->snapshot_to, run->folder) != 0)
            admin_print(run->admin, "warning: not checked whether %s holds a newer snapshot: %.1500s",
                        settings->snapshot_to, err.text);
        return;
    }
    store_location_format(store_location(scheduled), text);
    if (strcmp(text, run->folder) != 0)
        list_location(run, scheduled, text);
    store_close(scheduled);
}

static bool fetch(struct restore_run *run, const struct store_limits *limits, const char *path, struct usher_error *err)
{
    if (run->facts.mode == RESTORE_FROM_VOLUME)
        return copy_volume(run, path, limits->deadline, err);
    if (run->store == NULL)
        return store_receive(STDIN_FILENO, "the uploaded file", limits, path, NULL, &(struct store_result){0}, err);
    /* A newer snapshot may have arrived in the folder since it was listed. */
    return store_fetch(run->store, limits, path, err) && name_source(run, store_fetched(run->store), err);
}

bool restore_stage(struct restore_run *run, struct usher_error *err)
{
    const struct settings *settings = run->admin->settings;
    const struct store_limits limits = snapshot_limits(run->admin, admin_timeout(run->admin));
    char path[STAGED_PATH_BYTES];

    /* Removes the files of runs that were killed. */
    snapshot_file_discard_staged(settings->data_dir, run->admin->usher.record.restore.id);
    snapshot_file_staged_path(settings->data_dir, run->id, path);
    if (!fetch(run, &limits, path, err))
        return false;
    if (settings->resets_root_password && !password_reset_in_snapshot(&settings->tls, path, run->reset_users, err))
        return false;
    run->facts.is_staged = true;
    restore_list_backups(run);
    return true;
}
