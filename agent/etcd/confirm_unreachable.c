#include "usher/etcd/confirm_unreachable.h"

#include <stdio.h>
#include <string.h>

#include "usher/etcd/reach.h"
#include "usher/etcd/resolve.h"

static enum live_cluster live_of(const struct cluster_view *view)
{
    for (size_t i = 0; i < view->endpoint_count; i++)
        if (view->endpoints[i].state != ENDPOINT_UNREACHABLE)
            return LIVE_NO_QUORUM;
    return LIVE_UNREACHABLE;
}

/* libcurl does not distinguish "no such name" from a failing name server. The latter proves nothing and must not allow
 * a bootstrap (I9), so query the resolver directly. dns: and srv: entries have been through it already. */
static void recheck_missing_names(struct cluster_view *view, struct deadline deadline)
{
    struct resolve_job *jobs[ENDPOINTS_MAX] = {NULL};
    bool is_rechecked[ENDPOINTS_MAX] = {false};

    for (size_t i = 0; i < view->endpoint_count; i++) {
        struct url_parts url = url_split(view->endpoints[i].address);
        char text[URL_BYTES];
        if (view->endpoints[i].reach != REACH_NO_NAME || url.scheme.length == 0)
            continue;
        snprintf(text, sizeof text, "dns:%.*s", (int)url.authority.length, url.authority.start);
        jobs[i] = resolve_start(text, false);
        is_rechecked[i] = true;
    }
    for (size_t i = 0; i < view->endpoint_count; i++) {
        struct endpoint_view *endpoint = &view->endpoints[i];
        struct resolved resolved;
        struct usher_error err = {.text = "the name did not resolve at first, but does now"};
        if (!is_rechecked[i] || resolve_finish(jobs[i], deadline, &resolved, &err) == RESOLVE_NO_SUCH_NAME)
            continue;
        endpoint->state = ENDPOINT_UNKNOWN;
        endpoint->reach = REACH_UNKNOWN;
        snprintf(endpoint->problem, sizeof endpoint->problem, "%.240s", err.text);
    }
}

/* libcurl reports on only one address of a name, but "refused" must hold for all of them. */
static void recheck_refusals(struct cluster_view *view, struct deadline deadline)
{
    const char *urls[ENDPOINTS_MAX];
    struct endpoint_view *refused[ENDPOINTS_MAX];
    enum reach reach[ENDPOINTS_MAX];
    size_t count = 0;

    for (size_t i = 0; i < view->endpoint_count; i++)
        if (view->endpoints[i].reach == REACH_REFUSED) {
            refused[count] = &view->endpoints[i];
            urls[count] = refused[count]->address;
            count++;
        }
    if (count > 0)
        etcd_reach(urls, count, deadline, reach);
    for (size_t i = 0; i < count; i++) {
        refused[i]->reach = reach[i];
        if (reach[i] == REACH_ACCEPTS) {
            refused[i]->state = ENDPOINT_UNKNOWN;
            snprintf(refused[i]->problem, sizeof refused[i]->problem,
                     "refused a connection, then accepted one moments later");
        }
    }
}

enum live_cluster confirm_unreachable(struct cluster_view *view, struct deadline deadline)
{
    if (live_of(view) == LIVE_UNREACHABLE)
        recheck_missing_names(view, deadline);
    if (live_of(view) == LIVE_UNREACHABLE)
        recheck_refusals(view, deadline);
    return live_of(view);
}
