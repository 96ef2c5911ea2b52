package values

import (
	"fmt"

	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"etcd-usher/plugin/internal/cli"
)

// The ingress rules of charts/etcd are in this order. The rule for peerFrom exists only if that value is set, and the
// one for metricsFrom is always the last.
const (
	ownPodsRule = iota
	clientRule
	peerRule

	rulesWithoutPeers = 3
	rulesWithPeers    = 4
)

// hasChartPolicy is true if the source's NetworkPolicy has the form that charts/etcd gives it.
func (f *facts) hasChartPolicy() bool {
	if !f.isChart() || f.policy == nil {
		return false
	}
	return len(f.policy.Spec.Ingress) == rulesWithoutPeers || len(f.policy.Spec.Ingress) == rulesWithPeers
}

// peersIn returns what matches the site in this namespace, for the policy of the other: the address ranges, and within
// one Kubernetes cluster its pods.
func (f *facts) peersIn(namespace string) []networkingv1.NetworkPolicyPeer {
	var peers []networkingv1.NetworkPolicyPeer
	for _, cidr := range f.peerCIDRs {
		peers = append(peers, networkingv1.NetworkPolicyPeer{IPBlock: &networkingv1.IPBlock{CIDR: cidr}})
	}
	if f.sharesContext() {
		peers = append(peers, networkingv1.NetworkPolicyPeer{
			NamespaceSelector: &metav1.LabelSelector{MatchLabels: map[string]string{corev1.LabelMetadataName: namespace}},
			PodSelector:       &metav1.LabelSelector{MatchLabels: map[string]string{"app.kubernetes.io/component": "etcd"}},
		})
	}
	return peers
}

// openSourcePolicy adds the tasks that let each site admit the members and agents of the other.
func (d *document) openSourcePolicy() {
	switch {
	case d.isPolicyUnknown:
		d.toDof("networkPolicy: cannot read the source's NetworkPolicies. " +
			"If it has one, allow the target's pods on the client, peer and agent ports")
	case d.hasChartPolicy():
		d.admitTarget()
		d.keepClients()
	case d.policy != nil:
		d.toDof("networkPolicy: the source has the NetworkPolicy %s. "+
			"Allow the target's pods on the client, peer and agent ports, and set networkPolicy for the target", d.set.Name)
	}
}

// admitTarget uses a second policy. Policies add up, so the source's release needs no upgrade.
func (d *document) admitTarget() {
	rule := networkingv1.NetworkPolicyIngressRule{From: d.peersIn(d.to.Namespace)}
	if len(rule.From) == 0 {
		d.toDof("networkPolicy: the source and the target must admit each other's pods. "+
			"Run this again with --peer-cidrs, or with --to %s within one Kubernetes cluster", d.from.Context)
		return
	}
	for _, port := range d.policy.Spec.Ingress[ownPodsRule].Ports {
		if port.Port != nil {
			rule.Ports = append(rule.Ports, networkingv1.NetworkPolicyPort{Port: port.Port})
		}
	}
	name := d.policyName()
	policy := fmt.Sprintf(
		`{"apiVersion":"networking.k8s.io/v1","kind":"NetworkPolicy","metadata":{"name":%s},"spec":{"podSelector":%s,"ingress":[%s]}}`,
		d.json(name), d.json(d.policy.Spec.PodSelector), d.json(rule))
	if d.prepares {
		d.sourcePolicy = policy
	} else {
		d.toRun("before you migrate, let the target's pods through the source's NetworkPolicy",
			cli.ShellWords("echo", policy)+" | "+d.from.Printed("apply", "-f", "-"))
		d.linef("# After the migration, run: %s", d.from.Printed("delete", "networkpolicy", name))
	}
	if len(d.peerCIDRs) > 0 {
		d.linef("# With Cilium, ipBlock matches no node by default, which can block load balancers: " +
			"see docs/plugin.md#networkpolicies-under-cilium")
	}
}

func (f *facts) policyName() string { return f.set.Name + "-migration" }

func (d *document) keepClients() {
	admitsEveryone := len(d.policy.Spec.Ingress[clientRule].From) == 0
	isAdapted := d.sharesContext() && d.hasUserValues() // by admitFormerNamespace
	if !d.sharesNamespace() && !admitsEveryone && !isAdapted {
		d.toDof("networkPolicy.clientFrom: add the clients that stay in the source's namespace or Kubernetes cluster. " +
			"Otherwise the target refuses them")
	}
}

func (d *document) networkPolicy() {
	if !d.hasChartPolicy() {
		return
	}
	rules := d.policy.Spec.Ingress
	d.linef("networkPolicy:")
	d.linef("  enabled: true")
	d.admittedPeers("clientFrom", rules[clientRule])
	if len(rules) == rulesWithPeers {
		d.admittedPeers("peerFrom", rules[peerRule])
	}
	d.admittedPeers("metricsFrom", rules[len(rules)-1])
}

func (d *document) admittedPeers(key string, rule networkingv1.NetworkPolicyIngressRule) {
	if len(rule.From) > 0 {
		d.linef("  %s: %s", key, d.json(rule.From))
	}
}
