/* Checks the isolated etcd of a restore's trial. */
#include <stdio.h>
#include <stdlib.h>

#include "usher/client/etcd/client_parts.h"

static bool call(struct etcd_client *client, const char *url, const char *path, const char *body,
                 struct deadline deadline, struct usher_error *err)
{
    struct etcd_answer answer = {0};

    etcd_client_call(client, url, path, body, REPLY_BARE, deadline, &answer);
    return answer.outcome == CALL_OK ||
           usher_error_set(err, "%s", answer.message[0] != '\0' ? answer.message : "no response");
}

/* No key is read, because etcd refuses that during a CORRUPT alarm, which the sidecar clears after the restore. */
static bool check(struct etcd_client *client, const char *url, struct deadline deadline, struct etcd_status *out,
                  struct usher_error *err)
{
    struct member_query query = {.address = url, .source = STATUS_FROM_REQUEST};

    /* Unlike call(), this is repeated over gRPC if the port serves no JSON, and the client remembers that. */
    etcd_client_ask(client, &query, 1, deadline);
    if (!call(client, url, "/v3/auth/role/list", "{}", deadline, err))
        return usher_error_wrap(err, "the agent cannot log in to the restored data as an administrator");
    if (query.responded != TRI_YES) /* a slow login has only now ended */
        etcd_client_ask(client, &query, 1, deadline);
    if (query.responded != TRI_YES)
        return usher_error_set(err, "etcd did not report the status of the restored data");
    *out = query.status;
    return out->downgrade_to[0] == '\0' ||
           call(client, url, "/v3/maintenance/downgrade", "{\"action\":\"CANCEL\"}", deadline, err) ||
           usher_error_wrap(err, "cannot cancel the downgrade that is enabled in the snapshot");
}

/* The agent's own client holds tokens of the old cluster, on which this etcd would block. */
bool etcd_check_trial(void *client, const char *url, struct deadline deadline, struct etcd_status *out,
                      struct usher_error *err)
{
    const struct settings *settings = ((const struct etcd_client *)client)->settings;
    struct url_parts local = url_split(settings->local_endpoint);
    struct etcd_client *own = malloc(sizeof *own);
    char host[URL_BYTES];
    bool is_checked;

    if (own == NULL)
        return usher_error_set(err, "out of memory");
    is_checked = etcd_client_init(own, settings, -1, err);
    snprintf(host, sizeof host, local.is_bracketed ? "[%.*s]" : "%.*s", (int)local.host.length, local.host.start);
    if (settings->tls.server_name[0] == '\0')
        own->tls.server_name = settings->local_server_name[0] != '\0' ? settings->local_server_name : host;
    is_checked = is_checked && check(own, url, deadline, out, err);
    etcd_client_done(own);
    free(own);
    return is_checked;
}
