#include "usher/backup/fold/snapshot_history.h"

#include <inttypes.h>
#include <unistd.h>

#include "bolt_iterator.h"
#include "usher/volume/data_health.h"
#include "usher/volume/mvcc_format.h"
#include "usher/volume/protobuf.h"

/* A compaction deletes records as soon as it is scheduled, so the higher of both marks counts. */
static bool read_mark(void *self, const struct bolt_entry *entry, bool *out_is_done, struct usher_error *err)
{
    uint64_t *compacted = self;

    *out_is_done = false;
    if (bolt_key_compare(entry->key, MARK_FINISHED) != 0 && bolt_key_compare(entry->key, MARK_SCHEDULED) != 0)
        return true;
    if (entry->value.bytes < REVISION_BYTES)
        return usher_error_set(err, "the database is corrupt: its compacted revision is invalid");
    if (mvcc_number(entry->value.at) > *compacted)
        *compacted = mvcc_number(entry->value.at);
    return true;
}

bool snapshot_history_read(const char *path, struct snapshot_history *out, struct usher_error *err)
{
    struct snapshot_history history = {.revision = data_file_revision(path)};
    struct bolt_file file;
    bool is_read;

    if (!bolt_file_open(path, &file, err))
        return false;
    is_read = bolt_iterate_named(&file, "meta", read_mark, &history.compacted, err);
    close(file.fd);
    if (!is_read)
        return false;
    if (history.revision == 0 || history.revision > INT64_MAX || history.revision < history.compacted)
        return usher_error_set(err, "the database is corrupt: its revision cannot be read");
    *out = history;
    return true;
}

struct replay {
    uint64_t first, last;
    const struct change_sink *sink;
    uint64_t revision, position; /* of the previous record */
};

static bool deliver_lease(void *self, const struct bolt_entry *entry, bool *out_is_done, struct usher_error *err)
{
    const struct change_sink *sink = ((const struct replay *)self)->sink;
    struct span rest = {entry->value.at, entry->value.at + entry->value.bytes};
    bool is_valid = entry->key.bytes == LEASE_ID_BYTES;
    int64_t ttl_s = 0;

    *out_is_done = false;
    while (is_valid && span_bytes(rest) > 0) {
        struct protobuf_field field;
        is_valid = protobuf_read_field(&rest, &field) && (field.wire == WIRE_VARINT || field.value <= span_bytes(rest));
        if (is_valid && field.wire == WIRE_BYTES)
            rest.at += field.value;
        else if (is_valid && field.number == LEASE_FIELD_TTL)
            ttl_s = (int64_t)field.value;
    }
    if (!is_valid)
        return usher_error_set(err, "the database is corrupt: a lease cannot be decoded");
    return sink->take_lease(sink->self, (int64_t)mvcc_number(entry->key.at), ttl_s, err);
}

/* Moves to the record with this key. Returns false if the key is invalid or out of order. */
static bool advance(struct replay *replay, struct byte_view key)
{
    uint64_t revision, position;

    if ((key.bytes != REVISION_BYTES && (key.bytes != REVISION_BYTES + 1 || key.at[REVISION_BYTES] != 't')) ||
        key.at[REVISION_SEPARATOR_AT] != '_')
        return false;
    revision = mvcc_number(key.at);
    position = mvcc_number(key.at + REVISION_POSITION_AT);
    if (revision < replay->revision || (revision == replay->revision && position <= replay->position))
        return false;
    replay->revision = revision;
    replay->position = position;
    return true;
}

static bool deliver_record(void *self, const struct bolt_entry *entry, bool *out_is_done, struct usher_error *err)
{
    struct replay *replay = self;
    struct change change;

    if (entry->is_bucket || !advance(replay, entry->key))
        return usher_error_set(err, "the database is corrupt: the record after revision %" PRIu64 " is invalid",
                               replay->revision);
    *out_is_done = replay->revision > replay->last;
    /* A record without a value changes no key: `etcdutl --bump-revision` writes one to raise the revision. */
    if (*out_is_done || replay->revision < replay->first || entry->value.bytes == 0)
        return true;
    if (!change_decode(entry->value, &change) || change.key.bytes == 0)
        return usher_error_set(err, "the database is corrupt: a record of revision %" PRIu64 " cannot be decoded",
                               replay->revision);
    if (entry->key.bytes > REVISION_BYTES)
        change = (struct change){.is_delete = true, .key = change.key};
    change.revision = replay->revision;
    change.position = replay->position;
    return replay->sink->take(replay->sink->self, &change, err);
}

bool snapshot_history_replay(const char *path, uint64_t first, uint64_t last, const struct change_sink *sink,
                             struct usher_error *err)
{
    struct replay replay = {.first = first, .last = last, .sink = sink};
    struct bolt_file file;
    bool is_done;

    if (!bolt_file_open(path, &file, err))
        return false;
    is_done = (sink->take_lease == NULL || bolt_iterate_named(&file, "lease", deliver_lease, &replay, err)) &&
              bolt_iterate_named(&file, "key", deliver_record, &replay, err);
    close(file.fd);
    return is_done;
}
