/* Requests that can be replayed: single requests, downloads and listings. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "s3.h"
#include "s3_call.h"
#include "usher/util/utc_time.h"

enum { PROGRESS_BYTES = 1024 * 1024 /* this much progress resets a download's retry count */, ETAG_BYTES = 256 };

static void note_response(struct s3 *s3, const struct s3_call *call)
{
    char code[64] = "";

    s3->status = s3_call_has_response(call) ? call->status : 0;
    if (s3->status == 404)
        (void)s3_element(bounded_text_c(&call->reply), "Code", code, sizeof code);
    s3->is_absent = strcmp(code, "NoSuchKey") == 0 || strcmp(code, "NoSuchBucket") == 0;
    s3->is_unavailable = (s3->status == 0 && !call->has_local_error) || (s3->status == 404 && !s3->is_absent) ||
                         s3->status == 429 || s3->status >= 500;
}

static bool run(struct s3 *s3, const struct s3_request *request, const struct store_limits *limits,
                struct s3_call *call, struct usher_error *err)
{
    bool is_done;

    *call = (struct s3_call){.has_local_error = true}; /* if there are no credentials, err says so */
    is_done = s3_renew(&s3->access, s3->backoff_ms, limits, err) &&
              s3_call_begin(call, &s3->access, limits, request, err) &&
              (request->data == NULL || s3_call_push(call, request->data, (size_t)request->length_bytes, err)) &&
              s3_call_finish(call, err);

    if (s3_call_needs_renewal(call))
        s3_renew_expire(&s3->access);
    note_response(s3, call);
    return is_done;
}

bool s3_execute(struct s3 *s3, const struct s3_request *request, const struct store_location *location,
                const struct store_limits *limits, struct s3_call *out_call, struct usher_error *err)
{
    struct s3_retry retry = {0};

    while (!run(s3, request, limits, out_call, err)) {
        s3->mode.may_be_stored |= s3_may_have_stored(out_call);
        if (!s3_retry_wait(&retry, s3_failure_of(out_call), s3->backoff_ms, limits))
            return s3_call_explain(out_call, location, err);
        s3_call_end(out_call);
    }
    return true;
}

/* A GET that is cut off after the headers: the response to a HEAD request would not say why it failed. */
bool s3_stat(struct s3 *s3, const struct store_location *object, const struct store_limits *limits,
             struct folder_item *out, struct usher_error *err)
{
    const struct s3_request request = {
        .method = "GET", .key = object->path, .skips_body = true, .max_reply_bytes = S3_REPLY_BYTES};
    struct s3_call call;
    bool exists = s3_execute(s3, &request, object, limits, &call, err);

    if (exists) {
        time_t modified_s = curl_getdate(s3_call_header(&call, "Last-Modified"), NULL);
        *out = (struct folder_item){.bytes = strtoull(s3_call_header(&call, "Content-Length"), NULL, 10),
                                    .modified_s = modified_s > 0 ? modified_s : 0};
    }
    s3_call_end(&call);
    return exists;
}

static CURLM *shared_connections(struct s3 *s3)
{
    if (s3->downloads == NULL)
        s3->downloads = curl_multi_init();
    return s3->downloads;
}

/* One request for each object, because Google Cloud Storage has no DeleteObjects. */
static struct s3_request delete_request(struct s3 *s3, const struct store_location *object)
{
    return (struct s3_request){.method = "DELETE",
                               .key = object->path,
                               .max_reply_bytes = S3_REPLY_BYTES,
                               .connections = shared_connections(s3)};
}

void s3_try_deletes(struct s3 *s3, const struct store_location *objects, size_t count,
                    const struct store_limits *limits, bool *out_is_deleted)
{
    struct s3_call calls[S3_DELETES_MAX] = {0};
    struct usher_error ignored = {0};
    bool is_begun = s3_renew(&s3->access, s3->backoff_ms, limits, &ignored);

    for (size_t i = 0; is_begun && i < count; i++) {
        const struct s3_request request = delete_request(s3, &objects[i]);
        is_begun = s3_call_begin(&calls[i], &s3->access, limits, &request, &ignored);
    }
    for (size_t i = 0; i < count; i++)
        out_is_deleted[i] = is_begun && s3_call_finish(&calls[i], &ignored);
    for (size_t i = 0; i < count; i++)
        s3_call_end(&calls[i]);
}

