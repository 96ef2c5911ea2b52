#include "import_memory.h"

#include <errno.h>
#include <inttypes.h>
#include <linux/magic.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "usher/util/atomic_file.h"
#include "usher/util/log.h"
#include "usher/util/memory_limit.h"
#include "usher/util/temporary_file.h"
#include "usher/util/text_file.h"

enum {
    MIB = 1024 * 1024,
    /* For the sidecar in the same container, this process's libraries, and one transaction. */
    RESERVED_BYTES = 16 * MIB,
    ENTRY_BYTES = 176, /* a key and a progress record, and a step for each if their names differ */
    VALUE_COPIES = 10, /* on the way through base64, JSON and gRPC */
    PARSER_COPIES = 5,
    NODE_BYTES_MAX = 512 * MIB,
    BLOCK_BYTES = 64 * 1024,
    /* Dirty pages count against the memory limit, and one large flush would delay etcd's fsync. */
    SYNC_EVERY_BYTES = 8 * MIB,
};

/* --- Memory budget --- */
static uint64_t budget_of(uint64_t limit_bytes)
{
    return limit_bytes > 2 * (uint64_t)RESERVED_BYTES ? limit_bytes - RESERVED_BYTES : limit_bytes / 2;
}

uint64_t import_memory_limit(const char *root)
{
    struct usher_error err = {0};
    struct message warning;
    uint64_t limit_bytes;

    if (!memory_limit_read(root, &limit_bytes, &err)) {
        message_set(&warning,
                    "cannot determine the cgroup memory limit, so a large import may be killed for exceeding it");
        message_seen(&warning, "%s", err.text);
        message_next(&warning, "if there is a limit, state it with `ulimit -m` (in KiB) before the command, or import "
                               "in parts with --prefix");
        log_message(LOG_LEVEL_WARN, NULL, &warning);
    }
    return limit_bytes;
}

void import_usage_add(struct import_usage *usage, size_t name_bytes, size_t value_bytes)
{
    usage->entries++;
    usage->name_bytes += name_bytes;
    if (value_bytes > usage->largest_value_bytes)
        usage->largest_value_bytes = value_bytes;
}

bool import_usage_fits(const struct import_usage *usage, uint64_t limit_bytes, struct usher_error *err)
{
    uint64_t key_bytes = usage->entries * ENTRY_BYTES + 2 * usage->name_bytes;

    if (key_bytes + usage->largest_value_bytes * VALUE_COPIES + usage->file_bytes <= budget_of(limit_bytes))
        return true;
    usher_error_set(err, "the import does not fit into the memory limit of %" PRIu64 " MiB", limit_bytes / MIB);
    usher_error_seen(err, "reading stopped at %" PRIu64 " keys, with values of up to %" PRIu64 " kB", usage->entries,
                     (usage->largest_value_bytes + 999) / 1000);
    if (usage->file_bytes > 0)
        usher_error_seen(err, "; all values are in memory, because TMPDIR is not a writable directory on a disk");
    usher_error_next(
        err,
        "raise the container's memory limit, run the command on another machine, or import in parts with --prefix");
    return usher_error_exit(err, USHER_EXIT_REFUSED);
}

size_t import_largest_node_bytes(uint64_t limit_bytes)
{
    uint64_t bytes = budget_of(limit_bytes) / PARSER_COPIES;

    return bytes < NODE_BYTES_MAX ? (size_t)bytes : NODE_BYTES_MAX;
}

/* --- Arena for key names --- */
struct import_block {
    struct import_block *previous;
    size_t free_bytes;
    char bytes[];
};

char *import_arena_allocate(struct import_arena *arena, size_t bytes)
{
    if (arena->last == NULL || arena->last->free_bytes < bytes) {
        /* A large name gets its own block, so at most a sixteenth of a block stays unused. */
        size_t size = bytes > BLOCK_BYTES / 16 ? bytes : BLOCK_BYTES;
        struct import_block *block = malloc(sizeof *block + size);
        if (block == NULL)
            return NULL;
        block->previous = arena->last;
        block->free_bytes = size;
        arena->last = block;
    }
    arena->last->free_bytes -= bytes;
    return arena->last->bytes + arena->last->free_bytes;
}

void import_arena_done(struct import_arena *arena)
{
    while (arena->last != NULL) {
        struct import_block *block = arena->last;
        arena->last = block->previous;
        free(block);
    }
}

