package cli

import (
	"io"
	"os"

	"golang.org/x/term"
)

// Screen returns standard output if that is a terminal, and otherwise nil.
func (s *Session) Screen() *os.File { return terminalOf(s.streams.Out) }

// Columns is the width of the terminal that shows Out. It is 0 for a pipe or a file, and if the width is unknown.
func (s *Session) Columns() int { return columnsOf(s.Out()) }

func columnsOf(stream io.Writer) int {
	if file := terminalOf(stream); file != nil {
		if columns, _, err := term.GetSize(int(file.Fd())); err == nil {
			return columns
		}
	}
	return 0
}

func terminalOf(stream io.Writer) *os.File {
	if locked, ok := stream.(*lockedWriter); ok {
		if file, ok := locked.to.(*os.File); ok && term.IsTerminal(int(file.Fd())) {
			return file
		}
	}
	return nil
}

// StreamResult is for a command whose result is a stream. From now on Out is standard output, and no result follows
// at the end. Call it while no other goroutine prints.
func (s *Session) StreamResult() {
	if s.JSON {
		s.TreatTerminationAsInterrupt()
	}
	s.JSON = false
}
