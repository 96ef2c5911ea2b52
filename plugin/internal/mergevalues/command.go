// Package mergevalues is `kubectl usher merge-values`. It changes one local file, and contacts no cluster.
package mergevalues

import (
	"context"
	"errors"
	"io"
	"strings"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/command"
	"etcd-usher/plugin/internal/valuesfile"
)

const help = `usage: kubectl usher merge-values FILE [FLAGS] <CHANGES

Merges the YAML on standard input into a Helm values file, and keeps that file's comments.
Mappings are combined, and so are lists whose entries have a name, such as auth.users. Any other
value replaces the file's. It changes no cluster: upgrade the release afterwards.

examples:
  kubectl usher merge-values values.yaml <changes.yaml
  kubectl usher merge-values values.yaml --remove auth.users.shop
`

type merge struct {
	*command.Env
	removals []string
}

type result struct {
	OK      bool                `json:"ok"`
	File    string              `json:"file"`
	Changes []valuesfile.Change `json:"changes"`
}

// Command describes the command.
func Command(env *command.Env) *command.Command {
	m := &merge{Env: env}
	flags := command.Group{Title: "flags", Flags: []command.Flag{
		{Name: "remove", Value: "PATH", Help: "remove this key or named entry, and read no input; may be repeated",
			Set: func(path string) error { m.removals = append(m.removals, path); return nil }},
	}}
	return &command.Command{
		Name:    "merge-values",
		Summary: "add values to a Helm values file, or remove them",
		Help:    help,
		Groups:  []command.Group{flags, env.OutputFlags()},
		Operand: command.OneOperand(command.File),
		Run:     m.run,
	}
}

func (m *merge) run(ctx context.Context, operands []string) error {
	if len(operands) != 1 {
		return cli.Usagef("merge-values needs one file, such as values.yaml. It reads the changes from standard input.")
	}
	path := operands[0]
	file, err := read(path)
	if err != nil {
		return err
	}
	changes, err := m.edit(ctx, path, file)
	if err != nil {
		return err
	}
	if len(changes) > 0 {
		if err := write(path, file); err != nil {
			return err
		}
	}
	m.report(path, changes)
	return nil
}

func (m *merge) edit(ctx context.Context, path string, file *valuesfile.File) ([]valuesfile.Change, error) {
	if len(m.removals) > 0 {
		return m.remove(path, file)
	}
	input, err := m.readInput(ctx)
	if err != nil {
		return nil, err
	}
	changes, err := file.Merge(input)
	if err != nil {
		return nil, cannotEdit(path, err)
	}
	return changes, nil
}

// remove only warns about a missing path, so that a procedure can be repeated.
func (m *merge) remove(path string, file *valuesfile.File) (changes []valuesfile.Change, err error) {
	for _, removal := range m.removals {
		existed, err := file.Remove(removal)
		if err != nil {
			return nil, cannotEdit(path, err)
		}
		if existed {
			changes = append(changes, valuesfile.Change{Path: removal, Action: valuesfile.Removed})
		} else {
			m.Warnf("%s has no %s.", path, removal)
		}
	}
	return changes, nil
}

func (m *merge) readInput(ctx context.Context) (*valuesfile.File, error) {
	if m.Terminal() != nil {
		_, _ = io.WriteString(m.Err(), "Paste the YAML to merge, and then press Ctrl-D on a new line.\n")
	}
	text, err := cli.Await(ctx, func() ([]byte, error) { return valuesfile.ReadText(m.In()) })
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	var input *valuesfile.File
	if err == nil {
		input, err = valuesfile.Parse(text)
	}
	if err == nil && input.IsEmpty() {
		err = errors.New("it has no values")
	}
	if err != nil {
		return nil, cli.Exitf(cli.Usage, "cannot merge the standard input: %v. %s", err, cli.NothingChanged)
	}
	return input, nil
}

func (m *merge) report(path string, changes []valuesfile.Change) {
	m.SetResult(result{OK: true, File: path, Changes: append([]valuesfile.Change{}, changes...)})
	var made []string
	for _, change := range changes {
		if change.Action == valuesfile.Shortened {
			m.Warnf("%s was replaced, and has lost entries. If you need them, put them back before you upgrade.", change.Path)
		}
		made = append(made, string(change.Action)+" "+change.Path)
	}
	if len(made) == 0 {
		m.Sayf("%s is unchanged.", path)
	} else {
		m.Sayf("%s: %s", path, strings.Join(made, ", "))
	}
}
