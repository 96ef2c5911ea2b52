package migrate

import (
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"etcd-usher/plugin/internal/site"
)

const recordVariable = "USHER_SET_RECORD"

// recordOfInit returns the name of the ConfigMap that an init container uses as its set record, or nothing.
func recordOfInit(set *appsv1.StatefulSet) string {
	for _, container := range slices.Backward(set.Spec.Template.Spec.InitContainers) {
		if name, ok := strings.CutPrefix(site.Variable(&container, recordVariable), "configmap:"); ok {
			return name
		}
	}
	return ""
}

// requiredSecrets returns the Secrets without which the kubelet cannot mount a pod's volumes.
func requiredSecrets(set *appsv1.StatefulSet) (names []string) {
	for _, volume := range set.Spec.Template.Spec.Volumes {
		if secret := volume.Secret; secret != nil && (secret.Optional == nil || !*secret.Optional) {
			names = append(names, secret.SecretName)
		}
	}
	return names
}

// neverStarted returns the names of the pods that have no member, because no container has run in them.
func neverStarted(pods []corev1.Pod) []string {
	return site.Names(slices.DeleteFunc(slices.Clone(pods), func(pod corev1.Pod) bool { return site.HasStarted(&pod) }))
}

// signalManifest has two owners: the StatefulSet and the set record, which may be nil. Kubernetes deletes the signal when
// both are gone. So a reinstalled release resumes, and a new release of that name waits again.
func signalManifest(set *appsv1.StatefulSet, record *corev1.ConfigMap) *corev1.ConfigMap {
	owners := []metav1.OwnerReference{{APIVersion: "apps/v1", Kind: "StatefulSet", Name: set.Name, UID: set.UID}}
	if record != nil {
		owners = append(owners, metav1.OwnerReference{APIVersion: "v1", Kind: "ConfigMap", Name: record.Name, UID: record.UID})
	}
	return &corev1.ConfigMap{
		APIVersion: "v1", Kind: "ConfigMap",
		Name: site.SignalName(set), OwnerReferences: owners,
		Data: map[string]string{
			"note": "The pods of " + set.Name + " cannot start without this ConfigMap while their values set join.waitForMigration.",
		},
	}
}
