/* etcd's member list, of fixed size. The parser rejects a list that does not fit rather than truncate it: a missing
 * member makes a joining etcd exit with "member count is unequal", and can make a running member look absent. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "usher/cluster/ids.h"
#include "usher/net/url.h"

enum {
    MEMBERS_MAX = 32,
    MEMBER_URLS_MAX = 8,
    NAME_BYTES = 256,
    VERSION_BYTES = 32,
};

struct url_list {
    size_t count;
    char url[MEMBER_URLS_MAX][URL_BYTES];
};

struct member {
    struct member_id id;
    bool is_learner;
    char name[NAME_BYTES]; /* empty until the member has published; not an identity */
    struct url_list peer_urls;
    struct url_list client_urls; /* empty = never started (etcd publishes them when it first serves) */
    /* The next two fields come from this and earlier polls, not from etcd's list (member/join/observe_version.c). */
    bool was_asked_version;
    char version[VERSION_BYTES]; /* the etcd version that it last reported; "" = none */
};

struct member_list {
    size_t count;
    struct member members[MEMBERS_MAX];
};

/* True if the member has client URLs. A name proves no start: a static bootstrap names members before they run. */
bool member_is_started(const struct member *member);

/* NULL when absent. The result points into the list. */
const struct member *member_list_find(const struct member_list *list, struct member_id id);

/* Returns the first member that shares a peer URL with `urls`, or NULL. This matches etcd, which rejects a member add
 * on any overlap. URLs are compared as text, ignoring case and one trailing slash. */
const struct member *member_list_find_by_peer_url(const struct member_list *list, const struct url_list *urls);

/* Returns the first member that advertises this client URL, or NULL. */
const struct member *member_list_find_by_client_url(const struct member_list *list, const char *url);

/* Returns a learner other than `except` that the next joining member has to wait for, preferring one that has never
 * started. Returns NULL if there is none. */
const struct member *member_list_find_learner(const struct member_list *list, struct member_id except);

bool url_list_contains(const struct url_list *list, const char *url);
bool url_list_overlaps(const struct url_list *a, const struct url_list *b);

size_t member_list_voter_count(const struct member_list *list);
size_t member_list_learner_count(const struct member_list *list);
