/* One look, shared by the two files that make it: etcd_poll.c chooses whom to ask and sums up, poll_replies.c asks and
 * judges each answer. */
#ifndef USHER_ETCD_POLL_PARTS_H
#define USHER_ETCD_POLL_PARTS_H

#include "usher/etcd/etcd_client.h"

enum question { ASK_STATUS = 0, ASK_RANGE, ASK_LIST, ASK_OTHER_SCHEME, QUESTIONS };

struct look;

struct probe {
    struct look *look;
    struct endpoint_view *endpoint;
    struct member_id range_from;   /* who has to give the list */
    bool was_accepted, is_settled; /* settled: its state is final */
    bool was_silent;               /* as the request has it */
    bool lists_by_quorum;          /* and is asked for the list at once */
    bool was_asked_without_token;  /* a login may complete before the reply arrives */
    bool has_status_reply;         /* whatever it says */
    enum reason access;            /* what it refused of us, be it that it answered other questions */
};

/* A tag carries the probe and the question. */
struct tag {
    struct probe *probe;
    enum question question;
};

struct look {
    struct etcd_client *client;
    const struct look_request *request;
    struct cluster_view *view;
    struct deadline deadline;
    int64_t began_ms;
    bool has_list, ended_early, token_was_refused;
    struct deadline others_by; /* after the first barrier read; ours is waited for beyond that */
    struct probe probes[ENDPOINTS_MAX];
    struct tag tags[ENDPOINTS_MAX][QUESTIONS];
};

void look_ask(struct look *look, struct http_batch *batch, struct probe *probe, enum question question);
/* The first word counts. `problem` may be NULL. */
void look_settle(struct probe *probe, enum endpoint_state state, const char *problem);
void look_note_status(struct endpoint_view *endpoint, const struct etcd_status *status);
/* Takes each reply of the batch, and asks for the list where the barrier was passed. */
void look_take_reply(void *self, struct http_batch *batch, void *tag_pointer, const struct http_reply *reply);

#endif
