package check

import (
	"context"
	"fmt"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/command"
	fake "etcd-usher/plugin/internal/commandtest"
	given "etcd-usher/plugin/internal/inject/injecttest"
	"etcd-usher/plugin/internal/inject/manifest"
	"etcd-usher/plugin/internal/inject/plan"
	"etcd-usher/plugin/internal/site"
)

func parts(texts ...string) string {
	return strings.Join(texts, "\n"+boundary+"\n") + "\n" + boundary + "\n"
}

const (
	ownParts  = "A=b\x00"
	ownStatus = "Name:\tsh\nUid:\t1001\t1001\t1001\t1001\n"
)

var (
	oneProcess   = parts(ownParts, ownStatus, "etcd\x00--config-file\x00etcd.yaml\x00", "A=c\x00A=d\x00", "/var\n", "")
	withoutShell = fake.Reply{Code: 1, Err: `exec: "sh": executable file not found in $PATH` + "\n"}
	scripted     = given.All(given.Spec("replicas: 1"), given.Etcd("command: [/start], args: null, ports: [{containerPort: 2380}]"))
)

func TestOnlyACompleteOutputWithOneMemberCounts(t *testing.T) {
	found, err := containerByShell(oneProcess)
	if got := fmt.Sprint(found, err); got != "{[{[etcd --config-file etcd.yaml] map[A:c] /var <nil>}] map[A:b] 1001} <nil>" {
		t.Errorf("got %s", got)
	}
	for length := range len(oneProcess) {
		if _, err := containerByShell(oneProcess[:length]); err == nil {
			t.Errorf("the first %d bytes are accepted", length)
		}
	}
	for output, isAccepted := range map[string]bool{
		`{"processes":[{"arguments":["etcd"]},{"arguments":["etcd","grpc-proxy"]}]}`: true,
		`{"processes":[{"arguments":["etcd"]},{"arguments":["etcd"]}]}`:              false,
		`{"processes":[]}`: false, `{"processes":[{"arguments":["etcd"]}`: false,
	} {
		if _, _, err := memberIn(output, nil, containerByAgent); (err == nil) != isAccepted {
			t.Errorf("%s: got %v", output, err)
		}
	}
}

func TestTheEphemeralContainerHasEtcdsIdentity(t *testing.T) {
	for _, test := range []struct{ pod, etcd, runAsUser, want string }{
		{"{}", "{}", "", `{"runAsUser":0}`},
		{"{}", "{}", "7", `{"runAsUser":7}`},
		{"{securityContext: {runAsUser: 8}}", "{}", "", `{}`},
		{"{}", "{securityContext: {runAsUser: 9, capabilities: {add: [IPC_LOCK]}}}", "7", `{"capabilities":{"add":["IPC_LOCK"]},"runAsUser":9}`},
	} {
		pod, etcd := corev1.Pod{Spec: given.Parse[corev1.PodSpec](test.pod)}, given.Parse[corev1.Container](test.etcd)
		if got := manifest.JSON(readerFor(&pod, &etcd, "usher:1", test.runAsUser).SecurityContext); got != "["+test.want+"]" {
			t.Errorf("%+v: got %s", test, got)
		}
	}
}

// scriptedCluster runs one pod of these manifests.
func scriptedCluster(input given.Change, changes ...func(*corev1.Pod)) *fake.Cluster {
	live := given.Parse[[]appsv1.StatefulSet](manifest.JSON(given.Objects(input)[0]))[0]
	pod := fake.Pod("kv-0", fake.WithoutAgent)
	pod.Namespace, pod.Spec = "shop", live.Spec.Template.Spec
	pod.Status.EphemeralContainerStatuses = given.Parse[[]corev1.ContainerStatus]("[{name: usher-check-1, state: {running: {}}}]")
	for _, change := range changes {
		change(&pod)
	}
	c := fake.New()
	c.On("get statefulset kv", fake.JSON(live))
	c.SetPods(pod)
	c.On("sh -c", fake.Prints(oneProcess))
	c.On("/var/etcd.yaml", fake.Prints(parts("name: a")))
	c.On("etcd-process", fake.Prints(`{"processes":[{"arguments":["etcd"]}]}`))
	return c
}

