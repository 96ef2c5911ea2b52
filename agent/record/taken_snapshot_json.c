#include "usher/record/record_json.h"

#include <string.h>

#include "usher/util/json_fields.h"
#include "usher/util/utc_time.h"

/* Parses RFC 3339 in UTC, the format of the snapshot command's output. */
static bool read_time(const json_t *object, int64_t *out_s)
{
    const char *zone = utc_time_read(json_text_of(object, "time"), out_s);

    return zone != NULL && strcmp(zone, "Z") == 0 && *out_s > 0;
}

bool taken_snapshot_read(const json_t *object, struct taken_snapshot *out)
{
    struct taken_snapshot read = {0};

    if (!read_time(object, &read.at_s) || !json_read_text(object, "place", read.location, sizeof read.location) ||
        read.location[0] == '\0' || !json_read_text(object, "sha256", read.sha256, sizeof read.sha256) ||
        !json_read_count(object, "revision", &read.revision) || !json_read_count(object, "bytes", &read.bytes) ||
        !json_read_id(object, "member", &read.member.value) ||
        !json_read_id(object, "cluster-id", &read.cluster.value) || !json_read_id(object, "server-id", &read.server))
        return false;
    *out = read;
    return true;
}

static bool put_id(json_t *object, const char *key, uint64_t id)
{
    return id == 0 || json_object_set_new(object, key, json_hex_id(id)) == 0;
}

json_t *taken_snapshot_new(const struct taken_snapshot *snapshot)
{
    char text[UTC_TIME_BYTES];
    json_t *object;

    if (utc_time_text(snapshot->at_s, UTC_RFC3339, text)[0] == '\0')
        return NULL;
    object =
        json_pack("{ss ss sI sI ss}", "place", snapshot->location, "time", text, "revision",
                  (json_int_t)snapshot->revision, "bytes", (json_int_t)snapshot->bytes, "sha256", snapshot->sha256);
    if (object != NULL && put_id(object, "member", snapshot->member.value) &&
        put_id(object, "cluster-id", snapshot->cluster.value) && put_id(object, "server-id", snapshot->server))
        return object;
    json_decref(object);
    return NULL;
}
