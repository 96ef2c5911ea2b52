/* What a probe of a URL found: whether anything listens there, and what it is. */
#pragma once

#include <stdint.h>

enum { PROBLEM_BYTES = 256 };

/* The result of a connection attempt. Only REACH_REFUSED and REACH_NO_NAME prove that no server is there. */
enum reach {
    REACH_UNKNOWN = 0, /* not tried, no response from DNS, or a local error */
    REACH_NO_NAME,     /* DNS reports that the name does not exist */
    REACH_REFUSED,     /* the host refused the connection */
    REACH_TIMEOUT,     /* no response: a network partition, a firewall, or a host that is down */
    REACH_ACCEPTS,     /* the connection was accepted */
};

/* The result of an HTTP probe of etcd's peer or client port, or of a preflight that holds the port of a future etcd. */
enum port_result {
    PORT_UNKNOWN = 0,      /* not probed, or a local error prevented the probe */
    PORT_NO_REPLY,         /* no connection, or no response on it */
    PORT_OTHER,            /* any other response, such as from a proxy, or from a TLS port probed with plain HTTP */
    PORT_ETCD,             /* it reports an etcd version */
    PORT_PREFLIGHT,        /* `etcd-usher preflight`; `text` has its greeting */
    PORT_SERVER_UNTRUSTED, /* its certificate is not signed by our CA, or does not cover the URL's host */
    PORT_CLIENT_REJECTED,  /* it requires a client certificate, and ours is missing or rejected */
    PORT_FILES_UNUSABLE,   /* it accepts connections, but our certificate, key or CA file cannot be loaded */
};

struct port_answer {
    enum port_result result;
    int64_t took_ms; /* the response time; on a reused connection this is the round-trip time */
    /* The remote clock is ahead by at least this much (negative: behind); 0 = no skew detected. */
    int64_t clock_skew_ms;
    char text[PROBLEM_BYTES]; /* the greeting, or the network error */
};
