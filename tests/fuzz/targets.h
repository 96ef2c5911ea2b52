/* Fuzz targets for the parsers of untrusted input. For any input, a target must return, stay within its buffers, and
 * keep the contract in the parser's header. `make fuzz` feeds every target its corpus and mutations of it, under the
 * address and undefined-behaviour sanitizers. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct fuzz_target {
    const char *name;
    void (*feed)(const char *bytes, size_t length); /* bytes[length] is zero */
    const char *corpus[4]; /* under tests/: a directory of files, or "wire/replies" (the bodies of all versions) */
    const char *only;      /* only corpus files with this name prefix; NULL = all */
};

extern const struct fuzz_target fuzz_etcd[], fuzz_host[], fuzz_kube[], fuzz_age[], fuzz_fold[],
    fuzz_segment[]; /* terminated by a NULL name */

/* Unless `holds`, prints the violated contract and exits. */
void fuzz_require(bool holds, const char *promise);
/* All `size` bytes are still FUZZ_UNTOUCHED. */
bool fuzz_is_untouched(const void *object, size_t size);
bool fuzz_is_terminated(const char *text, size_t size);
enum { FUZZ_UNTOUCHED = 0xa5 };
