#include "usher/backup/store/location.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <time.h>

#include "usher/util/utc_time.h"

#define FORMS "s3://BUCKET/PREFIX or file:DIR; append /NAME.db for a single snapshot"

static bool starts_with(const char *text, const char *prefix) { return strncasecmp(text, prefix, strlen(prefix)) == 0; }

/* A URL such as "https://s3.eu-central-1.amazonaws.com/x" is a mistyped location, whereas "backup/x" is a file name. */
bool store_location_is_intended(const char *text)
{
    text += strspn(text, " \t\r\n\"'");
    return starts_with(text, "s3:") || starts_with(text, "file:") || starts_with(text, "http://") ||
           starts_with(text, "https://");
}

static bool refuse(const char *text, const char *cause, struct usher_error *err)
{
    usher_error_set(err, "\"%.200s\" is not a valid backup location", text);
    usher_error_seen(err, "%s", cause);
    usher_error_next(err, "use %s", FORMS);
    return usher_error_exit(err, USHER_EXIT_USAGE);
}

/* Returns why libcurl, a server or a file system would misinterpret the path, or NULL if it is safe. */
static const char *path_problem(const char *path)
{
    size_t length;

    for (const char *at = path; *at != '\0'; at++)
        if ((unsigned char)*at < ' ' || *at == '\x7f')
            return "it contains a control character, such as a line break";
    if (strstr(path, "//") != NULL)
        return "it contains two consecutive slashes";
    for (const char *at = path; *at != '\0'; at += length + (at[length] == '/' ? 1 : 0)) {
        length = strcspn(at, "/");
        if ((length == 1 && at[0] == '.') || (length == 2 && at[0] == '.' && at[1] == '.'))
            return "\".\" and \"..\" are not allowed in the path";
    }
    return NULL;
}

static const char *const suffixes[] = {
    [SNAPSHOT_PLAIN] = ".db", [SNAPSHOT_GZIP] = ".db.gz", [SNAPSHOT_AGE] = ".db.gz.age"};

static bool has_suffix(const char *path, enum snapshot_encoding encoding)
{
    size_t length = strlen(path), suffix_length = strlen(suffixes[encoding]);
    return length > suffix_length && strcmp(path + length - suffix_length, suffixes[encoding]) == 0;
}

enum snapshot_encoding snapshot_encoding_of(const char *path)
{
    return has_suffix(path, SNAPSHOT_AGE)    ? SNAPSHOT_AGE
           : has_suffix(path, SNAPSHOT_GZIP) ? SNAPSHOT_GZIP
                                             : SNAPSHOT_PLAIN;
}

static bool names_single_snapshot(const char *path) { return has_suffix(path, snapshot_encoding_of(path)); }

/* Validates `path`, and stores it without a trailing slash. */
static bool set_path(const char *text, const char *path, struct store_location *out, struct usher_error *err)
{
    size_t length = strlen(path);
    const char *problem;

    if (length >= sizeof out->path)
        return refuse(text, "it is too long", err);
    problem = path_problem(path);
    if (problem != NULL)
        return refuse(text, problem, err);
    memcpy(out->path, path, length + 1);
    if (length > 1 && path[length - 1] == '/') {
        out->path[length - 1] = '\0';
        if (names_single_snapshot(out->path))
            return refuse(text, "a name that ends in .db is a single snapshot, and must not have a trailing slash",
                          err);
        if (path[length - 2] == ' ')
            return refuse(text, "it has a space before the trailing slash", err);
    }
    out->is_single = names_single_snapshot(out->path);
    return true;
}

