package cli

import (
	"os"

	"golang.org/x/term"
)

// Screen returns standard output if that is a terminal, and otherwise nil.
func (s *Session) Screen() *os.File {
	if locked, ok := s.streams.Out.(*lockedWriter); ok {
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
