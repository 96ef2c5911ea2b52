#include "usher/client/http/http_client.h"

#include <curl/curl.h>
#include <stdlib.h>
#include <string.h>

#include "transfer.h"
#include "usher/client/http/curl_setup.h"

enum { IDLE_CONNECTIONS_MAX = 32 };

struct http_client {
    CURLM *multi;
    int wake_fd;
    size_t open; /* transfers of all batches */
    struct tls_memory tls;
    struct host_set grpc_hosts; /* servers that accept only gRPC */
    struct host_set reached;    /* servers that have responded */
    struct server_certificates certificates;
};

struct http_batch {
    struct http_client *client;
    http_on_reply on_reply;
    void *self;
    size_t count, open;
    struct deadline deadline;
    struct transfer *transfers[HTTP_BATCH_MAX];
};

static bool make_pool(struct http_client *client)
{
    client->multi = curl_multi_init();
    return client->multi != NULL &&
           curl_multi_setopt(client->multi, CURLMOPT_MAXCONNECTS, (long)IDLE_CONNECTIONS_MAX) == CURLM_OK;
}

bool http_client_new(int wake_fd, struct http_client **out_client, struct usher_error *err)
{
    struct http_client *client = calloc(1, sizeof *client);

    if (client == NULL || !curl_setup() || !make_pool(client)) {
        http_client_free(client);
        return usher_error_set(err, "cannot set up the HTTP client");
    }
    client->wake_fd = wake_fd;
    *out_client = client;
    return true;
}

void http_client_free(struct http_client *client)
{
    if (client == NULL)
        return;
    if (client->multi != NULL)
        curl_multi_cleanup(client->multi);
    tls_memory_done(&client->tls);
    free(client);
}

bool http_batch_begin(struct http_client *client, struct deadline deadline, http_on_reply on_reply, void *self,
                      struct http_batch **out_batch, struct usher_error *err)
{
    struct http_batch *batch = calloc(1, sizeof *batch);

    if (batch == NULL)
        return usher_error_set(err, "out of memory");
    *batch = (struct http_batch){.client = client, .on_reply = on_reply, .self = self, .deadline = deadline};
    *out_batch = batch;
    return true;
}

/* libcurl before 8.20 may reuse a connection made with an older key (CVE-2026-8932), so changed files require a new
 * pool. Call only while no transfer is open. */
static void renew_pool_if_rotated(struct http_client *client)
{
    CURLM *old = client->multi;

    if (!tls_memory_renew(&client->tls))
        return;
    if (make_pool(client))
        curl_multi_cleanup(old);
    else
        client->multi = old;
}

static bool begin_transfer(struct transfer *transfer)
{
    struct http_batch *batch = transfer->batch;
    struct http_client *client = batch->client;

    return transfer_set(transfer, deadline_left_ms(batch->deadline)) &&
           curl_multi_add_handle(client->multi, transfer->easy) == CURLM_OK;
}

void http_batch_add(struct http_batch *batch, const struct http_request *request)
{
    struct http_client *client = batch->client;
    struct transfer *transfer = batch->count < HTTP_BATCH_MAX ? transfer_new(batch, request) : NULL;

    if (client->open == 0)
        renew_pool_if_rotated(client);
    if (request->needs_handshake)
        server_certificate_forget(&client->certificates, request->url);
    if (transfer != NULL) {
        transfer->certificates = &client->certificates;
        transfer->tls = tls_memory_set(&client->tls, request);
        transfer->uses_previous =
            transfer->tls != NULL && tls_memory_prefers_previous(&client->tls, transfer->tls, request->url);
        transfer->speaks_grpc =
            request->grpc != NULL && (request->is_grpc_first || host_set_has(&client->grpc_hosts, request->url));
        if (begin_transfer(transfer)) {
            batch->transfers[batch->count++] = transfer;
            batch->open++;
            client->open++;
            return;
        }
    }
    transfer_free(transfer);
    batch->on_reply(batch->self, batch, request->tag,
                    &(struct http_reply){
                        .outcome = HTTP_NOT_SENT, .is_inconclusive = true, .problem = "cannot create the request"});
}

void http_batch_end_by(struct http_batch *batch, struct deadline deadline)
{
    batch->deadline = deadline_earlier(batch->deadline, deadline);
}

bool http_batch_is_connecting(const struct http_batch *batch, const void *tag)
{
    for (size_t i = 0; i < batch->count; i++)
        if (batch->transfers[i] != NULL && batch->transfers[i]->request.tag == tag)
            return transfer_is_connecting(batch->transfers[i]);
    return false;
}

