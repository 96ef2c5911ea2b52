/* Preflight checks of names, addresses and certificates: whether the two sites can reach and trust each other. */

#include "preflight_rows.h"

static size_t urls_of(const struct preflight_facts *facts, size_t member)
{
    return facts->join->view->list.members[member].peer_urls.count;
}

/* --- the members' peer URLs --------------------------------------------------------------------------------------- */
static bool has_no_name(const struct preflight_facts *facts, size_t member)
{
    return join_member_url_has_reach(facts->join, member, REACH_NO_NAME);
}

/* A name that does not resolve is reported by another row. */
static bool is_out_of_reach(const struct preflight_facts *facts, size_t member)
{
    bool is_healthy_but_unreachable = facts->health.is_healthy[member] &&
                                      !join_member_url_has_reach(facts->join, member, REACH_ACCEPTS) &&
                                      !join_member_url_has_reach(facts->join, member, REACH_UNKNOWN);

    return (join_member_is_elsewhere(facts->join, member) || is_healthy_but_unreachable) && !has_no_name(facts, member);
}

static bool is_at_localhost(const struct preflight_facts *facts, size_t member)
{
    return is_out_of_reach(facts, member) &&
           url_is_host_local(facts->join->view->list.members[member].peer_urls.url[0]);
}

static bool any_is_out_of_reach(const struct preflight_facts *facts, struct finding *finding)
{
    finding->about = preflight_matching_members(facts, is_out_of_reach);
    if (preflight_matching_members(facts, is_at_localhost) != 0) {
        preflight_replace_fix(finding,
                              "no other host can reach a peer URL at localhost. Make that etcd listen on a reachable "
                              "address (--listen-peer-urls and --initial-advertise-peer-urls), then register it:");
        finding->paste = "etcdctl member update MEMBER_ID --peer-urls=URL";
    }
    return finding->about != 0;
}

static bool is_unclear(const struct preflight_facts *facts, size_t member)
{
    return join_member_url_has_reach(facts->join, member, REACH_UNKNOWN);
}

/* Without our peer certificate, a missing response may mean that the member rejected our handshake. */
static bool is_behind_a_proxy(const struct preflight_facts *facts, size_t member)
{
    return (preflight_member_responds(facts, member) || facts->health.is_healthy[member]) &&
           join_member_url_has_reach(facts->join, member, REACH_ACCEPTS) &&
           facts->members[member].peer == PORT_NO_REPLY &&
           facts->certificates[CERTIFICATE_PEER].state != CERTIFICATE_UNREADABLE;
}

static bool names_are_unclear(const struct preflight_facts *facts, struct finding *finding)
{
    finding->about = preflight_matching_members(facts, is_unclear);
    return finding->about != 0 || (preflight_list(facts) != NULL && join_own_url_has_reach(facts->join, REACH_UNKNOWN));
}

/* --- our URLs ----------------------------------------------------------------------------------------------------- */
static bool has_our_peer_url(const struct preflight_facts *facts, size_t member)
{
    return url_list_overlaps(&facts->join->view->list.members[member].peer_urls, &facts->join->settings.peer_urls);
}

static bool has_our_client_url(const struct preflight_facts *facts, size_t member)
{
    return url_list_overlaps(&facts->join->view->list.members[member].client_urls, facts->client_urls);
}

static bool our_name_is_unknown(const struct preflight_facts *facts)
{
    return join_own_url_has_reach(facts->join, REACH_NO_NAME);
}

static bool our_url_leads_to_another(const struct preflight_facts *facts)
{
    return facts->join->reachability.holder.is_held && preflight_matching_members(facts, has_our_peer_url) == 0;
}

static bool our_port_is_taken(const struct preflight_facts *facts) { return facts->own_port == OWN_PORT_TAKEN; }

static bool our_url_leads_elsewhere(const struct preflight_facts *facts)
{
    return facts->own_port >= OWN_PORT_ELSEWHERE && facts->caller_count == 0 && !our_name_is_unknown(facts) &&
           !facts->join->reachability.holder.is_held;
}

static bool no_peer_connected(const struct preflight_facts *facts, struct finding *finding)
{
    if (facts->waits_for_callers) {
        finding->severity = SEVERITY_WARN;
        finding->sentence = "not checked: whether members reach this pod's peer URL. No connection arrived";
    }
    return facts->caller_count == 0 && !member_id_is_known(facts->ours);
}

static bool a_peer_connected(const struct preflight_facts *facts) { return facts->caller_count > 0; }

/* --- certificates ------------------------------------------------------------------------------------------------- */
static bool wants_tls(const struct preflight_facts *facts, size_t member)
{
    return urls_of(facts, member) > 0 && url_is_https(facts->join->view->list.members[member].peer_urls.url[0]);
}

