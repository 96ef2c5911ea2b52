package plan

// This file reads a container that an earlier `inject` has changed. It starts etcd directly, so its spec has all settings.

import (
	"maps"
	"path"
	"slices"

	"etcd-usher/plugin/internal/inject/manifest"
	"etcd-usher/plugin/internal/inject/startup"
)

// WithoutAgentAnnotation marks the pods of --without-agent, whose command is no longer the chart's.
const WithoutAgentAnnotation = "etcd-usher.io/without-agent"

// startOfInjected returns the command of the running pods, and each variable that the chart lacks or has with another
// value. It returns nil unless they have a command from `inject`.
func (p *planner) startOfInjected() *startup.Start {
	container := p.running().Injected
	if container == nil {
		return nil
	}
	words := container.Words()
	program := 0
	if len(words) > 0 && path.Base(words[0]) != "etcd" { // the launcher, or `env`
		program = 1 + slices.IndexFunc(words, func(word string) bool { return word == "--" || word == rootPassword })
	}
	if program == len(words) || path.Base(words[program]) != "etcd" {
		return nil
	}
	start := startup.Start{Command: slices.Clone(words[program:]), Variables: map[string]string{}}
	for _, variable := range container.Env {
		isOfChart := slices.ContainsFunc(p.Etcd.Env, func(own manifest.Variable) bool {
			return own.Name == variable.Name && own.Value == variable.Value && own.ValueFrom == nil
		})
		if startup.IsSetting(variable.Name) && variable.ValueFrom == nil && !isOfChart {
			start.Variables[variable.Name] = variable.Value
		}
	}
	return &start
}

// useInjected is for a lost adoption file, or for the first one of a cluster that got its command from --command.
func (p *planner) useInjected() {
	p.replaceScript(*p.startOfInjected())
	p.warn("etcd runs with a command from `inject`, and keeps it. Not checked: whether the chart's script now has other settings")
}

// injectedMembers returns one sample pod as the running pods would start it, or nothing. It omits the advertised URLs,
// because a later step corrects their spelling, and --check compares the peer URL with the member list.
func (p *planner) injectedMembers() []Member {
	start := p.startOfInjected()
	if start == nil {
		return nil
	}
	pod := p.samplePod(int(p.Spec.Ordinals.Start))
	settings, err := startup.Process{Arguments: start.Command, Variables: start.Variables}.Settings()
	if err != nil {
		p.warn("not checked: some settings of the running pods, because %v", err)
	}
	process := startup.Process{Arguments: start.Command[:1:1], Variables: map[string]string{}}
	for _, name := range slices.Sorted(maps.Keys(settings.Values)) {
		if name != peerURLs && name != clientURLs {
			process.Variables[name] = pod.Resolve(p.expand(settings.Values[name].Text, p.variables))
		}
	}
	return []Member{{Pod: pod, Process: process, Inherited: map[string]string{}}}
}
