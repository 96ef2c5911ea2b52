package migrate

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/kubectl"
	"etcd-usher/plugin/internal/site"
)

const (
	targetChecks = "new-0: preflight --for-plugin --listen-for=20s"
	sourceChecks = "old-0: preflight --for-plugin --reach=http://new-0:2380"
	removal      = "new-0: retire a1"
	comparison   = "new-0: verify --output=json"
)

// newWaitingCluster has not begun its migration: the target's only pod waits for the signal.
func newWaitingCluster(answers ...string) *fakeCluster {
	f := newCluster(answers...)
	withSignal(f.target)
	f.pods[1] = waitingPod("new-0")
	clear(f.target.Annotations)
	f.addConfigMap("new-usher", nil)
	return f
}

func TestTheTargetStartsOnlyAfterTheChecksAndWithoutTheHelperPod(t *testing.T) {
	f := newWaitingCluster(answer(stepPrepare, 0), answer(stepScaleGaining, 1), answer(stepSwitchClients, 0))
	annotations := []string{
		"annotate --overwrite statefulset old etcd-usher.io/members=1", "annotate --overwrite statefulset new etcd-usher.io/members=1",
	}
	f.expect(t, cli.Success, slices.Concat(
		annotations, []string{"apply -f -", "new-errand: preflight --for-plugin --listen-for=20s", sourceChecks, "new-errand: shrink --output=json"},
		annotations, []string{
			"delete pod new-errand --ignore-not-found --wait=false", "scale statefulset new --replicas=1",
			"delete pod new-0 --ignore-not-found --wait=false", "create -f -",
		}, annotations)...)

	const sites = "move source=1:1:plain ready=old-0/192.0.2.1,old-0/ target=0:1:agent "
	if !slices.Equal(f.questions[:2], []string{sites + "--source-cluster=c1 --output=json", sites + "prepared --source-cluster=c1 --output=json"}) {
		t.Errorf("got the questions %q", f.questions)
	}
	var signal corev1.ConfigMap
	if err := json.Unmarshal(f.created, &signal); err != nil || signal.Name != "new-may-start" || len(signal.OwnerReferences) != 2 ||
		signal.OwnerReferences[0].UID != "new-uid" || signal.OwnerReferences[1].UID != "record-uid" {
		t.Errorf("got the signal %s", f.created)
	}
}

func TestAWaitingTargetThatIsLargerThanTheSourceKeepsItsSize(t *testing.T) {
	f := newWaitingCluster(answer(stepRefuse, 0))
	f.source.Spec.Replicas, f.target.Spec.Replicas = new(int32(2)), new(int32(3))
	f.expect(t, cli.Refused, "annotate --overwrite statefulset old etcd-usher.io/members=2",
		"annotate --overwrite statefulset new etcd-usher.io/members=3", "apply -f -")
	if !strings.Contains(f.questions[0], " source=2:2:plain ") || !strings.Contains(f.questions[0], " target=0:3:agent ") {
		t.Errorf("got the questions %q", f.questions)
	}
}

func TestALostSignalIsReplacedWithoutDeletingAPodThatHasRun(t *testing.T) {
	f := newCluster(answer(stepSwitchClients, 0))
	withSignal(f.target)
	f.pods = append(f.pods, startedPod("new-1"), waitingPod("new-2"), waitingPod("old-1"))
	f.expect(t, cli.Success, "delete pod new-2 --ignore-not-found --wait=false", "create -f -")
}

func TestNoPodIsDeletedIfTheSignalExists(t *testing.T) {
	f := newCluster(answer(stepScaleGaining, 2), answer(stepSwitchClients, 0))
	withSignal(f.target)
	f.pods = append(f.pods, waitingPod("new-1"))
	f.addConfigMap("new-may-start", nil)
	f.expect(t, cli.Success, "scale statefulset new --replicas=2")
}

func TestAMissingSecretIsNamedBeforeThePodsWaitForIt(t *testing.T) {
	f := newCluster(answer(stepScaleGaining, 2), answer(stepSwitchClients, 0))
	withSignal(f.target)
	for _, secret := range []corev1.SecretVolumeSource{{SecretName: "new-auth"}, {SecretName: "backups", Optional: new(true)}} {
		f.target.Spec.Template.Spec.Volumes = append(f.target.Spec.Template.Spec.Volumes, corev1.Volume{Secret: &secret})
	}
	err := f.migrate(t)
	if said := f.warnings.String(); err != nil || !strings.Contains(said, "the Secret new-auth does not exist") || strings.Contains(said, "backups") {
		t.Errorf("got %v, and:\n%s", err, said)
	}
}

