#include "usher/record/record_json.h"

#include <string.h>

#include "usher/util/json_fields.h"

static const char *const states[] = {
    [REQUEST_NONE] = "none",         [REQUEST_PENDING] = "pending",     [REQUEST_STARTED] = "started",
    [REQUEST_VERIFIED] = "verified", [REQUEST_WITHDRAWN] = "withdrawn",
};

static bool read_state(const json_t *object, enum restore_request_state *out)
{
    const char *name = json_get_text(object, "state");

    for (size_t i = 0; name != NULL && i < sizeof states / sizeof states[0]; i++)
        if (strcmp(name, states[i]) == 0) {
            *out = (enum restore_request_state)i;
            return true;
        }
    return false;
}

static bool read_members(json_t *members, struct restore_request *out)
{
    const char *slot;
    json_t *value;

    json_object_foreach(members, slot, value)
    {
        struct restore_member *member = restore_request_add(out, slot);
        if (member == NULL || !json_is_object(value) || !json_read_count(value, "revision", &member->revision))
            return false;
        member->is_lost = json_is_true(json_object_get(value, "lost"));
        member->has_stopped = json_is_true(json_object_get(value, "stopped"));
    }
    return members == NULL || json_is_object(members);
}

static bool read_old_endpoints(const json_t *urls, struct restore_request *out)
{
    const json_t *value;
    size_t i;

    json_array_foreach(urls, i, value)
    {
        if (i >= REMEMBERED_MAX || !json_is_string(value) || json_string_length(value) >= URL_BYTES)
            return false;
        memcpy(out->old_endpoints[out->old_endpoint_count++], json_string_value(value), json_string_length(value) + 1);
    }
    return urls == NULL || json_is_array(urls);
}

bool restore_request_read(const json_t *object, struct restore_request *out)
{
    memset(out, 0, sizeof *out);
    out->at_s = json_integer_value(json_object_get(object, "time"));
    out->accepts_newer_data = json_is_true(json_object_get(object, "accepts-newer-data"));
    /* The ID becomes part of a file name. */
    return read_state(object, &out->state) && json_read_text(object, "id", out->id, sizeof out->id) &&
           out->id[strspn(out->id, "0123456789abcdef")] == '\0' &&
           json_read_text(object, "slot", out->slot, sizeof out->slot) &&
           json_read_id(object, "replaces", &out->replaces.value) &&
           json_read_text(object, "location", out->location, sizeof out->location) &&
           json_read_text(object, "sha256", out->sha256, sizeof out->sha256) &&
           json_read_text(object, "why", out->why, sizeof out->why) &&
           json_read_count(object, "revision", &out->revision) &&
           json_read_count(object, "min-revision", &out->min_revision) &&
           read_members(json_object_get(object, "members"), out) &&
           read_old_endpoints(json_object_get(object, "old-endpoints"), out);
}

static bool put_lists(json_t *object, const struct restore_request *request)
{
    json_t *members = json_object_get(object, "members"), *urls = json_object_get(object, "old-endpoints");
    bool is_put = true;

    for (size_t i = 0; i < request->member_count; i++) {
        const struct restore_member *member = &request->members[i];
        json_t *value = json_pack("{s:b, s:b, s:I}", "lost", (int)member->is_lost, "stopped", (int)member->has_stopped,
                                  "revision", (json_int_t)member->revision);
        is_put &= json_object_set_new(members, member->slot, value) == 0;
    }
    for (size_t i = 0; i < request->old_endpoint_count; i++)
        is_put &= json_array_append_new(urls, json_string(request->old_endpoints[i])) == 0;
    return is_put;
}

json_t *restore_request_new(const struct restore_request *request)
{
    json_t *object = json_pack("{s:s, s:s, s:I, s:s, s:o, s:s, s:s, s:I, s:I, s:b, s:s, s:{}, s:[]}", "state",
                               states[request->state], "id", request->id, "time", (json_int_t)request->at_s, "slot",
                               request->slot, "replaces", json_hex_id(request->replaces.value), "location",
                               request->location, "sha256", request->sha256, "revision", (json_int_t)request->revision,
                               "min-revision", (json_int_t)request->min_revision, "accepts-newer-data",
                               (int)request->accepts_newer_data, "why", request->why, "members", "old-endpoints");

    if (!cluster_id_is_known(request->replaces)) /* only min-revision is recorded, and "0" is not a valid ID */
        (void)json_object_del(object, "replaces");
    if (object != NULL && put_lists(object, request))
        return object;
    json_decref(object);
    return NULL;
}
