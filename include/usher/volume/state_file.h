/* The member state file, usher.json, in the data directory (docs/design.md, Files). It is versioned JSON, written
 * completely and durably each time (mode 0640). */
#pragma once

#include "usher/cluster/join_facts.h"
#include "usher/cluster/set_record.h"
#include "usher/util/error.h"

struct state_file {
    char pod_namespace[NAME_BYTES], slot[NAME_BYTES]; /* the volume's owner; empty = not yet recorded */
    struct {
        struct cluster_id cluster;
        struct member_id member;
    } join_record, left;
    struct rollback rollback;
    char nonce[NONCE_BYTES];
    bool nonce_was_used;
    bool is_stopped_for_restore; /* see struct volume_facts */
    bool was_voter;              /* the voter flag (OrderedReady exception) */
    struct cluster_id cluster;   /* the cluster of `endpoints` */
    size_t endpoint_count;
    char endpoints[REMEMBERED_MAX][URL_BYTES]; /* client URLs last seen */
    size_t voter_count;
    struct member_id voters[MEMBERS_MAX];
    char voter_urls[MEMBERS_MAX][URL_BYTES]; /* one peer URL of each voter; "" = unknown */
    struct url_list registered;              /* this member's peer URLs in the member list, which its peers dial */
};

enum state_file_result { STATE_FILE_UNKNOWN = 0, STATE_FILE_ABSENT, STATE_FILE_READ, STATE_FILE_UNREADABLE };

/* Ignores unknown fields. A newer format version, or an incomplete pair of (hex) IDs, is UNREADABLE, never ABSENT. */
USHER_MUST_CHECK enum state_file_result state_file_read(const char *data_dir, struct state_file *out,
                                                        struct usher_error *err);
/* Checks whether the file could be written now. Leaves no file behind. */
USHER_MUST_CHECK bool state_file_can_write(const char *data_dir, struct usher_error *err);
/* Preserves an unreadable state file before it is replaced, under a new name that is returned in `out_kept`. */
USHER_MUST_CHECK bool state_file_preserve(const char *data_dir, char *out_kept, size_t kept_bytes,
                                          struct usher_error *err);
/* Also returns false, and writes nothing, if a member ID lacks its cluster ID. */
USHER_MUST_CHECK bool state_file_write(const char *data_dir, const struct state_file *file, struct usher_error *err);
