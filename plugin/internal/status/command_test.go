package status

import (
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"etcd-usher/plugin/internal/cli"
	fake "etcd-usher/plugin/internal/commandtest"
)

func newCluster() *fake.Cluster {
	c := fake.New()
	c.On("get services", fake.Forbidden)
	c.On("get statefulsets", fake.JSON(appsv1.StatefulSetList{Items: []appsv1.StatefulSet{}}))
	c.On("-o wide", fake.Prints("the table of kubectl\n"))
	c.On("status --output=json", fake.Prints(`{"cluster_id":"c1"}`))
	return c
}

func TestAContextThatCannotBeReadHasNoNumberOfPods(t *testing.T) {
	c := newCluster()
	c.OnCall("get pods", func(call fake.Call) fake.Reply {
		if call.Context == "west" {
			return fake.Reply{Err: "retrying\ntimeout\n", Code: 1}
		}
		return fake.Pods(fake.Pod("etcd-0"), fake.Pod("etcd-1", fake.Unready))
	})
	done := c.Run(t, Command, "--contexts west,east -o json")
	done.Expect(cli.Success)
	done.ExpectResult(`{"ok":true,"contexts":[{"name":"west","pods":null,"ready":null,"error":"timeout"},` +
		`{"name":"east","pods":2,"ready":1,"error":null}],"cluster_id":"c1"}`)
}

func TestATruncatedReportIsNoReport(t *testing.T) {
	c := newCluster()
	c.On("status --output=json", fake.Prints(`{"cluster_id":"c1"`))
	done := c.Run(t, Command, "-o json")
	done.Expect(cli.Failed, "no agent responded", "the table of kubectl")
	done.ExpectResult(`{"ok":false,"contexts":[{"name":"west","pods":3,"ready":3,"error":null}]}`)
}

func TestEachClusterOfANamespaceIsReportedOnce(t *testing.T) {
	const contexts = `"contexts":[{"name":"west","pods":2,"ready":2,"error":null}]`
	waiting := fake.StatefulSet("new")
	signal := &corev1.ConfigMapVolumeSource{Name: "signal"}
	waiting.Spec.Template.Spec.Volumes = []corev1.Volume{{Name: "migration-signal", ConfigMap: signal}}
	for name, test := range map[string]struct {
		status, signal fake.Reply
		ok, others     string
	}{
		"the same cluster":      {fake.Prints(`{"cluster_id":"c1"}`), fake.Absent, "true", ""},
		"another cluster":       {fake.Prints(`{"cluster_id":"c2"}`), fake.Absent, "true", `{"cluster_id":"c2"}`},
		"it awaits a migration": {fake.Unreachable, fake.Absent, "true", ""},
		"it may have started":   {fake.Unreachable, fake.Prints("{}"), "false", ""},
		"that cannot be read":   {fake.Unreachable, fake.Forbidden, "false", ""},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster()
			c.On("get pods", fake.Pods(fake.Pod("etcd-0"), fake.Pod("new-0")))
			c.On("exec new-0", test.status)
			c.On("get statefulset new", fake.JSON(waiting))
			c.On("get configmap signal", test.signal)
			c.Run(t, Command, "-o json").ExpectResult(
				`{"ok":` + test.ok + "," + contexts + `,"other_clusters":[` + test.others + `],"cluster_id":"c1"}`)
		})
	}
}

func TestAWatchPassesOnTheStreamAndTheExitCode(t *testing.T) {
	c := newCluster()
	c.On("status --output=json --watch", fake.Reply{Out: "{}\n{}\n", Code: 4})
	done := c.Run(t, Command, "--watch -o json")
	done.Expect(cli.TimedOut)
	done.ExpectResult("{}\n{}")
}

func TestTheCredentialsOfOneClusterAreNotSentToAnother(t *testing.T) {
	(&fake.Cluster{}).Run(t, Command, "--contexts west,east --token=secret").Expect(cli.Usage, "--token would apply to all contexts")
}

func TestAnUnreadyPodHasItsCause(t *testing.T) {
	withState := func(container string, state corev1.ContainerState) func(*corev1.Pod) {
		return func(pod *corev1.Pod) {
			pod.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: container, State: state}}
		}
	}
	running := withState("usher", corev1.ContainerState{Running: &corev1.ContainerStateRunning{}})
	pulling := withState("etcd", corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: "ImagePullBackOff"}})
	c := newCluster()
	c.SetPods(fake.Pod("etcd-0"), fake.Pod("etcd-1", fake.Unready, running), fake.Pod("etcd-2", fake.Unready, pulling), fake.Pod("etcd-3", fake.Unready, running))
	c.On("status --output=table", fake.Prints("the table\n"))
	c.On("exec etcd-1", fake.Prints(`{"ready":false,"ready_reason":"unready-learner","ready_sentence":"it is a learner"}`))
	c.On("exec etcd-3", fake.Reply{Blocks: true})
	done := c.Run(t, Command, "")
	done.Expect(cli.Success, "1 of 4 pods ready\n  etcd-1 is not ready: it is a learner (unready-learner)\n"+
		"  etcd-2 is not ready: its container etcd is in ImagePullBackOff\n  etcd-3 is not ready. For its events")
	if done.Elapsed > causeLimit {
		t.Errorf("it took %v", done.Elapsed)
	}
}

func TestWithoutPodsNothingIsSaidToServe(t *testing.T) {
	source := fake.StatefulSet("etcd")
	source.Spec.Replicas = new(int32(0))
	source.Spec.Template.Spec.InitContainers[0].Env = []corev1.EnvVar{{Name: "USHER_SET_RECORD", Value: "configmap:etcd-usher"}}
	for want, sets := range map[string][]appsv1.StatefulSet{"get statefulsets -A": {}, "Next, to delete it, follow docs/migrate-manually.md": {*source}} {
		c := newCluster()
		c.SetPods()
		c.On("get statefulsets", fake.JSON(appsv1.StatefulSetList{Items: sets}))
		c.On("get configmap etcd-usher", fake.JSON(corev1.ConfigMap{Data: map[string]string{"moved-away": "true"}}))
		done := c.Run(t, Command, "")
		if done.Expect(cli.Failed, want); strings.Contains(done.Err, "serving") {
			t.Error(done.Err)
		}
	}
}

func TestAFailedReadIsNotReportedAsNoProcedure(t *testing.T) {
	c := newCluster()
	c.On("get statefulsets", fake.Forbidden)
	c.On("status --output=table", fake.Prints("the table\n"))
	c.Run(t, Command, "").Expect(cli.Success, "cannot read statefulsets, so an unfinished procedure may be missing here: Error from server")
	c.Run(t, Command, "-o json").ExpectResult(`{"ok":true,"contexts":[{"name":"west","pods":3,"ready":3,"error":null,"unread":[` +
		`{"object":"statefulsets","error":"Error from server (Forbidden): the user lacks this permission"}]}],"cluster_id":"c1"}`)
}
