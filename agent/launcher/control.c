#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "launcher.h"
#include "usher/serve/control_protocol.h"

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
    const char *end = NULL;
    long long value = text != NULL ? read_digits(text, &end) : 0;

    if (text == NULL || value <= 0 || value > 1000 * 1000 * 1000)
        return 3600 * 1000; /* the sidecar knows the grace period, and its verdict ends the wait */
    if (strcmp(end, "ms") == 0)
        return value + 2000;
    return value * (strcmp(end, "h") == 0 ? 3600 : strcmp(end, "m") == 0 ? 60 : 1) * 1000 + 2000;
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
