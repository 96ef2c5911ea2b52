// Package restore is `kubectl usher restore` and `rescue`.
//
// `etcd-usher restore` makes the checks, writes one request into the set record, and verifies the result. The agents
// carry the request out. So this package only finds a pod to run that command in, and acts on the fields of its answer.
// The files old_*.go have the old restore method, for agents that lack the command (docs/older-builds.md).
package restore

import (
	"context"
	"slices"

	"etcd-usher/plugin/internal/agent"
	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/command"
	"etcd-usher/plugin/internal/site"
)

const restoreHelp = `usage: kubectl usher restore --from SNAPSHOT [-n NAMESPACE] [FLAGS]
       kubectl usher restore --join[=CLUSTER_ID] | --wait | --cancel [-n NAMESPACE] [FLAGS]

Replaces the cluster with a new one that is restored from a snapshot. Writes made after the snapshot
are lost. All checks run before any member stops. After an interruption, the same command resumes
the restore or verifies it.

SNAPSHOT is a local file, s3://BUCKET/PREFIX (the newest snapshot there), or file:/PATH in the pods.
With continuous backup, a location is restored up to its newest change.

examples:
  kubectl usher restore --from etcd.db -n prod --dry-run
  kubectl usher restore --from s3://backups/etcd -n prod
  kubectl usher restore --from s3://backups/etcd --to-revision 4710 --decryption-key backup.key
`

const rescueHelp = `usage: kubectl usher rescue [-n NAMESPACE] [FLAGS]

Recovers from permanent quorum loss: replaces the cluster with a new one that is restored from the
newest remaining volume. Writes that had not reached that volume are lost.

The agent's command ` + "`etcd-usher rescue`" + ` only names that volume. This command also stops all members
and restores from it. To only see which volume is the newest, add --dry-run.

examples:
  kubectl usher rescue -n prod --dry-run
  kubectl usher rescue -n prod --gone etcd-1,etcd-2
`

const defaultSetHelp = "the only one that runs etcd-usher, or etcd"

// restore is one run of either command.
type restore struct {
	*command.Env
	options
	selection site.Selection

	site  site.Site
	agent agent.Agent // the selected one, which gets the next call

	last         answer // of the last call, for --output=json
	lastShown    string // the text of the previous answer, which is not printed twice in a row
	afterRefusal string // what has been changed if the agent refuses
	hasLostYes   bool   // the response to a call with --yes was lost, so that call may have restored the cluster
}

func newRestore(env *command.Env, chosen options) *restore {
	return &restore{Env: env, options: chosen, selection: site.Selection{Env: env}, afterRefusal: cli.NothingChanged}
}

// Command describes `restore`.
func Command(env *command.Env) *command.Command {
	r := newRestore(env, options{})
	flags := command.Group{Title: "flags", Flags: slices.Concat(r.sourceFlags(), r.sharedFlags(env))}
	return &command.Command{
		Name:        "restore",
		Summary:     "replace the cluster with a snapshot",
		Help:        restoreHelp,
		Groups:      []command.Group{flags, r.selection.Flags(defaultSetHelp), env.OutputFlags()},
		OperandHint: r.operandHint,
		Run:         r.run,
	}
}

// RescueCommand describes `rescue`, which is a restore from the newest volume.
func RescueCommand(env *command.Env) *command.Command {
	r := newRestore(env, options{isRescue: true})
	flags := command.Group{Title: "flags", Flags: r.sharedFlags(env)}
	unlisted := command.Group{Flags: []command.Flag{{Name: "from", Value: command.Snapshot, Set: func(string) error {
		return cli.Exitf(cli.Usage, "rescue selects the newest volume automatically. "+
			"To restore a snapshot, use `kubectl usher restore --from`")
	}}}}
	return &command.Command{
		Name:        "rescue",
		Summary:     "replace the cluster with its newest remaining volume, after permanent quorum loss",
		Help:        rescueHelp,
		Groups:      []command.Group{flags, r.selection.Flags(defaultSetHelp), env.OutputFlags(), unlisted},
		OperandHint: r.operandHint,
		Run:         r.run,
	}
}

func (r *restore) run(ctx context.Context, _ []string) error {
	if err := r.prepare(ctx); err != nil {
		return err
	}
	if err := r.selectSet(ctx); err != nil {
		return err
	}
	if isFinished, err := r.connect(ctx); isFinished || err != nil {
		return err
	}
	switch {
	case r.agent.IsFirstRelease(ctx):
		return (&oldMethod{restore: r}).run(ctx)
	case r.action() == actionWait:
		r.DryRun = false // following changes nothing
		return r.follow(ctx, answer{step: stepWait})
	case r.action() == actionCancel:
		return r.cancel(ctx)
	}
	return r.request(ctx)
}

// prepare checks the command line, and reads nothing from the cluster.
func (r *restore) prepare(ctx context.Context) (err error) {
	if err := r.checkCombination(); err != nil {
		return err
	}
	if err := r.checkSource(); err != nil {
		return err
	}
	if err := r.backup.ReadKeys(ctx, r.Session); err != nil {
		return err
	}
	r.TreatTerminationAsInterrupt()
	r.AtExit(func(_ context.Context, outcome cli.Outcome) {
		if r.last.isComplete() {
			r.SetResult(r.last.result(outcome))
		}
	})
	r.site, err = r.selection.Site(ctx)
	return err
}
