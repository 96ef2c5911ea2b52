package cli

import (
	"bytes"
	"regexp"
	"strings"
)

// Plain removes the control characters, except tabs and newlines, from text that comes from a pod or the API.
// A terminal would execute them.
func Plain(text string) string {
	return strings.Map(func(r rune) rune {
		isControl := r < ' ' || (r >= 0x7f && r <= 0x9f)
		if isControl && r != '\t' && r != '\n' {
			return -1
		}
		return r
	}, text)
}

var needsNoQuotes = regexp.MustCompile(`^[A-Za-z0-9_@%+=:,./-]+$`)

// ShellWords joins the words so that a shell reads them back unchanged.
func ShellWords(words ...string) string {
	quoted := make([]string, len(words))
	for i, word := range words {
		quoted[i] = word
		if !needsNoQuotes.MatchString(word) {
			quoted[i] = "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
		}
	}
	return strings.Join(quoted, " ")
}

// WithoutToken returns a copy of a command line in which the word TOKEN replaces the value of --token.
func WithoutToken(words []string) []string {
	shown := make([]string, len(words))
	for i, word := range words {
		switch {
		case i > 0 && words[i-1] == "--token":
			shown[i] = "TOKEN"
		case strings.HasPrefix(word, "--token="):
			shown[i] = "--token=TOKEN"
		default:
			shown[i] = word
		}
	}
	return shown
}

// Sentences joins those of its arguments that are not empty.
func Sentences(sentences ...string) string {
	var present []string
	for _, sentence := range sentences {
		if sentence != "" {
			present = append(present, sentence)
		}
	}
	return strings.Join(present, " ")
}

// Nullable returns nil for empty text, which the JSON results represent as null.
func Nullable(text string) *string {
	if text == "" {
		return nil
	}
	return &text
}

// maxLineBytes is the length at which a LineWriter passes on a line that has not ended.
const maxLineBytes = 1 << 20

// LineWriter calls a function with each line as soon as it is complete. Call Flush after the last write.
type LineWriter struct {
	// OnLine receives the line as Plain text, without its newline.
	OnLine  func(line string)
	pending []byte
}

func (w *LineWriter) Write(data []byte) (int, error) {
	for piece := range bytes.Lines(data) {
		text, hasEnded := bytes.CutSuffix(piece, []byte("\n"))
		w.pending = append(w.pending, text...)
		if hasEnded || len(w.pending) >= maxLineBytes {
			w.passOn()
		}
	}
	return len(data), nil
}

// Flush passes on a last line that has no newline.
func (w *LineWriter) Flush() {
	if len(w.pending) > 0 {
		w.passOn()
	}
}

func (w *LineWriter) passOn() {
	w.OnLine(Plain(string(w.pending)))
	w.pending = w.pending[:0]
}
