package kubectl

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"slices"
	"time"

	"etcd-usher/plugin/internal/cli"
)

// callLimit applies to every call but Stream. It is long, because a call may include the user's login in a browser.
const callLimit = 10 * time.Minute

// A kuberc can change the defaults of kubectl's flags, for example make `delete` interactive.
var withoutPreferences = []string{"KUBECTL_KUBERC=false", "KUBERC=off"}

// harmlessVerbs neither remove an object nor change a workload. All other verbs need Destroy.
var harmlessVerbs = []string{"annotate", "api-versions", "apply", "auth", "config", "create", "exec", "get", "logs", "version", "wait"}

// Client runs kubectl in one context and namespace. It is a value: the methods that return a Client change a copy.
type Client struct {
	Flags     []string  // the global flags that the user gave, each as one word
	Context   string    // empty is kubectl's current context
	Namespace string    // empty is that of the context
	Errors    io.Writer // gets kubectl's standard error; nil hides it
	Terminal  *os.File  // lets a credential plugin ask the user; may be nil
	// Fake replaces the program in unit tests.
	Fake func(ctx context.Context, process Process) error

	pin *namespacePin // shared by all copies of a client that In has returned
}

// In returns a client for this context and namespace. Without a namespace, the client and its copies stay in that of
// the first object that one of them reads.
func (c Client) In(context, namespace string) Client {
	c.Context, c.Namespace, c.pin = context, namespace, &namespacePin{}
	return c
}

// Quiet returns a client that prints no errors, and asks the user nothing. It is for calls that may fail, and for
// concurrent ones. A returned Error still has kubectl's text.
func (c Client) Quiet() Client {
	c.Errors, c.Terminal = nil, nil
	return c
}

// Run runs kubectl, and returns its standard output. The first argument is the verb. It refuses a destructive one.
func (c Client) Run(ctx context.Context, args ...string) ([]byte, error) {
	return c.RunWithInput(ctx, nil, args...)
}

// RunWithInput is Run with this standard input.
func (c Client) RunWithInput(ctx context.Context, input []byte, args ...string) ([]byte, error) {
	if err := checkVerb(args); err != nil {
		return nil, err
	}
	return c.output(ctx, input, args)
}

// Destroy is Run for the destructive verbs. A test of the layers allows it only in package destructive.
func (c Client) Destroy(ctx context.Context, args ...string) error {
	_, err := c.output(ctx, nil, args)
	return err
}

// Apply creates or updates an object, or the items of a list.
func (c Client) Apply(ctx context.Context, object any, flags ...string) error {
	manifest, err := json.Marshal(object)
	if err != nil {
		return fmt.Errorf("cannot encode a manifest: %w", err)
	}
	_, err = c.RunWithInput(ctx, manifest, append([]string{"apply", "-f", "-"}, flags...)...)
	return err
}

// Stream runs kubectl with the streams of `process`, for `exec` and `logs`. Only the context limits its duration.
func (c Client) Stream(ctx context.Context, process Process, args ...string) error {
	if err := checkVerb(args); err != nil {
		return err
	}
	return c.start(ctx, process, args)
}

func checkVerb(args []string) error {
	if len(args) == 0 || !slices.Contains(harmlessVerbs, args[0]) {
		return fmt.Errorf("internal error: `kubectl %s` must begin with a verb that is not destructive", cli.ShellWords(args...))
	}
	return nil
}

func (c Client) output(ctx context.Context, input []byte, args []string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, callLimit)
	defer cancel()
	output := &Buffer{Limit: MaxOutputBytes}
	process := Process{Stdout: output, Stderr: c.Errors}
	if input != nil {
		process.Stdin = bytes.NewReader(input)
	} else if c.Terminal != nil {
		process.Stdin = c.Terminal
	}
	err := c.start(ctx, process, args)
	return output.Bytes(), err
}

func (c Client) start(ctx context.Context, process Process, args []string) error {
	process.Program, process.Env = "kubectl", withoutPreferences
	process.Args = c.arguments(args)
	if c.Fake != nil {
		return c.Fake(ctx, process)
	}
	return process.Run(ctx)
}

// arguments puts the global flags, the context and the namespace before those of one call.
func (c Client) arguments(args []string) []string {
	c.Namespace = c.knownNamespace()
	return slices.Concat(c.Flags, c.place("--namespace"), args)
}

func (c Client) place(namespaceFlag string) []string {
	var words []string
	if c.Context != "" {
		words = append(words, "--context", c.Context)
	}
	if c.Namespace != "" {
		words = append(words, namespaceFlag, c.Namespace)
	}
	return words
}

// PrintedFlags are the global flags, the context and the namespace, as a user would type them. They have no token.
func (c Client) PrintedFlags() string {
	return cli.ShellWords(append(cli.WithoutToken(c.Flags), c.place("-n")...)...)
}

// Printed is the kubectl command with these arguments, as a user would type it.
func (c Client) Printed(args ...string) string {
	return cli.Sentences("kubectl", c.PrintedFlags(), cli.ShellWords(args...))
}
