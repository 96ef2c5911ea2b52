package site

import (
	"context"
	"fmt"
	"regexp"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/command"
	"etcd-usher/plugin/internal/kubectl"
)

// OnlySet is the default of --set for most commands.
const OnlySet = "the only one that runs etcd-usher"

// Selection holds the flags that select one StatefulSet.
type Selection struct {
	Env       *command.Env
	Namespace string
	Set       string
	IsNamed   bool // Set was given
	// OutageAdvice says what to do if no pod runs the agent. The commands that are used during an outage set it.
	OutageAdvice string
}

// Target is the selected StatefulSet.
type Target struct {
	Site
	AgentPods    []string // the names of its pods that have the agent, as AgentPods orders them; never empty
	OutageAdvice string
}

// Flags is the section "cluster flags". It has --set only if defaultSet, the text for its default, is not empty.
func (s *Selection) Flags(defaultSet string) command.Group {
	flags := []command.Flag{
		s.Env.ContextFlag("the kubectl context (default: the current one)"),
		{Name: "namespace", Short: "n", Value: command.Namespace, Help: "the namespace (default: that of the context)",
			Set: command.StoreText(&s.Namespace)},
	}
	if defaultSet != "" {
		flags = append(flags, command.Flag{
			Name: "set", Value: command.StatefulSet, Help: "the StatefulSet (default: " + defaultSet + ")",
			Set: func(name string) error {
				s.Set, s.IsNamed = name, true
				return nil
			},
		})
	}
	return command.Group{Title: "cluster flags", Flags: flags}
}

// Site resolves the context, and reads nothing from the cluster. Without --set, the site has DefaultSet.
func (s *Selection) Site(ctx context.Context) (Site, error) {
	kubeContext, err := s.Env.CurrentContext(ctx)
	selected := Site{Kubectl: s.Env.Kubectl.In(kubeContext, s.Namespace), Set: DefaultSet}
	if s.IsNamed {
		selected.Set = s.Set
	}
	return selected, err
}

// Find selects the StatefulSet by its pods. Without --set, only one in the namespace may have the agent.
func (s *Selection) Find(ctx context.Context) (Target, error) {
	selected, err := s.Site(ctx)
	if err != nil {
		return Target{}, err
	}
	s.Env.Progressf("reading the pods in %s", selected.Kubectl.Context)
	pods, err := kubectl.List[corev1.Pod](ctx, selected.Kubectl, "pods")
	if err != nil {
		return Target{}, cli.Failf("cannot list the pods in %s. %s", selected.Place(), cli.NothingChanged)
	}
	return s.choose(selected, AgentPods(pods))
}

func (s *Selection) choose(selected Site, pods []corev1.Pod) (Target, error) {
	sets := Owners(pods)
	if !s.IsNamed {
		if len(sets) == 0 {
			cause := fmt.Sprintf("no pod in %s runs etcd-usher. Select another namespace with -n.", selected.Place())
			return Target{}, cli.Refusef("%s", cli.Sentences(cause, s.OutageAdvice))
		}
		if err := RefuseSeveralSets(selected, sets); err != nil {
			return Target{}, err
		}
		selected.Set = sets[0]
	}
	names := Names(OwnedBy(pods, selected.Set))
	if len(names) == 0 {
		cause := fmt.Sprintf("no pod of the StatefulSet \"%s\" in %s runs etcd-usher.", selected.Set, selected.Place())
		if len(sets) > 0 {
			cause += " StatefulSets that do: " + strings.Join(sets, ", ") + "."
		}
		return Target{}, cli.Refusef("%s", cli.Sentences(cause, s.OutageAdvice))
	}
	return Target{Site: selected, AgentPods: names, OutageAdvice: s.OutageAdvice}, nil
}

// RefuseSeveralSets returns an error if the user has to choose among these StatefulSets.
func RefuseSeveralSets(where Site, sets []string) error {
	if len(sets) < 2 {
		return nil
	}
	return cli.Exitf(cli.Usage, "several StatefulSets in %s run etcd-usher: select one with --set (%s).",
		where.Place(), strings.Join(sets, ", "))
}

var podOperand = regexp.MustCompile(`^(?:(?:po|pod|pods)/)?(([a-z0-9][a-z0-9.-]*)-[0-9]+)$`)

// FindByPod is Find for a command whose only operand is a pod. It also returns the name of that pod, which need not
// exist.
func (s *Selection) FindByPod(ctx context.Context, operands []string) (Target, string, error) {
	if len(operands) != 1 {
		return Target{}, "", cli.Usagef("%s takes the name of one pod.", s.Env.Command)
	}
	match := podOperand.FindStringSubmatch(operands[0])
	if match == nil {
		return Target{}, "", cli.Usagef("\"%s\" is not the name of a StatefulSet's pod, such as etcd-1.", operands[0])
	}
	s.Set, s.IsNamed = match[2], true
	target, err := s.Find(ctx)
	return target, match[1], err
}
