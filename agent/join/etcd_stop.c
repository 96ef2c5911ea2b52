#include "usher/join/etcd_stop.h"

#include <stdio.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "usher/core/join/trial_words.h"

/* A connected socket, or -1. Connecting a datagram socket is not noticed at the other end. */
static int connect_to_etcd(const char *plan_dir)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    int length = snprintf(address.sun_path, sizeof address.sun_path, "%s/" ETCD_STOP_SOCKET, plan_dir);
    int fd = length > 0 && (size_t)length < sizeof address.sun_path ? socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0) : -1;

    if (fd >= 0 && connect(fd, (const struct sockaddr *)&address, sizeof address) != 0) {
        close(fd);
        return -1;
    }
    return fd;
}

bool etcd_stop_is_possible(const char *plan_dir)
{
    int fd = connect_to_etcd(plan_dir);

    if (fd >= 0)
        close(fd);
    return fd >= 0;
}

bool etcd_stop_request(const char *plan_dir)
{
    int fd = connect_to_etcd(plan_dir);
    bool is_sent = fd >= 0 && send(fd, "", 1, MSG_NOSIGNAL) == 1;

    if (fd >= 0)
        close(fd);
    return is_sent;
}
