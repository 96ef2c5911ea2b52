package approve

import (
	"context"
	"time"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/permit"
)

const (
	useLimit = time.Minute
	// Kubernetes restarts an init container after a back-off of up to 5 minutes.
	useAfterRestartLimit = 6 * time.Minute
)

// grant asks the pod again first. An outage withdraws a question, because the other members may then need the data.
func (a *approval) grant(ctx context.Context, shown permit.Question) error {
	current := a.awaitQuestion(ctx)
	if !isSameRequest(shown, current) {
		return cli.Refusef("the permit request of %s has changed in the meantime. %s", a.pod, a.State())
	}
	a.SetStatef("The permit %s may be in the ConfigMap %s, where it stays until the pod uses it. To check, run: %s",
		current.Permit, current.ConfigMap, a.SameCommand())
	record := permit.Record{Kubectl: a.where.Kubectl, ConfigMap: current.ConfigMap}
	if record.Add(ctx, current.Permit) != nil {
		return cli.Failf("cannot write the permit. %s", a.State())
	}
	limit := useLimit
	if current.InitHasExited {
		limit = useAfterRestartLimit
		a.Sayf("The pod reads the permit when Kubernetes restarts its init container, within 5 minutes. To restart it now: %s",
			a.where.Kubectl.Printed("delete", "pod", a.pod))
	}
	if err := a.awaitUse(ctx, record, current.Permit, limit); err != nil {
		return err
	}
	a.SetResult(result{OK: true, Pod: a.pod, Permit: current.Permit})
	a.Sayf("%s has used the permit. To see it join: %s", a.pod, a.where.UsherSetCommand("status", "--watch"))
	return nil
}

// awaitUse withdraws a permit that the pod has not used within the limit.
func (a *approval) awaitUse(ctx context.Context, record permit.Record, given string, limit time.Duration) error {
	a.Progressf("waiting for %s to use the permit", a.pod)
	isGone := false
	for since := time.Now(); time.Since(since) < limit; {
		question := permit.ReadQuestion(ctx, a.Session, a.where, a.pod)
		remains, err := record.Has(ctx, given)
		isGone = err == nil && !remains
		switch useOf(given, question, isGone) {
		case used:
			return nil
		case needsAnother:
			a.Say(describe(a.pod, question))
			return cli.Refusef("%s needs another permit. To review it, run: %s", a.pod, a.where.UsherCommand("approve", a.pod))
		}
		if err := cli.Pause(ctx, pollEvery); err != nil {
			return err
		}
	}
	if isGone {
		return cli.Exitf(cli.TimedOut, "the permit is no longer in the set record, but %s has not confirmed that it used it. "+
			"Check the cluster: %s", a.pod, a.where.UsherSetCommand("status"))
	}
	// A permit that remains proves nothing: the pod may have taken the step, and then failed to write the set record.
	if record.Withdraw(ctx, given) != nil {
		return cli.Failf("%s has not confirmed that it used the permit, and it could not be withdrawn. %s", a.pod, a.State())
	}
	return cli.Exitf(cli.TimedOut, "%s has not confirmed within %.0f s that it used the permit, so it was withdrawn. "+
		"Its log shows whether it took the step: %s",
		a.pod, limit.Seconds(), a.where.Kubectl.Printed("logs", a.pod, "--all-containers", "--tail=30"))
}
