/* Without learner support we vote as soon as we are added, so count the voters that are in sync. All of them are
 * queried here, because a poll stops at the first linearizable read. */
#include "usher/join/ask_members.h"
#include "usher/join/observe.h"

enum { FEW_ENTRIES = 1000 }; /* tolerated lag: clients keep writing during the parallel queries */

void observe_sync(struct usher *usher)
{
    const struct member_list *list = &usher->view.list;
    struct join_facts *facts = &usher->facts;
    struct member_answers answers;
    bool wanted[MEMBERS_MAX] = {false};
    uint64_t most = 0;

    if (join_decide(facts).reason != REASON_ADD_VOTER)
        return;
    for (size_t i = 0; i < list->count; i++)
        wanted[i] = !list->members[i].is_learner;
    ask_members(usher->world, &usher->view, wanted, deadline_in_ms(HEALTH_POLL_MS), &answers);
    for (size_t i = 0; i < list->count; i++)
        if (answers.address[i] != NULL && answers.status[i].raft_applied_index > most)
            most = answers.status[i].raft_applied_index;
    facts->sync_is_asked = true;
    facts->voters_in_sync = 0;
    for (size_t i = 0; i < list->count; i++)
        if (answers.address[i] != NULL && member_id_is_known(answers.status[i].leader) &&
            answers.status[i].raft_applied_index + FEW_ENTRIES >= most)
            facts->voters_in_sync++;
}
