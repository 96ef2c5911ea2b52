package command

import (
	"context"
	"slices"
	"strings"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/kubectl"
)

// Env is what every command gets: the session, and the flags that many commands share.
type Env struct {
	*cli.Session
	Kubectl kubectl.Client // with kubectl's global flags, but without a context or namespace
	Context string         // --context
	DryRun  bool           // --dry-run
}

// NewEnv returns the environment of a process with these streams.
func NewEnv(streams cli.Streams) *Env {
	session := cli.NewSession(streams)
	return &Env{Session: session, Kubectl: kubectl.Client{Errors: session.Err(), Terminal: session.Terminal()}}
}

// YesFlag lists --yes in the command's help. Every command accepts it, for scripts.
func (e *Env) YesFlag(help string) Flag {
	return Flag{Name: "yes", Short: "y", Help: help, Set: StoreTrue(&e.Yes)}
}

// DryRunFlag is --dry-run.
func (e *Env) DryRunFlag(help string) Flag {
	return Flag{Name: "dry-run", Help: help, Set: StoreTrue(&e.DryRun)}
}

// ContextFlag is --context.
func (e *Env) ContextFlag(help string) Flag {
	return Flag{Name: "context", Value: Context, Help: help, Set: StoreText(&e.Context)}
}

// OutputFlags is the section with --output.
func (e *Env) OutputFlags() Group {
	return Group{Title: "output flags", Flags: []Flag{{
		Name: "output", Short: "o", Value: "table|json",
		Help: "json: print one line of JSON, and all other text on standard error",
		Set: func(value string) error {
			e.JSON = value == "json"
			return nil
		},
	}}}
}

// CurrentContext returns the value of --context, or else kubectl's current context. A command passes it to every call,
// so that `kubectl config use-context` in another terminal cannot redirect its later steps.
func (e *Env) CurrentContext(ctx context.Context) (string, error) {
	if e.Context != "" {
		return e.Context, nil
	}
	name, err := e.Kubectl.CurrentContext(ctx)
	if err != nil {
		return "", cli.Exitf(cli.Usage, "kubectl has no current context: select one with --context (see `kubectl config get-contexts`)")
	}
	return name, nil
}

// singleClusterFlags would send the credentials of one cluster to another, or make two contexts the same.
var singleClusterFlags = []string{
	"--certificate-authority", "--client-certificate", "--client-key", "--cluster", "--server", "--tls-server-name",
	"--token", "--user",
}

// RefuseSingleClusterFlags is for a command that is about to use several contexts.
func (e *Env) RefuseSingleClusterFlags() error {
	for _, word := range e.Kubectl.Flags {
		if name, _, _ := strings.Cut(word, "="); slices.Contains(singleClusterFlags, name) {
			return cli.Exitf(cli.Usage, "%s would apply to all contexts. Set it in the kubeconfig entry of the context that needs it", name)
		}
	}
	return nil
}

// kubectlFlags are the global flags of kubectl that are passed on to it.
func (e *Env) kubectlFlags() []Flag {
	flags := []Flag{
		{Name: "kubeconfig", Value: File, Help: "the kubeconfig file"},
		{Name: "as", Value: "NAME", Help: "the user to impersonate"},
		{Name: "as-group", Value: "NAME", Help: "a group to impersonate"},
		{Name: "as-uid", Value: "UID", Help: "the UID to impersonate"},
		{Name: "cache-dir", Value: File, Help: "the cache directory"},
		{Name: "certificate-authority", Value: File, Help: "the CA certificate of the API server"},
		{Name: "client-certificate", Value: File, Help: "the client certificate"},
		{Name: "client-key", Value: File, Help: "the client key"},
		{Name: "cluster", Value: "NAME", Help: "the kubeconfig cluster"},
		{Name: "disable-compression", Help: "do not request compressed responses"},
		{Name: "insecure-skip-tls-verify", Help: "do not verify the certificate of the API server"},
		{Name: "request-timeout", Value: "DURATION", Help: "the time limit of one request"},
		{Name: "server", Short: "s", Value: "URL", Help: "the address of the API server"},
		{Name: "tls-server-name", Value: "NAME", Help: "the name in the certificate of the API server"},
		{Name: "token", Value: "TOKEN", Help: "the bearer token"},
		{Name: "user", Value: "NAME", Help: "the kubeconfig user"},
	}
	for i, flag := range flags {
		flags[i].Set = func(value string) error {
			word := "--" + flag.Name
			if flag.needsValue() { // even an empty one, or kubectl would take the next word for it
				word += "=" + value
			}
			e.Kubectl.Flags = append(e.Kubectl.Flags, word)
			return nil
		}
	}
	return flags
}
