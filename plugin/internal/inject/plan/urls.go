package plan

// This file corrects the advertised URLs that work only in a cluster whose members never change.
//
// At a bootstrap, etcd registers the URLs of --initial-cluster. It accepts any advertised peer URL that resolves to the
// same address within the pod, such as the pod's bare name. The agent registers the advertised URL.

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
)

const (
	peerURLs   = "ETCD_INITIAL_ADVERTISE_PEER_URLS"
	clientURLs = "ETCD_ADVERTISE_CLIENT_URLS"
	bareHost   = "//$(POD_NAME):"
)

func (p *planner) correctPeerURL() {
	advertised, registered := p.forFirstPod(p.Etcd.Settings[peerURLs]), p.registeredURL()
	firstPod := p.forFirstPod("$(POD_NAME)")
	// By default, etcd advertises the pod's address.
	isSamePod := advertised == "" || isOtherSpelling(advertised, registered)
	switch {
	case registered == "" || slices.Contains(strings.Split(advertised, ","), registered):
	case isSamePod && strings.Contains(registered, "//"+firstPod+"."):
		url := strings.ReplaceAll(registered, "//"+firstPod+".", "//$(POD_NAME).")
		p.correct(peerURLs, url, "because --initial-cluster registers the members under that name")
	case !strings.Contains(advertised+registered, "$("):
		p.warn("%s advertises the peer URL %s but --initial-cluster has %s. The agent registers the advertised URL once the "+
			"other members reach it. If that is not intended, make the two equal", firstPod, advertised, registered)
	}
	if p.hasBareName(peerURLs) {
		p.refuseUnlessChecked("peer-url", "the peer URL %s has the pod's bare name, which other pods cannot resolve. "+
			"Advertise the host $(POD_NAME).%s, in the chart's values or with --command. If each pod has a Service with its name, pass",
			p.Etcd.Settings[peerURLs], p.Spec.ServiceName)
	}
}

var qualifiedHost = regexp.MustCompile(`//\$\(POD_NAME\)\.[^:,]*:`)

// correctClientURL lets the agents read each member's status at its client URL.
func (p *planner) correctClientURL() {
	host, urls := qualifiedHost.FindString(p.Agent.PeerURL), p.Etcd.Settings[clientURLs]
	if host != "" && p.hasBareName(clientURLs) && !strings.Contains(urls, host) {
		p.correct(clientURLs, strings.ReplaceAll(urls, bareHost, host), "because other pods cannot resolve a pod's bare name")
	}
}

func (p *planner) correct(name, value, cause string) {
	p.Etcd.Settings[name] = value
	p.Etcd.Corrected = append(p.Etcd.Corrected, name)
	p.note("etcd now advertises %s, %s", value, cause)
	if mentions("$("+name+")", p.Etcd.Raw["env"]) {
		p.refuse("%s must be %s, %s. Another variable refers to it, so change it in the chart", name, value, cause)
	}
}

// forFirstPod returns a setting as the pod with the lowest ordinal gets it.
func (p *planner) forFirstPod(text string) string {
	return ForPod(text, p.Document.Name, int(p.Spec.Ordinals.Start))
}

// ForPod replaces the references to the name and the ordinal of a pod in a setting.
func ForPod(text, set string, ordinal int) string {
	number := strconv.Itoa(ordinal)
	return strings.NewReplacer("$(POD_NAME)", set+"-"+number, "$(POD_INDEX)", number).Replace(text)
}

// InitialCluster returns --initial-cluster for all replicas, in the syntax of a container's `value`. It returns nothing
// if a name or a peer URL has a part that only its own pod knows, such as the address.
func (s *Set) InitialCluster() string {
	var entries []string
	for i := range s.Chart.Replicas {
		for url := range strings.SplitSeq(s.Agent.PeerURL, ",") {
			entries = append(entries, ForPod(s.Agent.Name+"="+url, s.Document.Name, int(s.Spec.Ordinals.Start)+i))
		}
	}
	list := strings.Join(entries, ",")
	if strings.Contains(strings.ReplaceAll(list, "$(POD_NAMESPACE)", ""), "$(") {
		return ""
	}
	return list
}

// registeredURL returns the first pod's URL in --initial-cluster, if it has exactly one, and the input reveals it.
func (p *planner) registeredURL() string {
	key := p.forFirstPod(p.Etcd.Settings["ETCD_NAME"]) + "="
	cluster := strings.Join(strings.Fields(p.forFirstPod(p.Etcd.Settings["ETCD_INITIAL_CLUSTER"])), "")
	var urls []string
	for entry := range strings.SplitSeq(cluster, ",") {
		if url, found := strings.CutPrefix(entry, key); found {
			urls = append(urls, url)
		}
	}
	if len(urls) != 1 || strings.Contains(urls[0], unknown) {
		return ""
	}
	return urls[0]
}

// isOtherSpelling is true if only the hosts differ, and both stand for the same pod: one name abbreviates the other, or
// the advertised host is the pod's address. net/url would reject the references in a host.
func isOtherSpelling(advertised, registered string) bool {
	const scheme, host, port = 0, 1, 2
	a, r := strings.SplitN(advertised, ":", 3), strings.SplitN(registered, ":", 3)
	if len(a) != 3 || len(r) != 3 || a[port] == "" || a[scheme] != r[scheme] || a[port] != r[port] {
		return false
	}
	return strings.HasPrefix(r[host], a[host]+".") || strings.HasPrefix(a[host], r[host]+".") || a[host] == "//$(POD_IP)"
}

// hasBareName is true if a URL of that setting has the pod's bare name, and no Service has that name.
func (p *planner) hasBareName(setting string) bool {
	return strings.Contains(p.Etcd.Settings[setting], bareHost) && p.neighbors[p.forFirstPod("service/$(POD_NAME)")] == nil
}
