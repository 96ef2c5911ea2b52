package destructive

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	"etcd-usher/plugin/internal/kubectl"
	"etcd-usher/plugin/internal/site"
)

// recording returns a site whose kubectl appends each call to `calls`, and then returns the result of `outcome`.
func recording(calls *[]string, outcome func(ctx context.Context, verb string) error) site.Site {
	return site.Site{Set: "etcd", Kubectl: kubectl.Client{Fake: func(ctx context.Context, process kubectl.Process) error {
		*calls = append(*calls, strings.Join(process.Args, " "))
		return outcome(ctx, process.Args[0])
	}}}
}

func succeeds(context.Context, string) error { return nil }

func TestARehearsalIsADryRunAndLeavesTheCallAsItIs(t *testing.T) {
	var calls []string
	call := DeleteClaims(recording(&calls, succeeds).Kubectl, []string{"data-etcd-1", "wal-etcd-1"})
	err := errors.Join(call.Rehearse(t.Context()), call.Run(t.Context()))
	const deletion = "delete pvc data-etcd-1 wal-etcd-1 --ignore-not-found --wait=false"
	if err != nil || !slices.Equal(calls, []string{deletion + " --dry-run=server", deletion}) {
		t.Errorf("the calls are %q, and the error is %v", calls, err)
	}
}

func TestAValueCannotExtendAPatch(t *testing.T) {
	const value, escaped = `1","x":"2`, `"1\",\"x\":\"2"`
	var where site.Site
	for _, call := range []Call{
		SetPermits(where.Kubectl, "record", "7", []string{value}),
		SetPermits(where.Kubectl, "record", value, nil),
		ExpandClaims(where.Kubectl, []string{"data-etcd-0"}, value),
		RestartForSecret(where, value),
		DropPreviousPassword(where.Kubectl, "etcd-root", value),
	} {
		if !strings.Contains(call.String(), escaped) {
			t.Errorf("the value is not escaped: %s", call)
		}
	}
}

func TestNamesAreSelectedByTheirLabel(t *testing.T) {
	for set, selector := range map[string]string{"": NamesLabel, "etcd": NamesLabel + "=etcd"} {
		for _, call := range []Call{DeleteNames(kubectl.Client{}, set), DeleteNameEndpoints(kubectl.Client{}, set)} {
			if !strings.Contains(call.String(), " -l "+selector+" ") {
				t.Errorf("the selector is not %s: %s", selector, call)
			}
		}
	}
}

func TestRecreateStatefulSet(t *testing.T) {
	errRefused := errors.New("refused")
	for name, test := range map[string]struct {
		interruptedIn, failing string // verbs
		calls                  int
		err                    error
	}{
		"interrupted before":    {interruptedIn: "get", calls: 0, err: context.Canceled},
		"interrupted meanwhile": {interruptedIn: "replace", calls: 2},
		"not recreated":         {failing: "replace", calls: 1, err: errRefused},
		"without its owners":    {failing: "patch", calls: 2, err: ErrOwnersLost},
	} {
		ctx, interrupt := context.WithCancel(t.Context())
		outcome := func(ctx context.Context, verb string) error {
			switch verb {
			case test.interruptedIn:
				interrupt()
			case test.failing:
				return errRefused
			}
			return ctx.Err()
		}
		var calls []string
		_ = outcome(ctx, "get") // the caller's last read
		err := RecreateStatefulSet(ctx, recording(&calls, outcome), []byte("{}"), []byte("[]"))
		if len(calls) != test.calls || !errors.Is(err, test.err) {
			t.Errorf("%s: the calls are %q, and the error is %v", name, calls, err)
		}
		interrupt()
	}
}
