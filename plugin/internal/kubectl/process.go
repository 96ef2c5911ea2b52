// Package kubectl is the only code that starts kubectl or helm. It returns Kubernetes' own types, and a failed read is
// always an error. Only package destructive may call Client.Destroy.
package kubectl

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"etcd-usher/plugin/internal/cli"
)

const (
	// MaxOutputBytes limits the output that is kept in memory.
	MaxOutputBytes = 256 << 20
	maxErrorBytes  = 64 << 10
	// A terminal sends Ctrl-C to kubectl too, which may exit before the plugin has noticed the signal.
	signalDelay = time.Second
)

// Process is one run of a program.
type Process struct {
	Program string
	Args    []string
	Env     []string  // in addition to the plugin's environment
	Stdin   io.Reader // nil is no input
	Stdout  io.Writer // nil discards the output
	Stderr  io.Writer // gets the errors as they come, because a login may print instructions there; nil hides them
}

// Error is a run that did not exit with 0.
type Error struct {
	Program  string
	ExitCode int    // -1 if the program did not start, or was killed
	Stderr   string // the beginning of its standard error, as plain text
	Cause    error
}

func (e *Error) Error() string {
	if e.Stderr != "" {
		return fmt.Sprintf("%s failed: %s", e.Program, e.Stderr)
	}
	return fmt.Sprintf("%s failed: %v", e.Program, e.Cause)
}

func (e *Error) Unwrap() error { return e.Cause }

// ExitCode returns 0 for nil, the program's exit code for an Error, and otherwise -1.
func ExitCode(err error) int {
	if err == nil {
		return 0
	}
	if failed, ok := errors.AsType[*Error](err); ok {
		return failed.ExitCode
	}
	return -1
}

// IsInstalled is true if the name is that of an executable file, or of a program on the PATH.
func IsInstalled(program string) bool {
	_, err := exec.LookPath(program)
	return err == nil
}

// Locate returns the absolute path of a program, as a shell finds it. It does not resolve links.
func Locate(program string) (string, error) {
	found, err := exec.LookPath(program)
	if err != nil && !errors.Is(err, exec.ErrDot) {
		return "", err
	}
	return filepath.Abs(found)
}

// Run returns when the program has exited, and all its output is written. The end of the context kills it.
func (p Process) Run(ctx context.Context) error {
	errorText := &Buffer{Limit: maxErrorBytes, Truncates: true}
	stderr := io.Writer(errorText)
	if p.Stderr != nil {
		stderr = io.MultiWriter(errorText, p.Stderr)
	}
	err := p.execute(ctx, stderr)
	if err == nil {
		return nil
	}
	failed := &Error{Program: p.Program, ExitCode: -1, Stderr: strings.TrimSpace(cli.Plain(errorText.String())), Cause: err}
	exit, hasStarted := errors.AsType[*exec.ExitError](err)
	switch {
	case ctx.Err() != nil:
		failed.Cause = ctx.Err()
	case hasStarted:
		failed.ExitCode = exit.ExitCode()
		if !exit.Exited() {
			_ = cli.Pause(ctx, signalDelay)
		}
	case p.Stderr != nil: // the caller's message refers to an error that the user has seen
		_, _ = fmt.Fprintf(p.Stderr, "%s: %v\n", p.Program, err)
	}
	return failed
}

// Output is Run, and returns standard output, even with an error.
func (p Process) Output(ctx context.Context) ([]byte, error) {
	output := &Buffer{Limit: MaxOutputBytes}
	p.Stdout = output
	err := p.Run(ctx)
	return output.Bytes(), err
}

// execute reads the pipes itself. A child of the program can keep them open after a kill, and exec.Cmd.WaitDelay
// would also cut off the output of a program that has succeeded, if the user reads it slowly.
func (p Process) execute(ctx context.Context, stderr io.Writer) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	command := exec.CommandContext(ctx, p.Program, p.Args...)
	command.Env, command.Stdin = append(os.Environ(), p.Env...), p.Stdin
	outPipe, outErr := command.StdoutPipe()
	errPipe, errErr := command.StderrPipe()
	if err := errors.Join(outErr, errErr); err != nil {
		return err
	}
	if err := command.Start(); err != nil {
		return err
	}
	defer context.AfterFunc(ctx, func() { _, _ = outPipe.Close(), errPipe.Close() })()

	var copies sync.WaitGroup
	copies.Go(func() { outErr = drain(outPipe, p.Stdout, cancel) })
	copies.Go(func() { errErr = drain(errPipe, stderr, cancel) })
	copies.Wait()
	exitErr := command.Wait()
	for _, err := range []error{outErr, errErr} {
		if err != nil && !errors.Is(err, os.ErrClosed) {
			return err
		}
	}
	return errors.Join(exitErr, outErr, errErr)
}

// drain stops the program if its output cannot be written, because it would otherwise block.
func drain(from io.Reader, to io.Writer, stop func()) error {
	if to == nil {
		to = io.Discard
	}
	_, err := io.Copy(to, from)
	if err != nil {
		stop()
	}
	return err
}

// Buffer keeps at most Limit bytes.
type Buffer struct {
	Limit     int
	Truncates bool // further bytes are dropped; otherwise the write fails
	data      bytes.Buffer
}

func (b *Buffer) Write(data []byte) (int, error) {
	free := b.Limit - b.data.Len()
	if len(data) > free && !b.Truncates {
		return 0, fmt.Errorf("the output is larger than %d MiB", b.Limit>>20)
	}
	b.data.Write(data[:min(len(data), free)])
	return len(data), nil
}

// Bytes returns what was kept.
func (b *Buffer) Bytes() []byte { return b.data.Bytes() }

func (b *Buffer) String() string { return b.data.String() }
