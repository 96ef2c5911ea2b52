/* How much memory this process may use. */
#ifndef USHER_HOST_MEMORY_LIMIT_H
#define USHER_HOST_MEMORY_LIMIT_H

#include <stdbool.h>
#include <stdint.h>

enum { MEMORY_CGROUP_BYTES = 1024 };

/* The lowest of RLIMIT_RSS (`ulimit -m`) and the limits of this process's cgroup and its ancestors; UINT64_MAX if none is known.
 * `root` precedes /proc and /sys: "" except in tests. */
uint64_t memory_limit_bytes(const char *root);
/* Finds the path of the memory cgroup in the text of /proc/self/cgroup. It starts with a slash. False if there is none. */
bool memory_cgroup_parse(const char *text, char out_path[MEMORY_CGROUP_BYTES], bool *out_is_v1);

#endif
