#include "bolt_writer.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "usher/cluster/fnv1a.h"

enum { PAGE_META = 4, FORMAT_VERSION = 2 };
/* A leaf grows into overflow pages until it wastes at most this fraction. Otherwise values of just over half a page
 * would double the database, which has to fit etcd's quota. */
enum { LEAF_WASTE_DIVISOR = 8 };

static const uint8_t zeros[WRITER_PAGE_BYTES];

static void put_number(uint8_t *at, uint64_t value, size_t bytes)
{
    for (size_t i = 0; i < bytes; i++, value >>= 8)
        at[i] = (uint8_t)value;
}

static uint64_t next_page(const struct bolt_writer *writer) { return writer->file.bytes / WRITER_PAGE_BYTES; }
static size_t node_bytes(const struct open_node *node)
{
    return HEADER_BYTES + node->count * ELEMENT_BYTES + node->data_bytes;
}
static size_t padding_bytes(size_t bytes)
{
    return (WRITER_PAGE_BYTES - bytes % WRITER_PAGE_BYTES) % WRITER_PAGE_BYTES;
}

/* Writes the node's first `count` elements. `tail` is the last one's value, if that is not in the node's `data`. */
static bool write_node(struct bolt_writer *writer, const struct open_node *node, size_t count, bool is_branch,
                       struct byte_view tail, struct usher_error *err)
{
    uint8_t head[WRITER_PAGE_BYTES];
    size_t head_bytes = HEADER_BYTES + count * ELEMENT_BYTES, bytes = head_bytes;

    for (size_t i = 0; i < count; i++) {
        const struct bolt_element *element = &node->elements[i];
        size_t at = HEADER_BYTES + i * ELEMENT_BYTES;

        put_number(head + at, is_branch ? bytes - at : element->is_bucket, 4);
        put_number(head + at + 4, is_branch ? element->key_bytes : bytes - at, 4);
        put_number(head + at + 8, is_branch ? element->child : element->key_bytes | element->value_bytes << 32, 8);
        bytes += element->key_bytes + element->value_bytes;
    }
    put_number(head, next_page(writer), 8);
    put_number(head + 8, is_branch ? PAGE_BRANCH : PAGE_LEAF, 2);
    put_number(head + 10, count, 2);
    put_number(head + 12, (bytes - 1) / WRITER_PAGE_BYTES, 4);
    return work_file_append(&writer->file, head, head_bytes, err) &&
           work_file_append(&writer->file, node->data, bytes - head_bytes - tail.bytes, err) &&
           work_file_append(&writer->file, tail.at, tail.bytes, err) &&
           work_file_append(&writer->file, zeros, padding_bytes(bytes), err);
}

static void append_data(struct open_node *node, struct byte_view data)
{
    if (data.bytes > 0)
        memcpy(node->data + node->data_bytes, data.at, data.bytes);
    node->data_bytes += data.bytes;
}

/* Writes the first `count` elements of a level as a node, and enters that in the level above. A branch may keep its
 * last element. */
static bool close_node(struct bolt_writer *writer, struct open_tree *tree, size_t level, size_t count,
                       struct byte_view tail, struct usher_error *err)
{
    struct open_node *node = &tree->levels[level], *parent = node + 1;
    size_t kept_bytes = count < node->count ? node->elements[count].key_bytes : 0;

    if (level + 1 == DEPTH_MAX)
        return usher_error_set(err, "the new database would have too many levels");
    if (tree->height == level)
        tree->height++;
    parent->elements[parent->count++] =
        (struct bolt_element){.key_bytes = node->elements[0].key_bytes, .child = next_page(writer)};
    append_data(parent, (struct byte_view){node->data, node->elements[0].key_bytes});
    if (!write_node(writer, node, count, level > 0, tail, err))
        return false;
    memmove(node->data, node->data + node->data_bytes - kept_bytes, kept_bytes);
    node->elements[0] = node->elements[node->count - 1];
    node->data_bytes = kept_bytes;
    node->count -= count;
    return true;
}

/* bbolt panics when it deletes below a branch that has one child. So a branch is written only once it has outgrown its
 * page, and without the last element, which is followed by at least one more when the tree is closed. */
static bool close_full_branches(struct bolt_writer *writer, struct open_tree *tree, size_t level,
                                struct usher_error *err)
{
    for (struct open_node *node = &tree->levels[level]; node->count > 2 && node_bytes(node) > WRITER_PAGE_BYTES;
         node = &tree->levels[++level])
        if (!close_node(writer, tree, level, node->count - 1, (struct byte_view){0}, err))
            return false;
    return true;
}

