/* etcd stores no freelist, so a stream does not tell which pages are in use until it has ended. Therefore every page is
 * judged as if it were in use, and only the verdict on the root counts: a node is sound if its own bytes are sound and
 * so is every page that it refers to.
 *
 * A node that refers to undecided pages waits in `pending`, with only those references. */
#include "bolt_stream.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "bolt_node.h"

enum {
    HEAD_BYTES = PAGE_BYTES_MAX + HEADER_BYTES + META_BYTES, /* covers both meta pages at any page size */
    OPEN_NODES_MAX = 4,
    PENDING_WORDS_MIN = 16 * 1024,
    PENDING_WORDS_MAX = 4 * 1024 * 1024,
    RECORD_HEADER_WORDS = 2, /* in `pending`: the node's own reference, and the number of references that follow */
    CAUSES = 4096,
};

enum stage { STAGE_HEAD = 0, STAGE_PAGES, STAGE_NO_META, STAGE_OVER_LIMIT };

struct cause {
    uint32_t page, child;
};

struct bolt_stream {
    enum stage stage;
    uint64_t bytes; /* total received */
    struct bolt_meta meta;
    uint64_t page;     /* the page being received */
    size_t page_fill;  /* bytes of it received so far */
    bool has_freelist; /* at the page that the meta page names */
    uint8_t *marks;    /* one per page */
    uint32_t *pending;
    size_t pending_words, sweep_at_words;
    struct cause causes[CAUSES]; /* for the error message only, so a collision does no harm */
    /* The overflow of a stale node can hold live nodes, and a value can look like a page, so nodes can overlap. */
    bool is_open[OPEN_NODES_MAX];
    struct bolt_node nodes[OPEN_NODES_MAX];
    uint8_t head[HEAD_BYTES], window[2 * PAGE_BYTES_MAX];
};

struct bolt_stream *bolt_stream_new(struct usher_error *err)
{
    struct bolt_stream *stream = calloc(1, sizeof *stream);

    if (stream == NULL)
        usher_error_set(err, "out of memory");
    return stream;
}

void bolt_stream_free(struct bolt_stream *stream)
{
    if (stream == NULL)
        return;
    free(stream->marks);
    free(stream->pending);
    free(stream);
}

/* --- references --- */
/* Decides the node `own` if its references allow that. Otherwise writes its record at pending[at], which may overlap
 * `references` from below. Returns the number of words written. */
static size_t resolve(struct bolt_stream *stream, uint32_t own, const uint32_t *references, size_t count, size_t at)
{
    uint32_t page = bolt_reference_page(own), *record = stream->pending + at, left = 0;

    for (size_t i = 0; i < count; i++) {
        uint32_t child = bolt_reference_page(references[i]);
        uint8_t expected = bolt_reference_mark(references[i]), found = stream->marks[child];

        if (found == MARK_UNDECIDED) {
            record[RECORD_HEADER_WORDS + left++] = references[i];
        } else if (found == MARK_DAMAGED || (found != expected && found != MARK_ANY_KEY && expected != MARK_ANY_KEY)) {
            stream->marks[page] = MARK_DAMAGED;
            stream->causes[page % CAUSES] = (struct cause){page, child};
            return 0;
        }
    }
    if (left == 0) {
        stream->marks[page] = bolt_reference_mark(own);
        return 0;
    }
    record[0] = own;
    record[1] = left;
    return RECORD_HEADER_WORDS + (size_t)left;
}

static void sweep(struct bolt_stream *stream)
{
    size_t kept = 0;

    for (size_t at = 0; at < stream->pending_words;) {
        const uint32_t *record = stream->pending + at;
        size_t count = record[1];

        kept += resolve(stream, record[0], record + RECORD_HEADER_WORDS, count, kept);
        at += RECORD_HEADER_WORDS + count;
    }
    stream->pending_words = kept;
}

