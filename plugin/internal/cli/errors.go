// Package cli is the plugin's contact with its user: messages, progress, consent, interruption, exit codes and the
// JSON result. It knows nothing about Kubernetes or the agent.
package cli

import (
	"errors"
	"fmt"
)

// Code is an exit code of the plugin. The values are released.
type Code int

// The exit codes.
const (
	Success     Code = 0
	Failed      Code = 1 // also if the user did not confirm
	Usage       Code = 2
	Refused     Code = 3
	TimedOut    Code = 4
	Interrupted Code = 130
)

// NothingChanged is the state of every command before its first change.
const NothingChanged = "Nothing was changed."

// Error ends a command with an exit code. Its message is complete: it says what happened, and what to do next.
// Any other error ends a command with Failed.
type Error struct {
	Code    Code
	Message string // empty if the cause has been printed already
	// NeedsHelp adds a line that names the command's --help.
	NeedsHelp bool
}

func (e *Error) Error() string { return e.Message }

// Exitf returns an error with this exit code.
func Exitf(code Code, format string, args ...any) error {
	return &Error{Code: code, Message: fmt.Sprintf(format, args...)}
}

// Failf reports that a step has failed.
func Failf(format string, args ...any) error { return Exitf(Failed, format, args...) }

// Refusef reports that a step is not safe or not possible.
func Refusef(format string, args ...any) error { return Exitf(Refused, format, args...) }

// Usagef reports a wrong command line, and refers the user to the command's --help.
func Usagef(format string, args ...any) error {
	return &Error{Code: Usage, Message: fmt.Sprintf(format, args...), NeedsHelp: true}
}

// CodeOf returns the exit code with which err ends a command.
func CodeOf(err error) Code {
	if err == nil {
		return Success
	}
	if exit, ok := errors.AsType[*Error](err); ok {
		return exit.Code
	}
	return Failed
}