/* Retries over gRPC if JSON is not accepted. A write that may have arrived is not resent; later calls can use gRPC. */
static bool try_grpc(struct transfer *transfer, struct http_reply *reply)
{
    struct http_client *client = transfer->batch->client;
    const struct http_grpc *call = transfer->request.grpc;

    if (call == NULL || transfer->speaks_grpc || !call->is_wanted(reply, transfer->request.is_write))
        return false;
    if (transfer->request.is_write && reply->outcome == HTTP_UNKNOWN) {
        if (reply->speaks_http2)
            host_set_add(&client->grpc_hosts, transfer->request.url);
        return false;
    }
    transfer->speaks_grpc = true;
    transfer->refusal = *reply;
    transfer->refusal_text = transfer->reply;
    bounded_text_init(&transfer->reply, transfer->request.max_body_bytes);
    if (curl_multi_remove_handle(client->multi, transfer->easy) == CURLM_OK && begin_transfer(transfer))
        return true;
    *reply = (struct http_reply){
        .outcome = HTTP_NOT_SENT, .tcp_accepted = true, .problem = "cannot create the gRPC request"};
    return false;
}

/* Remembers a server that responded over gRPC. If the server does not support gRPC either, reports the first reply,
 * unless the gRPC call was a write that may have arrived. */
static void record_grpc_result(const struct transfer *transfer, enum completion completion, struct http_reply *reply)
{
    struct host_set *hosts = &transfer->batch->client->grpc_hosts;

    if (transfer->has_status)
        host_set_add(hosts, transfer->request.url);
    if (transfer->has_status || (completion != COMPLETE && completion != FAILED))
        return;
    if (reply->tcp_accepted)
        host_set_drop(hosts, transfer->request.url);
    if (transfer->refusal.tcp_accepted && !(transfer->request.is_write && reply->outcome == HTTP_UNKNOWN))
        *reply = transfer->refusal;
}

/* Reports and frees the transfer, unless it is retried over gRPC. */
static void end_transfer(struct transfer *transfer, enum completion completion, const char *problem)
{
    struct http_batch *batch = transfer->batch;
    struct http_reply reply;

    transfer_describe(transfer, completion, problem, &reply);
    if (try_grpc(transfer, &reply))
        return;
    if (transfer->speaks_grpc)
        record_grpc_result(transfer, completion, &reply);
    if (reply.outcome == HTTP_ANSWERED)
        host_set_add(&batch->client->reached, transfer->request.url);
    for (size_t i = 0; i < batch->count; i++)
        if (batch->transfers[i] == transfer)
            batch->transfers[i] = NULL;
    curl_multi_remove_handle(batch->client->multi, transfer->easy);
    batch->open--;
    batch->client->open--;
    batch->on_reply(batch->self, batch, transfer->request.tag, &reply);
    transfer_free(transfer);
}

/* An empty reply most often means that plain HTTP was sent to a TLS port. */
static const char *problem_of(CURLcode result)
{
    return result == CURLE_GOT_NOTHING
               ? "the server closed the connection without a response: it may have exited, or may require https"
               : curl_easy_strerror(result);
}

/* Uses the error code where there is one. With TLS 1.3 the client learns of a rejection only from an alert on read. */
static enum http_rejection rejection_of(CURLcode result, const char *problem)
{
    if (result == CURLE_PEER_FAILED_VERIFICATION)
        return HTTP_SERVER_UNTRUSTED;
    if (result == CURLE_SSL_CERTPROBLEM || result == CURLE_SSL_CACERT_BADFILE)
        return HTTP_FILES_UNUSABLE;
    if (strstr(problem, "alert") != NULL &&
        (strstr(problem, "certificate") != NULL || strstr(problem, "unknown ca") != NULL))
        return HTTP_CLIENT_REJECTED;
    /* etcd loads its certificate and key for each handshake, and sends this alert if that fails. */
    if (result == CURLE_SSL_CONNECT_ERROR && strstr(problem, "alert internal error") != NULL)
        return HTTP_SERVER_UNTRUSTED;
    return HTTP_REJECTION_UNKNOWN;
}

static enum completion completion_of(CURLcode result, bool has_enough)
{
    return result == CURLE_OK || has_enough ? COMPLETE : result == CURLE_COULDNT_RESOLVE_HOST ? UNRESOLVED : FAILED;
}

