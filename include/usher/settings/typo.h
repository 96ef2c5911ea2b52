/* What a person may have meant who typed a word that nobody knows. */
#ifndef USHER_SETTINGS_TYPO_H
#define USHER_SETTINGS_TYPO_H

#include <stdbool.h>
#include <stddef.h>

/* One slip of the finger lies between them: a letter too many, too few or wrong, or two that changed places. `typed`
 * needs no end. */
bool typo_is_of(const char *typed, size_t length, const char *known);

#endif
