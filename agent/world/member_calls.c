#include "member_calls.h"

#include <assert.h>
#include <stdio.h>

#include "usher/etcd/etcd_wire.h"
#include "usher/util/bounded_text.h"
#include "usher/world/real_world.h"

static void add_member(struct real_world *real, const char *address, const struct url_list *peer_urls, const char *end,
                       struct deadline deadline, struct etcd_answer *out, struct member_list *out_list)
{
    struct bounded_text body;

    bounded_text_init(&body, MEMBER_URLS_MAX * URL_BYTES + 128);
    etcd_wire_write_urls(&body, "{\"peerURLs\":", peer_urls, end);
    etcd_client_add(&real->client, address, bounded_text_c(&body), deadline, out, out_list);
    bounded_text_done(&body);
}

void world_add_learner(void *self, const char *address, const struct url_list *peer_urls, struct deadline deadline,
                       struct etcd_answer *out, struct member_list *out_list)
{
    add_member(self, address, peer_urls, ",\"isLearner\":true}", deadline, out, out_list);
}

void world_add_voter(void *self, const char *address, const struct url_list *peer_urls, struct deadline deadline,
                     struct etcd_answer *out, struct member_list *out_list)
{
    add_member(self, address, peer_urls, "}", deadline, out, out_list);
}

static void call_with_id(struct real_world *real, const char *address, const char *path, const char *key,
                         struct member_id id, enum reply_kind kind, struct deadline deadline, struct etcd_answer *out)
{
    char body[96];

    snprintf(body, sizeof body, "{\"%s\":\"%llu\"}", key, (unsigned long long)id.value);
    etcd_client_call(&real->client, address, path, body, kind, deadline, out);
}

void world_promote(void *self, const char *address, struct member_id id, struct deadline deadline,
                   struct etcd_answer *out)
{
    call_with_id(self, address, "/v3/cluster/member/promote", "ID", id, REPLY_HEADER, deadline, out);
}

void world_remove_member(void *self, const char *address, struct member_id id, struct deadline deadline,
                         struct etcd_answer *out)
{
    call_with_id(self, address, "/v3/cluster/member/remove", "ID", id, REPLY_HEADER, deadline, out);
}

void world_move_leader(void *self, const char *address, struct member_id to, struct deadline deadline,
                       struct etcd_answer *out)
{
    call_with_id(self, address, "/v3/maintenance/transfer-leadership", "targetID", to, REPLY_BARE, deadline, out);
}

void world_update_peer_urls(void *self, const char *address, struct member_id id, const struct url_list *peer_urls,
                            struct deadline deadline, struct etcd_answer *out)
{
    struct real_world *real = self;
    struct bounded_text body;
    char prefix[96];

    assert(peer_urls->count > 0); /* an empty list makes etcd panic, also on every restart */
    snprintf(prefix, sizeof prefix, "{\"ID\":\"%llu\",\"peerURLs\":", (unsigned long long)id.value);
    bounded_text_init(&body, MEMBER_URLS_MAX * URL_BYTES + 128);
    etcd_wire_write_urls(&body, prefix, peer_urls, "}");
    etcd_client_call(&real->client, address, "/v3/cluster/member/update", bounded_text_c(&body), REPLY_HEADER, deadline,
                     out);
    bounded_text_done(&body);
}

void world_propose_noop(void *self, const char *address, struct deadline deadline, struct etcd_answer *out)
{
    struct real_world *real = self;
    etcd_client_call(&real->client, address, "/v3/maintenance/alarm", "{\"action\":\"GET\"}", REPLY_HEADER, deadline,
                     out);
}

void world_refresh_free_pages(void *self, const char *address, struct deadline deadline, struct etcd_answer *out)
{
    struct real_world *real = self;
    etcd_client_call(&real->client, address, "/v3/lease/grant", "{\"TTL\":\"1\"}", REPLY_HEADER, deadline, out);
}
