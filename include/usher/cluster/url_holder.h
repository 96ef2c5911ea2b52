/* Detects peer URLs of ours that resolve to another member. A joining etcd finds its own ID by resolving the listed
 * URLs. If its URL resolves to another member, it runs with that member's ID, and publishes itself under it as soon as
 * it hears from a leader. Every etcd that applies that Raft entry exits with "failed to update; member unknown", and
 * again at each restart. So the agent neither registers such a URL nor starts etcd with it. */
#pragma once

#include "usher/cluster/member_list.h"

enum { RESOLVED_ADDRESSES_MAX = 16, RESOLVED_ADDRESS_BYTES = 80 };

/* A resolved URL: every address of its host, with the port. */
struct resolved_url {
    size_t count;                                                 /* 0 = not known */
    char address[RESOLVED_ADDRESSES_MAX][RESOLVED_ADDRESS_BYTES]; /* "10.0.0.1:2380", "[fd00::1]:2380" */
};

struct url_holder {
    bool is_held;                         /* false = no other member is known to be there */
    struct member_id member;              /* 0 = an unidentified member of this cluster */
    char url[URL_BYTES];                  /* our URL that resolves to it */
    char address[RESOLVED_ADDRESS_BYTES]; /* the shared address; empty = unknown */
};

/* Returns true if a URL of `a` and one of `b` resolve to the same address. This equates IP addresses, short and full
 * names, letter case and IPv6 spellings. 127.0.0.1 and [::1] never match, because they differ on each host. */
bool resolved_urls_overlap(const struct resolved_url *a, size_t a_count, const struct resolved_url *b, size_t b_count);

/* The members whose peer URLs resolve to the same address as one of ours. `resolved` is as below. */
struct members_here {
    size_t count;
    struct member_id ids[MEMBERS_MAX];
};

struct members_here url_find_here(const struct url_list *urls, const struct member_list *list,
                                  const struct resolved_url *resolved);

/* Finds the first of `urls` that resolves to a listed member other than `except` (our own entry, if any): to an address
 * and port of its peer URL, or to localhost, where each member would reach itself. `resolved` has one element for each
 * of `urls`, followed by one for each peer URL of the list, in order. */
struct url_holder url_holder_find(const struct url_list *urls, const struct member_list *list,
                                  const struct resolved_url *resolved, struct member_id except);
