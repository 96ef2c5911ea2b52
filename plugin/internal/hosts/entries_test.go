package hosts

import (
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"etcd-usher/plugin/internal/names"
	"etcd-usher/plugin/internal/site"
)

// newSet returns the StatefulSet prod/db, whose agent advertises this peer URL.
func newSet(replicas int32, peerURL string) *appsv1.StatefulSet {
	set := &appsv1.StatefulSet{Name: "db", Namespace: "prod"}
	set.Spec.Replicas, set.Spec.ServiceName = &replicas, "peers"
	set.Spec.Template.Spec.InitContainers = []corev1.Container{
		{Name: site.SidecarContainer, Env: []corev1.EnvVar{{Name: "USHER_PEER_URL", Value: peerURL}}},
	}
	return set
}

func TestTheHostNamesOfAPod(t *testing.T) {
	for url, want := range map[string]string{
		"": "db-1.peers db-1.peers.prod db-1.peers.prod.svc db-1.peers.prod.svc.cluster.local",
		"https://$(POD_NAME).peers.$(POD_NAMESPACE).svc.example:2380": "db-1.peers.prod.svc.example",
		"$(POD_NAME).west.example":                                    "db-1.west.example",
	} {
		if got := strings.Join(hostnamesOf(newSet(3, url), "db-1"), " "); got != want {
			t.Errorf("%q: got %q, want %q", url, got, want)
		}
	}
}

func TestWhichPodsAreListed(t *testing.T) {
	const url, members = "http://$(POD_NAME):2380", 3
	shifted := newSet(2, url)
	shifted.Spec.Ordinals = &appsv1.StatefulSetOrdinals{Start: 4}
	for name, test := range map[string]struct {
		set       *appsv1.StatefulSet
		addresses []names.Address
		want      []string
	}{
		"a pod without an address": {newSet(2, url), []names.Address{{Pod: "db-1", Host: "192.0.2.1"}}, []string{"db-0 ADDRESS", "db-1 192.0.2.1"}},
		"a pod beyond the count":   {newSet(1, url), []names.Address{{Pod: "db-1", Host: "192.0.2.1"}}, []string{"db-0 ADDRESS"}},
		"0 replicas":               {newSet(0, url), nil, []string{"db-0 ADDRESS", "db-1 ADDRESS", "db-2 ADDRESS"}},
		"ordinals that start at 4": {shifted, nil, []string{"db-4 ADDRESS", "db-5 ADDRESS"}},
		"a pod with two addresses": {
			newSet(1, url), []names.Address{{Pod: "db-0", Host: "192.0.2.1"}, {Pod: "db-0", Host: "192.0.2.2"}},
			[]string{"db-0 192.0.2.1", "db-0 192.0.2.2"},
		},
	} {
		var got []string
		for _, alias := range aliasesOf(test.set, members, test.addresses) {
			got = append(got, alias.Hostnames[0]+" "+alias.printedIP())
		}
		if !slices.Equal(got, test.want) {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}

func TestTheEntriesOfASite(t *testing.T) {
	const want = `# The addresses of the source, for the pod template of the target:
hostAliases:
  - {ip: 192.0.2.1, hostnames: [a, a.prod]}
  - {ip: ADDRESS, hostnames: [b]}
# The same entries, for CoreDNS in the cluster of the target:
# hosts {
#     192.0.2.1 a a.prod
#     ADDRESS b
#     fallthrough
# }
`
	aliases := []alias{{IP: new("192.0.2.1"), Hostnames: []string{"a", "a.prod"}}, {Hostnames: []string{"b"}}}
	if got := entries(aliases, names.BalancerIP, site.SourceRole, site.TargetRole); got != want {
		t.Errorf("got\n%s", got)
	}
}

func TestAddressesThatCanChangeGetAWarning(t *testing.T) {
	for origin, want := range map[names.Origin]string{
		names.PodIP: "when a pod restarts", "": "when a pod restarts", names.BalancerHostname: "load balancers' host names",
	} {
		if got := entries(nil, origin, site.SourceRole, site.TargetRole); !strings.Contains(got, want) {
			t.Errorf("%q: got\n%s", origin, got)
		}
	}
}
