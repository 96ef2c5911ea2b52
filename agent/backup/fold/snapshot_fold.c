/* The fold reads the history twice: fold_plan.c chooses the records, and this file writes them. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "backup/format/bolt_stream.h"
#include "bolt_iterator.h"
#include "bolt_writer.h"
#include "change_spool.h"
#include "fold_plan.h"
#include "usher/volume/mvcc_format.h"
#include "usher/volume/protobuf.h"
#include "usher/volume/snapshot_checksum.h"

struct fold {
    const struct fold_request *request;
    struct bolt_file base;
    struct fold_plan plan;
    struct change_spool spool;
    struct bolt_writer writer;
    bool is_reading_later, has_target_record;
    size_t buckets_written, marks_written;
    uint64_t unknown_ttls;
    uint8_t chunk[WORK_BUFFER_BYTES];
};

static struct byte_view view_of(const char *text) { return (struct byte_view){(const uint8_t *)text, strlen(text)}; }

static bool has_later(const struct fold *fold) { return fold->request->revision > fold->plan.base_revision; }

static bool replay_base(const struct fold *fold, const struct change_sink *sink, struct usher_error *err)
{
    return snapshot_history_replay(fold->request->base_path, 0, fold->request->revision, sink, err);
}

static bool replay_later(const struct fold *fold, const struct change_sink *sink, struct usher_error *err)
{
    const struct change_source *later = fold->request->later;

    return !has_later(fold) ||
           later->replay(later->self, fold->plan.base_revision + 1, fold->request->revision, sink, err);
}

/* --- the first pass --- */
static bool plan_change(void *self, const struct change *change, struct usher_error *err)
{
    struct fold *fold = self;

    if (fold->is_reading_later)
        change_spool_add(&fold->spool, change);
    return fold_plan_add(&fold->plan, change, fold->is_reading_later, err);
}

/* Grants and revocations have no revision. So the base's leases stay, and a later one only if a key still uses it. */
static bool plan_lease(void *self, int64_t lease, int64_t ttl_s, struct usher_error *err)
{
    struct fold *fold = self;
    const struct lease_note note = {.id = (uint64_t)lease, .ttl_s = ttl_s, .is_kept = !fold->is_reading_later};

    return fold_plan_add_lease(&fold->plan, note, err);
}

static bool make_plan(struct fold *fold, struct usher_error *err)
{
    const struct change_sink sink = {fold, plan_change, plan_lease};

    if (!replay_base(fold, &sink, err))
        return false;
    fold->is_reading_later = true;
    if (has_later(fold))
        change_spool_open(&fold->spool, fold->request->out_path);
    return replay_later(fold, &sink, err) && fold_plan_finish(&fold->plan, err);
}

/* --- the bucket "key" --- */
static struct byte_view encode_place(struct record_place place, bool is_delete, uint8_t out[REVISION_BYTES + 1])
{
    mvcc_put_number(out, place.revision);
    out[REVISION_SEPARATOR_AT] = '_';
    mvcc_put_number(out + REVISION_POSITION_AT, place.position);
    out[REVISION_BYTES] = 't';
    return (struct byte_view){out, is_delete ? REVISION_BYTES + 1 : REVISION_BYTES};
}

static bool write_tombstone(struct fold *fold, struct byte_view place, struct byte_view key, struct usher_error *err)
{
    uint8_t *record = malloc(FIELD_BYTES_MAX + key.bytes);
    size_t head_bytes;
    bool is_written;

    if (record == NULL)
        return usher_error_set(err, "out of memory");
    head_bytes = protobuf_write_field(record, FIELD_KEY, WIRE_BYTES, key.bytes);
    memcpy(record + head_bytes, key.at, key.bytes);
    is_written = bolt_writer_add(&fold->writer, place, (struct byte_view){record, head_bytes + key.bytes}, err);
    free(record);
    return is_written;
}

/* The target revision keeps its deletes, as after etcd's own compaction: a watch may still start there. A put that the
 * same transaction deleted again never existed for a client. */
static bool write_change(void *self, const struct change *change, struct usher_error *err)
{
    struct fold *fold = self;
    const struct record_place *live = disk_sort_peek(&fold->plan.live);
    bool is_live = live != NULL && live->revision == change->revision && live->position == change->position;
    uint8_t bytes[REVISION_BYTES + 1];
    struct byte_view place;

    if (!fold_plan_poll(&fold->plan, err) || (is_live && !disk_sort_pop(&fold->plan.live, err)))
        return false;
    if (!is_live && !(change->is_delete && change->revision == fold->request->revision))
        return true;
    fold->has_target_record |= change->revision == fold->request->revision;
    place = encode_place((struct record_place){change->revision, change->position}, change->is_delete, bytes);
    return change->is_delete ? write_tombstone(fold, place, change->key, err)
                             : bolt_writer_add(&fold->writer, place, change->record, err);
}