/* A leaf is closed only when another entry follows, so the last leaf is never empty. */
static bool add_entry(struct bolt_writer *writer, struct open_tree *tree, struct byte_view key, struct byte_view value,
                      struct usher_error *err)
{
    struct open_node *leaf = &tree->levels[0];
    size_t bytes = node_bytes(leaf), padding = padding_bytes(bytes), added = ELEMENT_BYTES + key.bytes + value.bytes;

    if (leaf->count == WRITER_ELEMENTS_MAX || (added > padding && padding <= bytes / LEAF_WASTE_DIVISOR))
        if (!close_node(writer, tree, 0, leaf->count, (struct byte_view){0}, err))
            return false;
    if (!close_full_branches(writer, tree, 1, err))
        return false;
    leaf->elements[leaf->count++] =
        (struct bolt_element){.key_bytes = key.bytes, .value_bytes = value.bytes, .is_bucket = tree == &writer->root};
    append_data(leaf, key);
    if (leaf->data_bytes + value.bytes + KEY_BYTES_MAX > sizeof leaf->data)
        return close_node(writer, tree, 0, leaf->count, value, err);
    append_data(leaf, value);
    return true;
}

/* Writes the open nodes from the bottom up, and leaves the tree empty. */
static bool close_tree(struct bolt_writer *writer, struct open_tree *tree, uint64_t *out_root, struct usher_error *err)
{
    struct open_node *top = &tree->levels[tree->height];
    bool is_written = true;

    for (size_t level = 0; level < tree->height; level++)
        if (tree->levels[level].count > 0 &&
            !close_node(writer, tree, level, tree->levels[level].count, (struct byte_view){0}, err))
            return false;
    if (tree->height > 0 && top->count == 1) { /* a single leaf with a large value */
        *out_root = top->elements[0].child;
    } else {
        *out_root = next_page(writer);
        is_written = write_node(writer, top, top->count, tree->height > 0, (struct byte_view){0}, err);
    }
    tree->height = top->count = top->data_bytes = 0;
    return is_written;
}

bool bolt_writer_open(struct bolt_writer *writer, const char *path, struct usher_error *err)
{
    return work_file_open(&writer->file, path, err) && work_file_append(&writer->file, zeros, sizeof zeros, err) &&
           work_file_append(&writer->file, zeros, sizeof zeros, err);
}

bool bolt_writer_add(struct bolt_writer *writer, struct byte_view key, struct byte_view value, struct usher_error *err)
{
    return add_entry(writer, &writer->bucket, key, value, err);
}

bool bolt_writer_end_bucket(struct bolt_writer *writer, struct byte_view name, uint64_t sequence,
                            struct usher_error *err)
{
    uint8_t header[BUCKET_HEADER_BYTES];
    uint64_t root;

    if (!close_tree(writer, &writer->bucket, &root, err))
        return false;
    put_number(header, root, 8);
    put_number(header + 8, sequence, 8);
    return add_entry(writer, &writer->root, name, (struct byte_view){header, sizeof header}, err);
}

/* Like etcd, it stores no freelist. As in etcd's snapshots, page 0 has the higher transaction ID. */
static bool write_meta(struct bolt_writer *writer, uint64_t page, uint64_t root, struct usher_error *err)
{
    uint8_t bytes[HEADER_BYTES + META_BYTES] = {0}, *meta = bytes + HEADER_BYTES;

    put_number(bytes, page, 8);
    put_number(bytes + 8, PAGE_META, 2);
    put_number(meta, META_MAGIC, 4);
    put_number(meta + 4, FORMAT_VERSION, 4);
    put_number(meta + 8, WRITER_PAGE_BYTES, 4);
    put_number(meta + 16, root, 8);
    put_number(meta + 32, UINT64_MAX, 8);
    put_number(meta + 40, next_page(writer), 8);
    put_number(meta + 48, 2 - page, 8);
    put_number(meta + 56, fnv1a(FNV1A_INITIAL, meta, META_BYTES - 8), 8);
    return pwrite(writer->file.atomic.fd, bytes, sizeof bytes, (off_t)(page * WRITER_PAGE_BYTES)) == sizeof bytes ||
           usher_error_errno(err, errno, "cannot write %s", writer->file.atomic.path);
}

bool bolt_writer_finish(struct bolt_writer *writer, struct usher_error *err)
{
    uint64_t root;

    return close_tree(writer, &writer->root, &root, err) && work_file_flush(&writer->file, err) &&
           write_meta(writer, 0, root, err) && write_meta(writer, 1, root, err);
}
