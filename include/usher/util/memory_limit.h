/* How much memory this process may use. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "usher/util/error.h"

enum { MEMORY_CGROUP_BYTES = 1024 };

/* The lowest of RLIMIT_RSS (`ulimit -m`) and the limits of this process's cgroup and its ancestors; UINT64_MAX if none
 * is known. False: a cgroup limit could not be read, so the real limit may be lower than *out_bytes, which is set in
 * either case. `root` precedes /proc and /sys: "" except in tests. */
USHER_MUST_CHECK bool memory_limit_read(const char *root, uint64_t *out_bytes, struct usher_error *err);
/* Finds the memory cgroup's path, which starts with a slash, in the text of /proc/self/cgroup. False if it has none. */
bool memory_cgroup_parse(const char *text, char out_path[MEMORY_CGROUP_BYTES], bool *out_is_v1);
