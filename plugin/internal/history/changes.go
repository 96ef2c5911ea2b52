package history

import (
	"context"

	"etcd-usher/plugin/internal/backup"
	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/command"
)

const changesHelp = `usage: kubectl usher changes [KEY | --prefix PREFIX] [-n NAMESPACE] [FLAGS]

Lists the puts and deletes of each revision: of KEY, of the keys under a prefix, or of all keys.
Reads etcd's history, or a backup with --from. Times are known only from continuous backup.

examples:
  kubectl usher changes --prefix /app/ -n prod
  kubectl usher changes --from-revision 4711 --to-revision 4711 --keys -n prod
  kubectl usher changes --prefix /app/ --from s3://backups/etcd -n prod
`

// ChangesCommand describes `kubectl usher changes`.
func ChangesCommand(env *command.Env) *command.Command {
	h := newHistory(env)
	toRevision, toTime := h.options.ToRevisionFlag(), h.options.ToTimeFlag()
	toRevision.Help = "end the list at revision N"
	toTime.Help = "end the list before TIME, such as 2026-12-31T23:59:00Z"
	return &command.Command{
		Name:     "changes",
		Mistaken: []string{"history"},
		Summary:  "list the puts and deletes of each revision, to find a mistake",
		Help:     changesHelp,
		Groups: h.groups(
			h.prefixFlag("only the keys that start with PREFIX"),
			command.Flag{Name: "from-revision", Value: "N", Help: "start the list at revision N", Set: h.setFromRevision},
			command.Flag{
				Name: "from-time", Value: "TIME", Set: h.setFromTime,
				Help: "start the list at TIME (default: a continuous backup's last hour)",
			},
			toRevision,
			toTime,
			h.agentSwitch("deletes", "list only deletes"),
			h.agentSwitch("keys", "list each changed key, instead of one line for each revision"),
			h.sourceFlag(),
			h.options.FromClusterFlag(),
			h.options.DecryptionKeyFlag(),
		),
		Operand: keyOperand,
		Run:     h.listChanges,
	}
}

func (h *history) setFromRevision(value string) error {
	h.passedOn = append(h.passedOn, "--from-revision="+value)
	return backup.CheckRevision("--from-revision", value)
}

func (h *history) setFromTime(value string) error {
	if value == "" {
		return cli.Usagef("--from-time needs a value.")
	}
	h.passedOn = append(h.passedOn, "--from-time="+value)
	return nil
}

func (h *history) listChanges(ctx context.Context, operands []string) error {
	if err := h.prepare(ctx, operands); err != nil {
		return err
	}
	h.Progressf("reading the history in %s", h.entered.Pod)
	reply, err := h.call(ctx, h.entered.CallForOutput)
	if err != nil {
		return err
	}
	if !reply.OK {
		return h.entered.Failure(reply, h.State())
	}
	h.setResult("changes", reply)
	return nil
}