bool s3_delete(struct s3 *s3, const struct store_location *object, const struct store_limits *limits,
               struct usher_error *err)
{
    const struct s3_request request = delete_request(s3, object);
    char cause[MESSAGE_BYTES / 4];
    struct s3_call call;
    bool is_deleted = s3_execute(s3, &request, object, limits, &call, err) || s3->is_absent;

    s3_call_end(&call);
    if (is_deleted || s3->status != 403)
        return is_deleted;
    message_quote(&err->message, cause, sizeof cause);
    usher_error_set(err, "the server refused to delete the old backup %s", object->path);
    usher_error_seen(err, "%s", cause);
    return usher_error_next(err,
                            "%s on the bucket %s. If a retention policy protects the object, set a longer "
                            "--snapshot-keep-for (chart: snapshots.keepFor), or use a lifecycle rule instead",
                            s3->access.identity.kind == S3_IDENTITY_GKE ? "grant roles/storage.objectUser"
                                                                        : "allow s3:DeleteObject",
                            object->bucket);
}

/* --- downloads ---------------------------------------------------------------------------------------------------- */
struct download {
    const struct source_sink *to;
    uint64_t bytes; /* delivered so far */
    struct s3_call call;
    char etag[ETAG_BYTES]; /* of the first response */
};

/* The ETag must not change between attempts: a bare database has no checksum that would reveal a mix of two objects. */
static bool begin_response(struct download *download, uint64_t length_bytes, struct usher_error *err)
{
    const char *etag = s3_call_header(&download->call, "ETag");

    if (download->bytes == 0) {
        snprintf(download->etag, sizeof download->etag, "%s", etag);
        return download->to->expect == NULL || download->to->expect(download->to->content.self, length_bytes, err);
    }
    if (strncmp(etag, download->etag, sizeof download->etag - 1) == 0)
        return true;
    usher_error_set(err, "%s was replaced during the download", download->to->name);
    return usher_error_next(err, "try again");
}

static bool take(void *self, const void *piece, size_t bytes, uint64_t length_bytes, struct usher_error *err)
{
    struct download *download = self;

    if (download->call.taken_bytes == 0 && !begin_response(download, length_bytes, err))
        return false;
    download->bytes += bytes;
    return download->to->content.take(download->to->content.self, piece, bytes, err);
}

/* Each attempt resumes where the last one stopped. */
bool s3_read(struct s3 *s3, const struct store_location *from, const struct store_limits *limits,
             const struct source_sink *to, struct usher_error *err)
{
    struct download download = {.to = to};
    struct s3_request request = {
        .method = "GET", .key = from->path, .max_reply_bytes = S3_REPLY_BYTES, .take = take, .self = &download};
    struct s3_retry retry = {0};
    bool is_done, should_retry;

    request.connections = shared_connections(s3);
    do {
        request.resume_offset = download.bytes;
        is_done = run(s3, &request, limits, &download.call, err);
        if (download.call.taken_bytes >= PROGRESS_BYTES)
            retry = (struct s3_retry){0};
        should_retry = !is_done && s3_retry_wait(&retry, s3_failure_of(&download.call), s3->backoff_ms, limits);
        if (!is_done && !should_retry)
            (void)s3_call_explain(&download.call, from, err);
        s3_call_end(&download.call);
    } while (should_retry);
    return is_done;
}

/* --- listings ----------------------------------------------------------------------------------------------------- */
/* A folder is listed page by page. Keys ascend, so an incomplete listing would lack the newest snapshots. */
enum {
    PAGE_BYTES = 4 * 1024 * 1024, /* 1,000 of the longest keys */
    PAGES_MAX = 100 * 1000,       /* 30 years of segments at 10 s */
    TOKEN_BYTES = 4096,
    QUERY_BYTES = 16 * 1024,
    ELEMENT_BYTES = 16 * 1024,
    SORTED_PROOF_KEYS = 16, /* one random order in 2 * 10^13 ascends that long */
};

