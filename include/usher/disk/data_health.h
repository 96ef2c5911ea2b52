/* Reads etcd's data as etcd does at its start: the checksum chain of the WAL, and the pages of the database that its
 * roots lead to. */
#ifndef USHER_DISK_DATA_HEALTH_H
#define USHER_DISK_DATA_HEALTH_H

#include "usher/core/cluster/data_health.h"
#include "usher/core/cluster/ids.h"
#include "usher/core/join/join_facts.h"
#include "usher/util/deadline.h"
#include "usher/util/error.h"

/* Holds the database's lock meanwhile, so that no etcd writes; changes nothing. err says what is damaged, or why it
 * cannot be told. */
enum data_health data_health_read(const char *data_dir, const char *wal_dir, struct deadline deadline,
                                  struct usher_error *err);

/* The two parts. A tail that a power cut tore is sound: etcd mends it by itself. */
enum data_health wal_chain_read(const char *wal_path, struct deadline deadline, struct usher_error *err);
enum data_health bolt_pages_read(int fd, struct deadline deadline, struct usher_error *err);

/* The database alone, be there an etcd that holds it: while that writes, DAMAGED may be wrong, and passes. */
enum data_health data_pages_read(const char *data_dir, struct deadline deadline, struct usher_error *err);

/* Does the database in member/snap hold anything of a cluster's: keys, users, leases, alarms, other members? NO, too,
 * when there is none, or etcd was cut short as it made it. */
enum tri data_holds_keys(const char *data_dir);

/* What the database says of its cluster's past. Zeroed when not all of it can be read. */
void data_read_past(const char *data_dir, struct database_facts *out);

/* Returns the revision that etcd would serve from the snapshot or member/snap/db at `path`: the maximum of the newest
 * key's revision and the finished and scheduled compaction revisions. 1 for a database without keys; 0 if it cannot be
 * read. */
uint64_t data_file_revision(const char *path);

enum { PASSWORD_HASH_BYTES = 61 };

/* The bcrypt hash of this user's password in that database. TRI_NO: there is no such user. TRI_UNKNOWN: it has none, or
 * it cannot be read. */
enum tri data_file_password_hash(const char *path, const char *user, char out[PASSWORD_HASH_BYTES]);

/* The revision of the newest key alone; 0 if there is none, or it cannot be read. */
uint64_t data_file_key_revision(const char *path);

/* data_file_revision() of the database in a data directory. */
uint64_t data_newest_revision(const char *data_dir);

/* Is authentication enabled in the snapshot or member/snap/db at `path`? TRI_UNKNOWN if it cannot be read. */
enum tri data_file_has_auth(const char *path);

/* A database that is written to has another transaction afterwards. What it holds lies in its first `bytes`; bbolt
 * makes the file larger than that. False: it has no whole first page. */
struct bolt_extent {
    uint64_t transaction, bytes;
};
USHER_MUST_CHECK bool bolt_extent_read(int fd, struct bolt_extent *out);

/* Which version the cluster had whose database or snapshot lies at `path`, such as "3.6.0"; "" where that cannot be
 * told. */
void data_cluster_version(const char *path, char out[VERSION_BYTES]);

#endif