func TestNoHelperPodStartsWhileAPodOfTheTargetCan(t *testing.T) {
	f := newCluster(answer(stepDone, 0))
	f.pods[1] = waitingPod("new-0")
	err := f.migrate(t)
	if !errors.Is(err, context.DeadlineExceeded) || len(f.changes) > 0 || strings.Count(f.output.String(), "still waiting") != 5 {
		t.Errorf("got %v, %q and the output\n%s", err, f.changes, &f.output)
	}
}

func TestTheSourceLeavesInTheAgentsOrder(t *testing.T) {
	f := newCluster(answer(stepTransferLeader, 0), answer(stepSwitchClients, 0), answer(stepScaleLosing, 0), answer(stepRemoveMember, 0),
		answer(stepDone, 0))
	f.options.clients = "moved"
	f.addConfigMap("old-may-start", nil)
	f.expect(t, cli.Success,
		"new-0: handover a1", "scale statefulset old --replicas=0", removal, "delete configmap old-may-start --ignore-not-found", comparison)
	if strings.Contains(f.questions[1], "clients-moved") || !strings.Contains(f.questions[2], " clients-moved ") {
		t.Errorf("got the questions %q", f.questions)
	}
}

func TestARollbackSwapsTheSites(t *testing.T) {
	f := newCluster(answer(stepScaleGaining, 3), answer(stepScaleLosing, 0), answer(stepDone, 0))
	f.options.isRollback = true
	withSignal(f.target)
	f.expect(t, cli.Success, "scale statefulset old --replicas=3", "scale statefulset new --replicas=0",
		"delete configmap new-may-start --ignore-not-found", "old-0: verify --output=json")
	want := "move source=1:1:plain ready=new-0/192.0.2.1,new-0/ target=1:1:agent prepared back --source-cluster=c1 --output=json"
	if f.questions[0] != want {
		t.Errorf("got the questions %q", f.questions)
	}
}

func TestADryRunChangesNothing(t *testing.T) {
	var plan []string
	for _, each := range []action{
		stepPrepare, stepScaleGaining, stepWait, stepTransferLeader, stepSwitchClients, stepScaleLosing, stepRemoveMember, stepDone,
	} {
		plan = append(plan, answer(each, 0))
	}
	f := newCluster(strings.Join(plan, "\n"))
	f.isDryRun, f.options.snapshot = true, ""
	clear(f.source.Annotations)
	f.pods = append(f.pods, readyPod("old-1"), waitingPod("new-1"))
	f.addConfigMap("old-may-start", nil)
	withSignal(f.target)
	f.expect(t, cli.Success)
	if !strings.HasSuffix(f.output.String(), "expected result: next is done\nThis was a dry run: nothing was changed.\n") {
		t.Errorf("got the output\n%s", &f.output)
	}
}

func TestWhichAnswersEndTheRunWithoutAChange(t *testing.T) {
	for reply, code := range map[string]cli.Code{
		answer(stepRefuse, 0):                      cli.Refused,
		answer("delete-volumes", 0):                cli.Refused,
		answer(stepSwitchClients, 0):               cli.Success,
		`{"step":"scale-source","reason":"leave"}`: cli.Failed,
		answer(stepScaleLosing, 0)[:40]:            cli.Failed,
	} {
		newCluster(reply).expect(t, code)
	}
}

func TestAFailedReadPreventsTheStep(t *testing.T) {
	for read, code := range map[string]cli.Code{
		"get statefulset old": cli.Refused, "get statefulset new": cli.Refused, "get configmap new-may-start": cli.Refused,
		"get pods": cli.Failed, "etcd-usher version --output=json": cli.Failed,
	} {
		f := newCluster(answer(stepScaleLosing, 0), answer(stepDone, 0))
		withSignal(f.target)
		f.addConfigMap("new-may-start", nil)
		f.failCalls(read, exitWith(1, "connection refused"))
		t.Run(read, func(t *testing.T) { f.expect(t, code) })
	}
}

// Without the ID, the agent could not notice that the user has named the wrong source.
func TestOneFailedReadDoesNotSkipTheCheckOfTheSourceCluster(t *testing.T) {
	f := newCluster(answer(stepScaleLosing, 0), answer(stepDone, 0))
	f.intercept = func(call string) error {
		if !strings.HasPrefix(call, "get statefulset old") {
			return nil
		}
		f.intercept = nil
		return exitWith(1, "connection refused")
	}
	f.expect(t, cli.Refused)
}

