#include "usher/record/record_json.h"

#include <time.h>

#include "usher/util/json_fields.h"

enum { TIME_BYTES = 32 };

/* Parses RFC 3339 in UTC, the format of the snapshot command's output. */
static bool read_time(const json_t *object, int64_t *out_s)
{
    const char *text = json_string_value(json_object_get(object, "time")), *end;
    struct tm parts = {0};

    end = text != NULL ? strptime(text, "%Y-%m-%dT%H:%M:%SZ", &parts) : NULL;
    if (end == NULL || *end != '\0')
        return false;
    *out_s = timegm(&parts);
    return *out_s > 0;
}

static bool read_count(const json_t *object, const char *key, uint64_t *out)
{
    const json_t *value = json_object_get(object, key);

    if (value == NULL)
        return true;
    if (!json_is_integer(value) || json_integer_value(value) < 0)
        return false;
    *out = (uint64_t)json_integer_value(value);
    return true;
}

bool taken_snapshot_read(const json_t *object, struct taken_snapshot *out)
{
    struct taken_snapshot read = {0};

    if (!read_time(object, &read.at_s) || !json_read_text(object, "place", read.place, sizeof read.place) ||
        read.place[0] == '\0' || !json_read_text(object, "sha256", read.sha256, sizeof read.sha256) ||
        !read_count(object, "revision", &read.revision) || !read_count(object, "bytes", &read.bytes) ||
        !json_read_id(object, "member", &read.member.value) || !json_read_id(object, "cluster-id", &read.cluster.value))
        return false;
    *out = read;
    return true;
}

static bool put_id(json_t *object, const char *key, uint64_t id)
{
    char text[ID_TEXT_BYTES];

    if (id == 0)
        return true;
    id_to_hex(id, text);
    return json_object_set_new(object, key, json_string(text)) == 0;
}

json_t *taken_snapshot_new(const struct taken_snapshot *snapshot)
{
    time_t at = (time_t)snapshot->at_s;
    char text[TIME_BYTES] = "";
    struct tm parts;
    json_t *object;

    if (gmtime_r(&at, &parts) == NULL || strftime(text, sizeof text, "%Y-%m-%dT%H:%M:%SZ", &parts) == 0)
        return NULL;
    object =
        json_pack("{ss ss sI sI ss}", "place", snapshot->place, "time", text, "revision",
                  (json_int_t)snapshot->revision, "bytes", (json_int_t)snapshot->bytes, "sha256", snapshot->sha256);
    if (object != NULL && put_id(object, "member", snapshot->member.value) &&
        put_id(object, "cluster-id", snapshot->cluster.value))
        return object;
    json_decref(object);
    return NULL;
}
