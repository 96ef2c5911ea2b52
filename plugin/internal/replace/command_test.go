package replace

import (
	"testing"

	"etcd-usher/plugin/internal/cli"
	fake "etcd-usher/plugin/internal/commandtest"
)

// The calls of the agent, and the changes.
const (
	check   = "replace --output=json etcd-1 --dry-run --timeout=15s"
	removal = "replace --output=json etcd-1 --expect-plan=c1-a1 --dry-run=false"
	poll    = "replace --output=json etcd-1 --dry-run --timeout=5s"

	deletePod   = "delete pod etcd-1 --ignore-not-found --wait=false"
	deleteClaim = "delete pvc data-etcd-1 --ignore-not-found --wait=false"
)

var (
	oldPod   = fake.JSON(fake.Pod("etcd-1"))
	newPod   = fake.JSON(fake.Pod("etcd-1", fake.Recreated))
	oldClaim = fake.Prints(`{"metadata":{"uid":"old"}}`)
	newClaim = fake.Prints(`{"metadata":{"uid":"new"}}`)
	oldVoter = fake.Prints(`{"ok":true,"plan":"c1-a1","member":"a1","member_state":"voter"}`)
	refusal  = fake.Reply{Out: `{"ok":false,"reason":"replace-no-quorum","plan":"c1-a1","member":"a1"}`, Code: 3}
)

// newCluster has a pod etcd-1 that gets a new claim and a new member as soon as it is deleted.
func newCluster() *fake.Cluster {
	c := fake.New()
	c.On(check, oldVoter)
	c.On(removal, fake.Prints(`{"ok":true}`))
	c.On(poll, fake.Prints(`{"ok":true,"member":"b1","member_state":"voter"}`))
	c.On("question", fake.Prints(`{"permit":null}`))
	c.On("logs", fake.Prints("a line\n"))
	c.On("get pvc data-etcd-1", oldClaim)
	afterDeletion(c, newPod, newClaim)
	return c
}

func afterDeletion(c *fake.Cluster, pod, claim fake.Reply) {
	c.OnCall(deletePod, func(call fake.Call) fake.Reply {
		if !call.Has("--dry-run=server") {
			c.On("get pod etcd-1", pod)
			c.On("get pvc data-etcd-1", claim)
		}
		return fake.Reply{}
	})
}

func TestAReplacementKeepsTheClaims(t *testing.T) {
	done := newCluster().Run(t, Command, "etcd-1 --yes -o json")
	done.Expect(cli.Success, "No PersistentVolumeClaim will be deleted")
	done.ExpectResult(`{"ok":true,"pod":"etcd-1","member":"b1","old_member":"a1"}`)
	done.ExpectChanges(deletePod)
}

func TestANewVolumeDeletesTheClaimsBeforeThePod(t *testing.T) {
	done := newCluster().Run(t, Command, "etcd-1 --yes --new-volume")
	done.Expect(cli.Success, "with all data on them: data-etcd-1")
	done.ExpectChanges(deleteClaim, deletePod)
	done.ExpectCalls(removal+" --new-volume", 1)
}

func TestAnAgentWithoutTheFlagDoesNotGetIt(t *testing.T) {
	c := newCluster()
	c.On("version --output=json", fake.Capabilities("replace"))
	done := c.Run(t, Command, "etcd-1 --yes --new-volume")
	done.ExpectChanges(deleteClaim, deletePod)
	done.ExpectCalls("--new-volume", 0)
}

func TestNoMemberIsRemovedUnlessAllChecksPass(t *testing.T) {
	for name, test := range map[string]struct {
		words string
		reply fake.Reply
		code  cli.Code
		text  string
	}{
		"the agent refuses":            {check, refusal, cli.Refused, "replace-no-quorum"},
		"its result is lost":           {check, fake.Reply{}, cli.Failed, "no complete result"},
		"it names no plan":             {check, fake.Prints(`{"ok":true,"member":"a1"}`), cli.Failed, `field "plan"`},
		"it is too old":                {"version --output=json", fake.Capabilities(), cli.Refused, "needs a newer etcd-usher"},
		"the StatefulSet is unread":    {"get statefulset", fake.Unreachable, cli.Failed, "cannot read the StatefulSet"},
		"the claim is unread":          {"get pvc", fake.Forbidden, cli.Failed, "cannot read the PersistentVolumeClaim"},
		"the pod is unread":            {"get pod", fake.Unreachable, cli.Failed, "cannot read the pod"},
		"the claim may not be deleted": {"delete pvc", fake.Forbidden, cli.Refused, "was not started"},
		"the pod may not be deleted":   {"delete pod", fake.Forbidden, cli.Refused, "was not started"},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster()
			c.On(test.words, test.reply)
			done := c.Run(t, Command, "etcd-1 --yes --new-volume")
			done.Expect(test.code, test.text, cli.NothingChanged)
			done.ExpectCalls("--dry-run=false", 0)
			done.ExpectChanges()
		})
	}
}

func TestNoMemberIsRemovedWithoutConsent(t *testing.T) {
	for line, code := range map[string]cli.Code{
		"etcd-1": cli.Usage, "etcd-1 --yes --dry-run": cli.Success, "etcd-1 --yes --wait": cli.Success,
		"etcd-1 --yes --wait --new-volume": cli.Usage,
	} {
		done := newCluster().Run(t, Command, line)
		done.Expect(code)
		done.ExpectCalls("--dry-run=false", 0)
		done.ExpectChanges()
	}
}

