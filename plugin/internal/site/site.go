// Package site selects and reads the StatefulSet that a command works on. A migration has two such sites.
package site

import (
	"context"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/kubectl"
)

// DefaultSet is the name that the chart gives its StatefulSet in the manual.
const DefaultSet = "etcd"

// Site is one StatefulSet, in the context and namespace of its client.
type Site struct {
	Kubectl kubectl.Client
	Set     string
}

// Quiet returns the site with a client that prints no errors.
func (s Site) Quiet() Site {
	s.Kubectl = s.Kubectl.Quiet()
	return s
}

// Place is "namespace prod of context west" or "context west", for messages.
func (s Site) Place() string {
	if s.Kubectl.Namespace == "" {
		return "context " + s.Kubectl.Context
	}
	return "namespace " + s.Kubectl.Namespace + " of context " + s.Kubectl.Context
}

// UsherCommand is the plugin's command with these words for the same context and namespace, as a user would type it.
func (s Site) UsherCommand(words ...string) string {
	return cli.Sentences("kubectl usher", cli.ShellWords(words...), s.Kubectl.PrintedFlags())
}

// UsherSetCommand is UsherCommand with --set.
func (s Site) UsherSetCommand(words ...string) string {
	return s.UsherCommand(words...) + " --set " + cli.ShellWords(s.Set)
}

// StatefulSet reads the StatefulSet. The error is kubectl.ErrNotFound if it does not exist.
func (s Site) StatefulSet(ctx context.Context) (*appsv1.StatefulSet, error) {
	return kubectl.Get[appsv1.StatefulSet](ctx, s.Kubectl, "statefulset", s.Set)
}

// Pod reads one pod. The error is kubectl.ErrNotFound if it does not exist.
func (s Site) Pod(ctx context.Context, name string) (*corev1.Pod, error) {
	return kubectl.Get[corev1.Pod](ctx, s.Kubectl, "pod", name)
}

// Pods reads all pods of the StatefulSet, also terminating and completed ones.
func (s Site) Pods(ctx context.Context) ([]corev1.Pod, error) {
	pods, err := kubectl.List[corev1.Pod](ctx, s.Kubectl, "pods")
	return OwnedBy(pods, s.Set), err
}

// ActivePods reads the pods of the StatefulSet that are neither terminating nor completed.
func (s Site) ActivePods(ctx context.Context) ([]corev1.Pod, error) {
	pods, err := s.Pods(ctx)
	return slices.DeleteFunc(pods, func(pod corev1.Pod) bool {
		return IsTerminating(&pod) || pod.Status.Phase == corev1.PodSucceeded
	}), err
}
