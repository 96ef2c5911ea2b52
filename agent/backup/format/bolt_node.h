/* Verifies one B+tree node (a branch or leaf page with its overflow pages) while its bytes pass through a window. A
 * node can have many megabytes, so the check keeps only its element table and resumes where the window ended. */
#pragma once

#include "usher/volume/bolt_format.h"

enum {
    KEY_PREFIX_BYTES = 64, /* longer keys are compared by this prefix */
    NODE_ELEMENTS_MAX = PAGE_BYTES_MAX / ELEMENT_BYTES
};

/* What is known of a page. Values above MARK_ANY_KEY mean "sound", and are a fingerprint of the node's first key. */
enum { MARK_UNDECIDED = 0, MARK_DAMAGED, MARK_ANY_KEY };

/* A page number and a mark in one word. */
enum { PAGES_MAX = 1 << 24 };
static inline uint32_t bolt_reference(uint64_t page, uint8_t mark) { return (uint32_t)page << 8 | mark; }
static inline uint32_t bolt_reference_page(uint32_t reference) { return reference >> 8; }
static inline uint8_t bolt_reference_mark(uint32_t reference) { return (uint8_t)reference; }

/* The bytes from file offset `begin` to `end`. It must hold the newest page and the one before it. */
struct bolt_window {
    const uint8_t *bytes;
    uint64_t begin, end;
};

/* A position in a node's elements. Offsets are those of the file. */
struct bolt_cursor {
    const uint8_t *elements;
    size_t count, index;
    bool is_branch, is_in_value, has_revisions;
    uint64_t at, value_end;
    uint8_t key[KEY_PREFIX_BYTES];
    uint64_t key_bytes;
};

struct bolt_node {
    uint64_t page;
    uint8_t mark; /* the mark that it gets if all its references are sound */
    struct bolt_cursor cursor;
    size_t reference_count;
    uint32_t references[NODE_ELEMENTS_MAX]; /* each with the mark that the page must have */
    uint8_t elements[PAGE_BYTES_MAX];
};

enum bolt_progress { NODE_INCOMPLETE = 0, NODE_SOUND, NODE_DAMAGED };

/* Is `bytes`, which is all of page `page`, the first page of a node with a consistent layout? */
bool bolt_node_begins(const struct bolt_meta *meta, uint64_t page, const uint8_t *bytes);
/* Requires bolt_node_begins(). */
void bolt_node_init(struct bolt_node *node, const struct bolt_meta *meta, uint64_t page, const uint8_t *bytes);
/* Call for each page from the node's first, until the result is not NODE_INCOMPLETE. */
enum bolt_progress bolt_node_advance(struct bolt_node *node, const struct bolt_meta *meta,
                                     const struct bolt_window *window);
