package check

import (
	"context"
	"encoding/json"
	"errors"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/kubectl"
)

const (
	probeLimit     = 30 * time.Second // the node of a pod may have failed
	listingLimit   = time.Minute
	commandLimit   = 10 * time.Minute // preflight waits for each member that does not respond
	maxMessageSize = 64 << 10
)

func (c *checker) readPods(ctx context.Context) (err error) {
	if c.pods, err = c.site.Pods(ctx); err != nil {
		return cli.Failf("cannot list the pods in %s. %s", c.site.Place(), c.State())
	}
	return nil
}

// findData looks for etcd's data in a pod. `running` is etcd's container, and may be nil.
func (c *checker) findData(ctx context.Context, pod string, running *corev1.Container) presence {
	directory, container := c.subject.forPod(c.subject.DataDir, c.subject.FirstOrdinal), c.subject.Container
	if found := presenceByShell(c.probe(ctx, "exec", pod, "-c", container, "--", "sh", "-c", findData, directory)); found != dataUnknown {
		return found
	}
	return presenceByLog(c.probe(ctx, "logs", pod, "-c", container, "--limit-bytes=65536"), directory, running)
}

// probe returns the output of a call that is expected to fail with some images. After a failure it returns nothing, from
// which no rule concludes anything.
func (c *checker) probe(ctx context.Context, args ...string) string {
	ctx, cancel := context.WithTimeout(ctx, probeLimit)
	defer cancel()
	output, err := c.site.Kubectl.Quiet().Run(ctx, args...)
	if err != nil {
		return ""
	}
	return string(output)
}

// ask runs a command of the agent in the temporary pod, and prints nothing.
func (c *checker) ask(ctx context.Context, words ...string) answer {
	ctx, cancel := context.WithTimeout(ctx, commandLimit)
	defer cancel()
	stdout, stderr := &kubectl.Buffer{Limit: kubectl.MaxOutputBytes}, &kubectl.Buffer{Limit: maxMessageSize, Truncates: true}
	err := c.agent.Exec(ctx, kubectl.Process{Stdout: stdout, Stderr: stderr}, words...)
	return answer{exitCode: kubectl.ExitCode(err), stdout: stdout.String(), stderr: stderr.String()}
}

func (c *checker) listBackups(ctx context.Context, location string) answer {
	ctx, cancel := context.WithTimeout(ctx, listingLimit)
	defer cancel()
	return c.ask(ctx, "snapshot", location, "--list", "--output=json")
}

// firstByte ends a download as soon as it has begun.
type firstByte struct{ received string }

func (w *firstByte) Write(data []byte) (int, error) {
	if len(data) == 0 {
		return 0, nil
	}
	w.received = string(data[:1])
	return 1, errors.New("only the first byte is needed")
}

func (c *checker) beginSnapshot(ctx context.Context) answer {
	ctx, cancel := context.WithTimeout(ctx, probeLimit)
	defer cancel()
	stdout, stderr := &firstByte{}, &kubectl.Buffer{Limit: maxMessageSize, Truncates: true}
	err := c.agent.Exec(ctx, kubectl.Process{Stdout: stdout, Stderr: stderr}, "snapshot", "-")
	return answer{exitCode: kubectl.ExitCode(err), stdout: stdout.received, stderr: stderr.String()}
}

// preflight returns the findings for a pod that would join with this ordinal. Its exit code only repeats them.
func (c *checker) preflight(ctx context.Context, ordinal int) (findings, error) {
	subject := c.subject
	c.Progressf("checking the settings of %s", subject.podName(ordinal))
	words := []string{"preflight", "--output=json"}
	for _, flag := range []struct{ name, setting string }{
		{"name", subject.Member}, {"peer-url", subject.PeerURL}, {"client-url", subject.ClientURL}, {"etcd-flags", subject.EtcdFlags},
	} {
		if flag.setting != "" {
			words = append(words, "--"+flag.name+"="+subject.forPod(flag.setting, ordinal))
		}
	}
	result := c.ask(ctx, words...)
	var found findings
	if err := json.Unmarshal([]byte(result.stdout), &found); err != nil || found == nil {
		const shownLines = 5
		lines := strings.Split(strings.TrimRight(result.stderr, "\n"), "\n")
		return nil, cli.Failf("preflight returned no complete result: %s. %s", strings.Join(lines[max(0, len(lines)-shownLines):], "\n"), c.State())
	}
	return found, nil
}
