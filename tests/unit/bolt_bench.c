/* Builds small bbolt databases for tests. */
#include "bolt_bench.h"

#include <stdlib.h>
#include <string.h>

#include "scratch.h"

void bolt_put(uint8_t *at, uint64_t value, size_t bytes)
{
    for (size_t i = 0; i < bytes; i++)
        at[i] = (uint8_t)(value >> 8 * i);
}

void bolt_page(uint8_t *pages, unsigned number, unsigned kind, unsigned count)
{
    bolt_put(pages + number * BOLT_PAGE, number, 8);
    bolt_put(pages + number * BOLT_PAGE + 8, kind, 2);
    bolt_put(pages + number * BOLT_PAGE + 10, count, 2);
}

static void meta(uint8_t *pages, unsigned number, uint64_t root, uint64_t transaction)
{
    uint8_t *at = pages + number * BOLT_PAGE + 16;
    uint64_t sum = 0xcbf29ce484222325ULL;

    bolt_page(pages, number, 4, 0);
    bolt_put(at, 0xED0CDAED, 4);
    bolt_put(at + 4, 2, 4);
    bolt_put(at + 8, BOLT_PAGE, 4);
    bolt_put(at + 16, root, 8);
    bolt_put(at + 32, UINT64_MAX, 8); /* no freelist page, as in etcd */
    bolt_put(at + 40, BOLT_PAGES, 8);
    bolt_put(at + 48, transaction, 8);
    for (unsigned i = 0; i < 56; i++)
        sum = (sum ^ at[i]) * 0x100000001b3ULL;
    bolt_put(at + 56, sum, 8);
}

void bolt_make(uint8_t *pages)
{
    uint8_t *root = pages + 2 * BOLT_PAGE + 16, *branch = pages + 3 * BOLT_PAGE + 16;

    meta(pages, 0, 5, 6); /* the older meta page, whose root is a single leaf */
    meta(pages, 1, 2, 7);
    bolt_page(pages, 2, 2, 1);
    bolt_put(root, 1, 4);
    bolt_put(root + 4, 16, 4);
    bolt_put(root + 8, 1, 4);
    bolt_put(root + 12, 16, 4);
    root[16] = 'k';
    bolt_put(root + 17, 3, 8);
    bolt_page(pages, 3, 1, 2);
    bolt_put(branch + 8, 4, 8);
    bolt_put(branch + 24, 5, 8);
    bolt_page(pages, 4, 2, 0);
    bolt_page(pages, 5, 2, 0);
}

void bolt_give_bucket(uint8_t *pages, const char *name, const char *key, uint64_t big_endian)
{
    size_t length = strlen(name), key_length = strlen(key);
    uint8_t *element = pages + 3 * BOLT_PAGE + 16;

    bolt_make(pages);
    bolt_put(pages + 2 * BOLT_PAGE + 16 + 8, length, 4);
    memcpy(pages + 2 * BOLT_PAGE + 32, name, length);
    bolt_put(pages + 2 * BOLT_PAGE + 32 + length, 3, 8);
    bolt_page(pages, 3, 2, 1);
    memset(element, 0, 16);
    bolt_put(element + 4, 16, 4);
    bolt_put(element + 8, key_length, 4);
    memcpy(element + 16, key, key_length);
    for (size_t i = 0; i < 8; i++)
        element[16 + key_length + i] = (uint8_t)(big_endian >> (56 - 8 * i));
}

void bolt_give_text(uint8_t *pages, const char *name, const char *key, const char *text)
{
    uint8_t *element = pages + 3 * BOLT_PAGE + 16;

    bolt_give_bucket(pages, name, key, 0);
    bolt_put(element + 12, strlen(text), 4);
    memcpy(element + 16 + strlen(key), text, strlen(text));
}

void bolt_lay_applied(const char *data_dir, uint64_t index)
{
    uint8_t *pages = calloc(1, BOLT_BYTES);

    if (pages == NULL)
        abort();
    bolt_give_bucket(pages, "meta", "consistent_index", index);
    scratch_write(scratch_path("%s/member/snap/db", data_dir), pages, BOLT_BYTES);
    free(pages);
}
