/* A temporary file without a name, so that neither a failure nor SIGKILL leaves its content behind. For a file that
 * gets a name once it is complete, see atomic_file.h. */
#pragma once

#include "usher/compiler.h"

/* Creates the file on the file system of `directory`. Returns a descriptor for reading and writing, which the caller
 * closes, or -1 with errno set. Ignores SIGXFSZ from then on, so that exceeding the file size limit is a write error.
 */
USHER_MUST_CHECK int temporary_file_open(const char *directory);
