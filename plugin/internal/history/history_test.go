package history

import (
	"bytes"
	"context"
	"io"
	"strings"
	"testing"

	"etcd-usher/plugin/internal/agent"
	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/command"
	"etcd-usher/plugin/internal/kubectl"
)

const pods = `{"items":[{"metadata":{"name":"etcd-0","ownerReferences":[{"name":"etcd"}]},"spec":{"containers":[{"name":"usher"}]}}]}`

// run runs a command line without a terminal against one agent. It returns what that agent was asked to do.
func run(line, answer string) (code cli.Code, requests []string, out string) {
	var stdout bytes.Buffer
	env := command.NewEnv(cli.Streams{Out: &stdout, Err: io.Discard})
	env.Context = "west"
	env.Kubectl.Fake = func(_ context.Context, process kubectl.Process) error {
		call, output := strings.Join(process.Args, " "), "{}"
		switch _, request, isExec := strings.Cut(call, " -- etcd-usher "); {
		case strings.Contains(call, "get pods"):
			output = pods
		case strings.HasPrefix(request, "version"):
			output = `{"capabilities":["changes","undelete","--for-plugin"]}`
		case isExec:
			output, requests = answer, append(requests, request)
		}
		_, err := io.WriteString(process.Stdout, output)
		return err
	}
	commands := []*command.Command{ChangesCommand(env), UndeleteCommand(env)}
	program := command.Program{Env: env, Sections: []command.Section{{Commands: commands}}}
	code = program.Run(strings.Fields(line))
	return code, requests, stdout.String()
}

func TestRequestsToTheAgent(t *testing.T) {
	const ok, plan, write = `{"ok":true}`, "undelete --output=json --dry-run", "undelete --output=json --yes"
	for _, row := range []struct {
		line, answer string
		code         cli.Code
		request      string // the only one; empty is none
	}{
		{"changes --keys --prefix= --from-revision 3 --from file:/b --to-revision 7", ok, cli.Success,
			"changes --for-plugin --keys --prefix= --from-revision=3 --to-revision=7 --from=file:/b"},
		{"changes", `{"ok":true`, cli.Failed, "changes --for-plugin"},
		{"undelete -y --overwrite -- --yes", ok, cli.Success, write + " --overwrite -- --yes"},
		{"undelete -y /a", "", cli.Failed, write + " -- /a"},
		{"undelete /a", ok, cli.Usage, plan + " -- /a"},
		{"undelete /a --dry-run -y", ok, cli.Success, plan + " -- /a"},
		{"undelete /a", `{"ok":true,"reason":"undelete-nothing"}`, cli.Success, plan + " -- /a"},
		{"undelete /a", `{"ok":false,"reason":"undelete-nothing"}`, cli.Failed, plan + " -- /a"},
		{"undelete /a --from file:/b", ok, cli.Failed, plan + " --from=file:/b -- /a"},
		{"undelete -y", ok, cli.Usage, ""},
		{"undelete -y /a /b", ok, cli.Usage, ""},
		{"undelete -y /a --prefix=", ok, cli.Usage, ""},
		{"undelete -y /a --from=", ok, cli.Usage, ""},
		{"undelete -y /a --from missing.db", ok, cli.Usage, ""},
		{"undelete -y /a\xff", ok, cli.Usage, ""},
		{"changes --prefix /a\xff", ok, cli.Usage, ""},
		{"changes --from-time=", ok, cli.Usage, ""},
	} {
		if code, requests, _ := run(row.line, row.answer); code != row.code || strings.Join(requests, "\n") != row.request {
			t.Errorf("%q with the answer %q: got exit code %d after %q", row.line, row.answer, code, requests)
		}
	}
}

func TestTheItemsBecomeAnArrayOfTheResult(t *testing.T) {
	for answer, want := range map[string]string{
		`{"revision":9007199254740993} {"key":"<a>"} {"ok":true}`: `{"ok":true,"changes":[{"revision":9007199254740993},{"key":"<a>"}]}`,
		`{"ok":true,"a":{}}`: `{"ok":true,"a":{},"changes":[]}`,
	} {
		if _, _, out := run("changes -o json", answer); out != want+"\n" {
			t.Errorf("got %s, want %s", out, want)
		}
	}
}

func TestALongPlanSaysHowToListAllKeys(t *testing.T) {
	for items, want := range map[int]bool{shownKeys: false, shownKeys + 1: true} {
		_, _, out := run("undelete --prefix /a --dry-run", strings.Repeat("{}\n", items)+`{"ok":true}`)
		if strings.Contains(out, "lists all") != want {
			t.Errorf("%d keys: got %q", items, out)
		}
	}
}

func TestTheWriteUsesTheRevisionOfThePlan(t *testing.T) {
	for _, row := range []struct {
		name, source, toTime, plan, want string
		code                             cli.Code
	}{
		{name: "location", source: "s3://b/p", plan: `{"revision":9007199254740993}`, want: "9007199254740993"},
		{name: "given time", source: "s3://b/p", toTime: "2026-01-01T00:00:00Z", plan: `{"revision":7}`},
		{name: "local file", source: "etcd.db", plan: `{"revision":7}`},
		{name: "running cluster", plan: `{"revision":7}`},
		{name: "missing revision", source: "file:/b", plan: `{}`, code: cli.Failed},
		{name: "null revision", source: "file:/b", plan: `{"revision":null}`, code: cli.Failed},
		{name: "invalid revision", source: "file:/b", plan: `{"revision":"7 --overwrite"}`, code: cli.Failed},
	} {
		h := newHistory(command.NewEnv(cli.Streams{}))
		h.source, h.options.ToTime, h.entered.Session = row.source, row.toTime, h.Session
		err := h.pinRevision(agent.Reply{OK: true, Result: []byte(row.plan)})
		if cli.CodeOf(err) != row.code || h.options.ToRevision != row.want {
			t.Errorf("%s: got revision %q, %v", row.name, h.options.ToRevision, err)
		}
	}
}
