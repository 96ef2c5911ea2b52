/* Changes etcd's membership, and compacts its history. */
#include <assert.h>
#include <stdio.h>

#include "usher/client/etcd/etcd_client.h"
#include "usher/client/etcd/etcd_wire.h"
#include "usher/client/etcd/maintenance.h"
#include "usher/destructive/destructive.h"

static void add_member(struct etcd_client *client, const char *address, const struct url_list *peer_urls,
                       const char *end, struct deadline deadline, struct etcd_answer *out, struct member_list *out_list)
{
    struct bounded_text body = {.max_bytes = MEMBER_URLS_MAX * URL_BYTES + 128};

    etcd_wire_write_urls(&body, "{\"peerURLs\":", peer_urls, end);
    etcd_client_add(client, address, bounded_text_c(&body), deadline, out, out_list);
    bounded_text_done(&body);
}

static void call_with_id(struct etcd_client *client, const char *address, const char *path, struct member_id id,
                         struct deadline deadline, struct etcd_answer *out)
{
    char body[96];

    snprintf(body, sizeof body, "{\"ID\":\"%llu\"}", (unsigned long long)id.value);
    etcd_client_call(client, address, path, body, REPLY_HEADER, deadline, out);
}

static void add_learner(void *self, const char *address, const struct url_list *peer_urls, struct deadline deadline,
                        struct etcd_answer *out, struct member_list *out_list)
{
    add_member(self, address, peer_urls, ",\"isLearner\":true}", deadline, out, out_list);
}

static void add_voter(void *self, const char *address, const struct url_list *peer_urls, struct deadline deadline,
                      struct etcd_answer *out, struct member_list *out_list)
{
    add_member(self, address, peer_urls, "}", deadline, out, out_list);
}

static void promote(void *self, const char *address, struct member_id id, struct deadline deadline,
                    struct etcd_answer *out)
{
    call_with_id(self, address, "/v3/cluster/member/promote", id, deadline, out);
}

static void remove_member(void *self, const char *address, struct member_id id, struct deadline deadline,
                          struct etcd_answer *out)
{
    call_with_id(self, address, "/v3/cluster/member/remove", id, deadline, out);
}

static void update_peer_urls(void *self, const char *address, struct member_id id, const struct url_list *peer_urls,
                             struct deadline deadline, struct etcd_answer *out)
{
    struct bounded_text body = {.max_bytes = MEMBER_URLS_MAX * URL_BYTES + 128};
    char prefix[96];

    assert(peer_urls->count > 0); /* an empty list makes etcd panic, also on every restart */
    snprintf(prefix, sizeof prefix, "{\"ID\":\"%llu\",\"peerURLs\":", (unsigned long long)id.value);
    etcd_wire_write_urls(&body, prefix, peer_urls, "}");
    etcd_client_call(self, address, "/v3/cluster/member/update", bounded_text_c(&body), REPLY_HEADER, deadline, out);
    bounded_text_done(&body);
}

const struct destructive_api destructive_calls = {
    .add_learner = add_learner,
    .add_voter = add_voter,
    .promote = promote,
    .remove = remove_member,
    .update_peer_urls = update_peer_urls,
    .compact = etcd_client_compact,
};
