package check

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/inject/plan"
	"etcd-usher/plugin/internal/site"
)

// severity is the first word of a verdict. Preflight uses the same words.
type severity string

const (
	ok   severity = "ok"
	note severity = "note" // never printed
	warn severity = "warn"
	stop severity = "stop" // the agent must not be added yet
)

// verdict is one line of the report.
type verdict struct {
	severity severity
	text     string
}

func (s severity) withText(format string, args ...any) []verdict {
	return []verdict{{s, fmt.Sprintf(format, args...)}}
}

// answer is the outcome of a command of the agent.
type answer struct {
	exitCode       int // -1 if kubectl was killed
	stdout, stderr string
}

func judgeManifests(subject Subject) []verdict {
	var verdicts []verdict
	for _, warning := range subject.Warnings {
		verdicts = append(verdicts, verdict{warn, warning})
	}
	if subject.LosesData {
		verdicts = append(verdicts, verdict{stop, "the rollout replaces every member. To accept that, pass --checked=ephemeral-data"})
	}
	return verdicts
}

var nonDigits = regexp.MustCompile(`[^0-9]`)

// judgeKubernetes takes the response of /version. Some providers append a plus sign to the minor version.
func judgeKubernetes(response []byte) []verdict {
	var version struct {
		Minor string `json:"minor"`
	}
	parseErr := json.Unmarshal(response, &version)
	switch minor, err := strconv.Atoi(nonDigits.ReplaceAllString(version.Minor, "")); {
	case parseErr != nil || err != nil:
		return warn.withText("not checked: whether Kubernetes is 1.29 or later")
	case minor < 29:
		return stop.withText("Kubernetes 1.%d has no native sidecars. Upgrade it to 1.29 or later, or use the chart charts/etcd", minor)
	}
	return nil
}

// removesMember is true if a preStop hook may do that. `files` are those that its container mounts.
func removesMember(container corev1.Container, files map[string]string) bool {
	hooks := container.Lifecycle
	return hooks != nil && hooks.PreStop != nil && hooks.PreStop.Exec != nil && plan.HookRemovesMember(hooks.PreStop.Exec.Command, files)
}

// judgeHooks looks at the running pods, because they may still have a hook that the manifests have lost.
func judgeHooks(subject Subject, where site.Site, pods []corev1.Pod) []verdict {
	affected := slices.DeleteFunc(slices.Clone(pods), func(pod corev1.Pod) bool {
		return !slices.ContainsFunc(pod.Spec.Containers, func(container corev1.Container) bool { return removesMember(container, subject.Files) })
	})
	if len(affected) == 0 {
		return nil
	}
	patch := fmt.Sprintf(`{"spec":{"template":{"spec":{"containers":[{"name":%q,"lifecycle":{"preStop":null}}]}}}}`, subject.Container)
	return stop.withText("a preStop hook may remove the member of: %s. Delete the hook in a separate upgrade, and wait for the rollout. "+
		"The hook runs once more in that rollout, as in any other, so save a snapshot first. If the chart has no value for that, run: %s",
		strings.Join(site.Names(affected), " "), where.Kubectl.Printed("patch", "statefulset", subject.Name, "-p", patch))
}

func judgeReplicas(subject Subject, replicas int) []verdict {
	if subject.Replicas == nil || *subject.Replicas == replicas {
		return nil
	}
	return stop.withText("the manifests have %d replicas, but the StatefulSet has %d. Set the same number in your values", *subject.Replicas, replicas)
}

func judgeClaim(name string, exists bool) []verdict {
	if exists {
		return nil
	}
	return stop.withText("cannot find the claim %s of --mount, without which no pod starts", name)
}

// exclusiveNode returns the node of a ready member that has a required anti-affinity, or nothing. The temporary pod has
// the members' labels, so the scheduler may find no node for it.
func exclusiveNode(pods []corev1.Pod) string {
	for _, pod := range slices.Backward(pods) {
		affinity := pod.Spec.Affinity
		if site.IsReady(&pod) && affinity != nil && affinity.PodAntiAffinity != nil &&
			len(affinity.PodAntiAffinity.RequiredDuringSchedulingIgnoredDuringExecution) > 0 {
			return pod.Spec.NodeName
		}
	}
	return ""
}

