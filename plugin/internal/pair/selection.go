package pair

import (
	"cmp"
	"context"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/command"
	"etcd-usher/plugin/internal/site"
)

// Selection holds the flags that name the source and the target. A field is empty if its flag was not given.
type Selection struct {
	Env                        *command.Env
	From, To                   string // kubectl contexts
	FromNamespace, ToNamespace string
	FromSet, ToSet             string
}

// Flags is the section "source and target flags".
func (s *Selection) Flags() command.Group {
	return command.Group{Title: "source and target flags", Flags: []command.Flag{
		{Name: "from", Value: command.Context, Help: "the kubectl context of the source (not a snapshot)", Set: command.StoreText(&s.From)},
		{Name: "to", Value: command.Context, Help: "the kubectl context of the target", Set: command.StoreText(&s.To)},
		s.Env.ContextFlag("one context for both, instead of --from and --to"),
		{Name: "namespace", Short: "n", Value: command.Namespace, Help: "the namespace of both (default: that of each context)",
			Set: s.SetNamespaces},
		{Name: "from-namespace", Value: command.Namespace, Help: "the namespace of the source, if they differ",
			Set: command.StoreText(&s.FromNamespace)},
		{Name: "to-namespace", Value: command.Namespace, Help: "the namespace of the target, if they differ",
			Set: command.StoreText(&s.ToNamespace)},
		{Name: "from-set", Value: command.StatefulSet, Help: "the source (default: the one in the target's annotation, or etcd)",
			Set: command.StoreText(&s.FromSet)},
		{Name: "to-set", Value: command.StatefulSet, Help: "the target (default: the one installed from `values`, or etcd)",
			Set: command.StoreText(&s.ToSet)},
	}}
}

// SetNamespaces is the Flag.Set of --namespace.
func (s *Selection) SetNamespaces(namespace string) error {
	s.FromNamespace, s.ToNamespace = namespace, namespace
	return nil
}

// Contexts resolves the two contexts, and reads nothing from a cluster. A site whose StatefulSet was not named has
// site.DefaultSet until FindSets.
func (s *Selection) Contexts(ctx context.Context) (Pair, error) {
	if s.Env.Context != "" && s.From+s.To != "" {
		return Pair{}, cli.Exitf(cli.Usage, "--context cannot be combined with --from and --to")
	}
	from, to := s.From, s.To
	fromSet, toSet := cmp.Or(s.FromSet, site.DefaultSet), cmp.Or(s.ToSet, site.DefaultSet)
	differsWithinCluster := fromSet != toSet || s.FromNamespace != s.ToNamespace
	if from+to == "" && (s.Env.Context != "" || differsWithinCluster) {
		current, err := s.Env.CurrentContext(ctx)
		if err != nil {
			return Pair{}, err
		}
		from, to = current, current
	}
	if from == "" || to == "" {
		return Pair{}, cli.Exitf(cli.Usage,
			"--from and --to are required: the kubectl contexts of the source and the target (see `kubectl config get-contexts`)")
	}
	if from != to {
		if err := s.Env.RefuseSingleClusterFlags(); err != nil {
			return Pair{}, err
		}
	}
	return Pair{
		Source: site.Site{Kubectl: s.Env.Kubectl.In(from, s.FromNamespace), Set: fromSet},
		Target: site.Site{Kubectl: s.Env.Kubectl.In(to, s.ToNamespace), Set: toSet},
	}, nil
}
