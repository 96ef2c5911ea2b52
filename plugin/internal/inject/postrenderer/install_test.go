package postrenderer

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"etcd-usher/plugin/internal/kubectl"
)

func writeProgram(t *testing.T, name, body string) string {
	t.Helper()
	if err := replaceFile(name, "#!/bin/sh\n"+body+"\n", 0o700); err != nil {
		t.Fatal(err)
	}
	return name
}

func TestTheInstalledScriptRunsThePlugin(t *testing.T) {
	for _, test := range []struct {
		version, directory string
		isPlugin           bool
	}{{"v3.19.0", "data", false}, {"v4.0.4", "plugins", true}} {
		t.Run(test.version, func(t *testing.T) {
			home := t.TempDir()
			t.Setenv("HOME", home)
			helm := writeProgram(t, filepath.Join(home, "helm"), `case $2 in
				--template) printf `+test.version+` ;; HELM_DATA_HOME) echo "$HOME/data" ;; HELM_PLUGINS) echo "$HOME/plugins:/other" ;; esac`)
			plugin := writeProgram(t, filepath.Join(home, "it's here", "kubectl-usher"), `echo "$*"; cat; echo refused >&2; exit 3`)
			installed := filepath.Join(home, test.directory, pluginName)
			want := filepath.Join(installed, scriptName)
			if test.isPlugin {
				want = pluginName
			}
			if got, err := (Helm{Program: helm}).Install(t.Context(), plugin); got != want || err != nil {
				t.Fatalf("got %q and %v, want %q", got, err, want)
			}
			if _, err := os.Stat(filepath.Join(installed, "plugin.yaml")); (err == nil) != test.isPlugin {
				t.Errorf("only Helm 4 accepts a manifest, but got %v", err)
			}
			script := kubectl.Process{Program: filepath.Join(installed, scriptName), Args: []string{"--set=a"}, Stdin: strings.NewReader("input")}
			output, err := script.Output(t.Context())
			if string(output) != "inject --set=a\ninput" || kubectl.ExitCode(err) != 3 || !strings.Contains(err.Error(), "refused") {
				t.Errorf("got %q and %v", output, err)
			}
		})
	}
}

func TestThePluginsPathOutlivesAnUpgrade(t *testing.T) {
	bin := t.TempDir()
	link := filepath.Join(bin, "kubectl-usher")
	if err := os.Symlink(writeProgram(t, filepath.Join(bin, "v1", "kubectl-usher"), ""), link); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", bin)
	t.Chdir(bin)
	for _, test := range []struct{ launcher, invokedAs, want string }{
		{"", link, link}, {"", "kubectl-usher", link}, {"", "./kubectl-usher", link}, {"/checkout/launcher", link, "/checkout/launcher"},
	} {
		t.Setenv("KUBECTL_USHER_LAUNCHER", test.launcher)
		if got, err := PluginPath(test.invokedAs); got != test.want || err != nil {
			t.Errorf("%+v: got %q and %v", test, got, err)
		}
	}
}
