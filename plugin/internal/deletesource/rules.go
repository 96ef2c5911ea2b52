package deletesource

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"etcd-usher/plugin/internal/pair"
	"etcd-usher/plugin/internal/site"
)

const releaseAnnotation = "meta.helm.sh/release-name"

// source is what is left of the migration's source.
type source struct {
	name     string
	set      *appsv1.StatefulSet // nil if it does not exist
	record   *corev1.ConfigMap   // likewise
	headless *corev1.Service     // likewise
	pods     []corev1.Pod        // all of the namespace
	claims   []corev1.PersistentVolumeClaim
}

// problem says why the source may still be needed, and what to do. It is empty if all its members have left this cluster.
func (s source) problem(targetCluster string) string {
	switch {
	case s.record != nil && ownerOf(s.record) != s.record.Namespace:
		return copyProblem(s.name, ownerOf(s.record))
	case s.set != nil && site.Replicas(s.set) > 0:
		return fmt.Sprintf("the source %s has %d replicas. Finish the migration, or check that --from names the source", s.name, site.Replicas(s.set))
	case slices.ContainsFunc(s.pods, s.isMember):
		return fmt.Sprintf("the source %s still has a pod. Wait until it has terminated", s.name)
	case s.record == nil || s.record.Data["cluster-id"] == "":
		return fmt.Sprintf("no set record shows which cluster the volumes of %s belong to. Follow %s", s.name, pair.ManualDeletion)
	case s.record.Data["cluster-id"] != targetCluster:
		return fmt.Sprintf("the source %s had the cluster %s, and the target has %s. Check --from. After a restore at the target, follow %s",
			s.name, s.record.Data["cluster-id"], targetCluster, pair.ManualDeletion)
	case s.record.Data["moved-away"] != "true":
		return fmt.Sprintf("the set record of %s does not show that it has migrated away, so it may only be paused. If it has, follow %s",
			s.name, pair.ManualDeletion)
	case s.set == nil && s.headless != nil:
		return fmt.Sprintf("the StatefulSet %s is gone, but its Service %s shows that its release remains, and could create it again. "+
			"Remove the release with Helm, from its parent chart, or from Argo CD or Flux", s.name, s.headless.Name)
	case s.set != nil && !site.IsChart(s.set):
		return fmt.Sprintf("the source %s is not from charts/etcd. Follow %s", s.name, pair.ManualDeletion)
	}
	return ""
}

// ownerOf returns the namespace in which the agents wrote the record. An older record names none, and counts as local.
func ownerOf(record *corev1.ConfigMap) string {
	namespace, _, _ := strings.Cut(record.Data["owner"], "/")
	return cmp.Or(namespace, record.Namespace)
}

// namespaceIn returns the namespace in which Helm would delete the StatefulSet.
func namespaceIn(manifest []metav1.PartialObjectMetadata, set *appsv1.StatefulSet) string {
	for _, each := range manifest {
		if each.Kind == "StatefulSet" && each.Name == set.Name && each.Namespace != "" {
			return each.Namespace
		}
	}
	return set.Namespace
}

func copyProblem(name, original string) string {
	return fmt.Sprintf("the source %s is a copy from the namespace %s. Do not uninstall it with Helm, which would delete the original's "+
		"objects. Follow docs/copied-volumes.md, or delete the copy with kubectl", name, original)
}

func (s source) isMember(pod corev1.Pod) bool { return s.hasOrdinalAfter("", pod.Name) }

func (s source) hasOrdinalAfter(prefixPattern, name string) bool {
	return regexp.MustCompile("^" + prefixPattern + regexp.QuoteMeta(s.name) + "-[0-9]+$").MatchString(name)
}

// ownClaims checks the label too, because another chart may use the same names.
func (s source) ownClaims() []string {
	var names []string
	for _, claim := range s.claims {
		if s.hasOrdinalAfter("(data|wal)-", claim.Name) && claim.Labels["app.kubernetes.io/component"] == "etcd" {
			names = append(names, claim.Name)
		}
	}
	return names
}

func (s source) isGone() bool { return s.set == nil && s.record == nil && len(s.ownClaims()) == 0 }

// release is one entry of `helm list -o json`.
type release struct {
	Name  string `json:"name"`
	Chart string `json:"chart"`
}

// isOwnRelease is true if uninstalling the release removes only this chart's objects, and for good. Argo CD and Flux
// would install it again, and without its set record it would then bootstrap an empty cluster.
func isOwnRelease(set *appsv1.StatefulSet, releases []release) bool {
	for _, key := range slices.Concat(slices.Collect(maps.Keys(set.Labels)), slices.Collect(maps.Keys(set.Annotations))) {
		if strings.Contains(key, "toolkit.fluxcd.io/") || key == "argocd.argoproj.io/tracking-id" || key == "argocd.argoproj.io/instance" {
			return false
		}
	}
	return slices.ContainsFunc(releases, func(each release) bool {
		return each.Name == set.Annotations[releaseAnnotation] && strings.ReplaceAll(each.Chart, "+", "_") == set.Labels["helm.sh/chart"]
	})
}

