package rotate

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"

	"etcd-usher/plugin/internal/cli"
	fake "etcd-usher/plugin/internal/commandtest"
)

const (
	createJob    = "create -f -"
	readJobPods  = "get pods -o json -l"
	readLog      = "-c secrets"
	switchInEtcd = "etcd-usher change-password"

	restart      = `patch statefulset etcd -p {"spec":{"template":{"metadata":{"annotations":{"etcd-usher.io/secret-version":"7"}}}}}`
	dropPrevious = `patch secret etcd-root --type=merge -p {"metadata":{"resourceVersion":"7"},"data":{"password.previous":null}}`
)

var (
	outdated = fake.Prints("working\n" + `{"ok":true,"secret":"etcd-root","version":"7","outdated_pods":3}` + "\n")
	current  = fake.Prints(`{"ok":true,"secret":"etcd-root","version":"7","outdated_pods":0}` + "\n")
)

// newCluster has pods that are outdated in the first Job, and current in the second.
func newCluster() *fake.Cluster {
	c, set := fake.New(), fake.StatefulSet("etcd")
	set.Spec.Template.Spec.InitContainers[0].Env = []corev1.EnvVar{{Name: "USHER_USER", Value: "root"}}
	c.On("get statefulset etcd", fake.JSON(set))
	c.On("get cronjob etcd-secrets", fake.JSON(newCronJob()))
	c.On(readJobPods, fake.Pods(exited(jobContainer, 0)))
	c.On(readLog, outdated, current)
	c.On("rollout status statefulset/etcd", fake.Reply{})
	c.On("etcd-usher check-auth", fake.Reply{})
	c.On(switchInEtcd, fake.Prints(`{"ok":true}`))
	return c
}

func TestAPhaseRestartsThePodsAndConfirmsThat(t *testing.T) {
	done := newCluster().Run(t, CACommand, "trust --yes -o json")
	done.Expect(cli.Success, "working", "Next: kubectl usher rotate-ca sign --context west --set etcd")
	done.ExpectResult(strings.TrimSpace(current.Out))
	done.ExpectCalls(restart, 1)
	done.ExpectCalls(createJob, 2)
}

func TestTheOnlyMemberIsNotRestartedWithoutAPersistentVolume(t *testing.T) {
	c, set := newCluster(), fake.StatefulSet("etcd")
	set.Spec.Replicas, set.Spec.VolumeClaimTemplates = new(int32(1)), nil
	set.Spec.Template.Spec.InitContainers[0].Env = []corev1.EnvVar{{Name: "USHER_USER", Value: "root"}}
	c.On("get statefulset etcd", fake.JSON(set))
	for _, done := range []fake.Outcome{c.Run(t, CACommand, "trust --yes"), c.Run(t, PasswordCommand, "root --yes")} {
		done.Expect(cli.Refused, "would delete all data")
		done.ExpectChanges()
	}
}

func TestPodsThatAreCurrentAreNotRestarted(t *testing.T) {
	c := newCluster()
	c.On(readLog, current)
	done := c.Run(t, CACommand, "trust --yes")
	done.Expect(cli.Success)
	done.ExpectCalls("patch", 0)
}

func TestNothingIsRotatedWithoutConsent(t *testing.T) {
	for _, done := range []fake.Outcome{
		newCluster().Run(t, CACommand, "trust"), newCluster().Run(t, PasswordCommand, "root"),
		newApplicationCluster().Run(t, PasswordCommand, "shop"),
	} {
		done.Expect(cli.Usage, "add --yes")
		done.ExpectChanges()
	}
}

// failure is one reply that must stop a command.
type failure struct {
	words string
	reply fake.Reply
	code  cli.Code
	text  string
}

