#include "launcher_link.h"

#include <errno.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "usher/launcher/trial_protocol.h"
#include "usher/util/text_file.h"

/* A connected socket, or -1. Connecting a datagram socket is not noticed at the other end. */
static int connect_to(const char *plan_dir, const char *name)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    int length = snprintf(address.sun_path, sizeof address.sun_path, "%s/%s", plan_dir, name);
    int fd = length > 0 && (size_t)length < sizeof address.sun_path
                 ? socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0)
                 : -1;

    if (fd >= 0 && connect(fd, (const struct sockaddr *)&address, sizeof address) != 0) {
        close(fd);
        return -1;
    }
    return fd;
}

static bool is_open(const char *plan_dir, const char *name)
{
    int fd = connect_to(plan_dir, name);

    if (fd >= 0)
        close(fd);
    return fd >= 0;
}

static bool send_to(const char *plan_dir, const char *name)
{
    int fd = connect_to(plan_dir, name);
    bool is_sent = fd >= 0 && send(fd, "", 1, MSG_NOSIGNAL) == 1;

    if (fd >= 0)
        close(fd);
    return is_sent;
}

bool etcd_stop_is_possible(const char *plan_dir) { return is_open(plan_dir, ETCD_STOP_SOCKET); }

uint64_t etcd_process_stamp(const char *plan_dir)
{
    char path[PATH_BYTES + sizeof "/" ETCD_STOP_SOCKET];

    snprintf(path, sizeof path, "%s/" ETCD_STOP_SOCKET, plan_dir);
    return etcd_stop_is_possible(plan_dir) ? text_file_stamp(path) : 0;
}

bool etcd_has_served(const char *plan_dir)
{
    char path[PATH_BYTES + sizeof "/" ETCD_STARTS_FILE];

    snprintf(path, sizeof path, "%s/" ETCD_STARTS_FILE, plan_dir);
    return access(path, F_OK) != 0 && errno == ENOENT;
}

bool etcd_stop_request(const char *plan_dir) { return send_to(plan_dir, ETCD_STOP_SOCKET); }

bool etcd_kill_request(const char *plan_dir) { return send_to(plan_dir, ETCD_KILL_SOCKET); }

bool etcd_restart_is_possible(const char *plan_dir) { return is_open(plan_dir, ETCD_RESTART_SOCKET); }

bool etcd_restart_request(const char *plan_dir) { return send_to(plan_dir, ETCD_RESTART_SOCKET); }
