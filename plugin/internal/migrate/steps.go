package migrate

import (
	"context"
	"errors"
	"time"

	"etcd-usher/plugin/internal/agent"
	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/destructive"
	"etcd-usher/plugin/internal/kubectl"
	"etcd-usher/plugin/internal/site"
)

const (
	pollEvery = time.Second
	// memberChangeLimit is the time for a leadership transfer or the removal of a member.
	memberChangeLimit = 90 * time.Second
)

// follow announces and carries out one step. A step that ends the run sets the status of the history.
func (m *migration) follow(ctx context.Context, next step) error {
	if m.history.record(next) {
		m.SayStep(time.Now().Format(time.TimeOnly) + "  " + next.heading(m.DryRun))
	}
	m.SetStatef("%s", next.state(m.DryRun, m.agent.Pod, m.SameCommand()))
	if next.action != stepWait {
		m.Progress(next.text)
	}
	switch next.action {
	case stepWait:
		if m.DryRun {
			return nil
		}
		return m.linger(ctx, next)
	case stepDone:
		return m.finish(ctx)
	case stepRefuse:
		m.history.refusal = next.text
		return &cli.Error{Code: cli.Refused} // the heading has the cause
	}
	return m.judgeAttempt(ctx, m.attempt(ctx, next))
}

// incomplete is a step whose command has failed, or whose outcome is unknown. The agent is then asked again.
type incomplete struct{ cause error }

func (e incomplete) Error() string { return e.cause.Error() }

// attempt returns incomplete, or an error that ends the migration.
func (m *migration) attempt(ctx context.Context, next step) error {
	if err := m.refuseUnrelatedSource(ctx); err != nil {
		return err
	}
	if err := m.checkAccessBefore(ctx, next.action); err != nil {
		return err
	}
	switch next.action {
	case stepPrepare:
		return m.prepare(ctx)
	case stepScaleGaining:
		return m.scaleUp(ctx, next.number)
	case stepScaleLosing:
		return m.scale(ctx, m.losing, next.number)
	case stepTransferLeader:
		m.Say("  etcd-usher transfer-leader " + next.memberOr("NEW-MEMBER"))
		return m.changeMember(ctx, next)
	case stepRemoveMember:
		if pod := podThatMustLeave(next.quorum, m.losingPods, m.gainingSize); pod != "" && !m.DryRun {
			return m.askToLeave(ctx, pod)
		}
		m.Say("  etcd-usher remove-member " + next.memberOr("OLD-MEMBER"))
		if err := m.awaitPodDeletion(ctx, next.quorum); err != nil {
			return err
		}
		return m.changeMember(ctx, next)
	case stepSwitchClients:
		return m.askForClients(ctx)
	}
	return cli.Refusef("etcd-usher in the pod %s requested the step \"%s\", which this plugin does not support. "+
		"Install the plugin version that matches the agent", m.agent.Pod, next.action)
}

func (m *migration) judgeAttempt(ctx context.Context, err error) error {
	unfinished, isIncomplete := errors.AsType[incomplete](err)
	if !isIncomplete || ctx.Err() != nil {
		m.refusals = 0
		return err
	}
	var isFinal bool
	if m.refusals, isFinal = afterAttempt(m.refusals, kubectl.ExitCode(unfinished.cause)); isFinal {
		return cli.Refusef("the agent refused this step; see its message above. %s", m.State())
	}
	m.Say("  the step is not complete yet; retrying")
	return cli.Pause(ctx, pollEvery)
}

func (m *migration) scaleUp(ctx context.Context, replicas int) error {
	if m.gaining == site.TargetRole {
		m.helper.Delete(ctx) // it has the DNS name of the first member
	}
	m.bothSitesRun = true
	if err := m.scale(ctx, m.gaining, replicas); err != nil {
		return err
	}
	return m.giveSignal(ctx)
}

