package report

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/report/redact"
	"etcd-usher/plugin/internal/site"
)

const maxCauseBytes = 500

// namespaceFacts are the workloads of the namespace. A list is empty unless its flag is set.
type namespaceFacts struct {
	pods             []corev1.Pod
	sets             []appsv1.StatefulSet
	hasPods, hasSets bool // the list could be read
}

// chooseSet selects the StatefulSet if --set is missing. A report is needed during an outage, so unlike other commands
// it accepts terminating pods, no pods, and no API server.
func chooseSet(where site.Site, found namespaceFacts) (string, error) {
	names := setsWithAgent(found)
	switch {
	case len(names) > 0:
		return names[0], site.RefuseSeveralSets(where, names)
	case !found.hasPods:
		return site.DefaultSet, nil
	case !found.hasSets:
		return "", cli.Failf("cannot list the StatefulSets in %s, and no pod there runs etcd-usher. "+
			"Select another namespace with -n, or name the StatefulSet with --set.", where.Place())
	}
	return "", cli.Refusef("no StatefulSet in %s runs etcd-usher. Select another namespace with -n, or name a deleted one with --set.",
		where.Place())
}

func setsWithAgent(found namespaceFacts) []string {
	var names []string
	for _, pod := range found.pods {
		if set := setOf(pod.Name); set != "" && site.Container(&pod.Spec, site.SidecarContainer) != nil {
			names = append(names, set)
		}
	}
	for _, set := range found.sets {
		if site.Container(&set.Spec.Template.Spec, site.SidecarContainer) != nil {
			names = append(names, set.Name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

var podOfSet = regexp.MustCompile(`^([a-z0-9][a-z0-9.-]*)-[0-9]+$`)

// setOf uses the pod's name, because the pods of a deleted StatefulSet have no owner. It is empty for any other pod.
func setOf(pod string) string {
	if match := podOfSet.FindStringSubmatch(pod); match != nil {
		return match[1]
	}
	return ""
}

func podsOf(set string, pods []corev1.Pod) []corev1.Pod {
	return slices.DeleteFunc(slices.Clone(pods), func(pod corev1.Pod) bool { return setOf(pod.Name) != set })
}

// recordName falls back to the chart's name for the set record, for a StatefulSet that has been deleted.
func recordName(setName string, manifest []byte) string {
	var set appsv1.StatefulSet
	if json.Unmarshal(manifest, &set) == nil && objectName.MatchString(site.RecordName(&set)) {
		return site.RecordName(&set)
	}
	return setName + "-usher"
}

// claimNames returns nothing for a manifest that is not that of a pod.
func claimNames(manifest []byte) []string {
	var pod corev1.Pod
	if json.Unmarshal(manifest, &pod) != nil {
		return nil
	}
	var names []string
	for _, volume := range pod.Spec.Volumes {
		if claim := volume.PersistentVolumeClaim; claim != nil && objectName.MatchString(claim.ClaimName) {
			names = append(names, claim.ClaimName)
		}
	}
	return names
}

func logFilterFor(container string) redact.Filter {
	switch container {
	case site.SidecarContainer, site.InitContainer, "usher-install":
		return redact.AgentText
	}
	return redact.ForeignLog
}

// lastError returns the last line of kubectl's errors that is not its notice of the exit code. It removes credentials
// before it shortens the line, because a truncated URL would not be recognized.
func lastError(errorText string) string {
	last := ""
	for line := range strings.Lines(redact.Credentials(cli.Plain(errorText))) {
		if line = strings.TrimSuffix(line, "\n"); line != "" && !strings.HasPrefix(line, "command terminated") {
			last = line
		}
	}
	return strings.ToValidUTF8(last[:min(len(last), maxCauseBytes)], "")
}

var noPreviousLog = regexp.MustCompile(`previous terminated container.*not found`)

// causeOfFailure returns nothing for the previous log of a container that has never restarted, which is no problem.
func causeOfFailure(errorText string, exitCode int) string {
	switch cause := lastError(errorText); {
	case cause == "":
		return fmt.Sprintf("the call failed with exit code %d", exitCode)
	case noPreviousLog.MatchString(cause):
		return ""
	default:
		return cause
	}
}
