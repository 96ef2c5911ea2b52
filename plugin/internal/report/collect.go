package report

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"etcd-usher/plugin/internal/agent"
	"etcd-usher/plugin/internal/kubectl"
	"etcd-usher/plugin/internal/report/redact"
	"etcd-usher/plugin/internal/site"
)

const maxErrorBytes = 1 << 20

// collector reads the parts of the report. A part that cannot be read becomes a problem in the archive, not an error.
type collector struct {
	where    site.Site
	logLines string
	limit    time.Duration // of each call
	contents *archive
}

// call runs kubectl with the streams of the process.
type call func(ctx context.Context, process kubectl.Process) error

// outcome is how the collection of one part has ended.
type outcome struct {
	manifest    []byte // the output of a call that has succeeded; it is not redacted
	isCollected bool
	hasTimedOut bool
}

// survey lists the pods, and also the StatefulSets if one has to be chosen.
func (c *collector) survey(ctx context.Context, needsSets bool) namespaceFacts {
	var found namespaceFacts
	errorText := &kubectl.Buffer{Limit: maxErrorBytes, Truncates: true}
	client := c.where.Kubectl
	client.Errors = errorText
	found.pods, found.hasPods = listWithin[corev1.Pod](ctx, c.limit, client, "pods", "--request-timeout=10s")
	if !found.hasPods {
		c.contents.noteProblem("pods", "cannot list the pods. "+lastError(errorText.String()))
	}
	if needsSets {
		found.sets, found.hasSets = listWithin[appsv1.StatefulSet](ctx, c.limit, c.where.Kubectl, "statefulsets")
	}
	return found
}

func listWithin[T any](ctx context.Context, limit time.Duration, client kubectl.Client, kind string, flags ...string) ([]T, bool) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	items, err := kubectl.List[T](ctx, client, kind, flags...)
	return items, err == nil
}

// collectAll reads the pods concurrently, so that a failed node delays only its own.
func (c *collector) collectAll(ctx context.Context, pods []corev1.Pod) {
	var parts sync.WaitGroup
	parts.Go(func() { c.collectSet(ctx) })
	parts.Go(func() {
		c.collect(ctx, "events.txt", redact.Events(c.where.Set), c.kubectl("get", "events", "-o", "json"))
	})
	for i := range pods {
		parts.Go(func() { c.collectPod(ctx, &pods[i]) })
	}
	parts.Wait()
}

func (c *collector) collectSet(ctx context.Context) {
	set := c.collect(ctx, "statefulset.txt", redact.Workload, c.get("statefulset", c.where.Set))
	c.collect(ctx, "set-record.txt", redact.Record, c.get("configmap", recordName(c.where.Set, set.manifest)))
}

func (c *collector) collectPod(ctx context.Context, pod *corev1.Pod) {
	directory := podDirectory(pod.Name)
	c.contents.addPod(pod.Name)
	current := c.collect(ctx, directory+"/pod.txt", redact.Workload, c.get("pod", pod.Name))
	for _, claim := range claimNames(current.manifest) {
		c.collect(ctx, directory+"/claim-"+claim+".txt", redact.Claim, c.get("pvc", claim))
	}
	if c.collect(ctx, statusFile(pod.Name), redact.AgentJSON, c.status(pod.Name, "json")).isCollected {
		c.collect(ctx, directory+"/status.txt", redact.AgentText, c.status(pod.Name, "table"))
	}
	c.collectLogs(ctx, pod)
}

// collectLogs ends after one timeout, because each further call to a failed node would take as long.
func (c *collector) collectLogs(ctx context.Context, pod *corev1.Pod) {
	for _, container := range slices.Concat(pod.Spec.InitContainers, pod.Spec.Containers) {
		file, filter := podDirectory(pod.Name)+"/"+container.Name, logFilterFor(container.Name)
		current := c.kubectl("logs", pod.Name, "-c", container.Name, "--tail="+c.logLines)
		previous := c.kubectl("logs", pod.Name, "-c", container.Name, "--previous", "--tail="+c.logLines)
		if c.collect(ctx, file+".log", filter, current).hasTimedOut || c.collect(ctx, file+".previous.log", filter, previous).hasTimedOut {
			c.contents.noteProblem(podDirectory(pod.Name), "the remaining logs were skipped")
			return
		}
	}
}

func (c *collector) kubectl(args ...string) call {
	return func(ctx context.Context, process kubectl.Process) error {
		return c.where.Kubectl.Stream(ctx, process, args...)
	}
}

// get does not use kubectl.Get: the report shows the fields as the API server has sent them, and quotes its "not found".
func (c *collector) get(kind, name string) call { return c.kubectl("get", kind, name, "-o", "json") }

func (c *collector) status(pod, format string) call {
	sidecar := agent.Agent{Site: c.where, Pod: pod, Container: site.SidecarContainer}
	return func(ctx context.Context, process kubectl.Process) error {
		return sidecar.Exec(ctx, process, "status", "--output="+format)
	}
}

// collect adds the filtered output of a call to the archive. What a failed call has printed is kept too.
func (c *collector) collect(ctx context.Context, file string, filter redact.Filter, read call) outcome {
	ctx, cancel := context.WithTimeout(ctx, c.limit)
	defer cancel()
	stdout := &kubectl.Buffer{Limit: kubectl.MaxOutputBytes}
	stderr := &kubectl.Buffer{Limit: maxErrorBytes, Truncates: true}
	callErr := read(ctx, kubectl.Process{Stdout: stdout, Stderr: stderr})
	hasTimedOut := callErr != nil && ctx.Err() != nil
	output := stdout.Bytes()
	if callErr != nil {
		// An unfinished line can end within a password, before the at sign by which that is recognized.
		output = output[:bytes.LastIndexByte(output, '\n')+1]
	}
	text, filterErr := filter(output)
	isCollected := callErr == nil && filterErr == nil
	if isCollected || text != "" {
		c.contents.add(file, text)
	}
	switch {
	case isCollected:
		return outcome{manifest: output, isCollected: true}
	case hasTimedOut:
		c.contents.noteProblem(file, fmt.Sprintf("no response within %.0f s", c.limit.Seconds()))
	case callErr == nil:
		c.contents.noteProblem(file, filterErr.Error())
	default:
		if cause := causeOfFailure(stderr.String(), kubectl.ExitCode(callErr)); cause != "" {
			c.contents.noteProblem(file, cause)
		}
	}
	return outcome{hasTimedOut: hasTimedOut}
}
