package status

import (
	"bytes"
	"context"
	"slices"
	"strconv"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"

	"etcd-usher/plugin/internal/agent"
	"etcd-usher/plugin/internal/kubectl"
	"etcd-usher/plugin/internal/names"
	"etcd-usher/plugin/internal/site"
)

const (
	requestTimeout = "--request-timeout=10s"
	jsonFlag       = "--output=json"
	// causeLimit is short, because the pod's node may have failed, and the table waits for the causes.
	causeLimit = 3 * time.Second
)

// observeAll reads the contexts concurrently, because an unreachable cluster takes 10 s to time out.
func (s *status) observeAll(ctx context.Context, contexts []string) []observation {
	seen := make([]observation, len(contexts))
	var reads sync.WaitGroup
	for i, name := range contexts {
		each := &seen[i]
		each.client = s.Kubectl.In(name, s.namespace)
		reads.Go(func() {
			pods, err := kubectl.List[corev1.Pod](ctx, each.client.Quiet(), "pods", requestTimeout)
			if each.pods = selectPods(pods, s.set); err != nil {
				each.failure = kubectl.LastErrorLine(err)
			}
		})
		// The status must not depend on the permission to list Services.
		reads.Go(func() { each.warning, _ = names.StaleWarning(ctx, each.client.Quiet()) })
	}
	reads.Wait()
	return seen
}

// observeDetails adds the unfinished procedures and the causes to `seen`. The result waits for both.
func (s *status) observeDetails(ctx context.Context, seen []observation) (wait func()) {
	var reads sync.WaitGroup
	begun, causes := make([]procedures, len(seen)), make([][]string, len(seen))
	for i, each := range seen {
		if each.failure != "" {
			continue
		}
		reads.Go(func() { begun[i] = findProcedures(ctx, each, s.set) })
		unready := unreadyPods(each.pods)
		causes[i] = make([]string, len(unready))
		for j, pod := range unready {
			reads.Go(func() { causes[i][j] = s.causeOf(ctx, each.client, pod) })
		}
	}
	return func() {
		reads.Wait()
		for i := range seen {
			seen[i].procedures, seen[i].causes = begun[i], causes[i]
		}
	}
}

// causeOf is a line about an unready pod. JSON has no such lines.
func (s *status) causeOf(ctx context.Context, client kubectl.Client, pod corev1.Pod) string {
	cause := causeInKubernetes(pod)
	if cause == "" && hasRunningAgent(pod) && !s.JSON {
		own := agent.Agent{Site: site.Site{Kubectl: client.Quiet()}, Pod: pod.Name, Container: site.SidecarContainer}
		output, _ := own.Query(ctx, causeLimit, "status", jsonFlag) // a failure leaves the cause unknown
		cause = causeInReport(output)
	}
	if cause == "" {
		return pod.Name + " is not ready. For its events, run: " + client.Printed("describe", "pod", pod.Name)
	}
	return pod.Name + " is not ready: " + cause
}

func (s *status) askAgents(ctx context.Context, seen []observation) reports {
	if hasSeveralSets(seen) {
		return s.askEachCluster(ctx, seen)
	}
	if output, ok := s.reportOf(ctx, candidatesOf(seen, ""), s.outputFlag()); ok {
		return reports{clusters: []report{{output: output}}}
	}
	return reports{}
}

// askEachCluster reports each etcd cluster once. Two StatefulSets have the same cluster during a migration.
func (s *status) askEachCluster(ctx context.Context, seen []observation) reports {
	found := reports{areSeveral: true}
	var reportedIDs []string
	for _, set := range setsOf(seen...) {
		candidates := candidatesOf(seen, set)
		output, ok := s.reportOf(ctx, candidates, jsonFlag)
		id := clusterID(output)
		if id != "" && slices.Contains(reportedIDs, id) {
			continue
		}
		if !s.JSON {
			output, ok = s.reportOf(ctx, candidates, s.outputFlag())
		}
		if ctx.Err() != nil {
			break
		}
		if ok {
			reportedIDs, found.clusters = append(reportedIDs, id), append(found.clusters, report{set, output})
			continue
		}
		s.Warnf("no agent of the StatefulSet %s responded, so its state is unknown. For its pods, add --set %s", set, set)
		if !awaitsMigration(ctx, seen, set) {
			found.unknown = append(found.unknown, set)
		}
	}
	return found
}

// reportOf passes the terminal's width, because the agent's own output is a pipe.
func (s *status) reportOf(ctx context.Context, candidates []agent.Agent, outputFlag string) ([]byte, bool) {
	words := []string{"status", outputFlag}
	if outputFlag == jsonFlag {
		return agent.FirstOutput(ctx, candidates, agent.IsObject, words)
	}
	hasText := func(output []byte) bool { return len(bytes.TrimSpace(output)) > 0 }
	if columns := s.Columns(); columns > 0 {
		return agent.FirstOutput(ctx, candidates, hasText, words, "--width="+strconv.Itoa(columns))
	}
	return agent.FirstOutput(ctx, candidates, hasText, words)
}

// awaitsMigration is true only if the pods of this name have never started in any context, so they have no cluster.
func awaitsMigration(ctx context.Context, seen []observation, set string) bool {
	for _, each := range seen {
		if len(site.OwnedBy(each.pods, set)) == 0 {
			continue
		}
		if waits, err := (site.Site{Kubectl: each.client, Set: set}).WaitsForSignal(ctx); err != nil || !waits {
			return false
		}
	}
	return true
}
