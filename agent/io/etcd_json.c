#include "usher/io/etcd_json.h"

#include "usher/util/json_fields.h"

static json_t *parse_body(const struct plain_response *response)
{
    return json_loadb(bounded_text_c(&response->text), response->text.length_bytes, 0, NULL);
}

static const char *failure_text(const struct plain_response *response, const json_t *parsed)
{
    const char *message = json_get_text(parsed, "message"), *error = json_get_text(parsed, "error");

    if (response->status == 200)
        return "the response is not a JSON object";
    if (message != NULL)
        return message;
    if (error != NULL) /* older gateways have only this field */
        return error;
    return bounded_text_c(&response->text);
}

/* The response's header is not checked, because old versions of etcd answer auth requests without one. */
json_t *etcd_json_exchange(const struct world *world, const char *address, const char *path, const char *body,
                           struct deadline deadline, struct plain_response *out_response)
{
    json_t *parsed;

    *out_response = (struct plain_response){0};
    world->maintenance.raw_request(world->self, address, path, body, deadline, out_response);
    parsed = out_response->status == 200 ? parse_body(out_response) : NULL;
    if (json_is_object(parsed))
        return parsed;
    json_decref(parsed);
    return NULL;
}

json_t *etcd_json_call(const struct world *world, const char *address, const char *path, const char *body,
                       struct deadline deadline, struct usher_error *err)
{
    struct plain_response response;
    json_t *reply = etcd_json_exchange(world, address, path, body, deadline, &response);

    if (reply == NULL) {
        json_t *failure = parse_body(&response);

        usher_error_set(err, "etcd request %s failed: %.200s", path, failure_text(&response, failure));
        json_decref(failure);
    }
    bounded_text_done(&response.text);
    return reply;
}
