/* Finds a peer URL to which some member's etcd would connect through an HTTP proxy, once this member is added. */
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "usher/launcher/trial_protocol.h"
#include "usher/member/join/observe.h"
#include "usher/member/join/plan.h"

enum { AGENTS_MS = 500 }; /* the agents of another site are often unreachable */

static void take_line(char **text, char *out, size_t out_bytes)
{
    snprintf(out, out_bytes, "%s", *text != NULL ? strsep(text, "\n") : "");
}

/* Outside Kubernetes, etcd and the agent share their environment. In a pod, the agent's proxy may be only for S3. */
bool observe_proxy_variables(const struct settings *settings, struct proxy_variables *out)
{
    char file[PROXY_TEXT_BYTES], *text = file;

    memset(out, 0, sizeof *out);
    if (!plan_dir_read_text(settings, ETCD_PROXY_FILE, file, sizeof file)) {
        if (!settings->in_kubernetes)
            proxy_read_environment(environ, out);
        return false;
    }
    take_line(&text, out->http, sizeof out->http);
    take_line(&text, out->https, sizeof out->https);
    snprintf(out->no_proxy, sizeof out->no_proxy, "%s", text != NULL ? text : "");
    return true;
}

static bool find_ours(const struct usher *usher, struct proxied_url *out)
{
    const struct member_list *list = &usher->view.list;
    struct proxy_variables variables;

    (void)observe_proxy_variables(usher->settings, &variables);
    for (size_t i = 0; i < list->count; i++)
        if (proxied_url_find(&variables, &list->members[i].peer_urls, out))
            return true;
    return false;
}

static void find_theirs(const struct usher *usher, struct proxied_url *out)
{
    const struct member_list *list = &usher->view.list;
    struct member_query queries[MEMBERS_MAX];
    struct agent_report reports[MEMBERS_MAX] = {0};
    size_t count = 0;

    for (size_t i = 0; i < list->count; i++) {
        const struct member *member = &list->members[i];
        if (member->client_urls.count == 0)
            continue;
        queries[count] = (struct member_query){.agent = {.member = member->id,
                                                         .url = member->client_urls.url[0],
                                                         .report = &reports[count],
                                                         .dialed = &usher->settings->join.peer_urls}};
        count++;
    }
    if (count > 0)
        usher->world->etcd.ask(usher->world->self, queries, count, deadline_in_ms(AGENTS_MS));
    for (size_t i = 0; i < count; i++)
        if (reports[i].proxied.variable[0] != '\0') {
            *out = reports[i].proxied;
            out->by = queries[i].agent.member;
            return;
        }
}

void observe_proxy(struct usher *usher)
{
    struct proxied_url *proxied = &usher->facts.proxied;

    *proxied = (struct proxied_url){0};
    if (usher->view.live == LIVE_REACHABLE && !find_ours(usher, proxied))
        find_theirs(usher, proxied);
}
