package restore

import (
	"crypto/sha256"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/site"
)

const (
	createHelperPod = "apply -f -"
	deleteHelperPod = "delete pod etcd-errand --ignore-not-found --wait=false"
)

func withChecksum(database string) string {
	sum := sha256.Sum256([]byte(database))
	return database + string(sum[:])
}

func writeFile(t *testing.T, content string) string {
	t.Helper()
	name := filepath.Join(t.TempDir(), "etcd.db")
	if err := os.WriteFile(name, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return name
}

func TestARestoreByRequestChangesNoKubernetesObject(t *testing.T) {
	stopping := says(stepWait, "restore-stopping", "request", "r1")
	c := newCluster(3, says(stepElsewhere, reasonOtherMember, "pod", "etcd-2", "plan", "c1--outage"),
		stopping, stopping, says(stepDone, reasonComplete, "request", "r1"))

	expectError(t, c.run(t, options{source: writeFile(t, "snapshot")}), cli.Success, "")

	expectLines(t, "calls", c.asked, "etcd-0 --yes -", "etcd-2 --yes --expect-plan=c1--outage -", "etcd-2", "etcd-2")
	expectLines(t, "inputs", c.inputs, "snapshot", "snapshot", "", "")
	expectLines(t, "changes", c.changes)
	c.expectOutput(t, "continuing in etcd-2\n", 1)
	c.expectOutput(t, "text of restore-stopping\n", 1)
	c.expectOutput(t, "text of restore-complete\n", 1)
	c.expectOutput(t, "Done.\n", 1)
}

func TestNothingIsRequestedWithoutConsent(t *testing.T) {
	checked := says(stepConfirm, "restore-checked", "plan", "c1-5ba-quorum")
	for name, test := range map[string]struct {
		answer reply
		adjust func(*restore)
		code   cli.Code
		text   string
	}{
		"dry run":     {checked, dryRun, cli.Success, ""},
		"no terminal": {checked, withoutYes, cli.Usage, "add --yes"},
		"no plan":     {says(stepConfirm, "restore-checked"), withoutYes, cli.Failed, `field "plan"`},
		"refusal":     {says(stepRefuse, "restore-older"), withoutYes, cli.Refused, "refused (restore-older). Nothing was changed."},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(1, test.answer)
			expectError(t, c.run(t, options{isRescue: true}, test.adjust), test.code, test.text)
			if len(c.asked) != 1 || strings.Contains(c.asked[0], yesFlag) {
				t.Errorf("the agent was asked %q", c.asked)
			}
			c.expectOutput(t, "Done.", 0)
		})
	}
}

func TestALostAnswerIsRepeatedExceptWithAgain(t *testing.T) {
	for _, test := range []struct {
		isAgain bool
		calls   int
		advice  string
	}{{false, askAttempts, "requests it only once"}, {true, 1, "--again could repeat it. To find out: kubectl usher restore --wait"}} {
		c := newCluster(1, reply{out: `{"step":"wa`})
		expectError(t, c.run(t, options{isRescue: true, isAgain: test.isAgain}), cli.Failed, test.advice)
		if len(c.asked) != test.calls {
			t.Errorf("with --again=%v, the agent was asked %d times, want %d", test.isAgain, len(c.asked), test.calls)
		}
	}
}

func TestARefusalAfterALostAnswerDoesNotClaimThatNothingWasChanged(t *testing.T) {
	for name, second := range map[string]reply{
		"the restore has finished":       says(stepRefuse, "restore-repeated"),
		"the named pod does not respond": {out: `{"step":"elsewhere","reason":"restore-elsewhere","pod":"etcd-7","message":"m"}` + "\n"},
	} {
		t.Run(name, func(t *testing.T) {
			err := newCluster(1, reply{}, second).run(t, options{isRescue: true})
			expectError(t, err, cli.Failed, "may have restored the cluster, so do not add --again yet. To find out: kubectl usher restore --wait")
		})
	}
}

func TestRejectedFlagsAreNotRepeated(t *testing.T) {
	c := newCluster(1, reply{err: "etcd-usher restore: --gone: no such member\ncommand terminated with exit code 2\n", code: 2})
	expectError(t, c.run(t, options{isRescue: true}), cli.Usage, "the command: etcd-usher restore: --gone: no such member\nNo restore was requested")
	expectLines(t, "calls", c.asked, "etcd-0 --yes --from-volume")
}

