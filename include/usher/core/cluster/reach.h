/* The result of a connection attempt. Only REACH_REFUSED and REACH_NO_NAME prove that no server is there. */
#pragma once

enum reach {
    REACH_UNKNOWN = 0, /* not tried, no response from DNS, or a local error */
    REACH_NO_NAME,     /* DNS reports that the name does not exist */
    REACH_REFUSED,     /* the host refused the connection */
    REACH_SILENT,      /* no response: a network partition, a firewall, or a host that is down */
    REACH_ACCEPTS,     /* the connection was accepted */
};
