// Package defrag is `kubectl usher defrag`. It runs `etcd-usher shrink`, which decides the order of the members.
package defrag

import (
	"context"
	"strings"

	"etcd-usher/plugin/internal/agent"
	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/command"
	"etcd-usher/plugin/internal/site"
)

const help = `usage: kubectl usher defrag [-n NAMESPACE] [FLAGS]

Defragments the members one at a time, the leader last, and only while all others are healthy.
Skips members whose database has little free space to reclaim.

examples:
  kubectl usher defrag -n prod --dry-run
  kubectl usher defrag -n prod --keep 10000 -y
`

type defrag struct {
	*command.Env
	selection site.Selection
	keep      string // a number of revisions; empty is no compaction
}

// Command describes the command.
func Command(env *command.Env) *command.Command {
	d := &defrag{Env: env, selection: site.Selection{Env: env}}
	flags := command.Group{Title: "flags", Flags: []command.Flag{
		{Name: "keep", Value: "N", Help: "first compact all but the last N revisions (default: no compaction)", Set: d.setKeep},
		env.YesFlag("do not ask for confirmation"),
		env.DryRunFlag("print the steps, and change nothing"),
	}}
	return &command.Command{
		Name:     "defrag",
		Mistaken: []string{"compact", "defragment", "shrink"},
		Summary:  "defragment the members one at a time",
		Help:     help,
		Groups:   []command.Group{flags, d.selection.Flags(site.OnlySet), env.OutputFlags()},
		Run:      d.run,
	}
}

func (d *defrag) setKeep(value string) error {
	if value == "" || strings.Trim(value, "0123456789") != "" {
		return cli.Usagef("--keep takes a number of revisions.")
	}
	d.keep = value
	return nil
}

func (d *defrag) run(ctx context.Context, _ []string) error {
	entered, err := agent.EnterSelected(ctx, &d.selection)
	if err != nil {
		return err
	}
	request := agent.Request{Command: "shrink"}
	if d.keep != "" {
		request.Args = append(request.Args, "--keep="+d.keep)
	}
	if d.DryRun {
		request.Args = append(request.Args, "--dry-run")
	} else if err := d.confirm(ctx, entered); err != nil {
		return err
	}
	d.Progressf("defragmenting %s from %s", entered.Site.Set, entered.Pod)
	reply := entered.Call(ctx, request)
	if !reply.OK {
		return entered.Failure(reply, "Run the same command again to continue with the remaining members.")
	}
	d.SetResult(reply.Result)
	return nil
}

func (d *defrag) confirm(ctx context.Context, entered agent.Agent) error {
	d.Sayf("Each member of %s in %s serves no requests while it is defragmented.", entered.Site.Set, entered.Site.Place())
	if d.keep != "" {
		d.Sayf("All revisions but the last %s are compacted first. This cannot be undone.", d.keep)
	}
	if err := d.Confirm(ctx, "Defragment "+entered.Site.Set+"?"); err != nil {
		return err
	}
	d.SetStatef("The defragmentation may still be running in %s. To finish it: %s", entered.Pod, d.SameCommand())
	return nil
}
