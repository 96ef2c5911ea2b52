package kubectl

import (
	"context"
	"io"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
)

func TestAClientStaysInTheNamespaceOfItsFirstObject(t *testing.T) {
	const inProd, inTest = `{"metadata":{"namespace":"prod"}}`, `{"metadata":{"namespace":"test"}}`
	for name, test := range map[string]struct {
		outputs []string // of `kubectl get`, in turn
		want    string
	}{
		"an object":                     {[]string{inProd}, "--context west --namespace prod scale"},
		"a list":                        {[]string{`{"items":[` + inProd + `]}`}, "--context west --namespace prod scale"},
		"a later object":                {[]string{inProd, inTest}, "--context west --namespace prod scale"},
		"a cluster-scoped object first": {[]string{`{"metadata":{"name":"n1"}}`, inProd}, "--context west --namespace prod scale"},
		"an empty list":                 {[]string{`{"items":[]}`}, "--context west scale"},
	} {
		t.Run(name, func(t *testing.T) {
			var output, called string
			client := Client{Fake: func(_ context.Context, process Process) error {
				called = strings.Join(process.Args, " ")
				_, err := io.WriteString(process.Stdout, output)
				return err
			}}.In("west", "")
			for _, output = range test.outputs {
				read(t, client.Quiet(), strings.Contains(output, "items"))
			}
			if err := client.Destroy(t.Context(), "scale"); err != nil || called != test.want {
				t.Errorf("the call is %q (%v), want %q", called, err, test.want)
			}
			if err := client.In("east", "").Destroy(t.Context(), "scale"); err != nil || called != "--context east scale" {
				t.Errorf("the call in another context is %q (%v)", called, err)
			}
		})
	}
}

func read(t *testing.T, client Client, isList bool) {
	t.Helper()
	var err error
	if isList {
		_, err = List[corev1.Pod](t.Context(), client, "pods")
	} else {
		_, err = Get[corev1.Pod](t.Context(), client, "pod", "etcd-0")
	}
	if err != nil {
		t.Fatal(err)
	}
}
