#include "snapshot_reader.h"

#include <stdio.h>
#include <string.h>

#include "usher/util/text_parts.h"

/* The unpacked size is not known in advance, and an etcd on the same volume must keep its free space. */
enum { RESERVE_BYTES = 1024 * 1024 };

static bool fail(struct arrival *arrival, enum reason reason)
{
    if (reason != REASON_UNKNOWN)
        arrival->result.reason = reason;
    return false;
}

bool arrival_expect(struct arrival *arrival, uint64_t source_bytes, struct usher_error *err)
{
    return arrival->file.path == NULL || whole_file_has_room(&arrival->file, source_bytes, err) ||
           fail(arrival, REASON_STORE_NO_SPACE);
}

static bool save(struct arrival *arrival, const void *piece, size_t bytes, struct usher_error *err)
{
    if (arrival->file.path == NULL)
        return true;
    if (bytes > arrival->reserved_bytes) {
        arrival->reserved_bytes = bytes > RESERVE_BYTES ? bytes : RESERVE_BYTES;
        if (!arrival_expect(arrival, arrival->reserved_bytes, err))
            return false;
    }
    arrival->reserved_bytes -= bytes;
    return whole_file_add(&arrival->file, piece, bytes, err);
}

static bool take_unpacked(void *self, const void *piece, size_t bytes, struct usher_error *err)
{
    struct arrival *arrival = self;

    bare_database_add(&arrival->bare, piece, bytes);
    bolt_stream_add(arrival->structure, piece, bytes);
    return trailing_sum_add(&arrival->sum, piece, bytes, err) && save(arrival, piece, bytes, err);
}

bool arrival_begin(struct arrival *arrival, const char *name, const struct store_limits *limits, const char *path,
                   struct usher_error *err)
{
    *arrival =
        (struct arrival){.name = name, .result.reason = REASON_STORE_UNREADABLE, .file = {.fd = -1, .directory = -1}};
    arrival->unpack = unpack_new(name, limits, (struct unpack_sink){take_unpacked, arrival});
    if (arrival->unpack == NULL)
        return usher_error_set(err, "out of memory");
    arrival->structure = bolt_stream_new(err);
    return arrival->structure != NULL && trailing_sum_init(&arrival->sum, err) &&
           (path == NULL || whole_file_begin(&arrival->file, path, err));
}

bool arrival_add(struct arrival *arrival, const void *piece, size_t bytes, struct usher_error *err)
{
    arrival->source_bytes += bytes;
    return unpack_add(arrival->unpack, piece, bytes, err) || fail(arrival, unpack_failure(arrival->unpack));
}

/* --- verification ------------------------------------------------------------------------------------------------- */
/* Installed kubectl plugins match "is no whole snapshot", and send the file again. */
static bool verify_checksum(struct arrival *arrival, struct usher_error *err)
{
    if (trailing_sum_is_right(&arrival->sum)) {
        memcpy(arrival->result.sum, arrival->sum.last, STORE_SUM_BYTES);
        arrival->result.bytes = arrival->sum.bytes;
        return true;
    }
    usher_error_set(err,
                    "%s is no whole snapshot (it is truncated or corrupt)" TEXT_SEEN
                    "the last 32 of its %llu bytes are not a matching checksum, and it is not a complete copy of "
                    "member/snap/db" TEXT_NEXT "transfer it again, or use another snapshot",
                    arrival->name, (unsigned long long)arrival->sum.bytes);
    return fail(arrival, REASON_STORE_INCOMPLETE);
}

static bool append_checksum(struct arrival *arrival, struct usher_error *err)
{
    struct trailing_sum *sum = &arrival->sum;

    arrival->result.bytes = sum->bytes + STORE_SUM_BYTES;
    if (EVP_DigestUpdate(sum->sum, sum->last, sum->last_bytes) != 1 ||
        EVP_DigestFinal_ex(sum->sum, arrival->result.sum, NULL) != 1)
        return usher_error_set(err, "cannot compute the SHA-256 of %s", arrival->name);
    return save(arrival, arrival->result.sum, STORE_SUM_BYTES, err);
}

static bool verify_structure(struct arrival *arrival, struct usher_error *err)
{
    struct usher_error problem = {0};
    enum data_health health = bolt_stream_end(arrival->structure, &problem);

    if (health == DATA_DAMAGED) {
        usher_error_set(err, "%s cannot be restored" TEXT_SEEN "%s" TEXT_NEXT "%s", arrival->name, problem.text,
                        arrival->result.is_bare ? "copy the file again while etcd is stopped, or use another member's"
                                                : reason_remedy(REASON_STORE_DAMAGED));
        return fail(arrival, REASON_STORE_DAMAGED);
    }
    arrival->result.reason = health == DATA_SOUND ? REASON_STORE_VERIFIED : REASON_STORE_UNVERIFIED;
    return true;
}

/* The checksum comes first: after a failed transfer, the advice is to repeat it, whatever the damaged bytes look like.
 */
bool arrival_verify(struct arrival *arrival, struct usher_error *err)
{
    if (!unpack_end(arrival->unpack, err))
        return fail(arrival, unpack_failure(arrival->unpack));
    arrival->result.is_bare = !arrival->needs_checksum && bare_database_is_one(&arrival->bare);
    return (arrival->result.is_bare ? append_checksum(arrival, err) : verify_checksum(arrival, err)) &&
           verify_structure(arrival, err);
}

bool arrival_keep(struct arrival *arrival, struct usher_error *err)
{
    return arrival->file.path == NULL || whole_file_keep(&arrival->file, err) || fail(arrival, REASON_STORE_UNREADABLE);
}

void arrival_done(struct arrival *arrival)
{
    whole_file_drop(&arrival->file);
    trailing_sum_done(&arrival->sum);
    bolt_stream_free(arrival->structure);
    unpack_free(arrival->unpack);
    arrival->structure = NULL;
    arrival->unpack = NULL;
}
