/* Snapshots in a bucket. */
#ifndef USHER_STORE_S3_H
#define USHER_STORE_S3_H

#include "s3_call.h"
#include "store_parts.h"

/* What one request takes at most, and how large the parts of a larger snapshot are. */
#define S3_SINGLE_BYTES ((uint64_t)5 * 1024 * 1024 * 1024)
#define S3_PART_BYTES ((uint64_t)1024 * 1024 * 1024)
/* A bucket with Object Lock wants the MD5 of each request before its body: parts of this size are collected first. And so is a small snapshot as a whole: newer versions of
 * libcurl send such a body at once, and a refusal that has a way around it would come too late. */
enum { S3_SUMMED_BYTES = 8 * 1024 * 1024, S3_SMALL_BYTES = 1024 * 1024 };

struct s3 {
    struct s3_access access;
    uint64_t single_bytes, part_bytes;
    /* Of the write: */
    const struct store_limits *limits;
    const struct store_place *target;
    bool is_new_name, leaves_out_condition;
    bool is_taken; /* the write failed because another one has its name */
    uint64_t bytes, given_bytes;
    struct s3_call call; /* that takes it now, or the next part of it */
    bool is_open;
    uint64_t left_of_call;
    char upload[2048];         /* encoded ID of an upload in parts; "" = there is none */
    unsigned part;             /* its last one */
    struct bounded_text parts; /* and all of them, as XML */
    unsigned char *summed;     /* room for what is collected; NULL = nothing is */
    size_t summed_bytes;
    /* The checksum is held back: without it the server keeps nothing. */
    unsigned char last[TRAILING_SUM_BYTES];
    size_t last_bytes;
};

/* --- writing (s3_write.c) ---------------------------------------------------------------------------------------------------------------- */
/* `is_new_name`: of the second, the revision and the cluster, so that nothing can be replaced. */
USHER_MUST_CHECK bool s3_write_begin(struct s3 *s3, const struct store_place *target, bool is_new_name, uint64_t bytes,
                                     const struct store_limits *limits, struct usher_error *err);
USHER_MUST_CHECK bool s3_write_add(struct s3 *s3, const void *data, size_t bytes, struct usher_error *err);
USHER_MUST_CHECK bool s3_write_keep(struct s3 *s3, struct usher_error *err);
void s3_write_drop(struct s3 *s3);

/* --- reading (s3_list.c, s3_read.c) ------------------------------------------------------------------------------------------------------ */
USHER_MUST_CHECK bool s3_walk(const struct s3 *s3, const struct store_place *folder, const struct store_limits *limits,
                              const struct folder_visitor *visitor, struct usher_error *err);
USHER_MUST_CHECK bool s3_stat(const struct s3 *s3, const struct store_place *object, const struct store_limits *limits,
                              struct folder_item *out, struct usher_error *err);
USHER_MUST_CHECK bool s3_read(const struct s3 *s3, const struct store_place *from, const struct store_limits *limits, struct arrival *to,
                              struct usher_error *err);

#endif
