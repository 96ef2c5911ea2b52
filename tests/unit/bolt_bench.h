/* A small database as bbolt writes it: two pages that say where it begins, its root, and the pages of one bucket. */
#pragma once

#include <stddef.h>
#include <stdint.h>

/* Each function takes BOLT_BYTES of `pages`, zeroed at first. */
enum { BOLT_PAGE = 4096, BOLT_PAGES = 6, BOLT_BYTES = BOLT_PAGES * BOLT_PAGE };

void bolt_put(uint8_t *at, uint64_t value, size_t bytes); /* the lowest byte first */
void bolt_page(uint8_t *pages, unsigned number, unsigned kind, unsigned count);
/* Page 2: the root's leaf with the bucket "k", whose root is branch 3, which leads to the leaves 4 and 5. */
void bolt_make(uint8_t *pages);
/* Instead of "k" a bucket with one element. */
void bolt_give_bucket(uint8_t *pages, const char *name, const char *key, uint64_t big_endian);
/* The same with a text for its value. */
void bolt_give_text(uint8_t *pages, const char *name, const char *key, const char *text);
/* Beside what scratch_lay_member() laid: this member has applied raft's log up to `index`. */
void bolt_lay_applied(const char *data_dir, uint64_t index);
