/* Findings about names, addresses and certificates: does each side reach the other, and trust it? */
#include <string.h>

#include "preflight_rows.h"

static const struct way_facts *ways(const struct preflight_facts *facts) { return &facts->join->ways; }

static bool some_are(const enum reach *reach, size_t count, enum reach wanted)
{
    for (size_t i = 0; i < count; i++)
        if (reach[i] == wanted)
            return true;
    return false;
}

static size_t urls_of(const struct preflight_facts *facts, size_t member)
{
    return facts->join->view->list.members[member].peer_urls.count;
}

/* --- the given endpoints ------------------------------------------------------------------------------------------------------------------ */
bool preflight_was_given(const struct preflight_facts *facts, const char *address)
{
    for (size_t i = 0; i < facts->given_count; i++)
        if (url_equals(facts->given[i], address))
            return true;
    return false;
}

void preflight_doubt_names(const struct preflight_facts *facts, struct finding *finding)
{
    if (cluster_view_lacks_name(facts->join->view))
        finding->fix = "Are the names right (a typo in their domain?), and does the DNS of this side know them?";
}

/* --- theirs ------------------------------------------------------------------------------------------------------------------------------- */
static bool has_no_name(const struct preflight_facts *facts, size_t member)
{
    return some_are(ways(facts)->members[member], urls_of(facts, member), REACH_NO_NAME);
}

/* As a joiner judges it (join_before_add.c); who is down altogether has a row of its own. */
static bool is_out_of_reach(const struct preflight_facts *facts, size_t member)
{
    const enum reach *reach = ways(facts)->members[member];
    size_t count = urls_of(facts, member);

    return preflight_hears(facts, member) && !some_are(reach, count, REACH_ACCEPTS) && !some_are(reach, count, REACH_UNKNOWN) &&
           !has_no_name(facts, member);
}

static bool is_unclear(const struct preflight_facts *facts, size_t member)
{
    return some_are(ways(facts)->members[member], urls_of(facts, member), REACH_UNKNOWN);
}

/* Without our peer certificate, silence may be the member's answer to our handshake. */
static bool is_covered_by_a_proxy(const struct preflight_facts *facts, size_t member)
{
    return preflight_hears(facts, member) && some_are(ways(facts)->members[member], urls_of(facts, member), REACH_ACCEPTS) &&
           facts->members[member].peer == PORT_SILENT && facts->certificates[CERTIFICATE_PEER].state != CERTIFICATE_UNREADABLE;
}

static bool a_name_is_unknown(const struct preflight_facts *facts, struct finding *finding)
{
    return preflight_any(facts, finding, has_no_name);
}

static bool a_member_is_out_of_reach(const struct preflight_facts *facts, struct finding *finding)
{
    return preflight_any(facts, finding, is_out_of_reach);
}

static bool a_proxy_is_between(const struct preflight_facts *facts, struct finding *finding)
{
    return preflight_any(facts, finding, is_covered_by_a_proxy);
}

static bool names_are_unclear(const struct preflight_facts *facts, struct finding *finding)
{
    return preflight_any(facts, finding, is_unclear) ||
           (preflight_list(facts) != NULL && some_are(ways(facts)->ours, facts->join->settings.peer_urls.count, REACH_UNKNOWN));
}

/* --- ours --------------------------------------------------------------------------------------------------------------------------------- */
static bool has_our_peer_url(const struct preflight_facts *facts, size_t member)
{
    return url_list_overlaps(&facts->join->view->list.members[member].peer_urls, &facts->join->settings.peer_urls);
}

static bool has_our_client_url(const struct preflight_facts *facts, size_t member)
{
    return url_list_overlaps(&facts->join->view->list.members[member].client_urls, facts->client_urls);
}

static bool our_peer_url_is_taken(const struct preflight_facts *facts, struct finding *finding)
{
    return preflight_any(facts, finding, has_our_peer_url);
}

static bool our_client_url_is_taken(const struct preflight_facts *facts, struct finding *finding)
{
    return preflight_any(facts, finding, has_our_client_url);
}

static bool our_name_is_unknown(const struct preflight_facts *facts, struct finding *finding)
{
    (void)finding;
    return some_are(ways(facts)->ours, facts->join->settings.peer_urls.count, REACH_NO_NAME);
}

static bool our_url_leads_to_another(const struct preflight_facts *facts, struct finding *finding)
{
    return ways(facts)->holder.is_held && !our_peer_url_is_taken(facts, finding);
}

static bool our_port_is_taken(const struct preflight_facts *facts, struct finding *finding)
{
    (void)finding;
    return facts->own_port == OWN_PORT_TAKEN;
}

static bool our_url_leads_elsewhere(const struct preflight_facts *facts, struct finding *finding)
{
    return facts->own_port >= OWN_PORT_ELSEWHERE && facts->caller_count == 0 && !our_name_is_unknown(facts, finding) &&
           !ways(facts)->holder.is_held;
}

