#include "disk_sort.h"

#include <stdlib.h>
#include <string.h>

_Static_assert(SORT_MEMORY_BYTES / SORT_RUNS_MAX >= SORT_ITEM_BYTES_MAX, "each run's share must hold an item");

bool disk_sort_open(struct disk_sort *sort, const char *path, size_t item_bytes,
                    int (*compare)(const void *a, const void *b), struct usher_error *err)
{
    sort->compare = compare;
    sort->item_bytes = item_bytes;
    sort->filled_bytes = sort->run_count = 0;
    return work_file_open(&sort->file, path, err);
}

static bool write_run(struct disk_sort *sort, struct usher_error *err)
{
    size_t bytes = sort->filled_bytes;

    if (bytes == 0)
        return true;
    if (sort->run_count == SORT_RUNS_MAX)
        return usher_error_set(err, "the history has too many records to be sorted within the memory limit");
    qsort(sort->memory, bytes / sort->item_bytes, sort->item_bytes, sort->compare);
    sort->runs[sort->run_count++] = (struct sort_run){.at = sort->file.bytes, .end = sort->file.bytes + bytes};
    sort->filled_bytes = 0;
    return work_file_append(&sort->file, sort->memory, bytes, err);
}

bool disk_sort_add(struct disk_sort *sort, const void *item, struct usher_error *err)
{
    if (sort->filled_bytes + sort->item_bytes > sizeof sort->memory && !write_run(sort, err))
        return false;
    memcpy(sort->memory + sort->filled_bytes, item, sort->item_bytes);
    sort->filled_bytes += sort->item_bytes;
    return true;
}

static bool refill(struct disk_sort *sort, struct sort_run *run, struct usher_error *err)
{
    uint64_t at = run->at;

    run->next = 0;
    run->fetched = run->end - at < sort->share_bytes ? (size_t)(run->end - at) : sort->share_bytes;
    run->at += run->fetched;
    return work_file_read(&sort->file, at, run->share, run->fetched, err);
}

static bool is_before(const struct disk_sort *sort, const struct sort_run *a, const struct sort_run *b)
{
    return sort->compare(a->share + a->next, b->share + b->next) < 0;
}

static void sift_down(struct disk_sort *sort, size_t i)
{
    const struct sort_run moved = sort->runs[i];

    for (size_t child = 2 * i + 1; child < sort->run_count; i = child, child = 2 * i + 1) {
        if (child + 1 < sort->run_count && is_before(sort, &sort->runs[child + 1], &sort->runs[child]))
            child++;
        if (!is_before(sort, &sort->runs[child], &moved))
            break;
        sort->runs[i] = sort->runs[child];
    }
    sort->runs[i] = moved;
}

bool disk_sort_finish(struct disk_sort *sort, struct usher_error *err)
{
    if (!write_run(sort, err))
        return false;
    for (size_t i = sort->run_count; i-- > 0;) {
        sort->share_bytes = sizeof sort->memory / sort->item_bytes / sort->run_count * sort->item_bytes;
        sort->runs[i].share = sort->memory + i * sort->share_bytes;
        if (!refill(sort, &sort->runs[i], err))
            return false;
        sift_down(sort, i);
    }
    return true;
}

const void *disk_sort_peek(const struct disk_sort *sort)
{
    return sort->run_count > 0 ? sort->runs[0].share + sort->runs[0].next : NULL;
}

bool disk_sort_pop(struct disk_sort *sort, struct usher_error *err)
{
    struct sort_run *run = &sort->runs[0];

    run->next += sort->item_bytes;
    if (run->next == run->fetched && run->at == run->end)
        *run = sort->runs[--sort->run_count];
    else if (run->next == run->fetched && !refill(sort, run, err))
        return false;
    sift_down(sort, 0);
    return true;
}

void disk_sort_close(struct disk_sort *sort) { work_file_close(&sort->file); }