func TestAReferralThatCannotBeFollowed(t *testing.T) {
	for _, test := range []struct {
		pod  string
		code cli.Code
		text string
	}{
		{"", cli.Failed, `field "pod"`},
		{"etcd-0", cli.Refused, "the pods disagree"},
		{"etcd-1", cli.Refused, "which --gone excludes"},
		{"etcd-2", cli.Refused, "run the command again. If it cannot come back, continue without it and its data: add --gone=etcd-1,etcd-2"},
		{"--all", cli.Refused, "cannot run a command in --all"},
	} {
		c := newCluster(3, says(stepElsewhere, reasonOtherMember, "pod", test.pod))
		c.when("exec etcd-2", unreachable)
		expectError(t, c.run(t, options{isRescue: true, gone: goneList{"etcd-1"}}), test.code, test.text)
		expectLines(t, "calls", c.asked, "etcd-0 --gone=etcd-1 --yes --from-volume")
	}
}

func TestFollowing(t *testing.T) {
	wait := func(request string) reply { return says(stepWait, "restore-stopping", "request", request) }
	done := says(stepDone, reasonComplete, "request", "r1")
	for name, test := range map[string]struct {
		answers []reply
		code    cli.Code
		text    string
	}{
		"a killed command is repeated": {[]reply{wait("r1"), {code: 137}, done}, cli.Success, ""},
		"the record was unreadable":    {[]reply{wait("r1"), wait(""), done}, cli.Success, ""},
		"another request":              {[]reply{wait("r0"), wait(""), done}, cli.Failed, "another restore request has replaced this one"},
		"the agent stays silent":       {[]reply{wait("r1"), {}}, cli.Failed, "no response from etcd-usher in etcd-0. The restore continues"},
		"the restore is withdrawn":     {[]reply{wait("r1"), says(stepFail, "restore-withdrawn")}, cli.Failed, ""},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(1, test.answers...)
			expectError(t, c.run(t, options{actions: []action{actionWait}}), test.code, test.text)
			if isDone := strings.Contains(c.out.String(), "Done."); isDone != (test.code == cli.Success) {
				t.Errorf("the output is %q", c.out.String())
			}
		})
	}
}

func TestWaitingForAPodEnds(t *testing.T) {
	c := newCluster(1)
	c.when("exec", unreachable)
	expectError(t, c.run(t, options{isRescue: true}), cli.TimedOut, "no pod of etcd has responded for 10 minutes. Nothing was changed.")
	c.expectOutput(t, "still waiting for a pod of etcd", 5)
	expectLines(t, "changes", c.changes)
}

func TestAFailedListOfPodsStartsNothing(t *testing.T) {
	c := newCluster(3)
	c.when("get pods", unreachable)
	expectError(t, c.run(t, options{source: "s3://b/p"}), cli.Failed, "cannot list the pods")
	expectLines(t, "changes", c.changes)
}

func TestAStatefulSetIsScaledUpOnlyAfterTheChecks(t *testing.T) {
	const scale, threeSlots = "scale statefulset etcd --replicas=3", `{"etcd-0":"a","etcd-1":"b","etcd-2":"c"}`
	snapshot, rescue := options{source: "file:/b"}, options{isRescue: true}
	intact, refused := says(stepRefuse, "restore-no-member", "snapshot_ok", true), says(stepRefuse, "restore-older")
	helperOnly, afterHelper := []string{createHelperPod, deleteHelperPod}, []string{createHelperPod, deleteHelperPod, scale}
	migrated := func(c *cluster) { c.record[movedAwayKey] = "true" }
	for name, test := range map[string]struct {
		chosen  options
		prepare func(*cluster)
		answers []reply
		code    cli.Code
		text    string
		changes []string
	}{
		"intact snapshot": {snapshot, nil, []reply{intact, refused}, cli.Refused, "etcd was scaled up to 3; nothing else", afterHelper},
		"bad snapshot":    {snapshot, nil, []reply{refused}, cli.Refused, "Nothing was changed.", helperOnly},
		"lost answer":     {snapshot, nil, []reply{{}}, cli.Failed, "no response from etcd-usher in etcd-errand", helperOnly},
		"rescue":          {rescue, nil, []reply{says(stepDone, reasonComplete)}, cli.Success, "", []string{scale}},
		"grown since the annotation": {
			rescue, func(c *cluster) { c.set.Annotations[site.FullSizeAnnotation], c.record[slotsKey] = "1", threeSlots },
			[]reply{says(stepDone, reasonComplete)}, cli.Success, "", []string{scale},
		},
		"fewer recorded members": {
			rescue, func(c *cluster) { c.record[slotsKey] = `{"etcd-0":"a"}` }, []reply{says(stepDone, reasonComplete)}, cli.Success, "", []string{scale},
		},
		"an unmarked source of a migration": {
			snapshot, func(c *cluster) { c.record[othersKey] = "true" }, nil, cli.Refused, "would join those", nil,
		},
		"lost target":    {rescue, migrated, []reply{says(stepRefuse, reasonNothingLeft), refused}, cli.Refused, "scaled up", afterHelper},
		"running target": {rescue, migrated, []reply{says(stepRefuse, "moved-away")}, cli.Refused, "(moved-away). Nothing", helperOnly},
		"unknown target": {rescue, migrated, []reply{{}}, cli.Failed, "no response", helperOnly},
		"unknown size":   {rescue, func(c *cluster) { clear(c.set.Annotations) }, nil, cli.Refused, "Scale it up first", nil},
		"unread record": {
			rescue, func(c *cluster) { c.after(1, "get configmap", unreachable) }, nil, cli.Failed, "cannot read the set record", nil,
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(0, test.answers...)
			c.set.Annotations[site.FullSizeAnnotation] = "3"
			if test.prepare != nil {
				test.prepare(c)
			}
			expectError(t, c.run(t, test.chosen), test.code, test.text)
			expectLines(t, "changes", c.changes, test.changes...)
		})
	}
}

