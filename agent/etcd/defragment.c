#include "usher/etcd/defragment.h"

#include <stdio.h>

/* A person who waits for minutes may change their mind. */
static void call(struct etcd_client *client, const char *address, const char *path, const char *body,
                 struct deadline deadline, struct etcd_answer *out)
{
    client->gives_way = true;
    etcd_client_call(client, address, path, body, REPLY_BARE, deadline,
                     out); /* 3.6 and later answer a defragmentation with "{}" */
    client->gives_way = false;
}

/* Without "physical" etcd answers when it has only noted the revision, and a file that is written anew right then keeps
 * what was to go. Each member drops by itself: one that refuses, because the others have heard of the revision before,
 * has waited for its own end of it all the same. */
void etcd_client_compact(struct etcd_client *client, const char *address, uint64_t revision, struct deadline deadline,
                         struct etcd_answer *out)
{
    char body[96];

    snprintf(body, sizeof body, "{\"revision\":\"%llu\",\"physical\":true}", (unsigned long long)revision);
    call(client, address, "/v3/kv/compaction", body, deadline, out);
}

void etcd_client_defragment(struct etcd_client *client, const char *address, struct deadline deadline,
                            struct etcd_answer *out)
{
    call(client, address, "/v3/maintenance/defragment", "{}", deadline, out);
}
