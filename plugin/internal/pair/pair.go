// Package pair selects the source and the target of a migration.
package pair

import (
	"k8s.io/apimachinery/pkg/types"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/site"
)

// ManualDeletion cites the steps that delete a source without `delete-source`.
const ManualDeletion = `docs/migrate-manually.md, "7. Delete the source"`

// Pair is the two StatefulSets of a migration. Each client has a context.
type Pair struct {
	Source, Target site.Site
}

// SharesContext is true for a migration within one kubectl context.
func (p Pair) SharesContext() bool { return p.Source.Kubectl.Context == p.Target.Kubectl.Context }

// RefuseSameSet returns an error if both sites have the same context, namespace and name.
func (p Pair) RefuseSameSet() error {
	if p.SharesContext() && p.Source.Kubectl.Namespace == p.Target.Kubectl.Namespace && p.Source.Set == p.Target.Set {
		return p.sameSet()
	}
	return nil
}

// RefuseSameObject is RefuseSameSet for the UIDs of the StatefulSets, because two contexts may name the same cluster.
func (p Pair) RefuseSameObject(source, target types.UID) error {
	if source != "" && source == target {
		return p.sameSet()
	}
	return nil
}

func (p Pair) sameSet() error {
	return cli.Exitf(cli.Usage, "the source and the target are the same StatefulSet %s: select the target with --to-set or --to", p.Source.Set)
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
