/* Lets the agent stop etcd for a restore. The agent runs in another container, and cannot send it a signal. So etcd inherits a datagram
 * socket that it never reads, set up for signal-driven I/O (fcntl(2), F_SETSIG): the kernel turns a datagram into SIGTERM. No process has to
 * stay beside etcd for this. */
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "launcher.h"
#include "usher/core/join/trial_words.h"

static int stop_socket = -1;

void stop_socket_open(void)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    char path[4096];

    if (!path_in_plan_directory(ETCD_STOP_SOCKET, path) || strlen(path) >= sizeof address.sun_path)
        return;
    memcpy(address.sun_path, path, strlen(path) + 1);
    (void)unlink(path);
    stop_socket = socket(AF_UNIX, SOCK_DGRAM, 0);
    if (stop_socket >= 0 && bind(stop_socket, (const struct sockaddr *)&address, sizeof address) == 0)
        (void)chmod(path, 0660);
}

void stop_socket_arm(void)
{
    if (stop_socket >= 0 && fcntl(stop_socket, F_SETSIG, SIGTERM) == 0 && fcntl(stop_socket, F_SETOWN, getpid()) == 0)
        (void)fcntl(stop_socket, F_SETFL, O_ASYNC);
}
