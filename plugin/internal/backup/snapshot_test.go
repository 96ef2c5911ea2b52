package backup

import (
	"context"
	"crypto/sha256"
	"io"
	"os"
	"runtime"
	"strings"
	"testing"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/kubectl"
)

func withChecksum(content string) string {
	sum := sha256.Sum256([]byte(content))
	return content + string(sum[:])
}

// expectOnlyFile also proves that no partial file remains in the current directory.
func expectOnlyFile(t *testing.T, name, want string) {
	t.Helper()
	if got, err := os.ReadFile(name); err != nil || string(got) != want {
		t.Errorf("%s has %q, %v", name, got, err)
	}
	if files, err := os.ReadDir("."); err != nil || len(files) != 1 {
		t.Errorf("the directory has %v, %v", files, err)
	}
}

func TestIsIntact(t *testing.T) {
	t.Chdir(t.TempDir())
	intact := withChecksum("database")
	for _, row := range []struct {
		name, content string
		want          bool
	}{
		{"intact", intact, true},
		{"larger than one step", withChecksum(strings.Repeat("x", hashStepBytes+1)), true},
		{"truncated", intact[:len(intact)-1], false},
		{"damaged", "D" + intact[1:], false},
		{"only a checksum", withChecksum(""), false},
		{"empty", "", false},
	} {
		createFile(t, "etcd.db", row.content)
		if got, err := IsIntact(t.Context(), "etcd.db"); err != nil || got != row.want {
			t.Errorf("%s: got %v, %v", row.name, got, err)
		}
	}
}

func TestAnExistingFileIsReplacedOnlyByAnIntactSnapshot(t *testing.T) {
	type attempt struct {
		output   string
		exitCode int
	}
	intact := withChecksum("database")
	truncated := attempt{output: withChecksum("a longer database")[:45]}
	for _, row := range []struct {
		name     string
		attempts []attempt
		code     cli.Code
		content  string
	}{
		{"first attempt", []attempt{{intact, 0}}, cli.Success, intact},
		{"third attempt", []attempt{truncated, {intact, 1}, {intact, 0}}, cli.Success, intact},
		{"always truncated", []attempt{truncated, truncated, truncated}, cli.Failed, "old"},
		{"refused", []attempt{{"", 3}}, cli.Refused, "old"},
		{"timed out", []attempt{truncated, {"", 4}}, cli.TimedOut, "old"},
	} {
		t.Run(row.name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			createFile(t, "etcd.db", "old")
			calls := 0
			from := fakeAgent(func(_ context.Context, process kubectl.Process) error {
				next := row.attempts[calls]
				calls++
				if _, err := io.WriteString(process.Stdout, next.output); err != nil || next.exitCode == 0 {
					return err
				}
				return &kubectl.Error{ExitCode: next.exitCode}
			})
			if err := TakeSnapshot(t.Context(), from, "etcd.db"); cli.CodeOf(err) != row.code || calls != len(row.attempts) {
				t.Errorf("got exit code %d after %d calls", cli.CodeOf(err), calls)
			}
			expectOnlyFile(t, "etcd.db", row.content)
		})
	}
}

func TestAnInterruptedDownloadIsNotRepeated(t *testing.T) {
	t.Chdir(t.TempDir())
	createFile(t, "etcd.db", "old")
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var calls []string
	from := fakeAgent(func(_ context.Context, process kubectl.Process) error {
		calls = append(calls, strings.Join(process.Args, " "))
		cancel()
		return ctx.Err()
	})
	err := TakeSnapshot(ctx, from, "etcd.db", "--from-volume")
	if err == nil || strings.Join(calls, "\n") != "exec etcd-0 -c usher -- etcd-usher snapshot - --from-volume" {
		t.Errorf("got %v after %q", err, calls)
	}
	expectOnlyFile(t, "etcd.db", "old")
}

func TestOnlyTheOwnerCanReadAWrittenFile(t *testing.T) {
	t.Chdir(t.TempDir())
	createFile(t, "etcd.db", "old")
	if err := WriteFile("etcd.db", func(*os.File) error { return nil }); err != nil {
		t.Fatal(err)
	}
	info, err := os.Stat("etcd.db")
	if err != nil || info.Size() != 0 || (runtime.GOOS != "windows" && info.Mode().Perm() != 0o600) {
		t.Errorf("got %+v, %v", info, err)
	}
}

func TestCheckOutputFile(t *testing.T) {
	t.Chdir(t.TempDir())
	createFile(t, "etcd.db", "old")
	for name, want := range map[string]string{
		"":             "",
		"new.db":       "",
		"./etcd.db":    "",
		"gs://b/a.db":  "gs://b/a.db is not a file on this machine.",
		"backups/":     "backups/ is not a file on this machine.",
		".":            ". is not a regular file.",
		"missing/a.db": "cannot write to the directory missing.",
	} {
		got := ""
		if err := CheckOutputFile(name); err != nil {
			got = err.Error()
		}
		if got != want {
			t.Errorf("%q: got %q, want %q", name, got, want)
		}
	}
	expectOnlyFile(t, "etcd.db", "old")
}
