package check

// This file reads the settings of the running members, with the least permission that works. It restarts nothing.

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/destructive"
	"etcd-usher/plugin/internal/inject/adoption"
	"etcd-usher/plugin/internal/inject/manifest"
	"etcd-usher/plugin/internal/inject/plan"
	"etcd-usher/plugin/internal/inject/startup"
	"etcd-usher/plugin/internal/kubectl"
	"etcd-usher/plugin/internal/site"
)

const (
	readerLimit = 2 * time.Minute // the node may have to pull the agent's image
	readerPoll  = 500 * time.Millisecond
)

// Reading says what ReadRunning is to read.
type Reading struct {
	Set       *plan.Set // may have been refused
	Image     string    // the agent's
	RunAsUser string
}

// ReadRunning returns a failure to read as the Problem of its result, because the manifests may suffice. Its errors are
// complete messages.
func ReadRunning(ctx context.Context, selection *site.Selection, reading Reading) (plan.Running, error) {
	where, err := siteOf(ctx, selection, reading.Set.Document.Name, reading.Set.Document.Namespace)
	if err != nil {
		return plan.Running{}, err
	}
	r := &reader{Session: selection.Env.Session, Reading: reading, site: where.Quiet(), permission: "create pods/exec"}
	running, problem := r.read(ctx)
	switch {
	case ctx.Err() != nil:
		return plan.Running{}, ctx.Err()
	case problem != nil:
		return plan.Running{Problem: cli.Plain(problem.Error())}, nil
	case len(running.Members) > 0:
		r.Sayf("Read the settings of each running etcd of %s, with the permission to %s.", where.Set, r.permission)
	}
	return running, nil
}

// reader reads one StatefulSet. Its errors are clauses.
type reader struct {
	*cli.Session
	Reading
	site       site.Site
	permission string // what it has needed so far
}

func (r *reader) read(ctx context.Context) (running plan.Running, err error) {
	r.Progressf("reading the StatefulSet %s", r.site.Set)
	live, err := r.site.StatefulSet(ctx)
	if err != nil {
		return running, fmt.Errorf("the StatefulSet in %s cannot be read: %s", r.site.Place(), kubectl.LastErrorLine(err))
	}
	pods, err := r.site.Pods(ctx)
	if err != nil {
		return running, fmt.Errorf("the pods cannot be listed: %s", kubectl.LastErrorLine(err))
	}
	if slices.ContainsFunc(pods, isInjected) {
		return r.readInjected(live, pods)
	}
	for i := range site.Replicas(live) {
		if err := r.readMember(ctx, live, pods, site.FirstOrdinal(live)+i, &running); err != nil {
			return running, err
		}
	}
	running.Outdated, err = r.compareChart(ctx, live, pods)
	return running, err
}

// readInjected trusts only the spec of a ready pod. A pod at which a rollout has stopped may have a wrong data directory.
func (r *reader) readInjected(live *appsv1.StatefulSet, pods []corev1.Pod) (plan.Running, error) {
	index := slices.IndexFunc(pods, func(pod corev1.Pod) bool { return isInjected(pod) && site.IsReady(&pod) })
	if index < 0 {
		return plan.Running{}, errors.New("no pod with a command from `inject` is ready")
	}
	ofPod, err := chartOf(live.Name, pods[index].Spec, r.Set.Etcd.Name)
	return plan.Running{Injected: &ofPod.Container, User: userOfAgent(&pods[index], r.Set.Etcd.Name)}, err
}

// userOfAgent returns the user that an earlier `inject` gave the agent, because the pod does not name that of etcd.
func userOfAgent(pod *corev1.Pod, etcdName string) string {
	agent, etcd := site.Container(&pod.Spec, site.SidecarContainer), site.Container(&pod.Spec, etcdName)
	if agent == nil || etcd == nil || namesUser(pod, etcd) || agent.SecurityContext == nil || agent.SecurityContext.RunAsUser == nil {
		return ""
	}
	return strconv.FormatInt(*agent.SecurityContext.RunAsUser, 10)
}

