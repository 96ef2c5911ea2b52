package names

import (
	"context"
	"errors"
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// newPod returns a running pod behind the headless Service "peers".
func newPod(hostname, ip string) corev1.Pod {
	return corev1.Pod{
		Kind:   "Pod",
		Spec:   corev1.PodSpec{Hostname: hostname, Subdomain: "peers"},
		Status: corev1.PodStatus{Phase: corev1.PodRunning, PodIP: ip},
	}
}

func newBalancer(name string, ingress ...corev1.LoadBalancerIngress) corev1.Service {
	service := corev1.Service{Name: name}
	service.Status.LoadBalancer.Ingress = ingress
	return service
}

func TestWhichAddressIsChosenForAPod(t *testing.T) {
	running, terminating, failed, foreign := newPod("db-0", "192.0.2.1"), newPod("db-0", "192.0.2.2"), newPod("db-0", "192.0.2.3"), newPod("db-0", "192.0.2.4")
	terminating.DeletionTimestamp, failed.Status.Phase, foreign.Spec.Subdomain = new(metav1.Unix(1, 0)), corev1.PodFailed, "other"
	ip, hostname := corev1.LoadBalancerIngress{IP: "198.51.100.1"}, corev1.LoadBalancerIngress{Hostname: "lb.example"}
	own, former := []Address{{"db-0", "192.0.2.1", PodIP}}, []Address{{"db-0", "192.0.2.2", PodIP}}
	fixed := []Address{{"db-0", "198.51.100.1", BalancerIP}}

	for name, test := range map[string]struct {
		pods     []corev1.Pod
		services []corev1.Service
		want     []Address
	}{
		"a running pod":                      {pods: []corev1.Pod{running}, want: own},
		"a failed pod":                       {pods: []corev1.Pod{failed}},
		"a pod of another Service":           {pods: []corev1.Pod{foreign}},
		"a successor without an address":     {pods: []corev1.Pod{terminating, newPod("db-0", "")}, want: former},
		"a successor that is listed last":    {pods: []corev1.Pod{terminating, running}, want: own},
		"a successor that is listed first":   {pods: []corev1.Pod{running, terminating}, want: own},
		"a load balancer":                    {[]corev1.Pod{running}, []corev1.Service{newBalancer("db-0", ip)}, fixed},
		"a load balancer without its pod":    {nil, []corev1.Service{newBalancer("db-0", ip)}, fixed},
		"a load balancer without an address": {[]corev1.Pod{running}, []corev1.Service{newBalancer("db-0")}, own},
		"a load balancer with a host name":   {nil, []corev1.Service{newBalancer("db-0", hostname)}, []Address{{"db-0", "lb.example", BalancerHostname}}},
		"load balancers of no pod":           {services: []corev1.Service{newBalancer("db", ip), newBalancer("db-", ip), newBalancer("db-b-0", ip)}},
		"two pods": {
			pods: []corev1.Pod{newPod("db-1", "192.0.2.5"), running}, want: []Address{own[0], {"db-1", "192.0.2.5", PodIP}},
		},
	} {
		if got := chooseAddresses(test.pods, test.services, "db", "peers"); !slices.Equal(got, test.want) {
			t.Errorf("%s: got %v, want %v", name, got, test.want)
		}
	}
}

func TestWhichOriginIsTheLeastStable(t *testing.T) {
	for want, addresses := range map[Origin][]Address{
		"":               nil,
		BalancerIP:       {{Origin: BalancerIP}},
		BalancerHostname: {{Origin: BalancerIP}, {Origin: BalancerHostname}},
		PodIP:            {{Origin: BalancerHostname}, {Origin: PodIP}, {Origin: BalancerIP}},
	} {
		if got := LeastStable(addresses); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestWhatAHostNameResolvesTo(t *testing.T) {
	for name, test := range map[string]struct {
		host  string
		words []string
		err   error
		want  []string // nil is an error
	}{
		"both families":           {"lb.example", []string{"192.0.2.2", "fd00::1", "192.0.2.1", "192.0.2.2"}, nil, []string{"192.0.2.1", "192.0.2.2"}},
		"only IPv6":               {"lb.example", []string{"fd00::1", "fe80::1%eth0"}, nil, []string{"fd00::1"}},
		"no address":              {"lb.example", []string{"STREAM"}, nil, nil},
		"a lookup that fails":     {"lb.example", []string{"192.0.2.1"}, errors.New("timeout"), nil},
		"a name that is a flag":   {"--help", []string{"192.0.2.1"}, nil, nil},
		"a name that has a space": {"a b", []string{"192.0.2.1"}, nil, nil},
	} {
		lookUp := func(context.Context, string) ([]string, error) { return test.words, test.err }
		if got, err := resolve(t.Context(), lookUp, test.host); !slices.Equal(got, test.want) || (err != nil) != (test.want == nil) {
			t.Errorf("%s: got %q and %v", name, got, err)
		}
	}
}