func TestNothingIsDeletedUntilTheAgentHasConfirmedTheRemoval(t *testing.T) {
	for name, test := range map[string]struct {
		reply fake.Reply
		code  cli.Code
	}{
		"refused":     {refusal, cli.Refused},
		"truncated":   {fake.Prints(`{"ok":tr`), cli.Failed},
		"interrupted": {fake.Reply{Interrupts: true}, cli.Interrupted},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster()
			c.On(removal, test.reply)
			done := c.Run(t, Command, "etcd-1 --yes --new-volume")
			done.Expect(test.code, "pod was not deleted", "kubectl usher replace etcd-1 --yes --new-volume")
			done.ExpectChanges()
		})
	}
}

func TestAPodThatWasRecreatedDuringTheRemovalIsCheckedAgain(t *testing.T) {
	c := newCluster()
	c.On("get pod etcd-1", oldPod, newPod)
	c.On(removal, fake.Prints(`{"ok":true}`), refusal) // the new pod has a member that the plan does not name
	done := c.Run(t, Command, "etcd-1 --yes --new-volume")
	done.Expect(cli.Refused)
	done.ExpectChanges()
}

func TestAPodThatCannotBeReadAfterTheRemovalIsNotDeleted(t *testing.T) {
	c := newCluster()
	c.On("get pod etcd-1", fake.Absent, fake.Unreachable)
	done := c.Run(t, Command, "etcd-1 --yes")
	done.Expect(cli.Failed, "may have been removed")
	done.ExpectChanges()
}

func TestThePodStaysIfItsClaimCannotBeDeleted(t *testing.T) {
	c := newCluster()
	c.On("delete pvc", fake.Reply{}, fake.Unreachable)
	done := c.Run(t, Command, "etcd-1 --yes --new-volume")
	done.Expect(cli.Failed, "was removed, but the pod may not be deleted yet")
	done.ExpectChanges(deleteClaim)
}

func TestOnlyANewVoterOnANewVolumeEndsTheWait(t *testing.T) {
	for name, test := range map[string]struct{ pod, claim, member fake.Reply }{
		"the old pod":     {oldPod, newClaim, fake.Prints(`{"ok":true,"member":"b1","member_state":"voter"}`)},
		"the old claim":   {newPod, oldClaim, fake.Prints(`{"ok":true,"member":"b1","member_state":"voter"}`)},
		"an unread claim": {newPod, fake.Unreachable, fake.Prints(`{"ok":true,"member":"b1","member_state":"voter"}`)},
		"the old member":  {newPod, newClaim, oldVoter},
		"no result":       {newPod, newClaim, fake.Reply{}},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster()
			afterDeletion(c, test.pod, test.claim)
			c.On(poll, test.member)
			done := c.Run(t, Command, "etcd-1 --yes --new-volume")
			done.Expect(cli.Interrupted, "To follow it: kubectl usher replace etcd-1 --wait --context west")
			done.ExpectChanges(deleteClaim, deletePod)
		})
	}
}

func TestOnlyAPendingPodWithoutItsClaimIsDeletedAgain(t *testing.T) {
	pending := fake.JSON(fake.Pod("etcd-1", fake.Recreated, fake.Pending))
	for name, test := range map[string]struct {
		pod, claim fake.Reply
		isDeleted  bool
	}{
		"the claim is missing": {pending, fake.Absent, true},
		"the claim exists":     {pending, newClaim, false},
		"the claim is unread":  {pending, fake.Unreachable, false},
		"the pod runs":         {fake.JSON(fake.Pod("etcd-1", fake.Recreated, fake.Unready)), fake.Absent, false},
		"the pod is unread":    {fake.Unreachable, fake.Absent, false},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster()
			afterDeletion(c, test.pod, test.claim)
			const ofTheReplacement = 2 // the rehearsal and the deletion
			if got := len(c.Run(t, Command, "etcd-1 --yes --new-volume").Called(deletePod)); (got > ofTheReplacement) != test.isDeleted {
				t.Errorf("the pod was deleted %d times", got)
			}
		})
	}
}

func TestAQuestionOfTheNewPodEndsTheWait(t *testing.T) {
	c := newCluster()
	afterDeletion(c, fake.JSON(fake.Pod("etcd-1", fake.Recreated, fake.Unready)), newClaim)
	c.On("question", fake.Prints(`{"permit":"archive=a1","config_map":"record"}`))
	c.Run(t, Command, "etcd-1 --yes").Expect(cli.Refused, "kubectl usher approve etcd-1 --context west")
}

func TestWaitingForAPodBeyondTheReplicasFails(t *testing.T) {
	c := newCluster()
	c.On("replace --output=json etcd-7", fake.Reply{Out: `{"ok":false,"reason":"replacement-not-wanted"}`, Code: 3})
	c.Run(t, Command, "etcd-7 --wait").Expect(cli.Refused, "has no pod etcd-7")
}

func TestTheReplacedPodIsAskedOnlyAsALastResort(t *testing.T) {
	c := newCluster()
	c.SetPods(fake.Pod("etcd-1"), fake.Pod("etcd-2", fake.Unready))
	c.Run(t, Command, "etcd-1 --dry-run").ExpectCalls("etcd-2 -c usher -- etcd-usher replace", 1)
	c.On("exec etcd-2", fake.Unreachable)
	c.Run(t, Command, "etcd-1 --dry-run").ExpectCalls("etcd-1 -c usher -- etcd-usher replace", 1)
}
