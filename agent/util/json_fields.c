#include "usher/util/json_fields.h"

#include <string.h>

#include "usher/core/cluster/ids.h"

bool json_read_text(const json_t *object, const char *key, char *out, size_t out_bytes)
{
    const json_t *value = json_object_get(object, key);

    if (value == NULL)
        return true;
    if (!json_is_string(value) || json_string_length(value) >= out_bytes)
        return false;
    memcpy(out, json_string_value(value), json_string_length(value) + 1);
    return true;
}

bool json_read_id(const json_t *object, const char *key, uint64_t *out)
{
    const json_t *value = json_object_get(object, key);

    return value == NULL || (json_is_string(value) && id_from_hex(json_string_value(value), out));
}
