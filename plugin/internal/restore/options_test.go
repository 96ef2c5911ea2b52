package restore

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/command"
)

// runLine runs a whole command line, and returns its standard output and standard error.
func (c *cluster) runLine(line string) (code cli.Code, stdout, stderr string) {
	var out, errors strings.Builder
	env := command.NewEnv(cli.Streams{In: strings.NewReader(""), Out: &out, Err: &errors})
	env.Context, env.Kubectl.Fake = "west", c.kubectl
	program := command.Program{Env: env, Sections: []command.Section{{Commands: []*command.Command{Command(env), RescueCommand(env)}}}}
	code = program.Run(strings.Fields(line))
	return code, out.String(), errors.String()
}

func TestAUsageErrorNamesItsCauseAndMakesNoCall(t *testing.T) {
	for line, want := range map[string]string{
		"restore":                               "--from is required",
		"restore --from missing.db":             "missing.db: no such file",
		"restore --from file:relative":          "no such file",
		"restore --from s3://b/p --join":        "use only one",
		"restore --wait --cancel":               "use only one",
		"restore --wait --reset-root-password":  "cannot be combined with --wait",
		"restore --join --to-revision 5":        "--to-revision cannot be combined with --join",
		"restore --join=":                       "not a cluster ID",
		"restore --join=1":                      "not a cluster ID",
		"restore --join=west":                   "not a cluster ID",
		"restore --join=0123456789abcdef0":      "not a cluster ID",
		"restore --join c0fe":                   "--join=c0fe",
		"restore etcd.db":                       "restore --from etcd.db",
		"restore --gone etcd-0 backups/etcd":    "restore --from backups/etcd",
		"rescue --gone etcd-0 etcd-1":           "with commas",
		"rescue --from etcd.db":                 "selects the newest volume automatically",
		"rescue --to-time 2026-12-31T23:59:00Z": "no such flag",
	} {
		c := newCluster(1)
		if code, _, stderr := c.runLine(line); code != cli.Usage || !strings.Contains(stderr, want) || len(c.calls) > 0 {
			t.Errorf("%s: exit code %d after %d calls, with %q; want %q", line, code, len(c.calls), stderr, want)
		}
	}
}

func TestTheFlagsThatTheAgentGets(t *testing.T) {
	for line, want := range map[string]string{
		"rescue -y":                  "etcd-0 --yes --from-volume",
		"rescue -y --dry-run":        "etcd-0 --dry-run --from-volume",
		"restore -y --join":          "etcd-0 --yes --join",
		"restore -y --join=true":     "etcd-0 --yes --join",
		"restore -y --join=c0fe":     "etcd-0 --yes --join=c0fe",
		"restore -y --cancel":        "etcd-0 --cancel",
		"restore --cancel --dry-run": "etcd-0 --dry-run --cancel",
		"restore --wait --dry-run":   "etcd-0",
		"rescue -y --gone etcd-0,a1 --gone=etcd-1 --reset-root-password --again --allow-older": "etcd-2 --gone=etcd-0,a1,etcd-1 --yes " +
			"--allow-older --again --reset-root-password --from-volume",
		"restore -y --from file:/b --to-revision 5 --from-cluster c1": "etcd-0 --yes --from-cluster=c1 --to-revision=5 file:/b",
	} {
		c := newCluster(3, says(stepDone, reasonComplete))
		if code, _, stderr := c.runLine(line); code != cli.Success {
			t.Errorf("%s: exit code %d: %s", line, code, stderr)
		}
		expectLines(t, line, c.asked, want)
	}
}

func TestTheJSONResult(t *testing.T) {
	const refusal = `"the rescue was refused (foreign-record). Nothing was changed."`
	for name, test := range map[string]struct {
		answer reply
		want   string
	}{
		"success": {
			says(stepDone, reasonComplete, "revision", 7),
			`{"ok":true,"error":null,"step":"done","reason":"restore-complete","revision":7}`,
		},
		"failure": {says(stepFail, "restore-withdrawn"), `{"ok":false,"error":null,"step":"fail","reason":"restore-withdrawn"}`},
		"no step": {
			reply{out: `{"ok":false,"reason":"foreign-record"}`, code: 3},
			`{"ok":false,"error":` + refusal + `,"step":"refuse","reason":"foreign-record"}`,
		},
		"no answer": {
			reply{out: `{"step":"done"`},
			`{"ok":false,"message":"no response from etcd-usher in etcd-0. Nothing was changed."}`,
		},
	} {
		_, stdout, _ := newCluster(1, test.answer).runLine("rescue -o json")
		var got, want any
		if json.Unmarshal([]byte(stdout), &got) != nil || json.Unmarshal([]byte(test.want), &want) != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: printed %s, want %s", name, stdout, test.want)
		}
	}
}

func TestARefusalEndsWithItsNextStep(t *testing.T) {
	refused := says(stepRefuse, "rescue-may-return")
	refused.err = "etcd-2 does not respond. Next: start its pod\n"
	code, stdout, stderr := newCluster(3, refused).runLine("rescue -y")
	if code != cli.Refused || !strings.HasSuffix(stderr, "Nothing was changed.\nNext: start its pod\n") ||
		!strings.Contains(stdout, "etcd-2 does not respond.\n") || strings.Contains(stdout, "start its pod") {
		t.Errorf("got %d, %q and %q", code, stdout, stderr)
	}
}
