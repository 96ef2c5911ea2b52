/* Shared by unpack.c, unpack_member.c and unpack_zip.c. */
#ifndef USHER_STORE_UNPACK_STATE_H
#define USHER_STORE_UNPACK_STATE_H

#include <zlib.h>

#include "snapshot_format.h"
#include "unpack.h"

enum { UNPACK_WINDOW_BYTES = 192 * 1024 /* holds the longest zip header */, UNPACK_OUTPUT_BYTES = 64 * 1024 };

enum unpack_step { STEP_FAILED = 0, STEP_NEEDS_INPUT, STEP_DONE };

enum zip_phase { ZIP_RECORD = 0, ZIP_SKIP, ZIP_DEFLATED, ZIP_STORED, ZIP_STORED_UNSIZED, ZIP_DESCRIPTOR, ZIP_END };

struct zip_state {
    enum zip_phase phase;
    bool has_descriptor; /* the entry's CRC and sizes follow its data */
    bool is_last_record;
    uint64_t expected_crc, left_bytes;
};

/* One file in the container: an entry of a zip archive, or all of a gzip stream. */
struct unpack_member {
    unsigned char head[FORMAT_HEAD_BYTES];
    const struct format *format; /* NULL until the head is complete */
    uint64_t packed_bytes, bytes;
    uLong crc; /* zip only */
};

struct unpack {
    const char *label;
    const struct store_limits *limits;
    struct unpack_sink sink;
    enum reason failure;
    const struct format *format; /* of the input; NULL until its head is complete */
    const struct format *nested; /* of a member that is packed again */
    bool has_database;
    bool is_complete; /* the input may end here */
    z_stream inflater;
    struct zip_state zip;
    struct unpack_member member;
    size_t at, end; /* the unread input in the window */
    unsigned char window[UNPACK_WINDOW_BYTES], output[UNPACK_OUTPUT_BYTES];
};

/* Set err and the failure, and return false. */
bool unpack_corrupt(struct unpack *unpack, const char *seen, struct usher_error *err);
bool unpack_lacks_database(struct unpack *unpack, struct usher_error *err);
bool unpack_unsupported(struct unpack *unpack, const char *what, const char *command, struct usher_error *err);

/* Unpacked bytes of the current member. They reach the sink if the member is a database. */
USHER_MUST_CHECK bool unpack_member_add(struct unpack *unpack, const unsigned char *data, size_t bytes,
                                        struct usher_error *err);
USHER_MUST_CHECK bool unpack_member_end(struct unpack *unpack, struct usher_error *err);
/* Inflates the unread input into the current member. STEP_DONE at the end of the deflate stream. */
enum unpack_step unpack_inflate(struct unpack *unpack, struct usher_error *err);
/* Reads the next part of a zip archive. */
enum unpack_step unpack_zip_step(struct unpack *unpack, struct usher_error *err);

#endif
