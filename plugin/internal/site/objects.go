package site

import (
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
)

// The agent's containers in a pod.
const (
	SidecarContainer = "usher"
	InitContainer    = "usher-init"
)

// OwnerOf returns the name of the pod's first owner, or nothing.
func OwnerOf(pod *corev1.Pod) string {
	if len(pod.OwnerReferences) == 0 {
		return ""
	}
	return pod.OwnerReferences[0].Name
}

// IsReady is true only if the pod's condition says so.
func IsReady(pod *corev1.Pod) bool {
	return slices.ContainsFunc(pod.Status.Conditions, func(condition corev1.PodCondition) bool {
		return condition.Type == corev1.PodReady && condition.Status == corev1.ConditionTrue
	})
}

// IsTerminating is true if the pod has been deleted, and still exists.
func IsTerminating(pod *corev1.Pod) bool { return pod.DeletionTimestamp != nil }

// Container returns the init container or the regular container with this name, or nil.
func Container(spec *corev1.PodSpec, name string) *corev1.Container {
	for _, containers := range [][]corev1.Container{spec.InitContainers, spec.Containers} {
		if at := slices.IndexFunc(containers, func(each corev1.Container) bool { return each.Name == name }); at >= 0 {
			return &containers[at]
		}
	}
	return nil
}

// Variable returns the literal value of a variable. It is empty for nil, and for a variable that is absent or has a
// reference. As in the kubelet, the last definition counts.
func Variable(container *corev1.Container, name string) string {
	if container == nil {
		return ""
	}
	for _, variable := range slices.Backward(container.Env) {
		if variable.Name == name {
			return variable.Value
		}
	}
	return ""
}

// AgentVariable is the Variable of the sidecar in the StatefulSet's pod template.
func AgentVariable(set *appsv1.StatefulSet, name string) string {
	return Variable(Container(&set.Spec.Template.Spec, SidecarContainer), name)
}

// RecordName returns the name of the set record (the state ConfigMap), or nothing if the StatefulSet has none.
func RecordName(set *appsv1.StatefulSet) string {
	return strings.TrimPrefix(AgentVariable(set, "USHER_SET_RECORD"), "configmap:")
}

// Replicas returns spec.replicas, whose default is 1.
func Replicas(set *appsv1.StatefulSet) int {
	if set.Spec.Replicas == nil {
		return 1
	}
	return int(*set.Spec.Replicas)
}

// FirstOrdinal returns the ordinal of the StatefulSet's first pod.
func FirstOrdinal(set *appsv1.StatefulSet) int {
	if set.Spec.Ordinals == nil {
		return 0
	}
	return int(set.Spec.Ordinals.Start)
}

// Names returns the names of the pods, in their order.
func Names(pods []corev1.Pod) []string {
	names := make([]string, len(pods))
	for i := range pods {
		names[i] = pods[i].Name
	}
	return names
}

// AgentPods returns the pods of StatefulSets that have the agent and are not terminating. The ready ones come first.
func AgentPods(pods []corev1.Pod) []corev1.Pod {
	var ready, unready []corev1.Pod
	for _, pod := range pods {
		hasOwnersName := OwnerOf(&pod) != "" && strings.HasPrefix(pod.Name, OwnerOf(&pod)+"-")
		switch {
		case IsTerminating(&pod) || !hasOwnersName || Container(&pod.Spec, SidecarContainer) == nil:
		case IsReady(&pod):
			ready = append(ready, pod)
		default:
			unready = append(unready, pod)
		}
	}
	byName := func(a, b corev1.Pod) int { return strings.Compare(a.Name, b.Name) }
	slices.SortFunc(ready, byName)
	slices.SortFunc(unready, byName)
	return append(ready, unready...)
}

// OwnedBy returns the pods of one StatefulSet, in their order.
func OwnedBy(pods []corev1.Pod, set string) []corev1.Pod {
	return slices.DeleteFunc(slices.Clone(pods), func(pod corev1.Pod) bool { return OwnerOf(&pod) != set })
}

// Owners returns the names of the pods' owners, sorted, and each once.
func Owners(pods []corev1.Pod) []string {
	var owners []string
	for i := range pods {
		owners = append(owners, OwnerOf(&pods[i]))
	}
	slices.Sort(owners)
	return slices.Compact(owners)
}
