package report

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/command"
	"etcd-usher/plugin/internal/kubectl"
	"etcd-usher/plugin/internal/site"
)

const testPod = `{"metadata":{"name":"etcd-0"},"spec":{"containers":[{"name":"usher"},{"name":"etcd","args":["SECRET"]}],
	"volumes":[{"persistentVolumeClaim":{"claimName":"data"}}]}}`

// answering is a kubectl that prints the answer whose key is in its command line. It fails any other call.
func answering(answers map[string]string) func(context.Context, kubectl.Process) error {
	return func(_ context.Context, process kubectl.Process) error {
		for part, answer := range answers {
			if strings.Contains(strings.Join(process.Args, " "), part) {
				_, err := io.WriteString(process.Stdout, answer)
				return err
			}
		}
		if process.Stderr != nil {
			_, _ = io.WriteString(process.Stderr, "cannot reach https://me:SECRET@proxy\n")
		}
		return &kubectl.Error{ExitCode: 1}
	}
}

func runReport(ctx context.Context, file string, answers map[string]string) error {
	env := command.NewEnv(cli.Streams{Out: io.Discard, Err: io.Discard})
	env.Context, env.Kubectl.Fake = "west", answering(answers)
	defer env.Progress("")
	return Command(env).Run(ctx, []string{file})
}

// filesIn returns the regular files by their path below the top directory.
func filesIn(t *testing.T, file string) map[string]string {
	t.Helper()
	data, readErr := os.ReadFile(file)
	unzipped, zipErr := gzip.NewReader(bytes.NewReader(data))
	if err := errors.Join(readErr, zipErr); err != nil {
		t.Fatal(err)
	}
	files := map[string]string{}
	for entries := tar.NewReader(unzipped); ; {
		header, err := entries.Next()
		if errors.Is(err, io.EOF) {
			return files
		}
		text, textErr := io.ReadAll(entries)
		if err := errors.Join(err, textErr); err != nil {
			t.Fatal(err)
		}
		if _, path, _ := strings.Cut(header.Name, "/"); header.Typeflag == tar.TypeReg {
			files[path] = string(text)
		}
	}
}

func TestEveryPartPassesThroughItsFilter(t *testing.T) {
	file := filepath.Join(t.TempDir(), "report.tar.gz")
	const object = `{"metadata":{"name":"a","labels":{"token":"SECRET"}}}`
	err := runReport(t.Context(), file, map[string]string{
		"get pods": `{"items":[` + testPod + `]}`, "get pod etcd-0": testPod, "get events": `{"items":[],"kind":"SECRET"}`,
		"get statefulset etcd": object, "get configmap etcd-usher": object, "get pvc data": object,
		"status --output=json": `{"cluster":{"members":[{"id":"8e","role":"voter","name":null,"peer_url":"http://me:SECRET@a"}]}}`,
		"logs etcd-0 -c usher": "AGE-SECRET-KEY-1QQ is wrong", "logs etcd-0 -c etcd": "SECRET",
	})
	if err != nil {
		t.Fatal(err)
	}
	files := filesIn(t, file)
	if !strings.HasPrefix(files["README.txt"], "Report of the StatefulSet etcd in context west\n") {
		t.Errorf("README.txt is %q", files["README.txt"])
	}
	delete(files, "README.txt")
	want := map[string]string{
		"statefulset.txt": "metadata.name: a\n", "set-record.txt": "metadata.name: a\n", "events.txt": "",
		"members.txt":  "According to etcd-0:\n  8e                voter      http://[withheld]@a\n",
		"problems.txt": "pods/etcd-0/status.txt: cannot reach https://[withheld]@proxy\n",
		"pods/etcd-0/pod.txt": "metadata.name: etcd-0\nspec.containers.0.name: usher\nspec.containers.1.name: etcd\n" +
			"spec.containers.1.args.0: [withheld]\nspec.volumes.0.persistentVolumeClaim.claimName: data\n",
		"pods/etcd-0/claim-data.txt": "metadata.name: a\n",
		"pods/etcd-0/status.json":    `{"cluster":{"members":[{"id":"8e","role":"voter","name":null,"peer_url":"http://[withheld]@a"}]}}` + "\n",
		"pods/etcd-0/usher.log":      "[withheld] is wrong\n", "pods/etcd-0/usher.previous.log": "[withheld] is wrong\n",
		"pods/etcd-0/etcd.log": "[withheld] 1 line\n", "pods/etcd-0/etcd.previous.log": "[withheld] 1 line\n",
	}
	if !maps.Equal(files, want) {
		t.Errorf("got %q\nwant %q", files, want)
	}
}

func TestWithoutAnAPIServerTheArchiveHasOnlyTheErrors(t *testing.T) {
	file := filepath.Join(t.TempDir(), "report.tar.gz")
	if err := runReport(t.Context(), file, nil); cli.CodeOf(err) != cli.Failed {
		t.Errorf("got %v", err)
	}
	files := filesIn(t, file)
	if len(files) != 2 || !strings.Contains(files["problems.txt"], "pods: cannot list the pods. cannot reach https://[withheld]@proxy\n") {
		t.Errorf("got %q", files)
	}
}

func TestAnInterruptedReportWritesNoFile(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	directory := t.TempDir()
	err := runReport(ctx, filepath.Join(directory, "report.tar.gz"), nil)
	if left, readErr := os.ReadDir(directory); err == nil || readErr != nil || len(left) > 0 {
		t.Errorf("got %v, and the files %v, %v", err, left, readErr)
	}
}

func TestABlockedLogKeepsItsCompleteLinesAndSkipsTheOtherLogs(t *testing.T) {
	blocks := func(ctx context.Context, process kubectl.Process) error {
		_, _ = io.WriteString(process.Stdout, "started\ncannot reach https://me:SECR")
		<-ctx.Done()
		return ctx.Err()
	}
	c := &collector{where: site.Site{Kubectl: kubectl.Client{Fake: blocks}}, limit: time.Millisecond, contents: newArchive("report")}
	c.collectLogs(t.Context(), &podsWith("usher", "etcd-0")[0])
	if !maps.Equal(c.contents.files, map[string]string{"pods/etcd-0/usher.log": "started\n"}) {
		t.Errorf("the files are %q", c.contents.files)
	}
	want := []string{"pods/etcd-0/usher.log: no response within 0 s", "pods/etcd-0: the remaining logs were skipped"}
	if got := c.contents.sortedProblems(); !slices.Equal(got, want) {
		t.Errorf("the problems are %q", got)
	}
}