/* --- Temporary files --- */
static int open_on_disk(const char *directory)
{
    struct statfs volume;

    if (directory == NULL || statfs(directory, &volume) != 0 || volume.f_type == TMPFS_MAGIC)
        return -1;
    return temporary_file_open(directory);
}

/* In the agent's container, only the data volume is a writable disk. */
bool import_spool_open(struct import_spool *spool, struct usher_error *err)
{
    const char *const directories[] = {getenv("TMPDIR"), "/var/tmp", "/tmp", getenv("USHER_DATA_DIR")};

    for (size_t i = 0; i < sizeof directories / sizeof directories[0] && !spool->is_open; i++) {
        int fd = open_on_disk(directories[i]);
        if (fd >= 0)
            *spool = (struct import_spool){.is_open = true, .fd = fd, .directory = directories[i]};
    }
    if (!spool->is_open) {
        int fd = memfd_create("import-v2", MFD_CLOEXEC);
        if (fd < 0)
            return usher_error_errno(err, errno, "cannot create a temporary file");
        *spool = (struct import_spool){.is_open = true, .fd = fd};
    }
    return true;
}

static bool cannot_write(const struct import_spool *spool, int number, struct usher_error *err)
{
    if (spool->directory == NULL || (number != ENOSPC && number != EDQUOT))
        return usher_error_errno(err, number, "cannot write a temporary file in %s",
                                 spool->directory != NULL ? spool->directory : "memory");
    usher_error_set(err, "%.1000s has too little free space for a temporary copy of the v2 values", spool->directory);
    usher_error_seen(err, "%" PRIu64 " MiB were written, and %d MiB must stay free", spool->bytes / MIB,
                     ATOMIC_FILE_SPARE_BYTES / MIB);
    usher_error_next(err, "set TMPDIR to a directory with more space, or import in parts with --prefix");
    return usher_error_exit(err, USHER_EXIT_REFUSED);
}

static bool sync_if_due(struct import_spool *spool, struct usher_error *err)
{
    struct statfs volume;

    if (spool->directory == NULL || spool->bytes < spool->synced_bytes + SYNC_EVERY_BYTES)
        return true;
    spool->synced_bytes = spool->bytes;
    if (fdatasync(spool->fd) != 0 || fstatfs(spool->fd, &volume) != 0)
        return cannot_write(spool, errno, err);
    return (uint64_t)volume.f_bavail * (uint64_t)volume.f_frsize >=
               (uint64_t)ATOMIC_FILE_SPARE_BYTES + SYNC_EVERY_BYTES ||
           cannot_write(spool, ENOSPC, err);
}

bool import_spool_add(struct import_spool *spool, const char *data, size_t bytes, struct usher_error *err)
{
    if (!import_spool_open(spool, err))
        return false;
    if (!text_file_write_all(spool->fd, data, bytes))
        return cannot_write(spool, errno, err);
    spool->bytes += bytes;
    return sync_if_due(spool, err);
}

bool import_spool_refresh(struct import_spool *spool, struct usher_error *err)
{
    struct stat file;

    if (fstat(spool->fd, &file) != 0)
        return cannot_write(spool, errno, err);
    spool->bytes = (uint64_t)file.st_size;
    return sync_if_due(spool, err);
}

char *import_spool_read(const struct import_spool *spool, uint64_t offset, size_t bytes, struct usher_error *err)
{
    char *copy;

    if (!spool->is_open || offset > spool->bytes || bytes > spool->bytes - offset) {
        usher_error_set(err, "a value is missing from the temporary file");
        return NULL;
    }
    copy = malloc(bytes + 1);
    if (copy == NULL) {
        usher_error_set(err, "out of memory");
        return NULL;
    }
    for (size_t done = 0; done < bytes;) {
        ssize_t count = pread(spool->fd, copy + done, bytes - done, (off_t)(offset + done));
        if (count <= 0) {
            usher_error_errno(err, count < 0 ? errno : EIO, "cannot read the temporary file");
            free(copy);
            return NULL;
        }
        done += (size_t)count;
    }
    return copy;
}

uint64_t import_spool_memory_bytes(const struct import_spool *spool)
{
    return spool->directory == NULL ? spool->bytes : 0;
}

void import_spool_done(struct import_spool *spool)
{
    if (spool->is_open)
        close(spool->fd);
    *spool = (struct import_spool){0};
}
