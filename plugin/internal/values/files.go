package values

import (
	"cmp"
	"context"
	"os"
	"time"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/kubectl"
	"etcd-usher/plugin/internal/valuesfile"
)

const (
	releaseAnnotation = "meta.helm.sh/release-name"
	helmLimit         = 30 * time.Second
)

// hasContent is true for a regular file that is readable and not empty.
func hasContent(path string) bool {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() || info.Size() == 0 {
		return false
	}
	file, err := os.Open(path)
	return err == nil && file.Close() == nil
}

// readFiles merges the files as `helm --values` does.
func readFiles(paths []string) (tree, error) {
	merged := tree{}
	for _, path := range paths {
		values, err := readFile(path)
		if err != nil {
			return nil, cli.Failf("cannot read the values in %s: %v", path, err)
		}
		merge(merged, values)
	}
	return merged, nil
}

func readFile(path string) (tree, error) {
	text, err := valuesfile.ReadFile(path)
	if err != nil {
		return nil, err
	}
	return parseTree(text)
}

func findHelm() (program string, err error) {
	program = cmp.Or(os.Getenv("HELM_BIN"), "helm")
	if !kubectl.IsInstalled(program) {
		return "", cli.Failf("--values needs helm 3 or 4 on the PATH.")
	}
	return program, nil
}

// readInstalled returns the values of a release, or nil if Helm cannot provide them, as under Argo CD. It does not ask
// Helm if the user has given kubectl flags, because those could select another cluster than Helm does.
func readInstalled(ctx context.Context, helm string, client kubectl.Client, release string) tree {
	if release == "" || len(client.Flags) > 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, helmLimit)
	defer cancel()
	args := []string{"--kube-context", client.Context, "-n", client.Namespace, "get", "values", release, "-o", "yaml"}
	output, err := kubectl.Process{Program: helm, Args: args}.Output(ctx)
	if err != nil {
		return nil
	}
	installed, err := parseTree(output)
	if err != nil {
		return nil
	}
	return installed
}
