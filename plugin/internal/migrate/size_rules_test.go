package migrate

import (
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/site"
)

func TestFullSizes(t *testing.T) {
	type counts = [2]int // the replicas, and the annotation
	for name, test := range map[string]struct {
		losing, gaining counts
		members         int
		installed       int
		isRollback      bool
		want            [2]int  // the full sizes
		isNew           [2]bool // the annotations to write
	}{
		"the start":                        {losing: counts{3, 0}, want: [2]int{3, 3}, isNew: [2]bool{true, true}},
		"--members":                        {losing: counts{3, 0}, members: 5, want: [2]int{3, 5}, isNew: [2]bool{true, true}},
		"an earlier migration had five":    {losing: counts{3, 5}, gaining: counts{0, 5}, want: [2]int{3, 3}, isNew: [2]bool{true, true}},
		"the source is being scaled down":  {losing: counts{1, 3}, gaining: counts{3, 3}, want: [2]int{3, 3}},
		"the end":                          {losing: counts{0, 3}, gaining: counts{3, 3}, want: [2]int{3, 3}},
		"the source was scaled up since":   {losing: counts{5, 3}, gaining: counts{3, 3}, want: [2]int{5, 5}, isNew: [2]bool{true, true}},
		"--members has changed":            {losing: counts{3, 3}, gaining: counts{3, 3}, members: 5, want: [2]int{3, 5}, isNew: [2]bool{false, true}},
		"a size of 0 is never recorded":    {gaining: counts{3, 3}},
		"both sites are stopped":           {losing: counts{0, 3}, gaining: counts{0, 3}, want: [2]int{3, 3}},
		"a rollback keeps the former size": {losing: counts{5, 5}, gaining: counts{1, 3}, members: 5, isRollback: true, want: [2]int{5, 3}},
		"a larger target waits":            {losing: counts{2, 0}, installed: 3, want: [2]int{2, 3}, isNew: [2]bool{true, true}},
		"a larger target runs":             {losing: counts{1, 2}, gaining: counts{3, 3}, installed: 3, want: [2]int{2, 3}},
		"a smaller target waits":           {losing: counts{5, 0}, installed: 3, want: [2]int{5, 5}, isNew: [2]bool{true, true}},
		"--members for a larger target":    {losing: counts{2, 0}, members: 1, installed: 3, want: [2]int{2, 1}, isNew: [2]bool{true, true}},
		"a rollback from a larger target":  {losing: counts{3, 3}, gaining: counts{1, 2}, installed: 3, isRollback: true, want: [2]int{3, 2}},
		"a rollback without an annotation": {
			losing: counts{3, 3}, gaining: counts{2, 0}, isRollback: true, want: [2]int{3, 2}, isNew: [2]bool{false, true},
		},
	} {
		losing, gaining := fullSizes(site.Counts{Replicas: test.losing[0], FullSize: test.losing[1]},
			site.Counts{Replicas: test.gaining[0], FullSize: test.gaining[1]}, goal{test.members, test.installed, test.isRollback})
		if [2]int{losing.FullSize, gaining.FullSize} != test.want || [2]bool{losing.isNew, gaining.isNew} != test.isNew {
			t.Errorf("%s: got %#v and %#v", name, losing, gaining)
		}
	}
}

func TestWithWhichSizeATargetWasInstalled(t *testing.T) {
	for name, test := range map[string]struct {
		target       *appsv1.StatefulSet
		replicaCount string
		want         int
	}{
		"it waits for the migration":    {withSignal(newSet("db", 3)), "3", 3},
		"it was scaled up since":        {withSignal(newSet("db", 5)), "3", 5},
		"a rollback has scaled it to 0": {withSignal(newSet("db", 0)), "3", 3},
		"join.deferStart":               {newSet("db", 0), "3", 0},
		"another chart":                 {newSet("db", 3), "", 3},
	} {
		test.target.Annotations[site.ReplicaCountAnnotation] = test.replicaCount
		if got := installedSize(test.target); got != test.want {
			t.Errorf("%s: got %d, want %d", name, got, test.want)
		}
	}
}

