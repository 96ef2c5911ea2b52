package migrate

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/command"
	"etcd-usher/plugin/internal/kubectl"
	"etcd-usher/plugin/internal/pair"
)

// fakeCluster is one namespace with the source "old" and the target "new". Its agents give the listed answers, and no
// call changes its objects.
type fakeCluster struct {
	source, target   *appsv1.StatefulSet
	pods             []corev1.Pod
	configMaps       []corev1.ConfigMap
	secrets          []corev1.Secret
	answers          []string // to `etcd-usher move`, in order; the last one is repeated
	options          Options
	isDryRun         bool
	lacksSourceCheck bool // the agents have no --source-cluster
	// intercept gets each call first, and may fail it.
	intercept func(call string) error

	mutex     sync.Mutex
	changes   []string // the calls that change something, and the agent's commands that belong to a step
	questions []string // the arguments of `etcd-usher move`
	created   []byte   // the input of the last `kubectl create`
	output    strings.Builder
	warnings  strings.Builder
}

// newCluster is in the middle of a migration: each site has one member.
func newCluster(answers ...string) *fakeCluster {
	f := &fakeCluster{
		source: newSet("old", 1), target: newSet("new", 1), pods: []corev1.Pod{readyPod("old-0"), readyPod("new-0")},
		answers: answers, options: Options{snapshot: noSnapshot},
	}
	f.source.Annotations["etcd-usher.io/members"], f.target.Annotations["etcd-usher.io/members"] = "1", "1"
	f.addConfigMap("old-usher", map[string]string{"cluster-id": "c1"})
	return f
}

func (f *fakeCluster) addConfigMap(name string, data map[string]string) {
	f.configMaps = append(f.configMaps, corev1.ConfigMap{Name: name, UID: "record-uid", Data: data})
}

// answer is a step whose member is a1.
func answer(name action, number int) string {
	return fmt.Sprintf(`{"step":%q,"number":%d,"member":"a1","reason":%q,"message":"next is %s"}`, name, number, name, name)
}

func exitWith(code int, stderr string) error {
	return &kubectl.Error{Program: "kubectl", ExitCode: code, Stderr: stderr}
}

// failCalls makes every call fail that contains this text.
func (f *fakeCluster) failCalls(text string, err error) {
	f.intercept = func(call string) error {
		if strings.Contains(call, text) {
			return err
		}
		return nil
	}
}

// migrate runs the command on a simulated clock, and cancels it after ten minutes.
func (f *fakeCluster) migrate(t *testing.T) (err error) {
	synctest.Test(t, func(t *testing.T) {
		env := command.NewEnv(cli.Streams{Out: &f.output, Err: &f.warnings})
		env.Kubectl.Fake, env.Context, env.DryRun = f.run, "here", f.isDryRun
		m := &migration{Env: env, options: f.options, selection: pair.Selection{Env: env, FromSet: "old", ToSet: "new"}}
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute+pollEvery/2) // between two polls
		defer cancel()
		err = m.run(ctx, nil)
		env.Progress("")
	})
	return err
}

// expect runs the command, and compares its exit code and its changes.
func (f *fakeCluster) expect(t *testing.T, code cli.Code, changes ...string) {
	t.Helper()
	if err := f.migrate(t); cli.CodeOf(err) != code || !slices.Equal(f.changes, changes) {
		t.Errorf("got the error %v, and the changes\n%s\nwant the exit code %d, and\n%s\noutput:\n%s",
			err, strings.Join(f.changes, "\n"), code, strings.Join(changes, "\n"), &f.output)
	}
}

// run announces the peer port without the lock, because the plugin reacts to that line with further calls.
func (f *fakeCluster) run(ctx context.Context, process kubectl.Process) error {
	err := f.reply(ctx, process)
	if err == nil && slices.Contains(process.Args, "--listen-for=20s") {
		_, err = io.WriteString(process.Stderr, `{"reach":"http://new-0:2380"}`+"\n")
	}
	return err
}

func (f *fakeCluster) reply(ctx context.Context, process kubectl.Process) error {
	f.mutex.Lock()
	defer f.mutex.Unlock()
	words := process.Args[2:] // after the context
	call := strings.Join(words, " ")
	if ctx.Err() != nil {
		return ctx.Err()
	}
	_, agentCommand, isAgent := strings.Cut(call, " -- etcd-usher ")
	switch name, _, _ := strings.Cut(agentCommand, " "); {
	case slices.Contains([]string{"preflight", "snapshot", "shrink", "handover", "retire", "leave", "verify"}, name):
		f.changes = append(f.changes, words[slices.Index(words, "-c")-1]+": "+agentCommand)
	case !slices.Contains([]string{"get", "exec", "logs", "wait"}, words[0]):
		f.changes = append(f.changes, call)
	}
	if f.intercept != nil {
		if err := f.intercept(call); err != nil {
			return err
		}
	}
	switch {
	case isAgent:
		return f.exec(process, call, agentCommand)
	case words[0] == "get":
		return f.get(process.Stdout, words[1], words[2])
	case words[0] == "create":
		var err error
		f.created, err = io.ReadAll(process.Stdin)
		return err
	}
	return nil
}

func (f *fakeCluster) get(out io.Writer, kind, name string) error {
	objects := map[string]any{
		"pods -o": map[string]any{"items": append([]corev1.Pod{}, f.pods...)}, "statefulset old": f.source, "statefulset new": f.target,
	}
	for _, pod := range f.pods {
		objects["pod "+pod.Name] = pod
	}
	for _, configMap := range f.configMaps {
		objects["configmap "+configMap.Name] = configMap
	}
	for _, secret := range f.secrets {
		objects["secret "+secret.Name] = secret
	}
	if object, exists := objects[kind+" "+name]; exists {
		return json.NewEncoder(out).Encode(object)
	}
	return nil
}

func (f *fakeCluster) exec(process kubectl.Process, call, agentCommand string) error {
	runsHere := func(pod corev1.Pod) bool { return strings.Contains(call, " "+pod.Name+" ") && pod.Status.PodIP != "" }
	if !slices.ContainsFunc(f.pods, runsHere) && !strings.Contains(call, " new-errand ") {
		return exitWith(1, "container not found")
	}
	output := `{"ok":true,"has_ignored":false,"capabilities":["restore","--for-plugin","--source-cluster"]}`
	if f.lacksSourceCheck {
		output = strings.Replace(output, `,"--source-cluster"`, "", 1)
	}
	if strings.HasPrefix(agentCommand, "move source=") {
		output = f.answers[min(len(f.questions), len(f.answers)-1)]
		f.questions = append(f.questions, agentCommand)
	}
	_, err := io.WriteString(process.Stdout, output+"\n")
	return err
}
