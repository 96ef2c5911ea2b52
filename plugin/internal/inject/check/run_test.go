package check

import (
	"context"
	"path/filepath"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/command"
	fake "etcd-usher/plugin/internal/commandtest"
	"etcd-usher/plugin/internal/inject/change"
	given "etcd-usher/plugin/internal/inject/injecttest"
	"etcd-usher/plugin/internal/inject/manifest"
	"etcd-usher/plugin/internal/inject/plan"
	"etcd-usher/plugin/internal/site"
)

const (
	ofFirstPod = "preflight --output=json --name=kv-0"
	ofNextPod  = "preflight --output=json --name=kv-1"
)

func subjectOf(t *testing.T, input given.Change, options plan.Options) Subject {
	t.Helper()
	documents, err := manifest.Parse(given.Text(given.Spec("replicas: 1"), input))
	if err != nil {
		t.Fatal(err)
	}
	decided, err := plan.Make(documents, options)
	if err != nil || len(decided.Refusals) > 0 {
		t.Fatal(decided.Refusals, err)
	}
	set := decided.Sets[0]
	subject, err := NewSubject(change.Job{Set: set, Parts: given.Parts(change.Request(set, options)), Options: options, Image: "usher:1"})
	if err != nil {
		t.Fatal(err)
	}
	return subject
}

// newCluster has one healthy member without an agent.
func newCluster() *fake.Cluster {
	c := fake.New()
	c.On("get statefulset kv", fake.Prints(`{"metadata":{"name":"kv","namespace":"shop"},"spec":{"replicas":1}}`))
	c.SetPods(fake.Pod("kv-0", fake.WithoutAgent))
	c.On("get --raw /version", fake.Prints(`{"minor":"34"}`))
	c.On("get pod kv-errand", fake.Absent)
	c.On("get configmap kv-usher", fake.Absent)
	c.On("sh -c", fake.Prints("found\n"))
	c.On("wait", fake.Reply{})
	c.On("--check-settings", fake.Reply{})
	c.On(ofNextPod, fake.Prints("[]"))
	c.On(ofFirstPod, fake.JSON(found(peerURLTaken, stop, "a1")))
	return c
}

func run(t *testing.T, c *fake.Cluster, subject Subject, snapshotFile string) fake.Outcome {
	t.Helper()
	return c.Run(t, func(env *command.Env) *command.Command {
		return &command.Command{Name: "inject", Run: func(ctx context.Context, _ []string) error {
			return Run(ctx, &site.Selection{Env: env}, []Subject{subject}, snapshotFile)
		}}
	}, "")
}

func TestOnlyTheTemporaryPodIsChanged(t *testing.T) {
	done := run(t, newCluster(), subjectOf(t, given.TLS, plan.Options{Env: map[string]string{"USHER_USER": "admin"}}), "")
	done.Expect(cli.Success, "statefulset/kv in namespace shop", "kv-0 is a1", "The agent can be added.")
	done.ExpectChanges("delete pod kv-errand --ignore-not-found", "apply -f -", "delete pod kv-errand --ignore-not-found --wait=false")
	if strings.Contains(done.Out, "certificate") {
		t.Errorf("the absence of a finding confirms no certificate:\n%s", done.Out)
	}
	pod := given.Parse[corev1.Pod](done.Called("apply")[0].Input)
	for name, want := range map[string]string{
		"POD_NAME": "kv-0", "USHER_LEAVE": "never", "USHER_DATA_DIR": temporaryDataDir, "USHER_CERT": "/tls/tls.crt",
		"USHER_BOOTSTRAP": "", "USHER_SET_RECORD": "",
	} {
		if got := site.Variable(&pod.Spec.Containers[0], name); got != want {
			t.Errorf("%s is %q, want %q", name, got, want)
		}
	}
	if text := manifest.JSON(pod); strings.Contains(text, `"disk"`) || !strings.Contains(text, `"secretName":"tls"`) {
		t.Errorf("the pod must have the certificates, and no data: %s", text)
	}
}