// judgeSettings takes the answer of `sidecar --check-settings`. An invalid setting stops either etcd or its backups.
func judgeSettings(checked answer) []verdict {
	text := strings.TrimRight(checked.stdout+checked.stderr, "\n")
	isRejected := checked.exitCode == int(cli.Usage)
	switch {
	case checked.exitCode == 0 && text == "":
		return nil
	case checked.exitCode == 0:
		return warn.withText("%s", text)
	case isRejected && strings.Contains(text, "--check-settings"):
		return warn.withText("not checked: the agent's variables. Its image is older than this plugin")
	case isRejected:
		lines := slices.DeleteFunc(strings.Split(text, "\n"), func(line string) bool { return strings.HasPrefix(line, "command terminated") })
		return stop.withText("the agent rejects a setting: %s", strings.Join(lines, "\n"))
	}
	return warn.withText("not checked: the agent's variables: %s", text)
}

// judgeDroppedBackups notices flags of an earlier `inject` that the user has left out. No alert reports that backups
// have been disabled. It only warns without an adoption file, because the upgrade then has flags of its own.
func judgeDroppedBackups(subject Subject, live *appsv1.StatefulSet) []verdict {
	var dropped []string
	for _, name := range []string{"USHER_SNAPSHOT_TO", "USHER_SNAPSHOT_EVERY", "USHER_SNAPSHOT_CHANGES", "USHER_SNAPSHOT_RECIPIENTS"} {
		if _, isGiven := subject.Options.Env[name]; !isGiven && site.AgentVariable(live, name) != "" {
			dropped = append(dropped, name)
		}
	}
	if len(dropped) == 0 {
		return nil
	}
	severity := warn
	if subject.Adoption != nil {
		severity = stop
	}
	return severity.withText("the running agent has %s, but these flags do not, so the upgrade would end or weaken the backups. "+
		"Pass all flags of the last upgrade. To remove a variable, pass --env=NAME=", strings.Join(dropped, ", "))
}

// judgeLocationOwner needs no listing, which fails with write-only credentials, and on a claim.
func judgeLocationOwner(subject Subject, location string) []verdict {
	adopted := subject.Adoption
	if adopted == nil || adopted.LocationOwner == "" || adopted.LocationOwner == subject.Namespace {
		return nil
	}
	return stop.withText("%s is the backup location of the namespace %s, as %s shows. A restore there could take this cluster's data. "+
		"Pass another one with --env=USHER_SNAPSHOT_TO=LOCATION. If no other cluster uses it, pass --checked=location",
		location, adopted.LocationOwner, adopted.File)
}

// judgeLocation takes the answer of `snapshot --list`. Clusters with the same peer URLs and token get the same ID at a
// static bootstrap, and no agent can tell their backups apart.
func judgeLocation(location string, listed answer) []verdict {
	var listing struct {
		OK        bool              `json:"ok"`
		Snapshots []json.RawMessage `json:"snapshots"`
	}
	switch err := json.Unmarshal([]byte(listed.stdout), &listing); {
	case err != nil || !listing.OK:
		cause, _, _ := strings.Cut(listed.stderr, "\n")
		return warn.withText("not checked: whether another cluster uses %s. %s", location, cause)
	case len(listing.Snapshots) == 0:
		return ok.withText("%s has no backups yet", location)
	}
	return stop.withText("%s already has backups. A copy or an earlier installation can have this cluster's ID, and a restore would take its data. "+
		"Use an empty location. If the backups are this cluster's own, pass --checked=location", location)
}

// writesTo is false for an agent with the adoption file of another namespace, because that agent takes no backups.
func writesTo(live *appsv1.StatefulSet, location string) bool {
	owner := site.AgentVariable(live, "USHER_SNAPSHOT_NAMESPACE")
	return site.AgentVariable(live, "USHER_SNAPSHOT_TO") == location && (owner == "" || owner == live.Namespace)
}
