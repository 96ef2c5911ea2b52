#include "url_witness.h"

#include <stdlib.h>

#include "usher/member/join/observe.h"

enum { ASK_MS = 1000, TRY_MS = 2000 };

/* By index in the member list. The entries of learners and of our own member stay zeroed. */
struct voter_reports {
    struct agent_report agents[MEMBERS_MAX];
    struct url_change changes[MEMBERS_MAX];
};

/* The caller frees the result; NULL = out of memory. The client URL of a member that changes its address may not work
 * yet, so its agent is also asked at the registered peer URL. */
static struct voter_reports *ask_voters(const struct iteration *iteration)
{
    const struct usher *usher = iteration->usher;
    struct voter_reports *reports = calloc(1, sizeof *reports);
    struct member_query queries[2 * MEMBERS_MAX];
    size_t count = 0;

    for (size_t i = 0; reports != NULL && i < usher->view.list.count; i++) {
        const struct member *member = &usher->view.list.members[i];
        struct agent_query agent = {.member = member->id,
                                    .url = member->client_urls.url[0],
                                    .report = &reports->agents[i],
                                    .url_change = &reports->changes[i]};

        if (member->is_learner || member_id_equals(member->id, iteration->id))
            continue;
        queries[count++] = (struct member_query){.agent = agent};
        agent.url = member->peer_urls.url[0];
        if (!url_has_host_of(agent.url, member->client_urls.url[0]))
            queries[count++] = (struct member_query){.agent = agent};
    }
    if (count > 0)
        usher->world->etcd.ask(usher->world->self, queries, count, deadline_in_ms(ASK_MS));
    return reports;
}

size_t url_witness_count(const struct iteration *iteration)
{
    uint64_t id = url_change_id(iteration->id, &iteration->usher->settings->join.peer_urls);
    struct voter_reports *reports = ask_voters(iteration);
    size_t count = 0;

    for (size_t i = 0; reports != NULL && i < iteration->usher->view.list.count; i++)
        count += url_change_has_reached(&reports->changes[i], id) ? 1 : 0;
    free(reports);
    return count;
}

/* An open port is not enough: a wildcard record or localhost leads to another host. The peer port does not name its
 * member, so the agent or the client port on that host must. */
static bool is_host_of(const struct world *world, const char *url, const struct member *member, struct deadline by)
{
    struct agent_report report = {0};
    struct member_query query = {.agent = {.member = member->id, .url = url, .report = &report}};

    for (size_t i = 0; i < member->client_urls.count; i++)
        if (url_has_host_of(member->client_urls.url[i], url)) {
            query.address = member->client_urls.url[i];
            query.source = STATUS_FROM_REQUEST;
        }
    world->etcd.ask(world->self, &query, 1, by);
    return report.responded || (query.responded == TRI_YES && member_id_equals(query.status.member, member->id));
}

/* etcd tries each URL of a member, so one is enough. */
static bool reaches(const struct world *world, const struct member *member, const struct url_list *wanted,
                    struct deadline by)
{
    const char *urls[MEMBER_URLS_MAX] = {NULL};
    enum reach reach[MEMBER_URLS_MAX] = {REACH_UNKNOWN};

    for (size_t i = 0; i < wanted->count; i++)
        urls[i] = wanted->url[i];
    world->network.probe(world->self, urls, wanted->count, deadline_earlier(by, deadline_in_ms(ASK_MS)), reach);
    for (size_t i = 0; i < wanted->count; i++)
        if (reach[i] == REACH_ACCEPTS && is_host_of(world, urls[i], member, by))
            return true;
    return false;
}

void url_witness_try(const struct iteration *iteration, struct url_change *change)
{
    const struct usher *usher = iteration->usher;
    struct voter_reports *reports = ask_voters(iteration);
    struct deadline by = deadline_in_ms(TRY_MS);

    change->reached_count = 0;
    for (size_t i = 0; reports != NULL && i < usher->view.list.count; i++) {
        const struct member *member = &usher->view.list.members[i];
        const struct url_list *wanted = &reports->changes[i].wanted;

        if (wanted->count > 0 && reaches(usher->world, member, wanted, by))
            change->reached[change->reached_count++] = url_change_id(member->id, wanted);
    }
    free(reports);
}
