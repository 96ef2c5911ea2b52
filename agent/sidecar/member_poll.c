#include "member_poll.h"

enum { ASK_MS = 1000 };

const char *member_poll_address_of(const struct iteration *iteration, struct member_id id)
{
    const struct usher *usher = iteration->usher;
    return member_id_equals(id, iteration->id) ? usher->settings->local_endpoint : usher_address_of(usher, id);
}

void member_poll_begin(struct member_poll *member_poll, struct member_id about, const char *address)
{
    *member_poll = (struct member_poll){.about = about, .count = 1, .addresses = {address}};
}

size_t member_poll_add(struct member_poll *member_poll, const char *address)
{
    for (size_t i = 0; i < member_poll->count; i++)
        if (member_poll->addresses[i] != NULL && url_equals(member_poll->addresses[i], address))
            return i;
    if (member_poll->count == MEMBER_POLL_MAX)
        return 0;
    member_poll->addresses[member_poll->count] = address;
    return member_poll->count++;
}

void member_poll_add_voters(struct member_poll *member_poll, const struct iteration *iteration)
{
    const struct usher *usher = iteration->usher;
    const struct member_list *list = &usher->view.list;
    bool is_wrong = member_list_voter_count(list) == 0; /* every cluster has a voter */

    member_poll->reads_metrics = true;
    for (size_t i = 0; i < list->count; i++) {
        const struct member *member = &list->members[i];
        const char *address = member_poll_address_of(iteration, member->id);
        bool votes =
            !member->is_learner || (is_wrong && cluster_view_may_vote(&usher->view, iteration->cluster, member));
        if (!votes || member_id_equals(member->id, member_poll->about))
            continue;
        member_poll->voters[member_poll->voter_count++] = member->id;
        if (address != NULL)
            (void)member_poll_add(member_poll, address);
    }
}

void member_poll_run(struct member_poll *member_poll, const struct iteration *iteration)
{
    const struct world *world = iteration->usher->world;
    int64_t began_ms = iteration_now_ms(iteration);

    if (member_poll->addresses[0] == NULL)
        return;
    if (member_poll->reads_metrics)
        world->etcd.read_statuses_and_metrics(world->self, member_poll->addresses, member_poll->count,
                                              member_poll->about, deadline_in_ms(ASK_MS), member_poll->statuses,
                                              member_poll->known, member_poll->gauges);
    else
        world->etcd.read_statuses(world->self, member_poll->addresses, member_poll->count, deadline_in_ms(ASK_MS),
                                  member_poll->statuses, member_poll->known);
    member_poll->took_ms = iteration_now_ms(iteration) - began_ms;
}

size_t member_poll_find(const struct member_poll *member_poll, const struct iteration *iteration, struct member_id id)
{
    for (size_t i = 1; i < member_poll->count; i++)
        if (member_poll->known[i] && member_id_equals(member_poll->statuses[i].member, id) &&
            !cluster_id_differs(member_poll->statuses[i].cluster, iteration->cluster))
            return i;
    return 0;
}