/* After a certificate failure, retries with the other set (current or previous), if the previous set ever worked. */
static bool try_other_certificates(struct transfer *transfer)
{
    CURLM *multi = transfer->batch->client->multi;

    if (transfer->tls == NULL || transfer->rejection == HTTP_REJECTION_UNKNOWN || transfer->was_switched ||
        !transfer->tls->previous.has_worked)
        return false;
    transfer->was_switched = true;
    transfer->uses_previous = !transfer->uses_previous;
    memcpy(transfer->first_problem, transfer->problem, sizeof transfer->first_problem);
    transfer->problem[0] = '\0';
    bounded_text_reset(&transfer->reply);
    return curl_multi_remove_handle(multi, transfer->easy) == CURLM_OK &&
           tls_memory_use(transfer->easy, transfer->tls, transfer->uses_previous) &&
           curl_multi_add_handle(multi, transfer->easy) == CURLM_OK;
}

/* Handles completed transfers of all batches, so that a stepped batch gets its replies while another runs. */
static void collect(struct http_client *client)
{
    CURLMsg *message;
    int left;

    while ((message = curl_multi_info_read(client->multi, &left)) != NULL) {
        char *private = NULL;
        CURLcode result = message->data.result;
        struct transfer *transfer;
        if (message->msg != CURLMSG_DONE ||
            curl_easy_getinfo(message->easy_handle, CURLINFO_PRIVATE, &private) != CURLE_OK || private == NULL)
            continue;
        transfer = (struct transfer *)(void *)private;
        if (result == CURLE_GOT_NOTHING)
            transfer->problem[0] = '\0';
        transfer->rejection = rejection_of(result, transfer->problem);
        if (result == CURLE_SSL_CERTPROBLEM && transfer->tls != NULL && !transfer->uses_previous)
            tls_memory_mark_unusable(transfer->tls);
        if (try_other_certificates(transfer))
            continue;
        if (transfer->tls != NULL && completion_of(result, transfer->has_enough) == COMPLETE)
            tls_memory_record_success(&transfer->batch->client->tls, transfer->tls, transfer->request.url,
                                      transfer->uses_previous);
        else if (transfer->was_switched)
            memcpy(transfer->problem, transfer->first_problem, sizeof transfer->problem);
        end_transfer(transfer, completion_of(result, transfer->has_enough), problem_of(result));
    }
}

/* Runs until all requests complete or the time is up. Returns true if it was interrupted instead. */
static bool run_until(struct http_batch *batch, bool can_be_interrupted, struct deadline until)
{
    struct http_client *client = batch->client; /* a callback can replace its pool */
    struct curl_waitfd wake = {.fd = client->wake_fd, .events = CURL_WAIT_POLLIN};
    int running = 0, ready = 0;

    while (batch->open > 0) {
        int64_t left_ms;
        if (curl_multi_perform(client->multi, &running) != CURLM_OK)
            break;
        collect(client);
        left_ms = deadline_left_ms(deadline_earlier(batch->deadline, until));
        if (batch->open == 0 || left_ms == 0)
            break;
        wake.revents = 0;
        if (curl_multi_poll(client->multi, &wake, can_be_interrupted && client->wake_fd >= 0 ? 1 : 0, (int)left_ms,
                            &ready) != CURLM_OK)
            break;
        if (wake.revents != 0) {
            /* Keep the responses that arrived at the same time. */
            if (curl_multi_perform(client->multi, &running) == CURLM_OK)
                collect(client);
            return batch->open > 0;
        }
    }
    return false;
}

static void end_batch(struct http_batch *batch, bool was_interrupted)
{
    for (size_t i = 0; i < batch->count; i++)
        if (batch->transfers[i] != NULL)
            end_transfer(batch->transfers[i], was_interrupted ? INTERRUPTED : TIMED_OUT,
                         was_interrupted ? "the request was interrupted before a response arrived"
                                         : "the request timed out");
    free(batch);
}

bool http_batch_run(struct http_batch *batch, bool can_be_interrupted)
{
    bool was_interrupted = run_until(batch, can_be_interrupted, deadline_never());

    end_batch(batch, was_interrupted);
    return !was_interrupted;
}

bool http_batch_step(struct http_batch *batch, struct deadline until)
{
    (void)run_until(batch, false, until);
    if (batch->open > 0 && !deadline_is_over(batch->deadline))
        return false;
    end_batch(batch, false);
    return true;
}

size_t http_client_previous_tls_hosts(const struct http_client *client) { return client->tls.hosts.count; }
bool http_client_files_are_unusable(const struct http_client *client)
{
    return tls_memory_files_are_unusable(&client->tls);
}

struct certificate_times http_client_certificate_times(const struct http_client *client, const char *url)
{
    const struct server_certificate *certificate = server_certificate_of(&client->certificates, url);

    return certificate != NULL ? certificate->times : (struct certificate_times){0};
}

bool http_client_speaks_grpc(const struct http_client *client, const char *url)
{
    return host_set_has(&client->grpc_hosts, url);
}

bool http_client_has_reached(const struct http_client *client, const char *url)
{
    return host_set_has(&client->reached, url);
}
