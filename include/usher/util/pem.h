/* Reads PEM as Go does, and therefore etcd. Go skips a blank line within a block. OpenSSL takes it for the end of the
 * block's headers, and rejects the block. */
#pragma once

#include <openssl/types.h>

#include "usher/util/bounded_text.h"

/* Removes the lines that have only white space, and erases the bytes that this frees. Returns true if there were any.
 */
bool pem_drop_blank_lines(struct bounded_text *text);
/* Returns a copy of the text without those lines, for OpenSSL's PEM_read_bio functions; NULL if out of memory. Release
 * it with BIO_free(), which erases it. */
BIO *pem_open(const char *text, size_t bytes);
