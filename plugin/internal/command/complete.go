package command

import (
	"context"
	"io"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"etcd-usher/plugin/internal/cli"
)

// completionLimit ends a query of the API, because the user's shell is blocked meanwhile.
const completionLimit = 5 * time.Second

var endsWithOrdinal = regexp.MustCompile(`-[0-9]+$`)

// completer remembers the typed flags that say where to look for names.
type completer struct {
	*Program
	context, namespace string
}

// Complete prints the candidates for the last of the words, in cobra's protocol, which kubectl 1.26 and later read.
func (p *Program) Complete(words []string) cli.Code {
	if len(words) == 0 {
		words = []string{""}
	}
	typed, unfinished := words[:len(words)-1], words[len(words)-1]
	if len(typed) > 0 && typed[0] == "help" {
		typed = typed[1:]
	}
	c := &completer{Program: p}
	root := c.rootCommand()
	if name, rest, found := p.cutCommand(typed); found {
		root, typed = c.cobraCommand(p.lookUp(name)), rest
	}
	root.SetOut(p.Env.Out())
	root.SetErr(io.Discard)
	root.CompletionOptions.DisableDefaultCmd = true
	root.SetArgs(slices.Concat([]string{cobra.ShellCompRequestCmd}, typed, []string{unfinished}))
	return cli.CodeOf(root.Execute())
}

// rootCommand completes the command, and the flags that users put before it.
func (c *completer) rootCommand() *cobra.Command {
	root := c.cobraCommand(&Command{Groups: []Group{{Title: "cluster flags", Flags: []Flag{
		c.Env.ContextFlag("the kubectl context (default: the current one)"),
		{Name: "namespace", Short: "n", Value: Namespace, Help: "the namespace (default: that of the context)"},
	}}}})
	root.ValidArgsFunction = func(_ *cobra.Command, _ []string, unfinished string) ([]string, cobra.ShellCompDirective) {
		var names, aliases []string
		for _, command := range c.commands() {
			names = append(names, cobra.CompletionWithDesc(command.Name, command.Summary))
			for _, alias := range command.Aliases {
				aliases = append(aliases, cobra.CompletionWithDesc(alias, "alias of "+command.Name))
			}
		}
		if names = withPrefix(names, unfinished); len(names) == 0 {
			names = withPrefix(aliases, unfinished)
		}
		return names, cobra.ShellCompDirectiveNoFileComp
	}
	return root
}

// cobraCommand accepts nil for an unknown command, which has no candidates.
func (c *completer) cobraCommand(command *Command) *cobra.Command {
	result := &cobra.Command{Use: "usher", Args: cobra.ArbitraryArgs, ValidArgsFunction: cobra.NoFileCompletions}
	result.FParseErrWhitelist.UnknownFlags = true
	if command == nil {
		return result
	}
	if command.Operand != nil {
		result.ValidArgsFunction = func(_ *cobra.Command, typed []string, unfinished string) ([]string, cobra.ShellCompDirective) {
			return c.values(command.Operand(typed), unfinished)
		}
	}
	result.Flags().SortFlags = false
	listed, unlisted := c.flagsOf(command)
	for i, flag := range append(listed, unlisted...) {
		if !register(result.Flags(), flag, c.recorder(flag)) {
			continue
		}
		registered := result.Flags().Lookup(flag.Name)
		registered.Hidden, registered.Value = i >= len(listed), repeatable{registered.Value}
		// This fails only for a flag that is missing or registered twice.
		_ = result.RegisterFlagCompletionFunc(flag.Name,
			func(_ *cobra.Command, _ []string, unfinished string) ([]string, cobra.ShellCompDirective) {
				return c.values(flag.Value, unfinished)
			})
	}
	result.Flags().BoolP("help", "h", false, "print the help")
	return result
}

// repeatable makes cobra offer a flag that was typed already. Every flag may be repeated, and some, such as --env, add up.
type repeatable struct{ pflag.Value }

// Type names one of the types that cobra takes for lists.
func (repeatable) Type() string { return "stringArray" }

// recorder replaces the flag's own Set, which could reject an unfinished command line.
func (c *completer) recorder(flag Flag) func(string) error {
	isGlobal := slices.ContainsFunc(c.Env.kubectlFlags(), func(global Flag) bool { return global.Name == flag.Name })
	return func(value string) error {
		switch {
		case flag.Value == Context:
			c.context = value
		case flag.Name == "namespace":
			c.namespace = value
		case isGlobal:
			_ = flag.take(value)
		}
		return nil
	}
}

func (c *completer) values(kind Kind, unfinished string) ([]string, cobra.ShellCompDirective) {
	if kind == File || kind == Snapshot {
		return nil, cobra.ShellCompDirectiveDefault
	}
	earlierItems := ""
	if item, isList := strings.CutSuffix(string(kind), ",..."); isList {
		kind, earlierItems = Kind(item), unfinished[:strings.LastIndex(unfinished, ",")+1]
	}
	var candidates []string
	for _, name := range c.names(kind) {
		candidates = append(candidates, earlierItems+cli.Plain(name))
	}
	return withPrefix(candidates, unfinished), cobra.ShellCompDirectiveNoFileComp
}

func (c *completer) names(kind Kind) []string {
	switch kind {
	case Context:
		return c.lines("", "", "config", "get-contexts", "-o", "name")
	case Namespace:
		return c.namesInAPI("namespaces")
	case StatefulSet:
		return c.namesInAPI("statefulsets")
	case Pod:
		return slices.DeleteFunc(c.namesInAPI("pods"), func(name string) bool { return !endsWithOrdinal.MatchString(name) })
	}
	return kind.choices()
}

func (c *completer) namesInAPI(resource string) []string {
	names := c.lines(c.context, c.namespace, "get", resource, "--request-timeout=3s", "-o", "name")
	for i, name := range names {
		names[i] = path.Base(name)
	}
	return names
}

// lines returns nothing after a failure, because completion has no place for an error.
func (c *completer) lines(kubeContext, namespace string, args ...string) []string {
	ctx, cancel := context.WithTimeout(context.Background(), completionLimit)
	defer cancel()
	output, err := c.Env.Kubectl.Quiet().In(kubeContext, namespace).Run(ctx, args...)
	if err != nil {
		return nil
	}
	return strings.FieldsFunc(string(output), func(r rune) bool { return r == '\n' || r == '\r' })
}

func withPrefix(candidates []string, prefix string) []string {
	return slices.DeleteFunc(candidates, func(candidate string) bool { return !strings.HasPrefix(candidate, prefix) })
}