// mayBeNeeded returns the objects of a release whose loss could harm the target, or the backups. The chart's own objects
// include such a kind only with cert-manager.
func (s source) mayBeNeeded(manifest []metav1.PartialObjectMetadata) (names []string) {
	for _, each := range manifest {
		found := object{strings.ToLower(each.Kind), each.Name}
		isValuable := slices.Contains([]string{"PersistentVolumeClaim", "PersistentVolume", "Secret", "Issuer", "ClusterIssuer"}, each.Kind)
		if (isValuable || (each.Kind == "ConfigMap" && s.userOf(found) != "")) && each.Annotations["helm.sh/resource-policy"] != "keep" {
			names = append(names, found.String())
		}
	}
	return names
}

// object is named as kubectl takes it.
type object struct{ kind, name string }

func (o object) String() string { return o.kind + "/" + o.name }

// candidates are the objects that can outlive a release. The inventory follows the Secrets that it lists.
func (s source) candidates() []object {
	var objects []object
	for _, suffix := range []string{"-ca", "-server-tls", "-peer-tls", "-auth", "-jwt", "-users"} {
		objects = append(objects, object{"secret", s.name + suffix})
	}
	return append(objects, s.inventory(), object{"networkpolicy", s.name + "-migration"},
		object{"rolebinding", s.name + "-usher"}, object{"role", s.name + "-usher"},
		object{"serviceaccount", s.name + "-usher"}, object{"serviceaccount", s.name})
}

func (s source) inventory() object { return object{"configmap", s.name + "-secrets"} }

// content is what the rules need of an object. The values in `data` are discarded, because they may be secret.
type content struct {
	Metadata metav1.ObjectMeta  `json:"metadata"`
	Data     map[string]ignored `json:"data"`
}

type ignored struct{}

func (*ignored) UnmarshalJSON([]byte) error { return nil }

// isOurs is false for an object of the user or of cert-manager that has such a name. A Secret that an earlier migration
// has copied has no label, but the inventory lists it, or it has the agents' file of users.
func isOurs(found object, existing content, inventory map[string]string) bool {
	metadata := existing.Metadata
	_, hasUsers := existing.Data[site.UsersKey]
	switch found.kind {
	case "networkpolicy":
		return true
	case "secret", "configmap":
		return metadata.Labels[site.ManagerLabel] == site.AgentManager || inventory[found.name] != "" || hasUsers
	}
	return metadata.Labels[site.ManagerLabel] == "Helm" && metadata.Annotations["helm.sh/resource-policy"] == "keep"
}

// userOf returns a pod that has not ended and names the object, or nothing.
func (s source) userOf(used object) string {
	for _, pod := range s.pods {
		hasEnded := pod.Status.Phase == corev1.PodSucceeded || pod.Status.Phase == corev1.PodFailed
		if !hasEnded && slices.Contains(objectsOf(pod.Spec), used) {
			return pod.Name
		}
	}
	return ""
}

func objectsOf(pod corev1.PodSpec) []object {
	objects := []object{{"serviceaccount", pod.ServiceAccountName}}
	for _, volume := range pod.Volumes {
		objects = append(objects, objectsOfVolume(volume)...)
	}
	for _, container := range slices.Concat(pod.InitContainers, pod.Containers) {
		for _, from := range container.EnvFrom {
			if from.SecretRef != nil {
				objects = append(objects, object{"secret", from.SecretRef.Name})
			}
		}
		for _, variable := range container.Env {
			if variable.ValueFrom != nil && variable.ValueFrom.SecretKeyRef != nil {
				objects = append(objects, object{"secret", variable.ValueFrom.SecretKeyRef.Name})
			}
		}
	}
	return objects
}

func objectsOfVolume(volume corev1.Volume) (objects []object) {
	switch {
	case volume.PersistentVolumeClaim != nil:
		return []object{{"pvc", volume.PersistentVolumeClaim.ClaimName}}
	case volume.Secret != nil:
		return []object{{"secret", volume.Secret.SecretName}}
	case volume.ConfigMap != nil:
		return []object{{"configmap", volume.ConfigMap.Name}}
	case volume.Projected != nil:
		for _, part := range volume.Projected.Sources {
			if part.Secret != nil {
				objects = append(objects, object{"secret", part.Secret.Name})
			} else if part.ConfigMap != nil {
				objects = append(objects, object{"configmap", part.ConfigMap.Name})
			}
		}
	}
	return objects
}