static bool nobody_called(const struct preflight_facts *facts, struct finding *finding)
{
    if (facts->waits_for_callers) {
        finding->severity = SEVERITY_WARN;
        finding->sentence = "not checked: whether members reach this pod's peer URL. No connection arrived";
    }
    return facts->caller_count == 0 && !member_id_is_known(facts->ours);
}

static bool somebody_called(const struct preflight_facts *facts, struct finding *finding)
{
    (void)finding;
    return facts->caller_count > 0;
}

/* --- certificates ------------------------------------------------------------------------------------------------------------------------- */
static bool speaks_tls(const char *url) { return strncmp(url, "https://", 8) == 0; }

static bool wants_tls(const struct preflight_facts *facts, size_t member)
{
    return urls_of(facts, member) > 0 && speaks_tls(facts->join->view->list.members[member].peer_urls.url[0]);
}

static bool speaks_otherwise(const struct preflight_facts *facts, size_t member)
{
    const struct url_list *ours = &facts->join->settings.peer_urls;

    return ours->count > 0 && urls_of(facts, member) > 0 && wants_tls(facts, member) != speaks_tls(ours->url[0]);
}

static bool schemes_differ(const struct preflight_facts *facts, struct finding *finding)
{
    return preflight_any(facts, finding, speaks_otherwise);
}

static bool peer_certificate_is_told(const struct preflight_facts *facts)
{
    return facts->certificates[CERTIFICATE_PEER].state != CERTIFICATE_NOT_TOLD;
}

/* The agent's container may lack etcd's peer Secret. A handshake without those files says nothing about them. */
static bool peer_certificate_is_read(const struct preflight_facts *facts)
{
    return facts->certificates[CERTIFICATE_PEER].state == CERTIFICATE_READ;
}

static bool distrusts_us(const struct preflight_facts *facts, size_t member) { return facts->members[member].peer == PORT_DISTRUSTS_US; }
static bool is_distrusted(const struct preflight_facts *facts, size_t member) { return facts->members[member].peer == PORT_WE_DISTRUST; }

static bool some_distrust_us(const struct preflight_facts *facts, struct finding *finding)
{
    return peer_certificate_is_read(facts) && preflight_any(facts, finding, distrusts_us);
}

static bool some_are_distrusted(const struct preflight_facts *facts, struct finding *finding)
{
    return peer_certificate_is_read(facts) && preflight_any(facts, finding, is_distrusted);
}

static bool peer_certificates_are_unseen(const struct preflight_facts *facts, struct finding *finding)
{
    return !peer_certificate_is_told(facts) && preflight_any(facts, finding, wants_tls);
}

/* Notes in `about` which of them: 1 that for peers, 2 that for clients. */
static bool any_certificate(const struct preflight_facts *facts, struct finding *finding, bool (*is_so)(const struct certificate_facts *))
{
    finding->about = 0;
    for (unsigned i = 0; i < CERTIFICATES; i++)
        if (is_so(&facts->certificates[i]))
            finding->about |= 1U << i;
    return finding->about != 0;
}

static bool has_ended(const struct certificate_facts *one) { return one->state == CERTIFICATE_READ && one->left_s <= 0; }
static bool ends_soon(const struct certificate_facts *one)
{
    return one->state == CERTIFICATE_READ && one->left_s > 0 && one->left_s < CERTIFICATE_SOON_S;
}
static bool lacks_host(const struct certificate_facts *one) { return one->state == CERTIFICATE_READ && one->holds_host == TRI_NO; }
static bool is_for_clients(const struct certificate_facts *one) { return one->state == CERTIFICATE_READ && one->serves == TRI_NO; }
static bool is_unreadable(const struct certificate_facts *one) { return one->state == CERTIFICATE_UNREADABLE; }

static bool a_certificate_has_ended(const struct preflight_facts *facts, struct finding *finding)
{
    return any_certificate(facts, finding, has_ended);
}

static bool a_certificate_ends_soon(const struct preflight_facts *facts, struct finding *finding)
{
    return any_certificate(facts, finding, ends_soon);
}

static bool a_certificate_lacks_our_host(const struct preflight_facts *facts, struct finding *finding)
{
    return any_certificate(facts, finding, lacks_host);
}

static bool a_certificate_is_for_clients(const struct preflight_facts *facts, struct finding *finding)
{
    return any_certificate(facts, finding, is_for_clients);
}

static bool a_certificate_is_unreadable(const struct preflight_facts *facts, struct finding *finding)
{
    return any_certificate(facts, finding, is_unreadable);
}

#define ASK_FROM_THERE                                                                                                                     \
    "Ask from the other side (where it has no etcd-usher, with curl), while `etcd-usher preflight --listen-for=60s` runs here:\n"          \
    "etcd-usher preflight --reach={own-peer-urls}"

