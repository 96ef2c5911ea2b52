// Package postrenderer is `kubectl usher inject --for-helm`: it installs the plugin as a post-renderer of Helm.
//
// Helm 3 takes the path of a program without arguments. Helm 4 takes the name of a plugin, whose manifest Helm 3 rejects.
package postrenderer

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/kubectl"
	"etcd-usher/plugin/internal/version"
)

const (
	pluginName = "etcd-usher-inject"
	scriptName = "post-render"
	helmLimit  = 2 * time.Minute
)

// script also writes the messages to the terminal. Helm 3 shows them only after a failure, and Helm 4 never does.
const script = `#!/bin/sh
{ report=$(%s inject "$@" 2>&1 >&3); status=$?; } 3>&1
printf '%%s\n' "$report" >&2
case $status/%s in [1-9]*/v3.*) ;; *) printf '%%s\n' "$report" 2>/dev/null >/dev/tty ;; esac
exit $status
`

const pluginManifest = `apiVersion: v1
type: postrenderer/v1
name: ` + pluginName + `
version: ` + version.Plugin + `
runtime: subprocess
runtimeConfig:
  platformCommand:
    - command: ${HELM_PLUGIN_DIR}/` + scriptName + `
`

// PluginPath returns the path under which Helm can run this plugin later. `invokedAs` is the first word of its command
// line. Links are not resolved, because krew deletes their target in an upgrade. In a checkout, the path is that of the
// launcher, which rebuilds the program when needed.
func PluginPath(invokedAs string) (string, error) {
	if launcher := os.Getenv("KUBECTL_USHER_LAUNCHER"); launcher != "" {
		return launcher, nil
	}
	return kubectl.Locate(invokedAs)
}

// Helm is the helm for which the post-renderer is installed.
type Helm struct {
	Program string
	Errors  io.Writer // gets its standard error
}

// Install writes a script that runs the program `plugin` into Helm's directories, and returns the value for
// --post-renderer. Its errors are complete messages.
func (h Helm) Install(ctx context.Context, plugin string) (string, error) {
	helmVersion, err := h.ask(ctx, "version", "--template", "{{.Version}}")
	if err != nil {
		return "", cli.Failf("cannot read helm's version.")
	}
	isHelm3 := strings.HasPrefix(helmVersion, "v3.")
	parent, err := h.directory(ctx, isHelm3)
	if err != nil || parent == "" {
		return "", cli.Failf("cannot find helm's directories: see `helm env`.")
	}
	directory := filepath.Join(parent, pluginName)
	scriptPath := filepath.Join(directory, scriptName)
	err = replaceFile(scriptPath, fmt.Sprintf(script, cli.ShellWords(plugin), cli.ShellWords(helmVersion)), 0o700)
	if err == nil && !isHelm3 {
		err = replaceFile(filepath.Join(directory, "plugin.yaml"), pluginManifest, 0o600)
	}
	switch {
	case err != nil:
		return "", cli.Failf("cannot write to %s.", directory)
	case isHelm3:
		return scriptPath, nil
	}
	return pluginName, nil
}

func (h Helm) directory(ctx context.Context, isHelm3 bool) (string, error) {
	if isHelm3 {
		return h.ask(ctx, "env", "HELM_DATA_HOME")
	}
	list, err := h.ask(ctx, "env", "HELM_PLUGINS")
	first, _, _ := strings.Cut(list, string(os.PathListSeparator))
	return first, err
}

func (h Helm) ask(ctx context.Context, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, helmLimit)
	defer cancel()
	output, err := kubectl.Process{Program: h.Program, Args: args, Stderr: h.Errors}.Output(ctx)
	return strings.TrimRight(string(output), "\r\n"), err
}

// replaceFile renames a new file, because another helm may be running the present one.
func replaceFile(name, content string, mode os.FileMode) error {
	if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
		return err
	}
	file, err := os.CreateTemp(filepath.Dir(name), filepath.Base(name)+".")
	if err != nil {
		return err
	}
	_, err = file.WriteString(content)
	if err = errors.Join(err, file.Chmod(mode), file.Close()); err == nil {
		err = os.Rename(file.Name(), name)
	}
	if err != nil {
		return errors.Join(err, os.Remove(file.Name()))
	}
	return nil
}
