// Package manifest reads, edits and prints Kubernetes manifests. It knows nothing about etcd or the agent.
//
// A document keeps its object as plain JSON values, so that an edit preserves the fields that this program does not
// know. Decode gives typed views for reading. A document that is not edited keeps its text.
package manifest

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Object is a JSON object. As in Helm, every number in it is a float64.
type Object = map[string]any

// Document is one object of the input.
type Document struct {
	Text      string // as it was read
	Object    Object // empty if the text has only comments; change it only through a Place
	Kind      string
	Name      string
	Namespace string // empty if the manifest has none

	guards, edits []operation
	err           error // of the first edit that was not possible
}

// Title is "statefulset/etcd", for messages.
func (d *Document) Title() string { return strings.ToLower(d.Kind) + "/" + d.Name }

// Neighbors are the documents in one namespace, by Title.
type Neighbors map[string]*Document

// NeighborsIn selects the documents of a namespace. An object without a namespace gets that of the release, which the
// input does not name. So it counts as a neighbor, unless another object with its title has the exact namespace.
func NeighborsIn(namespace string, documents []*Document) Neighbors {
	neighbors := Neighbors{}
	for _, document := range documents {
		mayBeSame := document.Namespace == "" || namespace == ""
		if title := document.Title(); document.Namespace == namespace || (mayBeSame && neighbors[title] == nil) {
			neighbors[title] = document
		}
	}
	return neighbors
}

// OfKind returns the neighbors of this kind, sorted by name.
func (n Neighbors) OfKind(kind string) []*Document {
	found := slices.DeleteFunc(slices.Collect(maps.Values(n)), func(each *Document) bool { return each.Kind != kind })
	slices.SortFunc(found, func(a, b *Document) int { return strings.Compare(a.Name, b.Name) })
	return found
}

// IsEmpty is true for null, false, zero, and an empty string, list or object.
func IsEmpty(value any) bool {
	switch value := value.(type) {
	case Object:
		return len(value) == 0
	case []any:
		return len(value) == 0
	}
	return value == nil || value == false || value == 0.0 || value == ""
}

// Pick returns a new object with those of these fields that the object has, even if they are null.
func Pick(object Object, keys ...string) Object {
	picked := Object{}
	for _, key := range keys {
		if value, found := object[key]; found {
			picked[key] = value
		}
	}
	return picked
}

// JSON returns the values as one JSON list, for a search in all their fields.
func JSON(values ...any) string {
	text, err := json.Marshal(values)
	if err != nil {
		return fmt.Sprint(values...)
	}
	return string(text)
}
