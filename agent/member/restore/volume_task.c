/* Watches the data volume for a restore: tries whether it can be written, and deletes the copy of a snapshot that a
 * killed command has left on it. */
#include <sys/file.h>
#include <unistd.h>

#include "usher/member/entry_points.h"
#include "usher/member/tasks/task.h"
#include "usher/volume/scratch.h"
#include "usher/volume/snapshot_file.h"
#include "usher/volume/volume_probe.h"

enum { TRY_EVERY_MS = 60 * 1000, TRY_AGAIN_MS = 2000, CLEAN_EVERY_MS = 15 * 1000 };

struct volume_memory {
    enum tri is_writable;
    int64_t tried_at_ms, clean_at_ms;
    uint64_t prompt_count; /* at the last try */
    bool was_abandoned;    /* at the last check, a staged snapshot belonged to no command and no request */
};

/* A failed write makes etcd exit, and `etcd-usher restore` prompts us before it decides. */
static void try_volume(struct volume_memory *memory, const struct iteration *iteration)
{
    int64_t now_ms = iteration_now_ms(iteration);
    bool is_prompted = memory->prompt_count != iteration->prompt_count;
    bool is_urgent = is_prompted || !iteration->own.answered || memory->is_writable != TRI_YES;

    if (memory->tried_at_ms != 0 && now_ms - memory->tried_at_ms < (is_urgent ? TRY_AGAIN_MS : TRY_EVERY_MS))
        return;
    memory->tried_at_ms = now_ms;
    memory->prompt_count = iteration->prompt_count;
    memory->is_writable = volume_try_write(iteration->usher->settings->data_dir, iteration->usher->settings->wal_dir);
}

/* Deletes at the second check, because the killed command's request may still have been on its way to the record. */
static void discard_abandoned(struct volume_memory *memory, const struct iteration *iteration)
{
    const struct settings *settings = iteration->usher->settings;
    const char *requested = iteration->usher->record.restore.id;
    int lock =
        snapshot_file_has_staged(settings->data_dir, requested) ? volume_open_staging_lock(settings->plan_dir) : -1;
    bool is_abandoned = lock >= 0 && flock(lock, LOCK_EX | LOCK_NB) == 0 && iteration_read_record(iteration);

    if (is_abandoned && memory->was_abandoned && snapshot_file_has_staged(settings->data_dir, requested)) {
        log_info("deleting the copy of a snapshot that an interrupted `etcd-usher restore` left on the volume");
        snapshot_file_discard_staged(settings->data_dir, requested);
        is_abandoned = false;
    }
    memory->was_abandoned = is_abandoned;
    if (lock >= 0)
        close(lock);
}

static void run_iteration(void *own, const struct iteration *iteration)
{
    struct volume_memory *memory = own;

    try_volume(memory, iteration);
    if (!iteration_is_due(iteration, &memory->clean_at_ms, CLEAN_EVERY_MS))
        return;
    scratch_remove_abandoned(iteration->usher->settings->data_dir);
    if (iteration->usher->record_store.read != NULL)
        discard_abandoned(memory, iteration);
}

static void report(const void *own, struct report *out)
{
    const struct volume_memory *memory = own;

    out->status.volume_is_writable = memory->is_writable;
}

const struct sidecar_task task_volume = {run_iteration, report, sizeof(struct volume_memory)};
