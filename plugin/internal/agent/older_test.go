package agent

import (
	"context"
	"encoding/json"
	"io"
	"reflect"
	"slices"
	"strings"
	"testing"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/kubectl"
	"etcd-usher/plugin/internal/site"
)

// olderOutput is what a command of an older agent prints, and its exit code.
type olderOutput struct {
	out, err string
	code     int
}

// olderBuild is an agent that lists no capabilities.
type olderBuild struct {
	commands []string               // those with a --help
	outputs  map[string]olderOutput // by the words after `etcd-usher`
	inputs   []string               // of the calls in `outputs`
}

func (b *olderBuild) output(words []string, input io.Reader) olderOutput {
	if output, ok := b.outputs[strings.Join(words, " ")]; ok {
		if input != nil {
			data, _ := io.ReadAll(input)
			b.inputs = append(b.inputs, string(data))
		}
		return output
	}
	switch {
	case words[0] == "version":
		return olderOutput{code: 2}
	case slices.Contains(b.commands, words[0]):
		return olderOutput{out: "usage"}
	}
	return olderOutput{err: "etcd-usher: no such command: " + words[0] + "\n", code: 2}
}

func (b *olderBuild) agent() Agent {
	client := kubectl.Client{Fake: func(_ context.Context, process kubectl.Process) error {
		output := b.output(process.Args[slices.Index(process.Args, "etcd-usher")+1:], process.Stdin)
		_, _ = io.WriteString(process.Stdout, output.out)
		if process.Stderr != nil {
			_, _ = io.WriteString(process.Stderr, output.err)
		}
		if output.code != 0 {
			return &kubectl.Error{ExitCode: output.code, Stderr: output.err}
		}
		return nil
	}}
	session := cli.NewSession(cli.Streams{Out: io.Discard, Err: io.Discard})
	return Agent{Session: session, Site: site.Site{Kubectl: client, Set: "etcd"}, Pod: "etcd-0", Container: site.SidecarContainer}
}

func TestTheCapabilitiesOfOlderBuilds(t *testing.T) {
	builds := [][]string{nil, {"restore"}, {"restore", "undelete"}} // 0.1.0, and the two previews
	for capability, want := range map[string][3]Support{
		"restore":               {Unsupported, Supported, Supported},
		"--list":                {Unsupported, Supported, Supported},
		"--from-cluster":        {Unsupported, Supported, Supported},
		"--decryption-key":      {Unsupported, Unsupported, Supported},
		"--new-volume":          {Unsupported, Unsupported, Supported},
		"--reset-root-password": {Unsupported, Unsupported, Supported},
		"--to-revision":         {Unsupported, Unsupported, Supported},
		"--to-time":             {Unsupported, Unsupported, Supported},
		"--for-plugin":          {Unsupported, Unsupported, Unsupported},
		"--source-cluster":      {Unsupported, Unsupported, Unsupported},
	} {
		for i, commands := range builds {
			if got := (&olderBuild{commands: commands}).agent().Supports(t.Context(), capability); got != want[i] {
				t.Errorf("with the commands %q, the support for %s is %d, want %d", commands, capability, got, want[i])
			}
		}
	}
}

func TestOnlyItsOwnWordsProveThatAnAgentIsOfTheFirstRelease(t *testing.T) {
	for help, want := range map[olderOutput]bool{
		{err: "etcd-usher: no such command: restore", code: 2}: true,
		{out: "etcd-usher: no such command: restore", code: 2}: true,
		{err: "etcd-usher: no such command: rescue", code: 2}:  false,
		{err: "panic", code: 2}:                                false,
		{code: 137}:                                            false,
		{}:                                                     false,
	} {
		build := &olderBuild{outputs: map[string]olderOutput{"restore --help": help}}
		if got := build.agent().IsFirstRelease(t.Context()); got != want {
			t.Errorf("after %+v: got %v", help, got)
		}
	}
}

func isSameJSON(got []byte, want string) bool {
	if got == nil || want == "" {
		return got == nil && want == ""
	}
	var first, second any
	return json.Unmarshal(got, &first) == nil && json.Unmarshal([]byte(want), &second) == nil && reflect.DeepEqual(first, second)
}

