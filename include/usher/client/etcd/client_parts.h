/* Shared by the files of the etcd client: parallel requests, auth tokens and TLS configuration. */
#pragma once

#include <jansson.h>

#include "usher/client/etcd/etcd_client.h"
#include "usher/client/etcd/etcd_wire.h"
#include "usher/reasons/reason.h"

enum { COMMAND_LOGIN_MS = 10 * 1000 }; /* how long an admin command waits for a login */

/* A linearizable read of base64("etcd-usher/barrier"), which need not exist. count_only keeps the response empty. */
#define RANGE_BODY "{\"key\":\"ZXRjZC11c2hlci9iYXJyaWVy\",\"count_only\":true}"

/* A request, apart from its address. */
struct etcd_request {
    const char *path;
    const char *body;                                                /* NULL = GET */
    bool is_anonymous;                                               /* send no auth token */
    const struct http_tls *tls;                                      /* NULL = the configuration for the address */
    size_t max_body_bytes;                                           /* 0 = REPLY_BYTES */
    bool is_write, reuses_connection, needs_handshake, accepts_gzip; /* see struct http_request */
    bool can_be_interrupted;                                         /* for etcd_send_all(); see http_batch_run() */
};

/* Adds the request to a batch. `tag` is passed to the batch's callback. */
void etcd_batch_add(struct etcd_client *client, struct http_batch *batch, const char *address,
                    const struct etcd_request *request, void *tag);

typedef void (*etcd_on_reply)(void *self, size_t index, const struct http_reply *reply);

/* Sends the request to all addresses in parallel, and calls `on_reply` once for each, with its index, even if there is
 * no response. If memory is too short to start, it sends nothing and never calls `on_reply`. */
void etcd_send_all(struct etcd_client *client, const char *const *addresses, size_t count,
                   const struct etcd_request *request, struct deadline deadline, etcd_on_reply on_reply, void *self);

/* Sends a write. A rejected token is renewed, and the write repeated once. See etcd_client_call(). */
void etcd_send_write(struct etcd_client *client, const char *address, struct etcd_request request, enum reply_kind kind,
                     struct deadline deadline, struct etcd_answer *out, struct member_list *out_list_or_null);

/* Returns the body of a 200 response, or NULL if there is none or it is not JSON. The caller releases it. */
json_t *etcd_reply_json(const struct http_reply *reply, size_t json_flags);
/* Classifies the error in a response. `out_message` receives its text. */
enum etcd_refusal etcd_reply_refusal(const struct http_reply *reply, char out_message[PROBLEM_BYTES]);
enum etcd_refusal etcd_refusal_of(const char *message); /* the same, for a text that certainly is etcd's */
/* Returns true if etcd rejected a call for a missing or invalid token, and so did not execute it. */
bool etcd_refusal_is_about_token(enum etcd_refusal refusal);

/* Returns the token that this member accepted before, or else the newest token. */
const char *etcd_client_token(const struct etcd_client *client, const char *address);
/* Records that this member issued `token` (TOKEN_BYTES), which is used for it from now on. */
void etcd_client_token_issued(struct etcd_client *client, const char *address, const char *token);
/* Records that this member accepted its token. It gets that one, even if newer ones exist, until it rejects it. */
void etcd_client_token_accepted(struct etcd_client *client, const char *address);
/* Sets the cluster of the local member. A change, as after a restore, discards all tokens. */
void etcd_client_set_cluster(struct etcd_client *client, struct cluster_id cluster);
/* Records that this member rejected a call for an invalid or missing token. The next login tries it first. */
void etcd_client_token_refused(struct etcd_client *client, const char *address);
/* Records that the rejecting member is a voter. The first time, this lifts the delay between logins, because the member
 * may never accept tokens that other members issue. */
void etcd_client_voter_refused(struct etcd_client *client, const char *address);
bool etcd_client_has_user(const struct etcd_client *client, const char *address);
/* For a call that etcd has not served: adds to `err` that the login failed, or is still unanswered, if that is so. */
void etcd_client_explain_login(const struct etcd_client *client, struct usher_error *err);
/* The body of a login or a password change, with that form of the password (usher/volume/password.h). The caller
 * cleanses and frees it. Returns NULL and sets `err` on failure. */
char *etcd_credentials_body(const struct tls_settings *settings, size_t form, struct usher_error *err);
/* etcd_client_basic() writes the Authorization header value for the v2 API; the caller cleanses it. It returns false if
 * no user is configured, or the password cannot be read. */
enum { BASIC_BYTES = 3 * NAME_BYTES };
bool etcd_client_basic(const struct etcd_client *client, const char *address, char out[BASIC_BYTES]);
void etcd_client_forget_login(struct etcd_client *client); /* cleanses the token */
bool etcd_client_is_remote(const struct etcd_client *client, const char *address);

/* Returns the TLS configuration for `address`, which may also be an unresolved entry of --endpoints. */
const struct http_tls *etcd_client_tls(const struct etcd_client *client, const char *address);
/* Makes all later calls to this address verify its certificate against `name`, unless `tls` has a server name. */
void etcd_client_remember_name(struct etcd_client *client, const char *address, const char *name,
                               const struct http_tls *tls);

/* --- access reasons (reason_access.h) --- */
/* Classifies an etcd error. `has_user`: a user is configured for that address; `has_token`: the request carried an auth
 * token. Returns REASON_UNKNOWN if the error is not about access. */
enum reason access_of_refusal(enum etcd_refusal refusal, bool has_user, bool has_token);
/* Classifies a reply that is not etcd's JSON, such as a TLS failure or a port without the JSON gateway. */
enum reason access_of_reply(const struct http_reply *reply);
/* Does this error of a linearizable read prove a quorum? etcd checks permissions after a quorum confirms the read. */
bool access_shows_quorum(enum etcd_refusal refusal);
