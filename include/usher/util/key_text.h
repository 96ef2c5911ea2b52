/* Shows an etcd key, which is any bytes that a client chose, so that it can control neither a terminal nor a shell. */
#pragma once

#include <stddef.h>

enum { KEY_TEXT_BYTES = 1024 };

/* Writes the key as one word of bash or zsh, in printable ASCII, and returns `out`. A key with only letters, digits and
 * "/._-:@%+=," is unchanged. Any other is quoted as $'...', with \xNN for a byte that is not printable. If the text
 * does not fit, it is shortened, and ends with "'...". */
const char *key_text(const void *key, size_t bytes, char out[KEY_TEXT_BYTES]);
