/* Receives the response of a transfer, and describes its outcome as a struct http_reply. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "transfer.h"

enum { RETRY_AFTER_MAX_S = 3600, GRPC_REFUSED = 500 };

static bool on_grpc_data(struct transfer *transfer, const char *data, size_t bytes)
{
    const struct http_request *request = &transfer->request;
    struct bounded_text *text = &transfer->reply;
    bool should_continue = grpc_read(&transfer->grpc, data, bytes, text);

    if (!should_continue || request->take_piece == NULL || text->length_bytes == 0)
        return should_continue;
    should_continue = request->take_piece(request->tag, bounded_text_c(text), text->length_bytes);
    bounded_text_reset(text);
    return should_continue;
}

size_t transfer_on_body(char *data, size_t size, size_t count, void *self)
{
    struct transfer *transfer = self;
    const struct http_request *request = &transfer->request;
    struct bounded_text *reply = &transfer->reply;
    long status = 0;

    (void)curl_easy_getinfo(transfer->easy, CURLINFO_RESPONSE_CODE, &status);
    if (transfer->speaks_grpc && status == 200 && request->grpc->decode != NULL)
        return on_grpc_data(transfer, data, size * count) ? size * count : 0;
    if (request->take_piece != NULL && status == 200)
        return request->take_piece(request->tag, data, size * count) ? size * count : 0;
    if (!bounded_text_add(reply, data, size * count))
        return 0; /* aborts the transfer: the response is too long */
    transfer->has_enough = request->is_enough != NULL && request->is_enough(bounded_text_c(reply), reply->length_bytes);
    return transfer->has_enough ? 0 : size * count;
}

/* Returns true if the DNS lookup has not finished. An IP address or a reused connection counts as finished. */
static bool waits_for_name(CURL *easy)
{
    curl_off_t lookup_us = 0;
    return curl_easy_getinfo(easy, CURLINFO_NAMELOOKUP_TIME_T, &lookup_us) == CURLE_OK && lookup_us == 0;
}

/* Not the connect time: for https, curl sets it after the handshake, yet a server with a rejected certificate is up. */
static bool is_accepted(const struct transfer *transfer)
{
    long request_bytes = 0, local_port = 0;

    curl_easy_getinfo(transfer->easy, CURLINFO_REQUEST_SIZE, &request_bytes);
    curl_easy_getinfo(transfer->easy, CURLINFO_LOCAL_PORT, &local_port);
    return local_port > 0 || request_bytes > 0 || transfer->began_tls;
}

bool transfer_is_connecting(const struct transfer *transfer)
{
    return !waits_for_name(transfer->easy) && !is_accepted(transfer);
}

/* Reads a trailer, or a header if the response has no message. libcurl 7.88 reports both as headers for HTTP/2. */
static const char *read_trailer(CURL *easy, const char *name)
{
    struct curl_header *header = NULL;

    return curl_easy_header(easy, name, 0, CURLH_HEADER | CURLH_TRAILER, -1, &header) == CURLHE_OK ? header->value
                                                                                                   : NULL;
}

/* Converts a finished gRPC response into a gateway's `reply` and *status. Returns false if it is incomplete. */
static bool transfer_end_grpc(struct transfer *transfer, long *status)
{
    const char *value = read_trailer(transfer->easy, "grpc-status");
    long code = value != NULL ? strtol(value, NULL, 10) : -1;

    transfer->has_status = value != NULL;
    if (code == 0)
        return grpc_is_complete(&transfer->grpc);
    if (value == NULL)
        return *status != 200; /* an error from a proxy */
    grpc_write_error(code, read_trailer(transfer->easy, "grpc-message"), &transfer->reply);
    *status = GRPC_REFUSED;
    return true;
}

/* The first frame of HTTP/2 looks like HTTP/0.9 to libcurl; with TLS the server finds no protocol in common. */
static bool speaks_http2(const char *problem)
{
    return strstr(problem, "HTTP/0.9") != NULL || strstr(problem, "no application protocol") != NULL;
}

static int64_t retry_after_ms(CURL *easy)
{
    curl_off_t seconds = 0;

    if (curl_easy_getinfo(easy, CURLINFO_RETRY_AFTER, &seconds) != CURLE_OK || seconds <= 0)
        return 0;
    return (seconds < RETRY_AFTER_MAX_S ? (int64_t)seconds : RETRY_AFTER_MAX_S) * 1000;
}

static int64_t connect_ms(CURL *easy)
{
    curl_off_t microseconds = 0;

    return curl_easy_getinfo(easy, CURLINFO_CONNECT_TIME_T, &microseconds) == CURLE_OK ? microseconds / 1000 : 0;
}

bool http_reply_is_ok(const struct http_reply *reply)
{
    return reply->outcome == HTTP_ANSWERED && reply->status == 200;
}

int64_t http_reply_date_s(const struct http_reply *reply)
{
    time_t date = reply->date[0] != '\0' ? curl_getdate(reply->date, NULL) : -1;

    return date > 0 ? (int64_t)date : 0;
}

