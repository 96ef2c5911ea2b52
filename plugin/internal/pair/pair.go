// Package pair selects the source and the target of a migration.
package pair

import (
	"context"
	"errors"

	appsv1 "k8s.io/api/apps/v1"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/kubectl"
	"etcd-usher/plugin/internal/site"
)

// Role names a site as the flags do. A rollback does not swap the roles.
type Role string

// The roles. Their values are the words that messages use.
const (
	Source Role = "source"
	Target Role = "target"
)

// Other returns the opposite role.
func (r Role) Other() Role {
	if r == Source {
		return Target
	}
	return Source
}

// Pair is the two StatefulSets of a migration. Each client has a context.
type Pair struct {
	Source, Target site.Site
}

// Site returns the site that has this role.
func (p Pair) Site(role Role) site.Site {
	if role == Source {
		return p.Source
	}
	return p.Target
}

// Quiet returns the pair with clients that print no errors.
func (p Pair) Quiet() Pair { return Pair{Source: p.Source.Quiet(), Target: p.Target.Quiet()} }

// SharesContext is true for a migration within one kubectl context.
func (p Pair) SharesContext() bool { return p.Source.Kubectl.Context == p.Target.Kubectl.Context }

// RefuseSameSet returns an error if both sites have the same context, namespace and name.
func (p Pair) RefuseSameSet() error {
	if p.SharesContext() && p.Source.Kubectl.Namespace == p.Target.Kubectl.Namespace && p.Source.Set == p.Target.Set {
		return cli.Exitf(cli.Usage, "the source and the target are the same StatefulSet %s: select the target with --to-set or --to", p.Source.Set)
	}
	return nil
}

// UsherCommand is the plugin's command with the flags that name both sites, as a user would type it. It has no token.
func (p Pair) UsherCommand(name string) string {
	words := append([]string{name}, cli.WithoutToken(p.Source.Kubectl.Flags)...)
	words = append(words, "--from", p.Source.Kubectl.Context, "--to", p.Target.Kubectl.Context)
	for _, flag := range []struct{ name, value, byDefault string }{
		{"--from-namespace", p.Source.Kubectl.Namespace, ""},
		{"--to-namespace", p.Target.Kubectl.Namespace, ""},
		{"--from-set", p.Source.Set, site.DefaultSet},
		{"--to-set", p.Target.Set, site.DefaultSet},
	} {
		if flag.value != flag.byDefault {
			words = append(words, flag.name, flag.value)
		}
	}
	return "kubectl usher " + cli.ShellWords(words...)
}

// StatefulSet reads the StatefulSet that has this role. Its errors are complete messages: a failed read has the code
// cli.Failed, and a missing StatefulSet has cli.Refused.
func (p Pair) StatefulSet(ctx context.Context, role Role) (*appsv1.StatefulSet, error) {
	where := p.Site(role)
	set, err := where.StatefulSet(ctx)
	switch {
	case errors.Is(err, kubectl.ErrNotFound):
		return nil, cli.Refusef("the %s StatefulSet %s does not exist. %s", role, where.Set, adviceIfMissing(role))
	case err != nil:
		return nil, cli.Failf("cannot read the StatefulSet %s in context %s; see kubectl's error above.", where.Set, where.Kubectl.Context)
	}
	return set, nil
}

func adviceIfMissing(role Role) string {
	if role == Source {
		return "Select it with --from-set"
	}
	return "Install it first, with the output of `kubectl usher values` (docs/migrate-between-clusters.md), or select it with --to-set"
}
