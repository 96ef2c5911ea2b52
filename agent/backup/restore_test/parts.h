/* Shared by the files of `etcd-usher test-restore`: restore_test.c has the steps, recovery_fetch.c reads the backup,
 * trial_etcd.c has the launcher serve it, and key_digests.c compares two databases. */
#pragma once

#include "usher/admin/admin.h"
#include "usher/backup/fold/snapshot_history.h"
#include "usher/volume/scratch.h"

enum { RESTORE_TEST_PATH_BYTES = PATH_BYTES + 96 };
enum { RESTORE_TEST_POLL_MS = 50 }; /* for a job and for the launcher, which send no event */

struct restore_test {
    struct admin_command *admin;
    struct scratch scratch;                     /* its `copy` is the live database, and later the restored one */
    char fetched_path[RESTORE_TEST_PATH_BYTES]; /* the backup, as one standard snapshot */
    enum reason reason;                         /* of the result */

    struct cluster_id cluster; /* the live one */
    uint64_t start_revision;   /* that it had when the test began */
    uint64_t revision;         /* that the backup has restored */
};

/* -- parts.c -- */
/* True after a signal, or at --timeout; it then sets err. `self` is the struct admin_command. */
bool restore_test_is_over(void *self, struct usher_error *err);
/* Sets the result's reason, and makes it the error. Returns false. */
bool restore_test_fail(struct restore_test *test, enum reason reason, struct usher_error *err);
/* The same, with the present error as the evidence. Its advice is dropped, because that is for a real restore. */
bool restore_test_blame(struct restore_test *test, enum reason reason, struct usher_error *err);
/* Waits. Returns false if the test is over. */
USHER_MUST_CHECK bool restore_test_sleep(const struct restore_test *test, int64_t ms, struct usher_error *err);

/* -- recovery_fetch.c -- */
/* Writes what --restore-from would bootstrap from to `fetched_path`, and sets `revision`. Fails unless that is the
 * recent data of the live cluster. */
USHER_MUST_CHECK bool recovery_fetch(struct restore_test *test, struct usher_error *err);

/* -- trial_etcd.c -- */
/* Refuses the directories of a member, and waits for the launcher, which runs from then on until this process exits. */
USHER_MUST_CHECK bool trial_etcd_connect(struct restore_test *test, struct usher_error *err);

struct trial_keys {
    uint64_t revision; /* at which etcd started: the backup's, plus any revision bump */
    uint64_t count;    /* of the keys that it serves at that revision */
};

/* Starts etcd on `fetched_path`, which is then deleted, and saves a snapshot of that etcd as `scratch.copy`. */
USHER_MUST_CHECK bool trial_etcd_read(struct restore_test *test, struct trial_keys *out, struct usher_error *err);