static bool has_other_scheme(const struct preflight_facts *facts, size_t member)
{
    const struct url_list *ours = &facts->join->settings.peer_urls;

    return ours->count > 0 && urls_of(facts, member) > 0 && wants_tls(facts, member) != url_is_https(ours->url[0]);
}

static bool peer_certificate_is_not_given(const struct preflight_facts *facts)
{
    return facts->certificates[CERTIFICATE_PEER].state == CERTIFICATE_NOT_GIVEN;
}

/* The agent's container may lack etcd's peer Secret. A handshake without those files says nothing about them. */
static bool peer_certificate_is_read(const struct preflight_facts *facts)
{
    return facts->certificates[CERTIFICATE_PEER].state == CERTIFICATE_READ;
}

static bool distrusts_us(const struct preflight_facts *facts, size_t member)
{
    return facts->members[member].peer == PORT_CLIENT_REJECTED;
}
static bool is_distrusted(const struct preflight_facts *facts, size_t member)
{
    return facts->members[member].peer == PORT_SERVER_UNTRUSTED;
}

static bool tls_files_are_unusable(const struct preflight_facts *facts, size_t member)
{
    return facts->members[member].peer == PORT_FILES_UNUSABLE;
}

static bool has_expired(const struct certificate_facts *one)
{
    return one->state == CERTIFICATE_READ && one->left_s <= 0;
}
static bool expires_soon(const struct certificate_facts *one)
{
    return one->state == CERTIFICATE_READ && one->left_s > 0 && one->left_s < CERTIFICATE_SOON_S;
}
static bool lacks_host(const struct certificate_facts *one)
{
    return one->state == CERTIFICATE_READ && one->holds_host == TRI_NO;
}
static bool is_for_clients(const struct certificate_facts *one)
{
    return one->state == CERTIFICATE_READ && one->serves == TRI_NO;
}
static bool is_unreadable(const struct certificate_facts *one) { return one->state == CERTIFICATE_UNREADABLE; }

