package status

import (
	"encoding/json"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"etcd-usher/plugin/internal/site"
)

// unreadyPods returns at most as many as a cluster has members, so that a mistaken scale-up does not fill the screen.
func unreadyPods(pods []corev1.Pod) []corev1.Pod {
	const most = 7
	unready := slices.DeleteFunc(slices.Clone(pods), func(pod corev1.Pod) bool { return pod.Status.Phase == corev1.PodRunning && site.IsReady(&pod) })
	return unready[:min(len(unready), most)]
}

func containerStatuses(pod corev1.Pod) []corev1.ContainerStatus {
	return slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses)
}

// hasRunningAgent is also true while the pod initializes, because a native sidecar starts before etcd.
func hasRunningAgent(pod corev1.Pod) bool {
	return slices.ContainsFunc(containerStatuses(pod), func(status corev1.ContainerStatus) bool {
		return status.Name == site.SidecarContainer && status.State.Running != nil
	})
}

// causeInKubernetes is empty if the pod's status shows no cause.
func causeInKubernetes(pod corev1.Pod) string {
	if site.IsTerminating(&pod) {
		return "it is terminating"
	}
	for _, condition := range pod.Status.Conditions {
		if condition.Type == corev1.PodScheduled && condition.Status == corev1.ConditionFalse {
			return "it has no node: " + condition.Message
		}
	}
	for _, status := range containerStatuses(pod) {
		waiting := status.State.Waiting
		if waiting == nil || waiting.Reason == "PodInitializing" || waiting.Reason == "" {
			continue
		}
		cause := fmt.Sprintf("its container %s is in %s", status.Name, waiting.Reason)
		if last := status.LastTerminationState.Terminated; last != nil {
			cause += fmt.Sprintf(", after exit code %d (%s)", last.ExitCode, last.Reason)
		}
		return cause
	}
	return ""
}

// causeInReport takes the JSON status of the pod's own agent. It is empty unless that agent is unready.
func causeInReport(output []byte) string {
	var report struct {
		Ready    bool   `json:"ready"`
		Reason   string `json:"ready_reason"`
		Sentence string `json:"ready_sentence"`
		Waiting  *struct{ Reason, Sentence string }
		Decision struct{ Action, Reason, Sentence string } `json:"last_decision"`
	}
	switch {
	case json.Unmarshal(output, &report) != nil || report.Ready:
		return ""
	case report.Waiting != nil && report.Waiting.Sentence != "":
		return fmt.Sprintf("%s (%s)", report.Waiting.Sentence, report.Waiting.Reason)
	case report.Decision.Action == "refuse" && report.Decision.Sentence != "": // the readiness shows only its effect
		return fmt.Sprintf("%s (%s)", report.Decision.Sentence, report.Decision.Reason)
	case report.Sentence != "":
		return fmt.Sprintf("%s (%s)", report.Sentence, report.Reason)
	}
	return ""
}
