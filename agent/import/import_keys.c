/* Helpers for `etcd-usher import-v2`: key order, renaming, digests and refusal messages. */
#include <stdlib.h>
#include <string.h>

#include "import_parts.h"
#include "usher/cluster/fnv1a.h"

int import_name_compare(const struct import_name *a, const struct import_name *b)
{
    int order = memcmp(a->text, b->text, a->bytes < b->bytes ? a->bytes : b->bytes);
    return order != 0 ? order : (a->bytes > b->bytes) - (a->bytes < b->bytes);
}

void *import_grow(void *array, size_t count, size_t *capacity, size_t size)
{
    size_t wanted = *capacity < 64 ? 64 : 2 * *capacity;
    void *grown;

    if (count < *capacity)
        return array;
    grown = reallocarray(array, wanted, size);
    if (grown != NULL)
        *capacity = wanted;
    return grown;
}

bool import_is_below(const struct import_name *name, const char *prefix)
{
    size_t length = strlen(prefix);
    return name->bytes >= length && memcmp(name->text, prefix, length) == 0;
}

/* FNV-1a, which is enough to detect changes. */
uint64_t import_digest(uint64_t seed, const char *bytes, size_t count)
{
    return fnv1a(seed ^ FNV1A_INITIAL, bytes, count);
}

void import_key_list_add(struct import_key_list *list, const struct import_name *name)
{
    if (list->count++ < IMPORT_NAMES_SHOWN)
        text_append(list->text, sizeof list->text, ", ", "%.200s", name->text);
}

bool import_refuse(enum reason reason, const struct import_key_list *keys, struct usher_error *err)
{
    usher_error_reason(err, reason);
    usher_error_seen(err, "%s", keys->text);
    if (keys->count > IMPORT_NAMES_SHOWN)
        usher_error_seen(err, " and %zu more", keys->count - IMPORT_NAMES_SHOWN);
    return usher_error_exit(err, USHER_EXIT_REFUSED);
}

/* Applies --dest-prefix. NULL without memory. */
static char *rename_key(const struct settings *settings, const struct import_name *name, struct import_arena *arena,
                        size_t *out_bytes)
{
    bool is_renamed = settings->has_dest_prefix && import_is_below(name, settings->prefix);
    size_t cut = is_renamed ? strlen(settings->prefix) : 0, before = is_renamed ? strlen(settings->dest_prefix) : 0;
    char *text = import_arena_allocate(arena, before + name->bytes - cut + 1);

    if (text == NULL)
        return NULL;
    *out_bytes = before + name->bytes - cut;
    memcpy(text, settings->dest_prefix, before);
    memcpy(text + before, name->text + cut, name->bytes - cut);
    text[*out_bytes] = '\0';
    return text;
}

static int compare_with_record(const void *name, const void *record)
{
    return import_name_compare(name, &((const struct import_record *)record)->name);
}

static const struct import_record *find_record(const struct import_records *records, const struct import_name *name)
{
    return records->count > 0
               ? bsearch(name, records->records, records->count, sizeof *records->records, compare_with_record)
               : NULL;
}

bool import_add_key(struct import *import, const struct import_pair *pair, const struct import_node *node_or_null,
                    struct usher_error *err)
{
    struct import_tree *tree = &import->tree;
    struct import_key key = {.value_offset = UINT64_MAX,
                             .value_bytes = pair->value_bytes,
                             .ttl_s = node_or_null != NULL ? node_or_null->ttl_s : 0,
                             .digest = import_digest(node_or_null != NULL ? node_or_null->expiry_digest : 0,
                                                     pair->value, pair->value_bytes)};
    const struct import_record *record;
    struct import_key *grown;

    key.name.text = rename_key(import->admin->settings, &pair->name, &tree->names, &key.name.bytes);
    grown = key.name.text == NULL ? NULL : import_grow(tree->keys, tree->count, &tree->capacity, sizeof *tree->keys);
    if (grown == NULL)
        return usher_error_set(err, "out of memory");
    tree->keys = grown;
    record = tree->omits_unchanged ? find_record(&import->records, &key.name) : NULL;
    if (record == NULL || record->digest != key.digest) {
        key.value_offset = tree->values.bytes;
        if (!import_spool_add(&tree->values, pair->value, pair->value_bytes, err))
            return false;
        tree->usage.file_bytes += tree->values.directory == NULL ? pair->value_bytes : 0;
    }
    tree->keys[tree->count++] = key;
    import_usage_add(&tree->usage, key.name.bytes, key.value_bytes);
    return import_usage_fits(&tree->usage, import->memory_limit_bytes, err);
}
