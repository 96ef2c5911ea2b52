package names

import (
	"context"

	corev1 "k8s.io/api/core/v1"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/destructive"
	"etcd-usher/plugin/internal/kubectl"
)

// StaleWarning returns a warning if names that were published in the client's namespace can become stale, and
// otherwise nothing. It prints nothing. Of two warnings, the one that sorts last is the more urgent.
func StaleWarning(ctx context.Context, client kubectl.Client) (string, error) {
	services, err := kubectl.List[corev1.Service](ctx, client.Quiet(), "services", "-l", destructive.NamesLabel, "--request-timeout=10s")
	return staleWarning(services), err
}

func staleWarning(services []corev1.Service) string {
	warning := ""
	for _, service := range services {
		warning = max(warning, warningFor(Origin(service.Annotations[originAnnotation]), service.Annotations[refreshAnnotation]))
	}
	return cli.Plain(warning)
}

func warningFor(origin Origin, refreshCommand string) string {
	const updater = "and only a running `kubectl usher migrate` or `names --keep` updates them."
	switch origin {
	case PodIP:
		return "the DNS names of this migration point to pod addresses, " + updater +
			" A pod that restarts becomes unreachable from the other site, and after a few restarts the cluster loses its quorum." +
			" After any restart, run: " + refreshCommand
	case BalancerHostname:
		return "the DNS names of this migration hold copies of the load balancers' addresses, " + updater +
			" If those addresses change (AWS Network Load Balancers keep theirs), run: " + refreshCommand
	}
	return ""
}
