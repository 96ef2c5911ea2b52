#include "voters.h"

#include <stdlib.h>
#include <string.h>

enum { ASK_MS = 1000 };

static void take_list(const struct member_list *list, const struct iteration *iteration, struct voters *out)
{
    out->count = 0;
    out->is_from_etcd = true;
    for (size_t i = 0; i < list->count; i++) {
        const struct member *member = &list->members[i];
        out->may_be_more |= cluster_view_may_vote(&iteration->usher->view, iteration->cluster, member);
        if (member->is_learner) {
            out->learners[out->learner_count++] = member->id;
            continue;
        }
        out->ids[out->count] = member->id;
        memcpy(out->peer_urls[out->count++], member->peer_urls.url[0],
               URL_BYTES); /* "" if it has none: the list was zeroed */
    }
}

void voters_read(const struct iteration *iteration, struct voters *out)
{
    const struct usher *usher = iteration->usher;
    const struct world *world = usher->world;
    struct member_list *list = calloc(1, sizeof *list);
    struct cluster_id cluster = {0};
    struct member_id from = {0};

    out->may_be_more = out->is_from_etcd = false;
    out->learner_count = 0;
    out->count = usher->state_file.voter_count;
    memcpy(out->ids, usher->state_file.voters, sizeof out->ids);
    memcpy(out->peer_urls, usher->state_file.voter_urls, sizeof out->peer_urls);
    if (list != NULL &&
        world->etcd.read_local_members(world->self, usher->settings->local_endpoint, deadline_in_ms(ASK_MS), &cluster,
                                       &from, list) &&
        cluster_id_equals(cluster, iteration->cluster) && member_id_equals(from, iteration->id))
        take_list(list, iteration, out);
    free(list);
}
