// Package agent runs etcd-usher in a pod. It selects a pod whose agent responds, asks for its capabilities, and reads
// its JSON results. Only older.go reads text that is meant for people.
package agent

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/kubectl"
	"etcd-usher/plugin/internal/site"
)

// QueryLimit is the time for a command that only prints what the agent knows. `kubectl exec` blocks for 30 s or more
// if the pod's node has failed, and such a pod can still look ready.
const QueryLimit = 20 * time.Second

// Agent is the program etcd-usher in one container. It is a value, and holds no connection.
type Agent struct {
	Session   *cli.Session
	Site      site.Site
	Pod       string
	Container string
}

// Exec runs etcd-usher with the streams of `process`. Only the context limits its duration. kubectl can lose the end
// of the output and still exit with 0, so a result of nil proves no success.
func (a Agent) Exec(ctx context.Context, process kubectl.Process, words ...string) error {
	args := []string{"exec"}
	if process.Stdin != nil {
		args = append(args, "-i")
	}
	args = append(args, a.Pod, "-c", a.Container, "--", "etcd-usher")
	return a.Site.Kubectl.Stream(ctx, process, append(args, words...)...)
}

// Query runs a command without input for at most `limit`, and prints nothing. It returns standard output, even with an
// error. That is a *kubectl.Error, with the exit code and standard error.
func (a Agent) Query(ctx context.Context, limit time.Duration, words ...string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	output := &kubectl.Buffer{Limit: kubectl.MaxOutputBytes}
	err := a.Exec(ctx, kubectl.Process{Stdout: output}, words...)
	return output.Bytes(), err
}

// Support is the answer to whether an agent has a command or a flag.
type Support int

// A failed or lost connection proves nothing, so the zero value is SupportUnknown.
const (
	SupportUnknown Support = iota
	Supported
	Unsupported
)

// Supports asks the agent whether it has this command or flag.
func (a Agent) Supports(ctx context.Context, capability string) Support {
	output, err := a.Query(ctx, QueryLimit, "version", "--output=json")
	if kubectl.ExitCode(err) == int(cli.Usage) {
		return a.olderSupports(ctx, capability)
	}
	return listedSupport(output, capability)
}

func listedSupport(version []byte, capability string) Support {
	var listed struct {
		Capabilities []string `json:"capabilities"`
	}
	switch {
	case json.Unmarshal(version, &listed) != nil || listed.Capabilities == nil:
		return SupportUnknown
	case slices.Contains(listed.Capabilities, capability):
		return Supported
	}
	return Unsupported
}

// Lacks is true only if the agent has said that it does not have this command or flag.
func (a Agent) Lacks(ctx context.Context, capability string) bool {
	return a.Supports(ctx, capability) == Unsupported
}

// Require returns NeedsUpgrade if the agent Lacks the capability. `typed` is the user's word for it.
func (a Agent) Require(ctx context.Context, capability, typed string) error {
	if a.Lacks(ctx, capability) {
		return a.NeedsUpgrade(typed)
	}
	return nil
}

// NeedsUpgrade refuses a command or flag before anything is changed.
func (a Agent) NeedsUpgrade(typed string) error {
	return cli.Refusef("%s needs a newer etcd-usher in the pods of %s. %s", typed, a.Site.Set, cli.NothingChanged)
}
