package restore

// This file runs `etcd-usher restore` until the right pod has answered.

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"etcd-usher/plugin/internal/agent"
	"etcd-usher/plugin/internal/cli"
)

const (
	// progressLimit is for a call without flags, which only reports the progress. The checks take as long as the snapshot
	// needs, so they have no limit.
	progressLimit = 30 * time.Second
	askAttempts   = 4
)

// call runs the command once in the selected agent, and prints nothing. An incomplete answer is no error. An error
// means that repeating the call cannot help.
func (r *restore) call(ctx context.Context, input io.Reader, flags ...string) (answer, error) {
	request := agent.Request{Command: "restore", Args: slices.Concat(r.gone.flags(), flags), Input: input}
	if len(flags) == 0 {
		request.Limit = progressLimit
	}
	reply := r.agent.CallRaw(ctx, request)
	r.last = parseAnswer(reply)
	if len(flags) == 0 || r.last.isComplete() || !reply.IsUsageError() {
		return r.last, ctx.Err()
	}
	if err := r.agent.RefuseNewerFlags(ctx, flags); err != nil {
		return answer{}, err
	}
	state := r.State()
	if slices.Contains(flags, yesFlag) && !r.hasLostYes {
		state = "No restore was requested. Correct the command, and run it again."
	}
	return answer{}, cli.Exitf(cli.Usage, "etcd-usher in %s rejected the command: %s\n%s", r.agent.Pod, reply.Text, state)
}

// callWithSource is call with what the user has asked for, after these flags.
func (r *restore) callWithSource(ctx context.Context, flags ...string) (answer, error) {
	r.Progressf("waiting for the checks of etcd-usher in %s", r.agent.Pod)
	flags = slices.Concat(flags, r.consentFlags())
	if r.source == "" {
		return r.call(ctx, nil, append(flags, r.modeFlag())...)
	}
	input, err := r.backup.Open(ctx, r.agent, r.source)
	if err != nil {
		return answer{}, err
	}
	defer input.Close()
	return r.call(ctx, input.Reader, slices.Concat(flags, input.Flags, []string{input.Source})...)
}

// show prints the text of an answer, unless it repeats the previous one.
func (r *restore) show(got answer) {
	// The text about an old agent may be wrong, and follow prints that of a complete restore.
	if got.reason == reasonOldAgent || got.reason == reasonComplete {
		return
	}
	if got.text != "" && got.text != r.lastShown {
		r.Say(got.text)
	}
	r.lastShown = got.text
}

// ask returns a complete answer of the pod that is to bootstrap. That pod stays selected, so a confirmed snapshot is
// uploaded only to it. `plan` is what the user has confirmed, if anything.
func (r *restore) ask(ctx context.Context, plan string, flags ...string) (answer, error) {
	var asked []string
	for failures := 0; ; {
		got, err := r.callWithSource(ctx, withPlan(flags, plan)...)
		if err != nil {
			return answer{}, err
		}
		r.show(got)
		if !got.isComplete() {
			failures, asked = failures+1, nil
			r.hasLostYes = r.hasLostYes || slices.Contains(flags, yesFlag)
			if err := r.reconnect(ctx, failures); err != nil {
				return answer{}, err
			}
			continue
		}
		asked = append(asked, r.agent.Pod)
		var asksAgain bool
		if plan, asksAgain = nextPlan(plan, got); asksAgain {
			continue
		}
		if got.step != stepElsewhere {
			return got, nil
		}
		if err := r.enterNamed(ctx, got.pod, asked); err != nil {
			return answer{}, err
		}
		if r.agent.IsFirstRelease(ctx) {
			r.last = oldAgentAnswer(r.agent.Pod)
			return r.last, nil
		}
		r.announcePod()
	}
}

func withPlan(flags []string, plan string) []string {
	if plan == "" {
		return flags
	}
	return append(slices.Clone(flags), "--expect-plan="+plan)
}

// reconnect prepares another attempt after a lost answer. Repeating a request is harmless, except with --again.
func (r *restore) reconnect(ctx context.Context, failures int) error {
	if r.isAgain || failures >= askAttempts {
		return r.noResponse()
	}
	if r.enter(ctx, r.agent.Pod) {
		return nil
	}
	return r.awaitPod(ctx)
}

func (r *restore) noResponse() error {
	return cli.Failf("no response from etcd-usher in %s. %s", r.agent.Pod, r.State())
}

// enterNamed selects the pod that the selected agent has named.
func (r *restore) enterNamed(ctx context.Context, next string, asked []string) error {
	if next == "" {
		return r.agent.MissingField("pod")
	}
	if err := checkReferral(r.agent.Pod, next, asked, r.gone); err != nil {
		return err
	}
	r.Progressf("connecting to %s", next)
	if !r.enter(ctx, next) {
		return cli.Refusef("cannot run a command in %s. %s %s", next, cli.NothingChanged, r.gone.adviceFor(next))
	}
	return nil
}

func (r *restore) announcePod() {
	r.Sayf("continuing in %s", r.agent.Pod)
	if strings.HasPrefix(r.source, "file:/") {
		r.Sayf("%s has to be able to read %s. If it cannot, copy the file to this machine, and restore it from here.", r.agent.Pod, r.source)
	}
}

// checkStep returns an error unless the answer lets the command go on. The agent's text has been printed.
func (r *restore) checkStep(got answer) error {
	switch exitCodeOf(got.step) {
	case cli.Success:
		return nil
	case cli.Failed:
		return &cli.Error{Code: cli.Failed}
	}
	if hint := localFileHint(r.source); hint != "" {
		r.Say(hint)
	}
	return r.refusal(got)
}

func (r *restore) refusal(got answer) error {
	message := fmt.Sprintf("the %s was refused (%s). %s", r.Command, got.reason, r.afterRefusal)
	if got.next != "" {
		message += "\nNext: " + got.next
	}
	return cli.Refusef("%s", message)
}
