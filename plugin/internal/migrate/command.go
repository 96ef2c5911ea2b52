// Package migrate is `kubectl usher migrate`. It carries out the steps that `etcd-usher move` decides from the member
// list and the two StatefulSets (agent/migrate/rules/README.md). It keeps no state of its own, so it may be killed at
// any time, and the same command resumes.
//
// The files whose names end in rules.go are pure. The others observe and apply.
package migrate

import (
	"context"

	corev1 "k8s.io/api/core/v1"

	"etcd-usher/plugin/internal/agent"
	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/command"
	"etcd-usher/plugin/internal/helperpod"
	"etcd-usher/plugin/internal/pair"
	"etcd-usher/plugin/internal/site"
)

const help = `usage: kubectl usher migrate --from CONTEXT --to CONTEXT [-n NAMESPACE] [FLAGS]
       kubectl usher migrate --from-set NAME --to-set NAME [-n NAMESPACE] [FLAGS]

Migrates etcd to another Kubernetes cluster, or to another StatefulSet in the same one, while
clients keep writing. Runs the preflight checks, takes a snapshot, defragments, adds the target's
members, transfers the leadership, waits for your clients to switch, and removes the source's
members. After an interruption, the same command resumes. ` + "`move`" + ` is an alias.

The checks of quorum, versions and cluster identity cannot be ignored.

examples:
  kubectl usher migrate --from west --to east -n prod --dry-run
  kubectl usher migrate --from west --to east -n prod
  kubectl usher migrate --from-set db-etcd --to-set etcd -n prod
`

// migration is one run of the command.
type migration struct {
	*command.Env
	options   Options
	selection pair.Selection

	sites           pair.Pair
	losing, gaining site.Role // the sites that lose and gain members
	helper          *helperpod.Runner
	names           *nameKeeper // nil unless this run maintains the DNS names
	agent           agent.Agent // the target's agent that is asked; it has no Pod before the first is selected
	source          sourceCheck

	facts         facts        // the latest observation
	losingPods    []corev1.Pod // as of that observation
	gainingSize   int          // the members that the gaining site will have
	bothSitesRun  bool         // both StatefulSets may have members
	isPrepared    bool         // the checks, the snapshot and the defragmentation are complete, or are not needed
	accessChecked accessCheck  // the latest that this run has passed
	clientsMoved  bool
	refusals      int // how often in a row the agent has refused a step
	wait          waitState
	history       history
}

// Command describes the command.
func Command(env *command.Env) *command.Command {
	m := &migration{Env: env, selection: pair.Selection{Env: env}}
	return &command.Command{
		Name:    "migrate",
		Aliases: []string{"move"},
		Summary: "migrate etcd to another StatefulSet while clients keep writing (alias: move)",
		Help:    help,
		Groups:  []command.Group{{Title: "flags", Flags: m.options.Flags(env)}, m.selection.Flags(), env.OutputFlags()},
		Run:     m.run,
	}
}

func (m *migration) run(ctx context.Context, _ []string) error {
	m.StopWithReader()
	m.SetStatef("This run has changed nothing. To start or resume the migration: %s", m.SameCommand())
	m.AtExit(func(_ context.Context, outcome cli.Outcome) {
		m.SetResult(m.history.result(outcome, m.DryRun, m.SameCommand()))
	})
	m.Progress("reading both StatefulSets")
	if err := m.selectSites(ctx); err != nil {
		return err
	}
	if m.DryRun {
		m.Say("Migration plan (dry run; nothing is changed):")
	}
	if err := m.begin(ctx); err != nil {
		return err
	}
	m.keepNames(ctx)
	// With this order, the helper pod is deleted at the exit before the names are updated, which can take long.
	m.helper = helperpod.NewRunner(m.Session, m.sites.Target)
	for m.history.status == "" {
		if err := m.advance(ctx); err != nil {
			return err
		}
	}
	return nil
}

func (m *migration) selectSites(ctx context.Context) error {
	sites, err := m.selection.Contexts(ctx)
	if err != nil {
		return err
	}
	if err := m.options.Check(); err != nil {
		return err
	}
	if m.sites, err = m.selection.FindSets(ctx, sites); err != nil {
		return err
	}
	return m.sites.RefuseSameSet()
}

// begin sets the direction, and reads the first facts.
func (m *migration) begin(ctx context.Context) error {
	m.losing, m.gaining = site.SourceRole, site.TargetRole
	if m.options.isRollback {
		m.losing, m.gaining, m.isPrepared = site.TargetRole, site.SourceRole, true
	}
	pods, err := m.sites.Source.Pods(ctx)
	if err != nil {
		return m.cannotListPods(site.SourceRole)
	}
	if err := m.readFacts(ctx); err != nil {
		return err
	}
	return m.readSourceCluster(ctx, pods)
}

// advance observes both sites, asks the agent, and follows its answer: one step, or in a dry run all of them.
func (m *migration) advance(ctx context.Context) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	question, err := m.observe(ctx)
	if err != nil {
		return err
	}
	// Pods that run already may have lost their signal, and could not restart.
	if len(m.history.steps) == 0 && question.gaining.Replicas > 0 {
		if err := m.giveSignal(ctx); err != nil {
			return err
		}
	}
	steps, err := m.askForSteps(ctx, question.words())
	if err != nil {
		return err
	}
	for _, next := range steps {
		if err := m.follow(ctx, afterLastRemoval(next, m.history.steps)); err != nil || m.history.status != "" {
			return err
		}
	}
	if m.DryRun {
		m.history.status = partlyPlanned
		m.Sayf("The plan is incomplete: the agent in %s cannot plan beyond this step.", m.agent.Pod)
	}
	return nil
}

func (m *migration) siteOf(role site.Role) site.Site {
	if role == site.SourceRole {
		return m.sites.Source
	}
	return m.sites.Target
}
