/* Whether etcd's data is intact. Found by reading it as etcd does (volume/data_health.c), never from etcd exiting. */
#pragma once

enum data_health {
    DATA_HEALTH_UNKNOWN = 0, /* not fully read: timeout, no permission, I/O error, or in use by etcd */
    DATA_INTACT,             /* every WAL record and every database page is valid */
    DATA_DAMAGED,            /* etcd exits on this data at every start */
};
