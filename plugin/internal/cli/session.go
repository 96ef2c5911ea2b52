package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"sync"
	"syscall"

	"golang.org/x/term"
)

// Streams are the standard streams of the process.
type Streams struct {
	In       io.Reader
	Out, Err io.Writer
}

// Session is one run of one command. Its methods may be called from several goroutines.
type Session struct {
	// The parser sets these before the command runs.
	Command string   // the name of the command, never an alias
	Typed   []string // the words after `kubectl usher`
	Yes     bool     // --yes
	JSON    bool     // --output=json

	streams  Streams
	progress *ticker
	// readers ends when the command is to stop because the reader of standard output or standard error has exited.
	readers context.Context

	mutex            sync.Mutex
	state            string
	result           any
	exitHandlers     []func(context.Context, Outcome)
	treatsTermAsStop bool
	stopsWithReader  bool
}

// NewSession returns a session in the state NothingChanged.
func NewSession(streams Streams) *Session {
	readers, stop := context.WithCancel(context.Background())
	session := &Session{readers: readers, state: NothingChanged}
	onBrokenPipe := func() {
		if session.mayStopWithReader() {
			stop()
		}
	}
	streams.Out = &lockedWriter{to: streams.Out, onBrokenPipe: onBrokenPipe}
	streams.Err = &lockedWriter{to: streams.Err, onBrokenPipe: onBrokenPipe}
	session.streams, session.progress = streams, newTicker(streams.Err)
	return session
}

// In is standard input.
func (s *Session) In() io.Reader { return s.streams.In }

// Terminal returns standard input if that is a terminal, and otherwise nil.
func (s *Session) Terminal() *os.File {
	if file, ok := s.streams.In.(*os.File); ok && term.IsTerminal(int(file.Fd())) {
		return file
	}
	return nil
}

// Out is the stream for text. With --output=json that is standard error, because standard output has only the result.
func (s *Session) Out() io.Writer {
	if s.JSON {
		return s.streams.Err
	}
	return s.streams.Out
}

// Err is standard error.
func (s *Session) Err() io.Writer { return s.streams.Err }

// Say prints a line on Out, wrapped for a terminal. It ignores a failed write, because Run ends the command if the reader
// has exited. A command whose product is its output writes to Out, and checks the result.
func (s *Session) Say(line string) { _, _ = fmt.Fprintln(s.Out(), wrap("", Plain(line), s.Columns())) }

// SayStep is Say for the heading of a step, and for the agent's text that is indented below it.
func (s *Session) SayStep(line string) {
	_, _ = fmt.Fprintln(s.Out(), wrapStep(Plain(line), s.Columns()))
}

// Relay is Say for text that the agent has laid out, so it wraps nothing.
func (s *Session) Relay(text string) { _, _ = fmt.Fprintln(s.Out(), Plain(text)) }

// RelayError prints an error of the agent on standard error. On a terminal, its evidence and its next step each begin a line.
func (s *Session) RelayError(line string) {
	_, _ = fmt.Fprintln(s.streams.Err, wrapError(Plain(line), columnsOf(s.streams.Err)))
}

// Sayf formats a line for Say.
func (s *Session) Sayf(format string, args ...any) { s.Say(fmt.Sprintf(format, args...)) }

// Warnf prints a line on standard error, after the name of the program.
func (s *Session) Warnf(format string, args ...any) {
	_, _ = fmt.Fprintln(s.streams.Err, wrap(s.program()+": ", Plain(fmt.Sprintf(format, args...)), columnsOf(s.streams.Err)))
}

// program is the prefix of errors. Three commands can also be installed as programs of their own.
func (s *Session) program() string {
	switch s.Command {
	case "names", "status", "values":
		return "kubectl usher " + s.Command
	}
	return "kubectl usher"
}

// Progress names the current activity, such as "waiting for etcd-1 to start", and returns the previous one. Until the
// next call, it is printed on standard error every 4 s with its duration. An empty text stops that.
func (s *Session) Progress(activity string) (previous string) { return s.progress.show(activity) }

// Progressf formats an activity for Progress.
func (s *Session) Progressf(format string, args ...any) (previous string) {
	return s.Progress(fmt.Sprintf(format, args...))
}

// State says what has been changed so far, and how to resume. It ends the message after Ctrl-C, and many errors.
func (s *Session) State() string {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	return s.state
}

// SetStatef replaces the State. Call it before the change that it describes, because an interrupted call may have
// taken effect.
func (s *Session) SetStatef(format string, args ...any) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.state = fmt.Sprintf(format, args...)
}

// SameCommand is the command line that the user typed, for a message that says how to resume.
func (s *Session) SameCommand() string {
	return Sentences("kubectl usher", ShellWords(WithoutToken(s.Typed)...))
}

type lockedWriter struct {
	mutex        sync.Mutex
	to           io.Writer
	onBrokenPipe func()
}

func (w *lockedWriter) Write(data []byte) (int, error) {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	written, err := w.to.Write(data)
	if errors.Is(err, syscall.EPIPE) {
		w.onBrokenPipe()
	}
	return written, err
}
