/* What is known about a certificate, and when to warn about its expiry. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "usher/cluster/ids.h"
#include "usher/cluster/probe_result.h"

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

/* A certificate that was read from a file. */
enum certificate_state { CERTIFICATE_NOT_GIVEN = 0, CERTIFICATE_UNREADABLE, CERTIFICATE_READ };
struct certificate_facts {
    enum certificate_state state;
    int64_t left_s;      /* until it expires; also 0 if it is not yet valid */
    enum tri holds_host; /* it covers the host of our URL */
    enum tri serves;     /* it is valid for server authentication, not only for clients */
    char problem[PROBLEM_BYTES];
    struct certificate_times times;
};
