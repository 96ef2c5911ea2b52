package mergevalues

import (
	"os"
	"path/filepath"
	"testing"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/commandtest"
)

const original = "auth: {enabled: true} # ours\nextraArgs: [--log-level=warn]\n"

func TestTheFileChangesOnlyAfterValidInput(t *testing.T) {
	for _, test := range []struct {
		input, flags string
		code         cli.Code
		says, want   string
	}{
		{"auth: {autoEnable: true}", "", cli.Success, "added auth.autoEnable", "auth: {enabled: true, autoEnable: true} # ours\nextraArgs: [--log-level=warn]\n"},
		{"extraArgs: []", "", cli.Success, "has lost entries", "auth: {enabled: true} # ours\nextraArgs: []\n"},
		{"", "--remove extraArgs -o json", cli.Success, `"changes":[{"path":"extraArgs","action":"removed"}]`, "auth: {enabled: true} # ours\n"},
		{"auth: {enabled: true}", "", cli.Success, "is unchanged", original},
		{"", "--remove join", cli.Success, "has no join", original},
		{"", "", cli.Usage, "has no values", original},
		{"auth.enabled=false", "", cli.Usage, "not a YAML mapping", original},
		{"a: 1", "changes.yaml", cli.Usage, "needs one file", original},
	} {
		folder := t.TempDir()
		file, link := filepath.Join(folder, "values.yaml"), filepath.Join(folder, "link.yaml")
		if os.WriteFile(file, []byte(original), 0o640) != nil || os.Symlink(file, link) != nil {
			t.Fatal("cannot write the file")
		}
		(&commandtest.Cluster{Input: test.input}).Run(t, Command, link+" "+test.flags).Expect(test.code, test.says)
		got, _ := os.ReadFile(file)
		info, err := os.Stat(file)
		if entries, _ := os.ReadDir(folder); err != nil || string(got) != test.want || info.Mode() != 0o640 || len(entries) != 2 {
			t.Errorf("%q %s: got %v, %v, and:\n%s", test.input, test.flags, err, entries, got)
		}
	}
}

func TestAMissingFileIsNotCreated(t *testing.T) {
	file := filepath.Join(t.TempDir(), "mistyped.yaml")
	(&commandtest.Cluster{Input: "a: 1"}).Run(t, Command, file).Expect(cli.Usage, "does not exist")
	if _, err := os.Stat(file); err == nil {
		t.Error("the file exists")
	}
}

func TestAnEmptyFileIsRefused(t *testing.T) {
	file := filepath.Join(t.TempDir(), "values.yaml")
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	(&commandtest.Cluster{Input: "a: 1"}).Run(t, Command, file).Expect(cli.Refused, "it is empty")
}
