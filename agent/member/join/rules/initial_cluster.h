/* Renders etcd's --initial-cluster: every member, every peer URL, learners and unstarted ones too. Our own key is our
 * name; every other key is made from the hex member ID, because etcd compares only count and URLs, a member that has
 * not published has no name, and two clusters often use the same pod names. */
#pragma once

#include "usher/cluster/member_list.h"
#include "usher/compiler.h"

/* Returns false and writes "" if the result does not fit, `ours` is not in the list, or a member has no peer URL or one
 * with a comma (etcd 3.4 to 3.7 accept that in a manual member add). */
USHER_MUST_CHECK bool initial_cluster_render(const struct member_list *list, struct member_id ours,
                                             const char *our_name, char *out_text, size_t out_bytes);

/* Renders the value for the bootstrap member, which lists only itself. */
USHER_MUST_CHECK bool initial_cluster_render_alone(const char *our_name, const struct url_list *peer_urls,
                                                   char *out_text, size_t out_bytes);
