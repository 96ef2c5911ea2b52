package replace

import (
	"encoding/json"
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"etcd-usher/plugin/internal/agent"
	"etcd-usher/plugin/internal/commandtest"
)

func replyWith(result string) agent.Reply { return agent.Reply{Result: json.RawMessage(result)} }

func TestPlanOf(t *testing.T) {
	for result, want := range map[string]struct {
		plan         plan
		invalidField string
	}{
		`{"plan":"c1-a0","member":"a0"}`: {plan: plan{token: "c1-a0", member: "a0"}},
		`{"plan":"c1-0","member":null}`:  {plan: plan{token: "c1-0"}},
		`{"plan":"c1-a0"}`:               {invalidField: "member"},
		`{"plan":"c1-a0","member":7}`:    {invalidField: "member"},
		`{"member":"a0"}`:                {invalidField: "plan"},
		`{"plan":null,"member":"a0"}`:    {invalidField: "plan"},
		`{"plan":"","member":"a0"}`:      {invalidField: "plan"},
		`{"plan":"a b","member":"a0"}`:   {invalidField: "plan"},
	} {
		if got, invalidField := planOf(replyWith(result)); got != want.plan || invalidField != want.invalidField {
			t.Errorf("%s gives %+v and %q, want %+v", result, got, invalidField, want)
		}
	}
}

func TestOnlyTheClaimsOfTemplatesAreDeleted(t *testing.T) {
	set := commandtest.StatefulSet("etcd")
	shared := corev1.VolumeSource{PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: "backups"}}
	set.Spec.Template.Spec.Volumes = []corev1.Volume{{Name: "backups", VolumeSource: shared}}
	if got := claimNamesOf(set, "etcd-1"); !slices.Equal(got, []string{"data-etcd-1"}) {
		t.Errorf("got %v", got)
	}
}

var (
	unread   = identity{}
	absent   = identity{isKnown: true}
	original = identity{isKnown: true, uid: "old"}
	renewed  = identity{isKnown: true, uid: "new"}
)

func TestMayDelete(t *testing.T) {
	for name, test := range map[string]struct {
		isRemoved     bool
		before, after identity
		want          bool
	}{
		"the same pod":           {true, original, original, true},
		"no pod":                 {true, absent, absent, true},
		"the removal has failed": {false, original, original, false},
		"the pod was recreated":  {true, original, renewed, false},
		"the pod was created":    {true, absent, renewed, false},
		"the pod was deleted":    {true, original, absent, false},
		"the second read fails":  {true, absent, unread, false},
		"both reads fail":        {true, unread, unread, false},
	} {
		if got := mayDelete(agent.Reply{OK: test.isRemoved}, test.before, test.after); got != test.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}

func TestStageOf(t *testing.T) {
	old := commandtest.Pod("etcd-1")
	for want, pod := range map[stage]*corev1.Pod{
		stageAbsent:      nil,
		stageTerminating: &old,
		stagePending:     new(commandtest.Pod("etcd-1", commandtest.Recreated, commandtest.Pending)),
		stageJoining:     new(commandtest.Pod("etcd-1", commandtest.Recreated, commandtest.Unready)),
		stageReady:       new(commandtest.Pod("etcd-1", commandtest.Recreated)),
	} {
		if got := stageOf(pod, old.UID); got != want {
			t.Errorf("got the stage %d, want %d", got, want)
		}
	}
}

func TestClaimsStateOf(t *testing.T) {
	deleted := []claim{{"data", original.uid}, {"wal", original.uid}}
	for name, test := range map[string]struct {
		data, wal identity
		want      claimsState
	}{
		"both are new":        {renewed, renewed, claimsRenewed},
		"one is missing":      {absent, renewed, claimsMissing},
		"one remains":         {absent, original, claimsMayRemain},
		"one cannot be read":  {absent, unread, claimsMayRemain},
		"neither can be read": {unread, unread, claimsMayRemain},
	} {
		if got := claimsStateOf(deleted, map[string]identity{"data": test.data, "wal": test.wal}); got != test.want {
			t.Errorf("%s: got %d, want %d", name, got, test.want)
		}
	}
	if got := claimsStateOf(nil, nil); got != claimsRenewed {
		t.Errorf("without claims: got %d", got)
	}
}

func TestNeedsNewPod(t *testing.T) {
	const due = pollsBeforeNewPod - 1
	for name, test := range map[string]struct {
		now       stage
		claims    claimsState
		polls     int
		isNeeded  bool
		nextPolls int
	}{
		"the first poll":          {stagePending, claimsMissing, 0, false, 1},
		"the claim stays missing": {stagePending, claimsMissing, due, true, due + 1},
		"after the deletion":      {stagePending, claimsMissing, due + 1, false, due + 2},
		"the pod runs":            {stageJoining, claimsMissing, due, false, 0},
		"the pod is unknown":      {stageUnknown, claimsMissing, due, false, 0},
		"the claim exists":        {stagePending, claimsRenewed, due, false, 0},
		"the claim is unknown":    {stagePending, claimsMayRemain, due, false, 0},
	} {
		if isNeeded, next := needsNewPod(test.now, test.claims, test.polls); isNeeded != test.isNeeded || next != test.nextPolls {
			t.Errorf("%s: got %t and %d", name, isNeeded, next)
		}
	}
}

func TestOnlyAnotherVoterWithAnIDIsTheNewMember(t *testing.T) {
	for result, want := range map[string]string{
		`{"member":"b1","member_state":"voter"}`:   "b1",
		`{"member":"a1","member_state":"voter"}`:   "",
		`{"member":"b1","member_state":"learner"}`: "",
		`{"member":null,"member_state":"voter"}`:   "",
		`{"member_state":"voter"}`:                 "",
		`{"member":"b1"}`:                          "",
	} {
		if got, ok := newVoterOf(replyWith(result), "a1"); got != want || ok != (want != "") {
			t.Errorf("%s gives %q and %t", result, got, ok)
		}
	}
}