/* Classifies a missing response, and whether it says anything about the server. */
static const char *classify_failure(struct transfer *transfer, enum completion completion, struct http_reply *reply,
                                    const char *problem)
{
    long os_error = 0;

    curl_easy_getinfo(transfer->easy, CURLINFO_OS_ERRNO, &os_error);
    reply->name_not_found = completion == UNRESOLVED;
    reply->has_timed_out = completion == TIMED_OUT;
    reply->was_cut_short = completion == INTERRUPTED;
    reply->speaks_http2 = completion == FAILED && speaks_http2(transfer->problem);
    reply->was_refused = completion == FAILED && !reply->tcp_accepted && os_error == ECONNREFUSED;
    if (completion == INTERRUPTED && !reply->tcp_accepted) {
        reply->is_inconclusive = true;
    } else if (completion == TIMED_OUT && !reply->tcp_accepted && waits_for_name(transfer->easy)) {
        reply->is_inconclusive = true;
        return "DNS lookup timed out";
    } else if (completion == FAILED && !reply->tcp_accepted &&
               os_error == 0) { /* "refused" and "no route" come from the network, and set an errno */
        reply->is_inconclusive = true;
        return "a local error prevented the connection attempt";
    }
    return problem;
}

/* Checks whether a rejected certificate is expired or not yet valid, in which case the CA is not the problem. The
 * client certificate is read again, to report its current state. */
static bool has_invalid_dates(const struct transfer *transfer, char out[CERTIFICATE_DATES_BYTES])
{
    const struct server_certificate *theirs = server_certificate_of(transfer->certificates, transfer->request.url);
    const struct http_tls *files = transfer->request.tls;
    struct certificate_facts ours;

    if (transfer->rejection == HTTP_SERVER_UNTRUSTED && theirs != NULL && theirs->problem[0] != '\0') {
        memcpy(out, theirs->problem, CERTIFICATE_DATES_BYTES);
        return true;
    }
    if (transfer->rejection != HTTP_CLIENT_REJECTED || files == NULL || files->cert_file == NULL ||
        files->cert_file[0] == '\0')
        return false;
    certificate_read(files->cert_file, "", &ours);
    return ours.state == CERTIFICATE_READ && !certificate_is_valid_now(&ours.times, files->cert_file, out);
}

void transfer_describe(struct transfer *transfer, enum completion completion, const char *problem,
                       struct http_reply *reply)
{
    bool is_complete = completion == COMPLETE;
    char dates[CERTIFICATE_DATES_BYTES], *theirs = NULL, *ours = NULL;
    struct curl_header *date = NULL;
    long request_bytes = 0;

    *reply = (struct http_reply){.took_ms = monotonic_ms() - transfer->began_ms, .rejection = transfer->rejection};
    curl_easy_getinfo(transfer->easy, CURLINFO_REQUEST_SIZE, &request_bytes);
    curl_easy_getinfo(transfer->easy, CURLINFO_RESPONSE_CODE, &reply->status);
    reply->connect_ms = connect_ms(transfer->easy);
    reply->tcp_accepted = is_complete || is_accepted(transfer);
    problem = classify_failure(transfer, completion, reply, problem);
    if (is_complete && transfer->speaks_grpc && !transfer_end_grpc(transfer, &reply->status)) {
        is_complete = false;
        problem = "the gRPC response was incomplete";
    }
    if (is_complete && !transfer->reply.overflowed) {
        reply->outcome = HTTP_ANSWERED;
        reply->body = bounded_text_c(&transfer->reply);
        reply->body_bytes = transfer->reply.length_bytes;
        reply->retry_after_ms = retry_after_ms(transfer->easy);
        if (curl_easy_header(transfer->easy, "Date", 0, CURLH_HEADER, -1, &date) == CURLHE_OK)
            snprintf(reply->date, sizeof reply->date, "%s", date->value);
        (void)curl_easy_getinfo(transfer->easy, CURLINFO_PRIMARY_IP, &theirs);
        (void)curl_easy_getinfo(transfer->easy, CURLINFO_LOCAL_IP, &ours);
        reply->remote_ip = theirs != NULL ? theirs : "";
        reply->local_ip = ours != NULL ? ours : "";
    } else {
        /* A server that rejects the client certificate aborts the handshake, and reads no request. */
        reply->outcome =
            request_bytes > 0 && transfer->rejection == HTTP_REJECTION_UNKNOWN ? HTTP_UNKNOWN : HTTP_NOT_SENT;
        reply->was_hung_up = reply->outcome == HTTP_UNKNOWN && completion == FAILED && reply->status == 0;
        reply->is_too_large = transfer->reply.overflowed;
        reply->has_invalid_dates = has_invalid_dates(transfer, dates);
        snprintf(reply->problem, sizeof reply->problem, "%.200s",
                 reply->has_invalid_dates       ? dates
                 : transfer->problem[0] != '\0' ? transfer->problem
                                                : problem);
    }
}
