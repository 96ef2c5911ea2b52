/* etcd's bbolt database, in a snapshot or on a volume: its pages, its buckets, its history and the fold. */
#include <endian.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "backup/format/bolt_stream.h"
#include "fuzz/harness.h"
#include "fuzz/targets.h"
#include "usher/backup/fold/snapshot_history.h"
#include "usher/cluster/fnv1a.h"
#include "usher/volume/bolt_format.h"
#include "usher/volume/data_health.h"

#define DATABASE "member/snap/db"

enum { PAGE_BYTES_AT = HEADER_BYTES + 8, CHECKSUM_AT = HEADER_BYTES + META_BYTES - 8 }; /* in a meta page */

static enum data_health check_stream(const uint8_t *bytes, size_t length, size_t piece_bytes)
{
    struct usher_error err = {0};
    struct bolt_stream *stream = bolt_stream_new(&err);
    enum data_health health;

    fuzz_require(stream != NULL, "there is memory");
    for (size_t at = 0; at < length; at += piece_bytes)
        bolt_stream_add(stream, bytes + at, length - at < piece_bytes ? length - at : piece_bytes);
    health = bolt_stream_end(stream, &err);
    bolt_stream_free(stream);
    fuzz_require((health == DATA_INTACT) == (err.text[0] == '\0'), "every verdict but intact has a message");
    return health;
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

static bool fold(const struct fold_request *request)
{
    struct usher_error err = {0};
    struct snapshot_history result;

    if (!snapshot_fold(request, &err)) {
        fuzz_require(err.text[0] != '\0', "a failed fold has a message");
        return false;
    }
    fuzz_require(snapshot_history_read(request->out_path, &result, NULL) && result.revision == request->revision &&
                     replay(request->out_path, NULL),
                 "a folded snapshot is readable, and has the target's revision");
    return true;
}

static bool replay_later(void *path, uint64_t first, uint64_t last, const struct change_sink *sink,
                         struct usher_error *err)
{
    return snapshot_history_replay(path, first, last, sink, err);
}

/* Folds to the middle of the history, and applies the rest to that result, as a restore does with segments. */
static void fold_in_two_steps(char *path, const struct snapshot_history *history)
{
    const struct change_source later = {.self = path, .replay = replay_later};
    uint64_t middle = history->revision - (history->revision - history->compacted) / 2;
    char folded[PATH_MAX];

    fuzz_path("folded.db", folded);
    if (!fold(&(struct fold_request){.base_path = path, .revision = middle, .out_path = folded})) {
        fuzz_require(access(folded, F_OK) != 0, "a failed fold has no result");
        return;
    }
    (void)fold(&(struct fold_request){
        .base_path = folded, .later = &later, .revision = history->revision, .out_path = folded});
    fuzz_require(unlink(folded) == 0, "a fold in place keeps the file");
}

static void read_history(char *path, enum data_health health)
{
    struct snapshot_history history;
    struct usher_error err = {0};
    bool is_replayed = replay(path, &err);

    fuzz_require(is_replayed == (err.text[0] == '\0'), "exactly a failed replay has a message");
    if (snapshot_history_read(path, &history, NULL) && health != DATA_DAMAGED) /* a fold's base is verified */
        fold_in_two_steps(path, &history);
}

static void read_volume(const char *path, size_t length)
{
    struct usher_error err = {0};
    struct database_facts facts;
    struct stored_password password;
    char version[VERSION_BYTES];

    if (data_pages_read(fuzz_directory(), deadline_never(), &err) == DATA_DAMAGED)
        fuzz_require(err.text[0] != '\0', "damage has a message");
    data_read_facts(fuzz_directory(), &facts);
    fuzz_require(facts.member_count <= facts.known_count && facts.known_count <= KNOWN_MEMBERS_MAX,
                 "the counts are within their maximums");
    if (data_file_password(path, "root", &password) == TRI_YES)
        fuzz_require(password.at + strlen(password.hash) <= length, "a password hash is inside the file");
    data_cluster_version(path, version);
    fuzz_require(fuzz_is_terminated(version, sizeof version), "the version is terminated");
    (void)data_holds_keys(fuzz_directory());
    (void)data_file_revision(path);
    (void)data_file_has_auth(path);
}

/* Lets a mutated meta page take effect. A checksum of zero is kept, so that a meta page can still be invalid. */
static void correct_checksum(uint8_t *file, size_t length, uint64_t page_at)
{
    uint64_t sum;

    if (page_at + CHECKSUM_AT + sizeof sum > length || bolt_number(file + page_at + CHECKSUM_AT, sizeof sum) == 0)
        return;
    sum = htole64(fnv1a(FNV1A_INITIAL, file + page_at + HEADER_BYTES, META_BYTES - sizeof sum));
    memcpy(file + page_at + CHECKSUM_AT, &sum, sizeof sum);
}

void fuzz_bolt(const char *bytes, size_t length)
{
    uint8_t *file = fuzz_copy(bytes, length);
    enum data_health health;
    char path[PATH_MAX];

    correct_checksum(file, length, 0);
    if (length >= PAGE_BYTES_MIN)
        correct_checksum(file, length, bolt_number(file + PAGE_BYTES_AT, 4));
    health = check_stream(file, length, length);
    fuzz_require(health == check_stream(file, length, 333), "the size of the pieces does not matter");
    fuzz_write_file(DATABASE, file, length);
    fuzz_path(DATABASE, path);
    read_volume(path, length);
    read_history(path, health);
    free(file);
}
