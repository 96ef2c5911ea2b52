package approve

import (
	"testing"

	corev1 "k8s.io/api/core/v1"

	"etcd-usher/plugin/internal/cli"
	fake "etcd-usher/plugin/internal/commandtest"
)

const (
	question   = "etcd-usher question"
	readRecord = "get configmap record"
)

var asksNothing = fake.Prints(`{"permit":null}`)

func asksFor(name string) fake.Reply {
	return fake.JSON(map[string]string{"permit": name, "config_map": "record", "message": "the data is stale"})
}

func record(version, permits string) fake.Reply {
	return fake.JSON(corev1.ConfigMap{ResourceVersion: version, Data: map[string]string{"permit": permits}})
}

// write is the change of the set record. `permits` is JSON.
func write(version, permits string) string {
	return `patch configmap record --type=merge -p {"metadata":{"resourceVersion":"` + version + `"},"data":{"permit":` + permits + `}}`
}

var grant = write("1", `"archive=a1"`)

// newCluster has a pod etcd-1 that asks for a permit. After the first write, the pod and the record give these replies.
func newCluster(laterQuestion, laterRecord fake.Reply) *fake.Cluster {
	c := fake.New()
	c.SetPods(fake.Pod("etcd-0"), fake.Pod("etcd-1", fake.Unready))
	c.On(question, asksFor("archive=a1"))
	c.On(readRecord, record("1", ""))
	c.After("patch", func() {
		c.On(question, laterQuestion)
		c.On(readRecord, laterRecord)
	})
	return c
}

func TestAPermitIsGrantedAndUsed(t *testing.T) {
	done := newCluster(asksNothing, record("3", "")).Run(t, Command, "etcd-1 --yes -o json")
	done.Expect(cli.Success, "the data is stale")
	done.ExpectResult(`{"ok":true,"dry_run":false,"pod":"etcd-1","permit":"archive=a1"}`)
	done.ExpectChanges(grant)
}

func TestNoPermitIsWrittenWithoutConsent(t *testing.T) {
	for line, code := range map[string]cli.Code{"etcd-1": cli.Usage, "etcd-1 --yes --dry-run": cli.Success, "etcd-2 --yes": cli.Refused} {
		done := newCluster(asksNothing, record("3", "")).Run(t, Command, line)
		done.Expect(code)
		done.ExpectChanges()
	}
}

func TestOnlyAValidAndCurrentRequestIsGranted(t *testing.T) {
	for name, test := range map[string]struct {
		replies []fake.Reply
		code    cli.Code
		text    string
	}{
		"no question":         {[]fake.Reply{asksNothing}, cli.Refused, "is not waiting for a permit"},
		"no answer":           {[]fake.Reply{{}}, cli.Failed, "cannot read the permit request"},
		"two permits":         {[]fake.Reply{asksFor("archive=a1,forget=c1")}, cli.Failed, "invalid permit"},
		"a file as record":    {[]fake.Reply{fake.Prints(`{"permit":"archive=a1","config_map":null}`)}, cli.Refused, "usher-permit"},
		"it is withdrawn":     {[]fake.Reply{asksFor("archive=a1"), asksNothing}, cli.Refused, "has changed in the meantime"},
		"it has changed":      {[]fake.Reply{asksFor("archive=a1"), asksFor("drop=a1")}, cli.Refused, "has changed in the meantime"},
		"it is not confirmed": {[]fake.Reply{asksFor("archive=a1"), fake.Unreachable}, cli.Refused, "has changed in the meantime"},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(asksNothing, record("3", ""))
			c.On(question, test.replies...)
			done := c.Run(t, Command, "etcd-1 --yes")
			done.Expect(test.code, test.text)
			done.ExpectChanges()
		})
	}
}

func TestAPermitIsNotWrittenAgainAfterALostResponse(t *testing.T) {
	c := newCluster(asksNothing, record("3", ""))
	c.On("patch", fake.Unreachable, fake.Reply{})
	done := c.Run(t, Command, "etcd-1 --yes")
	done.Expect(cli.Failed, "The permit archive=a1 may be in the ConfigMap")
	done.ExpectChanges(grant)
}

