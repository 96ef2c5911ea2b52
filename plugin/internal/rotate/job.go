package rotate

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"time"

	corev1 "k8s.io/api/core/v1"

	"etcd-usher/plugin/internal/agent"
	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/destructive"
	"etcd-usher/plugin/internal/kubectl"
)

const pollEvery = 500 * time.Millisecond

// runJob runs `etcd-usher secrets` with these flags, and shows its log. It returns no error only if the Job has succeeded.
func (r *rotation) runJob(ctx context.Context, flags ...string) (jobResult, error) {
	name := fmt.Sprintf("%s-rotate-%d", r.target.Set, rand.IntN(1e9))
	r.Progressf("waiting for the Job %s", name)
	if err := r.createJob(ctx, name, flags); err != nil {
		return jobResult{}, err
	}
	ended, err := r.awaitJob(ctx, name)
	if err != nil {
		return jobResult{}, err
	}
	log, err := r.target.Kubectl.Run(ctx, "logs", "job/"+name, "-c", jobContainer)
	if err != nil {
		return jobResult{}, cli.Failf("cannot read the log of the Job %s. %s", name, r.State())
	}
	done, text := parseLog(name, cli.Plain(string(log)))
	done.startedAt = ended.StartedAt.Time
	_, _ = io.WriteString(r.Err(), text)
	_ = destructive.DeleteJob(r.target.Kubectl, name).Run(ctx) // otherwise Kubernetes deletes it after keptSeconds
	switch cli.Code(ended.ExitCode) {
	case cli.Success:
		return done, ctx.Err()
	case cli.Usage:
		return done, cli.Refusef("the agent's image may be too old for this command. Upgrade the chart and the agent (docs/upgrades.md).")
	case cli.Refused:
		return done, cli.Refusef("%s was refused.", r.Command)
	}
	return done, cli.Failf("the Job %s has failed. %s", name, r.State())
}

// createJob reads the CronJob again, because the release may have been upgraded during a long rollout.
func (r *rotation) createJob(ctx context.Context, name string, flags []string) error {
	cronJob, err := r.readCronJob(ctx)
	if err != nil {
		return r.unreadableCronJob()
	}
	job, err := jobOf(cronJob, name, flags)
	if err != nil {
		return cli.Failf("cannot create the Job %s: %v. %s", name, err, r.State())
	}
	manifest, err := json.Marshal(job)
	if err != nil {
		return fmt.Errorf("cannot encode the Job %s: %w", name, err)
	}
	if _, err := r.target.Kubectl.RunWithInput(ctx, manifest, "create", "-f", "-"); err != nil {
		return cli.Failf("cannot create the Job %s. %s", name, r.State())
	}
	return nil
}

// awaitJob keeps waiting after a failed read, whose cause kubectl prints.
func (r *rotation) awaitJob(ctx context.Context, name string) (ended corev1.ContainerStateTerminated, err error) {
	for since := time.Now(); time.Since(since) < jobLimit; {
		if err := cli.Pause(ctx, pollEvery); err != nil {
			return ended, err
		}
		pods, err := kubectl.List[corev1.Pod](ctx, r.target.Kubectl, "pods", "-l", "job-name="+name)
		if found, hasExited := terminationOf(pods); err == nil && hasExited {
			return found, nil
		}
	}
	return ended, cli.Exitf(cli.TimedOut, "the Job %s has not finished. See %s. %s",
		name, r.target.Kubectl.Printed("describe", "job", name), r.State())
}

func (r *rotation) missingField(done jobResult, field string) error {
	return agent.Agent{Session: r.Session, Site: r.target.Site, Pod: "the Job " + done.job}.MissingField(field)
}
