/* The history in a snapshot: its records, the walk through its pages, and the fold. */
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "targets.h"
#include "usher/backup/fold/snapshot_history.h"

static bool is_inside(struct byte_view part, struct byte_view whole)
{
    return part.bytes == 0 || (part.at >= whole.at && part.at + part.bytes <= whole.at + whole.bytes);
}

static void feed_record(const char *bytes, size_t length)
{
    const struct byte_view record = {(const uint8_t *)bytes, length};
    struct change change;

    memset(&change, FUZZ_UNTOUCHED, sizeof change);
    if (change_decode(record, &change))
        fuzz_require(is_inside(change.key, record) && is_inside(change.value, record), "the views lie in the record");
    else
        fuzz_require(fuzz_is_untouched(&change, sizeof change), "a malformed record leaves the output untouched");
}

struct seen {
    uint64_t revision, position, sum;
};

static bool take_change(void *self, const struct change *change, struct usher_error *err)
{
    struct seen *seen = self;

    (void)err;
    fuzz_require(change->key.bytes > 0, "a change has a key");
    fuzz_require(change->revision > seen->revision ||
                     (change->revision == seen->revision && change->position > seen->position),
                 "changes ascend");
    *seen = (struct seen){change->revision, change->position, seen->sum + change->key.at[change->key.bytes - 1]};
    for (size_t i = 0; i < change->record.bytes; i++)
        seen->sum += change->record.at[i];
    return true;
}

static bool take_lease(void *self, int64_t lease, int64_t ttl_s, struct usher_error *err)
{
    (void)self, (void)lease, (void)ttl_s, (void)err;
    return true;
}

static bool replay(const char *path, struct usher_error *err)
{
    return snapshot_history_replay(path, 0, UINT64_MAX,
                                   &(struct change_sink){&(struct seen){0}, take_change, take_lease}, err);
}

static void fold(const char *path, uint64_t revision)
{
    char out_path[64];
    struct usher_error err = {0};
    struct snapshot_history result;

    snprintf(out_path, sizeof out_path, "/tmp/usher-fuzz-fold-%d.db", (int)getpid());
    if (snapshot_fold(&(struct fold_request){.base_path = path, .revision = revision, .out_path = out_path}, &err))
        fuzz_require(snapshot_history_read(out_path, &result, NULL) && result.revision == revision &&
                         replay(out_path, NULL) && unlink(out_path) == 0,
                     "a folded snapshot is readable, and has the target's revision");
    else
        fuzz_require(err.text[0] != '\0' && access(out_path, F_OK) != 0, "a failed fold has a message and no result");
}

static void feed_snapshot(const char *bytes, size_t length)
{
    int fd = memfd_create("snapshot", MFD_CLOEXEC);
    struct snapshot_history history;
    struct usher_error err = {0};
    char path[64];

    /* The padding lets an input that a mutation has shortened pass the check for truncation. */
    fuzz_require(write(fd, bytes, length) == (ssize_t)length && ftruncate(fd, (off_t)length + 128) == 0,
                 "the input can be stored");
    snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
    fuzz_require(replay(path, &err) == (err.text[0] == '\0'), "exactly a failed replay has a message");
    if (snapshot_history_read(path, &history, NULL))
        fold(path, history.revision - (history.revision - history.compacted) / 2);
    close(fd);
}

const struct fuzz_target fuzz_fold[] = {
    {"record", feed_record, {"fuzz/corpus/changes"}, "record"},
    {"history", feed_snapshot, {"fuzz/corpus/changes"}, "history"},
    {"foreign history", feed_snapshot, {"fuzz/corpus/bolt"}, NULL},
    {0},
};
