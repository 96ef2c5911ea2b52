// Package replace is `kubectl usher replace`. `etcd-usher replace` decides, and removes the member. The pod and its
// claims are deleted only after the agent's answer that the pod has no member.
package replace

import (
	"context"
	"slices"

	"etcd-usher/plugin/internal/agent"
	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/command"
	"etcd-usher/plugin/internal/site"
)

const help = `usage: kubectl usher replace POD [-n NAMESPACE] [FLAGS]

Removes the pod's member from the cluster, deletes the pod, and waits until it has joined as a new
member. The old data is archived on its volume, unless --new-volume deletes that.
Refuses without a quorum, for the only voter, and for a healthy member while another one is down,
missing or joining. Also refuses if the volume has no space for the new database.

examples:
  kubectl usher replace etcd-1 -n prod --dry-run
  kubectl usher replace etcd-1 -n prod
  kubectl usher replace etcd-2 -n prod --new-volume
`

type result struct {
	OK        bool    `json:"ok"`
	Pod       string  `json:"pod"`
	Member    string  `json:"member"`
	OldMember *string `json:"old_member"` // null if the pod had none, and after --wait
}

type replacement struct {
	*command.Env
	selection      site.Selection
	needsNewVolume bool
	onlyWaits      bool

	target  site.Target
	pod     string      // the one that is replaced
	entered agent.Agent // the one that is asked
}

// Command describes the command.
func Command(env *command.Env) *command.Command {
	r := &replacement{Env: env, selection: site.Selection{Env: env}}
	flags := command.Group{Title: "flags", Flags: []command.Flag{
		{Name: "new-volume", Help: "also delete the pod's PersistentVolumeClaims and their data", Set: command.StoreTrue(&r.needsNewVolume)},
		{Name: "wait", Help: "only wait until the pod is a healthy voter, after an interruption", Set: command.StoreTrue(&r.onlyWaits)},
		env.YesFlag("do not ask for confirmation"),
		env.DryRunFlag("run the checks, and change nothing"),
	}}
	return &command.Command{
		Name:    "replace",
		Summary: "replace a pod's member with a new one, on the same volume or a new one",
		Help:    help,
		Groups:  []command.Group{flags, r.selection.Flags(""), env.OutputFlags()},
		Operand: command.OneOperand(command.Pod),
		Run:     r.run,
	}
}

func (r *replacement) run(ctx context.Context, operands []string) (err error) {
	if r.onlyWaits && (r.needsNewVolume || r.DryRun) {
		return cli.Usagef("--wait cannot be combined with --new-volume or --dry-run.")
	}
	if r.target, r.pod, err = r.selection.FindByPod(ctx, operands); err != nil {
		return err
	}
	if err := r.enter(ctx); err != nil {
		return err
	}
	if !r.onlyWaits {
		return r.replace(ctx)
	}
	switch reply := r.askSilently(ctx); {
	case ctx.Err() != nil:
		return ctx.Err()
	case reply.Reason == "replacement-not-wanted":
		return r.entered.Failure(reply, "The StatefulSet "+r.target.Set+" has no pod "+r.pod+".")
	}
	return r.awaitRejoin(ctx, predecessor{})
}

// enter selects the pod that is replaced only as a last resort: it may be the only pod of this site.
func (r *replacement) enter(ctx context.Context) (err error) {
	r.Progressf("connecting to a pod of %s", r.target.Set)
	others, itself := slices.Clone(r.target.AgentPods), []string(nil)
	if at := slices.Index(others, r.pod); at >= 0 {
		others, itself = slices.Delete(others, at, at+1), []string{r.pod}
	}
	for _, pods := range [][]string{others, itself} {
		if entered, ok := agent.Enter(ctx, r.Session, r.target.Site, pods, agent.Has("replace")); ok {
			r.entered = entered
			return nil
		}
	}
	if r.entered, err = agent.EnterAny(ctx, r.Session, r.target); err != nil {
		return err
	}
	return r.entered.Require(ctx, "replace", "replace")
}

// ask runs `etcd-usher replace`. An older agent has no flag --new-volume, and does not check the free space either.
func (r *replacement) ask(ctx context.Context, flags ...string) agent.Reply {
	args := append([]string{r.pod}, flags...)
	if r.needsNewVolume && !r.entered.Lacks(ctx, "--new-volume") {
		args = append(args, "--new-volume")
	}
	return r.entered.Call(ctx, agent.Request{Command: "replace", Args: args})
}

// askSilently reads the pod's member. The result describes it even if the agent would refuse a replacement.
func (r *replacement) askSilently(ctx context.Context) agent.Reply {
	return r.entered.Call(ctx, agent.Request{Command: "replace", Args: []string{r.pod, "--dry-run", "--timeout=5s"}, OnText: agent.Silent})
}
