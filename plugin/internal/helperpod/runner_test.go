package helperpod

import (
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/kubectl"
	"etcd-usher/plugin/internal/site"
)

const (
	applyPod     = "apply -f -"
	awaitPod     = "wait --for=condition=ContainersReady pod/db-errand --timeout=2m"
	deleteAndEnd = "delete pod db-errand --ignore-not-found --wait=false"
	deleteFirst  = "delete pod db-errand --ignore-not-found"
)

// fakeKubectl has at most one pod, and records every call that is not a read.
type fakeKubectl struct {
	pod     string
	failing string // the beginning of the calls that fail
	calls   []string
}

func (f *fakeKubectl) run(ctx context.Context, process kubectl.Process) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	call, output := strings.Join(process.Args, " "), ""
	switch {
	case strings.HasPrefix(call, "get pod "):
		output = f.pod
	case strings.HasPrefix(call, "get events "):
		output = `{"items": [{"message": "no node fits"}]}`
	default:
		f.calls = append(f.calls, call)
	}
	if f.failing != "" && strings.HasPrefix(call, f.failing) {
		return errors.New("connection refused")
	}
	_, err := io.WriteString(process.Stdout, output)
	return err
}

// session runs the function as a command, and returns its standard error.
func (f *fakeKubectl) session(use func(context.Context, *Runner) error) string {
	var stderr strings.Builder
	session := cli.NewSession(cli.Streams{Out: io.Discard, Err: &stderr})
	runner := NewRunner(session, site.Site{Kubectl: kubectl.Client{Fake: f.run}, Set: "db"})
	session.Run(func(ctx context.Context) error { return use(ctx, runner) })
	return stderr.String()
}

func start(ctx context.Context, runner *Runner) error {
	_, err := runner.Start(ctx, &corev1.Pod{})
	return err
}

func TestWhatStartDoesWithAnEarlierPod(t *testing.T) {
	const terminating = `{"metadata": {"deletionTimestamp": "2026-01-01T00:00:00Z"}, "status": {"phase": "Running"}}`
	created, replaced := []string{applyPod, awaitPod, deleteAndEnd}, []string{deleteFirst, applyPod, awaitPod, deleteAndEnd}
	for name, test := range map[string]struct {
		fake    fakeKubectl
		calls   []string
		message string
	}{
		"none":            {calls: created},
		"pending":         {fake: fakeKubectl{pod: `{"status": {"phase": "Pending"}}`}, calls: created},
		"running":         {fake: fakeKubectl{pod: `{"status": {"phase": "Running"}}`}, calls: []string{deleteAndEnd}},
		"failed":          {fake: fakeKubectl{pod: `{"status": {"phase": "Failed"}}`}, calls: replaced},
		"terminating":     {fake: fakeKubectl{pod: terminating}, calls: replaced},
		"the read fails":  {fake: fakeKubectl{failing: "get pod"}, message: "cannot read the temporary pod"},
		"the apply fails": {fake: fakeKubectl{failing: "apply"}, calls: []string{applyPod, deleteAndEnd}, message: "did not start"},
		"it never starts": {fake: fakeKubectl{failing: "wait"}, calls: created, message: "did not start.\n  no node fits"},
		"it cannot be deleted": {
			fake: fakeKubectl{pod: terminating, failing: "delete"}, calls: []string{deleteFirst, deleteAndEnd}, message: "cannot delete",
		},
	} {
		stderr := test.fake.session(start)
		if !slices.Equal(test.fake.calls, test.calls) || !strings.Contains(stderr, test.message) || (stderr == "") != (test.message == "") {
			t.Errorf("%s: got the calls %q, and the error %q", name, test.fake.calls, stderr)
		}
	}
}

func TestOnlyAPodThatWasStartedIsDeleted(t *testing.T) {
	var fake fakeKubectl
	fake.session(func(ctx context.Context, runner *Runner) error {
		runner.Delete(ctx)
		return nil
	})
	if len(fake.calls) > 0 {
		t.Errorf("got %q", fake.calls)
	}
}

func TestThePodIsDeletedOnceAlsoAfterAnInterruptedDeletion(t *testing.T) {
	for _, isInterrupted := range []bool{false, true} {
		var fake fakeKubectl
		fake.session(func(ctx context.Context, runner *Runner) error {
			ctx, cancel := context.WithCancel(ctx)
			defer cancel()
			err := start(ctx, runner)
			if isInterrupted {
				cancel()
			}
			runner.Delete(ctx)
			return err
		})
		if !slices.Equal(fake.calls, []string{applyPod, awaitPod, deleteAndEnd}) {
			t.Errorf("interrupted is %v: got %q", isInterrupted, fake.calls)
		}
	}
}

func TestAFailedDeletionIsRepeatedAtTheEnd(t *testing.T) {
	fake := fakeKubectl{failing: "delete"}
	fake.session(func(ctx context.Context, runner *Runner) error {
		err := start(ctx, runner)
		runner.Delete(ctx)
		return err
	})
	if !slices.Equal(fake.calls, []string{applyPod, awaitPod, deleteAndEnd, deleteAndEnd}) {
		t.Errorf("got %q", fake.calls)
	}
}
