/* Implements struct maintenance_api: snapshot, key hash, compaction, defragmentation and authentication. */
#pragma once

#include "usher/client/etcd/etcd_client.h"
#include "usher/io/world.h"
#include "usher/util/bounded_text.h"
#include "usher/volume/snapshot_checksum.h"

/* When to abort a snapshot. `silence_ms`: abort if no data arrives for this long, regardless of the deadline. `is_over`
 * is called a few times a second, and aborts by returning true; it may be NULL. */
struct snapshot_limits {
    struct deadline deadline;
    int64_t silence_ms;
    bool (*is_over)(void *self);
    void *self;
};

USHER_MUST_CHECK bool etcd_client_snapshot(struct etcd_client *client, const char *address,
                                           const struct snapshot_sink *sink, const struct snapshot_limits *limits,
                                           struct usher_error *err);
void etcd_client_hash_keys(void *client, const char *address, uint64_t revision, struct deadline deadline,
                           struct key_hash *out);

enum { SNAPSHOT_SILENCE_MS = 30 * 1000 };

void etcd_client_compact(void *client, const char *address, uint64_t revision, struct deadline deadline,
                         struct etcd_answer *out);
void etcd_client_defragment(void *client, const char *address, struct deadline deadline, struct etcd_answer *out);

/* Finds out whether authentication is enabled: 3.4 has no AuthStatus call, and later versions require the role root for
 * it. Sends no password or token, and appends no Raft entry. TRI_UNKNOWN if no response decides it. */
enum tri etcd_auth_is_enabled(void *client, const char *address, struct deadline deadline);

/* `address` is our own etcd. Gives our user our password and the role root, and enables authentication. etcd also
 * requires a user `root`: if ours is another and that one is missing, it gets the same password. Safe to repeat. Sends
 * no token, so it fails once authentication is enabled. */
USHER_MUST_CHECK bool etcd_auth_enable(void *client, const char *address, struct deadline deadline,
                                       struct usher_error *err);

/* Gives our user our password, logged in with the previous one (usher/volume/password.h). Succeeds only if etcd then
 * accepts a login with the new password. Safe to repeat; `out_was_changed` is false if etcd accepted it already. */
USHER_MUST_CHECK bool etcd_auth_change_password(struct etcd_client *client, const char *address, bool *out_was_changed,
                                                struct usher_error *err);

/* Recovers from requests that hang because their token is from another cluster. If etcd rejects an anonymous request in
 * time, the next login goes to that address. */
void etcd_auth_renew_token(void *client, const char *address, struct deadline deadline);

/* Decodes the snapshot stream of etcd's gateway into the file that `etcdctl snapshot save` writes. Each line is a JSON
 * object with a base64 chunk of the database. The last 32 bytes are the SHA-256 of the rest; they stay in the file,
 * where a restore expects them. Holds one line in memory at a time; no network I/O. */
enum { SNAPSHOT_LINE_BYTES = 1024 * 1024 /* etcd's lines have 44 KB */ };

struct snapshot_stream {
    const struct snapshot_sink *sink; /* borrowed */
    struct bounded_text line;         /* the part of the current line received so far */
    unsigned char *piece;
    struct snapshot_checksum sum; /* also counts the bytes passed on */
    uint64_t left_bytes;          /* remaining, according to the last line */
};

/* Call snapshot_stream_done() afterwards, even on failure. */
USHER_MUST_CHECK bool snapshot_stream_init(struct snapshot_stream *stream, const struct snapshot_sink *sink,
                                           struct usher_error *err);
/* Adds text, which may be split anywhere. Returns false and sets err if it is invalid, or the callback fails. */
USHER_MUST_CHECK bool snapshot_stream_add(struct snapshot_stream *stream, const char *text, size_t bytes,
                                          struct usher_error *err);
/* Ends the stream. Returns true if the snapshot is complete and its checksum matches. */
USHER_MUST_CHECK bool snapshot_stream_end(struct snapshot_stream *stream, struct usher_error *err);
void snapshot_stream_done(struct snapshot_stream *stream);
