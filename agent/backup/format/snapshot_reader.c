#include "snapshot_reader.h"

#include <string.h>

/* The unpacked size is not known in advance, and an etcd on the same volume must keep its free space. */
enum { RESERVE_BYTES = 1024 * 1024 };

static bool fail(struct snapshot_reader *reader, enum reason reason)
{
    if (reason != REASON_UNKNOWN)
        reader->result.reason = reason;
    return false;
}

static bool fail_decoding(struct snapshot_reader *reader)
{
    enum reason reason = age_reader_failure(reader->age);

    return fail(reader, reason != REASON_UNKNOWN ? reason : unpack_failure(reader->unpack));
}

bool snapshot_reader_expect(void *self, uint64_t source_bytes, struct usher_error *err)
{
    struct snapshot_reader *reader = self;

    return reader->file.path == NULL || atomic_file_has_space(&reader->file, source_bytes, err) ||
           fail(reader, REASON_STORE_NO_SPACE);
}

static bool save(struct snapshot_reader *reader, const void *piece, size_t bytes, struct usher_error *err)
{
    if (reader->file.path == NULL)
        return true;
    if (bytes > reader->reserved_bytes) {
        reader->reserved_bytes = bytes > RESERVE_BYTES ? bytes : RESERVE_BYTES;
        if (!snapshot_reader_expect(reader, reader->reserved_bytes, err))
            return false;
    }
    reader->reserved_bytes -= bytes;
    return atomic_file_write(&reader->file, piece, bytes, err);
}

static bool take_unpacked(void *self, const void *piece, size_t bytes, struct usher_error *err)
{
    struct snapshot_reader *reader = self;

    bare_database_add(&reader->bare, piece, bytes);
    bolt_stream_add(reader->structure, piece, bytes);
    return snapshot_checksum_add(&reader->sum, piece, bytes, err) && save(reader, piece, bytes, err);
}

static bool is_in_data_dir(const char *name)
{
    static const char suffix[] = "/member/snap/db";
    size_t length = strlen(name);

    return length >= strlen(suffix) && strcmp(name + length - strlen(suffix), suffix) == 0;
}

bool snapshot_reader_begin(struct snapshot_reader *reader, const char *name, const char *key_file,
                           const struct store_limits *limits, const char *path, struct usher_error *err)
{
    *reader = (struct snapshot_reader){
        .name = name, .result.reason = REASON_STORE_UNREADABLE, .file = {.fd = -1, .directory = -1}};
    reader->bare.is_in_data_dir = is_in_data_dir(name);
    reader->unpack = unpack_new(name, limits, (struct byte_sink){reader, take_unpacked});
    reader->age = age_reader_new(&(struct age_source){name, false, key_file, limits},
                                 (struct byte_sink){reader->unpack, unpack_add});
    if (reader->unpack == NULL || reader->age == NULL)
        return usher_error_set(err, "out of memory");
    if (!store_read_key_input(key_file, limits, err))
        return fail(reader, REASON_STORE_KEY_MISSING);
    reader->structure = bolt_stream_new(err);
    return reader->structure != NULL && snapshot_checksum_init(&reader->sum, err) &&
           (path == NULL || atomic_file_begin(&reader->file, path, err));
}

bool snapshot_reader_add(void *self, const void *piece, size_t bytes, struct usher_error *err)
{
    struct snapshot_reader *reader = self;

    return age_reader_add(reader->age, piece, bytes, err) || fail_decoding(reader);
}

/* --- verification ------------------------------------------------------------------------------------------------- */
static bool verify_checksum(struct snapshot_reader *reader, struct usher_error *err)
{
    if (snapshot_checksum_matches(&reader->sum)) {
        memcpy(reader->result.sum, reader->sum.last, STORE_SUM_BYTES);
        reader->result.bytes = reader->sum.bytes;
        return true;
    }
    usher_error_set(err, "%s is truncated or corrupt", reader->name);
    usher_error_seen(
        err,
        "the last 32 of its %llu bytes are not a matching checksum, and it is not a complete copy of member/snap/db",
        (unsigned long long)reader->sum.bytes);
    usher_error_next(err, "transfer it again, or use another snapshot");
    return fail(reader, REASON_STORE_INCOMPLETE);
}

static bool append_checksum(struct snapshot_reader *reader, struct usher_error *err)
{
    struct snapshot_checksum *sum = &reader->sum;

    reader->result.bytes = sum->bytes + STORE_SUM_BYTES;
    if (EVP_DigestUpdate(sum->sum, sum->last, sum->last_bytes) != 1 ||
        EVP_DigestFinal_ex(sum->sum, reader->result.sum, NULL) != 1)
        return usher_error_set(err, "cannot compute the SHA-256 of %s", reader->name);
    return save(reader, reader->result.sum, STORE_SUM_BYTES, err);
}

static bool verify_structure(struct snapshot_reader *reader, struct usher_error *err)
{
    struct usher_error problem = {0};
    enum data_health health = bolt_stream_end(reader->structure, &problem);

    if (health == DATA_DAMAGED) {
        usher_error_set(err, "%s cannot be restored", reader->name);
        usher_error_seen(err, "%s", problem.text);
        usher_error_next(err, "%s",
                         reader->result.is_bare ? "copy the file again while etcd is stopped, or use another member's"
                                                : reason_remedy(REASON_STORE_DAMAGED));
        return fail(reader, REASON_STORE_DAMAGED);
    }
    reader->result.reason = health == DATA_INTACT ? REASON_STORE_VERIFIED : REASON_STORE_UNVERIFIED;
    return true;
}

/* The checksum comes first: after a failed transfer, the advice is to repeat it, whatever the damage looks like. */
bool snapshot_reader_verify(struct snapshot_reader *reader, struct usher_error *err)
{
    if (!age_reader_end(reader->age, err) || !unpack_end(reader->unpack, err))
        return fail_decoding(reader);
    reader->result.is_bare = !reader->needs_checksum && bare_database_detected(&reader->bare);
    return (reader->result.is_bare ? append_checksum(reader, err) : verify_checksum(reader, err)) &&
           verify_structure(reader, err);
}

bool snapshot_reader_commit(struct snapshot_reader *reader, struct usher_error *err)
{
    return reader->file.path == NULL || atomic_file_commit(&reader->file, err) || fail(reader, REASON_STORE_UNREADABLE);
}

void snapshot_reader_done(struct snapshot_reader *reader)
{
    atomic_file_close(&reader->file);
    snapshot_checksum_done(&reader->sum);
    bolt_stream_free(reader->structure);
    unpack_free(reader->unpack);
    age_reader_free(reader->age);
    reader->age = NULL;
    reader->structure = NULL;
    reader->unpack = NULL;
}
