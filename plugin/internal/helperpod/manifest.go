// Package helperpod runs etcd-usher in a temporary pod, for a StatefulSet in which no pod runs it. The functions of
// manifest.go build the pod, and are pure. A Runner starts and deletes it.
package helperpod

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"etcd-usher/plugin/internal/site"
)

// lifetimeSeconds ends a pod that the plugin could not delete.
const lifetimeSeconds = 7200

// Name returns the name of a StatefulSet's helper pod.
func Name(set string) string { return set + "-errand" }

// FromTemplate builds the helper pod of the StatefulSet `set`. It takes the template's labels, volumes, identity and
// placement, and the settings of its container "usher". It fails if there is no such container. The result shares no
// memory with the template.
//
// The members' labels let the pod through the NetworkPolicies. The members' anti-affinity can therefore keep it off
// every node, unless the caller sets Spec.NodeName, which bypasses the scheduler.
func FromTemplate(set string, template *corev1.PodTemplateSpec) (*corev1.Pod, error) {
	template = template.DeepCopy()
	sidecar := site.Container(&template.Spec, site.SidecarContainer)
	if sidecar == nil {
		return nil, fmt.Errorf("the pod template of %s has no container \"%s\"", set, site.SidecarContainer)
	}
	return &corev1.Pod{
		APIVersion: "v1", Kind: "Pod",
		Name: Name(set), Labels: template.Labels, Annotations: meshAnnotations(template.Annotations),
		Spec: corev1.PodSpec{
			RestartPolicy:         corev1.RestartPolicyNever,
			ActiveDeadlineSeconds: new(int64(lifetimeSeconds)),
			// The pod never becomes ready, so it gets no client traffic.
			ReadinessGates:                []corev1.PodReadinessGate{{ConditionType: "etcd-usher.io/never"}},
			EnableServiceLinks:            new(false),
			AutomountServiceAccountToken:  new(false),
			TerminationGracePeriodSeconds: new(int64(1)),

			ServiceAccountName: template.Spec.ServiceAccountName,
			DNSPolicy:          template.Spec.DNSPolicy,
			DNSConfig:          template.Spec.DNSConfig,
			HostAliases:        template.Spec.HostAliases,
			SecurityContext:    template.Spec.SecurityContext,
			ImagePullSecrets:   template.Spec.ImagePullSecrets,
			NodeSelector:       template.Spec.NodeSelector,
			Tolerations:        template.Spec.Tolerations,
			Volumes:            template.Spec.Volumes,
			Containers:         []corev1.Container{idleContainer(sidecar)},
		},
	}, nil
}

func idleContainer(sidecar *corev1.Container) corev1.Container {
	return corev1.Container{
		Name:            site.SidecarContainer,
		Command:         []string{"etcd-usher", "errand"},
		Image:           sidecar.Image,
		ImagePullPolicy: sidecar.ImagePullPolicy,
		Env:             sidecar.Env,
		VolumeMounts:    sidecar.VolumeMounts,
		SecurityContext: sidecar.SecurityContext,
		Resources:       sidecar.Resources,
	}
}

// meshAnnotations keeps the annotations that decide whether a service mesh intercepts the pod's connections. Others may
// name a container that this pod lacks, or claim a member's address.
func meshAnnotations(all map[string]string) map[string]string {
	kept := maps.Clone(all)
	maps.DeleteFunc(kept, func(key, _ string) bool {
		prefix, name, hasPrefix := strings.Cut(key, "/")
		injects := name == "inject" || name == "connect-inject" || name == "sidecar-injection"
		routes := strings.HasPrefix(prefix, "traffic.") || strings.HasPrefix(key, "config.linkerd.io/skip-")
		return !hasPrefix || !(injects || routes)
	})
	return kept
}

// AsFirstMember builds a helper pod that takes the place of the StatefulSet's first member: it has the same DNS name in
// the headless Service, and the same settings. So start it only while no pod of the StatefulSet runs.
func AsFirstMember(set *appsv1.StatefulSet) (*corev1.Pod, error) {
	pod, err := FromTemplate(set.Name, &set.Spec.Template)
	if err != nil {
		return nil, err
	}
	if set.Spec.ServiceName != "" {
		pod.Spec.Hostname, pod.Spec.Subdomain = firstMember(set), set.Spec.ServiceName
	}
	pod.Spec.Volumes = withoutClaims(pod.Spec.Volumes, set.Spec.VolumeClaimTemplates)
	variables := pod.Spec.Containers[0].Env
	for i, variable := range variables {
		// POD_NAME keeps its position, because later variables refer to it.
		if variable.Name == "POD_NAME" && variable.ValueFrom != nil && variable.ValueFrom.FieldRef != nil {
			variables[i] = corev1.EnvVar{Name: variable.Name, Value: firstMember(set)}
		}
	}
	return pod, nil
}

func firstMember(set *appsv1.StatefulSet) string { return set.Name + "-0" }

// withoutClaims replaces each claim with an empty volume. As in a StatefulSet, a claim overrides a volume of that name.
func withoutClaims(volumes []corev1.Volume, claims []corev1.PersistentVolumeClaim) []corev1.Volume {
	for _, claim := range claims {
		volumes = slices.DeleteFunc(volumes, func(volume corev1.Volume) bool { return volume.Name == claim.Name })
		volumes = append(volumes, corev1.Volume{Name: claim.Name, EmptyDir: &corev1.EmptyDirVolumeSource{}})
	}
	return volumes
}

// ForMigration is AsFirstMember for the target of a migration. The load balancer of the first pod selects it, and it
// has etcd's Secrets, so that preflight can check the peer certificate. An empty node leaves the choice to the scheduler.
func ForMigration(set *appsv1.StatefulSet, node string) (*corev1.Pod, error) {
	pod, err := AsFirstMember(set)
	if err != nil {
		return nil, err
	}
	metav1.SetMetaDataLabel(&pod.ObjectMeta, appsv1.StatefulSetPodNameLabel, firstMember(set))
	pod.Spec.NodeName = node
	container := &pod.Spec.Containers[0]
	for _, mount := range secretMountsOfEtcd(&set.Spec.Template.Spec) {
		hasSamePath := func(own corev1.VolumeMount) bool { return own.MountPath == mount.MountPath }
		if !slices.ContainsFunc(container.VolumeMounts, hasSamePath) {
			container.VolumeMounts = append(container.VolumeMounts, mount)
		}
	}
	return pod, nil
}

// secretMountsOfEtcd includes the chart's two TLS volumes by name, because a CA bundle makes them projected volumes.
func secretMountsOfEtcd(spec *corev1.PodSpec) []corev1.VolumeMount {
	etcd := site.Container(spec, "etcd")
	if etcd == nil {
		return nil
	}
	isSecret := map[string]bool{}
	for _, volume := range spec.Volumes {
		isSecret[volume.Name] = volume.Secret != nil || volume.Name == "peer-tls" || volume.Name == "client-tls"
	}
	return slices.DeleteFunc(etcd.DeepCopy().VolumeMounts, func(mount corev1.VolumeMount) bool { return !isSecret[mount.Name] })
}
