package migrate

import (
	"strings"
	"testing"

	"etcd-usher/plugin/internal/agent"
	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/etcdflags"
	"etcd-usher/plugin/internal/names"
)

func TestTheVerdictOfTheChecks(t *testing.T) {
	passes, fails := agent.Reply{OK: true, Result: []byte(`{"ok":true}`)}, agent.Reply{Result: []byte(`{"ok":false}`), ExitCode: 3}
	for name, test := range map[string]struct {
		target        agent.Reply
		isUnreachable bool
		want          cli.Code
	}{
		"all pass":                           {target: passes, want: cli.Success},
		"a check fails":                      {target: fails, want: cli.Refused},
		"the source cannot connect":          {target: passes, isUnreachable: true, want: cli.Refused},
		"exit code 0 without a result":       {want: cli.Failed},
		"exit code 3 without a result":       {target: agent.Reply{ExitCode: 3}, want: cli.Failed},
		"a name that cannot be ignored":      {target: agent.Reply{Result: fails.Result, ExitCode: 2}, want: cli.Usage},
		"no result, and a source has failed": {isUnreachable: true, want: cli.Refused},
	} {
		if err := overallVerdict(test.target, test.isUnreachable).err(); cli.CodeOf(err) != test.want {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

func TestOnlyAnExplicitResultHidesTheFindingsOfASourcePod(t *testing.T) {
	for result, want := range map[string]bool{`{"has_ignored":false}`: true, `{"has_ignored":true}`: false, `{}`: false} {
		if got := passedWithoutException(agent.Reply{OK: true, Result: []byte(result)}); got != want {
			t.Errorf("%s: got %v", result, got)
		}
	}
}

func TestWhatEtcdctlProves(t *testing.T) {
	for _, test := range []struct {
		output    string
		isIgnored bool
		want      verdict
		text      string
	}{
		{"lookup db-0: no such host", false, blocked, "stop  the source cannot reach"},
		{"lookup db-0: no such host", true, passed, "IGNORED by --ignore-checks"},
		{"exec: executable file not found in $PATH", false, notChecked, "neither etcd-usher nor etcdctl"},
		{"Error from server (Forbidden): no", false, notChecked, "pods/exec"},
		{"context deadline exceeded", false, passed, ""},
	} {
		got, text := etcdctlFinding(test.output, "http://db-0:2380", "HOSTS", test.isIgnored)
		if got != test.want || !strings.Contains(text, test.text) || (text == "") != (test.text == "") {
			t.Errorf("%s: got %v, %q", test.output, got, text)
		}
	}
}

func TestWhichLineAnnouncesThePeerPort(t *testing.T) {
	for line, want := range map[string]string{`{"reach":"http://a:2380"}`: "http://a:2380", `{"reach":"http://a`: "", "cannot reach a": ""} {
		if got := announcedURL(line); got != want {
			t.Errorf("%s: got %q", line, got)
		}
	}
}

func TestWhichSettingsPreflightCompares(t *testing.T) {
	settings := etcdflags.FromWords([]string{"--name=a --data-dir=/d --peer-trusted-ca-file=/ca --config-file=/c --metrics= --max-txn-ops 9"})
	settings = append(settings, etcdflags.Flag{Name: "cors", Value: "a b"})
	if got := comparedFlags(settings); got != "--name=a --peer-trusted-ca-file=/ca --config-file=/c --max-txn-ops=9 " {
		t.Errorf("got %q", got)
	}
}

func TestEachPodIsProbedAtOneAddress(t *testing.T) {
	addresses := []names.Address{{Pod: "a", Host: "192.0.2.1"}, {Pod: "a", Host: "192.0.2.2"}, {Pod: "b", Host: "2001:db8::1"}}
	if got := peerURLs(addresses); got != "http://192.0.2.1:2380,http://[2001:db8::1]:2380" {
		t.Errorf("got %q", got)
	}
}
