/* The one HTTP client (libcurl): requests in parallel under one monotonic deadline, keep-alive, a body cap, no
 * redirects, no proxy. Tells "not sent" from "sent, answer unknown". One client a thread. */
#ifndef USHER_HTTP_HTTP_CLIENT_H
#define USHER_HTTP_HTTP_CLIENT_H

#include <stddef.h>

#include "usher/core/cluster/certificate_times.h"
#include "usher/util/bounded_text.h"
#include "usher/util/deadline.h"
#include "usher/util/error.h"

enum { HTTP_BATCH_MAX = 256, HTTP_URL_BYTES = 512 };

/* The texts are borrowed as long as the client lives: new files behind them mean new connections. A client knows up to
 * 4 such sets by their `ca_file`. Empty or NULL = not set. With a server name, that name is looked for in the
 * certificate instead of the URL's host. */
struct http_tls {
    const char *ca_file, *cert_file, *key_file, *server_name;
    /* When the files are exchanged, the last ones that worked are kept in memory, and tried with a server that does not
     * take the new ones. */
    bool keeps_former;
    /* At most TLS 1.2. From 1.3 on a server refuses our certificate after the handshake, and its word may be lost when
     * it then closes. */
    bool hears_refusals;
};

struct http_reply;

/* The same call as gRPC, for a server that does not take it as JSON over HTTP/1.1. It goes over HTTP/2, and its reply
 * reads as if a gateway stood in between: JSON, of a stream a line {"result":...} a message, and a refusal as {"code",
 * "message"} with a status other than 200. Who takes it so alone is remembered; where that fails as well, what the
 * server said first is the reply. */
struct http_grpc {
    const char *path;  /* "/package.Service/Method" */
    const char *token; /* the metadata that carries `authorization` */
    bool is_stream;    /* many messages may come */
    /* What they look like is the caller's own: given to these two, which append one message. False: it is none. */
    const void *question, *answer;
    bool (*encode)(const void *question, const char *json, struct bounded_text *out_message);
    bool (*decode)(const void *answer, const char *message, size_t bytes, struct bounded_text *out_json);
    /* Does the server want it so? The call is made again: a write only when it has surely done nothing yet. */
    bool (*is_wanted)(const struct http_reply *reply, bool is_write);
};

struct http_request {
    const char *url;           /* copied */
    const char *method;        /* NULL = GET without a body, POST with one; else "PUT" */
    const char *body;          /* copied; NULL = none, else JSON */
    const char *authorization; /* value of the header, copied; NULL = none. Never logged */
    const struct http_tls *tls;
    /* Goes over a connection of its own, and so exactly once: libcurl sends a request again when a kept connection dies
     * under it before the first byte of an answer, POST or not, and nothing turns that off. */
    bool is_write;
    /* Of such a one: over a connection that answered within two seconds, if there is one, and still exactly once. One
     * that dies in that very moment leaves the outcome open, where a new one would have got through. */
    bool takes_kept;
    const struct http_grpc *grpc; /* borrowed; NULL = there is no such way */
    bool is_grpc_first;           /* asked so at once; where that fails, the other way is the caller's to try */
    size_t max_body_bytes;
    bool takes_gzip; /* the body may come compressed, where libcurl can unpack that */
    /* Asked after each piece of the body: true = the rest is not needed, and the reply ends here as ANSWERED. NULL =
     * the whole body. */
    bool (*is_enough)(const char *body, size_t bytes);
    /* For a body of any length: it is handed on piece by piece as it comes, and nothing of it is kept. A reply with
     * another status than 200 is collected as usual. False ends the transfer, which then counts as broken off. NULL =
     * the body is collected. */
    bool (*take_piece)(void *tag, const char *piece, size_t bytes);
    void *tag; /* comes back with the reply */
};

enum http_outcome {
    HTTP_UNKNOWN = 0, /* sent, no whole answer */
    HTTP_NOT_SENT,    /* certain: no byte of the request left this machine */
    HTTP_ANSWERED,
};

/* A TLS handshake that failed for a certificate. */
enum http_distrust { HTTP_DISTRUST_UNKNOWN = 0, HTTP_WE_DISTRUST, HTTP_THEY_DISTRUST };

