package restore

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/command"
	"etcd-usher/plugin/internal/kubectl"
	"etcd-usher/plugin/internal/site"
)

// reply is the outcome of one call of kubectl.
type reply struct {
	out, err string
	code     int
}

var unreachable = reply{err: "The connection to the server was refused", code: 1}

func jsonReply(object any) reply {
	data, err := json.Marshal(object)
	if err != nil {
		panic(err)
	}
	return reply{out: string(data)}
}

// says is an answer of `etcd-usher restore`, whose text is its reason. `fields` are further names and values.
func says(reported step, reason string, fields ...any) reply {
	object := map[string]any{"step": reported, "reason": reason}
	for pair := range slices.Chunk(fields, 2) {
		object[pair[0].(string)] = pair[1]
	}
	answered := jsonReply(object)
	answered.err = "text of " + reason + "\n"
	return answered
}

func statefulSet(name string, replicas int32) *appsv1.StatefulSet {
	set := &appsv1.StatefulSet{Name: name, Annotations: map[string]string{}}
	set.Spec.Replicas = &replicas
	set.Spec.VolumeClaimTemplates = []corev1.PersistentVolumeClaim{{Name: "data"}}
	set.Spec.Template.Spec.InitContainers = []corev1.Container{{
		Name:         site.SidecarContainer,
		Env:          []corev1.EnvVar{{Name: "USHER_SET_RECORD", Value: "configmap:record"}},
		VolumeMounts: []corev1.VolumeMount{{Name: "data", MountPath: "/var/lib/etcd"}},
	}}
	return set
}

func podsOf(set *appsv1.StatefulSet) []corev1.Pod {
	pods := []corev1.Pod{}
	for ordinal := range site.Replicas(set) {
		meta := metav1.ObjectMeta{Name: fmt.Sprintf("%s-%d", set.Name, ordinal), OwnerReferences: []metav1.OwnerReference{{Name: set.Name}}}
		pods = append(pods, corev1.Pod{ObjectMeta: meta, Spec: set.Spec.Template.Spec})
	}
	return pods
}

// cluster is kubectl for the StatefulSet "etcd", whose pods follow its replicas at once. It bootstraps the cluster c2
// when it is scaled up with a permit.
type cluster struct {
	set     *appsv1.StatefulSet
	record  map[string]string
	oldPods []string // these run the first release
	answers []reply  // of `etcd-usher restore`, in order; the last one repeats
	// intercept gets each call first, without the context.
	intercept func(call string) (reply, bool)

	mutex   sync.Mutex
	calls   []string
	changes []string // the calls that are neither reads nor `exec`
	asked   []string // "POD FLAGS" for each `etcd-usher restore`
	inputs  []string // the standard input of those
	out     strings.Builder
	state   string // after the run
}

func newCluster(replicas int32, answers ...reply) *cluster {
	return &cluster{set: statefulSet("etcd", replicas), record: map[string]string{clusterIDKey: "c1", "etcd-0": "a0"}, answers: answers}
}

// when makes the calls that contain this text get this reply.
func (c *cluster) when(part string, answered reply) {
	c.after(0, part, answered)
}

// after is when, except for the first `count` of those calls.
func (c *cluster) after(count int, part string, answered reply) {
	earlier := c.intercept
	c.intercept = func(call string) (reply, bool) {
		if strings.Contains(call, part) {
			if count--; count < 0 {
				return answered, true
			}
		}
		if earlier == nil {
			return reply{}, false
		}
		return earlier(call)
	}
}

func (c *cluster) kubectl(ctx context.Context, process kubectl.Process) error {
	if err := ctx.Err(); err != nil {
		return &kubectl.Error{ExitCode: -1, Cause: err}
	}
	var input []byte
	if process.Stdin != nil {
		input, _ = io.ReadAll(process.Stdin)
	}
	answered := c.serve(process.Args[2:], string(input))
	for stream, text := range map[*io.Writer]string{&process.Stdout: answered.out, &process.Stderr: answered.err} {
		if *stream != nil {
			_, _ = io.WriteString(*stream, text)
		}
	}
	if answered.code != 0 {
		return &kubectl.Error{Program: "kubectl", ExitCode: answered.code, Stderr: answered.err}
	}
	return nil
}

