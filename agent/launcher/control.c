#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "launcher.h"
#include "usher/cluster/duration.h"
#include "usher/launcher/control_protocol.h"
#include "usher/launcher/trial_protocol.h"

enum { RETRY_MS = 200 };
/* Long enough for the other agents to notice a scale-down (ROUND_MOST_MS in member/tasks/scale_down.c), and to remove
 * several members. It also delays each restart of a pod whose sidecar is down. */
enum { WITHOUT_SIDECAR_MS = 60 * 1000 };

/* Connects to a socket in the plan directory. Returns -1 on failure. */
static int connect_to(const char *name, int type)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    int fd;

    if (!concatenate(address.sun_path, sizeof address.sun_path, plan_directory(), "/", name, END))
        return -1;
    fd = socket(AF_UNIX, type | SOCK_CLOEXEC, 0);
    if (fd >= 0 && connect(fd, (const struct sockaddr *)&address, sizeof address) != 0) {
        close(fd);
        fd = -1;
    }
    return fd;
}

/* Handles one response line. Returns the exit code, or -2 to keep reading. */
static int handle_line(const char *line)
{
    if (strncmp(line, CONTROL_PROGRESS, strlen(CONTROL_PROGRESS)) == 0)
        print_message(line + strlen(CONTROL_PROGRESS), END);
    if (strncmp(line, CONTROL_DONE, strlen(CONTROL_DONE)) != 0)
        return -2;
    line += strlen(CONTROL_DONE);
    print_message(line + strcspn(line, " "), END);
    return line[0] >= '0' && line[0] <= '9' ? line[0] - '0' : 1;
}

static int read_responses(int fd, long long until_ms)
{
    char buffer[CONTROL_LEAVE_ANSWER_BYTES * 2];
    size_t length = 0;

    for (;;) {
        struct pollfd poll_fd = {.fd = fd, .events = POLLIN};
        long long left_ms = until_ms - now_ms();
        ssize_t count;
        char *newline;
        if (left_ms <= 0 || (poll(&poll_fd, 1, (int)left_ms) < 0 && errno != EINTR))
            return -1;
        if (poll_fd.revents == 0)
            continue;
        count = read(fd, buffer + length, sizeof buffer - 1 - length);
        if (count <= 0)
            return -1;
        length += (size_t)count;
        buffer[length] = '\0';
        while ((newline = strchr(buffer, '\n')) != NULL) {
            int code;
            *newline = '\0';
            code = handle_line(buffer);
            if (code != -2)
                return code;
            length -= (size_t)(newline + 1 - buffer);
            memmove(buffer, newline + 1, length + 1);
        }
        if (length >= sizeof buffer - 1)
            return -1;
    }
}

static long leave_limit_ms(void)
{
    const char *text = getenv("USHER_LEAVE_TIMEOUT");
    int64_t ms = text != NULL ? duration_ms(text) : 0;

    if (ms < 0 && read_digits(text, NULL) <= DURATION_MAX_MS / 1000) /* a number without a unit counts as seconds */
        ms = read_digits(text, NULL) * 1000;
    if (ms <= 0 || ms > DURATION_MAX_MS)
        return 3600 * 1000; /* the sidecar knows the grace period, and its verdict ends the wait */
    return ms + 2000;
}

static int ask_sidecar(long long until_ms)
{
    static const char line[] = CONTROL_LEAVE_HOOK "\n";
    int fd = connect_to(CONTROL_SOCKET_NAME, SOCK_STREAM);
    int code = -1;

    if (fd < 0)
        return -1;
    if (send(fd, line, sizeof line - 1, MSG_NOSIGNAL) == (ssize_t)(sizeof line - 1))
        code = read_responses(fd, until_ms);
    close(fd);
    return code;
}

static bool etcd_runs(void)
{
    int fd = connect_to(ETCD_STOP_SOCKET, SOCK_DGRAM);

    if (fd >= 0)
        close(fd);
    return fd >= 0;
}

/* If this pod was scaled down, another agent removes its member, and may need its vote for that. etcd then exits. */
static int wait_without_sidecar(long long until_ms)
{
    long long give_up_at_ms = now_ms() + WITHOUT_SIDECAR_MS;
    int code = -1;

    print_message("the sidecar is down: etcd keeps running for up to a minute, ",
                  "so that another agent can remove this member if it was scaled down", END);
    while (code < 0 && now_ms() < until_ms && now_ms() < give_up_at_ms && etcd_runs()) {
        poll(NULL, 0, RETRY_MS);
        code = ask_sidecar(until_ms);
    }
    return code;
}

int control_leave(void)
{
    long long until_ms = now_ms() + leave_limit_ms();
    int code = ask_sidecar(until_ms);

    if (code < 0 && now_ms() < until_ms && getenv("KUBERNETES_SERVICE_HOST") != NULL && etcd_runs())
        return wait_without_sidecar(until_ms);
    return code;
}
