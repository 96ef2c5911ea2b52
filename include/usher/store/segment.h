/* Segments, the stored format of continuous backup (docs/design.md, Stored formats). A segment contains all changes of
 * consecutive revisions of one cluster. Its name is changes-CLUSTER_ID/FIRST-LAST-TIME.gz, or .gz.age. */
#pragma once

#include "usher/core/cluster/ids.h"
#include "usher/disk/change.h"

enum { SEGMENT_NAME_BYTES = 80 };

struct segment_name {
    uint64_t first, last; /* revisions, both included */
    uint64_t time;        /* when the last change was received, in the digits of struct snapshot_name */
    bool is_encrypted;
};

void segment_folder_write(struct cluster_id cluster, char out_text[SEGMENT_NAME_BYTES]);
void segment_name_write(const struct segment_name *name, char out_text[SEGMENT_NAME_BYTES]);
/* These two return false for any text that the functions above do not write. */
bool segment_folder_read(const char *text, struct cluster_id *out);
bool segment_name_read(const char *text, struct segment_name *out);

struct segment_parser;

/* Parses the unpacked content of the segment `name` of `cluster`, and delivers all of it to `sink`, which must outlive
 * the parser. Returns NULL, and sets err, if out of memory. */
USHER_MUST_CHECK struct segment_parser *segment_parser_new(struct cluster_id cluster, const struct segment_name *name,
                                                           const struct change_sink *sink, struct usher_error *err);
/* Adds a piece of any size. Fails if the content is malformed, contradicts the name, or skips a revision. */
USHER_MUST_CHECK bool segment_parser_add(struct segment_parser *parser, const void *piece, size_t bytes,
                                         struct usher_error *err);
/* Call once, after the last piece. Fails if the content is incomplete. */
USHER_MUST_CHECK bool segment_parser_end(struct segment_parser *parser, struct usher_error *err);
void segment_parser_free(struct segment_parser *parser); /* accepts NULL */