func (c *cluster) serve(args []string, input string) reply {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	call := strings.Join(args, " ")
	c.calls = append(c.calls, call)
	if !slices.Contains([]string{"get", "exec", "logs", "wait"}, args[0]) {
		c.changes = append(c.changes, call)
	}
	if c.intercept != nil {
		if answered, ok := c.intercept(call); ok {
			return answered
		}
	}
	switch args[0] {
	case "get":
		return c.get(args[1], args[2])
	case "exec":
		at := slices.Index(args, "-c")
		return c.exec(args[at-1], strings.Join(args[at+4:], " "), input)
	case "patch":
		c.record["permit"] = "restore"
	case "scale":
		replicas, _ := strconv.Atoi(strings.TrimPrefix(args[3], "--replicas="))
		*c.set.Spec.Replicas, c.set.Status.ReadyReplicas = int32(replicas), int32(replicas)
		if replicas > 0 && c.record["permit"] != "" {
			c.record[clusterIDKey] = "c2"
		}
	}
	return reply{}
}

func (c *cluster) get(kind, name string) reply {
	switch {
	case kind == "statefulset" && name == c.set.Name:
		return jsonReply(c.set)
	case kind == "statefulsets":
		return jsonReply(appsv1.StatefulSetList{Items: []appsv1.StatefulSet{*c.set}})
	case kind == "pods":
		return jsonReply(corev1.PodList{Items: podsOf(c.set)})
	case kind == "configmap" && c.record != nil:
		return jsonReply(corev1.ConfigMap{Data: c.record})
	}
	return reply{}
}

const (
	statusWithQuorum = `{"ready_checks":[{"name":"quorum-read","ok":true}],"cluster":{"members":[{"id":"a0","is_healthy":true}]}}`
	statusInOutage   = `{"ready_checks":[{"name":"quorum-read","ok":false}],"cluster":{"members":[{"id":"a0","has_no_quorum":true}]}}`
)

func (c *cluster) exec(pod, words, input string) reply {
	flags, isRestore := strings.CutPrefix(words, "restore --output=json")
	switch isOld := slices.Contains(c.oldPods, pod); {
	case words == "version":
		return reply{}
	case words == "status --output=json":
		return reply{out: statusWithQuorum}
	case words == "receive":
		return reply{out: "file:/var/lib/etcd/sent.db\n"}
	case isOld:
		return reply{err: "etcd-usher: no such command: " + strings.Fields(words)[0], code: 2}
	case words == "version --output=json":
		return reply{out: `{"capabilities":["restore","--to-revision"]}`}
	case isRestore && len(c.answers) > 0:
		c.asked, c.inputs = append(c.asked, pod+flags), append(c.inputs, input)
		return c.answers[min(len(c.asked), len(c.answers))-1]
	}
	return reply{err: "unexpected command: " + words, code: 1}
}

func (c *cluster) env() *command.Env {
	env := command.NewEnv(cli.Streams{In: strings.NewReader(""), Out: &c.out, Err: io.Discard})
	env.Context, env.Kubectl.Fake, env.Command = "west", c.kubectl, "restore"
	return env
}

// run runs the command with --yes in simulated time, and interrupts it soon after its longest deadline.
func (c *cluster) run(t *testing.T, chosen options, adjust ...func(*restore)) (err error) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), awaitPodFor+time.Minute)
		defer cancel()
		r := newRestore(c.env(), chosen)
		defer r.Progress("")
		r.Yes = true
		for _, change := range adjust {
			change(r)
		}
		err = r.run(ctx, nil)
		c.state = r.State()
	})
	return err
}

func dryRun(r *restore)     { r.DryRun = true }
func withoutYes(r *restore) { r.Yes = false }

// expectError checks the exit code, and that the message has this text. An empty text with Success is no error.
func expectError(t *testing.T, err error, code cli.Code, text string) {
	t.Helper()
	if cli.CodeOf(err) != code || (err != nil && !strings.Contains(err.Error(), text)) {
		t.Errorf("got exit code %d with %q, want %d with %q", cli.CodeOf(err), fmt.Sprint(err), code, text)
	}
}

func expectLines(t *testing.T, what string, got []string, want ...string) {
	t.Helper()
	if !slices.Equal(got, want) {
		t.Errorf("%s:\n  %s\nwant:\n  %s", what, strings.Join(got, "\n  "), strings.Join(want, "\n  "))
	}
}

func (c *cluster) expectOutput(t *testing.T, part string, count int) {
	t.Helper()
	if got := strings.Count(c.out.String(), part); got != count {
		t.Errorf("the output has %q %d times, want %d:\n%s", part, got, count, c.out.String())
	}
}