func TestResultsAreDerivedFromTheTextOfOlderBuilds(t *testing.T) {
	const (
		success   = `{"ok":true,"message":null}`
		preflight = "preflight --output=table"
		removed   = "who was to go is out: stop its pod\n"
		findings  = "stop  a peer (10.0.0.1) is down (silent)\n      IGNORED by --ignore\nnote  slow (far-away)\nok  fine (good)\n"
	)
	for _, test := range []struct {
		request, called string
		output          olderOutput
		want            string // empty is no result
		exitCode        int
	}{
		{"verify", "verify", olderOutput{out: "all voters hold the same keys\n"}, success, 0},
		{"verify", "verify", olderOutput{out: "comparing\n"}, "", 1},
		{"verify", "verify", olderOutput{out: "all voters hold the same keys\n", code: 3}, "", 3},
		{"shrink --keep=5", "shrink --keep=5", olderOutput{out: "the files are small"}, success, 0},
		{"shrink", "shrink", olderOutput{out: "the files are no larger than they have to be"}, success, 0},
		{"snapshot /b", "snapshot /b", olderOutput{err: "saved, SHA-256 " + strings.Repeat("a", 64)}, success, 0},
		{"snapshot /b", "snapshot /b", olderOutput{err: "saved, SHA-256 aaaa"}, "", 1},
		{"snapshot /b --check", "snapshot /b --check", olderOutput{out: "/b is whole: 1.0 MB"}, success, 0},
		{"changes", "changes", olderOutput{out: "put a\nRead revisions 1 to 5\n"}, success, 0},
		{"changes", "changes", olderOutput{out: "There is no change\n"}, success, 0},
		{"changes", "changes", olderOutput{out: "put Read revisions\n"}, "", 1},
		{"remove-member a1", "retire a1", olderOutput{out: removed}, `{"ok":true,"members":[]}`, 0},
		{"remove-member a1", "retire a1", olderOutput{out: "would remove b (x) (a1, a voter)\n" + removed}, `{"ok":true,"members":["a1"]}`, 0},
		{"remove-member a1", "retire a1", olderOutput{out: "would transfer the leadership\n" + removed}, "", 1},
		{"remove-member a1", "retire a1", olderOutput{out: "would remove b (a1, a voter)\n"}, "", 1},
		{"preflight", preflight, olderOutput{out: "Nothing stops the move; go on\n"}, `{"ok":true,"findings":[],"has_ignored":false}`, 0},
		{"preflight", preflight, olderOutput{out: findings, err: "To mend before the move: 1\n", code: 3},
			`{"ok":false,"findings":["silent","far-away"],"has_ignored":true}`, 0},
		{"preflight", preflight, olderOutput{out: findings}, "", 0},
		{"preflight", preflight, olderOutput{code: 2}, "", 2},
	} {
		words := strings.Fields(test.request)
		build := &olderBuild{outputs: map[string]olderOutput{test.called: test.output}}
		reply := build.agent().CallForText(t.Context(), Request{Command: words[0], Args: words[1:]})
		if !isSameJSON(reply.Result, test.want) || reply.ExitCode != test.exitCode {
			t.Errorf("%s after %+v: got %s with exit code %d, want %s with %d",
				test.request, test.output, reply.Result, reply.ExitCode, test.want, test.exitCode)
		}
	}
}

func TestAPreviewPrintsItsOwnJSONResult(t *testing.T) {
	const result = `{"ok":true,"revision":7}`
	build := &olderBuild{commands: []string{"restore"}, outputs: map[string]olderOutput{"verify --output=json": {out: result}}}
	if reply := build.agent().Call(t.Context(), Request{Command: "verify"}); string(reply.Result) != result {
		t.Errorf("got %+v", reply)
	}
}

func TestTheTextOfOlderBuildsIsShownAsACurrentOneWouldPrintIt(t *testing.T) {
	text := "Our peer port is open. Run: preflight --reach=http://a:2380\nwho was to go is out: stop it\nok\nNothing stops the move; go on"
	build := &olderBuild{outputs: map[string]olderOutput{"preflight --output=table": {out: text}}}
	var shown []string
	build.agent().CallForText(t.Context(), Request{Command: "preflight", OnText: func(line string) { shown = append(shown, line) }})
	if want := []string{`{"reach":"http://a:2380"}`, "stop it", "ok"}; !slices.Equal(shown, want) {
		t.Errorf("got %q, want %q", shown, want)
	}
}

