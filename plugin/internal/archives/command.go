// Package archives is `kubectl usher archives`. Each volume has its own archives, so the agent of each pod is asked.
package archives

import (
	"context"
	"io"
	"slices"
	"strings"
	"time"

	"etcd-usher/plugin/internal/agent"
	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/command"
	"etcd-usher/plugin/internal/kubectl"
	"etcd-usher/plugin/internal/site"
)

const help = `usage: kubectl usher archives [POD] [-n NAMESPACE] [FLAGS]
       kubectl usher archives POD --delete NAME | --delete-replaced [-n NAMESPACE] [FLAGS]

Lists the archives on the volume of POD, or of all pods. An archive is member data that the agent
moved aside, such as after a removal or a restore. It may contain writes that no snapshot has.
A pod need not be ready, but its agent must run. Exits with 1 if a pod could not be asked.

examples:
  kubectl usher archives -n prod
  kubectl usher archives etcd-1 --delete-replaced -n prod --dry-run
`

const (
	outageAdvice  = "Only the running agent of a pod can read its volume."
	listingLimit  = 30 * time.Second
	deletionLimit = 5 * time.Minute
	maxTextBytes  = 16 << 20
)

type archives struct {
	*command.Env
	selection site.Selection
	deletion  string // the agent's flag: --delete=NAME or --delete-replaced; empty for a listing
}

// Command describes the command.
func Command(env *command.Env) *command.Command {
	a := &archives{Env: env, selection: site.Selection{Env: env, OutageAdvice: outageAdvice}}
	flags := command.Group{Title: "flags", Flags: []command.Flag{
		{Name: "delete", Value: "NAME", Help: "delete this archive of POD, even if its member cannot start",
			Set: func(name string) error { return a.setDeletion("--delete=" + name) }},
		{Name: "delete-replaced", Help: "delete the data that restores replaced, if POD is a healthy voter",
			Set: func(string) error { return a.setDeletion("--delete-replaced") }},
		env.YesFlag("do not ask for confirmation"),
		env.DryRunFlag("print what would be deleted, and change nothing"),
	}}
	return &command.Command{
		Name:    "archives",
		Summary: "list or delete the old data that the agent has moved aside on the volumes",
		Help:    help,
		Groups:  []command.Group{flags, a.selection.Flags(site.OnlySet), env.OutputFlags()},
		Operand: command.OneOperand(command.Pod),
		Run:     a.run,
	}
}

func (a *archives) setDeletion(flag string) error {
	switch {
	case a.deletion != "":
		return cli.Usagef("give only one --delete or --delete-replaced.")
	case flag == "--delete=":
		return cli.Usagef("--delete needs a value.")
	}
	a.deletion = flag
	return nil
}

func (a *archives) run(ctx context.Context, operands []string) error {
	if len(operands) == 0 {
		return a.listAllPods(ctx)
	}
	target, pod, err := a.selection.FindByPod(ctx, operands)
	if err != nil {
		return err
	}
	if a.deletion == "" {
		return a.list(ctx, target.Site, []string{pod})
	}
	target.AgentPods = []string{pod}
	entered, err := agent.EnterAny(ctx, a.Session, target)
	if err != nil {
		return err
	}
	return a.delete(ctx, entered)
}

func (a *archives) listAllPods(ctx context.Context) error {
	if flag, _, _ := strings.Cut(a.deletion, "="); flag != "" {
		return cli.Usagef("%s needs the name of a pod, such as etcd-1.", flag)
	}
	target, err := a.selection.Find(ctx)
	if err != nil {
		return err
	}
	return a.list(ctx, target.Site, slices.Sorted(slices.Values(target.AgentPods)))
}

// call returns the agent's text for showText. After a failure, it prints that text on standard error instead.
func (a *archives) call(ctx context.Context, entered agent.Agent, limit time.Duration, args ...string) (agent.Reply, string) {
	text := &kubectl.Buffer{Limit: maxTextBytes, Truncates: true}
	entered.Session = cli.NewSession(cli.Streams{Out: text, Err: a.Err()})
	reply := entered.CallForText(ctx, agent.Request{Command: "archives", Args: args, Limit: limit})
	if !reply.OK {
		_, _ = io.WriteString(a.Err(), text.String())
		return reply, ""
	}
	return reply, text.String()
}

func (a *archives) showText(pod, text string) {
	for line := range strings.Lines(text) {
		a.Sayf("%s: %s", pod, strings.TrimSuffix(line, "\n"))
	}
}
