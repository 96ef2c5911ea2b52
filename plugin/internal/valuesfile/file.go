// Package valuesfile reads and edits the text of a Helm values file, and keeps its comments.
//
// A top-level key that is not changed keeps its text. A changed one is written again, with two spaces of indentation
// and without blank lines. Errors never quote a value, which may be a password.
package valuesfile

import (
	"errors"
	"fmt"
	"io"
	"reflect"
	"regexp"
	"strings"
	"unicode/utf8"

	"go.yaml.in/yaml/v4"
)

const byteOrderMark = "\ufeff"

// section is one top-level key of the original text.
type section struct {
	key     *yaml.Node
	before  string // the blank lines and comments above it
	text    string
	encoded string // what the encoder makes of the unchanged key and value
}

// File is a values file with the edits that were made so far.
type File struct {
	root     *yaml.Node // a mapping
	sections []section
	end      string // the text after the last section
	// whole is the document, if its keys cannot be parsed one by one, as with JSON or an alias. It is then written as a whole.
	whole            *yaml.Node
	hasMark, hasCRLF bool
}

// Parse accepts one YAML document in UTF-8 that is a mapping, or empty.
func Parse(text []byte) (*File, error) {
	if !utf8.Valid(text) {
		return nil, errors.New("the text is not UTF-8. Save it in that encoding")
	}
	plain, hasMark := strings.CutPrefix(string(text), byteOrderMark)
	file := &File{hasMark: hasMark, hasCRLF: strings.Contains(plain, "\r\n")}
	plain = strings.ReplaceAll(plain, "\r\n", "\n")
	if plain != "" && !strings.HasSuffix(plain, "\n") {
		plain += "\n"
	}
	document, err := parseDocument(plain)
	if err != nil {
		return nil, err
	}
	if document == nil {
		file.root, file.end = &yaml.Node{Kind: yaml.MappingNode}, withoutNull(plain)
	} else if !file.split(plain, document.Content[0]) {
		file.root, file.whole, file.sections, file.end = document.Content[0], document, nil, ""
	}
	return file, nil
}

// `helm get values` prints null for a release without values.
var nullLine = regexp.MustCompile(`(?m)^(null|~|\{\}) *\n`)

func withoutNull(text string) string { return nullLine.ReplaceAllString(text, "") }

// parseDocument returns nil for a text without values.
func parseDocument(text string) (*yaml.Node, error) {
	decoder := yaml.NewDecoder(strings.NewReader(text))
	var document, second yaml.Node
	if err := decoder.Decode(&document); errors.Is(err, io.EOF) {
		return nil, nil
	} else if err != nil {
		return nil, withoutContent(err)
	}
	if err := decoder.Decode(&second); !errors.Is(err, io.EOF) {
		return nil, errors.New("the text has several YAML documents. Remove the line --- between them, or edit it by hand")
	}
	root := document.Content[0]
	if root.Tag == "!!null" || (root.Kind == yaml.MappingNode && len(root.Content) == 0) {
		return nil, nil
	}
	if root.Kind != yaml.MappingNode {
		return nil, errors.New("the text is not a YAML mapping, such as `replicaCount: 3`")
	}
	return &document, refuseRepeatedKeys(root)
}

func withoutContent(err error) error {
	failure, ok := errors.AsType[*yaml.LoadError](err)
	if !ok || failure.Mark.Line == 0 {
		return errors.New("the text is not valid YAML")
	}
	line := failure.Mark.Line
	// The scanner notices an unfinished value, such as an open quote, only in a later line.
	if failure.Stage == yaml.ScannerStage && failure.ContextMark.Line > 0 {
		line = failure.ContextMark.Line
	}
	return fmt.Errorf("the YAML is not valid near line %d", line)
}

func refuseRepeatedKeys(node *yaml.Node) error {
	lines := map[string]int{}
	for i, child := range node.Content {
		if node.Kind == yaml.MappingNode && i%2 == 0 {
			if first, isRepeated := lines[child.Value]; isRepeated {
				return fmt.Errorf("the key %s is in lines %d and %d, and Helm reads only the last. Combine the two", child.Value, first, child.Line)
			}
			lines[child.Value] = child.Line
		}
		if err := refuseRepeatedKeys(child); err != nil {
			return err
		}
	}
	return nil
}

