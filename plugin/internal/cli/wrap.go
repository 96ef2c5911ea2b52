package cli

import (
	"slices"
	"strings"
	"unicode/utf8"
)

const (
	// narrowest is the width below which wrapping does not make a text easier to read.
	narrowest = 40
	// proseIndent is the deepest indentation of prose. Deeper lines are commands, YAML or the output of another program.
	proseIndent = 2
	// hangingIndent sets the further lines of a paragraph off from the next paragraph.
	hangingIndent = "  "
)

// programs are the words with which a command begins.
var programs = []string{"kubectl", "helm", "etcdctl", "etcdutl", "etcd-usher"}

// wrap breaks the prose of a text between words, to fit `columns`. 0 means that the output is not a terminal. `prefix`
// begins the first line. A command is never broken, so that it can be copied.
func wrap(prefix, text string, columns int) string {
	if columns < narrowest {
		return prefix + text
	}
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		lines[i], prefix = wrapLine(prefix, line, columns), ""
	}
	return strings.Join(lines, "\n")
}

func wrapLine(prefix, line string, columns int) string {
	content := strings.TrimLeft(line, " ")
	indent := line[:len(line)-len(content)]
	isTableOrComment := strings.Contains(content, "  ") || strings.Contains(content, "\t") || strings.HasPrefix(content, "#")
	if isTableOrComment || len(indent) > proseIndent {
		return prefix + line
	}
	pieces := unbreakablePieces(content)
	lines := []string{prefix + indent + pieces[0]}
	for _, piece := range pieces[1:] {
		if last := &lines[len(lines)-1]; utf8.RuneCountInString(*last+" "+piece) <= columns {
			*last += " " + piece
		} else {
			lines = append(lines, indent+hangingIndent+piece)
		}
	}
	return strings.Join(lines, "\n")
}

// unbreakablePieces returns at least one piece. Text in backticks is one. So is the rest of the line after the name of
// a program, because nothing marks the end of such a command.
func unbreakablePieces(line string) []string {
	var pieces []string
	words := strings.Split(line, " ")
	for at, word := range words {
		switch last := len(pieces) - 1; {
		case last >= 0 && strings.Count(pieces[last], "`")%2 == 1:
			pieces[last] += " " + word
		case slices.Contains(programs, word) && (at == 0 || words[at-1] != "the"): // not as in "the kubectl context"
			return append(pieces, strings.Join(words[at:], " "))
		default:
			pieces = append(pieces, word)
		}
	}
	return pieces
}
