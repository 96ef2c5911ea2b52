/* Examines a failed request, and decides whether to retry it. The rules follow the AWS SDKs' "standard" retry mode. */
#include <poll.h>
#include <string.h>
#include <sys/random.h>

#include "backup/store/store_parts.h"
#include "s3_call.h"

enum { TIMEOUTS_MAX = 2, SLICE_MS = 50 };

/* --- examining the outcome ---------------------------------------------------------------------------------------- */
bool s3_call_has_response(const struct s3_call *call)
{
    return call->is_over && !call->has_local_error &&
           (call->result == CURLE_OK ||
            (call->status >= 400 && (call->result == CURLE_SEND_ERROR || call->result == CURLE_RECV_ERROR)));
}

bool s3_call_has_code(const struct s3_call *call, const char *code)
{
    char found[64];

    return s3_element(bounded_text_c(&call->reply), "Code", found, sizeof found) && strcmp(found, code) == 0;
}

bool s3_call_mentions(const struct s3_call *call, const char *text)
{
    return strcasestr(bounded_text_c(&call->reply), text) != NULL;
}

/* MinIO responds InvalidAccessKeyId or InvalidTokenId after dropping an expired session; Google Cloud Storage, 401. */
bool s3_call_needs_renewal(const struct s3_call *call)
{
    static const char *const codes[] = {"ExpiredToken", "TokenRefreshRequired", "InvalidToken", "InvalidTokenId",
                                        "InvalidAccessKeyId"};

    if (!s3_call_has_response(call) || call->access->identity.kind == S3_IDENTITY_UNKNOWN)
        return false;
    for (size_t i = 0; i < sizeof codes / sizeof codes[0]; i++)
        if (s3_call_has_code(call, codes[i]))
            return true;
    return call->status == 401;
}

/* A server without a key service says NotImplemented about the encryption headers too. */
bool s3_call_rejects_condition(const struct s3_call *call)
{
    return call->request.is_conditional && s3_call_has_response(call) && !s3_call_mentions(call, "encryption") &&
           (call->status == 501 || s3_call_has_code(call, "NotImplemented") ||
            (call->status == 400 && s3_call_mentions(call, "If-None-Match")));
}

/* --- retrying ----------------------------------------------------------------------------------------------------- */
enum s3_failure s3_failure_of_result(CURLcode result)
{
    static const CURLcode results[] = {CURLE_COULDNT_RESOLVE_HOST, CURLE_COULDNT_RESOLVE_PROXY,
                                       CURLE_COULDNT_CONNECT,      CURLE_SSL_CONNECT_ERROR,
                                       CURLE_SEND_ERROR,           CURLE_RECV_ERROR,
                                       CURLE_GOT_NOTHING,          CURLE_PARTIAL_FILE};

    for (size_t i = 0; i < sizeof results / sizeof results[0]; i++)
        if (result == results[i])
            return S3_FAILURE_TRANSIENT;
    return result == CURLE_OPERATION_TIMEDOUT ? S3_FAILURE_TIMEOUT : S3_FAILURE_UNKNOWN;
}

enum s3_failure s3_failure_of_status(long status)
{
    bool is_transient = status == 408 || status == 429 || status == 500 || (status >= 502 && status <= 504);

    return is_transient ? S3_FAILURE_TRANSIENT : S3_FAILURE_UNKNOWN;
}

/* The code matters too: RequestTimeout has status 400, and CompleteMultipartUpload reports errors inside a 200. */
static bool is_transient_response(const struct s3_call *call)
{
    static const char *const codes[] = {
        "InternalError",    "SlowDown",   "ServiceUnavailable",  "RequestTimeout",
        "OperationAborted", "Throttling", "ThrottlingException", "KMS.ThrottlingException",
        "IncompleteBody",   "BadDigest"};

    for (size_t i = 0; i < sizeof codes / sizeof codes[0]; i++)
        if (s3_call_has_code(call, codes[i]))
            return true;
    if (s3_failure_of_status(call->status) == S3_FAILURE_TRANSIENT || s3_call_needs_renewal(call))
        return true;
    /* A response that is truncated after the 200 status leaves the outcome unknown. */
    return call->is_unconfirmed && call->request.result != NULL;
}

enum s3_failure s3_failure_of(const struct s3_call *call)
{
    if (call->has_stalled || (call->is_over && call->result == CURLE_OPERATION_TIMEDOUT))
        return S3_FAILURE_TIMEOUT;
    if (call->has_local_error || !call->is_over)
        return S3_FAILURE_UNKNOWN;
    if (!s3_call_has_response(call))
        return s3_failure_of_result(call->result);
    return is_transient_response(call) ? S3_FAILURE_TRANSIENT : S3_FAILURE_UNKNOWN;
}

bool s3_retry_wait(struct s3_retry *retry, enum s3_failure failure, int64_t backoff_ms,
                   const struct store_limits *limits)
{
    unsigned char jitter = UINT8_MAX;
    struct deadline until;

    retry->timeouts += failure == S3_FAILURE_TIMEOUT ? 1 : 0;
    if (failure == S3_FAILURE_UNKNOWN || ++retry->failures >= S3_ATTEMPTS_MAX || retry->timeouts >= TIMEOUTS_MAX)
        return false;
    if (getrandom(&jitter, sizeof jitter, GRND_NONBLOCK) < 0)
        jitter = UINT8_MAX;
    backoff_ms <<= retry->failures - 1;
    until = deadline_in_ms(backoff_ms / 2 + backoff_ms / 2 * jitter / UINT8_MAX);
    while (!store_should_abort(limits, NULL)) {
        int64_t left_ms = deadline_left_ms(until);
        if (left_ms == 0)
            return true;
        (void)poll(NULL, 0, left_ms < SLICE_MS ? (int)left_ms : SLICE_MS);
    }
    return false;
}

bool s3_may_have_stored(const struct s3_call *call)
{
    return call->request.stores_object && call->sent_bytes == call->request.length_bytes &&
           s3_failure_of(call) != S3_FAILURE_UNKNOWN && !s3_call_needs_renewal(call);
}