func hasAgent(pod corev1.Pod) bool { return site.Container(&pod.Spec, site.SidecarContainer) != nil }

// isInjected is true if etcd has a command from `inject`, which says nothing about the chart.
func isInjected(pod corev1.Pod) bool {
	return hasAgent(pod) || pod.Annotations[plan.WithoutAgentAnnotation] != ""
}

func (r *reader) readMember(ctx context.Context, live *appsv1.StatefulSet, pods []corev1.Pod, ordinal int, running *plan.Running) error {
	name := fmt.Sprintf("%s-%d", live.Name, ordinal)
	index := slices.IndexFunc(pods, func(pod corev1.Pod) bool { return pod.Name == name })
	if index < 0 || site.Container(&pods[index].Spec, r.Set.Etcd.Name) == nil {
		return fmt.Errorf("there is no pod %s with the container %s", name, r.Set.Etcd.Name)
	}
	pod := &pods[index]
	r.Progressf("reading the settings of etcd in %s", name)
	process, found, err := r.readProcess(ctx, pod)
	if err != nil {
		return fmt.Errorf("in %s, %w", name, err)
	}
	running.Members = append(running.Members, plan.Member{
		Pod:     startup.Pod{Name: name, Namespace: live.Namespace, Service: live.Spec.ServiceName, Address: pod.Status.PodIP, Ordinal: ordinal},
		Process: process, Inherited: found.variables,
	})
	if !namesUser(pod, site.Container(&pod.Spec, r.Set.Etcd.Name)) { // otherwise OpenShift may have assigned it
		running.User = found.user
	}
	return nil
}

func (r *reader) readProcess(ctx context.Context, pod *corev1.Pod) (startup.Process, container, error) {
	output, err := r.exec(ctx, pod.Name, r.Set.Etcd.Name, "sh", "-c", printProcesses)
	if failure, ok := errors.AsType[*kubectl.Error](err); ok && lacksProgram(failure.Stderr) && r.Set.HidesSettings {
		return r.readWithoutShell(ctx, pod)
	}
	process, found, err := memberIn(output, err, containerByShell)
	if file := process.ConfigurationFile(); err == nil && file != "" {
		if !path.IsAbs(file) {
			file = path.Join(process.Directory, file)
		}
		// Without the content, the plan says that the file is unknown.
		if output, _ = r.exec(ctx, pod.Name, r.Set.Etcd.Name, "sh", "-c", printFile, file); len(partsOf(output)) == 1 {
			process.Configuration = &partsOf(output)[0]
		}
	}
	return process, found, err
}

func memberIn(output string, execErr error, parse func(string) (container, error)) (startup.Process, container, error) {
	if execErr != nil {
		return startup.Process{}, container{}, fmt.Errorf("`kubectl exec` has failed: %s", causeOf(execErr))
	}
	found, err := parse(output)
	if err != nil {
		return startup.Process{}, container{}, err
	}
	process, err := found.member()
	return process, found, err
}

// causeOf prefers the program's last words to kubectl's report of its exit code.
func causeOf(err error) string {
	if failure, ok := errors.AsType[*kubectl.Error](err); ok {
		if before, _, found := strings.Cut(failure.Stderr, "\ncommand terminated"); found {
			return before[strings.LastIndex(before, "\n")+1:]
		}
	}
	return kubectl.LastErrorLine(err)
}

func (r *reader) exec(ctx context.Context, pod, container string, words ...string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, probeLimit)
	defer cancel()
	output, err := r.site.Kubectl.Run(ctx, append([]string{"exec", pod, "-c", container, "--"}, words...)...)
	return string(output), err
}

