/* What answers an HTTP request at a URL, whoever listens there: a peer port, a client port, or a preflight that holds
 * the port of an etcd to come. */
#ifndef USHER_CORE_PORT_ANSWER_H
#define USHER_CORE_PORT_ANSWER_H

#include <stdint.h>

#include "usher/core/cluster/cluster_view.h"

enum port_word {
    PORT_UNKNOWN = 0,  /* not asked, or this machine could not even try */
    PORT_SILENT,       /* no connection, or one on which nothing was said */
    PORT_OTHER,        /* an answer that is neither of the next two: a proxy, a TLS port that was asked in plain HTTP */
    PORT_ETCD,         /* it tells a version of etcd */
    PORT_PREFLIGHT,    /* `etcd-usher preflight`; `text` has its greeting */
    PORT_WE_DISTRUST,  /* its certificate is not of our authority, or does not hold the host of the URL */
    PORT_DISTRUSTS_US, /* it wants a certificate, and not this one or none */
};

struct port_answer {
    enum port_word word;
    int64_t took_ms; /* of an answer; on a connection that stood before it is the round trip */
    int64_t
        clock_off_ms; /* their clock is ahead of ours by at least so much, or behind (negative); 0 = it may be right */
    char text[PROBLEM_BYTES]; /* a greeting, or the network's words */
};

#endif
