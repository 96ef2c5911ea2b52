package valuesfile

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"
)

// Change describes one edit, without the value.
type Change struct {
	Path   string `json:"path"` // such as auth.users.shop.read; an entry of a list stands for its `name`
	Action Action `json:"action"`
}

// Action says what became of a path. The values are released.
type Action string

const (
	Added   Action = "added"
	Changed Action = "changed"
	// Shortened is a replaced list or mapping that has lost an entry.
	Shortened Action = "shortened"
	Removed   Action = "removed"
)

// IsEmpty is true for a file without values.
func (f *File) IsEmpty() bool { return len(f.root.Content) == 0 }

// Merge adds the values of `from`, which must not be used afterwards. Mappings are combined as Helm combines them, and so
// are two lists whose entries all have distinct names. Any other value replaces the file's. After an error, discard the file.
func (f *File) Merge(from *File) ([]Change, error) {
	if from.whole != nil && hasAlias(from.whole) {
		return nil, errors.New("the values to merge have a YAML alias. Write them out")
	}
	for _, each := range from.sections {
		each.key.HeadComment = strings.TrimSpace(each.before)
	}
	var m merger
	err := m.mapping(f.root, from.root, nil)
	return m.changes, err
}

func hasAlias(node *yaml.Node) bool {
	return node.Kind == yaml.AliasNode || slices.ContainsFunc(node.Content, hasAlias)
}

type merger struct{ changes []Change }

func (m *merger) note(path []string, action Action) {
	m.changes = append(m.changes, Change{strings.Join(path, "."), action})
}

func (m *merger) mapping(into, from *yaml.Node, path []string) error {
	for i := 0; i < len(from.Content); i += 2 {
		key, value := from.Content[i], from.Content[i+1]
		inner := append(slices.Clone(path), key.Value)
		at := indexOfKey(into, key.Value)
		if at < 0 {
			into.Content = append(into.Content, key, value)
			m.note(inner, Added)
			continue
		}
		before := len(m.changes)
		if err := m.value(into.Content[at+1], value, inner); err != nil {
			return err
		}
		if len(m.changes) > before && value.Style&yaml.FlowStyle == 0 {
			toBlock(into.Content[at+1])
		}
		placeLineComment(into.Content[at], into.Content[at+1])
	}
	return nil
}

func (m *merger) value(into, from *yaml.Node, path []string) error {
	switch {
	case haveEqualValues(into, from):
		return nil
	case isShared(into):
		return sharedError(path)
	case into.Kind == yaml.MappingNode && from.Kind == yaml.MappingNode:
		return m.mapping(into, from, path)
	case isNamedList(into) && isNamedList(from):
		return m.namedList(into, from, path)
	case from.Tag == "!!null" && from.Value == "":
		return fmt.Errorf("the new values have no value for %s, which would erase it. To do that, write null", strings.Join(path, "."))
	case losesEntry(into, from):
		m.note(path, Shortened)
	default:
		m.note(path, Changed)
	}
	replace(into, from)
	return nil
}

func (m *merger) namedList(into, from *yaml.Node, path []string) error {
	for _, entry := range from.Content {
		inner := append(slices.Clone(path), nameOf(entry))
		if at := indexOfName(into, nameOf(entry)); at < 0 {
			into.Content = append(into.Content, entry)
			m.note(inner, Added)
		} else if err := m.value(into.Content[at], entry, inner); err != nil {
			return err
		}
	}
	return nil
}

// Remove deletes a path, as in a Change. It is false if the file does not have it. The last entry of a list leaves [].
func (f *File) Remove(path string) (bool, error) {
	keys := strings.Split(path, ".")
	node := f.root
	for i, key := range keys {
		if isShared(node) {
			return false, sharedError(keys[:i])
		}
		at, length := indexOfKey(node, key), 2
		if node.Kind == yaml.SequenceNode {
			at, length = indexOfName(node, key), 1
		}
		if at < 0 {
			return false, nil
		}
		if i == len(keys)-1 {
			node.Content = slices.Delete(node.Content, at, at+length)
			break
		}
		holder := node.Content[at]
		node = node.Content[at+length-1]
		if length == 2 {
			defer placeLineComment(holder, node)
		}
	}
	return true, nil
}

// isShared is true if an edit would also change another place, or would depend on one.
func isShared(node *yaml.Node) bool {
	return node.Kind == yaml.AliasNode || node.Anchor != "" || indexOfKey(node, "<<") >= 0
}

func sharedError(path []string) error {
	return fmt.Errorf("%s has a YAML anchor or alias, so a change could affect other values. Edit it by hand", strings.Join(path, "."))
}

// indexOfKey returns -1 if the node is not a mapping with that key.
func indexOfKey(node *yaml.Node, key string) int {
	for i := 0; node.Kind == yaml.MappingNode && i < len(node.Content); i += 2 {
		if node.Content[i].Value == key {
			return i
		}
	}
	return -1
}

// nameOf is empty for an entry without a name.
func nameOf(entry *yaml.Node) string {
	if at := indexOfKey(entry, "name"); at >= 0 && entry.Content[at+1].Kind == yaml.ScalarNode {
		return entry.Content[at+1].Value
	}
	return ""
}

func indexOfName(list *yaml.Node, name string) int {
	return slices.IndexFunc(list.Content, func(entry *yaml.Node) bool { return name != "" && nameOf(entry) == name })
}

// isNamedList is true if a name identifies each entry. That of a volume mount does not. It is false for an empty list,
// so that [] empties the file's.
func isNamedList(node *yaml.Node) bool {
	for i, entry := range node.Content {
		if indexOfName(node, nameOf(entry)) != i || indexOfKey(entry, "mountPath") >= 0 {
			return false
		}
	}
	return node.Kind == yaml.SequenceNode && len(node.Content) > 0
}

func losesEntry(list, successor *yaml.Node) bool {
	return slices.ContainsFunc(list.Content, func(old *yaml.Node) bool {
		return !slices.ContainsFunc(successor.Content, func(kept *yaml.Node) bool { return haveEqualValues(old, kept) })
	})
}

// replace keeps the old comment unless the new value brings one.
func replace(old, successor *yaml.Node) {
	comment := old.LineComment
	*old = *successor
	if old.LineComment == "" {
		old.LineComment = comment
	}
}

// toBlock makes room for the comments and lines of values that were merged into a collection on one line.
func toBlock(value *yaml.Node) {
	if value.Kind != yaml.ScalarNode {
		value.Style &^= yaml.FlowStyle
	}
}

// placeLineComment puts the comment where the encoder prints it on the key's line: on the key of a block, or else on the value.
func placeLineComment(key, value *yaml.Node) {
	isBlock := len(value.Content) > 0 && value.Style&yaml.FlowStyle == 0
	if isBlock && value.LineComment != "" {
		key.LineComment, value.LineComment = value.LineComment, ""
	} else if !isBlock && key.LineComment != "" {
		key.LineComment, value.LineComment = "", key.LineComment
		if value.Kind != yaml.ScalarNode {
			value.Style |= yaml.FlowStyle
		}
	}
}
