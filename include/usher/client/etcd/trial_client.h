/* A client for the isolated etcd of a restore's trial. The agent's own client holds tokens of another cluster, on which
 * this etcd would block. Each `url` is the trial's, on loopback. */
#pragma once

#include "usher/client/etcd/etcd_client.h"

struct trial_client {
    struct etcd_client etcd;
    char host[URL_BYTES]; /* of the local endpoint, for which etcd's certificate is valid */
};

/* Borrows `settings`. Release the client with trial_client_free(), which accepts NULL. */
USHER_MUST_CHECK bool trial_client_new(const struct settings *settings, struct trial_client **out,
                                       struct usher_error *err);
void trial_client_free(struct trial_client *client);

/* See `check_trial` in io/etcd_api.h. Call it first. */
USHER_MUST_CHECK bool trial_client_check(struct trial_client *client, const char *url, struct deadline deadline,
                                         struct etcd_status *out, struct usher_error *err);
USHER_MUST_CHECK bool trial_client_count_keys(struct trial_client *client, const char *url, uint64_t revision,
                                              struct deadline deadline, uint64_t *out, struct usher_error *err);
