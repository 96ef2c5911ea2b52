/* Parses the Raft status in /debug/vars, which etcd serves without an auth token. */
#include <jansson.h>
#include <string.h>

#include "usher/client/etcd/etcd_wire.h"

/* Skips the other variables: they are large, and their numbers may not fit into a JSON integer. */
static json_t *parse_raft_status(const char *text, size_t bytes)
{
    static const char key[] = "\n\"raft.status\":";
    const char *found = bytes > 0 ? memmem(text, bytes, key, sizeof key - 1) : NULL;

    if (found == NULL)
        return NULL;
    found += sizeof key - 1;
    return json_loadb(found, bytes - (size_t)(found - text), JSON_DISABLE_EOF_CHECK, NULL);
}

static bool read_index(const json_t *object, const char *key, uint64_t *out)
{
    const json_t *value = json_object_get(object, key);

    if (!json_is_integer(value) || json_integer_value(value) < 0)
        return false;
    *out = (uint64_t)json_integer_value(value);
    return true;
}

struct replication etcd_wire_read_replication(const char *text, size_t bytes, struct member_id target)
{
    json_t *status = parse_raft_status(text, bytes);
    struct replication replication = {0};
    char hex[ID_TEXT_BYTES];

    id_to_hex(target.value, hex);
    if (!read_index(status, "commit", &replication.commit_index))
        replication.state = REPLICATION_NOT_SERVED;
    else if (read_index(json_object_get(json_object_get(status, "progress"), hex), "match", &replication.match_index))
        replication.state = REPLICATION_REPORTED;
    json_decref(status);
    return replication;
}
