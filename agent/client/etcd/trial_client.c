#include "usher/client/etcd/trial_client.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "usher/client/etcd/client_parts.h"
#include "usher/util/json_fields.h"

bool trial_client_new(const struct settings *settings, struct trial_client **out, struct usher_error *err)
{
    struct url_parts local = url_split(settings->local_endpoint);
    struct trial_client *client = malloc(sizeof *client);

    if (client == NULL) {
        usher_error_set(err, "out of memory");
        return false;
    }
    if (!etcd_client_init(&client->etcd, settings, -1, err)) {
        trial_client_free(client);
        return false;
    }
    snprintf(client->host, sizeof client->host, local.is_bracketed ? "[%.*s]" : "%.*s", (int)local.host.length,
             local.host.start);
    if (settings->tls.server_name[0] == '\0')
        client->etcd.tls.server_name =
            settings->local_server_name[0] != '\0' ? settings->local_server_name : client->host;
    *out = client;
    return true;
}

void trial_client_free(struct trial_client *client)
{
    if (client != NULL)
        etcd_client_done(&client->etcd);
    free(client);
}

static bool call(struct trial_client *client, const char *url, const char *path, const char *body,
                 struct deadline deadline, struct usher_error *err)
{
    struct etcd_answer answer = {0};

    etcd_client_call(&client->etcd, url, path, body, REPLY_BARE, deadline, &answer);
    return answer.outcome == CALL_OK ||
           usher_error_set(err, "%s", answer.message[0] != '\0' ? answer.message : "no response");
}

/* No key is read, because etcd refuses that during a CORRUPT alarm, which the sidecar clears after the restore. */
bool trial_client_check(struct trial_client *client, const char *url, struct deadline deadline, struct etcd_status *out,
                        struct usher_error *err)
{
    struct member_query query = {.address = url, .source = STATUS_FROM_REQUEST};

    /* Unlike call(), this is repeated over gRPC if the port serves no JSON, and the client remembers that. */
    etcd_client_ask(&client->etcd, &query, 1, deadline);
    if (!call(client, url, "/v3/auth/role/list", "{}", deadline, err))
        return usher_error_wrap(err, "the agent cannot log in to the restored data as an administrator");
    if (query.responded != TRI_YES) /* a slow login has only now ended */
        etcd_client_ask(&client->etcd, &query, 1, deadline);
    if (query.responded != TRI_YES)
        return usher_error_set(err, "etcd did not report the status of the restored data");
    *out = query.status;
    return out->downgrade_to[0] == '\0' ||
           call(client, url, "/v3/maintenance/downgrade", "{\"action\":\"CANCEL\"}", deadline, err) ||
           usher_error_wrap(err, "cannot cancel the downgrade that is enabled in the snapshot");
}

/* To etcd, a zero byte is both the lowest key and the absence of an end. Its JSON omits a count of 0. */
bool trial_client_count_keys(struct trial_client *client, const char *url, uint64_t revision, struct deadline deadline,
                             uint64_t *out, struct usher_error *err)
{
    struct plain_response response = {0};
    json_t *reply = NULL;
    char body[128];
    bool is_counted;

    snprintf(body, sizeof body,
             "{\"key\":\"AA==\",\"range_end\":\"AA==\",\"revision\":\"%" PRIu64 "\",\"count_only\":true}", revision);
    etcd_client_plain_call(&client->etcd, url, "/v3/kv/range", body, deadline, &response);
    if (response.status == 200)
        reply = json_loads(bounded_text_c(&response.text), 0, NULL);
    is_counted = json_is_object(json_object_get(reply, "header"));
    if (is_counted)
        *out = strtoull(json_text_of(reply, "count"), NULL, 10);
    else
        usher_error_set(err, "cannot count the keys of revision %" PRIu64 ": %.300s", revision,
                        bounded_text_c(&response.text));
    json_decref(reply);
    bounded_text_done(&response.text);
    return is_counted;
}

bool etcd_check_trial(void *client, const char *url, struct deadline deadline, struct etcd_status *out,
                      struct usher_error *err)
{
    const struct settings *settings = ((const struct etcd_client *)client)->settings;
    struct trial_client *trial = NULL;
    bool is_checked = trial_client_new(settings, &trial, err) && trial_client_check(trial, url, deadline, out, err);

    trial_client_free(trial);
    return is_checked;
}
