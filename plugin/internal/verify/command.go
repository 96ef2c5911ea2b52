// Package verify is `kubectl usher verify`. The agent makes the comparison.
package verify

import (
	"context"

	"etcd-usher/plugin/internal/agent"
	"etcd-usher/plugin/internal/command"
	"etcd-usher/plugin/internal/site"
)

const help = `usage: kubectl usher verify [-n NAMESPACE] [FLAGS]

Compares the keys and the member lists of all voters. Changes nothing, but each voter stops applying
writes while it reads its keys.
Exits with 3 if the voters differ, and with 4 if a voter is down or lags behind.

examples:
  kubectl usher verify -n prod
  kubectl usher verify -n prod -o json
`

// Command describes the command.
func Command(env *command.Env) *command.Command {
	selection := &site.Selection{Env: env}
	return &command.Command{
		Name:    "verify",
		Summary: "check that all members hold the same data",
		Help:    help,
		Groups:  []command.Group{selection.Flags(site.OnlySet), env.OutputFlags()},
		Run:     func(ctx context.Context, _ []string) error { return run(ctx, env, selection) },
	}
}

func run(ctx context.Context, env *command.Env, selection *site.Selection) error {
	entered, err := agent.EnterSelected(ctx, selection)
	if err != nil {
		return err
	}
	env.Progressf("comparing the members from %s", entered.Pod)
	reply := entered.Call(ctx, agent.Request{Command: "verify"})
	if !reply.OK {
		return entered.Failure(reply, env.State())
	}
	env.SetResult(reply.Result)
	return nil
}
