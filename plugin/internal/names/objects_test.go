package names

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/yaml"
)

// applied returns the fields that `kubectl apply` gets for the object.
func applied(t *testing.T, object runtime.Object) (fields map[string]any) {
	t.Helper()
	text, err := manifest(object)
	if err == nil {
		err = yaml.Unmarshal(text, &fields)
	}
	if err != nil {
		t.Fatal(err)
	}
	return fields
}

func TestThePublishedObjects(t *testing.T) {
	names := records{"prod", "peers", "db", []Address{{"db-0", "192.0.2.1", PodIP}}, "kubectl usher names"}
	for text, object := range map[string]runtime.Object{
		`{apiVersion: v1, kind: Service, spec: {clusterIP: None, ports: [{name: client, port: 2379}, {name: peer, port: 2380}]},
		  metadata: {name: peers, namespace: prod, labels: {etcd-usher.io/names-of: db},
		    annotations: {etcd-usher.io/addresses: pod, etcd-usher.io/refresh: kubectl usher names}}}`: names.headlessService(),

		`{apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, addressType: IPv4,
		  metadata: {name: peers-usher, namespace: prod,
		    labels: {etcd-usher.io/names-of: db, kubernetes.io/service-name: peers, endpointslice.kubernetes.io/managed-by: kubectl-usher}},
		  ports: [{name: client, port: 2379, protocol: TCP}, {name: peer, port: 2380, protocol: TCP}],
		  endpoints: [{addresses: [192.0.2.1], hostname: db-0, conditions: {ready: true}}]}`: names.endpointSlice(),

		`{apiVersion: v1, kind: Endpoints,
		  metadata: {name: peers, namespace: prod, labels: {etcd-usher.io/names-of: db, endpointslice.kubernetes.io/skip-mirror: "true"}},
		  subsets: [{addresses: [{ip: 192.0.2.1, hostname: db-0}], ports: [{name: client, port: 2379}, {name: peer, port: 2380}]}]}`: names.endpoints(),
	} {
		var want map[string]any
		if err := yaml.Unmarshal([]byte(strings.ReplaceAll(text, "\t", " ")), &want); err != nil {
			t.Fatal(err)
		}
		if got := applied(t, object); !reflect.DeepEqual(got, want) {
			t.Errorf("got  %v\nwant %v", got, want)
		}
	}
}

func TestASiteWithoutPodsClearsItsAddresses(t *testing.T) {
	for field, object := range map[string]runtime.Object{"endpoints": records{}.endpointSlice(), "subsets": records{}.endpoints()} {
		if got := applied(t, object)[field]; !reflect.DeepEqual(got, []any{}) {
			t.Errorf("%s: got %v", field, got)
		}
	}
}

func TestAnIPv6AddressSetsTheTypeOfTheSlice(t *testing.T) {
	if got := (records{addresses: []Address{{Host: "fd00::1"}}}).endpointSlice().AddressType; got != discoveryv1.AddressTypeIPv6 {
		t.Errorf("got %s", got)
	}
}

func newSet(name string, replicas int32) *appsv1.StatefulSet {
	return &appsv1.StatefulSet{
		Name: name, Namespace: "prod",
		Spec: appsv1.StatefulSetSpec{Replicas: &replicas, ServiceName: "peers"},
	}
}

func TestWhichPodsGetALoadBalancer(t *testing.T) {
	shifted := newSet("new", 1)
	shifted.Spec.Ordinals = &appsv1.StatefulSetOrdinals{Start: 4}
	for name, test := range map[string]struct {
		target *appsv1.StatefulSet
		want   []string
	}{
		"a target with 0 replicas": {newSet("new", 0), []string{"new-0", "new-1"}},
		"a larger target":          {newSet("new", 3), []string{"new-0", "new-1", "new-2"}},
		"ordinals that start at 4": {shifted, []string{"new-4", "new-5"}},
	} {
		var got []string
		for _, object := range balancers(test.target, newSet("old", 2)) {
			got = append(got, object.(*corev1.Service).Spec.Selector[appsv1.StatefulSetPodNameLabel])
		}
		if !slices.Equal(got, test.want) {
			t.Errorf("%s: got %q", name, got)
		}
	}
}

func TestWhenTheNamesCanBecomeStale(t *testing.T) {
	for name, test := range map[string]struct {
		origins []Origin
		want    string // the end of the warning
	}{
		"no names":                    {},
		"fixed addresses":             {origins: []Origin{BalancerIP, ""}},
		"host names":                  {[]Origin{BalancerIP, BalancerHostname}, "keep theirs), run: refresh"},
		"pod addresses are the worst": {[]Origin{BalancerHostname, PodIP, BalancerIP}, "After any restart, run: refresh"},
	} {
		services := make([]corev1.Service, len(test.origins))
		for i, origin := range test.origins {
			services[i].Annotations = map[string]string{originAnnotation: string(origin), refreshAnnotation: "refresh"}
		}
		if got := staleWarning(services); !strings.HasSuffix(got, test.want) || (got == "") != (test.want == "") {
			t.Errorf("%s: got %q", name, got)
		}
	}
}
