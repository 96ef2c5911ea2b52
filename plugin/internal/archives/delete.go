package archives

import (
	"context"
	"fmt"

	"etcd-usher/plugin/internal/agent"
	"etcd-usher/plugin/internal/cli"
)

func (a *archives) delete(ctx context.Context, entered agent.Agent) error {
	if err := entered.Require(ctx, "archives", "archives"); err != nil {
		return err
	}
	a.Progressf("reading the archives of %s", entered.Pod)
	reply, text := a.call(ctx, entered, listingLimit, a.deletion, "--dry-run")
	if !reply.OK {
		return entered.Failure(reply, a.State())
	}
	a.showText(entered.Pod, text)
	count, ok := countOf(reply)
	if !ok {
		return entered.MissingField("archives")
	}
	if !a.DryRun && count > 0 {
		var err error
		if reply, err = a.confirmAndDelete(ctx, entered, reply); err != nil {
			return err
		}
	}
	name := struct {
		Name string `json:"name"`
	}{entered.Pod}
	a.SetResult(agent.Extended{Fields: name, Object: reply.Result})
	return nil
}

// confirmAndDelete deletes only what the user has seen. Another restore may add an archive while the question waits.
func (a *archives) confirmAndDelete(ctx context.Context, entered agent.Agent, plan agent.Reply) (agent.Reply, error) {
	question := fmt.Sprintf("Delete these archives of %s in %s? This cannot be undone.", entered.Pod, entered.Site.Place())
	if err := a.Confirm(ctx, question); err != nil {
		return agent.Reply{}, err
	}
	current, _ := a.call(ctx, entered, listingLimit, a.deletion, "--dry-run")
	if !current.OK {
		return agent.Reply{}, entered.Failure(current, a.State())
	}
	if !isSamePlan(plan, current) {
		return agent.Reply{}, cli.Refusef("the archives of %s have changed since they were listed. Run the command again. %s",
			entered.Pod, a.State())
	}
	a.SetStatef("Some archives may have been deleted. To see the rest: %s", entered.Site.UsherCommand("archives", entered.Pod))
	a.Progressf("deleting the archives of %s", entered.Pod)
	reply, text := a.call(ctx, entered, deletionLimit, a.deletion)
	if !reply.OK {
		return agent.Reply{}, entered.Failure(reply, a.State())
	}
	a.showText(entered.Pod, text)
	return reply, nil
}