func TestWhichPodsKeepTheirMembers(t *testing.T) {
	shifted := newSet("db", 2)
	shifted.Spec.Ordinals = &appsv1.StatefulSetOrdinals{Start: 4}
	for name, test := range map[string]struct {
		losing siteFacts
		pods   []corev1.Pod
		want   string
	}{
		"a restarting pod and a missing one": {siteFacts{set: newSet("db", 2)}, []corev1.Pod{startedPod("db-0")}, "db-0/,db-1/"},
		"a ready pod beyond the replicas":    {siteFacts{set: newSet("db", 1)}, []corev1.Pod{readyPod("db-1")}, "db-1/192.0.2.1,db-0/"},
		"a terminating pod":                  {siteFacts{set: newSet("db", 1)}, []corev1.Pod{terminatingPod("db-1")}, "db-0/"},
		"ordinals that start at 4":           {siteFacts{set: shifted}, nil, "db-4/,db-5/"},
		"pods that wait for the signal":      {siteFacts{set: newSet("db", 3), waitsForSignal: true}, []corev1.Pod{waitingPod("db-0")}, ""},
	} {
		if got := strings.Join(keptPods(test.losing, test.pods), ","); got != test.want {
			t.Errorf("%s: got %q", name, got)
		}
	}
}

func TestWhichPodMustLeave(t *testing.T) {
	withAgent := readyPod("old-0")
	withAgent.Spec = newSet("old", 1).Spec.Template.Spec
	two, three := quorum{isKnown: true, voters: 2}, quorum{isKnown: true, voters: 3}
	for name, test := range map[string]struct {
		health quorum
		pods   []corev1.Pod
		want   string
	}{
		"one of two voters":                {two, []corev1.Pod{withAgent}, "old-0"},
		"it has no agent":                  {two, []corev1.Pod{readyPod("old-0")}, ""},
		"a third voter is dead":            {three, []corev1.Pod{withAgent}, ""},
		"two pods are ready":               {two, []corev1.Pod{withAgent, readyPod("old-1")}, ""},
		"an agent that reports no numbers": {quorum{}, []corev1.Pod{withAgent}, "old-0"},
		"the same, with a terminating pod": {quorum{}, []corev1.Pod{withAgent, terminatingPod("old-1")}, ""},
	} {
		if got := podThatMustLeave(test.health, test.pods, 1); got != test.want {
			t.Errorf("%s: got %q", name, got)
		}
	}
}

func TestTheWordsOfAQuestion(t *testing.T) {
	first := question{
		losing:  size{Counts: site.Counts{Replicas: 2, FullSize: 3}},
		gaining: size{Counts: site.Counts{FullSize: 5, HasAgent: true}},
	}
	first.losing.HasAgent = true
	last := first
	last.keptPods, last.isPrepared, last.clientsMoved, last.isRollback, last.isDryRun = []string{"a/", "b/"}, true, true, true, true
	for want, asked := range map[string]question{
		"source=2:3:plain ready= target=0:5:agent":                                            first,
		"source=2:3:agent ready=a/,b/ target=0:5:agent prepared clients-moved back --dry-run": last,
	} {
		if got := strings.Join(asked.words(), " "); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestWhichNumbersTheFlagsAccept(t *testing.T) {
	for options, want := range map[*Options]cli.Code{
		{}:                                cli.Success,
		{Members: "5", keep: "0"}:         cli.Success,
		{Members: "0"}:                    cli.Usage,
		{Members: "03"}:                   cli.Usage,
		{Members: "+3"}:                   cli.Usage,
		{Members: "99999999999999999999"}: cli.Usage,
		{keep: "1e3"}:                     cli.Usage,
	} {
		if err := options.Check(); cli.CodeOf(err) != want {
			t.Errorf("%+v: got %v", options, err)
		}
	}
}
