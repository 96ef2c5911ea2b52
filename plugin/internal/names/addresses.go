package names

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/kubectl"
	"etcd-usher/plugin/internal/site"
)

// Origin says where an address comes from. The values are released in an annotation.
type Origin string

// The origins.
const (
	BalancerIP       Origin = "fixed"
	BalancerHostname Origin = "hostname" // a copy of what the host name resolves to
	PodIP            Origin = "pod"
)

// Address is an address at which the other site reaches a pod. A pod can have several.
type Address struct {
	Pod    string
	Host   string // an IP address, once it is resolved
	Origin Origin
}

// LeastStable returns the origin of the address that is the most likely to change, or nothing if there is none.
func LeastStable(addresses []Address) Origin {
	for _, origin := range []Origin{PodIP, BalancerHostname, BalancerIP} {
		if slices.ContainsFunc(addresses, func(address Address) bool { return address.Origin == origin }) {
			return origin
		}
	}
	return ""
}

// Addresses returns the IP addresses of the pods behind a StatefulSet's headless Service, sorted by pod. It fails
// rather than omit one. Its errors are complete messages.
func Addresses(ctx context.Context, where site.Site, service string) ([]Address, error) {
	return readAddresses(ctx, where, service, lookUpHost)
}

func readAddresses(ctx context.Context, where site.Site, service string, lookUp resolver) ([]Address, error) {
	pods, services, err := readPodsAndServices(ctx, where.Kubectl)
	if err != nil {
		return nil, err
	}
	var resolved []Address
	for _, address := range chooseAddresses(pods, services, where.Set, service) {
		if address.Origin != BalancerHostname {
			resolved = append(resolved, address)
			continue
		}
		ips, err := resolve(ctx, lookUp, address.Host)
		if err != nil {
			return nil, cli.Failf("the load balancer of %s in %s has the host name %s, which does not resolve on this machine. "+
				"A new load balancer can take a few minutes to appear in DNS", address.Pod, where.Kubectl.Context, cli.Plain(address.Host))
		}
		for _, ip := range ips {
			resolved = append(resolved, Address{Pod: address.Pod, Host: ip, Origin: BalancerHostname})
		}
	}
	return resolved, nil
}

func readPodsAndServices(ctx context.Context, client kubectl.Client) (pods []corev1.Pod, services []corev1.Service, err error) {
	items, err := kubectl.List[podOrService](ctx, client, "pods,services")
	if err != nil {
		return nil, nil, cli.Failf("cannot list the pods and Services in context %s; see kubectl's error above", client.Context)
	}
	for _, item := range items {
		if item.pod != nil {
			pods = append(pods, *item.pod)
		}
		if item.service != nil {
			services = append(services, *item.service)
		}
	}
	return pods, services, nil
}

// podOrService is an item of a list that has both kinds.
type podOrService struct {
	pod     *corev1.Pod
	service *corev1.Service
}

func (item *podOrService) UnmarshalJSON(data []byte) error {
	var header metav1.TypeMeta
	if err := json.Unmarshal(data, &header); err != nil {
		return err
	}
	switch header.Kind {
	case "Pod":
		return json.Unmarshal(data, &item.pod)
	case "Service":
		return json.Unmarshal(data, &item.service)
	}
	return errors.New("an item is neither a Pod nor a Service")
}

// chooseAddresses returns one address for each pod. A load balancer with the name of a pod is preferred, even while
// that pod does not exist. A terminating pod counts until its successor has an address.
func chooseAddresses(pods []corev1.Pod, services []corev1.Service, set, service string) []Address {
	byPod := map[string]Address{}
	for _, pod := range pods {
		name := pod.Spec.Hostname
		hasExited := pod.Status.Phase == corev1.PodSucceeded || pod.Status.Phase == corev1.PodFailed
		if pod.Spec.Subdomain != service || name == "" || pod.Status.PodIP == "" || hasExited {
			continue
		}
		if _, isKnown := byPod[name]; !isKnown || !site.IsTerminating(&pod) {
			byPod[name] = Address{Pod: name, Host: pod.Status.PodIP, Origin: PodIP}
		}
	}
	for _, balancer := range services {
		ingress := balancer.Status.LoadBalancer.Ingress
		switch {
		case !isPodName(balancer.Name, set) || len(ingress) == 0:
		case ingress[0].IP != "":
			byPod[balancer.Name] = Address{Pod: balancer.Name, Host: ingress[0].IP, Origin: BalancerIP}
		case ingress[0].Hostname != "":
			byPod[balancer.Name] = Address{Pod: balancer.Name, Host: ingress[0].Hostname, Origin: BalancerHostname}
		}
	}
	return slices.SortedFunc(maps.Values(byPod), func(a, b Address) int { return strings.Compare(a.Pod, b.Pod) })
}

func isPodName(name, set string) bool {
	ordinal, hasPrefix := strings.CutPrefix(name, set+"-")
	return hasPrefix && ordinal != "" && strings.Trim(ordinal, "0123456789") == ""
}
