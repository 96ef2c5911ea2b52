/* Where snapshots lie, as people write it: s3://BUCKET/PREFIX or file:DIR, a folder of them, or one by its name.
 * A name that ends in .db is one snapshot. Any other is a folder when writing, and may be either when reading. */
#ifndef USHER_STORE_LOCATION_H
#define USHER_STORE_LOCATION_H

#include "usher/core/operate/snapshot_series.h"
#include "usher/util/error.h"

enum { STORE_PATH_BYTES = 1025 /* the longest name of an object */, STORE_BUCKET_BYTES = 256, STORE_TEXT_BYTES = 1536 };

enum store_kind { STORE_UNKNOWN = 0, STORE_FILE, STORE_S3 };

struct store_place {
    enum store_kind kind;
    bool is_one;                     /* a snapshot, not a folder of them */
    char bucket[STORE_BUCKET_BYTES]; /* of S3 */
    char path[STORE_PATH_BYTES]; /* of S3 without a slash at either end, "" = the whole bucket; of a file absolute */
};

/* Does it name a place at all, be it in a wrong way? Anything else is a file's name. */
bool store_place_is_meant(const char *text);
/* False: err names what was mistyped, and has USHER_EXIT_USAGE. */
USHER_MUST_CHECK bool store_place_parse(const char *text, struct store_place *out, struct usher_error *err);
void store_place_write(const struct store_place *place, char out_text[STORE_TEXT_BYTES]);

enum { SNAPSHOT_NAME_BYTES = 80 };

/* "etcd-20261231T235959Z-4711-cdf818194e3a8c32.db": time, revision, cluster. Sorted by name they are sorted by time. */
void snapshot_name_write(const struct snapshot_name *name, char out_text[SNAPSHOT_NAME_BYTES]);
/* False for every other name: such a file or object is not ours, and is let be. */
bool snapshot_name_read(const char *text, struct snapshot_name *out);
uint64_t snapshot_time_now(void); /* of the wall clock, as in struct snapshot_name */
/* Convert between Unix time and the UTC digits of struct snapshot_name. 0 = unknown in both. */
uint64_t snapshot_time_from_unix(int64_t time_s);
int64_t snapshot_time_to_unix(uint64_t digits);

#endif