static const struct preflight_row rows[] = {
    {SEVERITY_STOP, "own-url-unknown", our_name_is_unknown, "no member could find this pod: its peer URL's name does not exist",
     "{own-names}", "Correct --peer-url (a typo in its domain?), or make the name known in the DNS that both sides ask"},
    {SEVERITY_STOP, "own-url-held", our_url_leads_to_another, "this pod's peer URL leads to another member", "{holder}",
     "Correct --peer-url, or its name in DNS or /etc/hosts"},
    {SEVERITY_STOP, "peer-url-taken", our_peer_url_is_taken, "this pod would pass for a member: they have the same peer URL", "{whom}",
     "Give each side URLs of its own; in charts/etcd:\n--set 'advertise.peerUrl=http://$(POD_NAME).NEW-DOMAIN:2380'"},
    {SEVERITY_STOP, "client-url-taken", our_client_url_is_taken, "clients would take this pod for a member: they have the same client URL",
     "{whom}", "Give each side URLs of its own; in charts/etcd:\n--set 'advertise.clientUrl=http://$(POD_NAME).NEW-DOMAIN:2379'"},
    {SEVERITY_STOP, "peer-port-taken", our_port_is_taken, "the new etcd could not start: something else has its peer port", "{own-port}",
     "Give etcd a port of its own: another container of this pod has it or, with hostNetwork, a process of the node"},
    {SEVERITY_STOP, "name-unknown", a_name_is_unknown, "the new etcd could not join: members' names are unknown here", "{peer-urls}",
     "Make these names known on this side, too; then:\netcd-usher preflight --reach={peer-urls}"},
    {SEVERITY_STOP, "member-elsewhere", a_member_is_out_of_reach, "the new etcd could not join: it does not reach each member",
     "These answer clients, and take no connection from here at {peer-urls}",
     "Open the way from here to them; then:\netcd-usher preflight --reach={peer-urls}"},
    {SEVERITY_STOP, "peer-not-trusted", some_are_distrusted, "the new etcd would not trust these members",
     "{whom}: their certificates are not of its authority",
     "Let the file of --peer-trusted-ca-file hold both sides' authorities, here and there, before the move"},
    {SEVERITY_STOP, "peer-distrusts-us", some_distrust_us, "these members would not trust the new etcd",
     "{whom} do not take its certificate",
     "Let the file of --peer-trusted-ca-file hold both sides' authorities, over there, too; etcd reads it when it starts"},
    {SEVERITY_STOP, "certificate-ended", a_certificate_has_ended, "nobody would trust the new etcd: its certificate is out of date",
     "{certificates}", "Renew it"},
    {SEVERITY_STOP, "certificate-for-clients", a_certificate_is_for_clients,
     "nobody would trust the new etcd: its certificate is for clients alone", "{certificates}",
     "Take one whose extended key usage has both serverAuth and clientAuth"},
    {SEVERITY_STOP, "certificate-lacks-host", a_certificate_lacks_our_host,
     "nobody would trust the new etcd: its certificate lacks its host", "{certificates}",
     "Make one with the host of the URL that it advertises; with cert-manager in charts/etcd:\n"
     "--set 'tls.certManager.extraDnsNames={{own-hosts}}'"},
    {SEVERITY_WARN, "certificate-ends-soon", a_certificate_ends_soon, "the new etcd is shut out when its certificate ends",
     "{certificates}", "Renew it before the move"},
    {SEVERITY_WARN, "schemes-differ", schemes_differ, "one side speaks TLS between members, the other does not", "Unlike this pod: {whom}",
     "Put https into the peer URLs of both sides, or http into both"},
    {SEVERITY_WARN, "peer-port-silent", a_proxy_is_between, "something takes connections in the place of these members",
     "No etcd answers at {peer-urls}",
     "Look for a load balancer without a backend, or a mesh proxy. With peer TLS, etcd also closes connections whose source address "
     "does not resolve to a name in the certificate (--peer-skip-client-san-verification)"},
    {SEVERITY_WARN, "own-url-elsewhere", our_url_leads_elsewhere, "members may not find this pod: its peer URL does not lead here",
     "{own-port}", ASK_FROM_THERE},
    {SEVERITY_NOTE, "way-back-not-checked", nobody_called, "not checked: whether members reach this pod's peer URL", "{callers}",
     ASK_FROM_THERE},
    {SEVERITY_NOTE, "way-back", somebody_called, "the other side reaches this pod's peer URL", "{callers}",
     "Nothing, if all of its members are among them"},
    {SEVERITY_NOTE, "names-unclear", names_are_unclear, "not checked: some peer URLs, because no name server answered", "{unclear-urls}",
     "Ask again:\netcd-usher preflight --reach={unclear-urls}"},
    {SEVERITY_NOTE, "certificates-not-told", peer_certificates_are_unseen, "not checked: whether members trust each other's certificates",
     "{whom} want TLS, and this pod's own certificate is not known",
     "Give the files that etcd gets:\n--etcd-flags='--peer-cert-file=FILE --peer-key-file=FILE --peer-trusted-ca-file=FILE'"},
    {SEVERITY_NOTE, "certificate-unreadable", a_certificate_is_unreadable, "not checked: a certificate that cannot be read here",
     "{certificates}", "Mount it here, too, or run this where etcd runs"},
};
const struct preflight_table preflight_way_rows = PREFLIGHT_TABLE(rows);