static bool write_keys(struct fold *fold, struct usher_error *err)
{
    const struct change_sink sink = {.self = fold, .take = write_change};
    const struct record_place target = {.revision = fold->request->revision};
    bool is_spooled = change_spool_finish(&fold->spool);
    uint8_t bytes[REVISION_BYTES + 1];

    if (!replay_base(fold, &sink, err) ||
        !(is_spooled ? change_spool_replay(&fold->spool, &sink, err) : replay_later(fold, &sink, err)))
        return false;
    if (disk_sort_peek(&fold->plan.live) != NULL)
        return usher_error_set(err, "the snapshot or its later changes were modified while they were being read");
    /* etcdutl bumps the revision from the last record. The target has none after a bump, or if etcd 3.4 has compacted
     * its deletes. It then gets an empty record, as etcdutl itself writes one. */
    return fold->has_target_record || target.revision == 1 ||
           bolt_writer_add(&fold->writer, encode_place(target, false, bytes), (struct byte_view){0}, err);
}

/* --- the bucket "lease" --- */
/* It omits a checkpoint's remaining TTL, which says nothing about the lease at the target. */
static bool write_lease(struct fold *fold, struct lease_note lease, struct usher_error *err)
{
    uint8_t id[LEASE_ID_BYTES], record[2 * FIELD_BYTES_MAX];
    size_t bytes = protobuf_write_field(record, LEASE_FIELD_ID, WIRE_VARINT, lease.id);

    if (lease.ttl_s <= 0) {
        lease.ttl_s = FOLD_UNKNOWN_TTL_S;
        fold->unknown_ttls++;
    }
    bytes += protobuf_write_field(record + bytes, LEASE_FIELD_TTL, WIRE_VARINT, (uint64_t)lease.ttl_s);
    mvcc_put_number(id, lease.id);
    return bolt_writer_add(&fold->writer, (struct byte_view){id, sizeof id}, (struct byte_view){record, bytes}, err);
}

/* If the notes of a lease disagree, the longest TTL wins, so that no key expires early. */
static bool write_leases(struct fold *fold, struct usher_error *err)
{
    struct disk_sort *notes = &fold->plan.leases;

    for (const struct lease_note *note = disk_sort_peek(notes); note != NULL;) {
        struct lease_note lease = *note;

        for (; note != NULL && note->id == lease.id; note = disk_sort_peek(notes)) {
            lease.is_kept |= note->is_kept;
            lease.ttl_s = note->ttl_s > lease.ttl_s ? note->ttl_s : lease.ttl_s;
            if (!fold_plan_poll(&fold->plan, err) || !disk_sort_pop(notes, err))
                return false;
        }
        if (lease.is_kept && !write_lease(fold, lease, err))
            return false;
    }
    return true;
}

/* --- the other buckets --- */
static bool copy_entry(void *self, const struct bolt_entry *entry, bool *out_is_done, struct usher_error *err)
{
    struct fold *fold = self;

    *out_is_done = false;
    if (entry->is_bucket)
        return usher_error_set(err, "the database has a nested bucket, which etcd never writes");
    return fold_plan_poll(&fold->plan, err) && bolt_writer_add(&fold->writer, entry->key, entry->value, err);
}

/* Writes the compaction marks that do not sort after `key` (NULL = all). *out_is_mark: `key` is one of them. */
static bool write_marks(struct fold *fold, const struct byte_view *key, bool *out_is_mark, struct usher_error *err)
{
    static const char *const marks[] = {MARK_FINISHED, MARK_SCHEDULED};
    uint8_t bytes[REVISION_BYTES + 1];
    struct byte_view target = encode_place((struct record_place){.revision = fold->request->revision}, false, bytes);

    for (; fold->marks_written < sizeof marks / sizeof marks[0]; fold->marks_written++) {
        int order = key == NULL ? 1 : bolt_key_compare(*key, marks[fold->marks_written]);
        if (order < 0)
            break;
        *out_is_mark = order == 0;
        if (!bolt_writer_add(&fold->writer, view_of(marks[fold->marks_written]), target, err))
            return false;
    }
    return true;
}

static bool copy_meta_entry(void *self, const struct bolt_entry *entry, bool *out_is_done, struct usher_error *err)
{
    bool is_mark = false;

    return write_marks(self, &entry->key, &is_mark, err) && (is_mark || copy_entry(self, entry, out_is_done, err));
}

static bool write_meta(struct fold *fold, struct usher_error *err)
{
    bool is_mark = false;

    return bolt_iterate_named(&fold->base, "meta", copy_meta_entry, fold, err) &&
           write_marks(fold, NULL, &is_mark, err);
}

/* Like write_marks(), for the buckets that the fold rewrites. */
static bool write_buckets(struct fold *fold, const struct byte_view *name, bool *out_is_rewritten,
                          struct usher_error *err)
{
    static const struct {
        const char *name;
        bool (*write)(struct fold *fold, struct usher_error *err);
    } buckets[] = {{"key", write_keys}, {"lease", write_leases}, {"meta", write_meta}};