struct listing {
    struct s3 *s3;
    const struct store_location *folder;
    const struct store_limits *limits;
    const struct folder_visitor *visitor;
    char prefix[STORE_PATH_BYTES + 1]; /* the folder's path with a trailing slash; "" = the bucket */
    char start[STORE_PATH_BYTES];      /* the key after which it begins; "" = none */
    char token[TOKEN_BYTES];           /* of the next page (ListObjectsV2) */
    char marker[STORE_PATH_BYTES];     /* the same, for a server that knows only ListObjects (version 1) */
    char last[STORE_PATH_BYTES];       /* the greatest key or common prefix so far */
    char previous[STORE_PATH_BYTES];   /* the last key of an object */
    unsigned ascending_count;
    bool skips_to_start; /* the server was asked to begin after `start` */
    bool is_complete;
};

/* Storj lists a folder, and applies start-after, in the order of its encrypted names. It does sort the result for a
 * partial name, so such a listing proves nothing. */
static void note_order(struct listing *listing, const char *key)
{
    if (strcmp(key, listing->previous) < 0)
        listing->s3->is_sorted = TRI_NO;
    else if (++listing->ascending_count >= SORTED_PROOF_KEYS && listing->visitor->prefix[0] == '\0' &&
             listing->s3->is_sorted == TRI_UNKNOWN)
        listing->s3->is_sorted = TRI_YES;
    snprintf(listing->previous, sizeof listing->previous, "%s", key);
}

/* Version 1 ignores start-after, but takes `last` as the marker of its next page. */
static void skip_to_start(struct listing *listing)
{
    if (listing->s3->is_sorted != TRI_YES || strcmp(listing->last, listing->start) >= 0)
        return;
    listing->skips_to_start = true;
    listing->token[0] = listing->marker[0] = listing->previous[0] = '\0';
    memcpy(listing->last, listing->start, sizeof listing->last);
}

static bool visit(struct listing *listing, const char *element, bool is_folder, struct usher_error *err)
{
    char key[STORE_PATH_BYTES], value[64], *name = key + strlen(listing->prefix);
    struct folder_item item = {.name = name, .is_folder = is_folder};

    if (!s3_element(element, is_folder ? "Prefix" : "Key", key, sizeof key))
        return usher_error_set(err, "%s lists an object without its key", listing->s3->access.host);
    if (!is_folder)
        note_order(listing, key);
    if (strcmp(key, listing->last) > 0)
        memcpy(listing->last, key, sizeof key);
    if (strcmp(key, listing->start) <= 0 || strncmp(key, listing->prefix, strlen(listing->prefix)) != 0 ||
        strncmp(name, listing->visitor->prefix, strlen(listing->visitor->prefix)) != 0)
        return true;
    if (is_folder)
        name[strcspn(name, "/")] = '\0';
    /* Skip the folder's own placeholder, and nested keys from a server that ignores the delimiter. */
    if (name[0] == '\0' || strchr(name, '/') != NULL)
        return true;
    item.has_size = s3_element(element, "Size", value, sizeof value);
    if (item.has_size)
        item.bytes = strtoull(value, NULL, 10);
    if (s3_element(element, "LastModified", value, sizeof value))
        (void)utc_time_read(value, &item.modified_s);
    return listing->visitor->visit(listing->visitor->self, &item, err);
}

static bool visit_all(struct listing *listing, const char *page, bool are_folders, struct usher_error *err)
{
    char element[ELEMENT_BYTES];

    while (s3_next_element(&page, are_folders ? "CommonPrefixes" : "Contents", element, sizeof element))
        if (!visit(listing, element, are_folders, err))
            return false;
    return true;
}

