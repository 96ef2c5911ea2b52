package plan

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"etcd-usher/plugin/internal/inject/manifest"
)

// refuseOtherManagers refuses the hooks, containers and jobs that may add or remove members.
func (p *planner) refuseOtherManagers() {
	hooks := p.Etcd.Lifecycle
	if hooks.PreStop.Raw != nil {
		p.refuseUnlessChecked("prestop", "etcd's container has a preStop hook, which the agent's hook would replace. "+
			"A terminating pod still runs its old hook. If that removes the member in a restart, first delete the hook in a separate upgrade, "+
			"or with `kubectl edit`, and wait for the rollout. In Bitnami's chart, that is removeMemberOnContainerTermination=false. Then pass")
	}
	if hooks.PostStart.Raw != nil {
		onlyHook := manifest.Container{
			Image: p.Etcd.Image, VolumeMounts: p.Etcd.VolumeMounts, Lifecycle: manifest.Lifecycle{PostStart: hooks.PostStart},
			Raw: manifest.Pick(p.Etcd.Raw, "image", "volumeMounts"),
		}
		p.refuseManager("poststart", onlyHook, p.Pod())
	}
	for _, container := range p.Pod().AllContainers() {
		if container.Name != p.Etcd.Name {
			p.refuseManager("container/"+container.Name, container, p.Pod())
		}
	}
	for _, document := range p.documents {
		if slices.Contains([]string{"Job", "CronJob", "Pod", "Deployment", "DaemonSet"}, document.Kind) {
			var workload manifest.Workload
			p.decode(document, &workload)
			for _, container := range workload.Pod().AllContainers() {
				p.refuseManager(document.Title(), container, workload.Pod())
			}
		}
	}
}

// refuseCleaners refuses an init container that may delete etcd's data. It may do so for each member that lacks a file
// of the start script, which no longer runs.
func (p *planner) refuseCleaners() {
	if p.Start == nil && !(p.options.IsAdoption && p.Etcd.HasScript) {
		return
	}
	for _, container := range p.Pod().InitContainers {
		mountsData := slices.ContainsFunc(container.VolumeMounts, func(mount manifest.Mount) bool { return p.HasData(mount.Name) && !mount.ReadOnly })
		if mountsData && slices.ContainsFunc(p.commandsOf(container, p.Pod()), deletesFiles) {
			p.refuseUnlessChecked("container/"+container.Name, "the init container %s deletes or moves files, and mounts etcd's data. "+
				"If it depends on a file that the start script writes, it deletes the data of each member that the agent adds or restores. "+
				"Remove that step. If it never touches etcd's data, pass", container.Name)
		}
	}
}

// deletesFiles ignores the removal of lost+found, with which charts prepare a new volume.
func deletesFiles(command []string) bool {
	program := slices.IndexFunc(command, func(word string) bool { return word == "rm" || word == "mv" || strings.HasSuffix(word, "bin/rm") })
	if program < 0 {
		return slices.Contains(command, "-delete")
	}
	files := slices.DeleteFunc(slices.Clone(command[program+1:]), func(word string) bool { return strings.HasPrefix(word, "-") })
	return len(files) != 1 || path.Base(files[0]) != "lost+found"
}

// refuseManager judges one container. `what` names it in the message, and in --checked.
func (p *planner) refuseManager(what string, container manifest.Container, pod manifest.Pod) {
	commands := p.commandsOf(container, pod)
	if !strings.Contains(strings.ToLower(manifest.JSON(commands, container.Raw, container.Lifecycle.PostStart.Raw)), "etcd") {
		return
	}
	change := ""
	for _, command := range commands {
		change = cmp.Or(change, membershipChange(command))
		if subcommand(command, "auth", "enable") != "" {
			p.authEnabledBy = what
		}
	}
	if change != "" {
		p.refuseUnlessChecked(what, "%s runs %q but only the agent may change the membership. Disable it. If the chart depends on it, "+
			"stop the clients, run `etcdctl snapshot save`, and restore that file into charts/etcd instead (docs/restore.md). "+
			"If it does not act on this cluster, pass", what, change)
	}
}
