package cli

import (
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"
)

const (
	// narrowest is the width below which wrapping does not make a text easier to read.
	narrowest = 40
	// proseIndent is the deepest indentation of prose. Deeper lines are commands, YAML or the output of another program.
	proseIndent = 2
	// stepIndent is the deepest indentation of prose below a step. A preflight check's command is deeper.
	stepIndent = 10
	// hangingIndent sets the further lines of a paragraph off from the next paragraph.
	hangingIndent = "  "
)

// stepLine separates the indentation and the label from the text.
var stepLine = regexp.MustCompile(`^( *(?:\S+  )?)(\S.*)$`)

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

// wrapError is wrap for the one-line form of the agent's errors: "etcd-usher COMMAND: CAUSE. Seen: EVIDENCE. Next: STEP".
func wrapError(line string, columns int) string {
	program, text, hasProgram := strings.Cut(line, ": ")
	if columns < narrowest || !hasProgram {
		return line
	}
	text = strings.Replace(text, ". Seen: ", ".\nSeen: ", 1)
	if before, step, hasStep := strings.CutLast(text, ". Next: "); hasStep {
		text = before + ".\nNext: " + step
	}
	return wrap(program+": ", text, columns)
}

func wrapLine(prefix, line string, columns int) string {
	content := strings.TrimLeft(line, " ")
	indent := line[:len(line)-len(content)]
	isTableOrComment := strings.Contains(content, "  ") || strings.Contains(content, "\t") || strings.HasPrefix(content, "#")
	if isTableOrComment || len(indent) > proseIndent {
		return prefix + line
	}
	return fill(prefix+indent, indent+hangingIndent, content, columns)
}

// wrapStep wraps a line of a procedure's report, whose text follows an indentation, and possibly a label such as "warn"
// or a time. A row of a table stays whole.
func wrapStep(line string, columns int) string {
	parts := stepLine.FindStringSubmatch(line)
	if columns < narrowest || parts == nil || len(parts[1]) > stepIndent || strings.Contains(parts[2], "  ") {
		return line
	}
	return fill(parts[1], strings.Repeat(" ", len(parts[1]))+hangingIndent, parts[2], columns)
}

// fill begins the first line with `first`, and the others with `further`.
func fill(first, further, content string, columns int) string {
	pieces := unbreakablePieces(content)
	lines := []string{first + pieces[0]}
	for _, piece := range pieces[1:] {
		if last := &lines[len(lines)-1]; utf8.RuneCountInString(*last+" "+piece) <= columns {
			*last += " " + piece
		} else {
			lines = append(lines, further+piece)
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
		case beginsCommand(words, at):
			return append(pieces, strings.Join(words[at:], " "))
		default:
			pieces = append(pieces, word)
		}
	}
	return pieces
}

// beginsCommand is false for the name of a program in "the kubectl context", and in "etcd-usher restore: CAUSE".
func beginsCommand(words []string, at int) bool {
	isLabel := at == 0 && len(words) > 1 && strings.HasSuffix(words[1], ":")
	return slices.Contains(programs, words[at]) && !isLabel && (at == 0 || words[at-1] != "the")
}
