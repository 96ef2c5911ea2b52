/* A certificate that an etcd will show: how long it holds, whether it names a host, and what it is for. */
#ifndef USHER_UTIL_CERTIFICATE_H
#define USHER_UTIL_CERTIFICATE_H

#include <openssl/types.h>

#include "usher/core/operate/preflight_findings.h"
#include "usher/util/error.h"

enum { CERTIFICATE_DATES_BYTES = 192 };

USHER_MUST_CHECK bool certificate_times_read(const X509 *certificate, struct certificate_times *out);
/* Does it hold now? Else `out` says since when it does not, or from when on it will, and what time it is here: a clock
 * may be what is wrong. */
bool certificate_is_in_time(const struct certificate_times *times, const char *whose,
                            char out[CERTIFICATE_DATES_BYTES]);
/* "2026-12-31 23:59 UTC" */
void certificate_write_time(int64_t time_s, char out[32]);

/* The first certificate of a PEM file. `host`: a name or an address (IPv6 without brackets); "" = not asked. What
 * cannot be read is UNREADABLE, with the problem. */
void certificate_read(const char *path, const char *host, struct certificate_facts *out);

#endif
