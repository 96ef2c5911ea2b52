package migrate

import (
	"fmt"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/kubectl"
	"etcd-usher/plugin/internal/site"
)

type nodeState int

const (
	nodeUnknown nodeState = iota // also for a pod without a node
	nodeReady
	nodeFailed
	nodeDeleted
)

func stateOfNode(node *corev1.Node) nodeState {
	for _, condition := range node.Status.Conditions {
		if condition.Type != corev1.NodeReady {
			continue
		}
		switch condition.Status {
		case corev1.ConditionTrue:
			return nodeReady
		case corev1.ConditionFalse, corev1.ConditionUnknown:
			return nodeFailed
		}
	}
	return nodeUnknown
}

// unreadyPod is a pod that may be the cause of a long wait.
type unreadyPod struct {
	pod       *corev1.Pod
	node      nodeState
	set       *appsv1.StatefulSet
	client    kubectl.Client // only to print commands
	isGaining bool           // its site gains members
	quorum    quorum
}

// explain reports whether the pod does not run at all, which is why its member is unreachable.
func (u unreadyPod) explain() (lines []string, isDown bool) {
	subject, node := fmt.Sprintf("The pod %s in %s", u.pod.Name, u.client.Context), u.pod.Spec.NodeName
	switch u.node {
	case nodeDeleted:
		return []string{fmt.Sprintf("%s was on the deleted node %s. Kubernetes replaces the pod in about a minute.", subject, node)}, true
	case nodeFailed:
		cause := fmt.Sprintf("%s is on the node %s, which is not ready. The migration continues when the node is back.", subject, node)
		return append([]string{cause}, u.adviceForLostNode()...), true
	}
	if node != "" {
		subject += ", on the node " + node + ","
	}
	describe := "  " + u.client.Printed("describe", "pod", u.pod.Name)
	switch cause := causeOfWait(u.pod); {
	case cause != "":
		return []string{subject + " is not ready: " + cause, describe}, true
	case node == "":
		return []string{subject + " is not ready", describe}, true
	}
	return []string{subject + " is not ready", "  " + u.client.Printed("logs", u.pod.Name, "--all-containers", "--tail=10")}, false
}

// adviceForLostNode advises a deletion only while a quorum holds the data, and that of a volume only for a pod that can
// join again.
func (u unreadyPod) adviceForLostNode() []string {
	if !u.quorum.isKnown {
		return nil
	}
	lines := []string{"Only if the node is permanently shut down, run:"}
	if u.isGaining && site.CountsOf(u.set).HasAgent {
		for _, claim := range u.set.Spec.VolumeClaimTemplates {
			lines = append(lines, "  "+u.client.Printed("delete", "pvc", claim.Name+"-"+u.pod.Name, "--wait=false"))
		}
	}
	return append(lines, "  "+u.client.Printed("delete", "node", u.pod.Spec.NodeName))
}

// causeOfWait is what Kubernetes reports about a pod whose containers do not all run. It is empty for any other.
func causeOfWait(pod *corev1.Pod) string {
	if site.IsTerminating(pod) {
		return "it is terminating"
	}
	var causes []string
	for _, condition := range pod.Status.Conditions {
		if condition.Type == corev1.PodScheduled {
			causes = append(causes, condition.Message)
		}
	}
	for _, container := range pod.Status.InitContainerStatuses {
		if waiting := container.State.Waiting; waiting != nil {
			causes = append(causes, waiting.Reason)
		}
	}
	for _, container := range pod.Status.ContainerStatuses {
		if waiting := container.State.Waiting; waiting != nil {
			causes = append(causes, waiting.Message)
		}
	}
	return cli.Sentences(causes...)
}

// indented returns the lines of all texts, each after the prefix.
func indented(prefix string, texts []string) []string {
	var lines []string
	for _, text := range texts {
		for line := range strings.SplitSeq(text, "\n") {
			lines = append(lines, prefix+line)
		}
	}
	return lines
}
