package status

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"etcd-usher/plugin/internal/agent"
	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/kubectl"
	"etcd-usher/plugin/internal/site"
)

// observation is what was read in one context.
type observation struct {
	client  kubectl.Client
	pods    []corev1.Pod // those with the agent, also terminating ones
	failure string       // why the pods are unknown; empty if they were listed
	warning string       // about the DNS names of a migration

	causes []string // a line for each unready pod
	procedures
}

// report is the status of one etcd cluster, as an agent has printed it.
type report struct {
	set    string
	output []byte
}

// reports is what the agents have answered.
type reports struct {
	clusters   []report
	unknown    []string // the StatefulSets whose cluster may exist, and was not reported
	areSeveral bool     // each StatefulSet was asked separately
}

func (r reports) isComplete() bool { return len(r.clusters) > 0 && len(r.unknown) == 0 }

// selectPods returns the pods that have the agent. If a StatefulSet is named, it returns only the pods of that one.
func selectPods(pods []corev1.Pod, set string) []corev1.Pod {
	if set != "" {
		pods = site.OwnedBy(pods, set)
	}
	return slices.DeleteFunc(slices.Clone(pods), func(pod corev1.Pod) bool {
		return site.Container(&pod.Spec, site.SidecarContainer) == nil
	})
}

func isPodOf(name, set string) bool {
	ordinal, hasPrefix := strings.CutPrefix(name, set+"-")
	return hasPrefix && ordinal != "" && strings.Trim(ordinal, "0123456789") == ""
}

// setsOf returns the names of the StatefulSets, sorted, and each once. The pods of a Job have no ordinal.
func setsOf(seen ...observation) []string {
	var members []corev1.Pod
	for _, each := range seen {
		for _, pod := range each.pods {
			if isPodOf(pod.Name, site.OwnerOf(&pod)) {
				members = append(members, pod)
			}
		}
	}
	return site.Owners(members)
}

// hasSeveralSets is false if the contexts have one StatefulSet each, because those are the sites of one cluster.
func hasSeveralSets(seen []observation) bool {
	return slices.ContainsFunc(seen, func(each observation) bool { return len(setsOf(each)) > 1 })
}

// candidatesOf returns the sidecars of the running pods, by context, and the ready ones of each context first. If a
// StatefulSet is named, it returns only the sidecars of that one.
func candidatesOf(seen []observation, set string) []agent.Agent {
	var candidates []agent.Agent
	for _, each := range seen {
		var ready, unready []agent.Agent
		for _, pod := range each.pods {
			where := site.Site{Kubectl: each.client, Set: site.OwnerOf(&pod)}
			candidate := agent.Agent{Site: where, Pod: pod.Name, Container: site.SidecarContainer}
			switch {
			case pod.Status.Phase != corev1.PodRunning || (set != "" && !isPodOf(pod.Name, set)):
			case site.IsReady(&pod):
				ready = append(ready, candidate)
			default:
				unready = append(unready, candidate)
			}
		}
		candidates = slices.Concat(candidates, ready, unready)
	}
	return candidates
}

// clusterID is empty if the agent does not know its cluster.
func clusterID(output []byte) string {
	var fields struct {
		ID string `json:"cluster_id"`
	}
	if json.Unmarshal(output, &fields) != nil || strings.Trim(fields.ID, "0123456789abcdef") != "" {
		return ""
	}
	return fields.ID
}

func countReady(pods []corev1.Pod) (ready int) {
	for _, pod := range pods {
		if pod.Status.Phase == corev1.PodRunning && site.IsReady(&pod) {
			ready++
		}
	}
	return ready
}

// summaryOf is the line of one context. `set` is the value of --set.
func summaryOf(seen observation, set string) string {
	name := seen.client.Context
	if seen.failure != "" {
		return name + ": cannot list the pods: " + seen.failure
	}
	if len(seen.pods) > 0 {
		return fmt.Sprintf("%s: %d of %d pods ready%s", name, countReady(seen.pods), len(seen.pods), missingNodes(seen.pods))
	}
	line := name + ": no pod runs etcd-usher"
	if set != "" {
		line += " in the StatefulSet " + set
	}
	if seen.client.Namespace != "" {
		line += " in the namespace " + seen.client.Namespace
	}
	return line
}

