package names

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/destructive"
	"etcd-usher/plugin/internal/kubectl"
	"etcd-usher/plugin/internal/pair"
	"etcd-usher/plugin/internal/site"
)

func newService(uid types.UID) *corev1.Service {
	return &corev1.Service{UID: uid}
}

func TestToWhomTheNameOfAServiceBelongs(t *testing.T) {
	published := newService("a")
	published.Labels = map[string]string{destructive.NamesLabel: "db"}
	for name, test := range map[string]struct {
		existing, own *corev1.Service
		want          holder
	}{
		"no Service has it":           {nil, newService("a"), heldByPlugin},
		"the plugin has created it":   {published, newService("b"), heldByPlugin},
		"both contexts are the same":  {newService("a"), newService("a"), heldByPods},
		"another Service has it":      {newService("a"), newService("b"), heldByStranger},
		"the pods have no Service":    {newService("a"), nil, heldByStranger},
		"neither of them has its UID": {newService(""), newService(""), heldByStranger},
	} {
		if got := holderOf(test.existing, test.own); got != test.want {
			t.Errorf("%s: got %d, want %d", name, got, test.want)
		}
	}
}

// fakeClusters has the contexts west and east. Each has one pod, and no call changes its objects.
type fakeClusters struct {
	podIP    string
	services map[string]*corev1.Service // by context
	failing  string                     // a call that contains this text fails
	writes   []string                   // the context of each attempt to apply an EndpointSlice
}

func (f *fakeClusters) run(_ context.Context, process kubectl.Process) error {
	call, kubeContext := strings.Join(process.Args, " "), process.Args[1]
	if strings.Contains(call, " apply ") {
		input, err := io.ReadAll(process.Stdin)
		if err != nil {
			return err
		}
		if strings.Contains(string(input), "kind: EndpointSlice") {
			f.writes = append(f.writes, kubeContext)
		}
	}
	switch {
	case f.failing != "" && strings.Contains(call, f.failing):
		return errors.New("connection refused")
	case strings.Contains(call, " get pods,services "):
		return json.NewEncoder(process.Stdout).Encode(map[string]any{"items": []any{newPod("db-0", f.podIP)}})
	case strings.Contains(call, " get service ") && f.services[kubeContext] != nil:
		return json.NewEncoder(process.Stdout).Encode(f.services[kubeContext])
	}
	return nil
}

func (f *fakeClusters) publisher() *Publisher {
	sites := pair.Pair{
		Source: site.Site{Kubectl: kubectl.Client{Context: "west", Fake: f.run}, Set: "old"},
		Target: site.Site{Kubectl: kubectl.Client{Context: "east", Fake: f.run}, Set: "new"},
	}
	return NewPublisher(cli.NewSession(cli.Streams{Out: io.Discard, Err: io.Discard}), sites, newSet("old", 1), newSet("new", 1))
}

func TestOnlyChangedAddressesAreWrittenAgain(t *testing.T) {
	f := &fakeClusters{}
	publisher := f.publisher()
	for _, renewal := range []struct {
		name, podIP, failing string
		writes               []string
	}{
		{name: "the first renewal", podIP: "192.0.2.1", writes: []string{"east", "west"}},
		{name: "no change", podIP: "192.0.2.1"},
		{name: "the pods cannot be read", podIP: "192.0.2.2", failing: "get pods"},
		{name: "a write has an unknown outcome", podIP: "192.0.2.2", failing: "apply", writes: []string{"east"}},
		{name: "the earlier address returns", podIP: "192.0.2.1", writes: []string{"east"}},
	} {
		f.podIP, f.failing, f.writes = renewal.podIP, renewal.failing, nil
		if err := publisher.Renew(t.Context()); (err != nil) != (renewal.failing != "") || !slices.Equal(f.writes, renewal.writes) {
			t.Errorf("%s: got %v, and writes in %q", renewal.name, err, f.writes)
		}
	}
}

func TestAServiceWithoutTheLabelIsNeverOverwritten(t *testing.T) {
	for name, test := range map[string]struct {
		inWest              *corev1.Service
		failing             string
		isError, isConflict bool
	}{
		"it belongs to someone else":          {inWest: newService("b"), isError: true, isConflict: true},
		"both contexts are the same":          {inWest: newService("a")},
		"it cannot be read":                   {failing: "east --namespace prod get service", isError: true},
		"the Service of the pods is not read": {inWest: newService("a"), failing: "west --namespace prod get service", isError: true},
	} {
		f := &fakeClusters{podIP: "192.0.2.1", services: map[string]*corev1.Service{"east": newService("a"), "west": test.inWest}, failing: test.failing}
		if err := f.publisher().Renew(t.Context()); (err != nil) != test.isError || IsConflict(err) != test.isConflict || len(f.writes) > 0 {
			t.Errorf("%s: got %v, and writes in %q", name, err, f.writes)
		}
	}
}

func TestNoWriteBeginsAfterTheContextHasEnded(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	f := &fakeClusters{}
	if err := apply(ctx, kubectl.Client{Context: "east", Fake: f.run}, records{}.endpointSlice()); err == nil || len(f.writes) > 0 {
		t.Errorf("got %v, and writes in %q", err, f.writes)
	}
}
