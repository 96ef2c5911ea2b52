#include "usher/disk/data_health.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include "data_paths.h"

enum data_health data_health_read(const char *data_dir, const char *wal_dir, struct deadline deadline,
                                  struct usher_error *err)
{
    char database[PATH_TEXT_BYTES], wal[PATH_TEXT_BYTES];
    enum data_health health = DATA_HEALTH_UNKNOWN;
    int fd;

    data_path_of_database(data_dir, database);
    data_path_of_wal(data_dir, wal_dir, wal);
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
