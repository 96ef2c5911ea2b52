/* State of one poll. etcd_poll.c selects endpoints and summarizes; poll_replies.c handles requests and replies. */
#pragma once

#include "usher/client/etcd/etcd_client.h"

enum request_type {
    REQUEST_STATUS = 0,
    REQUEST_RANGE,
    REQUEST_LIST,
    REQUEST_LOCAL_LIST,
    REQUEST_OTHER_SCHEME,
    REQUEST_TLS12,
    REQUEST_TYPES
};

struct poll_state;

struct probe {
    struct poll_state *poll;
    struct endpoint_view *endpoint;
    struct member_id range_from;   /* the member that must also return the list */
    bool was_accepted, is_settled; /* settled: the endpoint's state is final */
    bool was_unresponsive;         /* copied from the request */
    bool has_linearizable_list;    /* if so, the range request is skipped */
    bool was_sent_without_token;   /* a login may complete before the reply arrives */
    bool has_status_reply;         /* including an error reply */
    bool is_removed;               /* its own member list lacks it */
    enum reason access;            /* why a request was denied, even if others succeeded */
    struct http_tls tls12;         /* borrowed by REQUEST_TLS12 */
};

/* Identifies the probe and the request type of a reply. */
struct tag {
    struct probe *probe;
    enum request_type request_type;
};

struct poll_state {
    struct etcd_client *client;
    const struct poll_request *request;
    struct cluster_view *view;
    struct deadline deadline;
    int64_t began_ms;
    bool has_list, ended_early, token_was_rejected;
    struct deadline others_deadline; /* set by the first linearizable read; the local etcd may take longer */
    struct probe probes[ENDPOINTS_MAX];
    struct tag tags[ENDPOINTS_MAX][REQUEST_TYPES];
};

void poll_send(struct poll_state *poll, struct http_batch *batch, struct probe *probe, enum request_type request_type);
/* Sets the endpoint's final state. Only the first call has an effect. `problem` may be NULL. */
void poll_settle(struct probe *probe, enum endpoint_state state, const char *problem);
void poll_record_status(struct endpoint_view *endpoint, const struct etcd_status *status);
/* Handles each reply of the batch, and requests the member list after a successful range request. */
void poll_on_reply(void *self, struct http_batch *batch, void *tag_pointer, const struct http_reply *reply);

/* Starts the requests that may explain a connection without a response. They can set the probe's `access`, and then
 * change the endpoint's state to ENDPOINT_REFUSES, although it is settled. */
void poll_diagnose(struct http_batch *batch, struct probe *probe);
void poll_on_diagnosis_reply(struct http_batch *batch, const struct tag *tag, const struct http_reply *reply);
