#include "member_poll.h"

enum { ASK_MS = 1000 };

void voices_begin(struct voices *voices, struct member_id about, const char *address)
{
    *voices = (struct voices){.about = about, .count = 1, .addresses = {address}};
}

size_t voices_add(struct voices *voices, const char *address)
{
    for (size_t i = 0; i < voices->count; i++)
        if (voices->addresses[i] != NULL && url_equals(voices->addresses[i], address))
            return i;
    if (voices->count == VOICES_MAX)
        return 0;
    voices->addresses[voices->count] = address;
    return voices->count++;
}

void voices_add_voters(struct voices *voices, const struct turn *turn)
{
    const struct usher *usher = turn->usher;
    const struct member_list *list = &usher->view.list;
    bool is_wrong = member_list_voter_count(list) == 0; /* every cluster has a voter */

    voices->tells_gauges = true;
    for (size_t i = 0; i < list->count; i++) {
        const struct member *member = &list->members[i];
        const char *address = member_id_equals(member->id, turn->id) ? usher->settings->local_endpoint
                                                                     : usher_address_of(usher, member->id);
        bool votes = !member->is_learner || (is_wrong && cluster_view_may_vote(&usher->view, turn->cluster, member));
        if (!votes || member_id_equals(member->id, voices->about))
            continue;
        voices->voters[voices->voter_count++] = member->id;
        if (address != NULL)
            (void)voices_add(voices, address);
    }
}

void voices_ask(struct voices *voices, const struct turn *turn)
{
    const struct world *world = turn->usher->world;
    int64_t began_ms = world->now_ms(world->self);

    if (voices->addresses[0] == NULL)
        return;
    if (voices->tells_gauges)
        world->hear(world->self, voices->addresses, voices->count, voices->about, deadline_in_ms(ASK_MS),
                    voices->statuses, voices->known, voices->gauges);
    else
        world->statuses(world->self, voices->addresses, voices->count, deadline_in_ms(ASK_MS), voices->statuses,
                        voices->known);
    voices->took_ms = world->now_ms(world->self) - began_ms;
}

size_t voices_find(const struct voices *voices, const struct turn *turn, struct member_id id)
{
    for (size_t i = 1; i < voices->count; i++)
        if (voices->known[i] && member_id_equals(voices->statuses[i].member, id) &&
            !cluster_id_differs(voices->statuses[i].cluster, turn->cluster))
            return i;
    return 0;
}
