package restore

import (
	"maps"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/site"
)

func newOldCluster() *cluster {
	c := newCluster(2)
	c.oldPods = []string{"etcd-0", "etcd-1"}
	return c
}

func newestIs(pod, id string) reply {
	return reply{out: pod + " (" + id + ", a voter): its volume has the newest data that is left. Next: restore it\n"}
}

// oldSequence is all changes of the old method, for a snapshot with this digest at this location.
func oldSequence(digest, location string) []string {
	return []string{
		"annotate --overwrite statefulset etcd etcd-usher.io/members=2 etcd-usher.io/restoring=c1 etcd-usher.io/restored=c1/" + digest,
		"scale statefulset etcd --replicas=0",
		"set env statefulset etcd -c usher* USHER_RESTORE_FROM=" + location,
		"patch configmap record --type=merge -p data: {permit: restore=c1}",
		"scale statefulset etcd --replicas=2",
		"annotate statefulset etcd etcd-usher.io/restoring-",
	}
}

// localSnapshot returns the options for an intact file, and the changes with which the old method restores it.
func localSnapshot(t *testing.T) (options, []string) {
	t.Helper()
	file := writeFile(t, withChecksum("database"))
	digest, err := sourceDigest(file)
	if err != nil {
		t.Fatal(err)
	}
	return options{source: file}, oldSequence(digest, "file:/var/lib/etcd/sent.db")
}

func TestTheOldMethodChangesInOrder(t *testing.T) {
	c := newOldCluster()
	chosen, sequence := localSnapshot(t)
	expectError(t, c.run(t, chosen), cli.Success, "")
	expectLines(t, "changes", c.changes, sequence...)
	c.expectOutput(t, "Done. Cluster c2 has replaced c1.", 1)
}

func TestTheOldMethodStopsAtAFailedChange(t *testing.T) {
	chosen, sequence := localSnapshot(t)
	messages := []string{"cannot annotate", "cannot scale etcd to 0", "cannot set", "cannot write the permit", "cannot scale etcd to 2"}
	for failing, message := range messages {
		c := newOldCluster()
		c.when(sequence[failing], unreachable)
		expectError(t, c.run(t, chosen), cli.Failed, message)
		expectLines(t, "changes", c.changes, sequence[:failing+1]...)
		if !strings.Contains(c.state, "may be scaled to 0. To resume") {
			t.Errorf("after %q, the state is %q", message, c.state)
		}
	}
}

func TestThePermitAwaitsProofThatAllPodsHaveEnded(t *testing.T) {
	chosen, sequence := localSnapshot(t)
	remaining := jsonReply(corev1.PodList{Items: podsOf(statefulSet("etcd", 2))[1:]})
	for name, test := range map[string]struct {
		pods    reply
		gone    goneList
		changes int
	}{
		"a pod remains":      {remaining, nil, 2},
		"the list fails":     {unreachable, nil, 2},
		"the list is lost":   {reply{}, nil, 2},
		"a gone pod remains": {remaining, goneList{"etcd-1"}, len(sequence)},
	} {
		c := newOldCluster()
		c.intercept = func(call string) (reply, bool) {
			return test.pods, strings.HasPrefix(call, "get pods") && len(c.changes) == 2
		}
		chosen.gone = test.gone
		if err := c.run(t, chosen); (err == nil) != (test.gone != nil) {
			t.Errorf("%s: the error is %v", name, err)
		}
		expectLines(t, name, c.changes, sequence[:test.changes]...)
	}
}

func TestTheOldMethodChangesNothingIfACheckFails(t *testing.T) {
	const status, secondStatus = "etcd-usher status", "exec etcd-1 -c usher -- etcd-usher status"
	foreign := reply{out: strings.Replace(statusWithQuorum, "a0", "b7", 1)}
	for name, test := range map[string]struct {
		count  int // of the calls that succeed first
		part   string
		answer reply
		code   cli.Code
		text   string
	}{
		"unread StatefulSet":  {1, "get statefulset", unreachable, cli.Failed, "cannot read the StatefulSet"},
		"unread record":       {0, "get configmap", unreachable, cli.Failed, "cannot read the set record record; see"},
		"missing record":      {0, "get configmap", reply{}, cli.Failed, "it does not exist"},
		"record unread later": {2, "get configmap", unreachable, cli.Failed, "cannot read the set record"},
		"unlisted pods":       {1, "get pods", unreachable, cli.Failed, "cannot list the pods"},
		"silent pod":          {0, "exec etcd-1", unreachable, cli.Refused, "etcd-1 does not respond"},
		"unknown release":     {0, "exec etcd-1 -c usher -- etcd-usher restore", unreachable, cli.Refused, "etcd-1 may run a newer"},
		"lost status":         {0, secondStatus, reply{}, cli.Refused, "the status of etcd-1 cannot be read"},
		"another site":        {0, secondStatus, foreign, cli.Refused, "the member b7 is running"},
		"outage":              {0, status, reply{out: statusInOutage}, cli.Refused, "add --allow-older"},
		"outage after upload": {2, status, reply{out: statusInOutage}, cli.Refused, "add --allow-older"},
		"another cluster": {
			2, "get configmap", jsonReply(corev1.ConfigMap{Data: map[string]string{clusterIDKey: "c7", "etcd-0": "a0"}}),
			cli.Refused, "has changed since the checks",
		},
		"full volume": {0, "receive", reply{err: "etcd-usher receive: no space", code: 1}, cli.Failed, "\netcd-usher receive: no space"},
		"lost upload": {0, "receive", reply{}, cli.Failed, "delete pvc data-etcd-0 --wait=false; kubectl --context west delete pod etcd-0"},
	} {
		t.Run(name, func(t *testing.T) {
			c := newOldCluster()
			c.after(test.count, test.part, test.answer)
			chosen, _ := localSnapshot(t)
			expectError(t, c.run(t, chosen), test.code, test.text)
			expectLines(t, "changes", c.changes)
		})
	}
}