func TestOlderArchives(t *testing.T) {
	const result, success = `{"message":"deleted"}`, `{"ok":true,"message":"deleted"}`
	for name, test := range map[string]struct {
		args        string
		json, table olderOutput
		want, shown string
		calls       int
	}{
		"a list":           {"", olderOutput{out: result}, olderOutput{out: "2 archives (1 MB)"}, success, "2 archives (1 MB)", 2},
		"a lost table":     {"", olderOutput{out: result}, olderOutput{}, "", "", 2},
		"a dry run":        {" --delete=a --dry-run", olderOutput{out: result}, olderOutput{out: "1 archive ("}, success, "1 archive (", 2},
		"a deletion":       {" --delete=a", olderOutput{out: result}, olderOutput{}, success, "deleted", 1},
		"a refusal":        {" --delete=a", olderOutput{out: result, code: 3}, olderOutput{}, `{"ok":false,"message":"deleted"}`, "", 1},
		"a truncated JSON": {" --delete=a", olderOutput{out: result[:5]}, olderOutput{}, "", "", 1},
	} {
		build := &olderBuild{outputs: map[string]olderOutput{"archives --output=json" + test.args: test.json, "archives" + test.args: test.table}}
		var shown string
		request := Request{Command: "archives", Args: strings.Fields(test.args), OnText: func(line string) { shown += line }}
		reply := build.agent().CallForText(t.Context(), request)
		if !isSameJSON(reply.Result, test.want) || shown != test.shown || len(build.inputs) != test.calls {
			t.Errorf("%s: got %s and the text %q after %d calls", name, reply.Result, shown, len(build.inputs))
		}
	}
}

func TestTheJSONOutputConfirmsTheRowsOfAnOlderSnapshotList(t *testing.T) {
	const (
		listed = `{"snapshots":[{}],"changes":{"ranges":[{}],"gaps":[{}]}}`
		table  = "TAKEN  SIZE\n2026-12-31T23:59:00Z  1 MB\nrestorable  1 to 5\ngap  6 to 7\n"
	)
	for name, test := range map[string]struct {
		json, table string
		want        bool
	}{
		"complete":          {listed, table, true},
		"empty":             {`{"snapshots":[]}`, "", true},
		"a truncated table": {listed, table[:strings.Index(table, "gap")], false},
		"a truncated JSON":  {listed[:20], table, false},
	} {
		build := &olderBuild{commands: []string{"restore"}, outputs: map[string]olderOutput{
			"snapshot --output=json /b --list": {out: test.json}, "snapshot /b --list": {out: test.table},
		}}
		request := Request{Command: "snapshot", Args: []string{"/b", "--list"}, Input: strings.NewReader("key")}
		if reply := build.agent().CallForText(t.Context(), request); reply.OK != test.want {
			t.Errorf("%s: got %+v", name, reply)
		}
		if test.want && !slices.Equal(build.inputs, []string{"key", "key"}) {
			t.Errorf("%s: the calls got the inputs %q", name, build.inputs)
		}
	}
}

func TestPermitInProse(t *testing.T) {
	command := func(permit string) string {
		return " kubectl patch configmap etcd-usher --type=merge -p 'data: {permit: " + permit + "}'"
	}
	for message, want := range map[string][2]string{
		"Next:" + command("archive=etcd-1"):           {"archive=etcd-1", "etcd-usher"},
		"Seen:" + command("found") + command("join"):  {"join", "etcd-usher"},
		"Next: kubectl patch configmap etcd-usher -p": {},
	} {
		if permit, configMap := PermitInProse(message); [2]string{permit, configMap} != want {
			t.Errorf("%q: got %q and %q, want %q", message, permit, configMap, want)
		}
	}
}

