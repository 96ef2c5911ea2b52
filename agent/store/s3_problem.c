/* Why S3 did not do it: what it said, what that means, and what to do. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "s3_call.h"
#include "usher/host/text_parts.h"

enum { WORD_BYTES = 512, LINE_BYTES = STORE_TEXT_BYTES + 256 };

/* In both texts %p is the place, %b the bucket, %h the server. */
struct advice {
    const char *code, *headline, *next;
};

static const struct advice by_code[] = {
    {"InvalidAccessKeyId", "%h does not know the access key", "look at AWS_ACCESS_KEY_ID, and whether it is meant for this server"},
    {"SignatureDoesNotMatch", "the secret key does not fit the access key", "look at AWS_SECRET_ACCESS_KEY"},
    {"ExpiredToken", "the session token for S3 has expired", "give it new keys"},
    {"InvalidToken", "the session token does not fit the keys for S3", "look at AWS_SESSION_TOKEN: only temporary keys have one"},
    {"NotImplemented", "%h cannot keep an old snapshot from being overwritten",
     "name a folder in place of one snapshot: each gets a new name there"},
    {"NoSuchBucket", "there is no bucket %b at %h", "make it, or correct s3://BUCKET/PREFIX"},
    {"NoSuchKey", "there is no %p", "look at its name"},
    {"PreconditionFailed", "%p is there already, and stays as it is", "give the new snapshot another name"},
    {"ConditionalRequestConflict", "somebody else writes %p at this moment", "look at what came of that"},
    {"InvalidObjectState", "%p lies in an archive, from which nothing is read at once", "have S3 restore it there first"},
    {"EntityTooLarge", "%h takes no object of this size", "raise its limit, or make the database small: `etcd-usher shrink`"},
    {"QuotaExceeded", "the bucket %b is full", "have a lifecycle rule delete old snapshots, or raise its quota"},
    {"XMinioStorageFull", "%h is full", "make room there; a lifecycle rule deletes old snapshots"},
    {"RequestTimeout", "%h waited for the next bytes, and gave up", "try again; when that happens often, etcd or this machine is too slow"},
    {"SlowDown", "%h is busy", "try again"},
    {"ServiceUnavailable", "%h is busy", "try again"},
    {"InternalError", "%h has an error of its own", "try again, and look at its log"},
};

/* Where no code came, or one that is not known. */
static const struct {
    long status;
    struct advice advice;
} by_status[] = {
    {404, {NULL, "there is no %p", "look at its name, and at the server's address"}},
    {412, {NULL, "%p is there already, and stays as it is", "give the new snapshot another name"}},
    {507, {NULL, "%h is full", "make room there; a lifecycle rule deletes old snapshots"}},
    {500, {NULL, "%h has an error of its own", "try again, and look at its log"}},
    {502, {NULL, "%h is out of reach for what stands before it", "try again"}},
    {503, {NULL, "%h is busy", "try again"}},
    {504, {NULL, "%h is out of reach for what stands before it", "try again"}},
};

static const struct {
    CURLcode result;
    struct advice advice;
} by_result[] = {
    {CURLE_COULDNT_RESOLVE_HOST, {NULL, "the name %h was not found", "look at the server's address, and at the names of this machine"}},
    {CURLE_COULDNT_CONNECT, {NULL, "%h cannot be reached", "look at the server's address, and at firewalls and network policies"}},
    {CURLE_OPERATION_TIMEDOUT, {NULL, "%h cannot be reached", "look at the server's address, and at firewalls and network policies"}},
    {CURLE_PEER_FAILED_VERIFICATION, {NULL, "the certificate of %h is not trusted", "name its authority: --s3-cacert, or AWS_CA_BUNDLE"}},
    {CURLE_SSL_CACERT_BADFILE,
     {NULL, "the authority for %h cannot be read", "look at --s3-cacert, or AWS_CA_BUNDLE: a file in PEM format"}},
    {CURLE_SSL_CONNECT_ERROR, {NULL, "%h does not speak TLS with us", "look at the server's address: does it begin with http://?"}},
};

struct answer {
    const struct s3_call *call;
    const struct store_place *place;
    char code[64], message[WORD_BYTES], region[S3_REGION_BYTES];
};

static void read_answer(struct answer *answer)
{
    const char *text = bounded_text_c(&answer->call->reply), *at = text;

    (void)s3_element(&at, "Code", answer->code, sizeof answer->code);
    at = text;
    (void)s3_element(&at, "Message", answer->message, sizeof answer->message);
    while (answer->message[0] != '\0' && answer->message[strlen(answer->message) - 1] == '.')
        answer->message[strlen(answer->message) - 1] = '\0';
    at = text;
    if (!s3_element(&at, "Region", answer->region, sizeof answer->region))
        snprintf(answer->region, sizeof answer->region, "%s", s3_call_header(answer->call, "x-amz-bucket-region"));
}