static const struct preflight_row rows[] = {
    {SEVERITY_STOP, NULL, WHEN(.holds = our_name_is_unknown), SEEN_JOIN, .reason = REASON_OWN_URL_UNKNOWN},
    {SEVERITY_STOP, NULL, WHEN(.holds = our_url_leads_to_another), SEEN_JOIN, .reason = REASON_OWN_URL_HELD},
    {SEVERITY_STOP, "peer-url-taken", WHEN(.any_member = has_our_peer_url), SEEN_MEMBERS,
     .sentence = "an existing member already uses this pod's peer URL",
     .fix = "give the source and the target different URLs; in charts/etcd:",
     .paste = "--set 'advertise.peerUrl=http://$(POD_NAME).NEW-DOMAIN:2380'"},
    {SEVERITY_STOP, "client-url-taken", WHEN(.any_member = has_our_client_url), SEEN_MEMBERS,
     .sentence = "an existing member already advertises this pod's client URL",
     .fix = "give the source and the target different URLs; in charts/etcd:",
     .paste = "--set 'advertise.clientUrl=http://$(POD_NAME).NEW-DOMAIN:2379'"},
    {SEVERITY_STOP, "peer-port-taken", WHEN(.holds = our_port_is_taken), SEEN_OWN_PORT,
     .sentence = "this pod's etcd could not start: its peer port is already in use",
     .fix = "give etcd a free port. This one is used by another container of the pod or, with hostNetwork, by a "
            "process on the node"},
    {SEVERITY_STOP, NULL, WHEN(.any_member = has_no_name), SEEN_PEER_URLS, .reason = REASON_NAME_UNKNOWN,
     .command = COMMAND_REACH_MEMBERS},
    {SEVERITY_STOP, NULL, WHEN(.custom = any_is_out_of_reach), SEEN_PEER_URLS, .reason = REASON_MEMBER_ELSEWHERE,
     .command = COMMAND_REACH_MEMBERS},
    {SEVERITY_STOP, "peer-not-trusted", WHEN(.holds = peer_certificate_is_read, .any_member = is_distrusted),
     SEEN_MEMBERS, .sentence = "this pod's etcd would not trust the peer certificates of these members",
     .fix = "put the CAs of all members' peer certificates into --peer-trusted-ca-file on every member. A migration "
            "needs those of both the source and the target"},
    {SEVERITY_STOP, "peer-distrusts-us", WHEN(.holds = peer_certificate_is_read, .any_member = distrusts_us),
     SEEN_MEMBERS, .sentence = "these members would not trust the peer certificate of this pod's etcd",
     .fix = "add the CA of this pod's peer certificate to --peer-trusted-ca-file on these members, and restart them "
            "one at a time: etcd reads the file at startup"},
    {SEVERITY_STOP, "peer-files-unusable",
     WHEN(.holds = peer_certificate_is_read, .any_member = tls_files_are_unusable), SEEN_MEMBERS,
     .sentence = "the peer key or CA file cannot be loaded here, so these members were not contacted",
     .fix = "check that --peer-key-file matches --peer-cert-file, and that it and --peer-trusted-ca-file are readable "
            "PEM files"},
    {SEVERITY_STOP, "certificate-ended", WHEN(.any_certificate = has_expired), SEEN_CERTIFICATES,
     .sentence = "the certificate of this pod's etcd has expired or is not yet valid", .fix = "renew the certificate"},
    {SEVERITY_STOP, "certificate-for-clients", WHEN(.any_certificate = is_for_clients), SEEN_CERTIFICATES,
     .sentence = "the certificate of this pod's etcd is valid only for client authentication",
     .fix = "use a certificate whose extended key usage has both serverAuth and clientAuth"},
    {SEVERITY_STOP, "certificate-lacks-host", WHEN(.any_certificate = lacks_host), SEEN_CERTIFICATES,
     .sentence = "the certificate of this pod's etcd does not include its advertised host",
     .fix = "issue a certificate that includes the host of the advertised URL; with cert-manager in charts/etcd:",
     .command = COMMAND_DNS_NAMES},
    {SEVERITY_WARN, "certificate-ends-soon", WHEN(.any_certificate = expires_soon), SEEN_CERTIFICATES,
     .sentence = "the certificate of this pod's etcd expires soon; connections to it will then fail",
     .fix = "renew the certificate before you continue"},
    {SEVERITY_WARN, "schemes-differ", WHEN(.any_member = has_other_scheme), SEEN_MEMBERS,
     .sentence = "the peer URLs of these members have a different scheme from this pod's",
     .fix = "use the same scheme, https or http, in the peer URLs of all members"},
    {SEVERITY_WARN, "peer-port-silent", WHEN(.any_member = is_behind_a_proxy), SEEN_PEER_URLS,
     .sentence = "connections to these members' peer URLs are accepted, but do not reach etcd",
     .fix = "look for a load balancer without a backend, or a mesh proxy. With peer TLS, etcd also closes connections "
            "whose source address does not resolve to a name in the certificate (--peer-skip-client-san-verification)"},
    {SEVERITY_WARN, "own-url-elsewhere", WHEN(.holds = our_url_leads_elsewhere), SEEN_OWN_PORT,
     .sentence = "members may be unable to connect to this pod: its peer URL does not reach it from here",
     .fix = "run `etcd-usher preflight --listen-for=60s` here, and meanwhile connect from the source (with curl if it "
            "has no etcd-usher):",
     .command = COMMAND_REACH_US},
    {SEVERITY_NOTE, "way-back-not-checked", WHEN(.custom = no_peer_connected), SEEN_CALLERS,
     .sentence = "not checked: whether members reach this pod's peer URL",
     .fix = "run `etcd-usher preflight --listen-for=60s` here, and meanwhile connect from the source (with curl if it "
            "has no etcd-usher):",
     .command = COMMAND_REACH_US},
    {SEVERITY_NOTE, "way-back", WHEN(.holds = a_peer_connected), SEEN_CALLERS,
     .sentence = "this pod's peer URL is reachable from other hosts",
     .fix = "no action is needed if these addresses include all members of the source"},
    {SEVERITY_NOTE, NULL, WHEN(.custom = names_are_unclear), SEEN_PEER_URLS, .reason = REASON_NAMES_UNCLEAR,
     .command = COMMAND_REACH_MEMBERS},
    {SEVERITY_NOTE, "certificates-not-told", WHEN(.holds = peer_certificate_is_not_given, .any_member = wants_tls),
     SEEN_MEMBERS, .sentence = "not checked: whether this pod and the members with peer TLS trust each other",
     .fix = "pass the files that etcd will use:",
     .paste = "--etcd-flags='--peer-cert-file=FILE --peer-key-file=FILE --peer-trusted-ca-file=FILE'"},
    {SEVERITY_NOTE, "certificate-unreadable", WHEN(.any_certificate = is_unreadable), SEEN_CERTIFICATES,
     .sentence = "not checked: a certificate that cannot be read here",
     .fix = "mount the file here too, or run this command where etcd runs"},
};
const struct preflight_table preflight_network_rows = {sizeof rows / sizeof rows[0], rows};
