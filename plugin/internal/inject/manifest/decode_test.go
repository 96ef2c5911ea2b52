package manifest

import (
	"errors"
	"reflect"
	"strings"
	"testing"
)

func TestDecodeToleratesWhatChartsRender(t *testing.T) {
	document := mustParse(t, `
spec:
  replicas: ${REPLICAS}
  ordinals: {start: "2"}
  template:
    metadata: {labels: {version: 3}}
    spec:
      initContainers: {}
      volumes:
        - {name: scratch, emptyDir: {}}
        - {name: cache, emptyDir: {sizeLimit: "${SIZE}"}}
        - {name: tiny, emptyDir: {sizeLimit: "1e-9999"}}
      containers:
        - null
        - {name: etcd, args: [--port, 2379, true], env: "", unknown: kept}
`)[0]
	var set StatefulSet
	if err := document.Decode(&set); err != nil {
		t.Fatal(err)
	}
	pod := set.Spec.Template.Spec
	for name, test := range map[string]struct{ got, want any }{
		"placeholder for a number": {set.Spec.Replicas, new(0)},
		"number as text":           {set.Spec.Ordinals.Start, int32(2)},
		"label as a number":        {set.Spec.Template.Metadata.Labels["version"], "3"},
		"empty object for a list":  {len(pod.InitContainers), 0},
		"empty source":             {pod.Volumes[0].Has("emptyDir"), true},
		"placeholder for a size":   {pod.Volumes[1].EmptyDir.SizeLimit.IsZero(), true},
		"huge exponent":            {pod.Volumes[2].EmptyDir.SizeLimit.IsZero(), true},
		"position after null":      {pod.Containers[1].Name, "etcd"},
		"scalars as arguments":     {pod.Containers[1].Args, []string{"--port", "2379", "true"}},
		"unknown field":            {pod.Containers[1].Raw["unknown"], "kept"},
	} {
		if !reflect.DeepEqual(test.got, test.want) {
			t.Errorf("%s: got %v, want %v", name, test.got, test.want)
		}
	}
}

func TestDecodeNamesAFieldWithTheWrongShape(t *testing.T) {
	for pod, want := range map[string]string{
		"hunter2":                              "In pod/a, spec is not an object",
		"{containers: hunter2}":                "spec.containers is not a list",
		"{containers: [{}, {env: [hunter2]}]}": "spec.containers[1].env[0] is not an object",
		"{containers: [{image: [hunter2]}]}":   "spec.containers[0].image is not a single value",
	} {
		err := mustParse(t, "{kind: Pod, metadata: {name: a}, spec: "+pod+"}")[0].Decode(&Workload{})
		if _, ok := errors.AsType[*ShapeError](err); !ok || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%s: got %v, want %q", pod, err, want)
		}
	}
}

func TestThePodOfEachWorkload(t *testing.T) {
	const pod = "{containers: [{name: found}]}"
	for kind, spec := range map[string]string{
		"Pod":     pod,
		"Job":     "{template: {spec: " + pod + "}}",
		"CronJob": "{jobTemplate: {spec: {template: {spec: " + pod + "}}}}",
	} {
		var workload Workload
		err := mustParse(t, "spec: "+spec)[0].Decode(&workload)
		if containers := workload.Pod().Containers; err != nil || len(containers) != 1 || containers[0].Name != "found" {
			t.Errorf("%s: got %v and %v", kind, containers, err)
		}
	}
}
