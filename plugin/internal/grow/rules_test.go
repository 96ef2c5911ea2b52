package grow

import (
	"reflect"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/commandtest"
)

func sizeOf(typed string) size { return size{typed, resource.MustParse(typed)} }

func storage(quantity string) corev1.ResourceList {
	return corev1.ResourceList{corev1.ResourceStorage: resource.MustParse(quantity)}
}

// newSet has the templates "data" of 8Gi, and "wal" of 2Gi.
func newSet() *appsv1.StatefulSet {
	set := commandtest.StatefulSet("etcd")
	data, wal := set.Spec.VolumeClaimTemplates[0], corev1.PersistentVolumeClaim{}
	data.Spec.Resources.Requests = storage("8Gi")
	wal.Name, wal.Spec.Resources.Requests = "wal", storage("2Gi")
	set.Spec.VolumeClaimTemplates = []corev1.PersistentVolumeClaim{data, wal}
	return set
}

func TestASizeNeedsAUnit(t *testing.T) {
	for line, isValid := range map[string]bool{
		"16Gi": true, "1.5Ti": true, "500M": true,
		"": false, "16": false, "16m": false, "16GB": false, "-1Gi": false, "1e3": false, "16Gi 32Gi": false, `1Gi"}`: false,
	} {
		got, err := parseSize(strings.Fields(line))
		if (isValid && got.typed != line) || (!isValid && cli.CodeOf(err) != cli.Usage) {
			t.Errorf("%q gives %v, %v", line, got, err)
		}
	}
}

func TestPlanOf(t *testing.T) {
	data, unchanged := []string{"data-etcd-0", "data-etcd-1", "data-etcd-2"}, func(*appsv1.StatefulSet) {}
	for name, test := range map[string]struct {
		change       func(*appsv1.StatefulSet)
		volume, size string
		want         plan
		problem      string
	}{
		"the first template": {unchanged, "", "16Gi", plan{"data", data, true}, ""},
		"a named template":   {unchanged, "wal", "8Gi", plan{"wal", []string{"wal-etcd-0", "wal-etcd-1", "wal-etcd-2"}, true}, ""},
		"the same size":      {unchanged, "", "8Gi", plan{"data", data, false}, ""},
		"another unit":       {unchanged, "", "8192Mi", plan{"data", data, false}, ""},
		"other ordinals": {
			func(set *appsv1.StatefulSet) {
				set.Spec.Replicas, set.Spec.Ordinals = new(int32(1)), &appsv1.StatefulSetOrdinals{Start: 4}
			},
			"", "16Gi", plan{"data", []string{"data-etcd-4"}, true}, "",
		},
		"an unknown name": {unchanged, "logs", "16Gi", plan{}, "has no volume claim template named logs"},
		"no template":     {func(set *appsv1.StatefulSet) { set.Spec.VolumeClaimTemplates = nil }, "", "16Gi", plan{}, "has no volume claim template"},
		"no replicas":     {func(set *appsv1.StatefulSet) { *set.Spec.Replicas = 0 }, "", "16Gi", plan{}, "has no replicas"},
	} {
		set := newSet()
		test.change(set)
		if got, problem := planOf(set, test.volume, sizeOf(test.size)); !reflect.DeepEqual(got, test.want) || problem != test.problem {
			t.Errorf("%s: got %+v and %q", name, got, problem)
		}
	}
}

func claimWith(capacity string) *corev1.PersistentVolumeClaim {
	return &corev1.PersistentVolumeClaim{Status: corev1.PersistentVolumeClaimStatus{Capacity: storage(capacity)}}
}

func TestHasCapacity(t *testing.T) {
	for capacity, want := range map[string]bool{"16Gi": true, "16384Mi": true, "17179869184": true, "18G": true, "16G": false, "9Gi": false} {
		if got := hasCapacity(claimWith(capacity), sizeOf("16Gi")); got != want {
			t.Errorf("%s gives %t", capacity, got)
		}
	}
	if hasCapacity(&corev1.PersistentVolumeClaim{}, sizeOf("0Gi")) {
		t.Error("a claim without a status has a capacity")
	}
}

func TestTheSuccessorDiffersOnlyInTheSize(t *testing.T) {
	manifest := func(metadata, walSize string) string {
		return `{"kind":"StatefulSet","metadata":{` + metadata + `"name":"etcd"},"spec":{"futureField":9007199254740993,` +
			`"volumeClaimTemplates":[{"metadata":{"name":"data"},"spec":{"resources":{"requests":{"storage":"8Gi"}}}},` +
			`{"metadata":{"name":"wal"},"spec":{"resources":{"requests":{"storage":"` + walSize + `"}}}}]}}`
	}
	for metadata, owners := range map[string]string{`"managedFields":[{"manager":"helm"}],`: `[{"manager":"helm"}]`, "": "[]"} {
		var current unstructured.Unstructured
		if err := current.UnmarshalJSON([]byte(manifest(metadata, "2Gi"))); err != nil {
			t.Fatal(err)
		}
		next, err := successorOf(&current, "wal", sizeOf("4Gi"))
		if err != nil || string(next.manifest) != manifest("", "4Gi") || string(next.managedFields) != owners {
			t.Errorf("got %s with the owners %s, and %v", next.manifest, next.managedFields, err)
		}
	}
}
