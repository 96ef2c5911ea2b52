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

static int connect_to_sidecar(void)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    int fd;

    if (!concatenate(address.sun_path, sizeof address.sun_path, plan_directory(), "/" CONTROL_SOCKET_NAME, END))
        return -1;
    fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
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

int control_leave(void)
{
    static const char line[] = CONTROL_LEAVE_HOOK "\n";
    int fd = connect_to_sidecar();
    int code = -1;

    if (fd < 0)
        return -1;
    if (write(fd, line, sizeof line - 1) == (ssize_t)(sizeof line - 1))
        code = read_responses(fd, now_ms() + leave_limit_ms());
    close(fd);
    return code;
}
