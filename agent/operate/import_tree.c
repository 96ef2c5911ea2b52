/* What the v2 API has. It is read whole each time, and never by its watch: that keeps silent about a TTL that is refreshed, and has forgotten all but the last 1000
 * changes when somebody comes back late. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "import_parts.h"
#include "usher/host/text_parts.h"

enum { INDEX_MS = 10 * 1000, TREE_MS = 5 * 60 * 1000 };

/* --- reading ------------------------------------------------------------------------------------------------------------------------------- */
/* Its own words: {"errorCode":300,"message":"Raft Internal Error","cause":"etcdserver: request timed out","index":7}. */
static bool not_read(const struct plain_answer *answer, const json_t *reply, struct usher_error *err)
{
    const char *message = json_string_value(json_object_get(reply, "message")), *cause = json_string_value(json_object_get(reply, "cause"));

    if (answer->status == 404 && message == NULL) /* a path that nobody serves */
        return import_refuse(REASON_IMPORT_V2_OFF, NULL, 0, err);
    if (answer->status == 401 || answer->status == 403) {
        usher_error_set(
            err, "the v2 API does not let us read its keys: %.100s" TEXT_NEXT "`etcdctl auth disable` there, or let its role guest read /*",
            message != NULL ? message : "");
        err->exit = USHER_EXIT_REFUSED;
        return false;
    }
    return usher_error_set(err, "the v2 API did not tell its keys: %.100s %.100s",
                           message != NULL ? message : bounded_text_c(&answer->text), cause != NULL ? cause : "");
}

/* A key that is not there: "Key not found" comes with the index, too. */
bool import_read_index(const struct import *import, uint64_t *out_index, struct usher_error *err)
{
    const struct world *world = import->order->world;
    struct plain_answer answer = {0};
    json_t *reply;
    bool is_read;

    world->ask(world->self, import->address, "/v2/keys/_etcd-usher-asks-for-the-index?quorum=true", NULL,
               deadline_earlier(import->order->ends_by, deadline_in_ms(INDEX_MS)), &answer);
    reply = answer.status == 0 ? NULL : json_loadb(bounded_text_c(&answer.text), answer.text.length_bytes, 0, NULL);
    is_read = json_integer_value(json_object_get(reply, "errorCode")) == 100 && json_is_integer(json_object_get(reply, "index"));
    if (is_read)
        *out_index = (uint64_t)json_integer_value(json_object_get(reply, "index"));
    else
        (void)not_read(&answer, reply, err);
    json_decref(reply);
    bounded_text_done(&answer.text);
    return is_read;
}

/* For a byte that is no UTF-8 etcd writes the escape \ufffd, and for that letter itself its three bytes. \uffff is no letter, and tells them apart behind the JSON reader. */
static void mark_lost_bytes(char *text)
{
    while ((text = strchr(text, '\\')) != NULL) {
        if (strncmp(text, "\\ufffd", 6) == 0)
            memcpy(text, "\\uffff", 6);
        text += text[1] != '\0' ? 2 : 1;
    }
}

static bool has_lost_bytes(const char *text, size_t bytes) { return memmem(text, bytes, "\xef\xbf\xbf", 3) != NULL; }

/* --- from nodes to keys -------------------------------------------------------------------------------------------------------------------- */
struct node_list {
    struct import_node *nodes;
    size_t count, capacity;
};

/* A directory that we are in. */
struct level {
    const json_t *children;
    size_t next;
    struct import_node node;
};

/* A key goes with its directory: the first end counts. */
static struct import_node describe(const json_t *json, const struct import_node *above)
{
    struct import_node node = {json, (uint64_t)json_integer_value(json_object_get(json, "modifiedIndex")), above->ttl_s, above->end};
    const json_t *expiration = json_object_get(json, "expiration");
    int64_t own_s = json_integer_value(json_object_get(json, "ttl"));

    if (expiration == NULL)
        return node;
    if (node.ttl_s == 0 || own_s < node.ttl_s)
        node.ttl_s = own_s > 0 ? own_s : -1; /* it has ended, and goes with the next half second */
    node.end = import_digest(node.end, json_string_value(expiration), json_string_length(expiration));
    return node;
}

static bool add_node(struct node_list *list, const struct import_node *node)
{
    struct import_node *grown = import_grow(list->nodes, list->count, &list->capacity, sizeof *list->nodes);

    if (grown == NULL)
        return false;
    list->nodes = grown;
    list->nodes[list->count++] = *node;
    return true;
}

/* A directory before what is in it, as `etcdctl migrate` tells them. False: no memory. */
static bool add_nodes(struct node_list *list, const json_t *root)
{
    struct level *levels = NULL, *grown;
    const struct import_node nothing = {0};
    size_t depth = 0, capacity = 0;
    const json_t *json = root;
    bool is_added = true;

    while (json != NULL && is_added) {
        struct import_node node = describe(json, depth > 0 ? &levels[depth - 1].node : &nothing);
        is_added = node.ttl_s < 0 || add_node(list, &node);
        grown = import_grow(levels, depth, &capacity, sizeof *levels);
        is_added = is_added && grown != NULL;
        if (grown != NULL) {
            levels = grown;
            levels[depth++] = (struct level){node.ttl_s < 0 ? NULL : json_object_get(json, "nodes"), 0, node};
        }
        while (depth > 0 && levels[depth - 1].next >= json_array_size(levels[depth - 1].children))
            depth--;
        json = depth > 0 ? json_array_get(levels[depth - 1].children, levels[depth - 1].next++) : NULL;
    }
    free(levels);
    return is_added;
}

