package migrate

import (
	"fmt"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"etcd-usher/plugin/internal/site"
)

// siteFacts is what was read from one site.
type siteFacts struct {
	set            *appsv1.StatefulSet
	waitsForSignal bool
}

// facts has both sites.
type facts map[site.Role]siteFacts

// counts does not count pods that wait for the start signal, because they are no members.
func (f siteFacts) counts() site.Counts {
	counts := site.CountsOf(f.set)
	if f.waitsForSignal {
		counts.Replicas = 0
	}
	return counts
}

// installedSize is the number of members that the user has given a target, also while its pods wait for the signal.
// Such a release keeps its replicaCount when a rollback has scaled it to 0. Any other may never have had that many pods.
func installedSize(target *appsv1.StatefulSet) int {
	rendered, isRelease := parseCount(target.Annotations[site.ReplicaCountAnnotation])
	if isRelease && site.SignalName(target) != "" {
		return max(site.Replicas(target), rendered)
	}
	return site.Replicas(target)
}

// size is a site as the agent is told about it.
type size struct {
	site.Counts
	isNew bool // FullSize is not in the StatefulSet's annotation yet
}

// goal is what the user has asked for.
type goal struct {
	members    int // the value of --members, or 0
	installed  int // the installedSize of the target
	isRollback bool
}

// fullSizes decides how many members each site has when it is complete. Only --members makes a target smaller than it
// was installed, or smaller than the source.
func fullSizes(losing, gaining site.Counts, wanted goal) (losingSize, gainingSize size) {
	if gaining.Replicas == 0 && losing.Replicas > 0 {
		losing.FullSize = 0 // the migration has not started, so the annotation is from an earlier one
	}
	losingSize = rememberedSize(losing)
	switch {
	case wanted.isRollback:
		return losingSize, rememberedSize(gaining)
	case wanted.members > 0:
		return losingSize, withFullSize(gaining, wanted.members)
	}
	return losingSize, withFullSize(gaining, max(losingSize.FullSize, wanted.installed))
}

// rememberedSize trusts the annotation, unless the StatefulSet was scaled beyond it since.
func rememberedSize(counts site.Counts) size {
	return withFullSize(counts, max(counts.FullSize, counts.Replicas))
}

func withFullSize(counts site.Counts, fullSize int) size {
	isNew := fullSize != counts.FullSize && fullSize > 0
	counts.FullSize = fullSize
	return size{Counts: counts, isNew: isNew}
}

func (s size) String() string {
	kind := "plain"
	if s.HasAgent {
		kind = "agent"
	}
	return fmt.Sprintf("%d:%d:%s", s.Replicas, s.FullSize, kind)
}

// keptPods returns NAME/ADDRESS for each pod whose member must not be removed: the ready ones, and those within the
// replica count. A restarting pod will return, so it must not count as dead.
func keptPods(losing siteFacts, pods []corev1.Pod) []string {
	var kept []string
	for _, pod := range readyPods(pods) {
		kept = append(kept, pod.Name+"/"+pod.Status.PodIP)
	}
	for index := range losing.counts().Replicas {
		kept = append(kept, podName(losing.set, index)+"/")
	}
	return kept
}

// podName returns the name of the StatefulSet's pod at this position, which counts from 0.
func podName(set *appsv1.StatefulSet, index int) string {
	return fmt.Sprintf("%s-%d", set.Name, site.FirstOrdinal(set)+index)
}

// readyPods leaves out the terminating ones.
func readyPods(pods []corev1.Pod) []corev1.Pod {
	var ready []corev1.Pod
	for _, pod := range pods {
		if site.IsReady(&pod) && !site.IsTerminating(&pod) {
			ready = append(ready, pod)
		}
	}
	return ready
}

// podThatMustLeave returns the pod whose agent has to carry out the removal of a member, or nothing. Only one of two
// voters is removed while it runs, and `remove-member` refuses a running member that has an agent.
func podThatMustLeave(health quorum, pods []corev1.Pod, gainingSize int) string {
	isOneOfTwo := health.voters == 2
	if !health.isKnown {
		isOneOfTwo = gainingSize == 1 && len(pods) == 1
	}
	ready := readyPods(pods)
	if !isOneOfTwo || len(ready) != 1 || site.Container(&ready[0].Spec, site.SidecarContainer) == nil {
		return ""
	}
	return ready[0].Name
}

// question is all that the agent needs to choose the next step.
type question struct {
	losing, gaining size
	keptPods        []string

	isPrepared, clientsMoved, isRollback, isDryRun bool
}

// words are the arguments of `etcd-usher move`. Its "source" is the site that loses its members, also in a rollback.
//
// That site is described as one without agents, so that no step relies on a pod to remove its member. Kubernetes stops
// the pod even if its agent may not or cannot do that. Only a plan assumes that it can.
func (q question) words() []string {
	q.losing.HasAgent = q.losing.HasAgent && q.isDryRun
	words := []string{"source=" + q.losing.String(), "ready=" + strings.Join(q.keptPods, ","), "target=" + q.gaining.String()}
	for _, word := range []struct {
		text    string
		applies bool
	}{{"prepared", q.isPrepared}, {"clients-moved", q.clientsMoved}, {"back", q.isRollback}, {"--dry-run", q.isDryRun}} {
		if word.applies {
			words = append(words, word.text)
		}
	}
	return words
}
