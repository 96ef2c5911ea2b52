package hosts

import (
	"cmp"
	"fmt"
	"strings"

	appsv1 "k8s.io/api/apps/v1"

	"etcd-usher/plugin/internal/names"
	"etcd-usher/plugin/internal/site"
)

// alias is an item of a pod's hostAliases.
type alias struct {
	IP        *string  `json:"ip"` // nil for a pod that has no address yet
	Hostnames []string `json:"hostnames"`
}

func (a alias) printedIP() string {
	if a.IP == nil {
		return "ADDRESS"
	}
	return *a.IP
}

// aliasesOf returns an alias for each address of each pod. A StatefulSet with 0 replicas counts as one with `members`.
func aliasesOf(set *appsv1.StatefulSet, members int, addresses []names.Address) []alias {
	var aliases []alias
	for i := range cmp.Or(site.Replicas(set), members) {
		pod := fmt.Sprintf("%s-%d", set.Name, site.FirstOrdinal(set)+i)
		hostnames, hasAddress := hostnamesOf(set, pod), false
		for _, address := range addresses {
			if address.Pod == pod {
				aliases, hasAddress = append(aliases, alias{IP: &address.Host, Hostnames: hostnames}), true
			}
		}
		if !hasAddress {
			aliases = append(aliases, alias{Hostnames: hostnames})
		}
	}
	return aliases
}

// hostnamesOf returns the name that the pod's agent advertises, or else those that its headless Service gives it.
func hostnamesOf(set *appsv1.StatefulSet, pod string) []string {
	url := site.AgentVariable(set, "USHER_PEER_URL")
	if url == "" {
		short := pod + "." + set.Spec.ServiceName
		long := short + "." + set.Namespace
		return []string{short, long, long + ".svc", long + ".svc.cluster.local"}
	}
	// This is no valid URL before its variables are expanded.
	if _, rest, hasScheme := strings.Cut(url, "://"); hasScheme {
		url = rest
	}
	host, _, _ := strings.Cut(url, ":")
	return []string{strings.NewReplacer("$(POD_NAMESPACE)", set.Namespace, "$(POD_NAME)", pod).Replace(host)}
}

// entries returns the aliases as YAML for a pod template of the other site, and in comments as entries for its CoreDNS.
func entries(aliases []alias, origin names.Origin, role, other site.Role) string {
	var text strings.Builder
	fmt.Fprintf(&text, "# The addresses of the %s, for the pod template of the %s:\nhostAliases:\n", role, other)
	for _, alias := range aliases {
		fmt.Fprintf(&text, "  - {ip: %s, hostnames: [%s]}\n", alias.printedIP(), strings.Join(alias.Hostnames, ", "))
	}
	switch origin {
	case names.BalancerIP:
	case names.BalancerHostname:
		text.WriteString("# These are the current addresses of the load balancers' host names. Run this command again if they change.\n")
	default:
		text.WriteString("# These are the pods' own addresses, which change when a pod restarts. " +
			"For stable addresses, give each pod a load balancer: kubectl usher names --services\n")
	}
	fmt.Fprintf(&text, "# The same entries, for CoreDNS in the cluster of the %s:\n# hosts {\n", other)
	for _, alias := range aliases {
		fmt.Fprintf(&text, "#     %s %s\n", alias.printedIP(), strings.Join(alias.Hostnames, " "))
	}
	text.WriteString("#     fallthrough\n# }\n")
	return text.String()
}
