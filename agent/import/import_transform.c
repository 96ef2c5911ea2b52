/* Runs the user's --transformer, with the protocol of `etcdctl migrate`. It gets all nodes in every pass, and its
 * output is used only if it exits successfully. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "etcd_calls.pb-c.h"
#include "import_parts.h"
#include "usher/util/child.h"

enum {
    PAIRS_BYTES = 1024 * 1024 * 1024,
    POLL_MS = 20,
    LENGTH_BYTES = 8,
    SHOWN_BYTES = 500,
    REPORT_AFTER_MS = 10 * 1000
};

/* --- Input --- */
bool import_nodes_reserve(const struct import *import, struct import_nodes *list, size_t *out_index,
                          struct usher_error *err)
{
    struct import_node *grown = import_grow(list->nodes, list->count, &list->capacity, sizeof *list->nodes);

    if (grown == NULL)
        return usher_error_set(err, "out of memory");
    list->nodes = grown;
    list->nodes[list->count] = (struct import_node){0};
    *out_index = list->count++;
    import_usage_add(&list->usage, 0, 0);
    return import_usage_fits(&list->usage, import->memory_limit_bytes, err);
}

/* Serializes a node, adding the key "/" to the root. The caller frees the text. Returns NULL without memory. */
static char *dump_node(const json_t *node)
{
    json_t *named = json_copy((json_t *)node);
    bool has_name = json_object_get(named, "key") != NULL || json_object_set_new(named, "key", json_string("/")) == 0;
    char *text = has_name ? json_dumps(named, JSON_COMPACT) : NULL;

    json_decref(named);
    return text;
}

bool import_nodes_set(const struct import *import, struct import_nodes *list, size_t index,
                      const struct import_node *node, const json_t *json, struct usher_error *err)
{
    char *text = dump_node(json);
    bool is_added;

    if (text == NULL)
        return usher_error_set(err, "out of memory");
    list->nodes[index] = *node;
    list->nodes[index].text_offset = list->texts.bytes;
    list->nodes[index].text_bytes = strlen(text);
    list->value_count += json_object_get(json, "value") != NULL ? 1 : 0;
    is_added = import_spool_add(&list->texts, text, strlen(text), err);
    free(text);
    list->usage.file_bytes = 2 * import_spool_memory_bytes(&list->texts); /* write_input() copies them */
    return is_added && import_usage_fits(&list->usage, import->memory_limit_bytes, err);
}

void import_nodes_done(struct import_nodes *list)
{
    free(list->nodes);
    import_spool_done(&list->texts);
    *list = (struct import_nodes){0};
}

/* A directory's JSON is complete only after its children, but the transformer expects it before them. Drops the unused
 * entries. */
static bool write_input(struct import_nodes *list, struct import_spool *input, struct usher_error *err)
{
    bool is_written = import_spool_open(input, err);
    size_t kept = 0;

    for (size_t i = 0; i < list->count && is_written; i++) {
        const struct import_node node = list->nodes[i];
        char *text;
        if (node.text_bytes == 0)
            continue;
        list->nodes[kept++] = node;
        text = import_spool_read(&list->texts, node.text_offset, node.text_bytes, err);
        is_written = text != NULL && import_spool_add(input, text, node.text_bytes, err);
        free(text);
    }
    list->count = kept;
    import_spool_done(&list->texts);
    return is_written &&
           (lseek(input->fd, 0, SEEK_SET) == 0 || usher_error_errno(err, errno, "cannot rewind a temporary file"));
}

/* --- Output --- */
static int compare_nodes(const void *a, const void *b)
{
    uint64_t x = ((const struct import_node *)a)->modified, y = ((const struct import_node *)b)->modified;
    return (x > y) - (x < y);
}

/* Keeps one node per index. Of a key and the directory created with it, it keeps the first to expire: the key. */
static size_t sort_nodes(struct import_node *nodes, size_t count)
{
    size_t kept = 0;

    if (count > 0)
        qsort(nodes, count, sizeof *nodes, compare_nodes);
    for (size_t i = 0; i < count; i++) {
        struct import_node *last = kept > 0 ? &nodes[kept - 1] : NULL;
        if (last == NULL || last->modified != nodes[i].modified)
            nodes[kept++] = nodes[i];
        else if (nodes[i].ttl_s > 0 && (last->ttl_s == 0 || nodes[i].ttl_s < last->ttl_s))
            *last = nodes[i];
    }
    return kept;
}

static bool malformed_output(struct usher_error *err)
{
    usher_error_set(
        err, "the transformer's output is truncated or is not a sequence of key-value pairs; nothing was written");
    return usher_error_exit(err, USHER_EXIT_REFUSED);
}

static bool add_pair(struct import *import, const struct import_nodes *list, const Etcdserverpb__KeyValue *parsed,
                     struct usher_error *err)
{
    struct import_node wanted = {.modified = (uint64_t)parsed->mod_revision};
    const struct import_node *node =
        list->count > 0 && parsed->mod_revision > 0
            ? bsearch(&wanted, list->nodes, list->count, sizeof *list->nodes, compare_nodes)
            : NULL;
    const struct import_pair pair = {.name = {parsed->key.len > 0 ? (char *)parsed->key.data : "", parsed->key.len},
                                     .value = parsed->value.len > 0 ? (const char *)parsed->value.data : "",
                                     .value_bytes = parsed->value.len};

    return import_add_key(import, &pair, node, err);
}

