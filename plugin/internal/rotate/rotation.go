// Package rotate is `kubectl usher rotate-ca` and `change-password`. `etcd-usher secrets` decides, and changes the
// Secrets. It runs in a copy of the chart's Job, so the plugin never reads a key or a password.
package rotate

import (
	"context"
	"errors"
	"fmt"

	batchv1 "k8s.io/api/batch/v1"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/command"
	"etcd-usher/plugin/internal/destructive"
	"etcd-usher/plugin/internal/kubectl"
	"etcd-usher/plugin/internal/site"
)

type rotation struct {
	*command.Env
	selection site.Selection
	target    site.Target
}

func newRotation(env *command.Env) *rotation {
	return &rotation{Env: env, selection: site.Selection{Env: env}}
}

func (r *rotation) flags() []command.Group {
	own := command.Group{Title: "flags", Flags: []command.Flag{r.YesFlag("do not ask for confirmation")}}
	return []command.Group{own, r.selection.Flags(site.OnlySet), r.OutputFlags()}
}

// find selects a StatefulSet whose Secrets the chart has generated.
func (r *rotation) find(ctx context.Context) (err error) {
	if r.target, err = r.selection.Find(ctx); err != nil {
		return err
	}
	_, err = r.readCronJob(ctx)
	if errors.Is(err, kubectl.ErrNotFound) {
		return cli.Refusef("%s has no Secrets that charts/etcd has generated. Replace the CA (docs/rotate-certificates.md) "+
			"or root's password (docs/security.md) by hand. %s", r.target.Set, r.State())
	}
	if err != nil {
		return r.unreadableCronJob()
	}
	return nil
}

func (r *rotation) readCronJob(ctx context.Context) (*batchv1.CronJob, error) {
	return kubectl.Get[batchv1.CronJob](ctx, r.target.Kubectl, "cronjob", r.target.Set+"-secrets")
}

func (r *rotation) unreadableCronJob() error {
	return cli.Failf("cannot read the CronJob %s-secrets. %s", r.target.Set, r.State())
}

func (r *rotation) confirmRestarts(ctx context.Context, effect string) error {
	set, err := r.target.StatefulSet(ctx)
	if err != nil {
		return cli.Failf("cannot read the StatefulSet %s. %s", r.target.Set, r.State())
	}
	if cause := site.DataLossIn(set); cause != "" && site.Replicas(set) == 1 {
		return cli.Refusef("the restart of the only member would delete all data, because %s. Scale %s up to three members first. %s",
			cause, r.target.Set, r.State())
	}
	r.Say(effect)
	r.Say("The pods restart one at a time. A cluster of fewer than three members is unavailable meanwhile.")
	if err := r.Confirm(ctx, fmt.Sprintf("Continue with %s in %s?", r.target.Set, r.target.Place())); err != nil {
		return err
	}
	r.SetStatef("To resume: %s", r.SameCommand())
	return nil
}

// rotateAndRestart returns only when a Job has confirmed that all pods run with the changed Secret. The annotation of
// the pod template has the Secret's version, so a repeated command continues the same rollout.
func (r *rotation) rotateAndRestart(ctx context.Context, step string) (jobResult, error) {
	if err := r.awaitRunningRollout(ctx); err != nil {
		return jobResult{}, err
	}
	flags := []string{"--rotate=" + step, "--statefulset=" + r.target.Set}
	done, err := r.runJob(ctx, flags...)
	if err != nil || done.arePodsCurrent {
		return done, err
	}
	if done.version == "" {
		return done, r.missingField(done, "version")
	}
	r.Progressf("restarting the pods of %s", r.target.Set)
	if destructive.RestartForSecret(r.target.Site, done.version).Run(ctx) != nil {
		return done, cli.Failf("cannot restart the pods. %s", r.State())
	}
	if r.target.Kubectl.AwaitRollout(ctx, r.target.Set, "1h") != nil {
		return done, cli.Failf("the rollout is not complete. With the update strategy OnDelete, delete the pods one at a time. %s", r.State())
	}
	done, err = r.runJob(ctx, append(flags, "--log-level=warn")...)
	if err == nil && !done.arePodsCurrent {
		return done, cli.Failf("not all pods have restarted. Remove any partition from the update strategy. %s", r.State())
	}
	return done, err
}

// awaitRunningRollout is for a repeated command. The Job refuses while a pod is down.
func (r *rotation) awaitRunningRollout(ctx context.Context) error {
	set, err := r.target.StatefulSet(ctx)
	if err != nil {
		return cli.Failf("cannot read the StatefulSet %s. %s", r.target.Set, r.State())
	}
	if set.Status.CurrentRevision != set.Status.UpdateRevision {
		r.Progressf("waiting for the rollout of %s", r.target.Set)
		// kubectl cannot follow the update strategy OnDelete. The Job decides whether the pods are ready.
		_ = r.target.Kubectl.Quiet().AwaitRollout(ctx, r.target.Set, "5m")
	}
	return ctx.Err()
}
