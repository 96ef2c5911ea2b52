/* A certificate's validity period, and when to warn about its expiry. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

/* Seconds since the Unix epoch. Zeroed = unknown. */
struct certificate_times {
    int64_t from_s, until_s;
    bool is_of_issuer; /* for a chain: a CA in it expires first, and these are its times */
    bool is_untrusted; /* for a chain: it leads to none of the trusted CAs */
};

/* The time that an operator needs to renew a certificate. */
enum { CERTIFICATE_WARN_S = 14 * 24 * 3600 };

/* Returns the time by which the certificate should have been renewed: two weeks before it expires, or a tenth of its
 * lifetime before, if that is shorter. Returns 0 if the times are unknown. */
int64_t certificate_warn_from_s(const struct certificate_times *times);
