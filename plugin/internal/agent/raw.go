package agent

import (
	"context"
	"io"
	"strings"

	"etcd-usher/plugin/internal/kubectl"
)

// maxTextBytes limits the text of one call that is kept in memory.
const maxTextBytes = 1 << 20

// RawReply is the outcome of a call whose result has no field "ok", so that only its caller can judge it.
type RawReply struct {
	Output   []byte // it may be incomplete, whatever the exit code is
	Text     string // standard error as plain text, without a final newline
	ExitCode int    // of kubectl; -1 if it was killed
}

// CallRaw runs a command with --output=json, and prints nothing. It does not use Request.OnText.
func (a Agent) CallRaw(ctx context.Context, request Request) RawReply {
	text := &kubectl.Buffer{Limit: maxTextBytes, Truncates: true}
	request.OnText = func(line string) {
		if !isExitNotice(line) {
			_, _ = io.WriteString(text, line+"\n") // it truncates instead of failing
		}
	}
	output, exitCode := a.capture(ctx, request, jsonFormat)
	return RawReply{Output: output, Text: strings.TrimRight(text.String(), "\n"), ExitCode: exitCode}
}
