package manifest

import (
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"sigs.k8s.io/yaml"
)

var (
	separator      = regexp.MustCompile(`(?m)^(%YAML.*|---|\.\.\.)([ \t]*\r?\n|[ \t]+|\z)`)
	severalObjects = regexp.MustCompile(`(?s)^\s*\{.*\}\s*\{`)
	lineNumber     = regexp.MustCompile(`line [0-9]+`)
)

// Parse splits a stream of YAML or JSON documents, and replaces each List with its items. The error has a line for each
// document that is invalid. It never quotes the input, which may contain Secrets.
func Parse(input string) ([]*Document, error) {
	var documents []*Document
	var problems []error
	var aliases aliasLimit
	for _, text := range separator.Split(strings.TrimPrefix(input, "\ufeff"), -1) {
		object, err := parseObject(text, &aliases)
		if err != nil {
			problems = append(problems, fmt.Errorf("%s %w", nextPosition(documents), err))
			if errors.Is(err, errTooDeep) || errors.Is(err, errAliases) {
				break
			}
			continue
		}
		found, err := documentsOf(text, object)
		if err != nil {
			return nil, &ShapeError{Subject: nextPosition(documents), Cause: err}
		}
		documents = append(documents, found...)
	}
	return documents, errors.Join(problems...)
}

// nextPosition skips the documents that have only comments, as Helm prints them for an empty template.
func nextPosition(documents []*Document) string {
	for _, document := range slices.Backward(documents) {
		if len(document.Object) > 0 {
			return "the document after " + document.Title()
		}
	}
	return "the first document"
}

// parseObject returns an error that continues a sentence about the document. It tries JSON first, because the YAML
// parser rejects some of JSON's escapes.
func parseObject(text string, aliases *aliasLimit) (Object, error) {
	var object Object
	isJSON := json.Unmarshal([]byte(text), &object) == nil
	if !isJSON {
		// The YAML parser also reads UTF-16, in which no separator is found. All later documents would be lost.
		if !utf8.ValidString(text) {
			return nil, errors.New("is not in UTF-8. Save the manifests in that encoding")
		}
		if err := aliases.check(text); err != nil {
			return nil, err
		}
		object = nil
		if err := yaml.Unmarshal([]byte(text), &object); err != nil {
			return nil, invalidYAML(err)
		}
	}
	switch {
	case !IsEmpty(object["Error"]): // an error message of Helm is valid YAML
		return nil, errInvalid
	case !isJSON && severalObjects.MatchString(text): // the YAML parser would read only the first
		return nil, errors.New("has several JSON objects. Separate them with a line of ---")
	case isTooDeep(object, MaxDepth):
		return nil, errTooDeep
	}
	return object, nil
}

var errInvalid = errors.New("is not a valid manifest")

// invalidYAML keeps only the line number, because the parser's message may quote a Secret.
func invalidYAML(cause error) error {
	if strings.Contains(cause.Error(), "exceeded max depth") {
		return errTooDeep
	}
	if strings.Contains(cause.Error(), "excessive aliasing") {
		return errAliases
	}
	if line := lineNumber.FindString(cause.Error()); line != "" {
		return fmt.Errorf("%w (see its %s)", errInvalid, line)
	}
	return errInvalid
}

func documentsOf(text string, object Object) ([]*Document, error) {
	if strings.TrimSpace(text) == "" {
		return nil, nil
	}
	if object["kind"] != "List" {
		document, err := newDocument(text, object)
		return []*Document{document}, err
	}
	var list struct {
		Items []Object `json:"items"`
	}
	if err := Decode(object, &list); err != nil {
		return nil, err
	}
	var documents []*Document
	for i, item := range list.Items {
		text, err := yaml.Marshal(item)
		if err != nil {
			return nil, fmt.Errorf("items[%d] cannot be written as YAML", i)
		}
		found, err := documentsOf(strings.TrimSuffix(string(text), "\n"), item)
		if err != nil {
			return nil, err
		}
		documents = append(documents, found...)
	}
	return documents, nil
}

func newDocument(text string, object Object) (*Document, error) {
	var header struct {
		Metadata struct {
			Name      any    `json:"name"`
			Namespace string `json:"namespace"`
		} `json:"metadata"`
	}
	err := Decode(object, &header)
	return &Document{
		Text: text, Object: object,
		Kind: fmt.Sprint(object["kind"]), Name: fmt.Sprint(header.Metadata.Name), Namespace: header.Metadata.Namespace,
	}, err
}
