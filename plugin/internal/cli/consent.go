package cli

import (
	"context"
	"fmt"
	"io"
	"strings"
)

const maxReplyBytes = 4096

// Confirm returns nil if the user agrees or has passed --yes. Call it before the first change.
func (s *Session) Confirm(ctx context.Context, question string) error {
	if s.Yes {
		return nil
	}
	if s.Terminal() == nil {
		return Exitf(Usage, "cannot ask for confirmation without a terminal: add --yes. %s", NothingChanged)
	}
	if !s.AskYesNo(ctx, question) {
		return Failf("not confirmed. %s", NothingChanged)
	}
	return nil
}

// AskYesNo asks "QUESTION [y/N]". It is true only for y or yes.
func (s *Session) AskYesNo(ctx context.Context, question string) bool {
	reply, err := s.Ask(ctx, question+" [y/N] ")
	return err == nil && (strings.EqualFold(reply, "y") || strings.EqualFold(reply, "yes"))
}

// Ask prints the prompt on standard error, and returns the next line of standard input without surrounding spaces.
// It fails at the end of the input, and when the context ends.
func (s *Session) Ask(ctx context.Context, prompt string) (string, error) {
	defer s.Progress(s.Progress(""))
	if _, err := fmt.Fprint(s.streams.Err, Plain(prompt)); err != nil {
		return "", err
	}
	line, err := Await(ctx, func() (string, error) { return readLine(s.streams.In) })
	if err != nil {
		_, _ = fmt.Fprintln(s.streams.Err)
	}
	return strings.TrimSpace(line), err
}

// readLine uses no buffer, so that it leaves the following lines to the next question.
func readLine(in io.Reader) (string, error) {
	var line []byte
	next := make([]byte, 1)
	for len(line) < maxReplyBytes {
		_, err := io.ReadFull(in, next)
		if err != nil && len(line) == 0 {
			return "", err
		}
		if err != nil || next[0] == '\n' {
			return string(line), nil
		}
		line = append(line, next[0])
	}
	return "", fmt.Errorf("the answer is longer than %d bytes", maxReplyBytes)
}

// Await runs a function that cannot be cancelled, such as a read of standard input. If the context ends first, Await
// returns its error, and abandons the function.
func Await[T any](ctx context.Context, work func() (T, error)) (T, error) {
	type outcome struct {
		value T
		err   error
	}
	done := make(chan outcome, 1)
	go func() {
		value, err := work()
		done <- outcome{value, err}
	}()
	select {
	case finished := <-done:
		return finished.value, finished.err
	case <-ctx.Done():
		var nothing T
		return nothing, ctx.Err()
	}
}
