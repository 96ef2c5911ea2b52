package names

import (
	"fmt"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"etcd-usher/plugin/internal/site"
)

// exposesLabel marks a pod's load balancer. Its value is the StatefulSet.
const exposesLabel = "etcd-usher.io/exposes"

// balancers returns a load balancer for each pod of a StatefulSet. The target gets as many as the source has, unless
// it is larger.
func balancers(set, source *appsv1.StatefulSet) []runtime.Object {
	var services []runtime.Object
	for i := range max(site.Replicas(set), site.Replicas(source)) {
		services = append(services, balancer(set.Name, fmt.Sprintf("%s-%d", set.Name, site.FirstOrdinal(set)+i)))
	}
	return services
}

func balancer(set, pod string) *corev1.Service {
	return &corev1.Service{
		APIVersion: "v1", Kind: "Service",
		Name:   pod,
		Labels: map[string]string{exposesLabel: set},
		Annotations: map[string]string{
			"service.beta.kubernetes.io/aws-load-balancer-internal":   "true",
			"service.beta.kubernetes.io/aws-load-balancer-scheme":     "internal",
			"service.beta.kubernetes.io/azure-load-balancer-internal": "true",
			"networking.gke.io/load-balancer-type":                    "Internal",
			"yandex.cloud/load-balancer-type":                         "internal",
		},
		Spec: corev1.ServiceSpec{
			Type:                     corev1.ServiceTypeLoadBalancer,
			PublishNotReadyAddresses: true,
			Selector:                 map[string]string{appsv1.StatefulSetPodNameLabel: pod},
			Ports: []corev1.ServicePort{
				{Name: "client", Port: clientPort}, {Name: "peer", Port: peerPort}, {Name: "usher", Port: agentPort},
			},
		},
	}
}
