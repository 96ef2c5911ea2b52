#include "usher/member/join/observe.h"

#include <stdlib.h>

enum { FIND_MS = 500 };

/* Finds the working client URL of each voter that has several and did not respond to the poll. */
static void find_addresses(struct connectivity_sample *asked, const struct world *world,
                           const struct cluster_view *view)
{
    bool wanted[MEMBERS_MAX] = {false};
    struct survey survey;

    for (size_t i = 0; i < asked->count; i++) {
        const struct member *voter = member_list_find(&view->list, asked->voters[i]);
        bool is_wanted = voter != NULL && voter->client_urls.count > 1 &&
                         cluster_view_find_endpoint(view, view->cluster, voter->id) == NULL;
        if (is_wanted)
            wanted[voter - view->list.members] = true;
    }
    survey_members(world, view, wanted, deadline_in_ms(FIND_MS), &survey);
    for (size_t i = 0; i < asked->count; i++) {
        size_t at = (size_t)(member_list_find(&view->list, asked->voters[i]) - view->list.members);
        if (survey.of[at].address != NULL)
            asked->addresses[i] = survey.of[at].address;
    }
}

enum peer_connectivity connectivity_watch_read(struct connectivity_watch *watch, const struct world *world,
                                               const struct cluster_view *view, struct member_id target,
                                               struct deadline deadline)
{
    struct connectivity_sample *asked = calloc(1, sizeof *asked);
    enum peer_connectivity verdict = CONNECTIVITY_UNKNOWN;

    if (asked != NULL && view->live == LIVE_REACHABLE) {
        peer_connectivity_choose(asked, view, target);
        find_addresses(asked, world, view);
        survey_peer_metrics(world, asked->addresses, asked->count, target, deadline, asked->readings);
        verdict =
            peer_connectivity_judge(watch, asked, member_list_voter_count(&view->list), target, world_now_ms(world));
    }
    free(asked);
    return verdict;
}
