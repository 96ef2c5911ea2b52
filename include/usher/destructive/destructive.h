/* Every call that changes etcd's membership, discards its history, or archives or deletes a member's data. None of them
 * checks whether it may: docs/audit.md names the rule that permits each. A file may include this header only if that
 * page lists it, and only the membership core and admin commands may be listed. The lint checks both. */
#pragma once

#include "usher/cluster/etcd_answer.h"
#include "usher/cluster/member_list.h"
#include "usher/util/deadline.h"
#include "usher/volume/data_dir.h"

/* --- etcd, as `world->destructive` --- */
/* `self` is that of the world. Each call goes to one address, without checking which etcd is there; `out` identifies
 * its cluster. After a timeout the outcome is unknown. */
struct destructive_api {
    /* `out_list` receives the resulting member list, including the new member; count 0 = etcd returned none. */
    void (*add_learner)(void *self, const char *address, const struct url_list *peer_urls, struct deadline,
                        struct etcd_answer *out, struct member_list *out_list);
    /* For etcd versions without learners. */
    void (*add_voter)(void *self, const char *address, const struct url_list *peer_urls, struct deadline,
                      struct etcd_answer *out, struct member_list *out_list);
    void (*promote)(void *self, const char *address, struct member_id id, struct deadline, struct etcd_answer *out);
    void (*remove)(void *self, const char *address, struct member_id id, struct deadline, struct etcd_answer *out);
    /* Never call this with an empty list (asserted), or for a learner. */
    void (*update_peer_urls)(void *self, const char *address, struct member_id id, const struct url_list *,
                             struct deadline, struct etcd_answer *out);
    /* Compacts the key history before `revision`. Returns once this member has freed the pages inside its database
     * file, even if it refuses with NO_REVISION (already compacted). That may take minutes, and the call returns early
     * on a signal. etcd then continues. */
    void (*compact)(void *self, const char *address, uint64_t revision, struct deadline, struct etcd_answer *out);
};

extern const struct destructive_api destructive_calls; /* for real etcd: `self` is a struct etcd_client */

/* --- The volume. Member data that has a WAL is never deleted in place without a permit. --- */
/* Moves member/ to <prefix><UTC time>-<why>-<member hex>, with one rename inside the volume, and fsyncs the directory.
 * Holds the flock on member/snap/db meanwhile, and fails if etcd holds it. A separate WAL directory is moved first,
 * into a sibling directory with the archive's name. Completes an archive that a power failure interrupted. */
USHER_MUST_CHECK bool data_dir_archive(const char *data_dir, const char *wal_dir, const char *why, struct member_id id,
                                       char *out_archive_path, size_t path_bytes, struct usher_error *err);
/* Deletes what an aborted first start of this member left behind (J6). Checks again that there is no WAL, and fails if
 * there is one, unless `even_with_wal` is set (permit drop=). */
USHER_MUST_CHECK bool data_dir_delete_member(const char *data_dir, const char *wal_dir, bool even_with_wal,
                                             struct usher_error *err);
/* Keeps the newest `keep` archives that contain a WAL, and deletes the rest. An archive's half beside a separate WAL
 * directory is kept or deleted with it. Archives without a WAL are deleted, and do not count. Archives of data that a
 * restore replaced are neither deleted nor counted. */
USHER_MUST_CHECK bool data_dir_prune_archives(const char *data_dir, const char *wal_dir, unsigned keep,
                                              struct usher_error *err);

/* Deletes the temporary files of a bootstrap from a snapshot (launcher/trial_protocol.h). Must not be called while the
 * launcher is restoring (wal_etcd_holds_lock). If a power failure left the restored WAL in a separate WAL directory
 * without member/, that WAL is deleted too, so the volume is empty again. */
USHER_MUST_CHECK bool data_dir_discard_restore(const char *data_dir, const char *wal_dir, struct usher_error *err);

/* Deletes both halves. After a failure the archive is still listed, so the call can be repeated. */
USHER_MUST_CHECK bool archive_delete(const char *data_dir, const char *wal_dir, const struct archive *archive,
                                     struct usher_error *err);
