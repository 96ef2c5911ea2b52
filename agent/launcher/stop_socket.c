/* Lets the agent stop etcd for a restore. The agent runs in another container, and cannot send it a signal. So etcd
 * inherits a datagram socket that it never reads, set up for signal-driven I/O (fcntl(2), F_SETSIG): the kernel turns a
 * datagram into SIGTERM. No process has to stay beside etcd for this. A launcher that does stay takes a request to
 * restart etcd in the same way. */
#include <fcntl.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "launcher.h"
#include "usher/launcher/trial_protocol.h"

static int stop_socket = -1, kill_socket = -1, restart_socket = -1;

/* -1 if the socket cannot be created. */
static int open_socket(const char *name, int flags)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    int fd;

    if (!concatenate(address.sun_path, sizeof address.sun_path, plan_directory(), "/", name, END))
        return -1;
    (void)unlink(address.sun_path);
    fd = socket(AF_UNIX, SOCK_DGRAM | flags, 0);
    if (fd >= 0 && bind(fd, (const struct sockaddr *)&address, sizeof address) == 0)
        (void)chmod(address.sun_path, 0660);
    return fd;
}

static void signal_on_datagram(int fd, int signal_number)
{
    if (fd >= 0 && fcntl(fd, F_SETSIG, signal_number) == 0 && fcntl(fd, F_SETOWN, getpid()) == 0)
        (void)fcntl(fd, F_SETFL, O_ASYNC);
}

void stop_socket_open(void)
{
    stop_socket = open_socket(ETCD_STOP_SOCKET, 0);
    kill_socket = open_socket(ETCD_KILL_SOCKET, 0);
}

void stop_socket_arm(void)
{
    signal_on_datagram(stop_socket, SIGTERM);
    signal_on_datagram(kill_socket, SIGKILL);
}

void stop_socket_close(void)
{
    if (stop_socket >= 0)
        close(stop_socket);
    stop_socket = -1;
}

bool kill_socket_was_used(void)
{
    char byte;

    return recv(kill_socket, &byte, 1, MSG_DONTWAIT) > 0;
}

void restart_socket_open(void)
{
    restart_socket = open_socket(ETCD_RESTART_SOCKET, SOCK_CLOEXEC);
    signal_on_datagram(restart_socket, SIGIO);
}

bool restart_socket_take(void)
{
    if (restart_socket < 0)
        return false;
    close(restart_socket);
    restart_socket = -1;
    return true;
}