/* Checks that the key-value at `offset` is complete, and that it fits into memory. */
static bool read_length(const struct import *import, const struct import_spool *output, uint64_t offset,
                        size_t *out_length, struct usher_error *err)
{
    struct import_usage usage = import->tree.usage;
    uint64_t length = 0;
    char *bytes;

    if (output->bytes - offset < LENGTH_BYTES)
        return malformed_output(err);
    bytes = import_spool_read(output, offset, LENGTH_BYTES, err);
    if (bytes == NULL)
        return false;
    for (int i = LENGTH_BYTES - 1; i >= 0; i--)
        length = length << 8 | (unsigned char)bytes[i];
    free(bytes);
    if (length > output->bytes - offset - LENGTH_BYTES)
        return malformed_output(err);
    *out_length = (size_t)length;
    import_usage_add(&usage, 0, (size_t)length);
    return import_usage_fits(&usage, import->memory_limit_bytes, err);
}

static bool read_pairs(struct import *import, const struct import_nodes *list, const struct import_spool *output,
                       struct usher_error *err)
{
    bool is_added = true;
    size_t length = 0;

    import->tree.usage.file_bytes += import_spool_memory_bytes(output);
    for (uint64_t offset = 0; offset < output->bytes && is_added; offset += LENGTH_BYTES + length) {
        char *bytes = read_length(import, output, offset, &length, err)
                          ? import_spool_read(output, offset + LENGTH_BYTES, length, err)
                          : NULL;
        Etcdserverpb__KeyValue *parsed;
        if (bytes == NULL)
            return false;
        parsed = etcdserverpb__key_value__unpack(NULL, length, (const uint8_t *)bytes);
        free(bytes);
        if (parsed == NULL)
            return malformed_output(err);
        is_added = add_pair(import, list, parsed, err);
        etcdserverpb__key_value__free_unpacked(parsed, NULL);
    }
    return is_added;
}

/* --- The process --- */
static bool failed(const struct admin_command *admin, const struct child *child, struct usher_error *err)
{
    size_t from = child->errors.bytes > SHOWN_BYTES ? child->errors.bytes - SHOWN_BYTES : 0;

    if (admin->world->clock.is_stopping(admin->world->self))
        return usher_error_set(err, "the import was interrupted while the transformer ran; nothing was written");
    if (deadline_is_over(admin->deadline)) {
        usher_error_set(err, "the transformer did not finish within --timeout; nothing was written");
        return usher_error_exit(err, USHER_EXIT_TIMEOUT);
    }
    usher_error_set(err, "the transformer failed; nothing was written");
    usher_error_seen(err, "%.200s %s%s", admin->settings->transformer,
                     child->errors.bytes > 0 ? "reported: " : "printed no error, or is not executable",
                     child->errors.text + from);
    usher_error_next(err, "fix the transformer, and run the same command again");
    return usher_error_exit(err, USHER_EXIT_REFUSED);
}

/* The files of one run of the transformer. */
struct transformer_files {
    struct import_spool input, output;
};

static bool output_fits(const struct import *import, struct transformer_files *files, struct usher_error *err)
{
    struct import_usage usage = {0};

    if (!import_spool_refresh(&files->output, err))
        return false;
    usage.file_bytes = import_spool_memory_bytes(&files->input) + import_spool_memory_bytes(&files->output);
    return import_usage_fits(&usage, import->memory_limit_bytes, err);
}

/* Returns false if the output does not fit. The transformer has exited in either case. */
static bool await_exit(const struct import *import, struct child *child, struct transformer_files *files,
                       struct usher_error *err)
{
    const struct admin_command *admin = import->admin;
    const struct world *world = admin->world;
    struct deadline late = deadline_in_ms(REPORT_AFTER_MS);
    bool fits = true;

    while (fits && !child_has_exited(child) && !world->clock.is_stopping(world->self) &&
           files->output.bytes < PAIRS_BYTES) {
        if (deadline_is_over(late)) {
            admin_print(admin, "waiting for the transformer to finish: %.200s", admin->settings->transformer);
            late = deadline_never();
        }
        (void)world->clock.wait(world->self, deadline_in_ms(POLL_MS));
        fits = output_fits(import, files, err);
    }
    child_done(child);
    return fits && output_fits(import, files, err);
}

static bool run_program(const struct import *import, struct transformer_files *files, struct usher_error *err)
{
    const struct admin_command *admin = import->admin;
    const struct child_options options = {.input_fd = files->input.fd, .output_fd = files->output.fd};
    char program[PATH_BYTES];
    char *const argv[] = {program, NULL};
    struct child *child = calloc(1, sizeof *child);
    bool succeeded;

    snprintf(program, sizeof program, "%s", admin->settings->transformer);
    if (child == NULL)
        return usher_error_set(err, "out of memory");
    succeeded = child_start(child, program, argv, environ, &options, admin->deadline, err) &&
                await_exit(import, child, files, err) && (child_succeeded(child) || failed(admin, child, err));
    free(child);
    return succeeded;
}

/* A transformer that fails silently produces no keys either, which would delete all keys of its earlier runs in v3. */
static bool check_has_output(size_t values, const struct import_tree *tree, struct usher_error *err)
{
    if (tree->count > 0 || values == 0)
        return true;
    usher_error_set(err, "the transformer produced no key-value pairs from %zu keys; nothing was written", values);
    usher_error_next(err, "fix the transformer, and run the same command again");
    return usher_error_exit(err, USHER_EXIT_REFUSED);
}

bool import_transform(struct import *import, struct import_nodes *list, struct usher_error *err)
{
    struct transformer_files files = {0};
    bool is_done = write_input(list, &files.input, err) && import_spool_open(&files.output, err) &&
                   run_program(import, &files, err);

    import_spool_done(&files.input);
    if (is_done) {
        list->count = sort_nodes(list->nodes, list->count);
        is_done =
            read_pairs(import, list, &files.output, err) && check_has_output(list->value_count, &import->tree, err);
    }
    import_spool_done(&files.output);
    return is_done;
}
