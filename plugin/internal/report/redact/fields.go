package redact

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
)

// field is one scalar of a JSON object, such as "spec.containers.0.name".
type field struct {
	path  string // a percent sign precedes each dot within a key, so that no key can pass for a path
	value string // on one line; empty for null
}

func (f field) line() string { return strings.ReplaceAll(f.path, "%.", ".") + ": " + f.value + "\n" }

var keyEscapes = strings.NewReplacer("%", "%%", ".", "%.")

// fieldsOf returns the scalars of one JSON object in their order. It does not use Kubernetes' types, because those would
// add zeros for the fields that the API server did not send.
func fieldsOf(output []byte) ([]field, error) {
	// json.Valid also limits the depth of the recursion.
	if !json.Valid(output) || bytes.TrimSpace(output)[0] != '{' {
		return nil, ErrIncomplete
	}
	reader := fieldReader{decoder: json.NewDecoder(bytes.NewReader(output))}
	reader.decoder.UseNumber()
	if reader.readValue("") != nil {
		return nil, ErrIncomplete
	}
	return reader.fields, nil
}

type fieldReader struct {
	decoder *json.Decoder
	fields  []field
}

// readValue takes a path in which every element begins with a dot.
func (r *fieldReader) readValue(path string) error {
	token, err := r.decoder.Token()
	if err != nil {
		return err
	}
	switch token {
	case json.Delim('{'):
		return r.readObject(path)
	case json.Delim('['):
		return r.readArray(path)
	case nil:
		token = ""
	}
	r.fields = append(r.fields, field{path: strings.TrimPrefix(path, "."), value: OneLine(fmt.Sprint(token))})
	return nil
}

// readObject rejects a repeated key, which would make the name that belongs to a value ambiguous.
func (r *fieldReader) readObject(path string) error {
	isTaken := map[string]bool{}
	for r.decoder.More() {
		token, err := r.decoder.Token()
		if err != nil {
			return err
		}
		key := keyEscapes.Replace(OneLine(fmt.Sprint(token)))
		if isTaken[key] {
			return ErrIncomplete
		}
		isTaken[key] = true
		if err := r.readValue(path + "." + key); err != nil {
			return err
		}
	}
	_, err := r.decoder.Token()
	return err
}

func (r *fieldReader) readArray(path string) error {
	for index := 0; r.decoder.More(); index++ {
		if err := r.readValue(path + "." + strconv.Itoa(index)); err != nil {
			return err
		}
	}
	_, err := r.decoder.Token()
	return err
}