static void fill(const struct answer *answer, const char *text, char out[LINE_BYTES])
{
    char place[STORE_TEXT_BYTES];
    size_t used = 0;

    store_place_write(answer->place, place);
    for (out[0] = '\0'; *text != '\0' && used + 1 < LINE_BYTES; text++) {
        const char *word = text[0] != '%'   ? NULL
                           : text[1] == 'p' ? place
                           : text[1] == 'b' ? answer->place->bucket
                                            : answer->call->access->host;
        snprintf(out + used, LINE_BYTES - used, word != NULL ? "%s" : "%.1s", word != NULL ? word : text);
        used += strlen(out + used);
        text += word != NULL ? 1 : 0;
    }
}

/* `seen` is the other side's own word. */
static bool tell(const struct answer *answer, const char *headline, const char *seen, const char *next, struct usher_error *err)
{
    char first[LINE_BYTES], last[LINE_BYTES];

    fill(answer, headline, first);
    fill(answer, next, last);
    return usher_error_set(err, "%s" TEXT_SEEN "%s" TEXT_NEXT "%s", first, seen, last);
}

static bool tell_clock(const struct answer *answer, const char *seen, struct usher_error *err)
{
    time_t theirs = curl_getdate(s3_call_header(answer->call, "Date"), NULL);
    long long ahead_s = theirs > 0 ? (long long)(time(NULL) - theirs) : 0;
    char headline[LINE_BYTES] = "this machine's clock is not that of %h";

    if (ahead_s != 0)
        snprintf(headline, sizeof headline, "this machine's clock is %lld s %s that of %%h", llabs(ahead_s),
                 ahead_s > 0 ? "ahead of" : "behind");
    return tell(answer, headline, seen, "set the right one, and keep it by NTP", err);
}

/* With what says so comes the right region, of AWS itself. */
static bool is_about_region(const struct answer *answer)
{
    return answer->region[0] != '\0' && strcmp(answer->region, answer->call->access->region) != 0 &&
           ((answer->call->status >= 300 && answer->call->status < 400) || strcmp(answer->code, "AuthorizationHeaderMalformed") == 0 ||
            strcmp(answer->code, "IllegalLocationConstraintException") == 0);
}

static bool tell_region(const struct answer *answer, const char *seen, struct usher_error *err)
{
    char next[128];

    snprintf(next, sizeof next, "set AWS_REGION=%s, or --s3-region", answer->region);
    return tell(answer, "the bucket %b is in another region", seen, next, err);
}

static bool explain_answer(const struct answer *answer, struct usher_error *err)
{
    bool reads = strcmp(answer->call->request.method, "GET") == 0;
    long status = answer->call->status;
    char seen[2 * WORD_BYTES];

    if (answer->code[0] != '\0')
        snprintf(seen, sizeof seen, "%s: %s", answer->code, answer->message);
    else
        snprintf(seen, sizeof seen, "HTTP status %ld", status);
    if (strcmp(answer->code, "RequestTimeTooSkewed") == 0)
        return tell_clock(answer, seen, err);
    if (is_about_region(answer))
        return tell_region(answer, seen, err);
    for (size_t i = 0; i < sizeof by_code / sizeof by_code[0]; i++)
        if (strcmp(answer->code, by_code[i].code) == 0)
            return tell(answer, by_code[i].headline, seen, by_code[i].next, err);
    if (status == 401 || status == 403)
        return tell(answer, reads ? "the keys may not read %p" : "the keys may not write %p", seen,
                    reads ? "allow them s3:GetObject and s3:ListBucket on the bucket %b" : "allow them s3:PutObject on the bucket %b", err);
    for (size_t i = 0; i < sizeof by_status / sizeof by_status[0]; i++)
        if (status == by_status[i].status && (reads || status != 404)) /* who writes asks for nothing that is there */
            return tell(answer, by_status[i].advice.headline, seen, by_status[i].advice.next, err);
    return tell(answer, "%h refuses", seen,
                answer->code[0] != '\0' ? "look at its documentation" : "look at the server's address: is that S3?", err);
}

static bool explain_silence(const struct answer *answer, struct usher_error *err)
{
    const struct s3_call *call = answer->call;
    const char *words = call->problem[0] != '\0' ? call->problem : curl_easy_strerror(call->result);
    char seen[CURL_ERROR_SIZE + 64];

    for (size_t i = 0; i < sizeof by_result / sizeof by_result[0]; i++)
        if (call->result == by_result[i].result)
            return tell(answer, by_result[i].advice.headline, words, by_result[i].advice.next, err);
    snprintf(seen, sizeof seen, "after %.1f MB: %s", (double)(call->sent_bytes + call->taken_bytes) / 1e6, words);
    return tell(answer, "the connection to %h broke", seen, "try again", err);
}

bool s3_call_explain(const struct s3_call *call, const struct store_place *place, struct usher_error *err)
{
    struct answer answer = {.call = call, .place = place};

    if (call->has_told)
        return false;
    if (!call->is_over)
        return usher_error_set(err, "libcurl fails");
    if (call->result != CURLE_OK)
        return explain_silence(&answer, err);
    read_answer(&answer);
    return explain_answer(&answer, err);
}
