#include "network_cause.h"

#include <inttypes.h>
#include <string.h>

#include "usher/net/cluster_domain.h"
#include "usher/util/text_file.h"

enum { RESOLV_CONF_BYTES = 8192 };

/* Keeps only the evidence. */
static void restate(struct message *message, const char *headline)
{
    const struct message old = *message;
    struct message_part seen = message_parts(&old).seen;

    message_set(message, "%s", headline);
    if (seen.bytes > 0)
        message_seen(message, "%.*s", (int)seen.bytes, seen.at);
}

static bool waits_for_any_response(enum reason reason)
{
    return reason == REASON_RECORD_HAS_CLUSTER || reason == REASON_WAIT_FOR_CLUSTER || reason == REASON_SET_IS_READY ||
           reason == REASON_DEAD_DATA_WAITS || reason == REASON_REMAINS_WAIT;
}

/* --- A wrong cluster domain --- */
static bool has_unresolved_endpoint_in(const struct cluster_view *view, const char *domain)
{
    char found[URL_BYTES];

    for (size_t i = 0; i < view->endpoint_count; i++)
        if (view->endpoints[i].reach == REACH_NO_NAME && cluster_domain_of_url(view->endpoints[i].address, found) &&
            strcmp(found, domain) == 0)
            return true;
    return false;
}

static bool read_cluster_domain(char out[URL_BYTES])
{
    struct bounded_text text USHER_CLEANUP(bounded_text_done) = {.max_bytes = RESOLV_CONF_BYTES};

    return text_file_read("/etc/resolv.conf", RESOLV_CONF_BYTES, &text, NULL) == TEXT_FILE_READ &&
           cluster_domain_of_resolver(bounded_text_c(&text), out);
}

static bool explain_cluster_domain(const struct usher *usher, enum reason reason, struct message *message)
{
    char configured[URL_BYTES], actual[URL_BYTES];

    if (!usher->settings->in_kubernetes || !cluster_domain_of_url(usher->settings->join.peer_urls.url[0], configured))
        return false;
    if (reason != REASON_OWN_URL_UNKNOWN &&
        !(waits_for_any_response(reason) && has_unresolved_endpoint_in(&usher->view, configured)))
        return false;
    if (!read_cluster_domain(actual) || strcmp(actual, configured) == 0)
        return false;
    restate(message,
            "cannot join: the configured names do not resolve, and are not in this Kubernetes cluster's domain");
    message_seen(message, "; --peer-url is in %s, and /etc/resolv.conf has the cluster domain %s", configured, actual);
    message_next(
        message,
        "use %s in the URLs (chart: clusterDomain=%s). The rollout waits for this pod, so then delete each pod "
        "that has the old URLs, one at a time. If %s is intended, make it resolvable here",
        actual, actual, configured);
    return true;
}

/* --- A proxy or a filter between the pods --- */
/* An etcd without a quorum either responds, or keeps the connection open. */
static bool all_connections_were_closed(const struct cluster_view *view)
{
    bool is_any_closed = false;

    for (size_t i = 0; i < view->endpoint_count; i++) {
        const struct endpoint_view *endpoint = &view->endpoints[i];
        if (member_id_is_known(endpoint->member) || (endpoint->reach == REACH_ACCEPTS && !endpoint->was_closed))
            return false;
        is_any_closed |= endpoint->was_closed;
    }
    return is_any_closed && view->access == REASON_UNKNOWN;
}

static void explain_closed_connections(struct message *message)
{
    const struct message old = *message;
    struct message_part next = message_parts(&old).next;

    restate(message, "cannot join: the endpoints accept connections, but close them without a response");
    message_next(message, "look for a proxy in between, such as a service mesh (chart: serviceMesh=out)");
    if (next.bytes > 0)
        message_next(message, ". If it is a load balancer or a port mapping: %.*s", (int)next.bytes, next.at);
}

/* A pod stays ready for a while after its node has failed, so the reason's advice is kept. */
static void mention_ready_pods(const struct stateful_set_facts *set, struct message *message)
{
    message_seen(message, "; Kubernetes reports %lld of the StatefulSet's pods as ready", (long long)set->ready);
    message_next(message, ". If a pod is already running, check why it is unreachable from here: DNS, a NetworkPolicy, "
                          "or a service mesh (chart: serviceMesh=out)");
}

/* --- A member's URLs --- */
static void explain_local_peer_url(const struct member *member, struct message *message)
{
    restate(message, "cannot join: a member is registered with a peer URL that only its own host can reach");
    message_next(message,
                 "make that etcd listen on an address that other hosts reach (--listen-peer-urls and "
                 "--initial-advertise-peer-urls). Then register it: `etcdctl member update %" PRIx64
                 " --peer-urls=URL`",
                 member->id.value);
}

static void explain_listed_peer(const char *peer_url, struct message *message)
{
    restate(message, "cannot bootstrap: a member of ETCD_INITIAL_CLUSTER may be running");
    message_seen(message, "; the peer URL %s does not refuse connections", peer_url);
    message_next(message, "set --endpoints (USHER_ENDPOINTS) to the client URLs of all members");
}

void network_cause_explain(const struct usher *usher, const struct join_decision *decision, struct message *message)
{
    const struct join_facts *facts = &usher->facts;
    const struct member *member = member_list_find(&usher->view.list, decision->target);
    enum reason reason = decision->reason;

    if (decision->action != JOIN_WAIT || decision->would_help.kind != PERMIT_UNKNOWN)
        return;
    if (explain_cluster_domain(usher, reason, message))
        return;
    if (reason == REASON_MEMBER_ELSEWHERE && member != NULL && url_is_host_local(member->peer_urls.url[0]))
        explain_local_peer_url(member, message);
    else if (reason == REASON_SOMETHING_ANSWERS && facts->bootstrap.listed_peer[0] != '\0')
        explain_listed_peer(facts->bootstrap.listed_peer, message);
    else if (reason == REASON_SILENT_ENDPOINTS && usher->settings->listed_peer_count > 0)
        message_seen(message, "; the endpoints include the hosts of ETCD_INITIAL_CLUSTER");
    else if (reason == REASON_NO_QUORUM_WAIT && all_connections_were_closed(&usher->view))
        explain_closed_connections(message);
    else if (reason == REASON_RECORD_HAS_CLUSTER && facts->set.answer == API_FOUND && facts->set.ready > 0)
        mention_ready_pods(&facts->set, message);
}
