package agent

import (
	"context"
	"encoding/json"
	"strings"
	"time"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/kubectl"
	"etcd-usher/plugin/internal/site"
)

const (
	// logLimit is short, because `kubectl logs` blocks if the pod's node has failed.
	logLimit        = 5 * time.Second
	maxLogBytes     = 1 << 20
	maxLogLineRunes = 1000
)

// ShowLastLog prints the last log line of the pod's agent and of its etcd, to explain a long wait. If a log cannot be
// read, it prints kubectl's error instead. It prints nothing for an empty name.
func ShowLastLog(ctx context.Context, session *cli.Session, where site.Site, pod string) {
	if pod == "" {
		return
	}
	session.Sayf("  still waiting. The last log lines of %s:", pod)
	for _, container := range []string{site.SidecarContainer, "etcd"} {
		for line := range strings.Lines(lastLog(ctx, where, pod, container)) {
			for _, shown := range readableLog(strings.TrimSuffix(line, "\n")) {
				session.Sayf("    %.*s", maxLogLineRunes, shown)
			}
		}
	}
}

func lastLog(ctx context.Context, where site.Site, pod, container string) string {
	ctx, cancel := context.WithTimeout(ctx, logLimit)
	defer cancel()
	log, problem := &kubectl.Buffer{Limit: maxLogBytes, Truncates: true}, &kubectl.Buffer{Limit: maxLogBytes, Truncates: true}
	// The cause of a failure is on standard error, which is part of the result.
	_ = where.Kubectl.Stream(ctx, kubectl.Process{Stdout: log, Stderr: problem}, "logs", pod, "-c", container, "--tail=1")
	return cli.Plain(log.String() + problem.String())
}

// readableLog returns a JSON line of the agent's log as its message, with the evidence and the next step on lines of
// their own. Any other line stays as it is.
func readableLog(line string) []string {
	var entry map[string]any
	if json.Unmarshal([]byte(line), &entry) != nil {
		return []string{line}
	}
	if _, isMessage := entry["message"].(string); !isMessage {
		return []string{line}
	}
	var lines []string
	for _, part := range []struct{ field, label string }{{"message", ""}, {"seen", "  Seen: "}, {"next", "  Next: "}} {
		if text, ok := entry[part.field].(string); ok {
			lines = append(lines, part.label+strings.ReplaceAll(text, "\n", " "))
		}
	}
	return lines
}
