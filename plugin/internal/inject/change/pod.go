package change

import (
	"fmt"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"etcd-usher/plugin/internal/inject/manifest"
)

// stopSeconds is the time that etcd gets to stop, after the agent has used all of its time to remove the member.
const stopSeconds = 20

func (e *editor) changeEtcd() {
	etcd := e.Set.Etcd
	e.startThroughLauncher()
	if etcd.PasswordIndex != nil {
		e.etcd.RemoveItem("env", *etcd.PasswordIndex)
		e.note("removed ETCD_ROOT_PASSWORD from etcd's container, because etcd would log it")
	}
	e.etcd.Append("env", e.missingLauncherVariables()...)
	for _, name := range etcd.ReplacedVariables {
		e.removeVariable(name)
	}
	for _, name := range slices.Sorted(slices.Values(etcd.Corrected)) {
		e.writeSetting(name)
	}
	e.etcd.Append("volumeMounts", manifest.Items(e.Parts.LauncherMounts)...)
	e.etcd.Merge("lifecycle", e.Parts.Lifecycle)
	// A probe that needs a quorum would kill learners, and every member during an outage.
	for _, probe := range []string{"startupProbe", "readinessProbe", "livenessProbe"} {
		e.etcd.Remove(probe)
	}
	e.note("etcd starts through the launcher, gets the agent's preStop hook, and leaves its probes to the agent")
}

func (e *editor) startThroughLauncher() {
	if e.Options.Command != "" {
		e.etcd.Put("command", slices.Concat(e.Parts.Launcher, e.Set.Etcd.CommandLine))
		e.etcd.Remove("args")
		return
	}
	words := manifest.Items(e.Parts.Launcher)
	if e.Set.Etcd.LacksProgram {
		words = append(words, "etcd")
	}
	e.etcd.Prepend("command", words...)
}

func (e *editor) missingLauncherVariables() []any {
	var missing []any
	for _, variable := range e.Parts.LauncherEnv {
		if !slices.ContainsFunc(e.Set.Etcd.Env, func(own manifest.Variable) bool { return own.Name == variable.Name }) {
			missing = append(missing, variable.Raw)
		}
	}
	return missing
}

func (e *editor) removeVariable(name string) {
	for i, item := range slices.Backward(e.etcd.List("env")) {
		if variable, _ := item.(manifest.Object); variable["name"] == name {
			e.etcd.RemoveItem("env", i)
		}
	}
}

// writeSetting writes a corrected value where etcd takes that setting from.
func (e *editor) writeSetting(name string) {
	etcd := e.Set.Etcd
	flag, isFlag := etcd.Flags[name]
	if !isFlag {
		// The variable moves to the end, because it refers to POD_NAME.
		e.removeVariable(name)
		e.etcd.Append("env", corev1.EnvVar{Name: name, Value: etcd.Settings[name]})
		return
	}
	// The launcher now precedes etcd's command line, so the position is counted from the end.
	key, index := "args", len(e.etcd.List("args"))-(len(etcd.CommandLine)-flag.Index)
	if index < 0 {
		key, index = "command", len(e.etcd.List("command"))+index
	}
	e.etcd.ReplaceItem(key, index, flag.Prefix+etcd.Settings[name])
}

// changePod starts the agent after the chart's init containers, which may prepare the volume.
func (e *editor) changePod(sidecar Sidecar) {
	var volumes []any
	for _, volume := range e.Parts.Volumes {
		// Without an fsGroup, the token's files belong to root's group, which the agent may not be in.
		if projected, ok := volume.Raw["projected"].(manifest.Object); ok && manifest.IsEmpty(e.Set.Pod().SecurityContext["fsGroup"]) {
			delete(projected, "defaultMode")
		}
		volumes = append(volumes, volume.Raw)
	}
	e.pod.Append("initContainers", sidecar.Container)
	e.pod.Append("volumes", append(volumes, manifest.Items(e.Set.Agent.Volumes)...)...)
	if seconds := e.Parts.Settings.LeaveTimeoutSeconds + stopSeconds; e.Set.Pod().TerminationGracePeriodSeconds < seconds {
		e.pod.Put("terminationGracePeriodSeconds", seconds)
	}
}

// limitRollout is needed for the first rollout, in which no agent holds a pod whose member the quorum needs.
func (e *editor) limitRollout() {
	strategy := e.Set.Spec.UpdateStrategy
	switch limit := strategy.RollingUpdate.MaxUnavailable; {
	case strategy.Type == appsv1.OnDeleteStatefulSetStrategyType:
		e.note("the update strategy is OnDelete: delete the pods one at a time to start the agent")
	case !manifest.IsEmpty(limit) && fmt.Sprint(limit) != "1":
		e.Set.Document.At("spec", "updateStrategy", "rollingUpdate").Put("maxUnavailable", 1)
		e.note("set maxUnavailable to 1, because the rollout could otherwise stop a majority of the members")
	}
}
