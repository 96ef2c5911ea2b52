package migrate

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"etcd-usher/plugin/internal/kubectl"
)

func TestWhichDeletionsAreAdvisedForAFailedNode(t *testing.T) {
	for name, test := range map[string]struct {
		quorum                    quorum
		isGaining, hasAgent       bool
		deletesNode, deletesClaim bool
	}{
		"a pod that can join again": {quorum{isKnown: true}, true, true, true, true},
		"a pod of the losing site":  {quorum{isKnown: true}, false, true, true, false},
		"a pod without the agent":   {quorum{isKnown: true}, true, false, true, false},
		"no quorum":                 {quorum{isLost: true}, true, true, false, false},
		"an unknown quorum":         {quorum{}, true, true, false, false},
	} {
		set := newSet("db", 3)
		if !test.hasAgent {
			set.Spec.Template.Spec.InitContainers = nil
		}
		unready := unreadyPod{pod: new(startedPod("db-1")), node: nodeFailed, set: set, isGaining: test.isGaining, quorum: test.quorum}
		lines, isDown := unready.explain()
		text := strings.Join(lines, "\n")
		deletesNode, deletesClaim := strings.Contains(text, "delete node node-1"), strings.Contains(text, "delete pvc data-db-1 --wait=false")
		if !isDown || deletesNode != test.deletesNode || deletesClaim != test.deletesClaim {
			t.Errorf("%s: got %s", name, text)
		}
	}
}

func TestWhyAPodIsNotReady(t *testing.T) {
	unscheduled, pulling := waitingPod("db-1"), waitingPod("db-1")
	unscheduled.Spec.NodeName = ""
	unscheduled.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodScheduled, Message: "no node fits"}}
	pulling.Status.InitContainerStatuses = []corev1.ContainerStatus{
		{}, {State: corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: "ErrImagePull"}}},
	}
	for _, test := range []struct {
		pod    corev1.Pod
		node   nodeState
		want   string
		isDown bool
	}{
		{startedPod("db-1"), nodeReady, "in east, on the node node-1, is not ready|  kubectl --context east logs db-1", false},
		{startedPod("db-1"), nodeDeleted, "in east was on the deleted node node-1.", true},
		{terminatingPod("db-1"), nodeUnknown, "is not ready: it is terminating|  kubectl --context east describe pod db-1", true},
		{unscheduled, nodeUnknown, "in east is not ready: no node fits|", true},
		{pulling, nodeReady, "is not ready: ErrImagePull|", true},
	} {
		lines, isDown := unreadyPod{pod: &test.pod, node: test.node, client: kubectl.Client{Context: "east"}}.explain()
		if !strings.Contains(strings.Join(lines, "|"), test.want) || isDown != test.isDown {
			t.Errorf("got %q and %v, want %q", lines, isDown, test.want)
		}
	}
}

func TestWhenANodeHasFailed(t *testing.T) {
	for condition, want := range map[corev1.NodeCondition]nodeState{
		{Type: corev1.NodeReady, Status: corev1.ConditionTrue}:         nodeReady,
		{Type: corev1.NodeReady, Status: corev1.ConditionFalse}:        nodeFailed,
		{Type: corev1.NodeReady, Status: corev1.ConditionUnknown}:      nodeFailed,
		{Type: corev1.NodeDiskPressure, Status: corev1.ConditionFalse}: nodeUnknown,
	} {
		if got := stateOfNode(&corev1.Node{Status: corev1.NodeStatus{Conditions: []corev1.NodeCondition{condition}}}); got != want {
			t.Errorf("%s is %s: got %v", condition.Type, condition.Status, got)
		}
	}
}
