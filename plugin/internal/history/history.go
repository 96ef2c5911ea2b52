// Package history is `kubectl usher changes` and `kubectl usher undelete`. The agent decides. This package passes on the
// keys, the source and the secrets, and asks for consent.
package history

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"unicode/utf8"

	"etcd-usher/plugin/internal/agent"
	"etcd-usher/plugin/internal/backup"
	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/command"
	"etcd-usher/plugin/internal/site"
)

// history is what the two commands share. Each runs the agent's command of the same name.
type history struct {
	*command.Env
	selection site.Selection
	options   backup.Options

	source    string   // --from; empty leaves the choice to the agent
	hasPrefix bool     // even an empty prefix, which selects all keys
	passedOn  []string // the flags that the agent gets as they were typed
	keys      []string // the operand, if there is one

	entered agent.Agent
}

func newHistory(env *command.Env) *history {
	return &history{Env: env, selection: site.Selection{Env: env}}
}

// keyOperand lets a second key reach the command, whose message names --prefix.
func keyOperand([]string) command.Kind { return "KEY" }

func (h *history) groups(flags ...command.Flag) []command.Group {
	return []command.Group{{Title: "flags", Flags: flags}, h.selection.Flags(site.OnlySet), h.OutputFlags()}
}

func (h *history) sourceFlag() command.Flag {
	return command.Flag{
		Name: "from", Value: command.Snapshot, Set: backup.StoreNonEmpty("--from", &h.source),
		Help: "read a backup: a local file, s3://BUCKET/PREFIX, or file:/PATH",
	}
}

func (h *history) prefixFlag(help string) command.Flag {
	return command.Flag{Name: "prefix", Value: "PREFIX", Help: help, Set: func(prefix string) error {
		h.hasPrefix, h.passedOn = true, append(h.passedOn, "--prefix="+prefix)
		return checkKey(prefix)
	}}
}

// agentSwitch is a flag without a value that only the agent interprets.
func (h *history) agentSwitch(name, help string) command.Flag {
	return command.Flag{Name: name, Help: help, Set: func(string) error {
		h.passedOn = append(h.passedOn, "--"+name)
		return nil
	}}
}

// checkKey rejects a key for which `kubectl exec` would fail with an internal error of the kubelet.
func checkKey(key string) error {
	if !utf8.ValidString(key) {
		return cli.Usagef("kubectl cannot pass a key that is not valid UTF-8. Use --prefix with the part before those bytes.")
	}
	return nil
}

func checkOperands(commandName string, keys []string, hasPrefix bool) error {
	switch {
	case len(keys) == 0:
		return nil
	case len(keys) > 1:
		return cli.Usagef("%s takes one key. For several keys, use --prefix.", commandName)
	case hasPrefix:
		return cli.Usagef("KEY and --prefix cannot be combined.")
	}
	return checkKey(keys[0])
}

// prepare checks the command line, and enters a pod whose agent has the command.
func (h *history) prepare(ctx context.Context, operands []string) error {
	if err := checkOperands(h.Command, operands, h.hasPrefix); err != nil {
		return err
	}
	h.keys = operands
	if h.source != "" && !backup.IsLocation(h.source) && !backup.IsRegularFile(h.source) {
		return cli.Usagef("%s: no such file. Specify a local snapshot file, s3://BUCKET/PREFIX, or file:/PATH in the pods.", h.source)
	}
	if err := h.options.ReadKeys(ctx, h.Session); err != nil {
		return err
	}
	target, err := h.selection.Find(ctx)
	if err != nil {
		return err
	}
	var hasCommand bool
	if h.entered, hasCommand = agent.Enter(ctx, h.Session, target.Site, target.AgentPods, agent.Has(h.Command)); hasCommand {
		return nil
	}
	if h.entered, err = agent.EnterAny(ctx, h.Session, target); err != nil {
		return err
	}
	return h.entered.Require(ctx, h.Command, h.Command)
}

// call runs the agent's command through `method`, with these flags before the user's. The error is a local one: the
// agent was not called.
func (h *history) call(ctx context.Context, method func(context.Context, agent.Request) agent.Reply, flags ...string) (agent.Reply, error) {
	// Without --from, the agent may read the location of the scheduled backups, which may need S3 credentials.
	input, err := h.options.Open(ctx, h.entered, cmp.Or(h.source, "s3://"))
	if err != nil {
		return agent.Reply{}, err
	}
	defer input.Close()
	args := slices.Concat(flags, h.passedOn, input.Flags)
	if h.source != "" {
		args = append(args, "--from="+input.Source)
	}
	if len(h.keys) > 0 {
		args = append(args, "--", h.keys[0])
	}
	return method(ctx, agent.Request{Command: h.Command, Args: args, Input: input.Reader}), nil
}

// setResult is for a reply that is OK.
func (h *history) setResult(arrayName string, reply agent.Reply) {
	if h.JSON {
		h.SetResult(resultWithItems(reply, arrayName))
	}
}

// resultWithItems appends the objects that precede the result to it, as an array. It does not decode them, so the fields
// keep their order, and the revisions keep all their digits. The result has at least the field "ok".
func resultWithItems(reply agent.Reply, arrayName string) json.RawMessage {
	items := make([][]byte, len(reply.Items))
	for i, item := range reply.Items {
		items[i] = item
	}
	return fmt.Appendf(nil, `%s,%q:[%s]}`, bytes.TrimSuffix(reply.Result, []byte("}")), arrayName, bytes.Join(items, []byte(",")))
}