static bool parse_s3(const char *text, struct store_location *out, struct usher_error *err)
{
    static const char letters[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_";
    const char *bucket = text + strlen("s3://"), *path;
    size_t length;

    if (!starts_with(text, "s3://"))
        return refuse(text, "\"s3:\" must be followed by two slashes", err);
    length = strcspn(bucket, "/");
    path = bucket + length + (bucket[length] == '/' ? 1 : 0);
    if (length == 0)
        return refuse(text, "the bucket name is missing", err);
    if (strspn(bucket, letters) < length || length >= sizeof out->bucket || bucket[0] == '.')
        return refuse(text,
                      "a bucket name consists of letters, digits, dots and hyphens; the server's address belongs in "
                      "--s3-endpoint (chart: snapshots.s3.endpoint)",
                      err);
    memcpy(out->bucket, bucket, length);
    out->kind = STORE_S3;
    return path[0] == '/' ? refuse(text, "the bucket name is followed by two slashes", err)
                          : set_path(text, path, out, err);
}

static bool parse_file(const char *text, struct store_location *out, struct usher_error *err)
{
    const char *path = text + strlen("file:");

    if (strncmp(path, "///", 3) == 0) /* the URL form, file:///DIR */
        path += 2;
    if (path[0] != '/' || path[1] == '/')
        return refuse(text, "\"file:\" must be followed by an absolute path that starts with a single slash", err);
    out->kind = STORE_FILE;
    return set_path(text, path, out, err);
}

bool store_location_parse(const char *text, struct store_location *out, struct usher_error *err)
{
    struct store_location location = {0};
    size_t length = strlen(text);

    if (length == 0)
        return refuse(text, "it is empty", err);
    if (strchr(" \t\r\n", text[0]) != NULL || strchr(" \t\r\n", text[length - 1]) != NULL)
        return refuse(text, "it starts or ends with a space or a line break", err);
    if (text[0] == '"' || text[0] == '\'')
        return refuse(text, "it includes literal quotes", err);
    if (starts_with(text, "http"))
        return refuse(text,
                      "this is a server's address, which belongs in --s3-endpoint (chart: snapshots.s3.endpoint) and "
                      "is not needed for AWS",
                      err);
    if (!starts_with(text, "s3:") && !starts_with(text, "file:"))
        return refuse(text, "it begins with neither \"s3://\" nor \"file:\"", err);
    if (!(starts_with(text, "s3:") ? parse_s3(text, &location, err) : parse_file(text, &location, err)))
        return false;
    *out = location;
    return true;
}

void store_location_format(const struct store_location *location, char out_text[STORE_TEXT_BYTES])
{
    if (location->kind == STORE_S3)
        snprintf(out_text, STORE_TEXT_BYTES, "s3://%s%s%s", location->bucket, location->path[0] != '\0' ? "/" : "",
                 location->path);
    else
        snprintf(out_text, STORE_TEXT_BYTES, "file:%s", location->path);
}

/* --- snapshot names ----------------------------------------------------------------------------------------------- */
static const char shape[] = "etcd-DDDDDDDDTDDDDDDZ-";

void snapshot_name_write(const struct snapshot_name *name, char out_text[SNAPSHOT_NAME_BYTES])
{
    snprintf(out_text, SNAPSHOT_NAME_BYTES, "etcd-%08" PRIu64 "T%06" PRIu64 "Z-%" PRIu64 "-%016" PRIx64 "%s",
             name->time / 1000000, name->time % 1000000, name->revision, name->cluster.value, suffixes[name->encoding]);
}

/* The parsed name is formatted again and must match exactly, so that another tool's similar name is not accepted. */
bool snapshot_name_read(const char *text, struct snapshot_name *out)
{
    struct snapshot_name name = {.encoding = snapshot_encoding_of(text)};
    char again[SNAPSHOT_NAME_BYTES], *end = NULL;

    for (size_t i = 0; shape[i] != '\0'; i++) {
        bool is_digit = text[i] >= '0' && text[i] <= '9';
        if (shape[i] == 'D' ? !is_digit : text[i] != shape[i])
            return false;
        if (is_digit)
            name.time = name.time * 10 + (uint64_t)(text[i] - '0');
    }
    name.revision = strtoull(text + sizeof shape - 1, &end, 10);
    name.cluster.value = *end == '-' ? strtoull(end + 1, NULL, 16) : 0;
    snapshot_name_write(&name, again);
    if (strcmp(again, text) != 0 || !cluster_id_is_known(name.cluster))
        return false;
    *out = name;
    return true;
}

uint64_t snapshot_time_now(void) { return snapshot_time_from_unix(time(NULL)); }

int64_t snapshot_time_to_unix(uint64_t digits)
{
    int64_t time_s = backup_time_s(digits);

    return time_s > 0 ? time_s : 0;
}

uint64_t snapshot_time_from_unix(int64_t time_s)
{
    char digits[UTC_TIME_BYTES];

    if (time_s <= 0 || strlen(utc_time_text(time_s, UTC_DIGITS, digits)) != sizeof "YYYYMMDDhhmmss" - 1)
        return 0;
    return strtoull(digits, NULL, 10);
}
