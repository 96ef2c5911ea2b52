package change

import (
	"cmp"

	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"

	"etcd-usher/plugin/internal/inject/manifest"
	"etcd-usher/plugin/internal/inject/plan"
)

func (e *editor) addPermissions() {
	account := cmp.Or(e.Set.ServiceAccount, e.Set.ObjectName())
	e.Parts.RoleBinding["subjects"] = []rbacv1.Subject{{Kind: rbacv1.ServiceAccountKind, Name: account, Namespace: e.Set.Document.Namespace}}
	e.add(e.Parts.Role)
	e.add(e.Parts.RoleBinding)
	if e.Set.ServiceAccount == "" {
		e.add(e.Parts.ServiceAccount)
		e.pod.Put("serviceAccountName", account)
		// The API server copies the name to this older field, and back. An upgrade without the agent must remove both.
		e.pod.Put("serviceAccount", account)
		e.note("the pod no longer uses the ServiceAccount `default`, or its imagePullSecrets")
	}
	e.add(e.Parts.SetRecord)
}

// add gives a new object its metadata. Without a namespace, it gets that of the release, like the StatefulSet.
//
// Each gets the annotations that make the set record outlive an upgrade without the agent. The pods that such an upgrade
// scales away still need the API to remove their members.
func (e *editor) add(object manifest.Object) {
	record, _ := e.Parts.SetRecord["metadata"].(manifest.Object)
	metadata := manifest.Object{
		"name":        e.Set.ObjectName(),
		"annotations": record["annotations"],
		"labels": map[string]string{
			"app.kubernetes.io/name": "etcd-usher", "app.kubernetes.io/component": "usher", "etcd-usher.io/set": e.Set.Document.Name,
		},
	}
	if namespace := e.Set.Document.Namespace; namespace != "" {
		metadata["namespace"] = namespace
	}
	object["metadata"] = metadata
	e.added = append(e.added, object)
}

// publishAddresses lets the peers resolve the name of a learner, which is not ready.
func (e *editor) publishAddresses() {
	service := e.Set.Service
	if service == nil || !manifest.IsEmpty(service.At("spec").Get("publishNotReadyAddresses")) {
		return
	}
	service.At("spec").Put("publishNotReadyAddresses", true)
	e.note("set publishNotReadyAddresses on %s. Set it in your chart too: otherwise a scale-down that skips inject can cost the quorum",
		service.Title())
}

// port is a port in a rule of a NetworkPolicy.
type port struct {
	Port     int             `json:"port"`
	Protocol corev1.Protocol `json:"protocol"`
}

// allowConnections copies no rule of the chart: under GitOps, the copy would still admit a client that the chart no
// longer admits.
func (e *editor) allowConnections() {
	members := []manifest.Object{{"podSelector": e.Set.Spec.Raw["selector"]}}
	// This rule goes into the chart's policy. A separate one would block all clients as soon as the chart's is disabled.
	for _, policy := range e.Set.IngressPolicies {
		ports := []port{{e.Set.Etcd.ClientPort, corev1.ProtocolTCP}, {plan.AgentPort, corev1.ProtocolTCP}}
		policy.At("spec").Append("ingress", manifest.Object{"from": members, "ports": ports})
		e.note("%s now admits etcd's pods at the ports %d and %d", policy.Title(), e.Set.Etcd.ClientPort, plan.AgentPort)
	}
	if e.Set.NeedsEgressPolicy {
		e.allowEgress(members)
	}
}

// allowEgress adds a separate policy, because the chart's may select other pods too. It outlives an upgrade without the
// agent. So it selects a label that only pods with the agent have, and suffices for etcd alone.
func (e *editor) allowEgress(members []manifest.Object) {
	// No selector matches the API server, so it is allowed by port: that of its Service, and its usual own.
	api := []port{{443, corev1.ProtocolTCP}, {6443, corev1.ProtocolTCP}}
	// OpenShift's DNS pods listen on 5353.
	dns := []port{{53, corev1.ProtocolUDP}, {53, corev1.ProtocolTCP}, {5353, corev1.ProtocolUDP}, {5353, corev1.ProtocolTCP}}
	label := manifest.Object{"etcd-usher.io/network-policy": e.Set.Document.Name}
	e.Set.Document.At("spec", "template", "metadata").Merge("labels", label)
	e.add(manifest.Object{"apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "spec": manifest.Object{
		"podSelector": manifest.Object{"matchLabels": label},
		"policyTypes": []string{"Egress"},
		"egress":      []manifest.Object{{"to": members}, {"ports": api}, {"ports": dns}},
	}})
	e.note("the pods may now connect to each other, to DNS, and to the ports 443 and 6443, for the API server")
}