// unreadLine quotes one error, because the others usually have the same cause. `unread` must not be empty.
func unreadLine(unread []failedRead) string {
	var objects []string
	for _, each := range unread {
		objects = append(objects, each.Object)
	}
	return fmt.Sprintf("cannot read %s, so an unfinished procedure may be missing here: %s", strings.Join(objects, ", "), unread[0].Error)
}

// missingNodes returns advice if the scheduler has found no free node for the first Pending pod.
func missingNodes(pods []corev1.Pod) string {
	at := slices.IndexFunc(pods, func(pod corev1.Pod) bool { return pod.Status.Phase == corev1.PodPending })
	if at < 0 {
		return ""
	}
	for _, condition := range pods[at].Status.Conditions {
		// The scheduler has no structured field for the cause.
		if condition.Type == corev1.PodScheduled && strings.Contains(condition.Message, "topology spread constraints") {
			return ". " + pods[at].Name + " is Pending, and may not share a node with another member. Add or uncordon a node. " +
				"To let members share one,\nupgrade the chart with separateNodes=preferred, and delete the Pending pods"
		}
	}
	return ""
}

type contextResult struct {
	Name  string  `json:"name"`
	Pods  *int    `json:"pods"` // null if they are unknown
	Ready *int    `json:"ready"`
	Error *string `json:"error"`

	Unfinished []procedure  `json:"unfinished,omitempty"`
	Unread     []failedRead `json:"unread,omitempty"`
}

// resultOf is the report of the first cluster, with the contexts and the other clusters.
func resultOf(seen []observation, found reports) agent.Extended {
	fields := struct {
		OK            bool              `json:"ok"`
		Contexts      []contextResult   `json:"contexts"`
		OtherClusters []json.RawMessage `json:"other_clusters,omitzero"`
	}{OK: found.isComplete()}
	for _, each := range seen {
		row := contextResult{Name: each.client.Context, Error: cli.Nullable(each.failure), Unfinished: each.unfinished, Unread: each.unread}
		if each.failure == "" {
			row.Pods, row.Ready = new(len(each.pods)), new(countReady(each.pods))
		}
		fields.Contexts = append(fields.Contexts, row)
	}
	if len(found.clusters) == 0 {
		return agent.Extended{Fields: fields}
	}
	if found.areSeveral {
		fields.OtherClusters = []json.RawMessage{}
		for _, other := range found.clusters[1:] {
			fields.OtherClusters = append(fields.OtherClusters, other.output)
		}
	}
	return agent.Extended{Fields: fields, Object: found.clusters[0].output}
}

// noReport is the error if no agent has responded. `waits` says whether the pods of a StatefulSet wait for `migrate`.
func noReport(seen []observation, waits func(set string) bool) error {
	if len(seen) == 1 && len(seen[0].unfinished) == 1 && seen[0].unfinished[0].State == unjoinedTarget && waits(seen[0].unfinished[0].Set) {
		target := seen[0].unfinished[0]
		return cli.Failf("no agent responded. The agents of %s start only when the migration begins.\nNext, %s", target.Set, target.Next)
	}
	mayHavePods := slices.ContainsFunc(seen, func(each observation) bool { return each.failure != "" || len(each.pods) > 0 })
	switch {
	case mayHavePods:
		return cli.Failf("no agent responded in any of these contexts. etcd itself may still be serving clients")
	case slices.ContainsFunc(seen, func(each observation) bool { return len(each.unfinished) > 0 }):
		return &cli.Error{Code: cli.Failed} // the procedure is the cause, and its next step is the last line
	}
	return cli.Failf("there is no pod to ask. To find the namespace, run: %s", seen[0].client.In(seen[0].client.Context, "").Printed("get", "statefulsets", "-A"))
}