func TestAMemberIsRemovedOnlyWhenItsPodCannotRestart(t *testing.T) {
	for name, test := range map[string]struct {
		pod     corev1.Pod
		failing string // the read that fails once the agent has answered
		removes bool
	}{
		"the pod is gone":                {pod: readyPod("old-7"), removes: true},
		"the pod is terminating":         {pod: terminatingPod("old-1"), removes: true},
		"the pod still runs":             {pod: startedPod("old-1")},
		"the pod cannot be read":         {pod: terminatingPod("old-1"), failing: "get pod old-1"},
		"the StatefulSet cannot be read": {pod: terminatingPod("old-1"), failing: "get statefulset old"},
	} {
		f := newCluster(answer(stepRemoveMember, 0), answer(stepRefuse, 0))
		f.pods = append(f.pods, test.pod)
		f.intercept = func(call string) error {
			if test.failing != "" && len(f.questions) > 0 && strings.HasPrefix(call, test.failing) {
				return exitWith(1, "connection refused")
			}
			return nil
		}
		err := f.migrate(t)
		if slices.Contains(f.changes, removal) != test.removes || errors.Is(err, context.DeadlineExceeded) == test.removes {
			t.Errorf("%s: got %v and %q", name, err, f.changes)
		}
	}
}

func TestTheThirdRefusalInARowEndsTheRun(t *testing.T) {
	f := newCluster(answer(stepRemoveMember, 0))
	f.failCalls("retire", exitWith(3, ""))
	f.expect(t, cli.Refused, removal, removal, removal)
}

func TestAFailedScalingGivesNoSignal(t *testing.T) {
	f := newWaitingCluster(answer(stepScaleGaining, 1), answer(stepRefuse, 0))
	f.failCalls("scale", exitWith(1, "denied"))
	if err := f.migrate(t); cli.CodeOf(err) != cli.Refused || f.created != nil || !strings.Contains(f.output.String(), "retrying") {
		t.Errorf("got %v and %q", err, f.changes)
	}
}

func TestAForbiddenScalingEndsTheRun(t *testing.T) {
	f := newCluster(answer(stepScaleLosing, 0))
	f.failCalls("scale", exitWith(1, "Error from server (Forbidden)"))
	f.expect(t, cli.Refused, "scale statefulset old --replicas=0")
}

func TestTheTargetIsNotScaledUpAfterAFailedPreparation(t *testing.T) {
	for failing, changes := range map[string][]string{
		"--listen-for": {targetChecks, targetChecks, targetChecks},
		"shrink":       {targetChecks, sourceChecks, "new-0: shrink --output=json"},
	} {
		f := newCluster(answer(stepPrepare, 0), answer(stepScaleGaining, 3))
		f.failCalls(failing, exitWith(1, ""))
		f.expect(t, cli.Failed, changes...)
	}
}

func TestTheChecksDoNotPassIfTheSourcePodsCannotBeListed(t *testing.T) {
	f := newCluster(answer(stepPrepare, 0), answer(stepScaleGaining, 3), answer(stepRefuse, 0))
	f.intercept = func(call string) error {
		if slices.Contains(f.changes, targetChecks) && strings.HasPrefix(call, "get pods") {
			return exitWith(1, "connection refused")
		}
		return nil
	}
	f.expect(t, cli.Failed, targetChecks)
}

func TestAnUnreadableImportPreventsAnUnencryptedSnapshot(t *testing.T) {
	f := newCluster(answer(stepPrepare, 0))
	f.options.snapshot = ""
	secret := &corev1.SecretEnvSource{Name: "backup"}
	f.source.Spec.Template.Spec.InitContainers[0].EnvFrom = []corev1.EnvFromSource{{SecretRef: secret}}
	f.failCalls("get secret backup", exitWith(1, "Error from server (Forbidden)"))
	f.expect(t, cli.Refused)
}

func TestTheSnapshotReplacesNoFile(t *testing.T) {
	f := newCluster(answer(stepPrepare, 0))
	f.options.snapshot = filepath.Join(t.TempDir(), "etcd.db")
	if err := os.WriteFile(f.options.snapshot, []byte("earlier"), 0o600); err != nil {
		t.Fatal(err)
	}
	f.failCalls("snapshot", exitWith(1, ""))
	if err := f.migrate(t); cli.CodeOf(err) != cli.Failed || !strings.Contains(err.Error(), f.options.snapshot+".before-") {
		t.Errorf("a failed snapshot gives %v", err)
	}
	kept, err := filepath.Glob(f.options.snapshot + ".before-*")
	if err != nil || len(kept) != 1 {
		t.Fatalf("the kept files are %q (%v)", kept, err)
	}
	if content, err := os.ReadFile(kept[0]); err != nil || string(content) != "earlier" {
		t.Errorf("the kept file has %q (%v)", content, err)
	}
}

func TestAnUnrelatedSourceIsNotScaledDownForAnOlderAgent(t *testing.T) {
	const scaleDown = "scale statefulset old --replicas=0"
	for joined, isScaledDown := range map[string]bool{"c1": true, "c2": false} {
		f := newCluster(answer(stepScaleLosing, 0), answer(stepRefuse, 0))
		f.lacksSourceCheck = true
		f.addConfigMap("new-usher", map[string]string{"cluster-id": joined})
		if err := f.migrate(t); cli.CodeOf(err) != cli.Refused || slices.Contains(f.changes, scaleDown) != isScaledDown {
			t.Errorf("with a target in the cluster %s: got %v and the changes %q", joined, err, f.changes)
		}
	}
}