func readRunning(t *testing.T, c *fake.Cluster, input given.Change) (running plan.Running, done fake.Outcome) {
	t.Helper()
	documents, _ := manifest.Parse(given.Text(input))
	decided, err := plan.Make(documents, plan.Options{})
	if err != nil {
		t.Fatal(err)
	}
	done = c.Run(t, func(env *command.Env) *command.Command {
		return &command.Command{Name: "inject", Run: func(ctx context.Context, _ []string) (err error) {
			running, err = ReadRunning(ctx, &site.Selection{Env: env}, Reading{Set: decided.Sets[0], Image: "usher:1"})
			return err
		}}
	}, "")
	return running, done
}

func TestAShellNeedsNoChange(t *testing.T) {
	running, done := readRunning(t, scriptedCluster(scripted), scripted)
	done.Expect(cli.Success, "with the permission to create pods/exec.")
	done.ExpectChanges()
	if len(running.Members) != 1 || *running.Members[0].Process.Configuration != "name: a" || running.User != "1001" || len(running.Outdated) > 0 {
		t.Errorf("got %+v", running)
	}
}

func TestOnlyAMissingShellAddsAnEphemeralContainer(t *testing.T) {
	plain := given.Spec("replicas: 1")
	for name, test := range map[string]struct {
		input   given.Change
		reply   fake.Reply
		updates int
		problem string
	}{
		"no shell":             {scripted, withoutShell, 1, ""},
		"settings are visible": {plain, withoutShell, 0, "executable file not found"},
		"forbidden":            {scripted, fake.Forbidden, 0, "Forbidden"},
		"deleted pod":          {scripted, fake.Reply{Code: 1, Err: `Error from server (NotFound): pods "kv-0" not found`}, 0, "NotFound"},
		"lost output":          {scripted, fake.Prints(parts(ownParts, ownStatus)), 0, "incomplete"},
	} {
		t.Run(name, func(t *testing.T) {
			c := scriptedCluster(test.input)
			c.On("sh -c", test.reply)
			running, done := readRunning(t, c, test.input)
			done.ExpectCalls("replace --raw /api/v1/namespaces/shop/pods/kv-0/ephemeralcontainers", test.updates)
			if len(running.Members) != test.updates || !strings.Contains(running.Problem, test.problem) {
				t.Errorf("got %+v", running)
			}
		})
	}
}

func TestAForbiddenEphemeralContainerNamesThePermission(t *testing.T) {
	c := scriptedCluster(scripted)
	c.On("sh -c", withoutShell)
	c.On("replace --raw", fake.Forbidden)
	if running, _ := readRunning(t, c, scripted); !strings.Contains(running.Problem, "update pods/ephemeralcontainers") {
		t.Errorf("got %+v", running)
	}
}

func TestSettingsOfAnotherRenderingAreOutdated(t *testing.T) {
	running, _ := readRunning(t, scriptedCluster(scripted), given.All(scripted, given.Env("QUOTA", "8Gi")))
	if fmt.Sprint(running.Outdated) != "[container]" {
		t.Errorf("got %+v", running)
	}
	oldRevision := func(pod *corev1.Pod) { pod.Labels = map[string]string{appsv1.StatefulSetRevisionLabel: "old"} }
	if running, _ = readRunning(t, scriptedCluster(scripted, oldRevision), scripted); !strings.Contains(fmt.Sprint(running.Outdated), "pod/kv-0") {
		t.Errorf("got %+v", running)
	}
}

func TestAnEtcdBesideTheAgentIsNotRead(t *testing.T) {
	withAgent := func(pod *corev1.Pod) { pod.Spec.InitContainers = []corev1.Container{{Name: site.SidecarContainer}} }
	running, done := readRunning(t, scriptedCluster(scripted, withAgent), scripted)
	if done.ExpectCalls("exec", 0); len(running.Members) > 0 || running.Problem != "" {
		t.Errorf("got %+v", running)
	}
}

func TestOnlyAReadyPodShowsTheInjectedCommand(t *testing.T) {
	podWith := func(name, command string, changes ...func(*corev1.Pod)) corev1.Pod {
		pod := fake.Pod(name, changes...)
		pod.Spec.Containers = []corev1.Container{{Name: "store", Command: []string{command}}}
		return pod
	}
	c := scriptedCluster(scripted)
	c.SetPods(podWith("kv-0", "faulty", fake.Unready), podWith("kv-1", "working"))
	if running, _ := readRunning(t, c, scripted); running.Injected == nil || running.Injected.Command[0] != "working" {
		t.Errorf("got %+v", running)
	}
	c.SetPods(podWith("kv-0", "script", fake.WithoutAgent), podWith("kv-1", "faulty", fake.Unready))
	if running, _ := readRunning(t, c, scripted); running.Injected != nil || !strings.Contains(running.Problem, "is ready") {
		t.Errorf("got %+v", running)
	}
}

