package agent

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"etcd-usher/plugin/internal/site"
)

func TestAPodOnAFailedNodeDelaysTheChoiceOnlyBriefly(t *testing.T) {
	// The name of each pod says how it behaves.
	behaves := func(ctx context.Context, candidate Agent) bool {
		if candidate.Pod == "hangs" {
			<-ctx.Done()
		}
		return candidate.Pod == candidate.Container
	}
	for _, test := range []struct {
		pods, want string
		takes      time.Duration
	}{
		{"usher usher-init", "usher", 0},
		{"fails usher-init usher", "usher-init", 0},
		{"hangs hangs usher", "usher", headStart},
		{"fails fails", "", 0},
		{"hangs fails", "", QueryLimit},
		{"", "", 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			entered, ok := Enter(t.Context(), nil, site.Site{}, strings.Fields(test.pods), behaves)
			if entered.Container != test.want || ok != (test.want != "") || time.Since(began) != test.takes {
				t.Errorf("%s: got %q, %v after %v", test.pods, entered.Container, ok, time.Since(began))
			}
		})
	}
}
