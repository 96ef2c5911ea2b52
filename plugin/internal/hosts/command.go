// Package hosts is `kubectl usher hosts`. It prints host entries for clusters whose DNS package names cannot extend.
package hosts

import (
	"cmp"
	"context"
	"errors"
	"io"
	"strconv"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/command"
	"etcd-usher/plugin/internal/kubectl"
	"etcd-usher/plugin/internal/migrate"
	"etcd-usher/plugin/internal/names"
	"etcd-usher/plugin/internal/pair"
	"etcd-usher/plugin/internal/site"
)

const help = `usage: kubectl usher hosts --from CONTEXT --to CONTEXT [-n NAMESPACE] [FLAGS]

Prints the names and addresses that the source and the target of a migration need to reach each
other, as hostAliases and as CoreDNS entries. Changes nothing.

examples:
  kubectl usher hosts --from west --to east -n prod
`

// maxMembers limits the output. No etcd cluster comes near it.
const maxMembers = 1000

// result has null for a site that is not installed.
type result struct {
	OK     bool    `json:"ok"`
	Source []alias `json:"source"`
	Target []alias `json:"target"`
}

type hosts struct {
	*command.Env
	selection pair.Selection
	options   migrate.Options
}

// Command describes the command. It accepts all flags of `migrate`, so that a user has to change only one word.
func Command(env *command.Env) *command.Command {
	h := &hosts{Env: env, selection: pair.Selection{Env: env}}
	flags := command.Group{Title: "flags", Flags: []command.Flag{{
		Name: "members", Value: "N", Help: "how many pods to list for a StatefulSet with 0 replicas (default: 3)",
		Set: command.StoreText(&h.options.Members),
	}}}
	return &command.Command{
		Name:    "hosts",
		Summary: "print hostAliases and CoreDNS entries for a migration",
		Help:    help,
		Groups:  []command.Group{flags, h.selection.Flags(), env.OutputFlags(), {Flags: h.options.Flags(env)}},
		Run:     h.run,
	}
}

func (h *hosts) run(ctx context.Context, _ []string) error {
	h.Progress("reading the addresses of the source and the target")
	sites, err := h.selection.Contexts(ctx)
	if err != nil {
		return err
	}
	members, err := h.members()
	if err != nil {
		return err
	}
	if sites, err = h.selection.FindSets(ctx, sites); err != nil {
		return err
	}
	if err := sites.RefuseSameSet(); err != nil {
		return err
	}
	source, err := h.show(ctx, sites.Source, site.SourceRole, site.TargetRole, members)
	if err != nil {
		return err
	}
	target, err := h.show(ctx, sites.Target, site.TargetRole, site.SourceRole, members)
	if err != nil {
		return err
	}
	h.SetResult(result{OK: true, Source: source, Target: target})
	return nil
}

func (h *hosts) members() (int, error) {
	if err := h.options.Check(); err != nil {
		return 0, err
	}
	members, err := strconv.Atoi(cmp.Or(h.options.Members, "3"))
	if err != nil || members > maxMembers {
		return 0, cli.Exitf(cli.Usage, "--members takes a number of at most %d", maxMembers)
	}
	return members, nil
}

// show prints the entries of one site, unless the output is JSON, and returns them. They are nil if it is not installed.
func (h *hosts) show(ctx context.Context, where site.Site, role, other site.Role, members int) ([]alias, error) {
	set, err := where.StatefulSet(ctx)
	if errors.Is(err, kubectl.ErrNotFound) {
		h.Sayf("# The %s StatefulSet %s does not exist yet. Run this again after you install it.", role, where.Set)
		return nil, nil
	}
	if err != nil {
		return nil, cli.Failf("cannot read the %s StatefulSet %s; see kubectl's error above", role, where.Set)
	}
	addresses, err := names.Addresses(ctx, where, set.Spec.ServiceName)
	if err != nil {
		return nil, err
	}
	aliases := aliasesOf(set, members, addresses)
	if !h.JSON {
		_, err = io.WriteString(h.Out(), cli.Plain(entries(aliases, names.LeastStable(addresses), role, other)))
	}
	return aliases, err
}
