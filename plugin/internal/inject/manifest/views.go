package manifest

import (
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// The views for Decode. They have only the fields that are read, so a placeholder in another field does no harm. Raw is
// the object as it is written. Whatever is copied into the output comes from there, and so keeps its unknown fields.

// Metadata is the metadata of an object or a template.
type Metadata struct {
	Name   string            `json:"name"`
	Labels map[string]string `json:"labels"`
	Raw    Object            `manifest:"raw"`
}

// StatefulSet is a StatefulSet of apps/v1.
type StatefulSet struct {
	Metadata Metadata        `json:"metadata"`
	Spec     StatefulSetSpec `json:"spec"`
}

// StatefulSetSpec is the spec of a StatefulSet.
type StatefulSetSpec struct {
	Replicas             *int                       `json:"replicas"`
	Ordinals             appsv1.StatefulSetOrdinals `json:"ordinals"`
	ServiceName          string                     `json:"serviceName"`
	Template             PodTemplate                `json:"template"`
	UpdateStrategy       UpdateStrategy             `json:"updateStrategy"`
	VolumeClaimTemplates []ClaimTemplate            `json:"volumeClaimTemplates"`
	Raw                  Object                     `manifest:"raw"`
}

// HasClaim is true if each pod gets a claim with this name. It overrides a volume of the same name.
func (s StatefulSetSpec) HasClaim(name string) bool {
	return slices.ContainsFunc(s.VolumeClaimTemplates, func(claim ClaimTemplate) bool { return claim.Metadata.Name == name })
}

// UpdateStrategy is the update strategy of a StatefulSet.
type UpdateStrategy struct {
	Type          appsv1.StatefulSetUpdateStrategyType `json:"type"`
	RollingUpdate struct {
		MaxUnavailable any `json:"maxUnavailable"` // a number or a percentage
	} `json:"rollingUpdate"`
}

// ClaimTemplate is an item of volumeClaimTemplates.
type ClaimTemplate struct {
	Metadata Metadata `json:"metadata"`
}

// PodTemplate is the pod template of a workload.
type PodTemplate struct {
	Metadata Metadata `json:"metadata"`
	Spec     Pod      `json:"spec"`
}

// Pod is the spec of a pod.
type Pod struct {
	InitContainers                []Container `json:"initContainers"`
	Containers                    []Container `json:"containers"`
	Volumes                       []Volume    `json:"volumes"`
	SecurityContext               Object      `json:"securityContext"`
	ServiceAccountName            string      `json:"serviceAccountName"`
	DeprecatedServiceAccount      string      `json:"serviceAccount"`
	TerminationGracePeriodSeconds int         `json:"terminationGracePeriodSeconds"`
	Raw                           Object      `manifest:"raw"`
}

// AllContainers returns the init containers, and then the others.
func (p Pod) AllContainers() []Container { return slices.Concat(p.InitContainers, p.Containers) }

// Container is a container or an init container.
type Container struct {
	Name            string                 `json:"name"`
	Image           string                 `json:"image"`
	Command         []string               `json:"command"`
	Args            []string               `json:"args"`
	WorkingDir      string                 `json:"workingDir"`
	Ports           []corev1.ContainerPort `json:"ports"`
	EnvFrom         []corev1.EnvFromSource `json:"envFrom"`
	Env             []Variable             `json:"env"`
	VolumeMounts    []Mount                `json:"volumeMounts"`
	Lifecycle       Lifecycle              `json:"lifecycle"`
	SecurityContext Object                 `json:"securityContext"`
	Raw             Object                 `manifest:"raw"`
}

// Words returns the command, and then the arguments.
func (c Container) Words() []string { return slices.Concat(c.Command, c.Args) }

// Lifecycle has the hooks of a container.
type Lifecycle struct {
	PostStart Hook `json:"postStart"`
	PreStop   Hook `json:"preStop"`
}

// Hook is a lifecycle hook. Raw is nil if there is none.
type Hook struct {
	Exec corev1.ExecAction `json:"exec"`
	Raw  Object            `manifest:"raw"`
}

// Variable is an item of a container's env.
type Variable struct {
	corev1.EnvVar
	Raw Object `manifest:"raw"`
}

// Mount is an item of a container's volumeMounts.
type Mount struct {
	corev1.VolumeMount
	Raw Object `manifest:"raw"`
}

// Volume is an item of a pod's volumes. An empty source, such as `emptyDir: {}`, appears only in Raw.
type Volume struct {
	corev1.Volume
	Raw Object `manifest:"raw"`
}

// Has is true if the volume has one of these fields, even an empty one.
func (v Volume) Has(fields ...string) bool { return len(Pick(v.Raw, fields...)) > 0 }

// Workload is a Pod, Job, CronJob, Deployment or DaemonSet.
type Workload struct {
	Spec struct {
		Pod
		Template    *PodTemplate `json:"template"`
		JobTemplate *Workload    `json:"jobTemplate"`
	} `json:"spec"`
}

// Pod returns the spec of the workload's pods.
func (w Workload) Pod() Pod {
	switch {
	case w.Spec.JobTemplate != nil:
		return w.Spec.JobTemplate.Pod()
	case w.Spec.Template != nil:
		return w.Spec.Template.Spec
	}
	return w.Spec.Pod
}

// Data is a ConfigMap or a Secret.
type Data struct {
	Data       Object `json:"data"`
	StringData Object `json:"stringData"`
}

// Service is a Service.
type Service struct {
	Spec struct {
		ClusterIP string            `json:"clusterIP"`
		Selector  map[string]string `json:"selector"`
	} `json:"spec"`
}

// NetworkPolicy is a NetworkPolicy.
type NetworkPolicy struct {
	Spec struct {
		PodSelector metav1.LabelSelector `json:"podSelector"`
		PolicyTypes []string             `json:"policyTypes"`
		Ingress     []Object             `json:"ingress"`
		Egress      []Object             `json:"egress"`
	} `json:"spec"`
}

// Certificate is a Certificate of cert-manager.
type Certificate struct {
	Spec struct {
		CommonName string `json:"commonName"`
		SecretName string `json:"secretName"`
	} `json:"spec"`
}
