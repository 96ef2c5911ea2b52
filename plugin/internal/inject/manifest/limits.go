package manifest

import (
	"fmt"
	"strings"

	goyaml "go.yaml.in/yaml/v2" // the parser of sigs.k8s.io/yaml, whose expansion of aliases is limited here
)

const (
	// MaxBytes limits the input.
	MaxBytes = 64 << 20
	// MaxDepth limits the levels of objects and lists in a document. Large CustomResourceDefinitions have about 50.
	MaxDepth = 200
	// MaxAliasBytes limits what all YAML aliases together add to the input, once they are replaced by their values.
	MaxAliasBytes = 1 << 20
)

var (
	errTooDeep = fmt.Errorf("is nested more than %d levels deep. Pass only etcd's manifests", MaxDepth)
	errAliases = fmt.Errorf("has YAML aliases that are too many, or that add more than %d MiB to the input. Pass only etcd's manifests", MaxAliasBytes>>20)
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

// aliasLimit adds up the bytes by which aliases have expanded the documents so far.
type aliasLimit struct{ addedBytes int64 }

// check must precede the conversion to JSON, which copies a text for each alias of it. The YAML parser shares those
// texts. It limits only their number, and only within one document.
func (a *aliasLimit) check(text string) error {
	if !strings.Contains(text, "&") || !strings.Contains(text, "*") {
		return nil
	}
	var value any
	if err := goyaml.Unmarshal([]byte(text), &value); err != nil {
		return invalidYAML(err)
	}
	if a.addedBytes += max(0, leastBytes(value)-int64(len(text))); a.addedBytes > MaxAliasBytes {
		return errAliases
	}
	return nil
}

// leastBytes is a lower estimate of the size of a value that is written without aliases.
func leastBytes(value any) int64 {
	size := int64(1)
	switch value := value.(type) {
	case string:
		size += int64(len(value))
	case []any:
		for _, child := range value {
			size += leastBytes(child)
		}
	case map[any]any:
		for key, child := range value {
			size += leastBytes(key) + leastBytes(child)
		}
	}
	return size
}
