package plan

// This file turns the processes of several members into one Start. They are running ones, or those that a script would
// start: the rules are the same.

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"etcd-usher/plugin/internal/inject/manifest"
	"etcd-usher/plugin/internal/inject/shell"
	"etcd-usher/plugin/internal/inject/startup"
)

// Running is what --check has read from the pods of a StatefulSet.
type Running struct {
	Members []Member // all of them, or none
	User    string   // the number of etcd's user, if it is known and the pods do not name one
	// Injected is etcd's container in a ready pod that `inject` has changed, and may be nil. There are then no Members.
	Injected *manifest.Container
	// Problem says why there are no Members, as a clause. It is empty if they were not wanted, or with Injected.
	Problem string
	// Outdated names the parts in which the running StatefulSet differs from the manifests.
	Outdated []string
}

// Member is one etcd process in a pod.
type Member struct {
	Pod     startup.Pod
	Process startup.Process
	// Inherited has the variables of the container, before any script. It is nil if they are unknown.
	Inherited map[string]string
}

const adoptionCheck = "`kubectl usher inject --check --adoption FILE`"

func (p *planner) running() Running { return p.options.Running[p.Document.Name] }

// useRunning replaces the chart's start with that of the running etcd.
func (p *planner) useRunning() {
	if outdated := p.running().Outdated; len(outdated) > 0 {
		p.giveUp("the manifests do not start etcd as the running StatefulSet does, so its settings may not be those that you want. "+
			"These parts differ: %s. Render the chart with the version and values that are installed",
			strings.Join(outdated, ", "))
		return
	}
	general, doubts := p.generalize(p.running().Members)
	p.addPeerURLOfScript(general)
	if len(doubts) > 0 {
		p.giveUp("the running members have no common command: %s. Decide on each value that is marked, and pass %s",
			strings.Join(doubts, "; "), draftOf(general.Start()))
		return
	}
	p.replaceScript(p.startOf(general, p.running().Members))
	p.refuseFilesOfScript()
	p.IsDataProven = true
}

// addPeerURLOfScript is for a script that passes the peer URL only to a member without data. --check compares the
// result with the member list.
func (p *planner) addPeerURLOfScript(general startup.Settings) {
	if _, isSet := general.Values[startup.PeerURLs]; isSet || p.declared[startup.PeerURLs] != "" {
		return
	}
	if members := p.script().certain; len(members) > 0 {
		ofScript, _ := p.generalize(members)
		if url, isSet := ofScript.Values[startup.PeerURLs]; isSet && shell.IsKnown(url.Text) {
			general.Values[startup.PeerURLs] = url
		}
	}
}

// generalize returns the settings that the container does not provide by itself. If there are doubts, each value that is
// not certain has a marker.
func (p *planner) generalize(members []Member) (general startup.Settings, doubts []string) {
	read := make([]startup.Member, len(members))
	for i, member := range members {
		settings, err := member.Process.Settings()
		if err != nil {
			doubts = append(doubts, shell.Show(err.Error()))
		}
		read[i] = startup.Member{Pod: member.Pod, Settings: settings}
	}
	p.omitProvided(members, read)
	for i, member := range members {
		p.maskSecrets(member, read[i].Settings)
	}
	general, differing := startup.Generalize(read)
	for _, name := range differing {
		general.Values[name] = startup.Value{Text: shell.Unknown("differs"), IsFlag: startup.HasFlag(name)}
		doubts = append(doubts, fmt.Sprintf("%s differs by more than the pod's name, ordinal or address", startup.FlagOf(name)))
	}
	for _, name := range general.Names() {
		if !startup.HasFlag(name) && secretValue.MatchString(general.Values[name].Text) {
			general.Values[name] = startup.Value{Text: shell.Unknown("secret")}
			doubts = append(doubts, fmt.Sprintf("the script sets %s with a password, which belongs in a Secret", name))
		}
	}
	return general, distinct(doubts)
}

