package kubectl

// This file has the calls that need more control over kubectl's process than Process gives.

import (
	"bytes"
	"context"
	"errors"
	"os"
	"os/exec"
	"os/signal"
	"reflect"
	"strings"
	"syscall"

	"etcd-usher/plugin/internal/cli"
)

// Attach gives kubectl the terminal itself, for `exec -it`. Through a pipe, kubectl could not report the size of the
// screen to the pod. Only the context limits its duration.
func (c Client) Attach(ctx context.Context, keyboard, screen *os.File, args ...string) error {
	if err := checkVerb(args); err != nil {
		return err
	}
	return c.startDirectly(ctx, Process{Stdin: keyboard, Stdout: screen, Stderr: c.Errors}, args, func(command *exec.Cmd) {
		// kubectl restores the mode of the terminal after SIGTERM, which it could not do after a kill.
		command.Cancel = func() error { return command.Process.Signal(syscall.SIGTERM) }
		command.WaitDelay = signalDelay
	})
}

// DestroyUninterrupted is Destroy with this standard input, for a call that must not stop halfway. Neither the end of
// the context nor a signal to the plugin's process group ends kubectl. It cannot ask the user anything.
func (c Client) DestroyUninterrupted(ctx context.Context, input []byte, args ...string) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), callLimit)
	defer cancel()
	// Ctrl-C also ends the reader of a pipe. The next line of progress would then end the plugin with SIGPIPE.
	brokenPipes := make(chan os.Signal, 1)
	signal.Notify(brokenPipes, syscall.SIGPIPE)
	defer signal.Stop(brokenPipes)

	// The errors are printed afterwards, because a write to a closed terminal fails.
	errorText := &Buffer{Limit: maxErrorBytes, Truncates: true}
	err := c.startDirectly(ctx, Process{Stdin: bytes.NewReader(input), Stderr: errorText}, args, func(command *exec.Cmd) {
		command.SysProcAttr, command.WaitDelay = ownSession(), signalDelay
	})
	if c.Errors != nil {
		_, _ = c.Errors.Write(errorText.Bytes())
	}
	if failed, ok := errors.AsType[*Error](err); ok {
		failed.Stderr = strings.TrimSpace(cli.Plain(errorText.String()))
	}
	return err
}

// ownSession takes a process out of the terminal's process group. Each system has other fields for that, and
// reflection selects them without a file for each system.
func ownSession() *syscall.SysProcAttr {
	const createNewProcessGroup = 0x200 // of Windows
	attributes := &syscall.SysProcAttr{}
	fields := reflect.ValueOf(attributes).Elem()
	if field := fields.FieldByName("Setsid"); field.IsValid() {
		field.SetBool(true)
	}
	if field := fields.FieldByName("CreationFlags"); field.IsValid() {
		field.SetUint(createNewProcessGroup)
	}
	return attributes
}

func (c Client) startDirectly(ctx context.Context, process Process, args []string, configure func(*exec.Cmd)) error {
	if c.Fake != nil {
		return c.start(ctx, process, args)
	}
	command := exec.CommandContext(ctx, "kubectl", c.arguments(args)...)
	command.Env = append(os.Environ(), withoutPreferences...)
	command.Stdin, command.Stdout, command.Stderr = process.Stdin, process.Stdout, process.Stderr
	configure(command)
	// ErrWaitDelay means that kubectl has succeeded, and that a child of it still holds a pipe.
	if err := command.Run(); err != nil && !errors.Is(err, exec.ErrWaitDelay) {
		return &Error{Program: "kubectl", ExitCode: command.ProcessState.ExitCode(), Cause: err}
	}
	return nil
}

// AwaitRollout runs `kubectl rollout status` for a StatefulSet, which changes nothing. The timeout is a duration as
// kubectl reads it, and may exceed the time limit of Run.
func (c Client) AwaitRollout(ctx context.Context, set, timeout string) error {
	process := Process{Stderr: c.Errors}
	if c.Terminal != nil {
		process.Stdin = c.Terminal
	}
	return c.start(ctx, process, []string{"rollout", "status", "statefulset/" + set, "--timeout=" + timeout})
}