func TestOlderSteps(t *testing.T) {
	const line = "remove 2 a1 move-remove from the old side to the new side\n"
	step := func(text string) []OlderStep { return []OlderStep{{"remove", "2", "a1", "move-remove", text}} }
	for _, test := range []struct {
		output     olderOutput
		isRollback bool
		want       []OlderStep
	}{
		{olderOutput{out: line}, false, step("from the old side to the new side")},
		{olderOutput{out: line}, true, step("from the new side to the old side")},
		{olderOutput{out: line, code: 1}, false, nil},
		{olderOutput{out: line + "remove 2 a"}, false, nil},
		{olderOutput{}, false, nil},
	} {
		build := &olderBuild{outputs: map[string]olderOutput{"move --dry-run": test.output}}
		got, ok := build.agent().OlderSteps(t.Context(), test.isRollback, "--dry-run")
		if !slices.Equal(got, test.want) || ok != (test.want != nil) {
			t.Errorf("%+v: got %+v and %v", test, got, ok)
		}
	}
}

func TestRefuseNewerFlags(t *testing.T) {
	for flags, want := range map[string]string{
		"--yes --join":                     "",
		"--yes --from-cluster=c1 -":        "",
		"--yes --join=c0fe":                "--join=c0fe",
		"--reset-root-password --again":    "--reset-root-password",
		"--to-time=now --decryption-key=-": "--to-time",
		"--decryption-key=- -":             "--decryption-key",
	} {
		err := (&olderBuild{commands: []string{"restore"}}).agent().RefuseNewerFlags(t.Context(), strings.Fields(flags))
		if (err != nil) != (want != "") || (err != nil && !strings.Contains(err.Error(), "too old for "+want+". ")) {
			t.Errorf("%s: got %v, want a refusal of %q", flags, err, want)
		}
		if err := (&olderBuild{commands: []string{"undelete"}}).agent().RefuseNewerFlags(t.Context(), strings.Fields(flags)); err != nil {
			t.Errorf("%s: an agent that has the flags gets %v", flags, err)
		}
	}
}

func TestOlderRescue(t *testing.T) {
	const newest = "etcd-1 (a1, a voter): its volume has the newest data that is left. Next: restore it"
	for text, want := range map[string]OlderRescue{
		"MEMBER  ID\n" + newest:        {Newest: OlderVolume{"etcd-1", "a1"}},
		newest + "\n" + newest:         {},
		"etcd-usher rescue: " + newest: {},
		newest[:60]:                    {},
		"etcd-usher rescue: no volume with data was heard of": {HasNoVolume: true},
	} {
		want.Text = text
		if got := olderRescue(text); got != want {
			t.Errorf("got %+v, want %+v", got, want)
		}
	}
}

func TestOlderCheck(t *testing.T) {
	const intact = "s3://b/1.db is whole: 20.5 kB, SHA-256 5ba"
	for output, want := range map[olderOutput]OlderCheck{
		{out: intact}: {Snapshot: "s3://b/1.db"},
		{out: intact + "\nwarning: there is no room to restore it here"}: {},
		{out: intact[:24]}:                           {IsLost: true},
		{out: "AWS_ACCESS_KEY_ID is wrong", code: 1}: {MentionsCredentials: true},
		{out: "no such bucket", code: 1}:             {},
	} {
		want.Text = output.out
		if got := olderCheck(output.out, output.code); got != want {
			t.Errorf("got %+v, want %+v", got, want)
		}
	}
}

func TestTheCredentialsOfAnOlderCheckAreItsInput(t *testing.T) {
	const credentials = "AWS_SECRET_ACCESS_KEY = secret\n"
	build := &olderBuild{outputs: map[string]olderOutput{"snapshot s3://b --check --s3-credentials=-": {out: "a\n", err: "\x1bb\n"}}}
	if check := build.agent().CheckOlderSnapshot(t.Context(), "s3://b", credentials); check.Text != "a\nb" {
		t.Errorf("got %+v", check)
	}
	if !slices.Equal(build.inputs, []string{credentials}) {
		t.Errorf("the input was %q", build.inputs)
	}
}

func TestOlderUpload(t *testing.T) {
	const truncated, full = "etcd-usher receive: what came is no whole snapshot", "etcd-usher receive: cannot write file:/a"
	for text, want := range map[string]OlderUpload{
		"a warning\nfile:/var/lib/etcd/sent.db": {Location: "file:/var/lib/etcd/sent.db"},
		truncated:                               {Refusal: truncated, IsTruncated: true},
		full:                                    {Refusal: full},
		`container not found ("usher")`:         {},
	} {
		if got := olderUpload(text); got != want {
			t.Errorf("%q: got %+v, want %+v", text, got, want)
		}
	}
}