// omitProvided removes each variable that all members still get from the chart or the image. So the result has no value
// from a Secret, and a later change of the chart's variable takes effect.
func (p *planner) omitProvided(members []Member, read []startup.Member) {
	for _, name := range read[0].Names() {
		isProvided := true
		for i, member := range members {
			isProvided = isProvided && p.provides(member, name, read[i].Values[name])
		}
		for i := range read {
			if isProvided {
				delete(read[i].Values, name)
			}
		}
	}
}

func (p *planner) provides(member Member, name string, value startup.Value) bool {
	if !member.hasAsVariable(name, value) {
		return false
	}
	text := member.Process.Variables[name]
	switch declared := p.declared[name]; {
	case strings.Contains(declared, unknown):
		return member.mayInherit(name)
	case declared != "":
		return member.Pod.Resolve(declared) == text
	}
	return member.Inherited[name] == text && !isNeededByAgent(name)
}

// hasAsVariable is true if a setting is the unchanged value of the process's variable.
func (m Member) hasAsVariable(name string, value startup.Value) bool {
	text := m.Process.Variables[name]
	isRead := m.Process.ConfigurationFile() == "" || !startup.HasFlag(name)
	return text != "" && isRead && !value.IsFlag && (value.Text == text || name == startup.InitialCluster)
}

// mayInherit is false if a script has set the variable.
func (m Member) mayInherit(name string) bool {
	return m.Inherited == nil || m.Inherited[name] == m.Process.Variables[name]
}

// isNeededByAgent is true for a setting that the manifests must show, even if the image has it.
func isNeededByAgent(name string) bool {
	return name == startup.Name || startup.IsPath(name) || strings.HasSuffix(name, "_URLS")
}

// maskSecrets replaces the value of each variable that the input does not reveal with a reference to that variable.
// The agent's own settings stay: they are in every log, and a short secret may occur in them by chance.
func (p *planner) maskSecrets(member Member, settings startup.Settings) {
	const shortestPart = 6
	for _, variable := range slices.Sorted(maps.Keys(p.declared)) {
		secret := member.Process.Variables[variable]
		if !strings.Contains(p.declared[variable], unknown) || startup.IsSetting(variable) || secret == "" || !shell.IsKnown(secret) {
			continue
		}
		for name, value := range settings.Values {
			if !isNeededByAgent(name) && name != startup.InitialCluster && (value.Text == secret || len(secret) >= shortestPart) {
				value.Text = strings.ReplaceAll(value.Text, secret, startup.Reference(variable))
				settings.Values[name] = value
			}
		}
	}
}

// startOf considers the container's variables that had no effect, because a configuration file overrode them or the
// script unset them. Each becomes empty, or takes the place of its flag: etcd rejects a flag beside even an empty variable.
func (p *planner) startOf(general startup.Settings, members []Member) startup.Start {
	first := members[0]
	effective, _ := first.Process.Settings() // generalize has reported its error
	ofContainer := maps.Clone(p.declared)
	if maps.Copy(ofContainer, first.Inherited); first.Inherited == nil {
		maps.Copy(ofContainer, first.Process.Variables)
	}
	general.Values = maps.Clone(general.Values)
	for name, text := range ofContainer {
		value, isReplaced := general.Values[name]
		_, hasEffect := effective.Values[name]
		isOverridden := text != "" && startup.IsSetting(name) && startup.HasFlag(name) && !hasEffect
		if isReplaced || isOverridden || p.isUnsetByScript(first, name) {
			general.Values[name] = startup.Value{Text: value.Text}
		}
	}
	return general.Start()
}

// isUnsetByScript is true for a variable that must not reach etcd again: one such as HTTPS_PROXY, or a secret that etcd
// would log because of its prefix. Other rules take care of root's password.
func (p *planner) isUnsetByScript(member Member, name string) bool {
	isLogged := strings.HasPrefix(name, "ETCD_") && strings.Contains(p.declared[name], unknown) && name != rootPassword
	return member.Inherited[name] != "" && member.Process.Variables[name] == "" && (isLogged || !startup.HasFlag(name))
}