// readWithoutShell runs the agent beside etcd. Its output comes through `exec`, because a container's log is saved.
func (r *reader) readWithoutShell(ctx context.Context, listed *corev1.Pod) (startup.Process, container, error) {
	r.permission = "create pods/exec and to update pods/ephemeralcontainers, because the image lacks sh or cat"
	name, err := r.startReader(ctx, listed.Name)
	if err != nil {
		return startup.Process{}, container{}, fmt.Errorf("the image lacks sh or cat, and %w", err)
	}
	output, err := r.exec(ctx, listed.Name, name, "etcd-usher", "etcd-process")
	process, found, err := memberIn(output, err, containerByAgent)
	if err != nil && !namesUser(listed, site.Container(&listed.Spec, r.Set.Etcd.Name)) {
		err = fmt.Errorf("%w. If the image has a user of its own, pass --run-as-user=UID", err)
	}
	return process, found, err
}

// startReader returns the name of the ephemeral container when that runs.
func (r *reader) startReader(ctx context.Context, podName string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, readerLimit)
	defer cancel()
	pod, err := r.site.Pod(ctx, podName) // the update needs the newest version
	if err != nil {
		return "", fmt.Errorf("the pod cannot be read: %s", kubectl.LastErrorLine(err))
	}
	etcd := site.Container(&pod.Spec, r.Set.Etcd.Name)
	if etcd == nil {
		return "", errors.New("the pod has been replaced")
	}
	added := readerFor(pod, etcd, r.Image, r.RunAsUser)
	r.SetStatef("Nothing was changed, except that a pod may list an ephemeral container usher-check-N, which ends by itself.")
	if err := destructive.AddEphemeralContainer(ctx, r.site.Kubectl, pod, added); err != nil {
		return "", fmt.Errorf("an ephemeral container needs the permission to update pods/ephemeralcontainers: %s", kubectl.LastErrorLine(err))
	}
	for cli.Pause(ctx, readerPoll) == nil {
		if pod, err = r.site.Pod(ctx, podName); err == nil {
			if isRunning, err := readerState(pod, added.Name); isRunning || err != nil {
				return added.Name, err
			}
		}
	}
	return "", fmt.Errorf("the ephemeral container has not started within %v", readerLimit)
}

// compareChart returns the parts in which the running pods were started differently than the manifests would.
func (r *reader) compareChart(ctx context.Context, live *appsv1.StatefulSet, pods []corev1.Pod) ([]string, error) {
	chart, err := chartOf(live.Name, live.Spec.Template.Spec, r.Set.Etcd.Name)
	if err != nil {
		return nil, err
	}
	for name := range r.Set.Chart.ConfigMaps {
		switch configMap, err := kubectl.Get[corev1.ConfigMap](ctx, r.site.Kubectl, "configmap", name); {
		case err == nil:
			chart.ConfigMaps[name] = manifest.Object{}
			for key, value := range configMap.Data {
				chart.ConfigMaps[name][key] = value
			}
		case !errors.Is(err, kubectl.ErrNotFound):
			return nil, fmt.Errorf("the ConfigMap %s cannot be read: %s", name, kubectl.LastErrorLine(err))
		}
	}
	outdated := r.Set.Chart.Fingerprint().DifferencesFrom(chart.Fingerprint())
	for _, pod := range pods {
		if pod.Labels[appsv1.StatefulSetRevisionLabel] != live.Status.UpdateRevision {
			outdated = append(outdated, "pod/"+pod.Name+", which a rollout has not reached")
		}
	}
	return outdated, nil
}

// chartOf returns a chart without ConfigMaps.
func chartOf(set string, pod corev1.PodSpec, etcd string) (adoption.Chart, error) {
	chart := adoption.Chart{Set: set, ConfigMaps: map[string]manifest.Object{}}
	var spec manifest.Object
	text, err := json.Marshal(pod)
	if err == nil {
		err = json.Unmarshal(text, &spec)
	}
	if err == nil {
		err = manifest.Decode(spec, &chart.Pod)
	}
	for _, each := range chart.Pod.Containers {
		if each.Name == etcd {
			chart.Container = each
		}
	}
	return chart, err
}
