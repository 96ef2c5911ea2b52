/* Writes a bbolt database from sorted input, front to back, with one open node for each level of a tree. */
#pragma once

#include "usher/volume/bolt_format.h"
#include "usher/volume/change.h"
#include "work_file.h"

enum {
    WRITER_PAGE_BYTES = 4096, /* bbolt takes the size from the file, on any machine */
    WRITER_ELEMENTS_MAX = (WRITER_PAGE_BYTES - HEADER_BYTES) / ELEMENT_BYTES,
};

struct open_node {
    size_t count, data_bytes;
    struct bolt_element elements[WRITER_ELEMENTS_MAX];
    uint8_t data[4 * KEY_BYTES_MAX];
};

struct open_tree {
    size_t height; /* above the leaves */
    struct open_node levels[DEPTH_MAX];
};

/* Must be zeroed before bolt_writer_open(). It is large, but only the parts in use take memory. */
struct bolt_writer {
    struct work_file file;
    struct open_tree bucket, root;
};

/* Always call work_file_close() on `file` afterwards. */
USHER_MUST_CHECK bool bolt_writer_open(struct bolt_writer *writer, const char *path, struct usher_error *err);
/* Adds an entry to the current bucket. Keys must ascend, and have 1 to KEY_BYTES_MAX bytes. */
USHER_MUST_CHECK bool bolt_writer_add(struct bolt_writer *writer, struct byte_view key, struct byte_view value,
                                      struct usher_error *err);
/* Makes the entries since the previous call a bucket. Names must ascend. */
USHER_MUST_CHECK bool bolt_writer_end_bucket(struct bolt_writer *writer, struct byte_view name, uint64_t sequence,
                                             struct usher_error *err);
/* Completes the database in `file`, without a checksum. */
USHER_MUST_CHECK bool bolt_writer_finish(struct bolt_writer *writer, struct usher_error *err);
