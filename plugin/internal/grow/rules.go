package grow

import (
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/site"
)

// size is the operand. Messages and requests spell it as the user did.
type size struct {
	typed    string
	quantity resource.Quantity
}

// Kubernetes would read a bare number as bytes, and "16m" as 16 thousandths of a byte.
var plausibleSize = regexp.MustCompile(`^[0-9]+(\.[0-9]+)?[MGT]i?$`)

func parseSize(operands []string) (size, error) {
	if len(operands) == 1 && plausibleSize.MatchString(operands[0]) {
		if quantity, err := resource.ParseQuantity(operands[0]); err == nil {
			return size{operands[0], quantity}, nil
		}
	}
	return size{}, cli.Usagef("grow takes one size with a unit of Kubernetes, such as 16Gi.")
}

// plan is what has to change.
type plan struct {
	template        string   // the name of the volume claim template
	claims          []string // those of the current replicas; never empty
	changesTemplate bool     // the StatefulSet has to be recreated
}

// planOf selects the template with this name, or the first one. A problem continues the sentence "the StatefulSet X".
func planOf(set *appsv1.StatefulSet, volume string, wanted size) (planned plan, problem string) {
	at := slices.IndexFunc(set.Spec.VolumeClaimTemplates, func(template corev1.PersistentVolumeClaim) bool {
		return volume == "" || template.Name == volume
	})
	switch {
	case at < 0 && volume == "":
		return plan{}, "has no volume claim template"
	case at < 0:
		return plan{}, "has no volume claim template named " + volume
	case site.Replicas(set) == 0:
		return plan{}, "has no replicas"
	}
	template := set.Spec.VolumeClaimTemplates[at]
	planned = plan{template: template.Name, changesTemplate: !template.Spec.Resources.Requests.Storage().Equal(wanted.quantity)}
	for i := range site.Replicas(set) {
		planned.claims = append(planned.claims, fmt.Sprintf("%s-%s-%d", template.Name, set.Name, site.FirstOrdinal(set)+i))
	}
	return planned, ""
}

// hasCapacity allows for a driver that rounds a size up, and for an API server that changes its unit.
func hasCapacity(claim *corev1.PersistentVolumeClaim, wanted size) bool {
	capacity, isReported := claim.Status.Capacity[corev1.ResourceStorage]
	return isReported && capacity.Cmp(wanted.quantity) >= 0
}

// successor is the StatefulSet to create, as JSON.
type successor struct {
	manifest      []byte
	managedFields []byte // the owners of the fields; an array, which may be empty
}

// successorOf changes the size in one template, and keeps every other field. It fails unless the object has that
// template, because the StatefulSet may have changed while the claims grew.
func successorOf(current *unstructured.Unstructured, template string, wanted size) (successor, error) {
	next := current.DeepCopy().Object
	if err := setTemplateSize(next, template, wanted); err != nil {
		return successor{}, err
	}
	owners, _, err := unstructured.NestedSlice(next, "metadata", "managedFields")
	if err != nil {
		return successor{}, err
	}
	unstructured.RemoveNestedField(next, "metadata", "managedFields")
	unstructured.RemoveNestedField(next, "metadata", "resourceVersion") // a creation must have none
	manifest, manifestErr := json.Marshal(next)
	managedFields, ownersErr := json.Marshal(append([]any{}, owners...))
	return successor{manifest, managedFields}, errors.Join(manifestErr, ownersErr)
}

func setTemplateSize(set map[string]any, name string, wanted size) error {
	templates, _, err := unstructured.NestedFieldNoCopy(set, "spec", "volumeClaimTemplates")
	if err != nil {
		return err
	}
	items, _ := templates.([]any)
	for _, item := range items {
		template, _ := item.(map[string]any)
		if found, _, err := unstructured.NestedString(template, "metadata", "name"); err == nil && found == name {
			return unstructured.SetNestedField(template, wanted.typed, "spec", "resources", "requests", "storage")
		}
	}
	return fmt.Errorf("it no longer has the volume claim template %s", name)
}
