package names

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/yaml"

	"etcd-usher/plugin/internal/destructive"
)

// The annotations of a published Service. They let any user find out whether the names can become stale.
const (
	originAnnotation  = "etcd-usher.io/addresses"
	refreshAnnotation = "etcd-usher.io/refresh"
)

const (
	clientPort = 2379
	peerPort   = 2380
	agentPort  = 2383
)

// records are the DNS names of one site's pods, as they are published in one namespace of the other site.
type records struct {
	namespace, service string
	set                string
	addresses          []Address
	refreshCommand     string
}

func (r records) metadata(name string) metav1.ObjectMeta {
	return metav1.ObjectMeta{Name: name, Namespace: r.namespace, Labels: map[string]string{destructive.NamesLabel: r.set}}
}

// headlessService has no selector, so Kubernetes leaves its endpoints alone.
func (r records) headlessService() *corev1.Service {
	service := &corev1.Service{
		APIVersion: "v1", Kind: "Service",
		ObjectMeta: r.metadata(r.service),
		Spec: corev1.ServiceSpec{
			ClusterIP: corev1.ClusterIPNone,
			Ports:     []corev1.ServicePort{{Name: "client", Port: clientPort}, {Name: "peer", Port: peerPort}},
		},
	}
	service.Annotations = map[string]string{originAnnotation: string(LeastStable(r.addresses)), refreshAnnotation: r.refreshCommand}
	return service
}

// endpointSlice is what CoreDNS reads.
func (r records) endpointSlice() *discoveryv1.EndpointSlice {
	slice := &discoveryv1.EndpointSlice{
		APIVersion: "discovery.k8s.io/v1", Kind: "EndpointSlice",
		ObjectMeta:  r.metadata(r.service + "-usher"),
		AddressType: discoveryv1.AddressTypeIPv4,
		Ports: []discoveryv1.EndpointPort{
			{Name: new("client"), Port: new(int32(clientPort)), Protocol: new(corev1.ProtocolTCP)},
			{Name: new("peer"), Port: new(int32(peerPort)), Protocol: new(corev1.ProtocolTCP)},
		},
	}
	slice.Labels[discoveryv1.LabelServiceName] = r.service
	slice.Labels[discoveryv1.LabelManagedBy] = "kubectl-usher"
	if slices.ContainsFunc(r.addresses, func(address Address) bool { return strings.Contains(address.Host, ":") }) {
		slice.AddressType = discoveryv1.AddressTypeIPv6
	}
	for _, address := range r.addresses {
		slice.Endpoints = append(slice.Endpoints, discoveryv1.Endpoint{
			Addresses:  []string{address.Host},
			Hostname:   new(address.Pod),
			Conditions: discoveryv1.EndpointConditions{Ready: new(true)},
		})
	}
	return slice
}

// endpoints is what kube-dns reads. Kubernetes must not mirror them into a second EndpointSlice.
//
//lint:file-ignore SA1019 Endpoints are deprecated, but kube-dns reads nothing else.
func (r records) endpoints() *corev1.Endpoints {
	endpoints := &corev1.Endpoints{APIVersion: "v1", Kind: "Endpoints", ObjectMeta: r.metadata(r.service)}
	endpoints.Labels[discoveryv1.LabelSkipMirror] = "true"
	subset := corev1.EndpointSubset{Ports: []corev1.EndpointPort{{Name: "client", Port: clientPort}, {Name: "peer", Port: peerPort}}}
	for _, address := range r.addresses {
		subset.Addresses = append(subset.Addresses, corev1.EndpointAddress{IP: address.Host, Hostname: address.Pod})
	}
	if len(subset.Addresses) > 0 {
		endpoints.Subsets = []corev1.EndpointSubset{subset}
	}
	return endpoints
}

// manifest returns the objects as YAML documents, each after a separator.
func manifest(objects ...runtime.Object) ([]byte, error) {
	var documents bytes.Buffer
	for _, object := range objects {
		fields, err := appliedFields(object)
		if err != nil {
			return nil, fmt.Errorf("cannot encode a manifest: %w", err)
		}
		document, err := yaml.Marshal(fields)
		if err != nil {
			return nil, fmt.Errorf("cannot encode a manifest: %w", err)
		}
		documents.WriteString("---\n")
		documents.Write(document)
	}
	return documents.Bytes(), nil
}

// appliedFields corrects the encoding of zero values, because `kubectl apply` manages exactly the fields that it
// gets. The status and the target ports are left to the API server, and a list of no addresses is stated as such.
func appliedFields(object runtime.Object) (map[string]any, error) {
	fields, err := runtime.DefaultUnstructuredConverter.ToUnstructured(object)
	if err != nil {
		return nil, err
	}
	delete(fields, "status")
	spec, _ := fields["spec"].(map[string]any)
	ports, _ := spec["ports"].([]any)
	for _, port := range ports {
		if port, ok := port.(map[string]any); ok {
			delete(port, "targetPort")
		}
	}
	addressLists := map[any]string{"EndpointSlice": "endpoints", "Endpoints": "subsets"}
	if list, ok := addressLists[fields["kind"]]; ok && fields[list] == nil {
		fields[list] = []any{}
	}
	return fields, nil
}
