package names

import (
	"context"
	"slices"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/destructive"
	"etcd-usher/plugin/internal/kubectl"
	"etcd-usher/plugin/internal/pair"
)

// remove deletes the names of `fromSet` at the target, and those of `toSet` at the source. An empty name selects those
// of all StatefulSets. The StatefulSets need not exist any more.
func remove(ctx context.Context, sites pair.Pair, fromSet, toSet string) error {
	var namespaces []string
	for _, client := range []kubectl.Client{sites.Source.Kubectl, sites.Target.Kubectl} {
		namespace, err := client.EffectiveNamespace(ctx)
		if err != nil {
			return cli.Failf("cannot delete the DNS names, because the namespace of context %s cannot be read.", client.Context)
		}
		namespaces = append(namespaces, namespace)
	}
	slices.Sort(namespaces)
	namespaces = slices.Compact(namespaces)
	if err := removeFrom(ctx, sites.Target.Kubectl, namespaces, fromSet); err != nil {
		return err
	}
	return removeFrom(ctx, sites.Source.Kubectl, namespaces, toSet)
}

func removeFrom(ctx context.Context, client kubectl.Client, namespaces []string, set string) error {
	for _, namespace := range namespaces {
		client := client.In(client.Context, namespace)
		if destructive.DeleteNames(client, set).Run(ctx) != nil {
			return cli.Failf("cannot delete the DNS names.")
		}
		// Kubernetes also deletes the Endpoints with their Service, so this permission is optional.
		_ = destructive.DeleteNameEndpoints(client.Quiet(), set).Run(ctx)
	}
	return ctx.Err()
}
