#include "bolt_iterator.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* etcd accepts requests of 1.5 MiB by default, and warns about a limit above 10 MiB. */
enum { ENTRY_BYTES_MAX = 32 * 1024 * 1024 };

struct level { /* a node on the path from the root. All are file offsets */
    uint64_t element_at, elements_end;
    uint64_t data_at, data_end; /* what the remaining elements may refer to */
    bool is_branch;
};

struct iterator {
    const struct bolt_file *file;
    struct level levels[DEPTH_MAX];
    unsigned depth;
    uint64_t pages_seen; /* more than the file has means a cycle, or a shared subtree */
    uint8_t *window;
    uint64_t window_at, window_bytes, window_capacity;
};

static bool corrupt(const struct iterator *iterator, uint64_t at, struct usher_error *err)
{
    return usher_error_set(err, "the database is corrupt: page %" PRIu64 " has invalid contents or references",
                           at / iterator->file->meta.page_bytes);
}

/* Returns NULL on failure. The result is valid until the next call. */
static const uint8_t *fetch(struct iterator *iterator, uint64_t at, uint64_t bytes, struct usher_error *err)
{
    uint64_t wanted = bytes > iterator->file->meta.page_bytes ? bytes : iterator->file->meta.page_bytes;
    ssize_t count;

    if (at >= iterator->window_at && at + bytes <= iterator->window_at + iterator->window_bytes)
        return iterator->window + (at - iterator->window_at);
    if (wanted > iterator->window_capacity) {
        free(iterator->window);
        iterator->window = malloc(wanted);
        iterator->window_capacity = wanted;
    }
    count = iterator->window != NULL ? pread(iterator->file->fd, iterator->window, wanted, (off_t)at) : -1;
    if (count < (ssize_t)bytes) {
        usher_error_errno(err, count < 0 ? errno : ENODATA, "cannot read the database at offset %" PRIu64, at);
        return NULL;
    }
    iterator->window_at = at;
    iterator->window_bytes = (uint64_t)count;
    return iterator->window;
}

static bool enter_node(struct iterator *iterator, uint64_t at, uint64_t end, struct usher_error *err)
{
    const uint8_t *bytes = fetch(iterator, at, HEADER_BYTES, err);
    struct bolt_header header;
    uint64_t elements_end;

    if (bytes == NULL)
        return false;
    header = bolt_header_parse(bytes);
    elements_end = at + HEADER_BYTES + header.count * ELEMENT_BYTES;
    if (iterator->depth == DEPTH_MAX || elements_end > end ||
        (header.kind != PAGE_LEAF && (header.kind != PAGE_BRANCH || header.count == 0)))
        return corrupt(iterator, at, err);
    iterator->levels[iterator->depth++] = (struct level){.element_at = at + HEADER_BYTES,
                                                         .elements_end = elements_end,
                                                         .data_at = elements_end,
                                                         .data_end = end,
                                                         .is_branch = header.kind == PAGE_BRANCH};
    return true;
}

static bool enter_page(struct iterator *iterator, uint64_t page, struct usher_error *err)
{
    const struct bolt_meta *meta = &iterator->file->meta;
    uint64_t at = page * meta->page_bytes;
    struct bolt_header header;
    const uint8_t *bytes;

    if (page < 2 || page >= meta->page_count)
        return usher_error_set(err, "the database is corrupt: invalid reference to page %" PRIu64, page);
    bytes = fetch(iterator, at, HEADER_BYTES, err);
    if (bytes == NULL)
        return false;
    header = bolt_header_parse(bytes);
    iterator->pages_seen += 1 + header.overflow_pages;
    if (header.page != page || page + header.overflow_pages >= meta->page_count ||
        iterator->pages_seen > meta->page_count)
        return corrupt(iterator, at, err);
    return enter_node(iterator, at, at + (1 + header.overflow_pages) * meta->page_bytes, err);
}

static bool read_entry(struct iterator *iterator, const struct bolt_element *element, uint64_t at,
                       struct bolt_entry *out, struct usher_error *err)
{
    uint64_t bytes = element->key_bytes + element->value_bytes;
    const uint8_t *key;

