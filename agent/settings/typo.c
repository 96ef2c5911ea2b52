#include "usher/settings/typo.h"

#include <string.h>

bool typo_is_of(const char *typed, size_t length, const char *known)
{
    size_t known_length = strlen(known), shorter = length < known_length ? length : known_length, same = 0, tail = 0;

    while (same < shorter && typed[same] == known[same])
        same++;
    while (same + tail < shorter && typed[length - 1 - tail] == known[known_length - 1 - tail])
        tail++;
    length -= same + tail; /* the differing middle part */
    known_length -= same + tail;
    if (length == 2 && known_length == 2)
        return typed[same] == known[same + 1] && typed[same + 1] == known[same];
    return length <= 1 && known_length <= 1 && length + known_length > 0 && shorter > 1;
}
