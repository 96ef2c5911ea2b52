package snapshot

import (
	"context"
	"io"
	"strings"
	"testing"

	"etcd-usher/plugin/internal/backup"
	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/kubectl"
	"etcd-usher/plugin/internal/site"
)

func TestValidRequests(t *testing.T) {
	for line, want := range map[string]request{
		"save":             {action: save, isLocal: true},
		"save a.db":        {action: save, place: "a.db", isLocal: true},
		"save dir/":        {action: save, place: "dir/", isLocal: true},
		"save s3://b/p":    {action: save, place: "s3://b/p"},
		"save file:/dir":   {action: save, place: "file:/dir"},
		"list":             {action: list},
		"list /backups/":   {action: list, place: "/backups/"},
		"verify":           {action: verify},
		"verify a.db":      {action: verify, place: "a.db", isLocal: true},
		"verify file:a.db": {action: verify, place: "file:a.db"},
	} {
		if got, err := parseRequest(strings.Fields(line), &backup.Options{}); err != nil || got != want {
			t.Errorf("%q: got %+v, %v", line, got, err)
		}
	}
	for _, line := range []string{"verify", "verify s3://b/p"} {
		if _, err := parseRequest(strings.Fields(line), &backup.Options{KeyFile: "key", FromCluster: "c1"}); err != nil {
			t.Errorf("%q with both flags: %v", line, err)
		}
	}
}

func TestInvalidRequests(t *testing.T) {
	for _, row := range []struct {
		line    string
		options backup.Options
		message string
	}{
		{line: "", message: "needs an action"},
		{line: "restore a.db", message: "restore --from a.db"},
		{line: "listt", message: `Did you mean "list"?`},
		{line: "save a b", message: `"b": snapshot save takes one`},
		{line: "save -", message: "neither a file"},
		{line: "save gs://b", message: "neither a file"},
		{line: "list file:///dir", message: "neither a file"},
		{line: "list backups", message: "not a backup location"},
		{line: "save", options: backup.Options{KeyFile: "key"}, message: "needs no private key"},
		{line: "list", options: backup.Options{FromCluster: "c1"}, message: "--from-cluster is only"},
		{line: "verify a.db", options: backup.Options{FromCluster: "c1"}, message: "--from-cluster is only"},
	} {
		_, err := parseRequest(strings.Fields(row.line), &row.options)
		if cli.CodeOf(err) != cli.Usage || !strings.Contains(err.Error(), row.message) {
			t.Errorf("%q: got %v, want %q", row.line, err, row.message)
		}
	}
}

func TestAConfiguredPathIsInThePods(t *testing.T) {
	for place, want := range map[string]string{"/backups": "file:/backups", "file:/a": "file:/a", "s3://b/p": "s3://b/p"} {
		if got := inPods(place); got != want {
			t.Errorf("%q: got %q", place, got)
		}
	}
}

func TestIsEncoded(t *testing.T) {
	for beginning, want := range map[string]bool{"age-": true, "\x1f\x8b\x08\x00": true, "\x00\x00\x00\x00": false, "age": false, "": false} {
		if got := isEncoded([]byte(beginning)); got != want {
			t.Errorf("%q: got %v", beginning, got)
		}
	}
}

func TestScheduledLocation(t *testing.T) {
	const configured = `{"spec":{"template":{"spec":{"containers":[{"name":"usher","env":[{"name":"USHER_SNAPSHOT_TO","value":"/b"}]}]}}}}`
	for _, row := range []struct {
		name, output, want string
		err                error
		code               cli.Code
	}{
		{name: "configured", output: configured, want: "/b"},
		{name: "not configured", output: "{}", code: cli.Usage},
		{name: "deleted StatefulSet", code: cli.Usage},
		{name: "failed read", err: &kubectl.Error{ExitCode: 1}, code: cli.Failed},
	} {
		fake := func(_ context.Context, process kubectl.Process) error {
			_, _ = io.WriteString(process.Stdout, row.output)
			return row.err
		}
		got, err := scheduledLocation(t.Context(), site.Site{Kubectl: kubectl.Client{Fake: fake}, Set: "etcd"})
		if got != row.want || cli.CodeOf(err) != row.code {
			t.Errorf("%s: got %q, %v", row.name, got, err)
		}
	}
}
