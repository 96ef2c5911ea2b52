package explain

import (
	"strings"
	"testing"

	"etcd-usher/plugin/internal/cli"
	fake "etcd-usher/plugin/internal/commandtest"
)

const fromOwnCopy = "no agent responded, so this is the text of version"

func TestOwnExplanation(t *testing.T) {
	for word, want := range map[string]string{
		"etcd-lives":      "leaves the data alone\n  Next: nothing",
		"101":             "leaves the data alone\n  Next: nothing",
		"EtcdUnavailable": "docs/monitoring.md#etcdunavailable",
		"etcd":            "",
		"10":              "",
	} {
		if got, err := ownExplanation(word); err != nil || !strings.HasSuffix(got, want) || (got == "") != (want == "") {
			t.Errorf("%s gives %q, %v", word, got, err)
		}
	}
}

func TestAnAgentThatKnowsTheNameIsPreferred(t *testing.T) {
	c := fake.New()
	c.On("etcd-usher explain", fake.Reply{Code: 2})
	c.On("etcd-2 -c usher -- etcd-usher explain", fake.Prints("the newer text\n  Next: wait\n"))
	c.Run(t, Command, "etcd-lives -o json").ExpectResult(`{"ok":true,"name":"etcd-lives","text":"the newer text   Next: wait"}`)
}

func TestTheOwnCopyIsUsedOnlyIfNoAgentResponds(t *testing.T) {
	for name, test := range map[string]struct {
		word, words string
		reply       fake.Reply
		code        cli.Code
		text        string
	}{
		"no API server":         {"etcd-lives", "get pods", fake.Unreachable, cli.Success, fromOwnCopy},
		"no context":            {"etcd-lives", "config current-context", fake.Reply{Code: 1}, cli.Success, fromOwnCopy},
		"no context or copy":    {"no-such", "config current-context", fake.Reply{Code: 1}, cli.Failed, "has no current context"},
		"no pods":               {"etcd-lives", "get pods", fake.Pods(), cli.Success, fromOwnCopy},
		"a failed node":         {"etcd-lives", "exec", fake.Reply{Blocks: true}, cli.Success, fromOwnCopy},
		"lost output":           {"etcd-lives", "explain", fake.Reply{}, cli.Success, fromOwnCopy},
		"an older agent":        {"etcd-lives", "explain", fake.Reply{Code: 2}, cli.Usage, "does not know"},
		"two StatefulSets":      {"etcd-lives", "get pods", fake.Pods(fake.Pod("a-0"), fake.Pod("b-0")), cli.Usage, "--set"},
		"a name without a copy": {"no-such", "get pods", fake.Unreachable, cli.Failed, "connection refused"},
		"a path":                {"/etc/passwd", "explain", fake.Prints("root"), cli.Usage, "is not the name of a reason"},
		"an interruption":       {"etcd-lives", "get pods", fake.Reply{Interrupts: true}, cli.Interrupted, cli.NothingChanged},
	} {
		t.Run(name, func(t *testing.T) {
			c := fake.New()
			c.On(test.words, test.reply)
			done := c.Run(t, Command, test.word)
			done.Expect(test.code, test.text)
			if test.code == cli.Success && (!strings.Contains(done.Out, "leaves the data alone") || strings.Contains(done.Err, "refused")) {
				t.Errorf("the output is %q, and the errors are %q", done.Out, done.Err)
			}
		})
	}
}

func TestALineCountsForItsMostSpecificError(t *testing.T) {
	for log, want := range map[string]string{
		"Error: etcdserver: mvcc: database space exceeded":                        "database space exceeded",
		`{"msg":"apply request took too long","error":"database space exceeded"}`: "database space exceeded",
		"REQUEST CLUSTER ID MISMATCH":                                             "cluster ID mismatch",
		"slow fdatasync\r\nleader changed\r\napply request took too long\r\n":     "leader changed, took too long",
		"open /var/lib/etcd: permission denied":                                   "",
		"":                                                                        "",
	} {
		found, err := etcdErrorsIn(log)
		var names []string
		for _, each := range found {
			names = append(names, each.Texts[0])
		}
		if got := strings.Join(names, ", "); got != want || err != nil {
			t.Errorf("%q gives %q, %v", log, got, err)
		}
	}
}

func TestAPastedLineStaysOnThisMachine(t *testing.T) {
	for words, test := range map[string]struct {
		input string
		code  cli.Code
		text  string
	}{
		"etcdserver: request timed out hunter2": {"", cli.Success, "may still have been applied"},
		"OOMKilled":                             {"", cli.Success, "resources.limits.memory"},
		"an unknown error hunter2":              {"", cli.Usage, errorTable},
		"-":                                     {"hunter2\ninvalid auth token hunter2\n", cli.Success, "log in again"},
		"- -n empty":                            {"", cli.Usage, errorTable},
		"- -n long":                             {strings.Repeat("x", maxLogBytes+1), cli.Usage, "--tail"},
	} {
		t.Run(words, func(t *testing.T) {
			c := fake.New()
			c.Input = test.input
			done := c.Run(t, Command, words)
			done.Expect(test.code, test.text)
			if len(done.Calls) > 0 || strings.Contains(done.Out+done.Err, "hunter2") {
				t.Errorf("the calls are %v, and the output is %s%s", done.Calls, done.Out, done.Err)
			}
		})
	}
}
