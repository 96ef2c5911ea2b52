/* Stops or restarts the etcd that the launcher started, from another container (agent/launcher/stop_socket.c has the
 * other end). */
#pragma once

#include <stdbool.h>

/* True if an etcd, or a launcher about to become one, holds the stop socket in `plan_dir`. Does not disturb it. */
bool etcd_stop_is_possible(const char *plan_dir);

/* Has the kernel send SIGTERM to that etcd. Write a plan that holds etcd back first, or it starts again. False if
 * nothing holds the socket: no etcd runs, or it was started without the launcher, or by an older one. */
bool etcd_stop_request(const char *plan_dir);

/* True if a launcher is etcd's parent, and has not restarted it yet. */
bool etcd_restart_is_possible(const char *plan_dir);

/* Asks it to send etcd SIGTERM and restart it, with the same arguments and container. False if none listens. */
bool etcd_restart_request(const char *plan_dir);
