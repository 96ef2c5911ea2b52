#include "bolt_node.h"

#include <string.h>

#include "usher/cluster/fnv1a.h"
#include "usher/volume/mvcc_format.h"
#include "usher/volume/protobuf.h"

static uint64_t smaller(uint64_t a, uint64_t b) { return a < b ? a : b; }

/* bbolt writes keys and values without gaps after the element table. Returns the node's size, or 0 if the table says
 * otherwise or is longer than `available_bytes`. */
static uint64_t layout_bytes(const uint8_t *bytes, uint64_t available_bytes)
{
    struct bolt_header header = bolt_header_parse(bytes);
    uint64_t end = HEADER_BYTES + header.count * ELEMENT_BYTES;

    if ((header.kind != PAGE_LEAF && (header.kind != PAGE_BRANCH || header.count == 0)) || end > available_bytes)
        return 0;
    for (size_t i = 0; i < header.count; i++) {
        size_t at = HEADER_BYTES + i * ELEMENT_BYTES;
        struct bolt_element element = bolt_element_parse(bytes + at, header.kind == PAGE_BRANCH);
        if (element.key_bytes == 0 || at + element.position != end)
            return 0;
        end += element.key_bytes + element.value_bytes;
    }
    return end;
}

bool bolt_node_begins(const struct bolt_meta *meta, uint64_t page, const uint8_t *bytes)
{
    struct bolt_header header = bolt_header_parse(bytes);
    uint64_t overflow_bytes = header.overflow_pages * meta->page_bytes, size;

    if (header.page != page || page + header.overflow_pages >= meta->page_count)
        return false;
    size = layout_bytes(bytes, meta->page_bytes);
    /* Older versions of bbolt allocate one more page for a node that fills its last page exactly. */
    return size > 0 && size >= overflow_bytes && size <= overflow_bytes + meta->page_bytes;
}

static struct bolt_cursor cursor_of(const uint8_t *bytes, uint64_t offset)
{
    struct bolt_header header = bolt_header_parse(bytes);

    return (struct bolt_cursor){.elements = bytes + HEADER_BYTES,
                                .count = (size_t)header.count,
                                .is_branch = header.kind == PAGE_BRANCH,
                                .at = offset + HEADER_BYTES + header.count * ELEMENT_BYTES};
}

static struct bolt_element current_element(const struct bolt_cursor *cursor)
{
    return bolt_element_parse(cursor->elements + cursor->index * ELEMENT_BYTES, cursor->is_branch);
}

void bolt_node_init(struct bolt_node *node, const struct bolt_meta *meta, uint64_t page, const uint8_t *bytes)
{
    node->page = page;
    node->mark = MARK_ANY_KEY;
    node->reference_count = 0;
    node->cursor = cursor_of(bytes, page * meta->page_bytes);
    memcpy(node->elements, node->cursor.elements, node->cursor.count * ELEMENT_BYTES);
    node->cursor.elements = node->elements;
}

/* Returns NULL until all the bytes have arrived. They span at most a page, so they will still be in the window then. */
static const uint8_t *peek(const struct bolt_window *window, uint64_t at, uint64_t bytes)
{
    return at + bytes <= window->end ? window->bytes + (at - window->begin) : NULL;
}

static uint8_t key_mark(const struct bolt_cursor *cursor)
{
    uint64_t sum = fnv1a(FNV1A_INITIAL, cursor->key, (size_t)smaller(cursor->key_bytes, KEY_PREFIX_BYTES));

    return (uint8_t)(MARK_ANY_KEY + 1 + sum % (UINT8_MAX - MARK_ANY_KEY));
}

static bool is_after_previous_key(const struct bolt_cursor *cursor, const uint8_t *key, uint64_t key_bytes)
{
    uint64_t common = smaller(cursor->key_bytes, key_bytes);
    int order = memcmp(key, cursor->key, (size_t)smaller(common, KEY_PREFIX_BYTES));

    return order != 0 ? order > 0 : common > KEY_PREFIX_BYTES || key_bytes > cursor->key_bytes;
}

/* A stream does not tell which bucket a leaf belongs to. Only the bucket "key" has keys like this: main revision, '_',
 * sub revision, and 't' for a tombstone. */
static bool is_revision(const uint8_t *key, uint64_t key_bytes)
{
    return (key_bytes == REVISION_BYTES || key_bytes == REVISION_BYTES + 1) && key[0] == 0 && key[8] == '_';
}

static enum bolt_progress read_key(struct bolt_cursor *cursor, const struct bolt_element *element,
                                   const struct bolt_window *window)
{
    size_t prefix_bytes = (size_t)smaller(element->key_bytes, KEY_PREFIX_BYTES);
    const uint8_t *key = peek(window, cursor->at, prefix_bytes);

    if (key == NULL)
        return NODE_INCOMPLETE;
    if (cursor->index == 0)
        cursor->has_revisions = is_revision(key, element->key_bytes);
    else if (!is_after_previous_key(cursor, key, element->key_bytes) ||
             (cursor->has_revisions && !is_revision(key, element->key_bytes)))
        return NODE_DAMAGED;
    memcpy(cursor->key, key, prefix_bytes);
    cursor->key_bytes = element->key_bytes;
    cursor->at += element->key_bytes;
    cursor->value_end = cursor->at + element->value_bytes;
    cursor->is_in_value = true;
    return NODE_SOUND;
}

