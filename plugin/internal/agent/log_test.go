package agent

import (
	"context"
	"io"
	"slices"
	"strings"
	"testing"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/kubectl"
	"etcd-usher/plugin/internal/site"
)

func TestReadableLog(t *testing.T) {
	for line, want := range map[string][]string{
		`{"message":"waiting"}`: {"waiting"},
		`{"next":"start it","seen":"a\nb","message":"etcd-1 is down"}`: {"etcd-1 is down", "  Seen: a b", "  Next: start it"},
		`{"level":"warn","msg":"from etcd"}`:                           {`{"level":"warn","msg":"from etcd"}`},
		`{"message":"truncated`:                                        {`{"message":"truncated`},
		`plain text`:                                                   {`plain text`},
	} {
		if got := readableLog(line); !slices.Equal(got, want) {
			t.Errorf("readableLog(%q) = %q, want %q", line, got, want)
		}
	}
}

func TestShowLastLogPrintsBothContainersAsShortPlainText(t *testing.T) {
	var out strings.Builder
	session := cli.NewSession(cli.Streams{Out: &out, Err: io.Discard})
	where := site.Site{Kubectl: kubectl.Client{Fake: func(_ context.Context, process kubectl.Process) error {
		if slices.Contains(process.Args, "etcd") {
			_, _ = io.WriteString(process.Stderr, "container is waiting to start\n")
			return &kubectl.Error{ExitCode: 1}
		}
		_, err := io.WriteString(process.Stdout, "\x1b"+strings.Repeat("x", 2000)+"\n")
		return err
	}}}

	ShowLastLog(t.Context(), session, where, "")
	ShowLastLog(t.Context(), session, where, "etcd-1")

	want := "  still waiting. The last log lines of etcd-1:\n    " + strings.Repeat("x", 1000) + "\n    container is waiting to start\n"
	if out.String() != want {
		t.Errorf("printed %q, want %q", out.String(), want)
	}
}
