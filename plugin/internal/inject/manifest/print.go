package manifest

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"sigs.k8s.io/yaml"
)

var leadingComments = regexp.MustCompile(`^([ \t]*(#.*)?\r?\n)*`)

// PrintDocuments returns a YAML stream. A document that was not edited keeps its text. An edited one keeps the comments
// before its first field, which name its template.
func PrintDocuments(documents []*Document) (string, error) {
	var stream strings.Builder
	for _, document := range documents {
		text := strings.TrimSuffix(document.Text, "\n") + "\n"
		if len(document.edits) > 0 {
			edited, err := yaml.Marshal(document.Object)
			if err != nil {
				return "", fmt.Errorf("cannot write %s as YAML", document.Title()) // the cause may quote a Secret
			}
			text = leadingComments.FindString(document.Text) + string(edited)
		}
		stream.WriteString("---\n" + text)
	}
	return stream.String(), nil
}

// PrintObjects returns new objects as a YAML stream.
func PrintObjects(objects []Object) (string, error) {
	var stream strings.Builder
	for _, object := range objects {
		text, err := yaml.Marshal(object)
		if err != nil {
			return "", fmt.Errorf("cannot write a new %v as YAML: %w", object["kind"], err)
		}
		stream.WriteString("---\n" + string(text))
	}
	return stream.String(), nil
}

// target selects the object of a patch.
type target struct {
	Kind      string `json:"kind"`
	Name      string `json:"name"` // a regular expression
	Namespace string `json:"namespace,omitempty"`
}

// PrintPatches returns the guards and the edits as the field `patches` of a kustomization, or of a post-renderer in Flux.
func PrintPatches(documents []*Document) (string, error) {
	var patches strings.Builder
	for _, document := range documents {
		if err := document.writePatch(&patches); err != nil {
			return "", err
		}
	}
	if patches.Len() == 0 {
		return "patches: []\n", nil
	}
	return "patches:\n" + patches.String(), nil
}

func (d *Document) writePatch(patches *strings.Builder) error {
	operations := slices.Concat(d.guards, d.edits)
	if len(operations) == 0 {
		return nil
	}
	selected, err := json.Marshal(target{Kind: d.Kind, Name: regexp.QuoteMeta(d.Name), Namespace: d.Namespace})
	if err != nil {
		return err
	}
	fmt.Fprintf(patches, "  - target: %s\n    patch: |\n", selected)
	for _, each := range operations {
		text, err := json.Marshal(each)
		if err != nil {
			return err
		}
		fmt.Fprintf(patches, "      - %s\n", text)
	}
	return nil
}
