/* Reads the quota of the local etcd, but only if the other facts lead to ADD. */
#include "usher/join/observe.h"

void observe_quota(struct usher *usher)
{
    const struct world *world = usher->world;
    struct join_facts *facts = &usher->facts;
    struct etcd_flags flags = {0};

    /* A pod's command line and a process's environment never change, so one successful read is enough. */
    if (facts->quota_bytes != 0 || usher->has_launcher || join_decide(facts).action != JOIN_ADD)
        return;
    world->host.read_etcd_flags(world->self, deadline_in_ms(API_READ_MS), &flags);
    facts->quota_bytes = etcd_flags_quota(&flags);
    usher->has_launcher = flags.has_launcher;
}
