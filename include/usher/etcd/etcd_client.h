/* Calls to etcd, at its JSON gateway or by gRPC (etcd_grpc.h): what struct world promises, for real. Decides nothing.
 * One thread. */
#ifndef USHER_ETCD_ETCD_CLIENT_H
#define USHER_ETCD_ETCD_CLIENT_H

#include "usher/http/http_client.h"
#include "usher/io/world.h"
#include "usher/settings/settings.h"

enum {
    TOKEN_BYTES = 2048, /* a JWT that is signed with an RSA key of 8192 bits has 1,500 */
    LOGIN_ADDRESSES_MAX = 8,
    REPLY_BYTES = 1024 * 1024,
    METRICS_BYTES = 4 * 1024 * 1024,
    FAIR_CHANCE_MS = 20,
    KNOCK_CHANCE_MS = 5,
    OWN_CHANCE_MS = 500, /* a learner's etcd answers late on a busy disk, and nobody else can say how far it is */
    SILENCE_KEPT_MS = 1000,
    HELD_TOKENS_MAX = 16,
};

/* Of etcd's authentication (etcd_login.c). */
struct etcd_login {
    struct http_batch *batch;    /* a login that runs; NULL = none */
    bool is_wanted;              /* a call was refused for want of a (newer) token, or none was ever asked for */
    bool has_new_token;          /* from the login that runs, or ran last */
    char token[TOKEN_BYTES];     /* the newest; empty = none; a refused one stays until there is a newer one */
    struct cluster_id cluster;   /* of our own member, which `token` is for; 0 = unknown */
    char refuser[URL_BYTES];     /* who refused a token last is asked for one first */
    enum reason access;          /* what keeps us out, or from acting; UNKNOWN = nothing */
    char problem[PROBLEM_BYTES]; /* in etcd's words */
    int64_t work_ms;             /* how long etcd may have worked on the login that runs, or ran last */
    int64_t asked_at_ms, again_at_ms;
    size_t address_count, next;
    char addresses[LOGIN_ADDRESSES_MAX][URL_BYTES];
};

/* A token that this member took, or gave (etcd_token.c). */
struct held_token {
    char address[URL_BYTES], token[TOKEN_BYTES];
};

/* What a learner's metrics leave out, as of the last look that read a list. */
struct told_cluster {
    struct cluster_id cluster;
    struct member_id leader; /* 0 = nobody said */
    size_t learner_count;
    struct member_id learners[MEMBERS_MAX];
};

struct etcd_client {
    const struct settings *settings; /* borrowed */
    struct http_client *http;
    struct http_tls tls, remote_tls;
    struct etcd_login login;
    struct told_cluster told;
    size_t voter_count; /* who served in the last look: they can log us in */
    char voters[LOGIN_ADDRESSES_MAX][URL_BYTES];
    /* The etcd beside us, where its list alone is a barrier read (ETCD_LISTS_BY_QUORUM), as of the last look; 0 = it is
     * not. */
    struct member_id lister;
    bool gives_way;               /* a signal ends a call early, its outcome unknown: for one that may take minutes */
    size_t held_count, held_next; /* when full, the oldest goes */
    size_t dns_count, dns_next;   /* likewise */
    size_t silent_count;
    int64_t silent_at_ms; /* end of the last look */

    /* What follows is read up to these counts alone, and never zeroed: a program that lives for milliseconds would wait
     * for 100 KB of fresh pages. */
    struct held_token held[HELD_TOKENS_MAX];
    struct { /* addresses that dns: gave, and the name that their certificates must hold */
        char url[URL_BYTES], name[NAME_BYTES];
        struct http_tls tls; /* with that name */
    } dns[ENDPOINTS_MAX];
    /* Who kept silent in the last look although it was given its chance: a look that follows at once does not wait for
     * it again. */
    char silent[ENDPOINTS_MAX][URL_BYTES];
};

USHER_MUST_CHECK bool etcd_client_init(struct etcd_client *client, const struct settings *settings, int wake_fd,
                                       struct usher_error *err);
void etcd_client_done(struct etcd_client *client);

USHER_MUST_CHECK bool etcd_client_look(struct etcd_client *client, const struct look_request *request,
                                       struct deadline deadline, struct cluster_view *out_view,
                                       struct usher_error *err);
