#include "usher/join/connectivity_watch.h"

#include <stdlib.h>

#include "usher/join/ask_members.h"

enum { FIND_MS = 500 };

/* Finds the working client URL of each voter that has several and did not respond to the poll. */
static void find_addresses(struct gauge_asked *asked, const struct world *world, const struct cluster_view *view)
{
    bool wanted[MEMBERS_MAX] = {false}, some_wanted = false;
    struct member_answers answers;

    for (size_t i = 0; i < asked->count; i++) {
        const struct member *voter = member_list_find(&view->list, asked->voters[i]);
        bool is_wanted = voter != NULL && voter->client_urls.count > 1 &&
                         cluster_view_who_answers_as(view, view->cluster, voter->id) == NULL;
        if (is_wanted)
            wanted[voter - view->list.members] = some_wanted = true;
    }
    if (!some_wanted)
        return;
    ask_members(world, view, wanted, deadline_in_ms(FIND_MS), &answers);
    for (size_t i = 0; i < asked->count; i++) {
        size_t at = (size_t)(member_list_find(&view->list, asked->voters[i]) - view->list.members);
        if (answers.address[at] != NULL)
            asked->addresses[i] = answers.address[at];
    }
}

enum gauge_verdict gauge_watch_read(struct gauge_watch *watch, const struct world *world,
                                    const struct cluster_view *view, struct member_id target, struct deadline deadline)
{
    struct gauge_asked *asked = calloc(1, sizeof *asked);
    enum gauge_verdict verdict = GAUGE_UNKNOWN;

    if (asked != NULL && view->live == LIVE_REACHABLE) {
        gauge_choose(asked, view, target);
        find_addresses(asked, world, view);
        world->gauges(world->self, asked->addresses, asked->count, target, deadline, asked->readings);
        verdict = gauge_judge(watch, asked, member_list_voter_count(&view->list), target, world->now_ms(world->self));
    }
    free(asked);
    return verdict;
}
