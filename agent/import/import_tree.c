/* Reads the v2 keys. Each pass reads the whole tree instead of using a v2 watch, because a watch does not report TTL
 * refreshes, and has only the last 1000 changes for a client that reconnects late. */
#include <stdlib.h>
#include <string.h>

#include "import_parts.h"
#include "v2_stream.h"

enum { INDEX_MS = 10 * 1000, TREE_MS = 5 * 60 * 1000 };

/* --- Requests --- */
/* A v2 error: {"errorCode":300,"message":"Raft Internal Error","cause":"etcdserver: request timed out","index":7}. */
static bool read_failed(const struct plain_response *response, const json_t *reply, struct usher_error *err)
{
    const char *message = json_string_value(json_object_get(reply, "message")),
               *cause = json_string_value(json_object_get(reply, "cause"));

    if (response->status == 404 && message == NULL) /* the path is not served at all */
        return import_refuse(REASON_IMPORT_V2_OFF, &(struct import_key_list){0}, err);
    if (response->status == 401 || response->status == 403) {
        usher_error_set(err, "the v2 API denies read access to its keys: %.100s", message != NULL ? message : "");
        usher_error_next(err,
                         "grant the v2 role guest read access to /*, or run `etcdctl auth disable` with the v2 API");
        return usher_error_exit(err, USHER_EXIT_REFUSED);
    }
    return usher_error_set(err, "cannot read the keys from the v2 API: %.100s %.100s",
                           message != NULL ? message : bounded_text_c(&response->text), cause != NULL ? cause : "");
}

/* Requests a key that does not exist: the "Key not found" error also contains the index. */
bool import_read_index(const struct import *import, uint64_t *out_index, struct usher_error *err)
{
    const struct world *world = import->admin->world;
    struct plain_response response = {0};
    json_t *reply;
    bool is_read;

    world->maintenance.raw_request(world->self, import->address, "/v2/keys/_etcd-usher-asks-for-the-index?quorum=true",
                                   NULL, deadline_earlier(import->admin->deadline, deadline_in_ms(INDEX_MS)),
                                   &response);
    reply =
        response.status == 0 ? NULL : json_loadb(bounded_text_c(&response.text), response.text.length_bytes, 0, NULL);
    is_read = json_integer_value(json_object_get(reply, "errorCode")) == 100 &&
              json_is_integer(json_object_get(reply, "index"));
    if (is_read)
        *out_index = (uint64_t)json_integer_value(json_object_get(reply, "index"));
    else
        (void)read_failed(&response, reply, err);
    json_decref(reply);
    bounded_text_done(&response.text);
    return is_read;
}

/* --- Converting nodes to keys --- */
/* The response is one consistent copy of the store, and is processed node by node while it arrives. */
struct tree_reader {
    struct import *import;
    struct usher_error *err;
    struct v2_stream *stream;
    bool has_transformer;
    struct import_nodes list; /* for the transformer */
    struct import_key_list not_utf8;
    size_t depth;
    struct {
        struct import_node node;
        size_t index;                       /* in `list` */
    } directories[V2_STREAM_DEPTH_MAX + 1]; /* the open ones; [0] is zeroed, above the root */
};

/* A key expires with its directory, so the earliest expiry applies. */
static struct import_node describe(const json_t *json, const struct import_node *above)
{
    struct import_node node = {.modified = (uint64_t)json_integer_value(json_object_get(json, "modifiedIndex")),
                               .ttl_s = above->ttl_s,
                               .expiry_digest = above->expiry_digest};
    const json_t *expiration = json_object_get(json, "expiration");
    int64_t own_s = json_integer_value(json_object_get(json, "ttl"));

    if (expiration == NULL)
        return node;
    if (node.ttl_s == 0 || own_s < node.ttl_s)
        node.ttl_s = own_s > 0 ? own_s : -1; /* already expired; etcd deletes it within half a second */
    node.expiry_digest =
        import_digest(node.expiry_digest, json_string_value(expiration), json_string_length(expiration));
    return node;
}

static bool has_lost_bytes(const char *text, size_t bytes)
{
    return text != NULL && memmem(text, bytes, V2_STREAM_LOST_BYTE, strlen(V2_STREAM_LOST_BYTE)) != NULL;
}

static struct import_pair pair_of(const json_t *json)
{
    const json_t *key = json_object_get(json, "key"), *value = json_object_get(json, "value");
    struct import_pair pair = {
        .name = {"/", 1}, .value = json_string_value(value), .value_bytes = json_string_length(value)};

    if (json_is_string(key))
        pair.name = (struct import_name){(char *)json_string_value(key), json_string_length(key)};
    return pair;
}

static bool enter(void *self, const json_t *json)
{
    struct tree_reader *reader = self;
    size_t depth = ++reader->depth;

    reader->directories[depth].node = describe(json, &reader->directories[depth - 1].node);
    return !reader->has_transformer ||
           import_nodes_reserve(reader->import, &reader->list, &reader->directories[depth].index, reader->err);
}

static bool add_node(struct tree_reader *reader, const json_t *json, const struct import_node *node, bool was_entered)
{
    struct import *import = reader->import;
    const struct import_pair pair = pair_of(json);
    size_t index = was_entered ? reader->directories[reader->depth + 1].index : 0;

    if (node->ttl_s < 0 || !import_is_below(&pair.name, import->admin->settings->prefix))
        return true;
    if (has_lost_bytes(pair.name.text, pair.name.bytes) || has_lost_bytes(pair.value, pair.value_bytes))
        import_key_list_add(&reader->not_utf8, &pair.name);
    if (pair.value != NULL && node->modified > import->tree.last_write_index)
        import->tree.last_write_index = node->modified;
    if (!reader->has_transformer) /* as in `etcdctl migrate`, a directory is not a key */
        return pair.value == NULL || import_add_key(import, &pair, node, reader->err);
    return (was_entered || import_nodes_reserve(import, &reader->list, &index, reader->err)) &&
           import_nodes_set(import, &reader->list, index, node, json, reader->err);
}

