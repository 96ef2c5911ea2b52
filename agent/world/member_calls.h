/* The membership changes and other writes of struct world. Each is one call to one address, without checking which etcd
 * is there. `self` is struct real_world. */
#ifndef AGENT_WORLD_MEMBER_CALLS_H
#define AGENT_WORLD_MEMBER_CALLS_H

#include "usher/io/world.h"

void world_add_learner(void *self, const char *address, const struct url_list *peer_urls, struct deadline deadline,
                       struct etcd_answer *out, struct member_list *out_list);
void world_add_voter(void *self, const char *address, const struct url_list *peer_urls, struct deadline deadline,
                     struct etcd_answer *out, struct member_list *out_list);
void world_promote(void *self, const char *address, struct member_id id, struct deadline deadline,
                   struct etcd_answer *out);
void world_remove_member(void *self, const char *address, struct member_id id, struct deadline deadline,
                         struct etcd_answer *out);
void world_move_leader(void *self, const char *address, struct member_id to, struct deadline deadline,
                       struct etcd_answer *out);
void world_update_peer_urls(void *self, const char *address, struct member_id id, const struct url_list *peer_urls,
                            struct deadline deadline, struct etcd_answer *out);
void world_propose_noop(void *self, const char *address, struct deadline deadline, struct etcd_answer *out);
void world_refresh_free_pages(void *self, const char *address, struct deadline deadline, struct etcd_answer *out);

#endif