/* Sweeping whenever `pending` has grown by a quarter keeps the total work linear. */
static void accept_node(struct bolt_stream *stream, const struct bolt_node *node)
{
    if (stream->stage != STAGE_PAGES)
        return;
    stream->pending_words += resolve(stream, bolt_reference(node->page, node->mark), node->references,
                                     node->reference_count, stream->pending_words);
    if (stream->pending_words < stream->sweep_at_words)
        return;
    sweep(stream);
    stream->sweep_at_words = stream->pending_words + stream->pending_words / 4 + PENDING_WORDS_MIN;
    if (stream->sweep_at_words + RECORD_HEADER_WORDS + NODE_ELEMENTS_MAX > PENDING_WORDS_MAX)
        stream->stage = STAGE_OVER_LIMIT;
}

/* --- pages --- */
/* If all are taken, the oldest node contains several others. It is almost surely stale, but is not rejected unread. */
static size_t free_node(struct bolt_stream *stream)
{
    size_t oldest = 0;

    for (size_t i = 0; i < OPEN_NODES_MAX; i++) {
        if (!stream->is_open[i])
            return i;
        if (stream->nodes[i].page < stream->nodes[oldest].page)
            oldest = i;
    }
    accept_node(stream, &stream->nodes[oldest]);
    return oldest;
}

static void advance_nodes(struct bolt_stream *stream)
{
    uint64_t page_bytes = stream->meta.page_bytes;
    const struct bolt_window window = {stream->window, (stream->page - 1) * page_bytes,
                                       (stream->page + 1) * page_bytes};

    for (size_t i = 0; i < OPEN_NODES_MAX; i++) {
        enum bolt_progress progress;

        if (!stream->is_open[i])
            continue;
        progress = bolt_node_advance(&stream->nodes[i], &stream->meta, &window);
        stream->is_open[i] = progress == NODE_INCOMPLETE;
        if (progress == NODE_SOUND)
            accept_node(stream, &stream->nodes[i]);
        else if (progress == NODE_DAMAGED)
            stream->marks[stream->nodes[i].page] = MARK_DAMAGED;
    }
}

static void check_page(struct bolt_stream *stream, const uint8_t *bytes)
{
    struct bolt_header header = bolt_header_parse(bytes);

    if (stream->page == stream->meta.freelist)
        stream->has_freelist = header.page == stream->page && header.kind == PAGE_FREELIST;
    if (bolt_node_begins(&stream->meta, stream->page, bytes)) {
        size_t i = free_node(stream);
        bolt_node_init(&stream->nodes[i], &stream->meta, stream->page, bytes);
        stream->is_open[i] = true;
    } else {
        stream->marks[stream->page] = MARK_DAMAGED;
    }
    advance_nodes(stream);
}

static void add_pages(struct bolt_stream *stream, const uint8_t *piece, size_t bytes)
{
    size_t page_bytes = (size_t)stream->meta.page_bytes;
    uint8_t *page = stream->window + page_bytes;

    while (bytes > 0 && stream->stage == STAGE_PAGES && stream->page < stream->meta.page_count) {
        size_t count = page_bytes - stream->page_fill < bytes ? page_bytes - stream->page_fill : bytes;

        memcpy(page + stream->page_fill, piece, count);
        piece += count;
        bytes -= count;
        stream->page_fill += count;
        if (stream->page_fill < page_bytes)
            return;
        if (stream->page >= 2)
            check_page(stream, page);
        memcpy(stream->window, page, page_bytes);
        stream->page++;
        stream->page_fill = 0;
    }
}

/* --- stream --- */
static bool read_head(const void *self, uint64_t offset, uint8_t out[HEADER_BYTES + META_BYTES])
{
    const struct bolt_stream *stream = self;

    if (offset + HEADER_BYTES + META_BYTES > stream->bytes)
        return false;
    memcpy(out, stream->head + offset, HEADER_BYTES + META_BYTES);
    return true;
}

