/* What the fuzz targets share. A function that fails ends the process, and so does a call of socket().
 *
 * A target can replace a function F by defining __wrap_F, if F is in the Makefile's FUZZ_WRAPPED. */
#pragma once

#include <limits.h>
#include <stdbool.h>
#include <stddef.h>

/* Unless `holds`, prints the violated contract and aborts. */
void fuzz_require(bool holds, const char *contract);

enum { FUZZ_UNTOUCHED = 0xa5 };
/* All `size` bytes are still FUZZ_UNTOUCHED. */
bool fuzz_is_untouched(const void *object, size_t size);
bool fuzz_is_terminated(const char *text, size_t size);

/* Returns a terminated copy without spare bytes, so that the sanitizer detects an overrun. The caller frees it. */
void *fuzz_copy(const void *bytes, size_t length);

/* For parsers that take a path: a directory in memory, with the subdirectories member/snap and member/wal. It is
 * deleted when the process exits, unless the target has failed. */
const char *fuzz_directory(void);
/* Writes the path of `name` in that directory, and returns `out`. */
const char *fuzz_path(const char *name, char out[PATH_MAX]);
/* Creates or replaces the file `name` in that directory. */
void fuzz_write_file(const char *name, const void *bytes, size_t length);
