// Package status is `kubectl usher status`. Any agent knows all members, also those in other Kubernetes clusters, so
// the first pod of an etcd cluster that responds is enough.
package status

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"etcd-usher/plugin/internal/agent"
	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/command"
	"etcd-usher/plugin/internal/kubectl"
)

const help = `usage: kubectl usher status [--contexts CONTEXT,...] [-n NAMESPACE] [FLAGS]

Shows all members of an etcd cluster, and how many can fail before it loses its quorum. It also
says why a pod is not ready, and how to continue an unfinished procedure, such as a CA rotation.

examples:
  kubectl usher status -n prod
  kubectl usher status --contexts west,east,north -n prod
`

type status struct {
	*command.Env
	contexts  string // separated by commas
	namespace string
	set       string // empty is all StatefulSets
	watches   bool
}

// Command describes the command.
func Command(env *command.Env) *command.Command {
	s := &status{Env: env}
	flags := command.Group{Title: "flags", Flags: []command.Flag{
		{Name: "watch", Short: "w", Help: "print the status again whenever it changes, until Ctrl-C", Set: command.StoreTrue(&s.watches)},
	}}
	clusterFlags := command.Group{Title: "cluster flags", Flags: []command.Flag{
		{Name: "contexts", Value: command.Context + ",...", Help: "the kubectl contexts of the members (default: the current one)",
			Set: s.addContexts},
		{Name: "context", Value: command.Context, Help: "the same as --contexts", Set: s.addContexts},
		{Name: "namespace", Short: "n", Value: command.Namespace, Help: "the namespace in all contexts (default: that of each context)",
			Set: command.StoreText(&s.namespace)},
		{Name: "set", Value: command.StatefulSet, Help: "the StatefulSet (default: all that run etcd-usher)", Set: command.StoreText(&s.set)},
	}}
	return &command.Command{
		Name:    "status",
		Summary: "show all members and their health, also across Kubernetes clusters",
		Help:    help,
		Groups:  []command.Group{flags, clusterFlags, env.OutputFlags()},
		Run:     s.run,
	}
}

func (s *status) addContexts(value string) error {
	if s.contexts != "" {
		s.contexts += ","
	}
	s.contexts += value
	return nil
}

func (s *status) run(ctx context.Context, _ []string) error {
	names, err := s.contextNames(ctx)
	if err != nil {
		return err
	}
	s.Progressf("reading the pods in %s", strings.Join(names, ","))
	seen := s.observeAll(ctx, names)
	s.Progressf("asking the pods in %s", strings.Join(names, ","))
	var found reports
	if !s.watches {
		awaitDetails := s.observeDetails(ctx, seen)
		found = s.askAgents(ctx, seen)
		awaitDetails()
	} else if watched, ok := s.findWatched(ctx, seen); ok {
		return s.watch(ctx, watched)
	}
	if ctx.Err() != nil {
		return ctx.Err()
	}
	s.show(seen, found)
	if found.isComplete() {
		return nil
	}
	s.showPods(ctx, seen)
	if len(found.clusters) == 0 {
		return noReport(seen, func(set string) bool { return awaitsMigration(ctx, seen, set) })
	}
	return cli.Failf("the state of these StatefulSets is unknown: %s", strings.Join(found.unknown, " "))
}

func (s *status) contextNames(ctx context.Context) ([]string, error) {
	if s.contexts == "" {
		name, err := s.CurrentContext(ctx)
		return []string{name}, err
	}
	names := strings.Split(s.contexts, ",")
	if slices.Contains(names, "") {
		return nil, cli.Usagef("--contexts: \"%s\" contains an empty name.", s.contexts)
	}
	if len(names) > 1 {
		return names, s.RefuseSingleClusterFlags()
	}
	return names, nil
}

func (s *status) show(seen []observation, found reports) {
	if s.JSON {
		s.SetResult(resultOf(seen, found))
	} else {
		for _, cluster := range found.clusters {
			if found.areSeveral {
				s.Sayf("StatefulSet %s:", cluster.set)
			}
			s.Relay(strings.TrimRight(string(cluster.output), "\n") + "\n")
		}
		s.showContexts(seen)
	}
	if at := slices.IndexFunc(seen, func(each observation) bool { return each.warning != "" }); at >= 0 {
		_, _ = fmt.Fprintf(s.Err(), "WARNING: %s\n", cli.Plain(seen[at].warning))
	}
}

// showContexts ends with the procedures, so that the last line is a next step.
func (s *status) showContexts(seen []observation) {
	for _, each := range seen {
		s.Say(summaryOf(each, s.set))
		for _, cause := range each.causes {
			s.Say("  " + cause)
		}
		if len(each.unread) > 0 {
			s.Say("  " + unreadLine(each.unread))
		}
	}
	for _, each := range seen {
		for _, begun := range each.unfinished {
			s.Sayf("Unfinished in %s: %s %s.\n  Next, %s", each.client.Context, begun.Set, begun.State, begun.Next)
		}
	}
}

// showPods prints kubectl's own table, whose column STATUS names the cause, such as Init:ImagePullBackOff.
func (s *status) showPods(ctx context.Context, seen []observation) {
	for _, each := range seen {
		if len(each.pods) == 0 {
			continue
		}
		args := []string{"get", "pod"}
		for _, pod := range each.pods {
			args = append(args, pod.Name)
		}
		// kubectl prints its own error, and still lists the pods that it has found.
		table, _ := each.client.Run(ctx, append(args, requestTimeout, "-o", "wide")...)
		advice := "For the events of a pod, run: " + each.client.Printed("describe", "pod", each.pods[0].Name)
		_, _ = fmt.Fprintln(s.Err(), cli.Plain(string(table)+advice))
	}
}

func (s *status) findWatched(ctx context.Context, seen []observation) (agent.Agent, bool) {
	if hasSeveralSets(seen) {
		s.Warnf("several StatefulSets run etcd-usher, and --watch shows only one cluster. Select it with --set")
	}
	return agent.FirstToPass(ctx, candidatesOf(seen, ""), agent.Responds)
}

// watch passes on the agent's output and its exit code.
func (s *status) watch(ctx context.Context, watched agent.Agent) error {
	s.Progress("")
	words := []string{"status", s.outputFlag(), "--watch"}
	keyboard, screen := s.Terminal(), s.Screen()
	paints := keyboard != nil && screen != nil && !s.JSON
	s.StreamResult()
	var err error
	if paints {
		args := []string{"exec", "-it", watched.Pod, "-c", watched.Container, "--", "etcd-usher"}
		err = watched.Site.Kubectl.Attach(ctx, keyboard, screen, append(args, words...)...)
	} else {
		err = watched.Exec(ctx, kubectl.Process{Stdout: s.Out(), Stderr: s.Err()}, words...)
	}
	if code := kubectl.ExitCode(err); code > 0 {
		return &cli.Error{Code: cli.Code(code)}
	}
	return err
}

func (s *status) outputFlag() string {
	if s.JSON {
		return jsonFlag
	}
	return "--output=table"
}