func TestThePodsRestartOnlyAfterASuccessfulJob(t *testing.T) {
	for name, test := range map[string]failure{
		"no CronJob":         {"get cronjob", fake.Absent, cli.Refused, "docs/rotate-certificates.md"},
		"an unread CronJob":  {"get cronjob", fake.Forbidden, cli.Failed, "cannot read the CronJob"},
		"an unread rollout":  {"get statefulset", fake.Unreachable, cli.Failed, "cannot read the StatefulSet"},
		"no Job":             {createJob, fake.Forbidden, cli.Failed, "cannot create the Job"},
		"no end":             {readJobPods, fake.Pods(), cli.TimedOut, "has not finished"},
		"an unread end":      {readJobPods, fake.Unreachable, cli.TimedOut, "has not finished"},
		"a failure":          {readJobPods, fake.Pods(exited(jobContainer, 1)), cli.Failed, "has failed"},
		"an older agent":     {readJobPods, fake.Pods(exited(jobContainer, 2)), cli.Refused, "may be too old"},
		"a refusal":          {readJobPods, fake.Pods(exited(jobContainer, 3)), cli.Refused, "rotate-ca was refused"},
		"an unread log":      {readLog, fake.Unreachable, cli.Failed, "cannot read the log"},
		"a truncated result": {readLog, fake.Prints(`{"version":"7"`), cli.Failed, `field "version"`},
		"an interruption":    {"delete job", fake.Reply{Interrupts: true}, cli.Interrupted, "To resume: kubectl usher rotate-ca sign --yes"},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster()
			c.On(test.words, test.reply)
			done := c.Run(t, CACommand, "sign --yes")
			done.Expect(test.code, test.text)
			done.ExpectCalls("patch", 0)
		})
	}
}

func TestOnlyItsOwnFinishedJobIsDeleted(t *testing.T) {
	c := newCluster()
	c.On(readJobPods, fake.Pods(exited(jobContainer, 0)), fake.Pods())
	done := c.Run(t, CACommand, "sign --yes")
	done.Expect(cli.TimedOut)
	var first batchv1.Job
	if err := json.Unmarshal([]byte(done.Called(createJob)[0].Input), &first); err != nil {
		t.Fatal(err)
	}
	done.ExpectChanges(createJob, "delete job "+first.Name+" --wait=false", restart, createJob)
}

func TestARepeatedCommandAwaitsTheRolloutBeforeItsJob(t *testing.T) {
	c, set := newCluster(), fake.StatefulSet("etcd")
	set.Status.CurrentRevision, set.Status.UpdateRevision = "a", "b"
	c.On("get statefulset etcd", fake.JSON(set))
	calls := c.Run(t, CACommand, "sign --yes").Calls
	at := slices.IndexFunc(calls, func(call fake.Call) bool { return call.Has("rollout status") || call.Has(createJob) })
	if at < 0 || !calls[at].Has("--timeout=5m") {
		t.Errorf("the calls are %v", calls)
	}
}

func TestThePreviousPasswordIsDroppedLast(t *testing.T) {
	done := newCluster().Run(t, PasswordCommand, "root --yes")
	done.Expect(cli.Success, "The new password is in the Secret etcd-root.")
	if last := done.Calls[len(done.Calls)-1].Line; last != dropPrevious {
		t.Errorf("the last call is %s", last)
	}
}

func TestEtcdGetsTheNewPasswordOnlyIfAllPodsHaveIt(t *testing.T) {
	for name, test := range map[string]failure{
		"no authentication":   {"check-auth", fake.Reply{Code: 3}, cli.Refused, "authentication is disabled"},
		"an unread user":      {"get statefulset", fake.Unreachable, cli.Failed, "cannot read the StatefulSet"},
		"no restart":          {restart, fake.Forbidden, cli.Failed, "cannot restart the pods"},
		"a stalled rollout":   {"rollout status", fake.Reply{Code: 1}, cli.Failed, "the rollout is not complete"},
		"a partition":         {readLog, outdated, cli.Failed, "not all pods have restarted"},
		"no name of a Secret": {readLog, fake.Prints(`{"version":"7","outdated_pods":0}`), cli.Failed, `field "secret"`},
		"no version":          {readLog, fake.Prints(`{"secret":"etcd-root","outdated_pods":0}`), cli.Failed, `field "version"`},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster()
			c.On(test.words, test.reply)
			done := c.Run(t, PasswordCommand, "root --yes")
			done.Expect(test.code, test.text)
			done.ExpectCalls(switchInEtcd, 0)
			done.ExpectCalls("patch secret", 0)
		})
	}
}

func TestThePreviousPasswordStaysUntilEtcdHasConfirmedTheNewOne(t *testing.T) {
	for _, reply := range []fake.Reply{{}, {Out: `{"ok":false}`, Code: 4}, fake.Unreachable} {
		c := newCluster()
		c.On(switchInEtcd, reply)
		done := c.Run(t, PasswordCommand, "root --yes")
		done.Expect(cli.Failed, "the agents keep both")
		done.ExpectCalls("patch secret", 0)
	}
}
