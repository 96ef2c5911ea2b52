package manifest

import (
	"fmt"
	"strings"

	goyaml "go.yaml.in/yaml/v2"
)

const (
	// MaxBytes limits the input. It also limits the documents with YAML aliases, once those are replaced by their values.
	MaxBytes = 64 << 20
	// MaxDepth limits the levels of objects and lists in a document. Large CustomResourceDefinitions have about 50.
	MaxDepth = 200
)

var (
	errTooDeep  = fmt.Errorf("is nested more than %d levels deep. Pass only etcd's manifests", MaxDepth)
	errTooLarge = fmt.Errorf("has YAML aliases that expand the input to more than %d MiB. Pass only etcd's manifests", MaxBytes>>20)
)

func isTooDeep(value any, levels int) bool {
	switch value := value.(type) {
	case Object:
		for _, child := range value {
			if levels == 0 || isTooDeep(child, levels-1) {
				return true
			}
		}
	case []any:
		for _, child := range value {
			if levels == 0 || isTooDeep(child, levels-1) {
				return true
			}
		}
	}
	return false
}

// sizeLimit adds up the expanded size of the documents that have aliases.
type sizeLimit struct{ bytes int }

// checkAliases must precede the conversion to JSON, which copies a text for each alias of it. The YAML parser shares
// those texts, and limits only their number.
func (s *sizeLimit) checkAliases(text string) error {
	if !strings.Contains(text, "&") || !strings.Contains(text, "*") {
		return nil
	}
	var value any
	if err := goyaml.Unmarshal([]byte(text), &value); err != nil {
		return invalidYAML(err)
	}
	if s.add(value); s.bytes > MaxBytes {
		return errTooLarge
	}
	return nil
}

func (s *sizeLimit) add(value any) {
	s.bytes = min(s.bytes, MaxBytes) + 1
	switch value := value.(type) {
	case string:
		s.bytes += len(value)
	case []any:
		for _, child := range value {
			s.add(child)
		}
	case map[any]any:
		for key, child := range value {
			s.add(key)
			s.add(child)
		}
	}
}