func TestASetRecordIsOldOnlyIfTheClusterRunsWithoutAgents(t *testing.T) {
	isDown := func(c *fake.Cluster) { c.On(ofFirstPod, fake.Prints("[]")) }
	for name, test := range map[string]struct {
		arrange   func(*fake.Cluster)
		code      cli.Code
		isAdvised bool
	}{
		"no agent":        {func(*fake.Cluster) {}, cli.Refused, true},
		"cluster is down": {isDown, cli.Refused, false},
		"an agent runs":   {func(c *fake.Cluster) { c.SetPods(fake.Pod("kv-0")) }, cli.Success, false},
		"another cluster": {func(c *fake.Cluster) { c.On("preflight", fake.JSON(found("cluster-unproven", stop, "f1"))) }, cli.Refused, false},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster()
			c.On("get configmap kv-usher", fake.Prints(`{"data":{"cluster-id":"c1"}}`))
			test.arrange(c)
			done := run(t, c, subjectOf(t, nil, plan.Options{}), "")
			if done.Expect(test.code); strings.Contains(done.Out, "delete configmap kv-usher") != test.isAdvised {
				t.Errorf("got:\n%s", done.Out)
			}
		})
	}
}

func TestOneReplyDecidesTheCheck(t *testing.T) {
	options := plan.Options{
		Mounts: []plan.MountOption{{Kind: "pvc", Name: "backups", Path: "/backups"}},
		Env:    map[string]string{"USHER_ENABLE_AUTH": "true", "USHER_SNAPSHOT_TO": "s3://b/$(POD_NAMESPACE)"},
	}
	subject := subjectOf(t, given.TLS, options)
	for name, test := range map[string]struct {
		call  string
		reply fake.Reply
		code  cli.Code
		text  string
	}{
		"no StatefulSet":     {"get statefulset kv", fake.Absent, cli.Failed, "a new one needs no check"},
		"no list of pods":    {"get pods", fake.Forbidden, cli.Failed, "cannot list the pods"},
		"no version":         {"/version", fake.Forbidden, cli.Success, "not checked: whether Kubernetes"},
		"no data":            {"sh -c", fake.Prints("missing\n"), cli.Refused, "has no data"},
		"failed node":        {"sh -c", fake.Reply{Blocks: true}, cli.Success, "has etcd's data"}, // by its log
		"no claim":           {"get pvc", fake.Absent, cli.Refused, "cannot find the claim backups"},
		"unreadable claim":   {"get pvc", fake.Forbidden, cli.Failed, "cannot read the claim backups"},
		"location in use":    {"--list", fake.Prints(`{"ok":true,"snapshots":[{}]}`), cli.Refused, "s3://b/shop already has backups"},
		"refusal":            {ofNextPod, fake.JSON(found("no-user", stop)), cli.Refused, "(no-user)"},
		"truncated findings": {ofNextPod, fake.Prints(`[{"name":`), cli.Failed, "no complete result"},
		"blocked preflight":  {ofNextPod, fake.Reply{Blocks: true}, cli.Failed, "no complete result"},
		"interruption":       {ofNextPod, fake.Reply{Interrupts: true}, cli.Interrupted, cli.NothingChanged},
		"disabled":           {"check-auth", fake.Reply{Code: 3}, cli.Refused, "authentication is disabled"},
		"maybe disabled":     {"check-auth", fake.Unreachable, cli.Success, "not checked: whether authentication"},
		"other role":         {"snapshot -", fake.Reply{Err: "permission denied", Code: 1}, cli.Refused, "lacks the role root"},
		"unreadable record":  {"get configmap", fake.Forbidden, cli.Failed, "cannot read the ConfigMap"},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster()
			c.On("logs", fake.Prints(`{"member-dir":"/data/etcd/member"}`))
			c.On("get pvc backups", fake.Prints("{}"))
			c.On("--list", fake.Prints(`{"ok":true}`))
			c.On("check-auth", fake.Reply{})
			c.On("snapshot -", fake.Prints("data"))
			c.On(test.call, test.reply)
			done := run(t, c, subject, "")
			done.Expect(test.code, test.text)
			done.ExpectCalls("delete pod kv-errand --ignore-not-found --wait=false", len(done.Called("apply")))
		})
	}
}

func TestNoSnapshotIsSavedAfterAStop(t *testing.T) {
	done := run(t, newCluster(), subjectOf(t, given.Spec("replicas: 3"), plan.Options{}), filepath.Join(t.TempDir(), "before.db"))
	done.Expect(cli.Refused, "do not add the agent yet")
	done.ExpectCalls("snapshot", 0)
}

func TestAnIncompleteSnapshotFailsTheCheck(t *testing.T) {
	c := newCluster()
	c.On("snapshot -", fake.Prints("truncated"))
	run(t, c, subjectOf(t, nil, plan.Options{}), filepath.Join(t.TempDir(), "before.db")).Expect(cli.Failed, "no snapshot was saved")
}