    for (; fold->buckets_written < sizeof buckets / sizeof buckets[0]; fold->buckets_written++) {
        const char *own = buckets[fold->buckets_written].name;
        int order = name == NULL ? 1 : bolt_key_compare(*name, own);
        if (order < 0)
            break;
        *out_is_rewritten = order == 0;
        if (!buckets[fold->buckets_written].write(fold, err) ||
            !bolt_writer_end_bucket(&fold->writer, view_of(own), 0, err))
            return false;
    }
    return true;
}

static bool copy_bucket(void *self, const struct bolt_entry *entry, bool *out_is_done, struct usher_error *err)
{
    struct fold *fold = self;
    bool is_rewritten = false;

    *out_is_done = false;
    if (!entry->is_bucket)
        return usher_error_set(err, "the database is corrupt: its list of buckets has another entry");
    if (!write_buckets(fold, &entry->key, &is_rewritten, err))
        return false;
    return is_rewritten || (bolt_iterate(&fold->base, &entry->bucket, copy_entry, fold, err) &&
                            bolt_writer_end_bucket(&fold->writer, entry->key, entry->bucket.sequence, err));
}

/* --- the file --- */
static bool write_database(struct fold *fold, struct usher_error *err)
{
    bool is_rewritten = false;

    return bolt_writer_open(&fold->writer, fold->request->out_path, err) &&
           atomic_file_has_space(&fold->writer.file.atomic, fold->plan.live_bytes, err) &&
           bolt_iterate(&fold->base, NULL, copy_bucket, fold, err) && write_buckets(fold, NULL, &is_rewritten, err) &&
           bolt_writer_finish(&fold->writer, err);
}

/* Reads the database back, verifies it like any other snapshot, and appends its SHA-256. */
static bool seal(struct fold *fold, struct bolt_stream *stream, struct usher_error *err)
{
    struct work_file *file = &fold->writer.file;
    bool is_summed = EVP_DigestInit_ex(fold->plan.digest, fold->plan.sha256, NULL) == 1;
    uint8_t sum[EVP_MAX_MD_SIZE];

    for (uint64_t at = 0; is_summed && at < file->bytes; at += sizeof fold->chunk) {
        size_t bytes = file->bytes - at < sizeof fold->chunk ? (size_t)(file->bytes - at) : sizeof fold->chunk;
        if (!fold_plan_poll(&fold->plan, err) || !work_file_read(file, at, fold->chunk, bytes, err))
            return false;
        bolt_stream_add(stream, fold->chunk, bytes);
        is_summed = EVP_DigestUpdate(fold->plan.digest, fold->chunk, bytes) == 1;
    }
    if (!is_summed || EVP_DigestFinal_ex(fold->plan.digest, sum, NULL) != 1)
        return usher_error_set(err, "cannot compute the SHA-256 checksum");
    if (bolt_stream_end(stream, err) != DATA_INTACT)
        return usher_error_wrap(err, "the new snapshot failed verification");
    return work_file_append(file, sum, SNAPSHOT_CHECKSUM_BYTES, err) && work_file_flush(file, err);
}

static bool write_snapshot(struct fold *fold, struct usher_error *err)
{
    struct bolt_stream *stream = bolt_stream_new(err);
    bool is_written = stream != NULL && write_database(fold, err) && seal(fold, stream, err) &&
                      atomic_file_commit(&fold->writer.file.atomic, err);

    bolt_stream_free(stream);
    if (is_written && fold->request->out_unknown_ttls != NULL)
        *fold->request->out_unknown_ttls = fold->unknown_ttls;
    return is_written;
}

static bool can_reach(const struct fold_request *request, const struct snapshot_history *base, struct usher_error *err)
{
    uint64_t oldest = base->compacted > 0 ? base->compacted : 1;

    if (request->revision >= oldest && (request->revision <= base->revision || request->later != NULL))
        return true;
    usher_error_set(err, "revision %" PRIu64 " is %s", request->revision,
                    request->revision < oldest ? "compacted in the snapshot" : "newer than the snapshot");
    usher_error_seen(err, "the snapshot has the revisions %" PRIu64 " to %" PRIu64, oldest, base->revision);
    return usher_error_next(err, "choose one of these revisions, or another snapshot");
}

bool snapshot_fold(const struct fold_request *request, struct usher_error *err)
{
    struct snapshot_history base;
    struct bolt_file file;
    struct fold *fold;
    bool is_done;

    if (!snapshot_history_read(request->base_path, &base, err) || !can_reach(request, &base, err) ||
        !bolt_file_open(request->base_path, &file, err))
        return false;
    fold = calloc(1, sizeof *fold);
    if (fold == NULL) {
        close(file.fd);
        return usher_error_set(err, "out of memory");
    }
    fold->request = request;
    fold->base = file;
    is_done =
        fold_plan_open(&fold->plan, request, base.revision, err) && make_plan(fold, err) && write_snapshot(fold, err);
    work_file_close(&fold->writer.file);
    work_file_close(&fold->spool.file);
    fold_plan_close(&fold->plan);
    close(file.fd);
    free(fold);
    return is_done;
}
