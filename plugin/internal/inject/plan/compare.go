package plan

// This file compares a command line that replaces the chart's start with the present settings. etcd would start without
// a setting such as the quota, and report no error. In another directory, it would find no data.

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"etcd-usher/plugin/internal/inject/shell"
	"etcd-usher/plugin/internal/inject/startup"
)

// comparison is the result for all members.
type comparison struct {
	areRunning bool
	lost       []string          // flags
	changed    []string          // a clause for each
	present    map[string]string // the settings that differ, as the members have them
	equal      map[string]bool
}

// compare prefers the running etcd to the chart's script. `subject` names the command line in a message.
func (p *planner) compare(subject string) {
	isComplete := p.compareWithPods(subject)
	if len(p.running().Members) == 0 {
		isRead := p.compareWith(subject, p.script().members, false)
		isComplete = isComplete || (isRead && len(p.script().doubts) == 0)
	}
	switch {
	case !isComplete && p.running().Problem != "":
		p.warnOfUnreadPods(subject)
	case !isComplete && !p.options.IsForCheck:
		p.warn("the input does not show all of etcd's present settings. --check compares %s with the running etcd", subject)
	}
}

func (p *planner) warnOfUnreadPods(subject string) {
	p.warn("not checked: whether %s has all of etcd's settings, because %s", subject, p.running().Problem)
}

// compareWithPods reports whether it had all settings of the running pods.
func (p *planner) compareWithPods(subject string) (isComplete bool) {
	members := slices.Concat(p.running().Members, p.injectedMembers())
	return len(members) > 0 && p.compareWith(subject, members, true)
}

// compareWith reports whether it could read each member's settings. Members that are not running come from the script.
func (p *planner) compareWith(subject string, members []Member, areRunning bool) (isRead bool) {
	result := comparison{areRunning: areRunning, present: map[string]string{}, equal: map[string]bool{}}
	isRead = true
	for _, member := range members {
		settings, err := member.Process.Settings()
		isRead = isRead && err == nil
		for _, name := range settings.Names() {
			p.compareSetting(member, name, settings.Values[name], &result)
		}
	}
	if len(result.lost) > 0 {
		p.refuseUnlessChecked("flags", "%s lacks these flags of the present command: %s. Add them. If etcd does not need them, pass",
			subject, strings.Join(distinct(result.lost), " "))
	}
	if p.options.IsForCheck && (areRunning || p.options.IsSavedStale) {
		for _, clause := range result.changed {
			p.warn("%s changes %s", subject, clause)
		}
	}
	p.judgeDirectory(subject, startup.DataDir, result)
	p.judgeDirectory(subject, startup.WALDir, result)
	if areRunning {
		p.IsDataProven = result.equal[startup.DataDir] && result.present[startup.DataDir] == ""
	}
	return isRead
}

func (p *planner) compareSetting(member Member, name string, value startup.Value, result *comparison) {
	own, isSet := p.Etcd.Settings[name]
	if startup.IsPath(name) && own != "" {
		own, value.Text = path.Clean(p.absolute(own)), path.Clean(value.Text)
	}
	switch {
	case name == startup.InitialCluster || name == startup.SearchPath || value.Text == "":
	case !isSet && member.hasAsVariable(name, value) && member.mayInherit(name): // the image has it
	case !isSet:
		result.lost = append(result.lost, startup.FlagOf(name))
	case !shell.IsKnown(value.Text) || strings.Contains(own+value.Text, unknown):
	case member.Pod.Resolve(own) == value.Text:
		result.equal[name] = true
	case result.present[name] == "":
		result.present[name] = strings.ReplaceAll(withoutSamples(value.Text), member.Pod.Name, "$(POD_NAME)")
		if name != startup.DataDir && name != startup.WALDir {
			result.changed = append(result.changed, p.describeChange(name, own, result.present[name]))
		}
	}
}

// describeChange quotes the present value only if it cannot come from a Secret.
func (p *planner) describeChange(name, own, present string) string {
	if secretValue.MatchString(own + " " + present) {
		return startup.FlagOf(name)
	}
	for _, declared := range p.declared {
		if strings.Contains(declared, unknown) && !isNeededByAgent(name) {
			return fmt.Sprintf("%s to %s", startup.FlagOf(name), own)
		}
	}
	return fmt.Sprintf("%s from %s to %s", startup.FlagOf(name), present, own)
}

func (p *planner) judgeDirectory(subject, name string, result comparison) {
	flag := startup.FlagOf(name)
	switch wanted := p.Etcd.Settings[name]; {
	case wanted == "":
	case result.present[name] != "" && (!result.equal[name] || result.areRunning):
		p.refuseUnlessChecked(strings.TrimPrefix(flag, "--"), "with %s, etcd's %s is %s, but the chart uses %s. "+
			"etcd would not find its data. Correct the path. For a new cluster, pass", subject, flag, wanted, result.present[name])
	case !result.equal[name] && !p.options.IsForCheck:
		p.warn("the input does not show that etcd uses %s now. "+
			"With another path, a single member starts an empty cluster. --check looks for the data there", wanted)
	}
}