static void finish_head(struct bolt_stream *stream)
{
    struct bolt_meta *meta = &stream->meta;

    if (!bolt_meta_find(read_head, stream, meta) || meta->root < 2 || meta->root >= meta->page_count) {
        stream->stage = STAGE_NO_META;
        return;
    }
    if (meta->page_count <= PAGES_MAX) { /* both take memory only where they are written */
        uint64_t words = meta->page_count * (RECORD_HEADER_WORDS + meta->page_bytes / ELEMENT_BYTES);
        stream->marks = calloc((size_t)meta->page_count, 1);
        stream->pending =
            calloc(words < PENDING_WORDS_MAX ? (size_t)words : PENDING_WORDS_MAX, sizeof *stream->pending);
    }
    stream->stage = stream->marks != NULL && stream->pending != NULL ? STAGE_PAGES : STAGE_OVER_LIMIT;
    stream->sweep_at_words = PENDING_WORDS_MIN;
    add_pages(stream, stream->head, (size_t)stream->bytes);
}

void bolt_stream_add(struct bolt_stream *stream, const void *piece, size_t bytes)
{
    size_t count = 0;

    if (bytes == 0)
        return;
    if (stream->stage == STAGE_HEAD) {
        count = HEAD_BYTES - stream->bytes < bytes ? (size_t)(HEAD_BYTES - stream->bytes) : bytes;
        memcpy(stream->head + stream->bytes, piece, count);
        stream->bytes += count;
        if (stream->bytes == HEAD_BYTES)
            finish_head(stream);
    }
    stream->bytes += bytes - count;
    add_pages(stream, (const uint8_t *)piece + count, bytes - count);
}

static enum data_health verify_tree(struct bolt_stream *stream, struct usher_error *err)
{
    uint32_t page = (uint32_t)stream->meta.root;

    /* Each sweep decides at least one more level of the tree. What stays undecided is part of a cycle. */
    for (unsigned depth = 0; depth < DEPTH_MAX && stream->marks[page] == MARK_UNDECIDED; depth++)
        sweep(stream);
    if (stream->marks[page] >= MARK_ANY_KEY)
        return DATA_INTACT;
    if (stream->marks[page] == MARK_UNDECIDED) {
        usher_error_set(err, "the database is corrupt: its pages refer to each other in a cycle");
        return DATA_DAMAGED;
    }
    for (unsigned depth = 0; depth < DEPTH_MAX && stream->causes[page % CAUSES].page == page; depth++)
        page = stream->causes[page % CAUSES].child;
    usher_error_set(
        err, "the database is corrupt: page %" PRIu32 " is in use, and its contents or references are invalid", page);
    return DATA_DAMAGED;
}

enum data_health bolt_stream_end(struct bolt_stream *stream, struct usher_error *err)
{
    const struct bolt_meta *meta = &stream->meta;

    if (stream->stage == STAGE_HEAD)
        finish_head(stream);
    if (stream->stage == STAGE_NO_META) {
        usher_error_set(err, "the database is corrupt: it has no valid meta page");
        return DATA_DAMAGED;
    }
    if (stream->bytes / meta->page_bytes < meta->page_count) {
        usher_error_set(err, "the database is truncated: it has %" PRIu64 " of its %" PRIu64 " pages",
                        stream->bytes / meta->page_bytes, meta->page_count);
        return DATA_DAMAGED;
    }
    if (stream->stage == STAGE_OVER_LIMIT) {
        usher_error_set(err, "the database is too large or too fragmented to be verified within the memory limit");
        return DATA_HEALTH_UNKNOWN;
    }
    if (meta->freelist != UINT64_MAX && !stream->has_freelist) {
        usher_error_set(err, "the database is corrupt: page %" PRIu64 " is not the freelist that the meta page names",
                        meta->freelist);
        return DATA_DAMAGED;
    }
    return verify_tree(stream, err);
}
