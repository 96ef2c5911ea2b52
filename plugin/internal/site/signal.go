package site

import (
	"context"
	"errors"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"etcd-usher/plugin/internal/kubectl"
)

// signalVolume mounts a ConfigMap that only `migrate` creates. Until then, the kubelet starts no container of the pod.
const signalVolume = "migration-signal"

// SignalName returns the name of the ConfigMap that starts a target with join.waitForMigration. It is empty for any
// other StatefulSet.
func SignalName(set *appsv1.StatefulSet) string {
	for _, volume := range set.Spec.Template.Spec.Volumes {
		if volume.Name == signalVolume && volume.ConfigMap != nil {
			return volume.ConfigMap.Name
		}
	}
	return ""
}

// HasStarted is true if the kubelet has ever created an init container of the pod.
func HasStarted(pod *corev1.Pod) bool {
	return slices.ContainsFunc(pod.Status.InitContainerStatuses, func(status corev1.ContainerStatus) bool {
		return status.ContainerID != ""
	})
}

// WaitsForSignal is true if the StatefulSet needs a signal that does not exist, and none of its pods has started. It
// is false for a StatefulSet that does not exist.
func (s Site) WaitsForSignal(ctx context.Context) (bool, error) {
	set, err := s.StatefulSet(ctx)
	if errors.Is(err, kubectl.ErrNotFound) {
		return false, nil
	}
	if err != nil || SignalName(set) == "" {
		return false, err
	}
	if _, err := kubectl.Get[corev1.ConfigMap](ctx, s.Kubectl, "configmap", SignalName(set)); !errors.Is(err, kubectl.ErrNotFound) {
		return false, err
	}
	pods, err := s.Pods(ctx)
	if err != nil {
		return false, err
	}
	return !slices.ContainsFunc(pods, func(pod corev1.Pod) bool { return HasStarted(&pod) }), nil
}
