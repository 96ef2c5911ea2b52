package change

import (
	"fmt"
	"slices"
	"strings"

	"etcd-usher/plugin/internal/inject/manifest"
	"etcd-usher/plugin/internal/inject/plan"
	"etcd-usher/plugin/internal/inject/startup"
)

// applyWithoutAgent is Apply for a cluster that gives up the agent. etcd keeps the command that it had with the agent,
// so no script of the chart meets a member that it has not created. Such a script may delete that member's data.
func (j Job) applyWithoutAgent() Result {
	e := j.editor()
	e.guardInputs()
	e.startWithoutLauncher()
	e.changeVariables(slices.DeleteFunc(slices.Clone(j.Parts.LauncherEnv), func(variable manifest.Variable) bool {
		return !strings.HasPrefix(variable.Name, "POD_")
	}))
	e.overrideSetting("ETCD_INITIAL_CLUSTER_STATE", "existing") // a pod without data fails, and starts no second cluster
	e.listMembers()
	if lifecycle := j.Set.Etcd.Lifecycle; lifecycle.PreStop.Raw != nil {
		e.etcd.Field("lifecycle").Remove("preStop")
		e.note("removed the preStop hook, because no script would add a member again that it removes")
	}
	e.removeProbesOfScript()
	e.Set.Document.At("spec", "template", "metadata").Merge("annotations", manifest.Object{plan.WithoutAgentAnnotation: "true"})
	e.limitRollout()
	e.publishAddresses()
	e.note("nothing adds or removes members now: use `etcdctl member` before you scale, and after a volume is lost")
	e.note("delete the claims that a scale-down has left, because etcd cannot start with the data of a removed member")

	summary := []string{fmt.Sprintf("%s: etcd starts without the agent, and without a script", j.Set.Document.Title())}
	for _, note := range e.notes {
		summary = append(summary, "  - "+note)
	}
	return Result{Summary: summary}
}

// removeProbesOfScript keeps the kubelet from killing every member because a probe needs a file that the script wrote.
// A readiness probe stays: if it fails, it only stops the rollout.
func (e *editor) removeProbesOfScript() {
	for _, name := range []string{"startupProbe", "livenessProbe"} {
		if probe, _ := e.Set.Etcd.Raw[name].(manifest.Object); e.Set.Etcd.HasScript && probe["exec"] != nil {
			e.etcd.Remove(name)
			e.note("removed the %s, because its command may depend on the start script", name)
		}
	}
}

// listMembers lets a member that the user has added with etcdctl join. The agent, or the script, computed that list.
func (e *editor) listMembers() {
	if etcd := e.Set.Etcd; !etcd.IsReplaced && etcd.Settings[startup.InitialCluster] != "" {
		return
	}
	if list := e.Set.InitialCluster(); list != "" {
		e.overrideSetting(startup.InitialCluster, list)
	} else {
		e.note("the peer URLs do not follow from the pods' names: set %s in the chart before you add a member", startup.InitialCluster)
	}
}

// overrideSetting considers that etcd rejects a setting that is both a flag and a variable, and takes the last of two flags.
func (e *editor) overrideSetting(name, value string) {
	if _, isFlag := e.Set.Etcd.Flags[name]; isFlag {
		e.etcd.Append("command", startup.FlagOf(name)+"="+value)
	} else {
		e.writeVariable(name, value)
	}
}

func (e *editor) startWithoutLauncher() {
	words := e.Set.Etcd.CommandLine
	if e.Set.Etcd.LacksProgram {
		words = append([]string{"etcd"}, words...)
	}
	// etcd would log the password, and the chart's probes may need it. An image with a script has `env`.
	if e.Set.Etcd.PasswordIndex != nil && e.Set.Etcd.HasScript {
		words = append([]string{"env", "-u", "ETCD_ROOT_PASSWORD"}, words...)
	}
	e.etcd.Put("command", words)
	e.etcd.Remove("args")
}
