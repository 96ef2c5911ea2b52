package commandtest

import (
	"context"
	"os"
	"os/signal"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/command"
)

// Patience is the simulated time after which the user interrupts a command. It exceeds the usual deadline of a wait.
const Patience = 11 * time.Minute

// Outcome is what a command has done. Its methods report to the test.
type Outcome struct {
	Code     cli.Code
	Out, Err string
	Calls    []Call
	Elapsed  time.Duration // in simulated time

	t *testing.T
}

// Run runs the command with the words of this line, which follow its name. Standard input is not a terminal.
func (c *Cluster) Run(t *testing.T, describe func(*command.Env) *command.Command, line string) Outcome {
	t.Helper()
	startSignalDelivery()
	var out, errorText strings.Builder
	outcome := Outcome{t: t}
	c.calls = nil
	synctest.Test(t, func(t *testing.T) {
		env := command.NewEnv(cli.Streams{In: strings.NewReader(c.Input), Out: &out, Err: &errorText})
		env.Kubectl.Fake = c.kubectl
		tested := describe(env)
		c.makeInterruptible(env, tested)
		program := command.Program{Env: env, Sections: []command.Section{{Commands: []*command.Command{tested}}}}
		since := time.Now()
		outcome.Code = program.Run(append([]string{tested.Name}, strings.Fields(line)...))
		outcome.Elapsed = time.Since(since)
	})
	if len(c.unexpected) > 0 {
		t.Errorf("no rule answers: kubectl %s", c.unexpected[0])
	}
	outcome.Out, outcome.Err, outcome.Calls = out.String(), errorText.String(), c.calls
	return outcome
}

// startSignalDelivery starts the goroutines of os/signal, which never end, outside of the simulated time.
func startSignalDelivery() {
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, os.Interrupt)
	signal.Stop(signals)
}

// makeInterruptible imitates what cli.Session.Run does after a signal, which cannot reach simulated time.
func (c *Cluster) makeInterruptible(env *command.Env, tested *command.Command) {
	run := tested.Run
	tested.Run = func(ctx context.Context, operands []string) error {
		ctx, c.interrupt = context.WithTimeout(ctx, Patience)
		defer c.interrupt()
		err := run(ctx, operands)
		if err != nil && ctx.Err() != nil {
			return cli.Exitf(cli.Interrupted, "interrupted. %s", env.State())
		}
		return err
	}
}

// Expect checks the exit code, and that the output or the errors have each of the texts.
func (o Outcome) Expect(code cli.Code, texts ...string) {
	o.t.Helper()
	if o.Code != code {
		o.t.Errorf("the exit code is %d, want %d. The errors end with:\n%s", o.Code, code, tail(o.Err))
	}
	for _, text := range texts {
		if !strings.Contains(o.Out, text) && !strings.Contains(o.Err, text) {
			o.t.Errorf("%q is missing from:\n%s%s", text, tail(o.Out), tail(o.Err))
		}
	}
}

// ExpectResult checks that standard output is this line.
func (o Outcome) ExpectResult(line string) {
	o.t.Helper()
	if o.Out != line+"\n" {
		o.t.Errorf("the result is\n  %swant\n  %s", o.Out, line)
	}
}

// ExpectChanges checks all calls that change an object of Kubernetes, in their order.
func (o Outcome) ExpectChanges(lines ...string) {
	o.t.Helper()
	var changes []string
	for _, call := range o.Calls {
		if !call.isRead() && !call.Has("--dry-run=server") {
			changes = append(changes, call.Line)
		}
	}
	if !slices.Equal(changes, lines) {
		o.t.Errorf("the changes are\n  %s\nwant\n  %s", strings.Join(changes, "\n  "), strings.Join(lines, "\n  "))
	}
}

// Called returns the calls that have these words.
func (o Outcome) Called(words string) []Call {
	return slices.DeleteFunc(slices.Clone(o.Calls), func(call Call) bool { return !call.Has(words) })
}

// ExpectCalls checks the number of calls that have these words.
func (o Outcome) ExpectCalls(words string, count int) {
	o.t.Helper()
	if got := len(o.Called(words)); got != count {
		o.t.Errorf("%d calls have %q, want %d", got, words, count)
	}
}

// tail leaves out the beginning of a long wait.
func tail(text string) string {
	const maxBytes = 1500
	return text[max(0, len(text)-maxBytes):]
}
