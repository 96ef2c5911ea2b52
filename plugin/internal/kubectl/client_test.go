package kubectl

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
)

var errForbidden = errors.New("forbidden")

func answering(output string, err error) Client {
	return Client{Fake: func(_ context.Context, process Process) error {
		_, writeErr := io.WriteString(process.Stdout, output)
		return errors.Join(err, writeErr)
	}}
}

func TestOnlyAnEmptyListProvesThatThereIsNoObject(t *testing.T) {
	if pods, err := List[corev1.Pod](t.Context(), answering(`{"items":[]}`, nil), "pods"); err != nil || len(pods) != 0 {
		t.Errorf("an empty list gives %v, %v", pods, err)
	}
	for _, output := range []string{"", "{}", "null", `{"items":null}`, `{"items":[`, `{"items":[{"spec":1}]}`, "No resources found"} {
		if _, err := List[corev1.Pod](t.Context(), answering(output, nil), "pods"); err == nil {
			t.Errorf("%q is accepted", output)
		}
	}
	// kubectl prints an empty list also when it fails.
	if _, err := List[corev1.Pod](t.Context(), answering(`{"items":[]}`, errForbidden), "pods"); !errors.Is(err, errForbidden) {
		t.Errorf("a failed call gives %v", err)
	}
}

func TestGetTellsAMissingObjectFromAFailure(t *testing.T) {
	for name, test := range map[string]struct {
		client            Client
		isFound, isAbsent bool
	}{
		"present":   {client: answering(`{"metadata":{"name":"etcd-0"}}`, nil), isFound: true},
		"absent":    {client: answering("", nil), isAbsent: true},
		"failed":    {client: answering("", errForbidden)},
		"truncated": {client: answering(`{"metadata":`, nil)},
	} {
		pod, err := Get[corev1.Pod](t.Context(), test.client, "pod", "etcd-0")
		if (err == nil) != test.isFound || (pod != nil) != test.isFound || errors.Is(err, ErrNotFound) != test.isAbsent {
			t.Errorf("%s: got %v, %v", name, pod, err)
		}
	}
}

func TestOnlyDestroyRunsADestructiveVerb(t *testing.T) {
	var calls []string
	client := Client{Flags: []string{"--as=me"}, Context: "west", Namespace: "prod", Fake: func(_ context.Context, process Process) error {
		calls = append(calls, strings.Join(process.Args, " "))
		return nil
	}}
	for _, args := range [][]string{{"delete", "pod", "etcd-0"}, {"scale"}, {"patch"}, {"taint"}, {"-n", "prod", "delete"}, {}} {
		if _, err := client.Run(t.Context(), args...); err == nil || client.Stream(t.Context(), Process{}, args...) == nil {
			t.Errorf("%q is accepted", args)
		}
	}
	err := client.Destroy(t.Context(), "delete", "pod", "etcd-0")
	if got := strings.Join(calls, "\n"); err != nil || got != "--as=me --context west --namespace prod delete pod etcd-0" {
		t.Errorf("calls %q, error %v", got, err)
	}
}

func TestAPrintedCommandHasNoToken(t *testing.T) {
	client := Client{Flags: []string{"--token=secret"}, Context: "my cluster", Namespace: "prod"}
	if got := client.Printed("get", "pods"); got != "kubectl --token=TOKEN --context 'my cluster' -n prod get pods" {
		t.Errorf("got %s", got)
	}
}
