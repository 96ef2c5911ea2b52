/* The files in the backup locations, and what each really holds. A location is scanned whenever a snapshot command
 * ends. */
#include <dirent.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "defects.h"
#include "usher/backup/store/location.h"

enum { BACKUPS_MAX = 1024 };

static struct backup backups[BACKUPS_MAX]; /* in the order of their arrival */
static size_t backup_count;

const char *backups_location(const struct sim_set *site) { return sim_pods.of[site->first_slot].settings.snapshot_to; }

size_t backups_list(const struct sim_set *site, const struct backup *out[], size_t max)
{
    size_t count = 0;

    for (size_t i = 0; i < backup_count && count < max; i++)
        if (strcmp(backups[i].location, backups_location(site)) == 0)
            out[count++] = &backups[i];
    return count;
}

static void add(const char *location, const char *file_name, const struct snapshot_name *name)
{
    struct backup *backup = &backups[backup_count];
    char path[PATH_BYTES + NAME_BYTES];

    if (++backup_count == BACKUPS_MAX)
        rules_broken("%d snapshots are kept", BACKUPS_MAX);
    snprintf(path, sizeof path, "%s/%s", location + strlen("file:"), file_name);
    *backup = (struct backup){.location = location,
                              .data = database_read(path),
                              .named_revision = name->revision,
                              .seen_at_ms = sim_now_ms()};
    snprintf(backup->name, sizeof backup->name, "%s", file_name);
    if (backup->data.cluster == NULL || !cluster_id_equals(backup->data.cluster->id, name->cluster) ||
        etcd_revision(backup->data) < name->revision)
        rules_broken("R6: %s does not hold what its name says", path);
    shipping_note_snapshot(location, name->cluster, name->revision);
    sim_counts.snapshots++;
}

/* Directly, or through the restores that led to `data`. */
static bool contains(struct sim_data data, const struct sim_cluster *cluster, uint64_t revision)
{
    while (data.cluster != NULL && data.cluster != cluster)
        data = data.cluster->origin;
    return data.cluster != NULL && etcd_revision(data) >= revision;
}

/* A scenario is shorter than the week for which the last snapshot of a replaced cluster is held. */
static void check_deletion(const struct backup *deleted, const bool is_present[BACKUPS_MAX], unsigned keep)
{
    const struct sim_cluster *cluster = deleted->data.cluster;
    unsigned left = 0, newer = 0;
    bool is_contained = false;

    for (size_t i = 0; i < backup_count; i++) {
        left += is_present[i] ? 1 : 0;
        newer += is_present[i] && !data_is_newer(deleted->data, backups[i].data) ? 1 : 0;
        is_contained |= is_present[i] && contains(backups[i].data, cluster, deleted->named_revision);
    }
    if (keep == 0 || left < keep || newer == 0)
        rules_broken("R2: %s was deleted; %u snapshots are left, %u of them newer, and %u are to be kept",
                     deleted->name, left, newer, keep);
    if (!is_contained)
        rules_broken("R2: %s was deleted, and no snapshot that is left has its writes", deleted->name);
}

void backups_scan(const struct sim_set *site)
{
    const char *location = backups_location(site);
    DIR *directory = opendir(location + strlen("file:"));
    bool is_present[BACKUPS_MAX] = {false};
    struct snapshot_name name;
    size_t kept = 0;

    for (const struct dirent *entry; directory != NULL && (entry = libc_read_directory(directory)) != NULL;) {
        size_t at = 0;
        if (!snapshot_name_read(entry->d_name, &name) || rehearsal_owns(name.cluster))
            continue;
        while (at < backup_count &&
               (strcmp(backups[at].name, entry->d_name) != 0 || strcmp(backups[at].location, location) != 0))
            at++;
        if (at == backup_count)
            add(location, entry->d_name, &name);
        is_present[at] = true;
    }
    if (directory != NULL)
        closedir(directory);
    for (size_t i = 0; i < backup_count; i++)
        if (!is_present[i] && strcmp(backups[i].location, location) == 0)
            check_deletion(&backups[i], is_present, sim_pods.of[site->first_slot].settings.snapshot_keep);
    for (size_t i = 0; i < backup_count; i++)
        if (is_present[i] || strcmp(backups[i].location, location) != 0)
            backups[kept++] = backups[i];
    backup_count = kept;
}

void backups_lose(const struct sim_set *site, int64_t kept_until_ms)
{
    char path[PATH_BYTES + NAME_BYTES];
    size_t kept = 0;

    for (size_t i = 0; i < backup_count; i++) {
        snprintf(path, sizeof path, "%s/%s", backups[i].location + strlen("file:"), backups[i].name);
        if (backups[i].seen_at_ms <= kept_until_ms || strcmp(backups[i].location, backups_location(site)) != 0)
            backups[kept++] = backups[i];
        else if (unlink(path) != 0)
            rules_broken("the simulator cannot delete %s", path);
    }
    backup_count = kept;
}
