/* The responses of S3 and of the credential services. A listing takes its pages from the input, where a zero byte ends
 * each. */
#include <string.h>
#include <strings.h>

#include "backup/store/s3/s3.h"
#include "fuzz/harness.h"
#include "fuzz/targets.h"

static const char *next_page, *pages_end;

__typeof__(s3_call_begin) __wrap_s3_call_begin;
__typeof__(s3_call_finish) __wrap_s3_call_finish;

bool __wrap_s3_call_begin(struct s3_call *call, const struct s3_access *access, const struct store_limits *limits,
                          const struct s3_request *request, struct usher_error *err)
{
    (void)err;
    fuzz_require(strpbrk(request->query, " #\r\n") == NULL, "the server's tokens are percent-encoded");
    *call = (struct s3_call){
        .access = access, .limits = limits, .request = *request, .reply.max_bytes = request->max_reply_bytes};
    return true;
}

bool __wrap_s3_call_finish(struct s3_call *call, struct usher_error *err)
{
    (void)err;
    call->is_over = true;
    call->status = 200;
    if (next_page < pages_end) {
        fuzz_require(bounded_text_add_c(&call->reply, next_page), "there is memory");
        next_page += strlen(next_page) + 1;
    }
    return true;
}

static bool visit(void *self, const struct folder_item *item, struct usher_error *err)
{
    int64_t stored_s = folder_item_stored_s(item);

    (void)self, (void)err;
    fuzz_require(item->name[0] != '\0' && strchr(item->name, '/') == NULL, "an item is directly in the folder");
    fuzz_require(stored_s >= 0 && stored_s <= UINT32_MAX, "a date fits into 32 bits");
    return true;
}

static void feed_listing(const char *bytes, size_t length)
{
    static const struct store_location folder = {.bucket = "backups", .path = "west"};
    const struct store_limits limits = {.deadline = deadline_never()};
    const struct folder_visitor visitor = {.prefix = "", .after = "d", .visit = visit};
    struct usher_error err = {0};
    struct s3 s3 = {0};

    next_page = bytes;
    pages_end = bytes + length;
    if (s3_walk(&s3, &folder, &limits, &visitor, &err))
        fuzz_require(memmem(bytes, length, "IsTruncated", strlen("IsTruncated")) != NULL,
                     "only the server declares a listing complete");
    else
        fuzz_require(err.text[0] != '\0', "a failure has a message");
}

static void feed_elements(const char *bytes, size_t length)
{
    static const char *const names[] = {"Code", "Message", "Key"};
    char text[16], raw[16];

    for (size_t i = 0; i < 3; i++)
        for (const char *at = bytes; s3_element(at, names[i], text, sizeof text);) {
            fuzz_require(s3_next_element(&at, names[i], raw, sizeof raw), "both find the same element");
            fuzz_require(at > bytes && at <= bytes + length, "the position advances within the input");
            fuzz_require(fuzz_is_terminated(text, sizeof text) && strpbrk(text, "\n\r\x1b") == NULL,
                         "the text is one line");
        }
}

static bool is_printable(const char *text, size_t size, char lowest)
{
    if (!fuzz_is_terminated(text, size))
        return false;
    for (; *text != '\0'; text++)
        if (*text < lowest || *text > '~')
            return false;
    return true;
}

static void feed_identity(const char *bytes)
{
    static const enum s3_identity_kind kinds[] = {S3_IDENTITY_WEB, S3_IDENTITY_CONTAINER, S3_IDENTITY_GKE};
    static struct s3_temporary_credentials found;
    char role[S3_ROLE_NAME_BYTES], refusal[S3_REFUSAL_BYTES];

    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        bool is_parsed = s3_identity_parse(kinds[i], bytes, 1798761600, &found);
        fuzz_require(is_parsed == ((kinds[i] == S3_IDENTITY_GKE ? found.token : found.secret)[0] != '\0'),
                     "all credentials, or none");
        fuzz_require(is_printable(found.key, sizeof found.key, '!') &&
                         is_printable(found.secret, sizeof found.secret, '!') &&
                         is_printable(found.token, sizeof found.token, '!'),
                     "credentials are safe in a header");
        fuzz_require(found.lifetime_s >= 0 && found.lifetime_s <= 86400, "the lifetime is at most a day");
    }
    if (s3_identity_parse_role(bytes, role))
        fuzz_require(is_printable(role, sizeof role, '!') && role[0] != '\0' && strpbrk(role, "/?#%") == NULL,
                     "a role is one path segment");
    s3_identity_parse_refusal(400, bytes, "", refusal);
    fuzz_require(is_printable(refusal, sizeof refusal, ' '), "an explanation is one printable line");
    s3_identity_parse_refusal(400, bytes, bytes, refusal);
    fuzz_require(refusal[0] == '\0', "an explanation never repeats the token");
    fuzz_require(!s3_url_is_confidential(bytes) || strncasecmp(bytes, "http", 4) == 0,
                 "only HTTP and HTTPS are accepted");
}

void fuzz_s3(const char *bytes, size_t length)
{
    feed_listing(bytes, length);
    feed_elements(bytes, length);
    feed_identity(bytes);
}