func TestTheOldMethodNeedsConsentAndAnIntactSnapshot(t *testing.T) {
	c := newOldCluster()
	chosen, _ := localSnapshot(t)
	expectError(t, c.run(t, chosen, dryRun), cli.Success, "")
	expectError(t, c.run(t, chosen, withoutYes), cli.Usage, "add --yes")
	expectError(t, c.run(t, options{source: writeFile(t, withChecksum("database")[1:])}), cli.Refused, "incomplete, damaged")
	expectError(t, c.run(t, options{actions: []action{actionCancel}}), cli.Refused, "--cancel needs a newer etcd-usher")
	expectError(t, c.run(t, options{isRescue: true, resetsPassword: true}), cli.Refused, "--reset-root-password needs a newer")
	chosen.backup.ToRevision = "5"
	expectError(t, c.run(t, chosen), cli.Refused, "--to-revision needs a newer")
	expectLines(t, "changes", c.changes)
	if slices.ContainsFunc(c.calls, func(call string) bool { return strings.HasSuffix(call, "receive") }) {
		t.Error("the snapshot was uploaded")
	}
}

func TestDuringAnOutageTheOldMethodNeedsConsentOrNoVolume(t *testing.T) {
	chosen, sequence := localSnapshot(t)
	c := newOldCluster()
	c.when("etcd-usher status", reply{out: statusInOutage})
	c.when("etcd-usher rescue", reply{err: "etcd-usher rescue: no volume with data was heard of", code: 3})
	expectError(t, c.run(t, chosen), cli.Success, "")
	expectLines(t, "changes", c.changes, sequence...)

	chosen.allowsOlder = true
	c = newOldCluster()
	c.when("etcd-usher status", reply{out: statusInOutage})
	expectError(t, c.run(t, chosen, dryRun), cli.Success, "")
	c.after(2, "etcd-usher status", reply{out: statusWithQuorum})
	expectError(t, c.run(t, chosen), cli.Refused, "its quorum has changed since the checks")
	expectLines(t, "changes", c.changes)
}

func TestTheOldMethodRepeatsARestoreOnlyWithAgain(t *testing.T) {
	c := newOldCluster()
	chosen, sequence := localSnapshot(t)
	digest, _ := sourceDigest(chosen.source)
	c.set.Annotations[restoredAnnotation] = "c0/" + digest
	expectError(t, c.run(t, chosen), cli.Refused, "add --again")
	expectLines(t, "changes", c.changes)
	chosen.isAgain = true
	expectError(t, c.run(t, chosen), cli.Success, "")
	expectLines(t, "changes", c.changes, sequence...)
}

func TestAnInterruptedOldRestoreIsOnlyAwaited(t *testing.T) {
	c := newOldCluster()
	chosen, sequence := localSnapshot(t)
	c.set.Annotations[restoringAnnotation], c.set.Status.ReadyReplicas = "c0", 1
	if c.run(t, chosen) == nil {
		t.Error("the restore is reported as done although a pod is not ready")
	}
	c.set.Status.ReadyReplicas = 2
	expectError(t, c.run(t, chosen), cli.Success, "")
	expectLines(t, "changes", c.changes, sequence[len(sequence)-1])
	c.expectOutput(t, "Cluster c1 has replaced c0.", 1)
}

func TestARestoreThatResumesWhileThePodsTerminateKeepsTheirNumber(t *testing.T) {
	c := newOldCluster()
	chosen, sequence := localSnapshot(t)
	remaining := jsonReply(corev1.PodList{Items: podsOf(c.set)[:1]})
	c.intercept = func(call string) (reply, bool) {
		return remaining, strings.HasPrefix(call, "get pods") && len(c.changes) == 0
	}
	*c.set.Spec.Replicas = 0
	expectError(t, c.run(t, chosen), cli.Refused, "its number of members is unknown")
	c.set.Annotations[site.FullSizeAnnotation] = "2"
	expectError(t, c.run(t, chosen), cli.Success, "")
	expectLines(t, "changes", c.changes, sequence...)
}