func TestADryRunScalesNothingUp(t *testing.T) {
	c := newCluster(0, says(stepRefuse, "restore-no-member", "snapshot_ok", true))
	c.set.Annotations[site.FullSizeAnnotation] = "3"
	expectError(t, c.run(t, options{source: "file:/b"}, dryRun), cli.Success, "")
	expectError(t, c.run(t, options{isRescue: true}, dryRun), cli.Refused, "Scale it up first")
	expectLines(t, "changes", c.changes, createHelperPod, deleteHelperPod)
}

func TestADryRunAdvisesNoScaleUpOfAMigratedSource(t *testing.T) {
	c := newCluster(0, says(stepRefuse, "moved-away"))
	c.record[movedAwayKey] = "true"
	expectError(t, c.run(t, options{isRescue: true}, dryRun), cli.Refused, "(moved-away)")

	c = newCluster(0)
	c.record[othersKey] = "true"
	for _, chosen := range []options{{isRescue: true}, {source: "file:/b"}} {
		expectError(t, c.run(t, chosen, dryRun), cli.Refused, "would join those")
	}
}

func TestWhichStatefulSetIsRestored(t *testing.T) {
	forbidden := reply{err: "Error from server (Forbidden): statefulsets.apps is forbidden", code: 1}
	hasDefault := func(c *cluster) { c.when("get statefulset etcd ", jsonReply(statefulSet("etcd", 0))) }
	both := jsonReply(appsv1.StatefulSetList{Items: []appsv1.StatefulSet{*statefulSet("other", 1), *statefulSet("paused", 0)}})
	for name, test := range map[string]struct {
		prepare func(*cluster)
		code    cli.Code
		text    string
	}{
		"the only one":          {func(*cluster) {}, cli.Success, ""},
		"one without pods, too": {func(c *cluster) { c.when("get statefulsets", both) }, cli.Usage, "--set (other, paused)"},
		"no permission to list": {func(c *cluster) { c.when("get statefulsets", forbidden) }, cli.Success, ""},
		"a failed list":         {func(c *cluster) { c.when("get statefulsets", unreachable) }, cli.Failed, "with --set"},
		"an unread default":     {func(c *cluster) { c.when("get statefulset etcd ", unreachable) }, cli.Failed, "cannot read"},
		"a paused default":      {hasDefault, cli.Refused, "etcd has no pods"},
		"a migrated default":    {func(c *cluster) { hasDefault(c); c.record[movedAwayKey] = "true" }, cli.Success, ""},
		"its record is unread":  {func(c *cluster) { hasDefault(c); c.when("get configmap", unreachable) }, cli.Failed, "with --set"},
		"a forbidden record":    {func(c *cluster) { hasDefault(c); c.when("get configmap", forbidden) }, cli.Refused, "etcd has no pods"},
		"none has the agent": {
			func(c *cluster) { c.set.Spec.Template.Spec.InitContainers = nil }, cli.Refused, "there is no StatefulSet etcd in context west",
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(1, says(stepDone, reasonComplete))
			c.set.Name = "other"
			test.prepare(c)
			expectError(t, c.run(t, options{isRescue: true}), test.code, test.text)
			if slices.Contains(c.asked, "other-0 --yes --from-volume") != (test.code == cli.Success) {
				t.Errorf("the agents were asked %q", c.asked)
			}
		})
	}
}