func TestAConflictKeepsOnlyTheCurrentPermitsOfOtherPods(t *testing.T) {
	c := newCluster(asksNothing, fake.Reply{})
	c.On(readRecord, record("1", "drop=b1,start=c1"), record("2", "start=c1"), record("4", "start=c1"))
	c.On("patch", fake.Reply{Err: "Error from server (Conflict)\n", Code: 1}, fake.Reply{})
	c.On(question, asksFor("archive=a1"), asksFor("archive=a1"), asksNothing)
	done := c.Run(t, Command, "etcd-1 --yes")
	done.Expect(cli.Success)
	done.ExpectChanges(write("1", `"drop=b1,start=c1,archive=a1"`), write("2", `"start=c1,archive=a1"`))
}

func TestARecordThatCannotBeReadIsNotWritten(t *testing.T) {
	for _, reply := range []fake.Reply{fake.Absent, fake.Forbidden} {
		c := newCluster(asksNothing, record("3", ""))
		c.On(readRecord, reply)
		done := c.Run(t, Command, "etcd-1 --yes")
		done.Expect(cli.Failed, "cannot write the permit")
		done.ExpectChanges()
	}
}

func TestAPermitThatIsNotProvenToBeUsed(t *testing.T) {
	withdrawal := write("2", "null")
	for name, test := range map[string]struct {
		question, record fake.Reply
		code             cli.Code
		text             string
		changes          []string
	}{
		"the pod still asks":   {asksFor("archive=a1"), record("2", "archive=a1"), cli.TimedOut, "was withdrawn", []string{grant, withdrawal}},
		"the permit remains":   {asksNothing, record("2", "archive=a1"), cli.TimedOut, "was withdrawn", []string{grant, withdrawal}},
		"the pod is silent":    {fake.Reply{}, record("3", ""), cli.TimedOut, "no longer in the set record", []string{grant}},
		"the record is unread": {asksNothing, fake.Unreachable, cli.Failed, "could not be withdrawn", []string{grant}},
		"a second question":    {asksFor("drop=a1"), record("2", "archive=a1"), cli.Refused, "Permit: drop=a1", []string{grant}},
		"an interruption":      {fake.Reply{Interrupts: true}, record("2", "archive=a1"), cli.Interrupted, "may be in the ConfigMap", []string{grant}},
	} {
		t.Run(name, func(t *testing.T) {
			done := newCluster(test.question, test.record).Run(t, Command, "etcd-1 --yes")
			done.Expect(test.code, test.text)
			done.ExpectChanges(test.changes...)
		})
	}
}

func TestAnInitContainerThatHasExitedGetsTimeToRestart(t *testing.T) {
	c := newCluster(fake.Unreachable, record("2", "archive=a1"))
	c.On("exec etcd-1", fake.Unreachable)
	c.On("logs etcd-1 -c usher-init --tail=10", asksFor("archive=a1"))
	done := c.Run(t, Command, "etcd-1 --yes")
	done.Expect(cli.TimedOut, "To restart it now", "within 360 s")
	done.ExpectChanges(grant, write("2", "null"))
}

func TestTheQuestionOfTheFirstReleaseIsInItsStatus(t *testing.T) {
	const text = "stale. kubectl patch configmap record --type=merge -p 'data: {permit: archive=a1}'"
	c := newCluster(asksNothing, record("3", ""))
	c.On("version --output=json", fake.Reply{Code: 2})
	c.On("question --help", fake.Reply{Err: "etcd-usher: no such command: question\n", Code: 2})
	c.On("etcd-usher status", fake.Prints(`{"last_decision":{"text":"`+text+`"}}`))
	c.Run(t, Command, "etcd-1 --dry-run -o json").ExpectResult(
		`{"ok":true,"dry_run":true,"pod":"etcd-1","question":{"message":"` + text + `","permit":"archive=a1","config_map":"record"}}`)
}
