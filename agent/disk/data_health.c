#include "usher/disk/data_health.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/file.h>
#include <unistd.h>

enum { PATH_TEXT_BYTES = 4600 };

enum data_health data_health_read(const char *data_dir, const char *wal_dir, struct deadline deadline,
                                  struct usher_error *err)
{
    char database[PATH_TEXT_BYTES], wal[PATH_TEXT_BYTES];
    enum data_health health = DATA_HEALTH_UNKNOWN;
    int fd;

    snprintf(database, sizeof database, "%s/member/snap/db", data_dir);
    if (wal_dir != NULL && wal_dir[0] != '\0')
        snprintf(wal, sizeof wal, "%s", wal_dir);
    else
        snprintf(wal, sizeof wal, "%s/member/wal", data_dir);
    fd = open(database, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0) {
        usher_error_errno(err, errno, "cannot open %s", database);
        return DATA_HEALTH_UNKNOWN;
    }
    if (flock(fd, LOCK_EX | LOCK_NB) != 0) {
        usher_error_errno(err, errno, "cannot lock %s, which etcd may be using", database);
    } else {
        health = bolt_pages_read(fd, deadline, err);
        if (health == DATA_DAMAGED)
            usher_error_wrap(err, "%s", database);
        else if (health == DATA_INTACT)
            health = wal_chain_read(wal, deadline, err);
    }
    close(fd); /* releases the lock */
    return health;
}
