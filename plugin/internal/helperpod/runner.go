package helperpod

import (
	"context"
	"errors"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"etcd-usher/plugin/internal/agent"
	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/destructive"
	"etcd-usher/plugin/internal/kubectl"
	"etcd-usher/plugin/internal/site"
)

// Runner starts and deletes the helper pod of one StatefulSet. It is for one goroutine.
type Runner struct {
	session *cli.Session
	site    site.Site
	ownsPod bool // Start was called, and no Delete has succeeded since
}

// NewRunner returns a runner that deletes its pod when the session ends. It makes no call until Start.
func NewRunner(session *cli.Session, where site.Site) *Runner {
	runner := &Runner{session: session, site: where}
	session.AtExit(func(ctx context.Context, _ cli.Outcome) { runner.Delete(ctx) })
	return runner
}

// leftover is what an earlier run has left under the name of the helper pod.
type leftover int

const (
	notStarted leftover = iota // there is no pod, or it has yet to start
	running
	ended // also while it terminates
)

func classify(pod *corev1.Pod) leftover {
	switch {
	case pod == nil:
		return notStarted
	case site.IsTerminating(pod):
		return ended
	case pod.Status.Phase == corev1.PodRunning:
		return running
	case pod.Status.Phase == "" || pod.Status.Phase == corev1.PodPending:
		return notStarted
	}
	return ended
}

// Start creates the pod, waits at most two minutes for its container, and returns its agent. A helper pod that runs
// already is used as it is. An error is a complete message. Even after one, the pod is deleted when the session ends.
func (r *Runner) Start(ctx context.Context, manifest *corev1.Pod) (agent.Agent, error) {
	name := Name(r.site.Set)
	started := agent.Agent{Session: r.session, Site: r.site, Pod: name, Container: site.SidecarContainer}
	existing, err := r.site.Pod(ctx, name)
	if err != nil && !errors.Is(err, kubectl.ErrNotFound) {
		return agent.Agent{}, cli.Failf("cannot read the temporary pod %s; see kubectl's error above. %s", name, r.session.State())
	}
	r.ownsPod = true
	switch classify(existing) {
	case running:
		return started, nil
	case ended:
		if err := r.DeleteLeftover(ctx); err != nil {
			return agent.Agent{}, err
		}
	}
	defer r.session.Progress(r.session.Progressf("starting the temporary pod %s", name))
	if err = r.site.Kubectl.Apply(ctx, manifest); err == nil {
		_, err = r.site.Kubectl.Run(ctx, "wait", "--for=condition=ContainersReady", "pod/"+name, "--timeout=2m")
	}
	if err != nil {
		return agent.Agent{}, cli.Failf("the temporary pod %s did not start.%s", name, r.warnings(ctx))
	}
	return started, nil
}

// StartAsFirstMember reads the StatefulSet, and starts the pod that AsFirstMember builds from it.
func (r *Runner) StartAsFirstMember(ctx context.Context) (agent.Agent, error) {
	set, err := r.site.StatefulSet(ctx)
	if err != nil {
		return agent.Agent{}, r.CannotBuild(err)
	}
	manifest, err := AsFirstMember(set)
	if err != nil {
		return agent.Agent{}, r.CannotBuild(err)
	}
	return r.Start(ctx, manifest)
}

// CannotBuild is the error for a pod whose manifest could not be built.
func (r *Runner) CannotBuild(cause error) error {
	return cli.Failf("the temporary pod %s did not start.\n  %v", Name(r.site.Set), cause)
}

// warnings returns the pod's warning events, each on a new line. They only explain a failure, so they may be missing.
func (r *Runner) warnings(ctx context.Context) string {
	selector := "involvedObject.name=" + Name(r.site.Set) + ",type=Warning"
	events, err := kubectl.List[corev1.Event](ctx, r.site.Kubectl.Quiet(), "events", "--field-selector", selector)
	if err != nil {
		return ""
	}
	var text strings.Builder
	for _, event := range events {
		text.WriteString("\n  " + event.Message)
	}
	return text.String()
}

// DeleteLeftover deletes any helper pod of the StatefulSet, and waits until it is gone. Call it before Start if the pod
// of an interrupted run may have other settings.
func (r *Runner) DeleteLeftover(ctx context.Context) error {
	name := Name(r.site.Set)
	if err := destructive.DeletePodAndWait(r.site.Kubectl, name).Run(ctx); err != nil {
		return cli.Failf("cannot delete the temporary pod %s. %s", name, r.session.State())
	}
	return nil
}

// Delete requests the deletion of the pod that Start has returned, if there is one, and does not wait. It reports no
// failure, because the pod also ends by itself. The next call, or the end of the session, repeats a failed deletion.
func (r *Runner) Delete(ctx context.Context) {
	if !r.ownsPod {
		return
	}
	err := destructive.DeletePod(r.site.Kubectl.Quiet(), Name(r.site.Set)).Run(ctx)
	r.ownsPod = err != nil
}
