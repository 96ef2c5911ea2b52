package agent

import (
	"bytes"
	"encoding/json"
	"errors"
	"slices"
)

// Extended is a JSON object of the agent with fields of the plugin before its own. It keeps the agent's fields as they
// are, because a newer agent may have more of them.
type Extended struct {
	Fields any             // a struct with at least one field
	Object json.RawMessage // nil adds nothing to the Fields
}

// MarshalJSON fails if either part is not an object.
func (e Extended) MarshalJSON() ([]byte, error) {
	fields, err := json.Marshal(e.Fields)
	if err != nil || e.Object == nil {
		return fields, err
	}
	if !IsObject(fields) || !IsObject(e.Object) {
		return nil, errors.New("only a JSON object can be extended")
	}
	rest := bytes.TrimSpace(bytes.TrimSpace(e.Object)[1:])
	if rest[0] == '}' {
		return fields, nil
	}
	return slices.Concat(fields[:len(fields)-1], []byte(","), rest), nil
}

// IsObject is true if the output is exactly one complete JSON object.
func IsObject(output []byte) bool {
	objects, isComplete := ParseObjects(output)
	return isComplete && len(objects) == 1
}
