/* Builds a small bbolt database: two meta pages, the root page, and the pages of one bucket. */
#pragma once

#include <stddef.h>
#include <stdint.h>

/* `pages` is a buffer of BOLT_BYTES that is initially zeroed. */
enum { BOLT_PAGE = 4096, BOLT_PAGES = 6, BOLT_BYTES = BOLT_PAGES * BOLT_PAGE };

void bolt_put(uint8_t *at, uint64_t value, size_t bytes); /* little-endian */
void bolt_page(uint8_t *pages, unsigned number, unsigned kind, unsigned count);
/* Page 2 is the root leaf with the bucket "k". The bucket's root is branch page 3, which points to the leaf pages 4
 * and 5. */
void bolt_make(uint8_t *pages);
/* Like bolt_make(), but with a bucket `name` that has one key, instead of "k". */
void bolt_give_bucket(uint8_t *pages, const char *name, const char *key, uint64_t big_endian);
/* Like bolt_give_bucket(), with a string value. */
void bolt_give_text(uint8_t *pages, const char *name, const char *key, const char *text);
/* Replaces the database of scratch_lay_member() with one whose applied Raft index is `index`. */
void bolt_lay_applied(const char *data_dir, uint64_t index);