func TestAnUnreadTargetRecordDelaysTheScaleDownForAnOlderAgent(t *testing.T) {
	f := newCluster(answer(stepScaleLosing, 0), answer(stepRefuse, 0))
	f.lacksSourceCheck = true
	f.failCalls("get configmap new-usher", exitWith(1, "connection refused"))
	if err := f.migrate(t); len(f.questions) != 2 || slices.Contains(f.changes, "scale statefulset old --replicas=0") {
		t.Errorf("got %v, %d questions and the changes %q", err, len(f.questions), f.changes)
	}
}

func TestOneOfTwoVotersLeavesBeforeItsPodStops(t *testing.T) {
	const (
		leave    = "old-0: leave"
		oneOfTwo = `{"step":"retire","number":0,"member":"a1","reason":"move-leave","voters":2,"healthy_voters":2,"fault_tolerance":0}`
		separate = `{"step":"refuse","number":0,"reason":"move-separate","voters":1,"healthy_voters":1,"fault_tolerance":0}`
	)
	withAgent := func(answers ...string) *fakeCluster {
		f := newCluster(answers...)
		f.pods[0].Spec = f.source.Spec.Template.Spec
		return f
	}
	withAgent(oneOfTwo, separate, answer(stepRefuse, 0)).expect(t, cli.Refused, leave, "scale statefulset old --replicas=0")
	withAgent(separate).expect(t, cli.Refused)

	f := withAgent(oneOfTwo)
	f.failCalls("leave", exitWith(3, ""))
	f.expect(t, cli.Refused, leave, leave, leave)
}

func TestNoClientIsSentToAnUnrelatedSource(t *testing.T) {
	f := newCluster(answer(stepSwitchClients, 0))
	f.options.isRollback, f.lacksSourceCheck = true, true
	f.addConfigMap("new-usher", map[string]string{"cluster-id": "c2"})
	f.expect(t, cli.Refused)
	if strings.Contains(f.output.String(), "Point your clients") {
		t.Errorf("the output is %q", &f.output)
	}
}

func TestARollbackStartsNoUnrelatedSource(t *testing.T) {
	for _, lacksSourceCheck := range []bool{false, true} {
		f := newCluster(answer(stepScaleGaining, 1), answer(stepRefuse, 0))
		f.options.isRollback, f.lacksSourceCheck, *f.source.Spec.Replicas = true, lacksSourceCheck, 0
		f.addConfigMap("new-usher", map[string]string{"cluster-id": "c2"})
		err := f.migrate(t)
		isLeftToAgent := strings.Contains(f.questions[0], "--source-cluster=c1")
		if isLeftToAgent == lacksSourceCheck || (lacksSourceCheck && slices.Contains(f.changes, "scale statefulset old --replicas=1")) {
			t.Errorf("got %v, the questions %q and the changes %q", err, f.questions, f.changes)
		}
	}
}

func TestOneStatefulSetIsNotBothSites(t *testing.T) {
	f := newCluster(answer(stepScaleLosing, 0))
	f.source.UID = f.target.UID
	f.expect(t, cli.Usage)
}

func TestAFailedComparisonIsNoSuccess(t *testing.T) {
	f := newCluster(answer(stepDone, 0))
	f.failCalls("verify", exitWith(3, ""))
	f.expect(t, cli.Failed, comparison)
}

func TestASignalThatMayRemainIsReported(t *testing.T) {
	const deletion = "delete configmap old-may-start --ignore-not-found"
	for name, test := range map[string]struct {
		exists             bool
		failing, stderr    string
		deletes, isWarning bool
	}{
		"it exists":               {exists: true, deletes: true},
		"it does not exist":       {},
		"no access to ConfigMaps": {exists: true, failing: "get configmap", stderr: "Error from server (Forbidden): no access"},
		"the read fails":          {exists: true, failing: "get configmap", stderr: "Unable to connect to the server", isWarning: true},
		"the deletion fails":      {exists: true, failing: "delete", deletes: true, isWarning: true},
	} {
		f := newCluster()
		if test.exists {
			f.addConfigMap("old-may-start", nil)
		}
		if test.failing != "" {
			f.failCalls(test.failing, exitWith(1, test.stderr))
		}
		err := withdrawSignal(t.Context(), site.Site{Kubectl: kubectl.Client{Context: "here", Fake: f.run}, Set: "old"})
		if (err != nil) != test.isWarning || slices.Contains(f.changes, deletion) != test.deletes {
			t.Errorf("%s: got %v and %q", name, err, f.changes)
		}
	}
}
