package migrate

import (
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
)

// newSet returns a StatefulSet with the agent, and with a claim "data".
func newSet(name string, replicas int32) *appsv1.StatefulSet {
	set := &appsv1.StatefulSet{Name: name, UID: types.UID(name + "-uid"), Annotations: map[string]string{}}
	set.Spec.Replicas, set.Spec.ServiceName = &replicas, name
	set.Spec.VolumeClaimTemplates = []corev1.PersistentVolumeClaim{{Name: "data"}}
	set.Spec.Template.Spec.InitContainers = []corev1.Container{
		{Name: "usher", Env: []corev1.EnvVar{{Name: recordVariable, Value: "configmap:" + name + "-usher"}}},
	}
	set.Spec.Template.Spec.Containers = []corev1.Container{{Name: "etcd"}}
	return set
}

// withSignal makes the pods of the StatefulSet wait for the start signal.
func withSignal(set *appsv1.StatefulSet) *appsv1.StatefulSet {
	source := &corev1.ConfigMapVolumeSource{Name: set.Name + "-may-start"}
	set.Spec.Template.Spec.Volumes = []corev1.Volume{{Name: "migration-signal", ConfigMap: source}}
	return set
}

// waitingPod returns a pod in which no container has run. The name must end with a dash and one digit.
func waitingPod(name string) corev1.Pod {
	owners := []metav1.OwnerReference{{Name: name[:len(name)-2]}}
	return corev1.Pod{Name: name, OwnerReferences: owners, Spec: corev1.PodSpec{NodeName: "node-1"}}
}

// startedPod returns a pod whose containers run, and that is not ready.
func startedPod(name string) corev1.Pod {
	pod := waitingPod(name)
	pod.Status.PodIP, pod.Status.InitContainerStatuses = "192.0.2.1", []corev1.ContainerStatus{{ContainerID: "containerd://1"}}
	return pod
}

func readyPod(name string) corev1.Pod {
	pod := startedPod(name)
	pod.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}}
	return pod
}

func terminatingPod(name string) corev1.Pod {
	pod := readyPod(name)
	pod.DeletionTimestamp = new(metav1.Unix(1, 0))
	return pod
}
