package commandtest

import (
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"etcd-usher/plugin/internal/site"
)

// New returns the context "west" with the StatefulSet "etcd". Its three pods are ready, and have a current agent.
func New() *Cluster {
	c := &Cluster{}
	c.On("config current-context", Prints("west\n"))
	c.On("get statefulset etcd", JSON(StatefulSet("etcd")))
	c.SetPods(Pod("etcd-0"), Pod("etcd-1"), Pod("etcd-2"))
	c.On("etcd-usher version", Prints("etcd-usher 9.9.9\n"))
	c.On("etcd-usher version --output=json", Capabilities("archives", "question", "replace", "restore", "--for-plugin", "--new-volume"))
	return c
}

// Capabilities is the agent's reply to `version --output=json`.
func Capabilities(names ...string) Reply {
	return JSON(map[string][]string{"capabilities": append([]string{}, names...)})
}

// SetPods answers the list of all pods, and the read of each of these.
func (c *Cluster) SetPods(pods ...corev1.Pod) {
	c.On("get pods", Pods(pods...))
	for _, pod := range pods {
		c.On("get pod "+pod.Name, JSON(pod))
	}
}

// Pods is the reply to `get pods`.
func Pods(pods ...corev1.Pod) Reply {
	return JSON(corev1.PodList{Items: append([]corev1.Pod{}, pods...)})
}

// Pod returns a ready pod with the agent. Its owner is the StatefulSet whose name precedes the last dash.
func Pod(name string, changes ...func(*corev1.Pod)) corev1.Pod {
	owner := metav1.OwnerReference{Kind: "StatefulSet", Name: name[:strings.LastIndex(name, "-")]}
	pod := corev1.Pod{
		Name: name, UID: types.UID("uid-of-" + name), OwnerReferences: []metav1.OwnerReference{owner},
		Spec: podSpec(),
		Status: corev1.PodStatus{
			Phase:      corev1.PodRunning,
			Conditions: []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}},
		},
	}
	for _, change := range changes {
		change(&pod)
	}
	return pod
}

// Unready is a change for Pod.
func Unready(pod *corev1.Pod) { pod.Status.Conditions = nil }

// Pending is a change for Pod.
func Pending(pod *corev1.Pod) { pod.Status = corev1.PodStatus{Phase: corev1.PodPending} }

// Terminating is a change for Pod.
func Terminating(pod *corev1.Pod) { pod.DeletionTimestamp = new(metav1.Unix(1, 0)) }

// Recreated is a change for Pod that gives it another UID.
func Recreated(pod *corev1.Pod) { pod.UID += "-again" }

// WithoutAgent is a change for Pod.
func WithoutAgent(pod *corev1.Pod) { pod.Spec.InitContainers = nil }

// StatefulSet returns one with three replicas, the agent, and the volume claim template "data".
func StatefulSet(name string) *appsv1.StatefulSet {
	return &appsv1.StatefulSet{
		APIVersion: "apps/v1", Kind: "StatefulSet",
		Name: name,
		Spec: appsv1.StatefulSetSpec{
			Replicas:             new(int32(3)),
			Template:             corev1.PodTemplateSpec{Spec: podSpec()},
			VolumeClaimTemplates: []corev1.PersistentVolumeClaim{{Name: "data"}},
		},
	}
}

func podSpec() corev1.PodSpec {
	return corev1.PodSpec{InitContainers: []corev1.Container{{Name: site.SidecarContainer}}, Containers: []corev1.Container{{Name: "etcd"}}}
}
