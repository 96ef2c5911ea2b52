// Package approve is `kubectl usher approve`. It shows the question of a pod, and adds the permit that the pod names
// to the set record.
package approve

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/command"
	"etcd-usher/plugin/internal/permit"
	"etcd-usher/plugin/internal/site"
)

const help = `usage: kubectl usher approve POD [-n NAMESPACE] [FLAGS]

Grants a permit: a one-time approval for a step that the agent does not take on its own.
Shows what the pod asks for, writes the permit to the set record (the state ConfigMap), and waits
until the pod has used it. A permit that the pod does not use in time is withdrawn.

examples:
  kubectl usher approve etcd-1 -n prod --dry-run
  kubectl usher approve etcd-1 -n prod
`

const (
	pollEvery = time.Second
	// After a restart or a missed response, the agent checks for 10 s before it asks again.
	questionLimit = 25 * time.Second
)

type result struct {
	OK       bool            `json:"ok"`
	DryRun   bool            `json:"dry_run"`
	Pod      string          `json:"pod"`
	Question json.RawMessage `json:"question,omitzero"` // only in a dry run
	Permit   string          `json:"permit,omitzero"`
}

type approval struct {
	*command.Env
	selection site.Selection
	where     site.Site
	pod       string
}

// Command describes the command.
func Command(env *command.Env) *command.Command {
	a := &approval{Env: env, selection: site.Selection{Env: env}}
	flags := command.Group{Title: "flags", Flags: []command.Flag{
		env.YesFlag("do not ask for confirmation"),
		env.DryRunFlag("only show what the pod asks for"),
	}}
	return &command.Command{
		Name:     "approve",
		Mistaken: []string{"permit"},
		Summary:  "show why a pod waits for a permit (a one-time approval), and grant it",
		Help:     help,
		Groups:   []command.Group{flags, a.selection.Flags(""), env.OutputFlags()},
		Operand:  command.OneOperand(command.Pod),
		Run:      a.run,
	}
}

func (a *approval) run(ctx context.Context, operands []string) error {
	target, pod, err := a.selection.FindByPod(ctx, operands)
	if err != nil {
		return err
	}
	a.where, a.pod = target.Site, pod
	if !slices.Contains(target.AgentPods, pod) {
		return cli.Refusef("there is no pod %s with the agent in %s, or it is terminating. %s", pod, target.Place(), a.State())
	}
	question, err := a.review(ctx)
	if err != nil {
		return err
	}
	if a.DryRun {
		a.SetResult(result{OK: true, DryRun: true, Pod: pod, Question: question.Object})
		a.Say("This was a dry run: nothing was changed.")
		return nil
	}
	if err := a.Confirm(ctx, fmt.Sprintf("Grant this permit to %s in %s?", pod, target.Place())); err != nil {
		return err
	}
	return a.grant(ctx, question)
}

// review shows the pod's question, and returns it if the plugin can answer it.
func (a *approval) review(ctx context.Context) (permit.Question, error) {
	question := a.awaitQuestion(ctx)
	switch question.State {
	case permit.Unknown:
		return question, cli.Failf("cannot read the permit request of %s. Check the pod: %s",
			a.pod, a.where.Kubectl.Printed("describe", "pod", a.pod))
	case permit.AsksNothing:
		return question, cli.Refusef("%s is not waiting for a permit. If it is not ready, see its log: %s",
			a.pod, a.where.Kubectl.Printed("logs", a.pod, "--all-containers", "--tail=3"))
	}
	a.Say(describe(a.pod, question))
	if question.ConfigMap == "" {
		return question, cli.Refusef("the set record of %s is not a ConfigMap, so the permit has to be written to the file usher-permit. %s",
			a.pod, a.State())
	}
	if !question.IsValid() {
		return question, cli.Failf("%s reported an invalid permit or ConfigMap name. %s", a.pod, a.State())
	}
	return question, nil
}

// awaitQuestion gives a pod that is not ready some time to ask.
func (a *approval) awaitQuestion(ctx context.Context) permit.Question {
	a.Progressf("reading the permit request of %s", a.pod)
	for since := time.Now(); ; {
		question := permit.ReadQuestion(ctx, a.Session, a.where, a.pod)
		if question.State == permit.Asks || time.Since(since) >= questionLimit {
			return question
		}
		if pod, err := a.where.Pod(ctx, a.pod); err == nil && site.IsReady(pod) {
			return question
		}
		if cli.Pause(ctx, pollEvery) != nil {
			return permit.Question{}
		}
	}
}
