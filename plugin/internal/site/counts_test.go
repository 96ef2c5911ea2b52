package site

import (
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
)

func TestOnlyAPositiveNumberIsAFullSize(t *testing.T) {
	for annotation, want := range map[string]int{"5": 5, "": 0, "0": 0, "-3": 0, "three": 0} {
		var set appsv1.StatefulSet
		set.Annotations, set.Spec.Replicas = map[string]string{FullSizeAnnotation: annotation}, new(int32(2))
		set.Spec.Template.Spec.InitContainers = []corev1.Container{{Name: SidecarContainer}}
		if got := CountsOf(&set); got != (Counts{Replicas: 2, FullSize: want, HasAgent: true}) {
			t.Errorf("%q: got %+v", annotation, got)
		}
	}
}
