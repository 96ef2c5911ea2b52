package status

import (
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	fake "etcd-usher/plugin/internal/commandtest"
	"etcd-usher/plugin/internal/kubectl"
	"etcd-usher/plugin/internal/site"
)

func seenIn(context string, pods ...corev1.Pod) observation {
	return observation{client: kubectl.Client{Context: context}, pods: pods}
}

func TestSelectPods(t *testing.T) {
	pods := []corev1.Pod{fake.Pod("etcd-0", fake.Terminating), fake.Pod("etcd-b-0"), fake.Pod("web-0", fake.WithoutAgent)}
	for set, want := range map[string][]string{"": {"etcd-0", "etcd-b-0"}, "etcd": {"etcd-0"}, "web": nil} {
		if got := site.Names(selectPods(pods, set)); !slices.Equal(got, want) {
			t.Errorf("%q gives %q", set, got)
		}
	}
}

func TestHasSeveralSets(t *testing.T) {
	for name, test := range map[string]struct {
		seen []observation
		want bool
	}{
		"two in one context":  {[]observation{seenIn("west"), seenIn("east", fake.Pod("a-0"), fake.Pod("b-0"))}, true},
		"one in each context": {[]observation{seenIn("west", fake.Pod("a-0")), seenIn("east", fake.Pod("b-0"))}, false},
		"the pod of a Job":    {[]observation{seenIn("west", fake.Pod("a-0"), fake.Pod("backup-x7k2p"))}, false},
	} {
		if got := hasSeveralSets(test.seen); got != test.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}

func TestTheReadyPodsOfEachContextAreAskedFirst(t *testing.T) {
	seen := []observation{
		seenIn("west", fake.Pod("etcd-0", fake.Unready), fake.Pod("etcd-1", fake.Pending), fake.Pod("etcd-2"), fake.Pod("etcd-b-0")),
		seenIn("east", fake.Pod("etcd-0")),
	}
	for set, want := range map[string]string{
		"":     "west/etcd-2 west/etcd-b-0 west/etcd-0 east/etcd-0",
		"etcd": "west/etcd-2 west/etcd-0 east/etcd-0",
	} {
		var got []string
		for _, candidate := range candidatesOf(seen, set) {
			got = append(got, candidate.Site.Kubectl.Context+"/"+candidate.Pod)
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%q gives %q", set, got)
		}
	}
}

func TestClusterID(t *testing.T) {
	for output, want := range map[string]string{
		`{"cluster_id":"c1"}`: "c1", `{"cluster_id":null}`: "", `{"cluster_id":"unknown"}`: "", `{"a":{"cluster_id":"c1"}}`: "", ``: "",
	} {
		if got := clusterID([]byte(output)); got != want {
			t.Errorf("%s gives %q", output, got)
		}
	}
}

func TestSummaryOf(t *testing.T) {
	unscheduled := func(cause string) corev1.Pod {
		pod := fake.Pod("etcd-1", fake.Pending)
		pod.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodScheduled, Message: cause}}
		return pod
	}
	for want, seen := range map[string]observation{
		"west: 1 of 2 pods ready":                    seenIn("west", fake.Pod("etcd-0"), unscheduled("Insufficient cpu")),
		"west: 0 of 1 pods ready. etcd-1 is Pending": seenIn("west", unscheduled("didn't match pod topology spread constraints")),
		"west: cannot list the pods: timeout":        {client: kubectl.Client{Context: "west"}, failure: "timeout"},
		"west: no pod runs etcd-usher in the StatefulSet etcd in the namespace prod": {
			client: kubectl.Client{Context: "west", Namespace: "prod"},
		},
	} {
		if got, _, _ := strings.Cut(summaryOf(seen, "etcd"), ", and may not share a node"); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestAWaitingTargetEndsWithTheMigration(t *testing.T) {
	target := seenIn("east", fake.Pod("etcd-b-0"))
	waits, hasBegun := func(string) bool { return true }, func(string) bool { return false }
	if got := noReport([]observation{target}, waits).Error(); !strings.Contains(got, "may still be serving") {
		t.Errorf("without a procedure, got %q", got)
	}
	target.unfinished = []procedure{{Set: "etcd-b", State: unjoinedTarget, Next: "run `migrate`"}}
	if got := noReport([]observation{target}, hasBegun).Error(); !strings.Contains(got, "may still be serving") {
		t.Errorf("after the migration has begun, got %q", got)
	}
	if got := noReport([]observation{target}, waits).Error(); !strings.HasSuffix(got, "when the migration begins.\nNext, run `migrate`") {
		t.Errorf("got %q", got)
	}
}
