#include "usher/etcd/defragment.h"

#include <stdio.h>

#include "client_parts.h"

/* These calls can take minutes, so the user must be able to interrupt them; the outcome is then unknown. 3.6 and later
 * answer a defragmentation with "{}". */
static void call_interruptibly(struct etcd_client *client, const char *address, const char *path, const char *body,
                               struct deadline deadline, struct etcd_answer *out)
{
    const struct etcd_request request = {.path = path, .body = body, .can_be_interrupted = true};
    etcd_send_write(client, address, request, REPLY_BARE, deadline, out, NULL);
}

/* Without "physical", etcd responds as soon as it has recorded the revision, and an immediate defragmentation keeps the
 * compacted data. Each member compacts on its own. A member that rejects the call because the revision is already
 * compacted has still waited for its own compaction to finish. */
void etcd_client_compact(struct etcd_client *client, const char *address, uint64_t revision, struct deadline deadline,
                         struct etcd_answer *out)
{
    char body[96];

    snprintf(body, sizeof body, "{\"revision\":\"%llu\",\"physical\":true}", (unsigned long long)revision);
    call_interruptibly(client, address, "/v3/kv/compaction", body, deadline, out);
}

void etcd_client_defragment(struct etcd_client *client, const char *address, struct deadline deadline,
                            struct etcd_answer *out)
{
    call_interruptibly(client, address, "/v3/maintenance/defragment", "{}", deadline, out);
}