static bool has_expected_wire_type(const struct protobuf_field *field)
{
    bool has_payload = field->number == FIELD_KEY || field->number == FIELD_VALUE;

    return field->number > FIELD_LEASE || (field->number != 0 && (field->wire == WIRE_BYTES) == has_payload);
}

/* etcd decodes every mvccpb.KeyValue when it starts, and exits at the first that is malformed. Fields of later versions
 * are skipped. */
static enum bolt_progress read_key_value(struct bolt_cursor *cursor, const struct bolt_window *window)
{
    while (cursor->at < cursor->value_end) {
        size_t available = (size_t)smaller(cursor->value_end - cursor->at, (uint64_t)2 * VARINT_BYTES_MAX);
        const uint8_t *bytes = peek(window, cursor->at, available);
        struct protobuf_field field;
        struct span rest;

        if (bytes == NULL)
            return NODE_INCOMPLETE;
        rest = (struct span){bytes, bytes + available};
        if (!protobuf_read_field(&rest, &field) || !has_expected_wire_type(&field))
            return NODE_DAMAGED;
        cursor->at += (uint64_t)(rest.at - bytes);
        if (field.wire == WIRE_BYTES && field.value > cursor->value_end - cursor->at)
            return NODE_DAMAGED;
        cursor->at += field.wire == WIRE_BYTES ? field.value : 0;
    }
    return NODE_SOUND;
}

static void next_element(struct bolt_cursor *cursor)
{
    cursor->at = cursor->value_end;
    cursor->is_in_value = false;
    cursor->index++;
}

/* An inline bucket is a leaf without buckets, stored in its parent's value. All of it is in the window. */
static bool is_sound_inline(const struct bolt_window *window, uint64_t at, uint64_t bytes)
{
    const uint8_t *header = window->bytes + (at - window->begin);
    struct bolt_cursor cursor;

    if (bytes < HEADER_BYTES || bolt_header_parse(header).kind != PAGE_LEAF || layout_bytes(header, bytes) != bytes)
        return false;
    for (cursor = cursor_of(header, at); cursor.index < cursor.count; next_element(&cursor)) {
        struct bolt_element element = current_element(&cursor);
        if (element.is_bucket || read_key(&cursor, &element, window) != NODE_SOUND ||
            (cursor.has_revisions && read_key_value(&cursor, window) != NODE_SOUND))
            return false;
    }
    return true;
}

static enum bolt_progress refer_to(struct bolt_node *node, const struct bolt_meta *meta, uint64_t page, uint8_t mark)
{
    if (page < 2 || page >= meta->page_count)
        return NODE_DAMAGED;
    node->references[node->reference_count++] = bolt_reference(page, mark);
    return NODE_SOUND;
}

static enum bolt_progress read_bucket(struct bolt_node *node, const struct bolt_meta *meta,
                                      const struct bolt_window *window)
{
    uint64_t at = node->cursor.at, bytes = node->cursor.value_end - at;
    const uint8_t *bucket;

    if (bytes < BUCKET_HEADER_BYTES || bytes > meta->page_bytes) /* bbolt inlines a quarter of a page at most */
        return NODE_DAMAGED;
    bucket = peek(window, at, bytes);
    if (bucket == NULL)
        return NODE_INCOMPLETE;
    if (bolt_number(bucket, 8) != 0)
        return refer_to(node, meta, bolt_number(bucket, 8), MARK_ANY_KEY);
    return is_sound_inline(window, at + BUCKET_HEADER_BYTES, bytes - BUCKET_HEADER_BYTES) ? NODE_SOUND : NODE_DAMAGED;
}

enum bolt_progress bolt_node_advance(struct bolt_node *node, const struct bolt_meta *meta,
                                     const struct bolt_window *window)
{
    for (struct bolt_cursor *cursor = &node->cursor; cursor->index < cursor->count; next_element(cursor)) {
        struct bolt_element element = current_element(cursor);
        enum bolt_progress progress = cursor->is_in_value ? NODE_SOUND : read_key(cursor, &element, window);

        if (progress != NODE_SOUND)
            return progress;
        if (cursor->index == 0)
            node->mark = key_mark(cursor);
        if (cursor->is_branch) /* bbolt finds a child's entry by the child's first key, so the two are always equal */
            progress = refer_to(node, meta, element.child, key_mark(cursor));
        else if (element.is_bucket)
            progress = read_bucket(node, meta, window);
        else if (cursor->has_revisions)
            progress = read_key_value(cursor, window);
        if (progress != NODE_SOUND)
            return progress;
    }
    return NODE_SOUND;
}
