// Package version is `kubectl usher version`.
package version

import (
	"context"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"etcd-usher/plugin/internal/agent"
	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/command"
	"etcd-usher/plugin/internal/kubectl"
	"etcd-usher/plugin/internal/site"
)

// Plugin is the version of the plugin.
const Plugin = "0.4.0"

const queryLimit = 10 * time.Second

const help = `usage: kubectl usher version [-n NAMESPACE] [FLAGS]

Prints the version of this plugin, and of etcd-usher in each pod.

examples:
  kubectl usher version --client
  kubectl usher version -n prod
`

type result struct {
	OK     bool         `json:"ok"`
	Plugin string       `json:"plugin"`
	Pods   []podVersion `json:"pods,omitzero"` // absent if they were not read
}

type podVersion struct {
	Name    string  `json:"name"`
	Version *string `json:"version"`
}

type versions struct {
	*command.Env
	selection    site.Selection
	isClientOnly bool
}

// Command describes the command.
func Command(env *command.Env) *command.Command {
	v := &versions{Env: env, selection: site.Selection{Env: env}}
	flags := command.Group{Title: "flags", Flags: []command.Flag{
		{Name: "client", Help: "only print the version of the plugin", Set: command.StoreTrue(&v.isClientOnly)},
	}}
	return &command.Command{
		Name:    "version",
		Summary: "print the version of the plugin, and of etcd-usher in each pod",
		Help:    help,
		Groups:  []command.Group{flags, v.selection.Flags("all that run etcd-usher"), env.OutputFlags()},
		Run:     v.run,
	}
}

func (v *versions) run(ctx context.Context, _ []string) error {
	v.show("kubectl usher", Plugin)
	v.SetResult(result{OK: v.isClientOnly, Plugin: Plugin})
	if v.isClientOnly {
		return nil
	}
	where, err := v.selection.Site(ctx)
	if err != nil {
		return err
	}
	names, err := v.podNames(ctx, where)
	if err != nil {
		return err
	}
	pods := []podVersion{}
	var unknown []string
	for _, name := range names {
		v.Progressf("asking %s", name)
		version := versionOf(ctx, where, name)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		pods = append(pods, podVersion{Name: name, Version: cli.Nullable(version)})
		if version == "" {
			unknown, version = append(unknown, name), "unknown"
		}
		v.show(name, version)
	}
	v.SetResult(result{OK: len(unknown) == 0, Plugin: Plugin, Pods: pods})
	if len(unknown) > 0 {
		return cli.Failf("cannot run etcd-usher in: %s", strings.Join(unknown, " "))
	}
	return nil
}

func (v *versions) show(name, version string) {
	if !v.JSON {
		v.Sayf("%s: %s", name, version)
	}
}

func (v *versions) podNames(ctx context.Context, where site.Site) ([]string, error) {
	v.Progressf("reading the pods in %s", where.Kubectl.Context)
	pods, err := kubectl.List[corev1.Pod](ctx, where.Kubectl, "pods")
	if err != nil {
		return nil, cli.Failf("cannot list the pods in %s.", where.Place())
	}
	pods = site.AgentPods(pods)
	subject := "no pod"
	if v.selection.IsNamed {
		pods, subject = site.OwnedBy(pods, where.Set), "no pod of "+where.Set
	}
	if len(pods) == 0 {
		v.Warnf("%s in %s runs etcd-usher.", subject, where.Place())
	}
	return slices.Sorted(slices.Values(site.Names(pods))), nil
}

// versionOf returns nothing if the agent does not respond. Every release prints its name and its version.
func versionOf(ctx context.Context, where site.Site, pod string) string {
	for _, container := range []string{site.SidecarContainer, site.InitContainer} {
		output, err := agent.Agent{Site: where, Pod: pod, Container: container}.Query(ctx, queryLimit, "version")
		if words := strings.Fields(cli.Plain(string(output))); err == nil && len(words) > 0 {
			return words[len(words)-1]
		}
	}
	return ""
}