func (m *migration) scale(ctx context.Context, role site.Role, replicas int) error {
	call := destructive.Scale(m.siteOf(role), replicas)
	m.Sayf("  %s", call)
	if m.DryRun {
		return nil
	}
	switch err := call.Run(ctx); {
	case kubectl.IsForbidden(err):
		return cli.Refusef("Kubernetes forbids you to scale %s; see kubectl's error above. %s", m.siteOf(role).Set, m.State())
	case err != nil:
		return incomplete{err}
	}
	return nil
}

// changeMember runs the agent's command that has the name of the step. Its success proves nothing, and need not: the
// next step is chosen from the member list.
func (m *migration) changeMember(ctx context.Context, next step) error {
	if m.DryRun {
		return nil
	}
	return m.runMemberCommand(ctx, m.agent, string(next.action), next.member)
}

// askToLeave lets the agent of this pod of the losing site remove its own member. The pod is scaled down in a later step.
func (m *migration) askToLeave(ctx context.Context, pod string) error {
	where := m.siteOf(m.losing)
	m.Say("  " + where.Kubectl.Printed("exec", pod, "-c", site.SidecarContainer, "--", "etcd-usher", "leave"))
	leaving, ok := agent.Enter(ctx, m.Session, where, []string{pod}, agent.Responds)
	if !ok {
		return cli.Failf("no response from etcd-usher in the pod %s, whose member has to leave before the pod stops. %s", pod, m.State())
	}
	return m.runMemberCommand(ctx, leaving, "leave")
}

func (m *migration) runMemberCommand(ctx context.Context, runner agent.Agent, args ...string) error {
	ctx, cancel := context.WithTimeout(ctx, memberChangeLimit)
	defer cancel()
	show := func(line string) {
		if !agent.IsRetireAdvice(line) {
			m.SayStep("    " + line)
		}
	}
	stdout, stderr := &cli.LineWriter{OnLine: show}, &cli.LineWriter{OnLine: show}
	err := runner.Exec(ctx, kubectl.Process{Stdout: stdout, Stderr: stderr}, args...)
	stdout.Flush()
	stderr.Flush()
	if err != nil {
		return incomplete{err}
	}
	return nil
}

// awaitPodDeletion returns when the pod that was scaled down is terminating or gone. A failed read counts as neither.
// That pod must not restart after its member is removed, because the start scripts of some charts would add it again.
func (m *migration) awaitPodDeletion(ctx context.Context, health quorum) error {
	if m.DryRun {
		return nil
	}
	where, name := m.siteOf(m.losing), ""
	for {
		if set, err := where.StatefulSet(ctx); errors.Is(err, kubectl.ErrNotFound) {
			return incomplete{err} // the next observation reports it
		} else if err == nil {
			name = podName(set, site.Replicas(set))
			pod, err := where.Pod(ctx, name)
			if errors.Is(err, kubectl.ErrNotFound) || (err == nil && site.IsTerminating(pod)) {
				return nil
			}
		}
		text := cli.Sentences("the StatefulSet has not deleted the pod", name, "yet")
		if err := m.linger(ctx, step{reason: "pod-deletion", text: text, quorum: health}); err != nil {
			return err
		}
	}
}

func (m *migration) askForClients(ctx context.Context) error {
	m.Sayf("  Point your clients at the %s. Source and target serve the same data, so clients can switch in any order.", m.gaining)
	// The hint is optional, so a failed read only omits it.
	if pods, _ := m.readyPodNames(ctx, m.losing); len(pods) > 0 && m.facts[m.losing].counts().HasAgent {
		status := m.siteOf(m.losing).Kubectl.Printed("exec", pods[0], "-c", site.SidecarContainer, "--", "etcd-usher", "status", "--output=table")
		m.Sayf("  To see which clients still use the %s (column CLIENTS): %s", m.losing, status)
	}
	m.clientsMoved = m.options.clients == "moved" || m.DryRun || (m.Terminal() != nil && m.AskYesNo(ctx, "  Have all clients switched?"))
	if m.clientsMoved || ctx.Err() != nil {
		return ctx.Err()
	}
	m.Progress("")
	m.history.status = paused
	m.Sayf("The migration is paused. When all clients have switched, run: %s", withClientsMoved(m.SameCommand()))
	return nil
}
