/* Typo detection, for "did you mean" suggestions. */
#ifndef USHER_SETTINGS_TYPO_H
#define USHER_SETTINGS_TYPO_H

#include <stdbool.h>
#include <stddef.h>

/* Returns true if the words differ by one inserted, missing or wrong letter, or by two swapped adjacent letters.
 * `typed` need not be zero-terminated. */
bool typo_is_of(const char *typed, size_t length, const char *known);

#endif