static bool incomplete(const struct listing *listing, const char *seen, struct usher_error *err)
{
    usher_error_set(err, "%s returned an incomplete listing, so the newest snapshot is unknown",
                    listing->s3->access.host);
    usher_error_seen(err, "%s", seen);
    return usher_error_next(err, "give the full name of the snapshot to use");
}

static bool find_next_page(struct listing *listing, const char *page, struct usher_error *err)
{
    char truncated[16], token[TOKEN_BYTES] = "";
    bool has_flag = s3_element(page, "IsTruncated", truncated, sizeof truncated);

    (void)s3_element(page, "NextContinuationToken", token, sizeof token);
    listing->is_complete = (has_flag && strcasestr(truncated, "false") != NULL) ||
                           (listing->s3->is_sorted == TRI_YES && folder_visitor_has_enough(listing->visitor));
    if (listing->is_complete)
        return true;
    if (!has_flag && token[0] == '\0')
        return incomplete(listing, "the response has no IsTruncated element", err);
    if (token[0] == '\0' && listing->s3->is_sorted == TRI_NO)
        return incomplete(listing, "its keys are not in order, and it has no continuation token", err);
    if (token[0] != '\0' ? strcmp(token, listing->token) == 0 : strcmp(listing->last, listing->marker) == 0)
        return incomplete(
            listing, "IsTruncated is true, but neither a continuation token nor a marker leads to the next page", err);
    memcpy(listing->token, token, sizeof token);
    if (token[0] == '\0')
        memcpy(listing->marker, listing->last, sizeof listing->marker);
    return true;
}

/* Parameters are in the order in which they are signed. */
static void write_query(const struct listing *listing, struct bounded_text *query)
{
    bool uses_marker = listing->token[0] == '\0' && listing->marker[0] != '\0';

    if (listing->token[0] != '\0') {
        (void)bounded_text_add_c(query, "continuation-token=");
        s3_encode(listing->token, "", query);
        (void)bounded_text_add_c(query, "&");
    }
    (void)bounded_text_add_c(query, uses_marker ? "delimiter=%2F&marker=" : "delimiter=%2F&list-type=2");
    s3_encode(uses_marker ? listing->marker : "", "", query);
    (void)bounded_text_add_c(query, "&prefix=");
    s3_encode(listing->prefix, "", query);
    s3_encode(listing->visitor->prefix, "", query);
    if (listing->skips_to_start && listing->token[0] == '\0' && !uses_marker) {
        (void)bounded_text_add_c(query, "&start-after=");
        s3_encode(listing->start, "", query);
    }
}

static bool list_page(struct listing *listing, struct usher_error *err)
{
    struct s3_request request = {
        .method = "GET", .key = "", .result = "</ListBucketResult>", .max_reply_bytes = PAGE_BYTES};
    struct bounded_text query = {.max_bytes = QUERY_BYTES};
    struct s3_call call;
    const char *page;
    bool is_done;

    skip_to_start(listing);
    write_query(listing, &query);
    request.query = bounded_text_c(&query);
    is_done = s3_execute(listing->s3, &request, listing->folder, listing->limits, &call, err);
    page = bounded_text_c(&call.reply);
    is_done = is_done && visit_all(listing, page, false, err) && visit_all(listing, page, true, err) &&
              find_next_page(listing, page, err);
    s3_call_end(&call);
    bounded_text_done(&query);
    return is_done;
}

bool s3_walk(struct s3 *s3, const struct store_location *folder, const struct store_limits *limits,
             const struct folder_visitor *visitor, struct usher_error *err)
{
    struct listing listing = {.s3 = s3, .folder = folder, .limits = limits, .visitor = visitor};

    snprintf(listing.prefix, sizeof listing.prefix, "%s%s", folder->path, folder->path[0] != '\0' ? "/" : "");
    if (visitor->after != NULL)
        text_append(listing.start, sizeof listing.start, "", "%s%s", listing.prefix, visitor->after);
    for (unsigned page = 0; page < PAGES_MAX && !listing.is_complete; page++)
        if (!list_page(&listing, err))
            return false;
    return listing.is_complete || incomplete(&listing, "it has more than 100,000 pages", err);
}
