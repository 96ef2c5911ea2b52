// Package removemember is `kubectl usher remove-member`. The agent decides whether a member may be removed.
package removemember

import (
	"context"
	"fmt"
	"strings"
	"time"

	"etcd-usher/plugin/internal/agent"
	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/command"
	"etcd-usher/plugin/internal/site"
)

const help = `usage: kubectl usher remove-member MEMBER... [-n NAMESPACE] [FLAGS]

Removes members that are dead, or that run without an agent, one at a time. MEMBER is a name, ID,
URL or host from ` + "`kubectl usher status`" + `. Shows the steps, and asks first. Deletes no pod or volume.
Refuses for a member whose agent runs. The remaining voters must form a healthy quorum.

To give a pod a new member, use ` + "`replace`" + `. After a permanent loss of quorum, use ` + "`rescue`" + `.

examples:
  kubectl usher remove-member etcd-2 -n prod --dry-run
  kubectl usher remove-member 8e9e05c52164694d -n prod
`

const outageAdvice = "A removal needs a quorum, so start the pods first. If their volumes are lost, see `kubectl usher restore --help`."

// The agent's own deadlines, and the time that kubectl gets in addition.
const (
	planTimeout    = 20 * time.Second
	removalTimeout = 120 * time.Second
	kubectlMargin  = 20 * time.Second
)

type result struct {
	OK      bool     `json:"ok"`
	DryRun  bool     `json:"dry_run"`
	Members []string `json:"members"`
}

type removal struct {
	*command.Env
	selection site.Selection
	entered   agent.Agent
}

// Command describes the command.
func Command(env *command.Env) *command.Command {
	r := &removal{Env: env, selection: site.Selection{Env: env, OutageAdvice: outageAdvice}}
	flags := command.Group{Title: "flags", Flags: []command.Flag{
		env.YesFlag("do not ask for confirmation"),
		env.DryRunFlag("print the steps, and change nothing"),
	}}
	return &command.Command{
		Name:     "remove-member",
		Mistaken: []string{"retire"},
		Summary:  "remove members that are dead or have no agent",
		Help:     help,
		Groups:   []command.Group{flags, r.selection.Flags(site.OnlySet), env.OutputFlags()},
		Operand:  func([]string) command.Kind { return "MEMBER" },
		Run:      r.run,
	}
}

func (r *removal) run(ctx context.Context, members []string) (err error) {
	if err := checkOperands(members); err != nil {
		return err
	}
	if r.entered, err = agent.EnterSelected(ctx, &r.selection); err != nil {
		return err
	}
	r.Progressf("checking the members from %s", r.entered.Pod)
	plan, err := r.call(ctx, planTimeout, append([]string{"--dry-run"}, members...))
	if err != nil {
		return err
	}
	ids, ok := plannedIDs(plan)
	switch {
	case !ok:
		return r.entered.MissingField("members")
	case len(ids) == 0:
		r.Sayf("There is no member to remove. %s", r.State())
	case r.DryRun:
		r.Say("This was a dry run: nothing was changed.")
	default:
		if err := r.remove(ctx, ids); err != nil {
			return err
		}
	}
	r.SetResult(result{OK: true, DryRun: r.DryRun, Members: ids})
	return nil
}

// remove names the members by ID, because a new member may have taken a name while the user read the plan.
func (r *removal) remove(ctx context.Context, ids []string) error {
	where := r.entered.Site
	r.Say("A removed member cannot start again with its data.")
	question := fmt.Sprintf("Remove these members (%s) from the cluster of %s in %s?", strings.Join(ids, " "), where.Set, where.Place())
	if err := r.Confirm(ctx, question); err != nil {
		return err
	}
	r.SetStatef("Some members may have been removed. To continue: %s", where.UsherSetCommand(append([]string{"remove-member"}, ids...)...))
	r.Progressf("removing the members from %s", r.entered.Pod)
	_, err := r.call(ctx, removalTimeout, ids)
	return err
}

func (r *removal) call(ctx context.Context, timeout time.Duration, args []string) (agent.Reply, error) {
	args = append([]string{fmt.Sprintf("--timeout=%.0fs", timeout.Seconds())}, args...)
	reply := r.entered.Call(ctx, agent.Request{Command: "remove-member", Args: args, Limit: timeout + kubectlMargin})
	switch code := reply.Code(); {
	case reply.OK:
		return reply, nil
	case code == cli.Usage || code == cli.Refused:
		return reply, cli.Exitf(code, "the removal was refused. %s", r.State())
	case code == cli.TimedOut || wasTerminated(reply):
		return reply, cli.Exitf(cli.TimedOut, "the removal timed out. It needs a quorum: check %s. "+
			"If the quorum is lost permanently, see `kubectl usher rescue --help`. %s", r.entered.Site.UsherSetCommand("status"), r.State())
	}
	return reply, r.entered.Failure(reply, r.State())
}
