package migrate

import (
	"context"

	"etcd-usher/plugin/internal/agent"
	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/site"
)

// finish follows the step "done": the losing site has no members and no pods.
func (m *migration) finish(ctx context.Context) error {
	if m.DryRun {
		m.history.status = planned
		m.Say("This was a dry run: nothing was changed.")
		return nil
	}
	losing := m.siteOf(m.losing)
	if err := withdrawSignal(ctx, losing); err != nil && ctx.Err() == nil {
		m.Warnf("cannot delete the ConfigMap that lets the pods of %s start. If that StatefulSet is scaled up, they join again.", losing.Set)
	}
	m.Progress("comparing the data of all members")
	if err := m.compareMembers(ctx); err != nil {
		return err
	}
	m.Progress("removing the DNS names")
	m.removeNames(ctx)
	if err := ctx.Err(); err != nil {
		return err
	}
	m.Progress("")
	m.Sayf("The volumes of the %s still hold the data of its removed members. The cluster no longer uses them.", m.losing)
	if !m.options.isRollback {
		m.Sayf("If %s is a release of charts/etcd: remove `join` from its values file, confirm `replicaCount: %d`, and upgrade it.",
			m.sites.Target.Set, site.Replicas(m.facts[site.TargetRole].set))
	}
	m.history.status = complete
	return nil
}

func (m *migration) compareMembers(ctx context.Context) error {
	// After a rollback, the target has no member. If it was detached, it also has no address of the cluster.
	if m.options.isRollback {
		if source, ok := m.enterSource(ctx); ok && m.verify(ctx, source) {
			return nil
		}
	}
	// At the end of a rollback, the pod that was asked so far may be the last one to terminate.
	for !m.verify(ctx, m.agent) {
		if m.enter(ctx, m.agent.Pod) {
			return cli.Failf("the migration finished, but the members' data differs or could not be compared. For details, run: %s",
				m.sites.Target.Kubectl.Printed("exec", m.agent.Pod, "-c", m.agent.Container, "--", "etcd-usher", "verify"))
		}
		if err := m.awaitAgent(ctx); err != nil {
			return err
		}
	}
	return nil
}

func (m *migration) verify(ctx context.Context, from agent.Agent) bool {
	return from.Call(ctx, agent.Request{Command: "verify", OnText: agent.Indented(m.Session)}).OK
}
