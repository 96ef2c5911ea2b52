/* usher.json beside the data (docs/design.md, Files): one versioned JSON file, written whole and durably (0640). What
 * this volume remembers. */
#ifndef USHER_DISK_STATE_FILE_H
#define USHER_DISK_STATE_FILE_H

#include "usher/core/cluster/set_record.h"
#include "usher/util/error.h"

struct usher_file {
    char pod_namespace[NAME_BYTES], slot[NAME_BYTES]; /* whose volume this is; empty = not yet said */
    struct {
        struct cluster_id cluster;
        struct member_id member;
    } join_record, left;
    char nonce[NONCE_BYTES];
    bool nonce_was_used;
    bool is_stopped_for_restore; /* see struct volume_facts */
    bool was_voter;              /* the voter flag (OrderedReady exception) */
    struct cluster_id cluster;   /* of the remembered addresses */
    size_t endpoint_count;
    char endpoints[REMEMBERED_MAX][URL_BYTES]; /* client URLs last seen */
    size_t voter_count;
    struct member_id voters[MEMBERS_MAX];
    char voter_urls[MEMBERS_MAX][URL_BYTES]; /* one peer URL of each; "" = not known */
    struct url_list registered; /* our own peer URLs as the member list had them: where the others look for us */
};

enum usher_file_state { USHER_FILE_UNKNOWN = 0, USHER_FILE_ABSENT, USHER_FILE_READ, USHER_FILE_UNREADABLE };

/* Unknown members of the JSON are ignored; an unknown newer version, or half of a pair of IDs, is UNREADABLE (never
 * "absent"). IDs are hex strings. */
USHER_MUST_CHECK enum usher_file_state usher_file_read(const char *data_dir, struct usher_file *out,
                                                       struct usher_error *err);
/* Would a write go through just now? Leaves nothing behind. */
USHER_MUST_CHECK bool usher_file_can_write(const char *data_dir, struct usher_error *err);
/* Under another name beside it, which is told: for notes that cannot be read, before others take their place. */
USHER_MUST_CHECK bool usher_file_keep(const char *data_dir, char *out_kept, size_t kept_bytes, struct usher_error *err);
/* False without a word on the disk, too, when a pair lacks its cluster. */
USHER_MUST_CHECK bool usher_file_write(const char *data_dir, const struct usher_file *file, struct usher_error *err);

#endif
