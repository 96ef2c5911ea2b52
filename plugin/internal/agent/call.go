package agent

import (
	"bytes"
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"time"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/kubectl"
)

// Request is a command of the agent that ends with a JSON result.
type Request struct {
	Command string
	Args    []string
	// Input is its standard input, for secrets and snapshots. Nil is none.
	Input io.Reader
	// Limit ends the call. Zero is for a command that has a deadline of its own, or that the user follows.
	Limit time.Duration
	// OnText gets each line of the agent's standard error as it comes, as plain text. Nil is Agent.ShowText.
	OnText func(line string)
}

// Silent is the Request.OnText that prints nothing.
func Silent(string) {}

// Indented returns the Request.OnText that prints the agent's text below the step to which it belongs.
func Indented(session *cli.Session) func(string) {
	return func(line string) {
		if !isExitNotice(line) {
			session.SayStep("    " + line)
		}
	}
}

// ShowText prints a line of the agent: an error on standard error, and anything else as the command's text.
func (a Agent) ShowText(line string) {
	switch {
	case isExitNotice(line):
	case strings.HasPrefix(line, "etcd-usher ") && strings.Contains(line, ": "):
		a.Session.RelayError(line)
	default:
		a.Session.Say(line)
	}
}

// isExitNotice recognizes the line in which kubectl repeats the exit code.
func isExitNotice(line string) bool {
	return strings.HasPrefix(line, "command terminated with exit code")
}

// LastErrorLine returns the last line that the agent has printed on standard error in a failed Query.
func LastErrorLine(err error) string {
	if failed, ok := errors.AsType[*kubectl.Error](err); ok {
		if lines := slices.DeleteFunc(strings.Split(failed.Stderr, "\n"), isExitNotice); len(lines) > 0 && failed.Stderr != "" {
			return lines[len(lines)-1]
		}
	}
	return err.Error()
}

// Call runs a command for its result. Every failure is in the Reply: only Reply.OK proves a success.
func (a Agent) Call(ctx context.Context, request Request) Reply {
	output, exitCode := a.run(ctx, request, jsonFormat)
	return parseReply(output, exitCode)
}

// CallForText is Call, and also prints the agent's own table or report.
func (a Agent) CallForText(ctx context.Context, request Request) Reply {
	output, exitCode := a.run(ctx, request, textFormat)
	output = bytes.TrimSuffix(output, []byte("\n"))
	resultAt := bytes.LastIndexByte(output, '\n') + 1
	if resultAt > 0 {
		a.Session.Relay(string(output[:resultAt-1]))
	}
	return parseReply(output[resultAt:], exitCode)
}

// CallForOutput is Call with --output=json, and otherwise CallForText.
func (a Agent) CallForOutput(ctx context.Context, request Request) Reply {
	if a.Session.JSON {
		return a.Call(ctx, request)
	}
	return a.CallForText(ctx, request)
}

const (
	jsonFormat = "--output=json"
	textFormat = "--for-plugin" // text, and then the JSON result on the last line
)

func (a Agent) run(ctx context.Context, request Request, format string) (output []byte, exitCode int) {
	if request.OnText == nil {
		request.OnText = a.ShowText
	}
	if a.printsNoResult(ctx, request.Command, format) {
		return a.runOlder(ctx, request)
	}
	return a.capture(ctx, request, format)
}

// capture runs the request, with the flags after its command.
func (a Agent) capture(ctx context.Context, request Request, flags ...string) (output []byte, exitCode int) {
	kept := &kubectl.Buffer{Limit: kubectl.MaxOutputBytes}
	exitCode = a.stream(ctx, request, kept, flags...)
	return kept.Bytes(), exitCode
}

func (a Agent) stream(ctx context.Context, request Request, stdout io.Writer, flags ...string) (exitCode int) {
	if request.Limit > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, request.Limit)
		defer cancel()
	}
	if request.Input == nil {
		request.Input = bytes.NewReader(nil)
	}
	text := &cli.LineWriter{OnLine: request.OnText}
	defer text.Flush()
	words := append(append([]string{request.Command}, flags...), request.Args...)
	return kubectl.ExitCode(a.Exec(ctx, kubectl.Process{Stdin: request.Input, Stdout: stdout, Stderr: text}, words...))
}

// Failure is the error that ends a command after a call has failed. It has the agent's exit code, and makes the
// agent's result that of the command. `consequence` says what the failure means, or what to do next.
func (a Agent) Failure(reply Reply, consequence string) error {
	if reply.Result == nil {
		return cli.Exitf(reply.Code(), "etcd-usher in %s returned no complete result. %s", a.Pod, consequence)
	}
	a.Session.SetResult(reply.Result)
	return cli.Exitf(reply.Code(), "%s failed (%s). %s", a.Session.Command, reply.Reason, consequence)
}

// MissingField is the error for a result that lacks a field, or has an invalid one.
func (a Agent) MissingField(name string) error {
	return cli.Failf("the response of etcd-usher in %s has no valid field \"%s\". Check that the plugin's version matches the agent's: %s. %s",
		a.Pod, name, a.Site.UsherCommand("version"), a.Session.State())
}
