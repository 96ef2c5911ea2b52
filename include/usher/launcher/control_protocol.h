/* The control socket: a UNIX stream socket in the plan directory, mode 0660. Only processes in this pod can reach it.
 * It accepts the admin command to leave, so it is never exposed on the network.
 *
 * The client sends one line, keeps its write side open (EOF means that the client is gone), and reads lines until
 * `done`. The socket is then closed.
 *
 * Requests:
 * - `leave asked`: the admin command `etcd-usher leave`.
 * - `leave evaluate exec-hook`: the same evaluation as GET /prestop, for an exec hook or --leave-first.
 * - `status`: the sidecar's status.
 * - `started`: exit code 0 once the sidecar has discarded the start plan of an earlier run, and 1 before.
 *
 * Responses:
 * - `progress <text>`: any number of times.
 * - `done <exit> <reason> <text>`: the command's exit code (0 to 4), the reason's short name, and a one-line message.
 * For `status` the text is a JSON object.
 *
 * Responses contain no control characters. An unknown request is answered with `done 2 unknown <text>`.
 *
 * This header must stay self-contained: the launcher, which links only libc, includes it too. */
#pragma once

#define CONTROL_SOCKET_NAME "control.sock"
#define CONTROL_LEAVE_ADMIN "leave asked"
#define CONTROL_LEAVE_HOOK "leave evaluate exec-hook"
#define CONTROL_STATUS "status"
#define CONTROL_STARTED "started"
#define CONTROL_PROGRESS "progress "
#define CONTROL_DONE "done "

enum {
    CONTROL_REQUEST_BYTES = 256,           /* including the newline */
    CONTROL_ANSWER_BYTES = 256 * 1024,     /* the longest line: the status */
    CONTROL_LEAVE_ANSWER_BYTES = 2 * 1024, /* the longest line for anything but the status */
};