func TestTheAgentShowsTheUserOfEtcdUnlessThePodNamesOne(t *testing.T) {
	for podUser, want := range map[*int64]string{nil: "1001", new(int64(1001)): ""} {
		pod := fake.Pod("kv-0")
		pod.Spec.SecurityContext = &corev1.PodSecurityContext{RunAsUser: podUser}
		pod.Spec.Containers = []corev1.Container{{Name: "store"}}
		pod.Spec.InitContainers = []corev1.Container{
			{Name: site.SidecarContainer, SecurityContext: &corev1.SecurityContext{RunAsUser: new(int64(1001))}},
		}
		c := scriptedCluster(scripted)
		c.SetPods(pod)
		if running, _ := readRunning(t, c, scripted); running.User != want {
			t.Errorf("got the user %q, want %q", running.User, want)
		}
	}
}

func TestAFileOfAnotherNamespaceStopsDespiteAnEqualID(t *testing.T) {
	adopted := Adoption{File: "usher.yaml", Namespace: "production", ClusterID: "c1"}
	if !stops(judgeClusterID(adopted, "staging", "c1", "")) || stops(judgeClusterID(adopted, "production", "c1", "")) {
		t.Error("only the check in staging should stop")
	}
}

func TestALocationIsOwnOnlyInItsNamespace(t *testing.T) {
	for owner, want := range map[string]bool{"": true, "staging": true, "production": false} {
		live := &appsv1.StatefulSet{}
		live.Namespace = "staging"
		live.Spec.Template.Spec.InitContainers = []corev1.Container{{Name: site.SidecarContainer, Env: []corev1.EnvVar{
			{Name: "USHER_SNAPSHOT_TO", Value: "s3://backups/kv"}, {Name: "USHER_SNAPSHOT_NAMESPACE", Value: owner},
		}}}
		if got := writesTo(live, "s3://backups/kv"); got != want {
			t.Errorf("with the namespace %q: got %v, want %v", owner, got, want)
		}
	}
}

func TestTheFileIsSavedOnlyForTheRightCluster(t *testing.T) {
	for name, test := range map[string]struct {
		inFile, result, replaced, replicas string
		saved                              string
	}{
		"first check":   {"", `{"cluster_id":"c2"}`, "", "1", "c2"},
		"same cluster":  {"c2", `{"cluster_id":"c2"}`, "", "1", "c2"},
		"restored":      {"c1", `{"cluster_id":"c2"}`, "c0 c1", "1", "c2"},
		"other cluster": {"c1", `{"cluster_id":"c2"}`, "c11", "1", ""},
		"older agent":   {"", `{"ok":true}`, "", "1", ""},
		"other stop":    {"", `{"cluster_id":"c2"}`, "", "3", ""},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster()
			c.SetPods(fake.Pod("kv-0"))
			c.On("check-members", fake.Prints(test.result))
			c.On("get configmap kv-usher", fake.JSON(corev1.ConfigMap{Data: map[string]string{"replaced": test.replaced}}))
			subject, saved := subjectOf(t, given.Spec("replicas: "+test.replicas), plan.Options{}), ""
			subject.Adoption = &Adoption{File: "usher.yaml", ClusterID: test.inFile, Save: func(_, id string) error { saved = id; return nil }}
			if done := run(t, c, subject, ""); saved != test.saved || (done.Code == cli.Success) != (saved != "") {
				t.Errorf("saved %q:\n%s", saved, done.Out)
			}
		})
	}
}

func TestARunningHookIsJudgedByWhatItDoes(t *testing.T) {
	files := map[string]string{"/hooks/stop": "V=remove\netcdctl member $V $ID", "/hooks/prestop.sh": "sleep 5", "/hooks/start": "etcdctl member remove a"}
	for hook, want := range map[string]bool{
		"[/hooks/stop]": true, "[sh, -c, 'etcdctl member --endpoints a remove b']": true, "[/opt/bitnami/scripts/etcd/prestop.sh]": true,
		"[/hooks/prestop.sh]": false, "[sh, -c, 'etcdctl move-leader a']": false,
	} {
		if got := removesMember(given.Parse[corev1.Container]("lifecycle: {preStop: {exec: {command: "+hook+"}}}"), files); got != want {
			t.Errorf("%s: got %t", hook, got)
		}
	}
}