struct http_reply {
    enum http_outcome outcome;
    bool tcp_accepted; /* somebody lives there */
    /* Nobody can tell who lives there: the time was over before the resolver said anything, or this machine had no
     * socket or memory to try. */
    bool nothing_learnt;
    bool was_refused;    /* its machine said that nothing listens there; silence and "no route" are not that */
    bool name_not_found; /* the resolver gave no address: no such name, or a name server that fails */
    bool was_cut_short;  /* something else came before the deadline: its silence says nothing */
    enum http_distrust distrust;
    bool is_out_of_time; /* for the dates of a certificate alone: `problem` has them */
    bool speaks_http2;   /* and nothing else */
    bool was_hung_up;    /* the request went out, and the connection ended without a word: it died, or speaks another
                            protocol behind its TLS */
    long status;         /* of ANSWERED */
    /* The server's Retry-After, in seconds or as a date: when to ask again; 0 = it named no time. At most an hour,
     * whatever it says. */
    int64_t retry_after_ms;
    char date[32]; /* of ANSWERED: what http_reply_date_s() reads; "" = there was none */
    const char *theirs,
        *ours;        /* of ANSWERED: both addresses of the connection, without ports; valid inside the callback */
    const char *body; /* of ANSWERED; valid inside the callback */
    size_t body_bytes;
    char problem[256]; /* curl's words, when not ANSWERED */
    int64_t took_ms;
};

/* The server's clock, by its Date; 0 = it did not say. */
int64_t http_reply_date_s(const struct http_reply *reply);

struct http_client;
struct http_batch;

typedef void (*http_on_reply)(void *self, struct http_batch *batch, void *tag, const struct http_reply *reply);

/* `wake_fd`: readable = the running batch returns early (-1 = none). */
USHER_MUST_CHECK bool http_client_new(int wake_fd, struct http_client **out_client, struct usher_error *err);
void http_client_free(struct http_client *client);
/* As of the last call to the server of this URL: does it take calls as gRPC alone? */
bool http_client_speaks_grpc(const struct http_client *client, const char *url);
/* Of the certificate that this server showed last; zeroed = it showed none. */
struct certificate_times http_client_certificate_times(const struct http_client *client, const char *url);
/* How many servers take only certificates that stand in no file any more. */
size_t http_client_former_hosts(const struct http_client *client);
/* For 10 s now, our own certificate and key cannot be used, such as a new certificate beside the old key. */
bool http_client_files_are_unusable(const struct http_client *client);

/* Starts a batch that ends at the latest at the deadline; add requests, then run it. Only one batch of a client at a
 * time, beside those that are run in steps. */
USHER_MUST_CHECK bool http_batch_begin(struct http_client *client, struct deadline deadline, http_on_reply on_reply,
                                       void *self, struct http_batch **out_batch, struct usher_error *err);
/* Also from inside a callback. A request that cannot be made is answered NOT_SENT at once. */
void http_batch_add(struct http_batch *batch, const struct http_request *request);
/* The batch ends at the latest then. */
void http_batch_end_by(struct http_batch *batch, struct deadline deadline);
/* From inside a callback: true while the open request with this tag knocks at an address that has not taken the
 * connection yet. */
bool http_batch_knocks(const struct http_batch *batch, const void *tag);
/* Runs until every request is answered, or the deadline; those without an answer are reported as UNKNOWN or NOT_SENT.
 * Frees the batch. `can_be_interrupted`: ends early when wake_fd becomes readable. False: requests were cut off so, and
 * silence says nothing about the network; what had arrived by then is reported as answered. */
bool http_batch_run(struct http_batch *batch, bool can_be_interrupted);
/* Runs it until then at the longest, for a request that nobody can wait for. True: it has ended, as by
 * http_batch_run(). False: it goes on at the next step, and while other batches of this client run, which may be begun
 * meanwhile. Before http_client_free() it must have ended: http_batch_end_by() with a deadline that is over, and a last
 * step. */
bool http_batch_step(struct http_batch *batch, struct deadline until);

#endif
