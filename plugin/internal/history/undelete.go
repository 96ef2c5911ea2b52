package history

import (
	"context"
	"encoding/json"

	"etcd-usher/plugin/internal/agent"
	"etcd-usher/plugin/internal/backup"
	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/command"
)

const undeleteHelp = `usage: kubectl usher undelete KEY | --prefix PREFIX [-n NAMESPACE] [FLAGS]

Recreates deleted keys as they were at a revision, while the cluster runs. Reads etcd's history, or
a backup if that revision is compacted. Keys that exist are not changed, unless you add --overwrite.
No key is deleted. After an interruption, run the same command again.

Put -- before a KEY that starts with a dash.

examples:
  kubectl usher undelete --prefix /app/ --to-revision 4710 -n prod
  kubectl usher undelete /app/config --from etcd.db --overwrite -n prod
`

const (
	// shownKeys is the number of keys of each kind that the agent names in the text of its plan.
	shownKeys = 10
	// nothingToWrite is the reason of a plan without a key to write.
	nothingToWrite = "undelete-nothing"
)

// UndeleteCommand describes `kubectl usher undelete`.
func UndeleteCommand(env *command.Env) *command.Command {
	h := newHistory(env)
	return &command.Command{
		Name:     "undelete",
		Mistaken: []string{"undo"},
		Summary:  "bring back deleted keys, while the cluster runs",
		Help:     undeleteHelp,
		Groups: h.groups(
			h.prefixFlag("the keys that start with PREFIX"),
			h.options.ToRevisionFlag(),
			h.options.ToTimeFlag(),
			h.sourceFlag(),
			h.options.FromClusterFlag(),
			h.options.DecryptionKeyFlag(),
			h.agentSwitch("overwrite", "also reset the keys that exist and have another value"),
			env.YesFlag("do not ask for confirmation"),
			env.DryRunFlag("print the plan, and change nothing"),
		),
		Operand: keyOperand,
		Run:     h.undelete,
	}
}

func (h *history) undelete(ctx context.Context, operands []string) error {
	if len(operands) == 0 && !h.hasPrefix {
		return cli.Usagef("undelete needs a key, or --prefix PREFIX.")
	}
	if err := h.prepare(ctx, operands); err != nil {
		return err
	}
	if h.Yes && !h.DryRun {
		return h.writeKeys(ctx)
	}
	plan, err := h.showPlan(ctx)
	if err != nil {
		return err
	}
	if h.DryRun || plan.Reason == nothingToWrite {
		h.setResult("keys", plan)
		return nil
	}
	if err := h.pinRevision(plan); err != nil {
		return err
	}
	if err := h.Confirm(ctx, "Write these keys to "+h.entered.Site.Set+" in "+h.entered.Site.Place()+"?"); err != nil {
		return err
	}
	return h.writeKeys(ctx)
}

func (h *history) showPlan(ctx context.Context) (agent.Reply, error) {
	h.Progressf("comparing the keys in %s", h.entered.Pod)
	plan, err := h.call(ctx, h.entered.Call, "--dry-run")
	if err != nil {
		return plan, err
	}
	if !plan.OK {
		return plan, h.entered.Failure(plan, h.State())
	}
	if !h.JSON && len(plan.Items) > shownKeys {
		h.Say("Only the first keys of each kind are shown: --dry-run -o json lists all.")
	}
	return plan, nil
}

// pinRevision makes the write use the revision of the plan. The newest change in a backup location moves on while the
// user reads that plan.
func (h *history) pinRevision(plan agent.Reply) error {
	if h.options.HasMoment() || !backup.IsLocation(h.source) {
		return nil
	}
	var planned struct {
		Revision json.Number `json:"revision"`
	}
	if plan.Decode(&planned) != nil || !agent.IsWord(planned.Revision.String()) {
		return h.entered.MissingField("revision")
	}
	h.options.ToRevision = planned.Revision.String()
	return nil
}

func (h *history) writeKeys(ctx context.Context) error {
	h.SetStatef("Some keys may have been written, and the command may still be running in %s. To finish it: %s",
		h.entered.Pod, h.SameCommand())
	h.Progressf("writing the keys from %s", h.entered.Pod)
	reply, err := h.call(ctx, h.entered.Call, "--yes")
	if err != nil {
		return err
	}
	if !reply.OK {
		return h.entered.Failure(reply, "Any keys that were written remain, and it is safe to run the command again.")
	}
	h.setResult("keys", reply)
	return nil
}
