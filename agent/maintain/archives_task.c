/* Measures the archives of old data for status and metrics. They are walked when the data directory's modification time
 * changes (one was created or deleted), and at a long interval in case files in them were deleted by hand. */
#include <sys/stat.h>

#include "usher/maintain/entry_points.h"
#include "usher/member/tasks/task.h"
#include "usher/volume/data_dir.h"

enum { MEASURE_EVERY_MS = 10 * 60 * 1000 };

struct archives_memory {
    struct timespec modified; /* of the data directory, at the last measurement */
    int64_t measure_at_ms;
    struct archive_usage usage;
};

static void run_iteration(void *own, const struct iteration *iteration)
{
    struct archives_memory *memory = own;
    const struct settings *settings = iteration->usher->settings;
    int64_t now_ms = iteration_now_ms(iteration);
    struct usher_error err = {0};
    struct archive_list list;
    struct stat directory;

    if (stat(settings->data_dir, &directory) != 0) {
        *memory = (struct archives_memory){0};
        return;
    }
    if (now_ms < memory->measure_at_ms && directory.st_mtim.tv_sec == memory->modified.tv_sec &&
        directory.st_mtim.tv_nsec == memory->modified.tv_nsec)
        return;
    *memory = (struct archives_memory){.modified = directory.st_mtim, .measure_at_ms = now_ms + MEASURE_EVERY_MS};
    if (!archive_list_read(settings->data_dir, settings->wal_dir, &list, &err)) {
        log_failure(LOG_LEVEL_WARN, &err, "cannot measure the size of the archives (old data directories)");
        return;
    }
    memory->usage = archive_list_usage(&list);
    archive_list_done(&list);
}

static void report(const void *own, struct report *out)
{
    const struct archives_memory *memory = own;
    out->status.archives = memory->usage;
}

const struct sidecar_task task_archives = {run_iteration, report, sizeof(struct archives_memory)};
