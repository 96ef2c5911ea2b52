/* Whom do the peer URLs lead to that our etcd is about to join with? A joining etcd finds its own ID by comparing where
 * the URLs of the list lead. If its own leads to another member, it runs under an ID that nobody gave it; as soon as it
 * hears a leader, it publishes itself under that one, and each etcd that applies this entry of the log ends with
 * "failed to update; member unknown", at every restart again. So no URL that another member holds is registered, and no
 * etcd is started with one. */
#ifndef USHER_CORE_URL_HOLDER_H
#define USHER_CORE_URL_HOLDER_H

#include "usher/core/cluster/member_list.h"

enum { PLACE_ADDRESSES_MAX = 16, PLACE_BYTES = 80 };

/* Where a URL leads: each address of its name, with the port. */
struct url_place {
    size_t count;                                   /* 0 = not known */
    char address[PLACE_ADDRESSES_MAX][PLACE_BYTES]; /* "10.0.0.1:2380", "[fd00::1]:2380" */
};

struct url_holder {
    bool is_held;              /* zeroed: nobody is known to be there */
    struct member_id member;   /* 0 = a member of this cluster, not known which */
    char url[URL_BYTES];       /* ours, that leads there */
    char address[PLACE_BYTES]; /* through this one; empty = not known */
};

/* Two URLs are the same when they lead to the same place: an address, a short and a full name, capitals, the zeros of
 * IPv6. On 127.0.0.1 and [::1] each machine finds itself: nobody is known to be there by these. */
bool url_places_meet(const struct url_place *a, size_t a_count, const struct url_place *b, size_t b_count);

/* Members that are registered where one of our URLs leads. `places` as below. */
struct members_here {
    size_t count;
    struct member_id ids[MEMBERS_MAX];
};

struct members_here url_find_here(const struct url_list *urls, const struct member_list *list,
                                  const struct url_place *places);

/* The first of our URLs that leads to a listed member other than `except` (our own entry, if there is one): to an
 * address and port of its registered URL; or to localhost, where each of the others finds itself. `places`: one for
 * each of `urls`, then one for each peer URL of the list, in its order. */
struct url_holder url_holder_find(const struct url_list *urls, const struct member_list *list,
                                  const struct url_place *places, struct member_id except);

#endif
