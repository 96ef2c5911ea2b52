/* Is the data of an etcd whole? Shown by reading it as etcd does (disk/data_health.c), never guessed from an etcd that
 * ends. */
#ifndef USHER_CORE_DATA_HEALTH_H
#define USHER_CORE_DATA_HEALTH_H

enum data_health {
    DATA_HEALTH_UNKNOWN = 0, /* not read to its end: no time, no right, a failing disk, or an etcd that runs on it */
    DATA_SOUND,              /* each record of the WAL and each page of the database is what it says */
    DATA_DAMAGED,            /* etcd ends on this at each start */
};

#endif
