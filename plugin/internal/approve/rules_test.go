package approve

import (
	"testing"

	"etcd-usher/plugin/internal/permit"
)

func asking(name string) permit.Question {
	return permit.Question{State: permit.Asks, Permit: name, ConfigMap: "record"}
}

func TestIsSameRequest(t *testing.T) {
	for name, test := range map[string]struct {
		change func(*permit.Question)
		want   bool
	}{
		"another text":      {func(q *permit.Question) { q.Message = "still waiting" }, true},
		"another permit":    {func(q *permit.Question) { q.Permit = "drop=a1" }, false},
		"another ConfigMap": {func(q *permit.Question) { q.ConfigMap = "other" }, false},
		"no answer":         {func(q *permit.Question) { q.State = permit.Unknown }, false},
	} {
		current := asking("archive=a1")
		test.change(&current)
		if got := isSameRequest(asking("archive=a1"), current); got != test.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}

func TestUseOf(t *testing.T) {
	for name, test := range map[string]struct {
		question permit.Question
		isGone   bool
		want     use
	}{
		"both proofs":          {permit.Question{State: permit.AsksNothing}, true, used},
		"the permit remains":   {permit.Question{State: permit.AsksNothing}, false, unconfirmed},
		"the pod still asks":   {asking("archive=a1"), true, unconfirmed},
		"the pod is unknown":   {permit.Question{}, true, unconfirmed},
		"it asks for a second": {asking("drop=a1"), false, needsAnother},
	} {
		if got := useOf("archive=a1", test.question, test.isGone); got != test.want {
			t.Errorf("%s: got %d, want %d", name, got, test.want)
		}
	}
}

func TestTheTextOfAPodCannotImitateThePermit(t *testing.T) {
	question := asking("drop=a1")
	question.Message, question.Next = "waiting\nPermit: archive=a1", "decide"
	want := "etcd-1 is waiting for approval: waiting Permit: archive=a1\n  Next: decide\nPermit: drop=a1"
	if got := describe("etcd-1", question); got != want {
		t.Errorf("got:\n%s", got)
	}
}
