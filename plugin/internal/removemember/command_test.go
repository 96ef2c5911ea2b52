package removemember

import (
	"testing"

	"etcd-usher/plugin/internal/cli"
	fake "etcd-usher/plugin/internal/commandtest"
)

// The calls of the agent.
const (
	planCall    = "--timeout=20s --dry-run"
	removalCall = "--timeout=120s"
)

func newCluster() *fake.Cluster {
	c := fake.New()
	c.On(planCall, fake.Prints(`{"ok":true,"members":["a2","b7"]}`))
	c.On(removalCall, fake.Prints(`{"ok":true}`))
	return c
}

func TestTheMembersOfThePlanAreRemovedByID(t *testing.T) {
	done := newCluster().Run(t, Command, "etcd-2 old --yes -o json")
	done.ExpectResult(`{"ok":true,"dry_run":false,"members":["a2","b7"]}`)
	done.ExpectCalls(planCall+" etcd-2 old", 1)
	done.ExpectCalls(removalCall+" a2 b7", 1)
	done.ExpectChanges()
}

func TestNoMemberIsRemovedWithoutConsent(t *testing.T) {
	for line, code := range map[string]cli.Code{"etcd-2": cli.Usage, "etcd-2 --yes --dry-run": cli.Success} {
		done := newCluster().Run(t, Command, line)
		done.Expect(code)
		done.ExpectCalls(removalCall, 0)
	}
}

func TestNoMemberIsRemovedWithoutAPlan(t *testing.T) {
	for name, test := range map[string]struct {
		reply fake.Reply
		code  cli.Code
		text  string
	}{
		"refused":    {fake.Reply{Out: `{"ok":false,"members":["a2"]}`, Code: 3}, cli.Refused, "was refused"},
		"no quorum":  {fake.Reply{Out: `{"ok":false,"members":["a2"]}`, Code: 4}, cli.TimedOut, "needs a quorum"},
		"terminated": {fake.Reply{Code: 143}, cli.TimedOut, "needs a quorum"},
		"blocked":    {fake.Reply{Blocks: true}, cli.TimedOut, "needs a quorum"},
		"lost":       {fake.Reply{}, cli.Failed, "no complete result"},
		"no list":    {fake.Prints(`{"ok":true}`), cli.Failed, `field "members"`},
		"no member":  {fake.Prints(`{"ok":true,"members":[]}`), cli.Success, "no member to remove"},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster()
			c.On(planCall, test.reply)
			done := c.Run(t, Command, "etcd-2 --yes")
			done.Expect(test.code, test.text, cli.NothingChanged)
			done.ExpectCalls(removalCall, 0)
		})
	}
}

func TestAnUnfinishedRemovalIsResumedByID(t *testing.T) {
	for code, reply := range map[cli.Code]fake.Reply{cli.Interrupted: {Interrupts: true}, cli.Failed: {}, cli.TimedOut: {Blocks: true}} {
		c := newCluster()
		c.On(removalCall, reply)
		c.Run(t, Command, "etcd-2 --yes").Expect(code, "To continue: kubectl usher remove-member a2 b7 --context west --set etcd")
	}
}