static struct import_name name_of(const json_t *json)
{
    const json_t *key = json_object_get(json, "key");
    return json_is_string(key) ? (struct import_name){(char *)json_string_value(key), json_string_length(key)}
                               : (struct import_name){"/", 1};
}

/* Only those below --prefix. */
static bool choose(const struct settings *settings, struct node_list *list, struct usher_error *err)
{
    size_t kept = 0, lost = 0;
    struct import_name names[IMPORT_NAMES_SHOWN];

    for (size_t i = 0; i < list->count; i++) {
        const json_t *json = list->nodes[i].json, *value = json_object_get(json, "value");
        struct import_name name = name_of(json);
        if (!import_is_below(&name, settings->prefix))
            continue;
        list->nodes[kept++] = list->nodes[i];
        if (!has_lost_bytes(name.text, name.bytes) &&
            (!json_is_string(value) || !has_lost_bytes(json_string_value(value), json_string_length(value))))
            continue;
        if (lost < IMPORT_NAMES_SHOWN)
            names[lost] = name;
        lost++;
    }
    list->count = kept;
    return lost == 0 || import_refuse(REASON_IMPORT_NO_TEXT, names, lost, err);
}

/* As `etcdctl migrate` does it by itself: directories are no keys. */
static bool add_keys(const struct settings *settings, const struct node_list *list, struct import_tree *tree)
{
    bool is_added = true;

    for (size_t i = 0; i < list->count && is_added; i++) {
        const json_t *value = json_object_get(list->nodes[i].json, "value");
        struct import_key key = {
            .name = name_of(list->nodes[i].json), .value = json_string_value(value), .value_bytes = json_string_length(value)};
        is_added = !json_is_string(value) || import_add_key(settings, tree, &key, &list->nodes[i]);
    }
    return is_added;
}

static int compare_keys(const void *a, const void *b)
{
    return import_name_compare(&((const struct import_key *)a)->name, &((const struct import_key *)b)->name);
}

static bool check_names(const struct import_tree *tree, struct usher_error *err)
{
    bool is_nameless = tree->count > 0 && tree->keys[0].name.bytes == 0;

    for (size_t i = 1; i < tree->count; i++)
        if (import_name_compare(&tree->keys[i - 1].name, &tree->keys[i].name) == 0)
            usher_error_set(err, "two keys would get the same name in v3: %.200s", tree->keys[i].name.text);
    if (is_nameless)
        usher_error_set(err, "a key would have no name in v3");
    if (err->text[0] == '\0')
        return true;
    err->exit = USHER_EXIT_REFUSED;
    return false;
}

static bool make_keys(const struct import *import, struct import_tree *tree, struct usher_error *err)
{
    const struct settings *settings = import->order->settings;
    struct node_list list = {0};
    bool is_made = add_nodes(&list, json_object_get(tree->json, "node")) || usher_error_set(err, "out of memory");

    err->text[0] = '\0';
    is_made = is_made && choose(settings, &list, err) &&
              (settings->transformer[0] != '\0' ? import_transform(import, list.nodes, list.count, tree, err)
                                                : add_keys(settings, &list, tree) || usher_error_set(err, "out of memory"));
    for (size_t i = 0; i < list.count; i++)
        if (json_object_get(list.nodes[i].json, "value") != NULL && list.nodes[i].modified > tree->last_write_index)
            tree->last_write_index = list.nodes[i].modified;
    free(list.nodes);
    if (is_made && tree->count > 0)
        qsort(tree->keys, tree->count, sizeof *tree->keys, compare_keys);
    return is_made && check_names(tree, err);
}

/* From this member's memory: what a quorum had a moment ago it has applied, too, and nobody else waits. The last time it is a quorum read, for which all members stop
 * for a moment: a proxy may lead each question to another member. */
bool import_read_tree(struct import *import, struct usher_error *err)
{
    static const char path[] = "/v2/keys/?recursive=true&sorted=true", quorum_path[] = "/v2/keys/?recursive=true&sorted=true&quorum=true";
    const struct world *world = import->order->world;
    struct plain_answer answer = {0};
    bool is_read;

    import_tree_done(&import->tree);
    if (!import_read_index(import, &import->tree.index, err))
        return false;
    import->tree.read_at_ms = world->now_ms(world->self);
    world->ask(world->self, import->address, import->order->settings->writers_moved ? quorum_path : path, NULL,
               deadline_earlier(import->order->ends_by, deadline_in_ms(TREE_MS)), &answer);
    if (answer.status == 200)
        mark_lost_bytes(answer.text.data);
    if (answer.status != 0)
        import->tree.json = json_loadb(bounded_text_c(&answer.text), answer.text.length_bytes, JSON_ALLOW_NUL, NULL);
    is_read =
        (answer.status == 200 && json_is_object(json_object_get(import->tree.json, "node"))) || not_read(&answer, import->tree.json, err);
    bounded_text_done(&answer.text);
    return is_read && make_keys(import, &import->tree, err);
}

void import_tree_done(struct import_tree *tree)
{
    for (size_t i = 0; i < tree->count; i++) {
        free(tree->keys[i].name.text);
        free(tree->keys[i].own_value);
    }
    free(tree->keys);
    json_decref(tree->json);
    *tree = (struct import_tree){0};
}
