// Package explain is `kubectl usher explain`. It asks an agent, and has its own copy of the texts for an outage.
package explain

import (
	"context"
	"errors"
	"io"
	"regexp"
	"strings"

	"etcd-usher/plugin/internal/agent"
	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/command"
	"etcd-usher/plugin/internal/kubectl"
	"etcd-usher/plugin/internal/site"
	"etcd-usher/plugin/internal/version"
)

const help = `usage: kubectl usher explain NAME [-n NAMESPACE] [FLAGS]
       kubectl usher explain LINE | -

Prints what NAME means, and what to do about it. NAME is a reason from a log line, a metric or
` + "`status`" + `, or the name of an alert, an event or a preflight check. Changes nothing.
If no agent responds, the plugin explains reasons and alerts from its own copy.

LINE is an error of etcd, as a log or a client shows it. With -, the plugin reads a log from
standard input. It sends neither to the cluster.

examples:
  kubectl usher explain voter-away -n prod
  kubectl usher explain EtcdNoFaultTolerance -n prod
  kubectl usher explain 'etcdserver: request timed out'
  kubectl logs etcd-0 -c etcd | kubectl usher explain -
`

const (
	otherSources  = "docs/reasons.md lists all reasons, and docs/monitoring.md all alerts."
	errorTable    = "docs/troubleshooting.md#errors-of-etcd"
	maxErrorBytes = 64 << 10
	maxLogBytes   = 4 << 20
)

// The agent would read any other word as a flag, or as the path of a file.
var validName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9-]*$`)

type result struct {
	OK   bool   `json:"ok"`
	Name string `json:"name"`
	Text string `json:"text"` // one line
}

type explain struct {
	*command.Env
	selection site.Selection
}

// Command describes the command.
func Command(env *command.Env) *command.Command {
	e := &explain{Env: env, selection: site.Selection{Env: env, OutageAdvice: otherSources}}
	return &command.Command{
		Name:    "explain",
		Summary: "explain a reason, an alert or an error of etcd",
		Help:    help,
		Groups:  []command.Group{e.selection.Flags(site.OnlySet), env.OutputFlags()},
		Operand: command.OneOperand("NAME"),
		Run:     e.run,
	}
}

func (e *explain) run(ctx context.Context, operands []string) error {
	if len(operands) == 0 {
		return cli.Usagef("explain takes one name, such as voter-away or EtcdNoFaultTolerance, or an error of etcd.")
	}
	input := strings.Join(operands, " ") // the shell splits a line that was pasted without quotes
	isLog := input == "-"
	var err error
	if isLog {
		if input, err = e.readLog(ctx); err != nil {
			return err
		}
	}
	found, err := etcdErrorsIn(input)
	switch {
	case err != nil:
		return err
	case len(found) > 0:
		e.print(found[0].Texts[0], describe(found))
		return nil
	case isLog || strings.Contains(input, " "):
		return cli.Exitf(cli.Usage, "this has none of the errors of etcd in %s. `kubectl usher status` shows the state of the cluster.", errorTable)
	case !validName.MatchString(input):
		return cli.Usagef("\"%s\" is not the name of a reason or an alert.", input)
	}
	text, err := e.explanation(ctx, input)
	if err == nil {
		e.print(input, text)
	}
	return err
}

func (e *explain) print(name, text string) {
	e.SetResult(result{OK: true, Name: name, Text: strings.ReplaceAll(text, "\n", " ")})
	if !e.JSON {
		e.Say(text)
	}
}

func (e *explain) readLog(ctx context.Context) (string, error) {
	log, err := cli.Await(ctx, func() ([]byte, error) { return io.ReadAll(io.LimitReader(e.In(), maxLogBytes+1)) })
	switch {
	case ctx.Err() != nil:
		return "", ctx.Err()
	case err != nil:
		return "", cli.Failf("cannot read standard input: %v.", err)
	case len(log) > maxLogBytes:
		return "", cli.Exitf(cli.Usage, "the log is longer than %d MiB. Shorten it, as with `kubectl logs --tail=1000`.", maxLogBytes>>20)
	}
	return string(log), nil
}

// explanation holds back kubectl's errors, because they do not matter if the plugin's own copy has the name.
func (e *explain) explanation(ctx context.Context, name string) (string, error) {
	heldBack := &kubectl.Buffer{Limit: maxErrorBytes, Truncates: true}
	e.Kubectl.Errors = heldBack
	e.Progress("asking an agent")
	text, agentErr := e.askAgent(ctx, name)
	if agentErr == nil || ctx.Err() != nil {
		return text, agentErr
	}
	text, err := ownExplanation(name)
	if err != nil {
		return "", err
	}
	if text == "" || cli.CodeOf(agentErr) == cli.Usage {
		_, _ = e.Err().Write(heldBack.Bytes())
		return "", agentErr
	}
	e.Warnf("no agent responded, so this is the text of version %s. `kubectl usher status` shows the state of the pods.", version.Plugin)
	return text, nil
}

func (e *explain) askAgent(ctx context.Context, name string) (_ string, err error) {
	// Other commands report a missing context as a usage error. Here it only means that there is no agent to ask.
	if e.Context, err = e.CurrentContext(ctx); err != nil {
		return "", cli.Failf("%v. %s", err, otherSources)
	}
	target, err := e.selection.Find(ctx)
	if err != nil {
		return "", err
	}
	// During an upgrade, only some of the agents may know the name.
	entered, ok := agent.Enter(ctx, e.Session, target.Site, target.AgentPods, agent.Succeeds("explain", name))
	if !ok {
		if entered, err = agent.EnterAny(ctx, e.Session, target); err != nil {
			return "", err
		}
	}
	output, err := entered.Query(ctx, agent.QueryLimit, "explain", name)
	if failed, ok := errors.AsType[*kubectl.Error](err); ok {
		output = append(output, failed.Stderr...)
	}
	text := strings.TrimRight(cli.Plain(string(output)), "\n")
	switch {
	case err == nil && text != "":
		return text, nil
	case kubectl.ExitCode(err) == int(cli.Usage):
		return "", cli.Exitf(cli.Usage, "etcd-usher in %s does not know \"%s\". Check the spelling. "+
			"An older agent knows fewer names, and no alerts. %s", entered.Pod, name, otherSources)
	case text != "":
		return "", cli.Failf("no response from etcd-usher in %s: %s. %s", entered.Pod, text, otherSources)
	}
	return "", cli.Failf("no response from etcd-usher in %s. %s", entered.Pod, otherSources)
}
