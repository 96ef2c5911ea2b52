/* Reads the entries of a bbolt bucket in key order. The file is untrusted: every offset is checked, and the work is
 * bounded by the file's size. Memory: one page, or the largest entry. */
#pragma once

#include "usher/volume/bolt_format.h"
#include "usher/volume/change.h"

struct bolt_file {
    int fd;
    struct bolt_meta meta;
};

/* A zeroed struct is an empty bucket. */
struct bolt_bucket {
    uint64_t page, sequence;        /* page 0 = inline */
    uint64_t inline_at, inline_end; /* file offsets */
};

/* The views are valid until the iterator's next call. */
struct bolt_entry {
    struct byte_view key, value;
    bool is_bucket;
    struct bolt_bucket bucket; /* if is_bucket */
};

/* Receives an entry. To stop early it sets *out_is_done. To fail it sets err and returns false. */
typedef bool bolt_visit(void *self, const struct bolt_entry *entry, bool *out_is_done, struct usher_error *err);

/* After a success, the caller closes out->fd. */
USHER_MUST_CHECK bool bolt_file_open(const char *path, struct bolt_file *out, struct usher_error *err);
/* `bucket` NULL = the root bucket, which lists the others. A visitor may iterate another bucket. */
USHER_MUST_CHECK bool bolt_iterate(const struct bolt_file *file, const struct bolt_bucket *bucket, bolt_visit *visit,
                                   void *self, struct usher_error *err);
/* Iterates the top-level bucket `name`. A missing bucket counts as empty. */
USHER_MUST_CHECK bool bolt_iterate_named(const struct bolt_file *file, const char *name, bolt_visit *visit, void *self,
                                         struct usher_error *err);

/* bbolt's order: negative, 0 or positive as `key` sorts before `name`, equals it, or sorts after it. */
int bolt_key_compare(struct byte_view key, const char *name);
