#include "usher/record/origin_json.h"

#include "usher/util/json_fields.h"
#include "usher/util/utc_time.h"

static json_t *id_if_known(struct cluster_id id) { return cluster_id_is_known(id) ? json_hex_id(id.value) : NULL; }

json_t *origin_new(const struct cluster_origin *origin)
{
    char time[UTC_TIME_BYTES];

    if (!cluster_origin_is_known(origin))
        return json_null();
    return json_pack(
        "{so* so* ss*}", "replaces", id_if_known(origin->replaced), "restored_from", id_if_known(origin->source),
        "time", cluster_id_is_known(origin->source) ? utc_time_text(origin->restored_at_s, UTC_RFC3339, time) : NULL);
}

struct cluster_origin origin_read(const json_t *object)
{
    struct cluster_origin origin = {0};
    bool is_valid = json_read_id(object, "replaces", &origin.replaced.value) &&
                    json_read_id(object, "restored_from", &origin.source.value) &&
                    (!cluster_id_is_known(origin.source) ||
                     utc_time_parse_rfc3339(json_text_of(object, "time"), &origin.restored_at_s));

    return is_valid ? origin : (struct cluster_origin){0};
}