static bool visit(void *self, const json_t *json, bool was_entered)
{
    struct tree_reader *reader = self;
    const struct import_node *entered = was_entered ? &reader->directories[reader->depth--].node : NULL;
    const struct import_node node = describe(json, &reader->directories[reader->depth].node);

    /* With a TTL that arrives late, the directory's keys would not expire. */
    if (entered != NULL && (entered->ttl_s != node.ttl_s || entered->expiry_digest != node.expiry_digest)) {
        usher_error_set(reader->err, "the v2 API sent the TTL of %.200s after its keys", pair_of(json).name.text);
        return usher_error_next(reader->err, "connect to etcd without a proxy");
    }
    return add_node(reader, json, &node, was_entered);
}

static bool take_piece(void *self, const char *piece, size_t bytes) { return v2_stream_add(self, piece, bytes); }

static int compare_keys(const void *a, const void *b)
{
    return import_name_compare(&((const struct import_key *)a)->name, &((const struct import_key *)b)->name);
}

static bool check_names(const struct import_tree *tree, struct usher_error *err)
{
    const char *duplicate = NULL;

    for (size_t i = 1; i < tree->count; i++)
        if (import_name_compare(&tree->keys[i - 1].name, &tree->keys[i].name) == 0)
            duplicate = tree->keys[i].name.text;
    if (tree->count > 0 && tree->keys[0].name.bytes == 0)
        usher_error_set(err, "a v2 key maps to an empty v3 key");
    else if (duplicate != NULL)
        usher_error_set(err, "two v2 keys map to the same v3 key: %.200s", duplicate);
    else
        return true;
    return usher_error_exit(err, USHER_EXIT_REFUSED);
}

static bool finish_keys(struct tree_reader *reader, struct usher_error *err)
{
    struct import_tree *tree = &reader->import->tree;

    if (reader->not_utf8.count > 0)
        return import_refuse(REASON_IMPORT_NO_TEXT, &reader->not_utf8, err);
    if (reader->has_transformer && !import_transform(reader->import, &reader->list, err))
        return false;
    if (tree->count > 0)
        qsort(tree->keys, tree->count, sizeof *tree->keys, compare_keys);
    return check_names(tree, err);
}

static bool check_response(const struct tree_reader *reader, const struct plain_response *response,
                           struct usher_error *err)
{
    enum v2_stream_state state = v2_stream_state(reader->stream);
    json_t *reply;

    if (state == V2_STREAM_STOPPED)
        return false;
    if (state == V2_STREAM_TOO_LARGE) {
        usher_error_set(err, "a value in the v2 API is too large for the available memory");
        usher_error_seen(err, "its JSON exceeds %zu kB",
                         import_largest_node_bytes(reader->import->memory_limit_bytes) / 1000);
        usher_error_next(err, "raise the container's memory limit, or run the command on another machine");
        return usher_error_exit(err, USHER_EXIT_REFUSED);
    }
    if (state == V2_STREAM_MALFORMED || response->status == 200)
        return state == V2_STREAM_COMPLETE ||
               usher_error_set(err, "the response of the v2 API is malformed, or nested too deeply");
    reply = response->status != 0 ? json_loadb(bounded_text_c(&response->text), response->text.length_bytes, 0, NULL)
                                  : NULL;
    (void)read_failed(response, reply, err);
    json_decref(reply);
    return false;
}

/* Normally a local read, which delays no other member: this one has applied everything up to the preceding quorum read.
 * With --writers-moved it is a quorum read, which briefly stalls all members, because a proxy may route each request to
 * a different member. */
static bool read_keys(struct tree_reader *reader, struct usher_error *err)
{
    static const char path[] = "/v2/keys/?recursive=true&sorted=true",
                      quorum_path[] = "/v2/keys/?recursive=true&sorted=true&quorum=true";
    struct import *import = reader->import;
    const struct world *world = import->admin->world;
    struct plain_response response = {.take_piece = take_piece, .self = reader->stream};
    bool is_read;

    import->tree.read_at_ms = world_now_ms(world);
    world->maintenance.raw_request(world->self, import->address,
                                   import->admin->settings->writers_moved ? quorum_path : path, NULL,
                                   deadline_earlier(import->admin->deadline, deadline_in_ms(TREE_MS)), &response);
    is_read = check_response(reader, &response, err);
    bounded_text_done(&response.text);
    return is_read && finish_keys(reader, err);
}

bool import_read_tree(struct import *import, bool omits_unchanged, struct usher_error *err)
{
    struct tree_reader *reader = calloc(1, sizeof *reader);
    bool is_read;

    import_tree_done(&import->tree);
    import->tree.omits_unchanged = omits_unchanged;
    if (reader == NULL)
        return usher_error_set(err, "out of memory");
    reader->import = import;
    reader->err = err;
    reader->has_transformer = import->admin->settings->transformer[0] != '\0';
    reader->stream = v2_stream_new(&(struct v2_visitor){enter, visit, reader},
                                   import_largest_node_bytes(import->memory_limit_bytes));
    is_read = (reader->stream != NULL || usher_error_set(err, "out of memory")) &&
              import_read_index(import, &import->tree.index, err) && read_keys(reader, err);
    v2_stream_free(reader->stream);
    import_nodes_done(&reader->list);
    free(reader);
    return is_read;
}

void import_tree_done(struct import_tree *tree)
{
    free(tree->keys);
    import_arena_done(&tree->names);
    import_spool_done(&tree->values);
    *tree = (struct import_tree){0};
}