func TestReadyPodsOfTheOldClusterAreNoSuccess(t *testing.T) {
	c := newOldCluster()
	chosen, _ := localSnapshot(t)
	c.when("get configmap", jsonReply(corev1.ConfigMap{Data: maps.Clone(c.record)}))
	expectError(t, c.run(t, chosen), cli.Failed, "the old cluster c1 has started again")
}

func TestATruncatedUploadIsRepeated(t *testing.T) {
	c := newOldCluster()
	chosen, sequence := localSnapshot(t)
	failures := 3
	c.intercept = func(call string) (reply, bool) {
		if !strings.HasSuffix(call, "receive") {
			return reply{}, false
		}
		failures--
		return reply{err: "etcd-usher receive: what came is no whole snapshot", code: 1}, failures >= 0
	}
	expectError(t, c.run(t, chosen), cli.Success, "")
	expectLines(t, "changes", c.changes, sequence...)
}

func TestTheOldMethodRestoresTheSnapshotThatWasChecked(t *testing.T) {
	chosen := options{source: "s3://b/p"}
	digest, _ := sourceDigest(chosen.source)
	c := newOldCluster()
	c.when("--check", reply{err: "etcd-usher snapshot: access denied", code: 1})
	expectError(t, c.run(t, chosen), cli.Refused, "etcd-0 cannot restore s3://b/p. Nothing was changed. The agent reported:\netcd-usher")

	c.when("--check", reply{}) // the connection is lost twice
	c.after(2, "--check", reply{out: "s3://b/p/1.db is whole: 1.0 MB, SHA-256 5ba\n"})
	expectError(t, c.run(t, chosen), cli.Success, "")
	expectLines(t, "changes", c.changes, oldSequence(digest, "s3://b/p/1.db")...)
}

func TestAnOldRescue(t *testing.T) {
	const rescueInSecond = "exec etcd-1 -c usher -- etcd-usher rescue"
	const download = "exec etcd-1 -c usher -- etcd-usher snapshot - a1 --from-volume"
	for name, test := range map[string]struct {
		prepare func(*cluster)
		gone    goneList
		code    cli.Code
		text    string
	}{
		"all agree":        {func(*cluster) {}, nil, cli.Success, ""},
		"refused":          {func(c *cluster) { c.when("rescue", reply{err: "a quorum answers", code: 3}) }, nil, cli.Refused, ""},
		"partition":        {func(c *cluster) { c.when(rescueInSecond, newestIs("etcd-0", "a0")) }, nil, cli.Refused, "the pods disagree"},
		"a lost opinion":   {func(c *cluster) { c.when(rescueInSecond, reply{}) }, nil, cli.Refused, "the pods disagree"},
		"unlisted pods":    {func(c *cluster) { c.after(2, "get pods", unreachable) }, nil, cli.Failed, "cannot list the pods"},
		"newest is gone":   {func(*cluster) {}, goneList{"etcd-1"}, cli.Refused, "is on etcd-1, which --gone excludes"},
		"a short download": {func(c *cluster) { c.when(download, reply{out: "data"}) }, nil, cli.Failed, "the download is incomplete"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			c := newOldCluster()
			c.when("etcd-usher status", reply{out: statusInOutage})
			c.when("etcd-usher rescue", newestIs("etcd-1", "a1"))
			c.when(download, reply{out: withChecksum("database")})
			test.prepare(c)
			expectError(t, c.run(t, options{isRescue: true, gone: test.gone}), test.code, test.text)
			var want []string
			if test.code == cli.Success {
				want = oldSequence(volumeDigest, "file:/var/lib/etcd/sent.db")
			}
			expectLines(t, "changes", c.changes, want...)
		})
	}
}

func TestANewerAgentIsAskedBeforeTheOldMethodIsUsed(t *testing.T) {
	chosen, sequence := localSnapshot(t)
	for name, test := range map[string]struct {
		answer  reply
		refusal string
	}{
		"it names the old agent":     {says(stepRefuse, reasonOldAgent, "pod", "etcd-0"), ""},
		"it refers to the old agent": {says(stepElsewhere, reasonOtherMember, "pod", "etcd-0"), ""},
		"it names a newer agent":     {says(stepRefuse, reasonOldAgent, "pod", "etcd-1"), "describe pod etcd-1"},
		"it has another objection":   {says(stepRefuse, "restore-older"), "(restore-older)"},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(2, test.answer)
			c.oldPods = []string{"etcd-0"}
			expectRefusal(t, c.run(t, chosen), test.refusal)
			expectLines(t, "calls", c.asked, "etcd-1 --yes -")
			if test.refusal == "" {
				expectLines(t, "changes", c.changes, sequence...)
			} else {
				expectLines(t, "changes", c.changes)
			}
		})
	}
}
