/* How large may the database become in the etcd that will run here? Asked only where all else says ADD. */
#include "usher/join/observe.h"

void observe_quota(struct usher *usher)
{
    const struct world *world = usher->world;
    struct join_facts *facts = &usher->facts;
    struct etcd_flags flags = {0};

    /* A pod's command line never changes, and a process's variables neither: known once, known for good. */
    if (facts->quota_bytes != 0 || usher->has_launcher || world->own_flags == NULL ||
        join_decide(facts).action != JOIN_ADD)
        return;
    world->own_flags(world->self, deadline_in_ms(API_READ_MS), &flags);
    facts->quota_bytes = etcd_flags_quota(&flags);
    usher->has_launcher = flags.has_launcher;
}
