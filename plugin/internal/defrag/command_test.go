package defrag

import (
	"strings"
	"testing"

	"etcd-usher/plugin/internal/cli"
	fake "etcd-usher/plugin/internal/commandtest"
)

const shrink = "etcd-usher shrink --output=json"

func TestTheAgentCompactsAndDefragmentsOnlyAsConfirmed(t *testing.T) {
	const notCalled = "no call"
	for line, want := range map[string]struct {
		code  cli.Code
		flags string
	}{
		"--yes":                    {cli.Success, ""},
		"--yes --keep 100":         {cli.Success, " --keep=100"},
		"--dry-run --keep 0":       {cli.Success, " --keep=0 --dry-run"},
		"--dry-run --yes":          {cli.Success, " --dry-run"},
		"--keep 100":               {cli.Usage, notCalled},
		"--yes --keep=":            {cli.Usage, notCalled},
		"--yes --keep=-1":          {cli.Usage, notCalled},
		"--yes --keep=1,--force,1": {cli.Usage, notCalled},
	} {
		c, flags := fake.New(), notCalled
		c.OnCall(shrink, func(call fake.Call) fake.Reply {
			_, flags, _ = strings.Cut(call.Line, shrink)
			return fake.Prints(`{"ok":true}`)
		})
		if done := c.Run(t, Command, line); done.Code != want.code || flags != want.flags {
			t.Errorf("%s: got the exit code %d and the flags %q", line, done.Code, flags)
		}
	}
}

func TestAnUnfinishedDefragmentationSaysHowToContinue(t *testing.T) {
	for _, test := range []struct {
		reply fake.Reply
		code  cli.Code
		text  string
	}{
		{fake.Reply{}, cli.Failed, "no complete result. Run the same command again"},
		{fake.Reply{Out: `{"ok":false,"reason":"voter-away"}`, Code: 4}, cli.TimedOut, "(voter-away). Run the same command again"},
		{fake.Reply{Interrupts: true}, cli.Interrupted, "may still be running in etcd-0"},
	} {
		c := fake.New()
		c.On(shrink, test.reply)
		c.Run(t, Command, "--yes").Expect(test.code, test.text)
	}
}
