package cli

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"
)

// cleanupLimit is the time that each function of AtExit gets.
const cleanupLimit = time.Minute

// oneLine prepares a message for the JSON result.
var oneLine = strings.NewReplacer("\n", " ", "\t", " ")

// Outcome is how a command has ended.
type Outcome struct {
	Code    Code
	Message string // the error that the user has read, on one line; empty after a success
}

// SetResult sets the object that --output=json prints, also if the command then fails. It is a json.RawMessage, or a
// value for encoding/json. Without one, the result has only "ok" and "message".
func (s *Session) SetResult(result any) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.result = result
}

// AtExit registers a function that runs after the command has ended and its error is printed, also after Ctrl-C. The
// last one registered runs first. It gets a new context, and may still call SetResult.
func (s *Session) AtExit(handler func(ctx context.Context, outcome Outcome)) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.exitHandlers = append(s.exitHandlers, handler)
}

// TreatTerminationAsInterrupt makes SIGTERM and SIGHUP exit with Interrupted, as they do with --output=json.
// Otherwise their exit code is 128 plus the number of the signal, as a shell reports it.
func (s *Session) TreatTerminationAsInterrupt() {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.treatsTermAsStop = true
}

// StopWithReader lets a broken pipe stop the command even after a change. It is for a command that may run for hours,
// and that is safe to stop at any time.
func (s *Session) StopWithReader() {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.stopsWithReader = true
}

func (s *Session) mayStopWithReader() bool {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	return s.stopsWithReader || s.state == NothingChanged
}

// Run runs the command, prints its error and its result, and returns the exit code. A signal cancels the command's
// context. If the command then returns an error, the message is "interrupted", followed by the State.
//
// A write to a pipe whose reader has exited also cancels the context, and gives the exit code that a shell reports for
// SIGPIPE. A command that has begun its changes goes on instead, because `| head` must not leave them half done.
func (s *Session) Run(command func(ctx context.Context) error) Code {
	// SIGPIPE would end the process before its cleanup. That is common, because Ctrl-C also ends a `tee`.
	brokenPipes := make(chan os.Signal, 1)
	signal.Notify(brokenPipes, syscall.SIGPIPE)
	defer signal.Stop(brokenPipes)

	ctx, cancel := context.WithCancel(s.readers)
	defer cancel()
	stopWatching := watchSignals(cancel)
	err := command(ctx)
	if received := stopWatching(); received != nil && err != nil {
		err = s.interruption(received)
	} else if s.readers.Err() != nil && err != nil {
		err = s.lostReader()
	}
	s.Progress("")
	outcome := s.Report(err)
	s.runExitHandlers(outcome)
	if s.JSON {
		return s.printResult(outcome)
	}
	return outcome.Code
}

// watchSignals calls onSignal for the first signal. The returned function ends the watch, and returns that signal.
func watchSignals(onSignal func()) (stop func() os.Signal) {
	signals, first := make(chan os.Signal, 1), make(chan os.Signal, 1)
	for _, each := range []os.Signal{os.Interrupt, syscall.SIGTERM, syscall.SIGHUP} {
		if !signal.Ignored(each) { // as under nohup
			signal.Notify(signals, each)
		}
	}
	go func() {
		received, ok := <-signals
		if ok {
			onSignal()
		}
		first <- received
	}()
	return func() os.Signal {
		signal.Stop(signals)
		close(signals)
		return <-first
	}
}

func (s *Session) interruption(received os.Signal) error {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	code := Interrupted
	if number, ok := received.(syscall.Signal); ok && !s.JSON && !s.treatsTermAsStop {
		code = codeOfSignal(number)
	}
	return &Error{Code: code, Message: Sentences("interrupted.", s.state)}
}

// lostReader has no message if nothing was changed, like other programs before `| head`.
func (s *Session) lostReader() error {
	exit := &Error{Code: codeOfSignal(syscall.SIGPIPE)}
	if state := s.State(); state != NothingChanged {
		exit.Message = Sentences("stopped, because the reader of the output has exited.", state)
	}
	return exit
}

func codeOfSignal(number syscall.Signal) Code { return Code(128 + int(number)) }

// Report prints the error, if there is one. Run does that for a command, so only the parser calls it.
func (s *Session) Report(err error) Outcome {
	if err == nil {
		return Outcome{}
	}
	outcome := Outcome{Code: CodeOf(err), Message: err.Error()}
	if exit, ok := errors.AsType[*Error](err); ok && exit.NeedsHelp {
		outcome.Message += "\nSee `" + Sentences("kubectl usher", s.Command, "--help") + "`."
	}
	if outcome.Message != "" {
		s.Warnf("%s", outcome.Message)
	}
	outcome.Message = oneLine.Replace(outcome.Message)
	return outcome
}

func (s *Session) runExitHandlers(outcome Outcome) {
	s.mutex.Lock()
	handlers := slices.Clone(s.exitHandlers)
	s.mutex.Unlock()
	for _, handler := range slices.Backward(handlers) {
		ctx, cancel := context.WithTimeout(context.Background(), cleanupLimit)
		handler(ctx, outcome)
		cancel()
	}
	s.Progress("")
}

// printResult returns the exit code. A script that gets no result must not see a success.
func (s *Session) printResult(outcome Outcome) Code {
	s.mutex.Lock()
	result := s.result
	s.mutex.Unlock()
	if result == nil {
		result = struct {
			OK      bool    `json:"ok"`
			Message *string `json:"message"`
		}{outcome.Code == Success, Nullable(outcome.Message)}
	}
	encoder := json.NewEncoder(s.streams.Out)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(result); err != nil {
		s.Warnf("cannot print the result: %v", err)
		return max(outcome.Code, Failed)
	}
	return outcome.Code
}