/* A learner that refuses our token for its status is known by its metrics, which ask for none. */
void etcd_client_statuses(struct etcd_client *client, const char *const *addresses, size_t count,
                          struct deadline deadline, struct etcd_status *out_statuses, bool *out_known);
/* As in struct world. */
USHER_MUST_CHECK bool etcd_client_own_list(struct etcd_client *client, const char *address, struct deadline deadline,
                                           struct cluster_id *out_cluster, struct member_id *out_from,
                                           struct member_list *out_list);
void etcd_client_gauges(struct etcd_client *client, const char *const *addresses, size_t count, struct member_id target,
                        struct deadline deadline, struct gauge_reading *out_readings);
void etcd_client_hear(struct etcd_client *client, const char *const *addresses, size_t count, struct member_id target,
                      struct deadline deadline, struct etcd_status *out_statuses, bool *out_known,
                      struct gauge_reading *out_readings);
/* What a success must hold, to count as one. */
enum reply_kind {
    REPLY_HEADER = 0, /* who answered */
    REPLY_ADDED,      /* member add: the new ID, too */
    REPLY_BARE,       /* transfer-leadership: etcd answers "{}", without a header */
};

/* One write: a POST to one address. A refusal or silence fills *out accordingly; an etcd-made time-out is UNKNOWN. */
void etcd_client_call(struct etcd_client *client, const char *address, const char *path, const char *body,
                      enum reply_kind kind, struct deadline deadline, struct etcd_answer *out);

/* Member add, with the list that it left; count 0 = that cannot be read. */
void etcd_client_add(struct etcd_client *client, const char *address, const char *body, struct deadline deadline,
                     struct etcd_answer *out, struct member_list *out_list_or_null);

/* Asks for a token when a user is set and one is wanted; at the voters that are known, then at the given addresses,
 * until one answers. Waits for it so long; a slower login goes on by itself, and is taken in at a later call. True: a
 * new token came just now, and what was refused may be asked again. */
bool etcd_client_authenticate(struct etcd_client *client, const char *const *addresses, size_t count,
                              int64_t patience_ms);
/* The one that this member took before, or else the newest. */
const char *etcd_client_token(const struct etcd_client *client, const char *address);
/* It took the token that it was shown: it is shown that one until it refuses it, whatever others give. */
void etcd_client_token_taken(struct etcd_client *client, const char *address);
/* This member gave `token` (TOKEN_BYTES), and is shown that one from now on. */
void etcd_client_token_given(struct etcd_client *client, const char *address, const char *token);
/* Sets the cluster of our own member. A change, as after a restore, discards all tokens. */
void etcd_client_set_cluster(struct etcd_client *client, struct cluster_id cluster);
/* A call to it was refused for its token, or for having none: another one is wanted, from there if it can. */
void etcd_client_token_refused(struct etcd_client *client, const char *address);
/* And it is a voter: the first time it need not wait until the next login is due, since it may never take what others
 * give. */
void etcd_client_voter_refused(struct etcd_client *client, const char *address);
bool etcd_client_has_user(const struct etcd_client *client, const char *address);
/* User and password as the v2 API takes them, for the header Authorization: cleanse it. False: no user is set, or the
 * password cannot be read. */
enum { BASIC_BYTES = 3 * NAME_BYTES };
bool etcd_client_basic(const struct etcd_client *client, const char *address, char out[BASIC_BYTES]);
void etcd_client_forget_login(struct etcd_client *client); /* cleanses the token */
bool etcd_client_is_remote(const struct etcd_client *client, const char *address);

/* What to show and to check at this address; `address` may be an entry of --endpoints as written, too. */
const struct http_tls *etcd_client_tls(const struct etcd_client *client, const char *address);
/* From now on all calls to this address look for the name in its certificate, unless `tls` has a server name. */
void etcd_client_remember_name(struct etcd_client *client, const char *address, const char *name,
                               const struct http_tls *tls);

/* The request's common parts for this address: URL, TLS, token. `url` must hold HTTP_URL_BYTES. */
struct http_request etcd_client_request(struct etcd_client *client, const char *address, const char *path,
                                        const char *body, char *url);

#endif