    if (element->key_bytes > KEY_BYTES_MAX || (element->is_bucket && element->value_bytes < BUCKET_HEADER_BYTES))
        return corrupt(iterator, at, err);
    if (bytes > ENTRY_BYTES_MAX)
        return usher_error_set(err, "the database has a record of %" PRIu64 " bytes, and at most %d can be read", bytes,
                               ENTRY_BYTES_MAX);
    key = fetch(iterator, at, bytes, err);
    if (key == NULL)
        return false;
    *out = (struct bolt_entry){.key = {key, element->key_bytes},
                               .value = {key + element->key_bytes, element->value_bytes},
                               .is_bucket = element->is_bucket};
    if (element->is_bucket)
        out->bucket = (struct bolt_bucket){.page = bolt_number(out->value.at, 8),
                                           .sequence = bolt_number(out->value.at + 8, 8),
                                           .inline_at = at + element->key_bytes + BUCKET_HEADER_BYTES,
                                           .inline_end = at + bytes};
    return true;
}

/* Follows the next element of the deepest level. Fills *out only if that is a leaf's. */
static bool step(struct iterator *iterator, struct bolt_entry *out, struct usher_error *err)
{
    struct level *level = &iterator->levels[iterator->depth - 1];
    struct bolt_element element;
    const uint8_t *bytes;
    uint64_t at;

    if (level->element_at == level->elements_end) {
        iterator->depth--;
        return true;
    }
    bytes = fetch(iterator, level->element_at, ELEMENT_BYTES, err);
    if (bytes == NULL)
        return false;
    element = bolt_element_parse(bytes, level->is_branch);
    at = level->element_at + element.position;
    if (at != level->data_at || element.key_bytes == 0 ||
        at + element.key_bytes + element.value_bytes > level->data_end)
        return corrupt(iterator, level->element_at, err);
    level->element_at += ELEMENT_BYTES;
    level->data_at += element.key_bytes + element.value_bytes;
    return level->is_branch ? enter_page(iterator, element.child, err) : read_entry(iterator, &element, at, out, err);
}

bool bolt_iterate(const struct bolt_file *file, const struct bolt_bucket *bucket, bolt_visit *visit, void *self,
                  struct usher_error *err)
{
    struct iterator iterator = {.file = file};
    bool is_ok = true, is_done = false;

    if (bucket == NULL || bucket->page != 0)
        is_ok = enter_page(&iterator, bucket == NULL ? file->meta.root : bucket->page, err);
    else if (bucket->inline_at != 0)
        is_ok = enter_node(&iterator, bucket->inline_at, bucket->inline_end, err);
    while (is_ok && !is_done && iterator.depth > 0) {
        struct bolt_entry entry = {0};
        is_ok = step(&iterator, &entry, err) && (entry.key.bytes == 0 || visit(self, &entry, &is_done, err));
    }
    free(iterator.window);
    return is_ok;
}

int bolt_key_compare(struct byte_view key, const char *name)
{
    size_t length = strlen(name);
    int order = memcmp(key.at, name, key.bytes < length ? key.bytes : length);

    return order != 0 ? order : (key.bytes > length) - (key.bytes < length);
}

struct search {
    const char *name;
    struct bolt_bucket found;
};

static bool find_bucket(void *self, const struct bolt_entry *entry, bool *out_is_done, struct usher_error *err)
{
    struct search *search = self;

    *out_is_done = bolt_key_compare(entry->key, search->name) == 0;
    if (*out_is_done)
        search->found = entry->bucket;
    return entry->is_bucket || usher_error_set(err, "the database is corrupt: its list of buckets has another entry");
}

bool bolt_iterate_named(const struct bolt_file *file, const char *name, bolt_visit *visit, void *self,
                        struct usher_error *err)
{
    struct search search = {.name = name};

    return bolt_iterate(file, NULL, find_bucket, &search, err) && bolt_iterate(file, &search.found, visit, self, err);
}

bool bolt_file_open(const char *path, struct bolt_file *out, struct usher_error *err)
{
    struct bolt_file file = {.fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK)};
    struct stat entry;

    if (file.fd < 0)
        return usher_error_errno(err, errno, "cannot read %s", path);
    if (fstat(file.fd, &entry) != 0 || !bolt_meta_of_file(file.fd, &file.meta)) {
        usher_error_set(err, "%s is not an etcd database: it has no valid meta page", path);
    } else if ((uint64_t)entry.st_size / file.meta.page_bytes < file.meta.page_count) {
        usher_error_set(err, "the database is truncated: %s is shorter than its meta page states", path);
    } else {
        *out = file;
        return true;
    }
    close(file.fd);
    return false;
}
