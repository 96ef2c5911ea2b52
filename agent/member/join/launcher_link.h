/* What the agent exchanges with the launcher, apart from the start plan. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "usher/settings/settings.h"

/* -- stopping or restarting etcd, from another container (agent/launcher/stop_socket.c has the other end) -- */
/* True if an etcd, or a launcher about to become one, holds the stop socket in `plan_dir`. Does not disturb it. */
bool etcd_stop_is_possible(const char *plan_dir);

/* Identifies that etcd by its socket, which the launcher recreates at each start. Returns 0 if there is none. */
uint64_t etcd_process_stamp(const char *plan_dir);

/* True if the marker of that etcd's start is gone, which the sidecar deletes once etcd responds. */
bool etcd_has_served(const char *plan_dir);

/* Has the kernel send SIGTERM to that etcd. Write a plan that holds etcd back first, or it starts again. False if
 * nothing holds the socket: no etcd runs, or it was started without the launcher, or by an older one. */
bool etcd_stop_request(const char *plan_dir);
/* The same with SIGKILL. In a terminating pod, no plan is needed. */
bool etcd_kill_request(const char *plan_dir);

/* True if a launcher is etcd's parent, and has not restarted it yet. */
bool etcd_restart_is_possible(const char *plan_dir);

/* Asks it to send etcd SIGTERM and restart it, with the same arguments and container. False if none listens. */
bool etcd_restart_request(const char *plan_dir);

/* Reads etcd's last error, which the launcher saves in the plan directory (cluster/plan_state.h). It is only quoted in
 * messages; no decision depends on it. */
enum { EXIT_LOG_BYTES = 768 };

/* Extracts the message and the error from a line of etcd's log, without the timestamp and the caller. A warning is
 * marked as such: etcd reports some fatal errors at that level, but most warnings are harmless. */
void exit_log_parse_line(const char *line, char out[EXIT_LOG_BYTES]);
/* Describes how the last etcd ended: the signal that killed it, or its exit code and error; "" if unknown. That is
 * captured only if the previous etcd never served. */
void exit_log_read(const struct settings *settings, char out[EXIT_LOG_BYTES]);
/* Once the local etcd serves: clears the saved error and the start marker, so that a later crash loop is captured. */
void exit_log_clear(const struct settings *settings);
