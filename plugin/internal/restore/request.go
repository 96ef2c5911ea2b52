package restore

// This file requests, cancels and follows a restore.

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"etcd-usher/plugin/internal/agent"
	"etcd-usher/plugin/internal/cli"
)

const followAttempts = 20

func (r *restore) dryRunFlags() []string {
	if r.DryRun {
		return []string{dryRunFlag}
	}
	return nil
}

// request shows the plan, and submits it if the user agrees. With --yes, the checks run only once.
func (r *restore) request(ctx context.Context) error {
	if r.Yes && !r.DryRun {
		return r.submit(ctx, "")
	}
	got, err := r.ask(ctx, "", r.dryRunFlags()...)
	switch {
	case err != nil:
		return err
	case got.step != stepConfirm || got.reason == reasonOldAgent:
		return r.conclude(ctx, got)
	case r.DryRun:
		return nil
	case got.plan == "":
		return r.agent.MissingField("plan")
	}
	if err := r.confirm(ctx); err != nil {
		return err
	}
	return r.submit(ctx, got.plan)
}

func (r *restore) confirm(ctx context.Context) error {
	return r.Confirm(ctx, fmt.Sprintf("Restore %s in %s now?", r.site.Set, r.site.Place()))
}

// submit lets the agent write the request, if it still finds this plan.
func (r *restore) submit(ctx context.Context, plan string) error {
	if r.isAgain {
		r.SetStatef("The restore may have been requested already, and --again could repeat it. To find out: %s", r.waitCommand())
	} else {
		r.SetStatef("The restore may have been requested already. The same command requests it only once: %s", r.SameCommand())
	}
	got, err := r.ask(ctx, plan, yesFlag)
	if r.hasLostYes && isDeclined(got, err) {
		return cli.Failf("the response to the request was lost, and the repeated request was refused (%s). The first one may have "+
			"restored the cluster, so do not add --again yet. To find out: %s", r.last.reason, r.waitCommand())
	}
	if err != nil {
		return err
	}
	return r.conclude(ctx, got)
}

// conclude acts on an answer that needs no consent.
func (r *restore) conclude(ctx context.Context, got answer) error {
	if got.reason == reasonOldAgent {
		return r.useOldMethodIn(ctx, got.pod)
	}
	if err := r.checkStep(got); err != nil {
		return err
	}
	return r.follow(ctx, got)
}

// useOldMethodIn believes only the named pod's own answer. Agents up to commit cf6b3d6 also report an unresponsive
// sidecar as an old one.
func (r *restore) useOldMethodIn(ctx context.Context, pod string) error {
	reporter := r.agent.Pod
	r.SetStatef(cli.NothingChanged)
	r.Progressf("asking %s which commands it supports", pod)
	if r.enter(ctx, pod) && r.agent.IsFirstRelease(ctx) {
		return (&oldMethod{restore: r, wasReferred: true}).run(ctx)
	}
	return cli.Refusef("etcd-usher in %s gets no usable response from the agent of %s, so that member cannot be stopped for the %s. %s\n"+
		"  Check the container \"usher\" and port 2383 of that pod, and run the command again: %s",
		reporter, pod, r.Command, cli.NothingChanged, r.site.Kubectl.Printed("describe", "pod", pod))
}

func (r *restore) cancel(ctx context.Context) error {
	if !r.DryRun {
		r.SetStatef("The restore may have been cancelled. To make sure, run: %s", r.SameCommand())
	}
	got, err := r.ask(ctx, "", r.dryRunFlags()...)
	if err != nil {
		return err
	}
	return r.checkStep(got)
}

func (r *restore) waitCommand() string { return r.site.UsherSetCommand("restore", "--wait") }

// follow reports the progress until the restore has ended, or needs the user. The agent paces the calls.
func (r *restore) follow(ctx context.Context, got answer) (err error) {
	r.SetStatef("The restore continues without this command. To follow and verify it: %s", r.waitCommand())
	followed, logs := got.request, newReminder(30*time.Second, 2*time.Minute)
	for got.step == stepWait && !r.DryRun {
		if logs.isDue() && isName(got.pod) {
			agent.ShowLastLog(ctx, r.Session, r.site, got.pod)
		}
		r.Progress("waiting for the restore to complete")
		if got, err = r.askForProgress(ctx); err != nil {
			return err
		}
		if isReplaced(followed, got) {
			return cli.Failf("another restore request has replaced this one. To follow it: %s", r.waitCommand())
		}
		followed = cmp.Or(followed, got.request)
	}
	if err := r.checkStep(got); err != nil || got.reason != reasonComplete {
		return err
	}
	r.Progress("")
	r.Say(got.text)
	if !r.DryRun {
		r.Say("Done.")
	}
	return nil
}

// askForProgress returns a complete answer. An init container exits when its member starts, which kills the command.
// It is then repeated in another pod.
func (r *restore) askForProgress(ctx context.Context) (answer, error) {
	for attempt := 1; ; attempt++ {
		got, err := r.call(ctx, nil)
		if err != nil {
			return answer{}, err
		}
		r.show(got)
		if got.isComplete() {
			return got, nil
		}
		if attempt == followAttempts {
			return answer{}, r.noResponse()
		}
		if err := cli.Pause(ctx, pollEvery); err != nil {
			return answer{}, err
		}
		if err := r.awaitPod(ctx); err != nil {
			return answer{}, err
		}
	}
}
