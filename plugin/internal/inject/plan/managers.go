package plan

import (
	"regexp"
	"slices"
	"strings"

	"etcd-usher/plugin/internal/inject/manifest"
)

// refuseOtherManagers refuses the hooks, containers and jobs that may add or remove members.
func (p *planner) refuseOtherManagers() {
	hooks := p.Etcd.Lifecycle
	if hooks.PreStop.Raw != nil && !p.chart.isPreStopRefused {
		p.refuseUnlessChecked("prestop", "etcd's container has a preStop hook, which the agent's hook would replace. "+
			"A terminating pod still runs its old hook. If that removes the member in a restart, first delete the hook in a separate upgrade, "+
			"or with `kubectl edit`, and wait for the rollout. Then pass")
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

var (
	memberCommand = regexp.MustCompile(`\bmember(?:\s+-\S+)*[\s/]+(add|remove|update|promote)\b`)
	// etcdbrctl is Gardener's sidecar, which manages members.
	clusterCommand = regexp.MustCompile(`--force-new-cluster|\bsnapshot restore\b|\betcdbrctl server\b`)
	authCommand    = regexp.MustCompile(`\bauth\s+enable\b`)
)

// refuseManager judges one container. `what` names it in the message, and in --checked.
func (p *planner) refuseManager(what string, container manifest.Container, pod manifest.Pod) {
	script := joinLines(p.scriptsOf(container, pod.Volumes))
	if !strings.Contains(strings.ToLower(script+manifest.JSON(container.Raw, container.Lifecycle.PostStart.Raw)), "etcd") {
		return
	}
	if change := membershipChange(script); change != "" {
		p.refuseUnlessChecked(what, "%s runs %q but only the agent may change the membership. Disable it. If the chart depends on it, "+
			"stop the clients, run `etcdctl snapshot save`, and restore that file into charts/etcd instead (docs/restore.md). "+
			"If it does not act on this cluster, pass", what, change)
	}
	if authCommand.MatchString(script) {
		p.authEnabledBy = what
	}
}

// membershipChange names the first command that changes the membership. It omits the flags, which may have a password.
func membershipChange(script string) string {
	if match := memberCommand.FindStringSubmatch(script); match != nil {
		return "member " + match[1]
	}
	return clusterCommand.FindString(script)
}