// split parses each top-level key from its own lines, so that no comment between two keys belongs to either. It is
// false if that gives other values than the whole text has.
func (f *File) split(text string, whole *yaml.Node) bool {
	lines := strings.SplitAfter(text, "\n")
	f.root = &yaml.Node{Kind: yaml.MappingNode}
	used := 0
	for i := 0; i < len(whole.Content); i += 2 {
		start, end := whole.Content[i].Line-1, len(lines)
		if i+2 < len(whole.Content) {
			end = whole.Content[i+2].Line - 1
		}
		if whole.Content[i].Column != 1 || start < used || end <= start || end > len(lines) {
			return false
		}
		for end > start+1 && (strings.TrimSpace(lines[end-1]) == "" || lines[end-1][0] == '#') {
			end--
		}
		if !f.addSection(strings.Join(lines[used:start], ""), strings.Join(lines[start:end], "")) {
			return false
		}
		used = end
	}
	f.end = strings.Join(lines[used:], "")
	return haveEqualValues(f.root, whole)
}

func (f *File) addSection(before, text string) bool {
	document, err := parseDocument(text)
	if err != nil || document == nil || len(document.Content[0].Content) != 2 {
		return false
	}
	key, value := document.Content[0].Content[0], document.Content[0].Content[1]
	key.FootComment += document.FootComment
	encoded, err := encodeEntry(key, value)
	f.root.Content = append(f.root.Content, key, value)
	f.sections = append(f.sections, section{key: key, before: before, text: text, encoded: encoded})
	return err == nil
}

func haveEqualValues(a, b *yaml.Node) bool {
	var first, second any
	return a.Decode(&first) == nil && b.Decode(&second) == nil && reflect.DeepEqual(first, second)
}

func encode(node *yaml.Node) (string, error) {
	const noWrapping = -1
	text, err := yaml.Dump(copyOf(node), yaml.WithV3Defaults(), yaml.WithIndent(2), yaml.WithLineWidth(noWrapping))
	return string(text), err
}

// copyOf protects a tree from the encoder, which removes the tags that it need not write.
func copyOf(node *yaml.Node) *yaml.Node {
	copied := *node
	copied.Content = nil
	for _, child := range node.Content {
		copied.Content = append(copied.Content, copyOf(child))
	}
	return &copied
}

func encodeEntry(key, value *yaml.Node) (string, error) {
	return encode(&yaml.Node{Kind: yaml.MappingNode, Content: []*yaml.Node{key, value}})
}

// Text returns the edited file. It fails if that text would not have exactly the edited values.
func (f *File) Text() ([]byte, error) {
	text, err := f.join()
	var document *yaml.Node
	if err == nil {
		document, err = parseDocument(text)
	}
	if err != nil || (document == nil) != (len(f.root.Content) == 0) || (document != nil && !haveEqualValues(document, f.root)) {
		return nil, errors.New("the file cannot be written again without changing other values. Edit it by hand")
	}
	if f.hasCRLF {
		text = strings.ReplaceAll(text, "\n", "\r\n")
	}
	if f.hasMark {
		text = byteOrderMark + text
	}
	return []byte(text), nil
}

func (f *File) join() (string, error) {
	if f.whole != nil {
		return encode(f.whole)
	}
	entries := map[*yaml.Node]string{}
	for i := 0; i < len(f.root.Content); i += 2 {
		encoded, err := encodeEntry(f.root.Content[i], f.root.Content[i+1])
		if err != nil {
			return "", err
		}
		entries[f.root.Content[i]] = encoded
	}
	var text strings.Builder
	for i, original := range f.sections {
		switch encoded, isKept := entries[original.key]; {
		case encoded == original.encoded:
			text.WriteString(original.before + original.text)
		case isKept:
			text.WriteString(original.before + encoded)
		case i == 0: // the comment above the first key may be about the whole file
			text.WriteString(original.before)
		default:
			text.WriteString(ownComment.ReplaceAllString(original.before, ""))
		}
		delete(entries, original.key)
	}
	text.WriteString(f.end)
	for i := 0; i < len(f.root.Content); i += 2 {
		text.WriteString(entries[f.root.Content[i]])
	}
	return text.String(), nil
}

// ownComment matches the comment directly above a key, with the blank lines before it.
var ownComment = regexp.MustCompile(`(?m)^\n*(#.*\n)*\z`)
