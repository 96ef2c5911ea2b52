package valuesfile

import (
	"errors"
	"maps"
	"reflect"
	"slices"

	"go.yaml.in/yaml/v4"
	helmyaml "sigs.k8s.io/yaml"
)

// Assign gives the file exactly these values, which are typed as encoding/json decodes them. A value that is already
// equal keeps its text and comments. After an error, discard the file.
func (f *File) Assign(values map[string]any) error {
	if hasAlias(f.root) {
		return errors.New("the file has a YAML alias")
	}
	return assignMapping(f.root, values)
}

func assignMapping(node *yaml.Node, values map[string]any) error {
	for i := len(node.Content) - 2; i >= 0; i -= 2 {
		if _, isWanted := values[node.Content[i].Value]; !isWanted {
			node.Content = slices.Delete(node.Content, i, i+2)
		}
	}
	for _, key := range slices.Sorted(maps.Keys(values)) {
		at := indexOfKey(node, key)
		if at < 0 {
			name, err := nodeOf(key)
			if err != nil {
				return err
			}
			at, node.Content = len(node.Content), append(node.Content, name, &yaml.Node{Kind: yaml.ScalarNode, Value: "null"})
		}
		if err := assign(node.Content[at+1], values[key]); err != nil {
			return err
		}
		placeLineComment(node.Content[at], node.Content[at+1])
	}
	return nil
}

func assign(node *yaml.Node, value any) error {
	if mapping, isMapping := value.(map[string]any); isMapping && node.Kind == yaml.MappingNode {
		return assignMapping(node, mapping)
	}
	// Helm's parser decides what the text means: for it, `on` is true.
	var current any
	if text, err := encode(node); err == nil && helmyaml.Unmarshal([]byte(text), &current) == nil && reflect.DeepEqual(current, value) {
		return nil
	}
	successor, err := nodeOf(value)
	if err == nil {
		*node = *successor // the comment was about the old value
	}
	return err
}

func nodeOf(value any) (*yaml.Node, error) {
	text, err := helmyaml.Marshal(value)
	var document yaml.Node
	if err != nil || yaml.Unmarshal(text, &document) != nil || len(document.Content) != 1 {
		return nil, errors.New("a value cannot be written as YAML")
	}
	return document.Content[0], nil
}
