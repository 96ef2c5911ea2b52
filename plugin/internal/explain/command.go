// Package explain is `kubectl usher explain`. It asks an agent, and has its own copy of the texts for an outage.
package explain

import (
	"context"
	"errors"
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

Prints what NAME means, and what to do about it. NAME is a reason from a log line, a metric or
` + "`status`" + `, or the name of an alert, an event or a preflight check. Changes nothing.
If no agent responds, the plugin explains reasons and alerts from its own copy.

examples:
  kubectl usher explain voter-away -n prod
  kubectl usher explain EtcdNoFaultTolerance -n prod
`

const (
	otherSources  = "docs/reasons.md lists all reasons, and docs/monitoring.md all alerts."
	maxErrorBytes = 64 << 10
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
		Summary: "explain a reason or an alert, and what to do about it",
		Help:    help,
		Groups:  []command.Group{e.selection.Flags(site.OnlySet), env.OutputFlags()},
		Operand: command.OneOperand("NAME"),
		Run:     e.run,
	}
}

func (e *explain) run(ctx context.Context, operands []string) error {
	if len(operands) != 1 {
		return cli.Usagef("explain takes one name, such as voter-away or EtcdNoFaultTolerance.")
	}
	name := operands[0]
	if !validName.MatchString(name) {
		return cli.Usagef("\"%s\" is not the name of a reason or an alert.", name)
	}
	text, err := e.explanation(ctx, name)
	if err != nil {
		return err
	}
	e.SetResult(result{OK: true, Name: name, Text: strings.ReplaceAll(text, "\n", " ")})
	if !e.JSON {
		e.Say(text)
	}
	return nil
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
