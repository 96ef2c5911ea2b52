package values

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"regexp"
	"strings"

	yamlstream "k8s.io/apimachinery/pkg/util/yaml"
	"sigs.k8s.io/yaml"
)

// tree is a mapping of Helm values, as encoding/json decodes it. A null stays, because it removes a default of the chart.
type tree = map[string]any

// parseTree merges the documents of a YAML text. After a success, the result is never nil.
func parseTree(text []byte) (tree, error) {
	merged := tree{}
	documents := yamlstream.NewYAMLReader(bufio.NewReader(bytes.NewReader(text)))
	for {
		document, err := documents.Read()
		if errors.Is(err, io.EOF) {
			return merged, nil
		}
		var values tree
		if err == nil {
			err = yaml.Unmarshal(document, &values)
		}
		if err != nil {
			return nil, withoutContent(err)
		}
		merge(merged, values)
	}
}

var errorLine = regexp.MustCompile(`yaml: (line [0-9]+):`)

// withoutContent keeps only the position of a parser's error. The rest may quote a password.
func withoutContent(err error) error {
	if match := errorLine.FindStringSubmatch(err.Error()); match != nil {
		return errors.New("the YAML is not valid near " + match[1])
	}
	return errors.New("the text is not a valid YAML mapping")
}

// merge combines mappings, and lets any other value of `from` replace that of `into`.
func merge(into, from tree) {
	for key, value := range from {
		existing, isMapping := into[key].(tree)
		if added, isAlsoMapping := value.(tree); isMapping && isAlsoMapping {
			merge(existing, added)
		} else {
			into[key] = value
		}
	}
}

// locate returns the mapping that holds a path such as "service.nodePort", or nil, and the last key.
func locate(values tree, path string) (parent tree, key string) {
	keys := strings.Split(path, ".")
	for _, key := range keys[:len(keys)-1] {
		values, _ = values[key].(tree)
	}
	return values, keys[len(keys)-1]
}

// pathsSet returns those of the paths that have a value.
func pathsSet(values tree, paths ...string) []string {
	var found []string
	for _, path := range paths {
		if parent, key := locate(values, path); isSet(parent[key]) {
			found = append(found, path)
		}
	}
	return found
}

// isSet is the condition of `if` in a Helm template.
func isSet(value any) bool {
	switch value := value.(type) {
	case tree:
		return len(value) > 0
	case []any:
		return len(value) > 0
	}
	return value != nil && value != false && value != "" && value != 0.0
}

// listAt returns nil if the value is not a list.
func listAt(values tree, key string) []any {
	list, _ := values[key].([]any)
	return list
}

// walk visits a value and everything in it, in no particular order. The items of a list have no key.
func walk(value any, key string, visit func(key string, value any)) {
	visit(key, value)
	switch value := value.(type) {
	case tree:
		for key, child := range value {
			walk(child, key, visit)
		}
	case []any:
		for _, item := range value {
			walk(item, "", visit)
		}
	}
}
