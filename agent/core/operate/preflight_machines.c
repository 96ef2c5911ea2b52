/* Alternative fixes for preflight findings outside Kubernetes, where kubectl and chart values do not apply. */
#include <string.h>

#include "preflight_rows.h"

static const struct {
    const char *name, *fix; /* `name` is that of the row */
} fixes[] = {
    {"version-too-new", "Install etcd {their-version} here, and upgrade all members after the migration"},
    {"version-too-old", "Install etcd {their-version} here"},
    {"version-one-way", "To keep a rollback possible, install etcd {their-version} here"},
    {"other-changers", "Look for timers, scripts and playbooks on the source, and disable them until the migration is "
                       "complete:\nsystemctl list-timers"},
    {"peer-url-taken", "Give this machine its own peer URL: ETCD_INITIAL_ADVERTISE_PEER_URLS, or --peer-url"},
    {"client-url-taken", "Give this machine its own client URL: ETCD_ADVERTISE_CLIENT_URLS, or --client-url"},
    {"peer-port-taken", "Find the process that listens on the port, and stop it:\nss -ltnp"},
    {"certificate-lacks-host", "Issue a certificate that includes the host of the advertised URL: {own-hosts}"},
    {"volume-too-small", "Put the data directory on a file system of {volume} or more, or free up space"},
};

const char *preflight_fix_on_machines(const struct preflight_row *row)
{
    for (size_t i = 0; i < sizeof fixes / sizeof fixes[0]; i++)
        if (strcmp(fixes[i].name, row->name) == 0)
            return fixes[i].fix;
    return row->fix;
}
