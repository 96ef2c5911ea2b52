/* How long a certificate holds, and when it is time to say that it ends. */
#ifndef USHER_CORE_CERTIFICATE_TIMES_H
#define USHER_CORE_CERTIFICATE_TIMES_H

#include <stdint.h>

/* Seconds since 1970. Zeroed = nothing is known. */
struct certificate_times {
    int64_t from_s, until_s;
};

enum { CERTIFICATE_WARN_S = 14 * 24 * 3600 };

/* From then on whoever renews it should have: two weeks before its end, or in the last tenth of a short life. 0 =
 * nothing is known. */
int64_t certificate_warn_from_s(const struct certificate_times *times);

#endif
