package plan

// This file has the rules for the objects around the StatefulSet.

import (
	"cmp"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"etcd-usher/plugin/internal/inject/manifest"
)

// planPermissions keeps the pod's ServiceAccount, which may carry pull secrets or a cloud identity. The account
// `default` is shared with other pods, so it must not get the agent's permissions.
func (p *planner) planPermissions() {
	p.refuseTakenObject("role")
	p.refuseTakenObject("rolebinding")
	if account := cmp.Or(p.Pod().ServiceAccountName, p.Pod().DeprecatedServiceAccount, "default"); account != "default" {
		p.ServiceAccount = account
	} else {
		p.refuseTakenObject("serviceaccount")
	}
	p.refuseTakenObject("configmap")
}

func (p *planner) refuseTakenObject(kind string) {
	if title := kind + "/" + p.ObjectName(); p.neighbors[title] != nil {
		p.refuse("the input already has %s which the agent needs. If it comes from a drop-in, remove the drop-in's values", title)
	}
}

func (p *planner) planService() {
	title := "service/" + p.Spec.ServiceName
	p.Service = p.neighbors[title]
	var service manifest.Service
	p.decode(p.Service, &service)
	switch {
	case p.Service == nil:
		p.refuseUnlessChecked(title, "the headless %s is not in the input. Add it. If it exists with publishNotReadyAddresses: true, pass", title)
	case service.Spec.ClusterIP != "None":
		p.refuse("%s is not headless, so the agent cannot find the pods through it. Recreate it with clusterIP: None", title)
	case !selects(metav1.LabelSelector{MatchLabels: service.Spec.Selector}, p.Spec.Template.Metadata.Labels):
		p.refuse("the selector of %s does not match the pods, so their names do not resolve. Correct it", title)
	}
}

// planNetworkPolicies finds the policies that would block the agent's connections. Policies add up, so one rule that
// allows everything makes the others harmless.
func (p *planner) planNetworkPolicies() {
	isIngressOpen, isEgressOpen := false, false
	for _, document := range p.neighbors.OfKind("NetworkPolicy") {
		var policy manifest.NetworkPolicy
		p.decode(document, &policy)
		spec := policy.Spec
		if !selects(spec.PodSelector, p.Spec.Template.Metadata.Labels) {
			continue
		}
		hasDefaultTypes := len(spec.PolicyTypes) == 0
		if hasDefaultTypes || slices.Contains(spec.PolicyTypes, "Ingress") {
			p.IngressPolicies = append(p.IngressPolicies, document)
			isIngressOpen = isIngressOpen || slices.ContainsFunc(spec.Ingress, allowsAll)
		}
		if (hasDefaultTypes && len(spec.Egress) > 0) || slices.Contains(spec.PolicyTypes, "Egress") {
			p.NeedsEgressPolicy = true
			isEgressOpen = isEgressOpen || slices.ContainsFunc(spec.Egress, allowsAll)
		}
	}
	if isIngressOpen {
		p.IngressPolicies = nil
	}
	if p.NeedsEgressPolicy = p.NeedsEgressPolicy && !isEgressOpen; p.NeedsEgressPolicy {
		p.refuseTakenObject("networkpolicy")
	}
}

func allowsAll(rule manifest.Object) bool { return rule != nil && len(rule) == 0 }

// selects evaluates a label selector. Unlike Kubernetes' own, it accepts labels with placeholders.
func selects(selector metav1.LabelSelector, labels map[string]string) bool {
	for key, wanted := range selector.MatchLabels {
		if value, isPresent := labels[key]; !isPresent || value != wanted {
			return false
		}
	}
	for _, requirement := range selector.MatchExpressions {
		if !isMet(requirement, labels) {
			return false
		}
	}
	return true
}

func isMet(requirement metav1.LabelSelectorRequirement, labels map[string]string) bool {
	value, isPresent := labels[requirement.Key]
	isListed := isPresent && slices.Contains(requirement.Values, value)
	switch requirement.Operator {
	case metav1.LabelSelectorOpIn:
		return isListed
	case metav1.LabelSelectorOpNotIn:
		return !isListed
	case metav1.LabelSelectorOpExists:
		return isPresent
	case metav1.LabelSelectorOpDoesNotExist:
		return !isPresent
	}
	return false
}
