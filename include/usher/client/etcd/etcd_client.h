/* The etcd client, over the JSON gateway or gRPC (etcd_grpc.h). It makes no decisions, and is not thread-safe.
 * Functions of etcd/ that go directly into the tables of struct world take their struct etcd_client as `void *`. */
#pragma once

#include <limits.h>

#include "usher/client/http/http_client.h"
#include "usher/io/world.h"
#include "usher/settings/settings.h"

enum {
    TOKEN_BYTES = 2048, /* a JWT signed with an 8192-bit RSA key has 1,500 bytes */
    LOGIN_ADDRESSES_MAX = 8,
    REPLY_BYTES = 1024 * 1024,
    METRICS_BYTES = 4 * 1024 * 1024,
    OTHERS_GRACE_MS = 20,
    CONNECT_GRACE_MS = 5,
    LOCAL_GRACE_MS = 500, /* a learner responds slowly on a busy disk, and no other member can report its progress */
    UNRESPONSIVE_MEMORY_MS = 1000,
    HELD_TOKENS_MAX = 16,
};

/* Authentication state (etcd_login.c). */
struct etcd_login {
    struct http_batch *batch;  /* the login in progress; NULL = none */
    bool is_wanted;            /* a call was rejected for a missing or stale token, or no login was attempted yet */
    bool has_new_token;        /* from the current or most recent login */
    bool was_sent;             /* the current or most recent login has reached a server */
    bool was_asked_for;        /* it began because a member had rejected a call for its token */
    bool has_bad_credentials;  /* etcd rejected the password, or it cannot be read, and no login has succeeded since */
    size_t rejected_forms;     /* passwords that etcd rejected in the current or most recent login */
    size_t password_form;      /* the one to try first (usher/volume/password.h) */
    char token[TOKEN_BYTES];   /* the newest; empty = none; a rejected token is kept until it is replaced */
    struct cluster_id cluster; /* of the local member, which `token` is for; 0 = unknown */
    char rejected_by[URL_BYTES]; /* the member that last rejected a token; the next login starts there */
    enum reason access;          /* why the agent cannot log in or lacks permissions; UNKNOWN = no problem */
    char problem[PROBLEM_BYTES]; /* etcd's error text */
    int64_t work_ms;             /* estimate of the time that etcd spent on the current or most recent login */
    int64_t sent_at_ms, retry_at_ms;
    size_t address_count, next;
    char addresses[LOGIN_ADDRESSES_MAX][URL_BYTES];
};

/* A token that the member at `address` accepted or issued. */
struct held_token {
    char address[URL_BYTES], token[TOKEN_BYTES];
};

/* The fields that a learner's metrics lack, from the last poll that read a member list. */
struct cached_cluster {
    struct cluster_id cluster;
    struct member_id leader; /* 0 = not reported */
    size_t learner_count;
    struct member_id learners[MEMBERS_MAX];
};

struct held_stream {
    struct http_batch *batch; /* NULL = none */
    bool is_open;             /* etcd has responded on it */
};

struct etcd_client {
    const struct settings *settings; /* borrowed */
    struct http_client *http;
    struct http_tls tls, local_tls, remote_tls;
    char checked_ca[PATH_MAX]; /* the CA file of etcd_read_certificate(), since `http` keeps the pointer */
    struct etcd_login login;
    struct cached_cluster cached;
    struct held_stream stream;
    size_t voter_count; /* endpoints that served the last poll, and so can handle a login */
    char voters[LOGIN_ADDRESSES_MAX][URL_BYTES];
    /* The local member as of the last poll, if its MemberList is linearizable (ETCD_LINEARIZABLE_LIST); otherwise 0. */
    struct member_id linearizable_member;
    size_t held_count, held_next; /* when full, the oldest entry is replaced */
    size_t dns_count, dns_next;   /* likewise */
    size_t unresponsive_count;
    int64_t unresponsive_at_ms; /* end of the last poll */

    /* The arrays below are read only up to the counts above, and are never zeroed: faulting in 100 KB of pages would
     * slow down a command that runs for milliseconds. */
    struct held_token held[HELD_TOKENS_MAX];
    struct { /* addresses resolved from dns: entries, and the name that their certificates must contain */
        char url[URL_BYTES], name[NAME_BYTES];
        struct http_tls tls; /* with that name */
    } dns[ENDPOINTS_MAX];
    /* Endpoints that missed their grace period in the last poll. An immediate next poll does not wait for them. */
    char unresponsive[ENDPOINTS_MAX][URL_BYTES];
};

USHER_MUST_CHECK bool etcd_client_init(struct etcd_client *client, const struct settings *settings, int wake_fd,
                                       struct usher_error *err);
void etcd_client_done(struct etcd_client *client);

/* `hold_stream` and `release_stream` of io/etcd_api.h. `self` is the client. */
USHER_MUST_CHECK bool etcd_client_hold_stream(void *self, const char *address, struct deadline deadline);
void etcd_client_release_stream(void *self);

USHER_MUST_CHECK bool etcd_client_poll(struct etcd_client *client, const struct poll_request *request,
                                       struct deadline deadline, struct cluster_view *out_view,
                                       struct usher_error *err);
/* These three are documented in struct etcd_api. */
void etcd_client_ask(void *client, struct member_query *queries, size_t count, struct deadline deadline);
USHER_MUST_CHECK bool etcd_client_own_list(void *client, const char *address, struct deadline deadline,
                                           struct cluster_id *out_cluster, struct member_id *out_from,
                                           struct member_list *out_list);
USHER_MUST_CHECK bool etcd_check_trial(void *client, const char *url, struct deadline deadline, struct etcd_status *out,
                                       struct usher_error *err);
/* What a response must contain to count as a success. */
enum reply_kind {
    REPLY_HEADER = 0, /* a header with the cluster and member IDs */
    REPLY_ADDED,      /* member add: also the new member's ID */
    REPLY_BARE,       /* transfer-leadership: etcd returns "{}", without a header */
};

/* Sends one write as a POST to one address. A timeout that etcd itself reports is CALL_UNKNOWN. */
void etcd_client_call(struct etcd_client *client, const char *address, const char *path, const char *body,
                      enum reply_kind kind, struct deadline deadline, struct etcd_answer *out);

/* Adds a member, and returns the resulting member list. Its count is 0 if the list cannot be parsed. */
void etcd_client_add(struct etcd_client *client, const char *address, const char *body, struct deadline deadline,
                     struct etcd_answer *out, struct member_list *out_list_or_null);

/* Logs in if a user is configured and a token is needed. Tries the known voters, then `addresses`, until one responds.
 * Waits at most `wait_ms`; a slower login continues in the background, and a later call collects it. Returns true
 * if a new token has just arrived, so that a rejected call can be retried. */
bool etcd_client_authenticate(struct etcd_client *client, const char *const *addresses, size_t count, int64_t wait_ms);

/* Builds a request to this address with its URL, TLS configuration and token. `url` must hold HTTP_URL_BYTES. */
struct http_request etcd_client_request(struct etcd_client *client, const char *address, const char *path,
                                        const char *body, char *url);

/* Sends a request whose path and body the caller supplies. */
void etcd_client_plain_call(void *client, const char *address, const char *path, const char *body,
                            struct deadline deadline, struct plain_response *out);
