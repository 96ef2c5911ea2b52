/* Lists a bucket's folder page by page. Keys ascend, so an incomplete listing would lack the newest snapshots. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "s3.h"
#include "s3_xml.h"

enum {
    PAGE_BYTES = 4 * 1024 * 1024, /* 1,000 of the longest keys */
    PAGES_MAX = 10 * 1000,
    TOKEN_BYTES = 4096,
    QUERY_BYTES = 16 * 1024,
    ELEMENT_BYTES = 16 * 1024,
};

struct listing {
    struct s3 *s3;
    const struct store_location *folder;
    const struct store_limits *limits;
    const struct folder_visitor *visitor;
    char prefix[STORE_PATH_BYTES + 1]; /* the folder's path with a trailing slash; "" = the bucket */
    char token[TOKEN_BYTES];           /* of the next page (ListObjectsV2) */
    char marker[STORE_PATH_BYTES];     /* the same, for a server that knows only ListObjects (version 1) */
    char last[STORE_PATH_BYTES];       /* the greatest key or common prefix so far */
    bool is_complete;
};

static int64_t read_time(const char *text)
{
    struct tm utc = {0};

    return strptime(text, "%Y-%m-%dT%H:%M:%S", &utc) != NULL ? timegm(&utc) : 0;
}

static bool visit(struct listing *listing, const char *element, bool is_folder, struct usher_error *err)
{
    char key[STORE_PATH_BYTES], value[64], *name = key + strlen(listing->prefix);
    struct folder_item item = {.name = name, .is_folder = is_folder};

    if (!s3_element(element, is_folder ? "Prefix" : "Key", key, sizeof key))
        return usher_error_set(err, "%s lists an object without its key", listing->s3->access.host);
    if (strcmp(key, listing->last) > 0)
        memcpy(listing->last, key, sizeof key);
    if (strncmp(key, listing->prefix, strlen(listing->prefix)) != 0 ||
        strncmp(name, listing->visitor->prefix, strlen(listing->visitor->prefix)) != 0)
        return true;
    if (is_folder)
        name[strcspn(name, "/")] = '\0';
    /* Skip the folder's own placeholder, and nested keys from a server that ignores the delimiter. */
    if (name[0] == '\0' || strchr(name, '/') != NULL)
        return true;
    if (s3_element(element, "Size", value, sizeof value))
        item.bytes = strtoull(value, NULL, 10);
    if (s3_element(element, "LastModified", value, sizeof value))
        item.modified_s = read_time(value);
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
    listing->is_complete = has_flag && strcasestr(truncated, "false") != NULL;
    if (listing->is_complete)
        return true;
    if (!has_flag && token[0] == '\0')
        return incomplete(listing, "the response has no IsTruncated element", err);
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
}

static bool list_page(struct listing *listing, struct usher_error *err)
{
    struct s3_request request = {
        .method = "GET", .key = "", .result = "</ListBucketResult>", .max_reply_bytes = PAGE_BYTES};
    struct bounded_text query = {.max_bytes = QUERY_BYTES};
    struct s3_call call;
    const char *page;
    bool is_done;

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
    for (unsigned page = 0; page < PAGES_MAX && !listing.is_complete; page++)
        if (!list_page(&listing, err))
            return false;
    return listing.is_complete || incomplete(&listing, "it has more than 10,000 pages", err);
}
