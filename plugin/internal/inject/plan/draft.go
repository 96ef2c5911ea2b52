package plan

// This file writes values of --command for the user to copy.

import (
	"cmp"
	"maps"
	"strings"

	"etcd-usher/plugin/internal/inject/shell"
	"etcd-usher/plugin/internal/inject/startup"
)

func draftOf(start startup.Start) string {
	return "--command='" + withoutSamples(shell.Show(start.Line())) + "'"
}

// draftForCluster returns etcd's command line with all changes that a single member needs to become a cluster. A
// missing one would cost another restart.
func (p *planner) draftForCluster() string {
	host := "$(POD_NAME)." + p.Spec.ServiceName + ".$(POD_NAMESPACE).svc"
	peer, client := p.Etcd.Settings["ETCD_LISTEN_PEER_URLS"], p.Etcd.Settings["ETCD_LISTEN_CLIENT_URLS"]
	changes := map[string]string{}
	for name, value := range map[string]string{
		startup.Name: "$(POD_NAME)", peerURLs: withHost(peer, host, "2380"), clientURLs: withHost(client, host, "2379"),
	} {
		if !isPerPod(p.Etcd.Settings[name]) {
			changes[name] = value
		}
	}
	if !reachableListener.MatchString(peer) {
		changes["ETCD_LISTEN_PEER_URLS"] = withHost(peer, "0.0.0.0", "2380")
	}
	if !reachableListener.MatchString(client) {
		changes["ETCD_LISTEN_CLIENT_URLS"] = withHost(client, "0.0.0.0", "2379")
	}
	if p.Etcd.Settings[startup.DataDir] == "" { // its default would change with the name
		changes[startup.DataDir] = shell.Unknown("PRESENT_DIRECTORY")
	}
	return draftOf(p.startWith(changes))
}

// startWith returns the present flags and new variables, with these settings changed.
func (p *planner) startWith(changes map[string]string) startup.Start {
	settings := startup.Settings{Program: "etcd", Values: map[string]startup.Value{}}
	if !p.Etcd.LacksProgram {
		settings.Program = p.Etcd.CommandLine[0]
	}
	for name, text := range p.Etcd.NewVariables {
		settings.Values[name] = startup.Value{Text: text}
	}
	for name := range p.Etcd.Flags {
		settings.Values[name] = startup.Value{Text: p.Etcd.Settings[name], IsFlag: true}
	}
	for name, text := range changes {
		settings.Values[name] = startup.Value{Text: text, IsFlag: true}
	}
	maps.DeleteFunc(settings.Values, func(name string, _ startup.Value) bool { return IsOverridden(name) })
	return settings.Start()
}

// withHost returns the first of a list of URLs with another host.
func withHost(urls, host, defaultPort string) string {
	first, _, _ := strings.Cut(urls, ",")
	scheme, rest, _ := strings.Cut(first, "://")
	_, port, _ := strings.CutLast(rest, ":")
	return cmp.Or(scheme, "http") + "://" + host + ":" + cmp.Or(port, defaultPort)
}
