/* A set of servers, keyed by a hash of scheme, host and port. Internal to the HTTP client. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { HOSTS_MAX = 64 };

struct host_set {
    size_t count;
    uint64_t hosts[HOSTS_MAX];
};

uint64_t host_fingerprint(const char *url);
bool host_set_has(const struct host_set *set, const char *url);
/* Does nothing if the set is full. */
void host_set_add(struct host_set *set, const char *url);
void host_set_drop(struct host_set *set, const char *url);
