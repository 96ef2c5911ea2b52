// Package snapshot is `kubectl usher snapshot save|list|verify`.
package snapshot

import (
	"context"
	"strings"

	"etcd-usher/plugin/internal/backup"
	"etcd-usher/plugin/internal/command"
	"etcd-usher/plugin/internal/site"
)

const help = `usage: kubectl usher snapshot save [FILE|LOCATION] [-n NAMESPACE] [FLAGS]
       kubectl usher snapshot list [LOCATION] [-n NAMESPACE] [FLAGS]
       kubectl usher snapshot verify [FILE|LOCATION] [-n NAMESPACE] [FLAGS]

Saves, lists and verifies etcd snapshots. FILE is a local file. LOCATION is s3://BUCKET/PREFIX, or
file:DIR in the pods. For list and verify, it defaults to the location of the scheduled backups.

actions:
  save       take a snapshot, and verify it (default: STATEFULSET-TIME.db in the current directory)
  list       list the snapshots in a location, oldest first, and the ranges of a continuous backup
  verify     check a file's checksum, or the checksum and database of the named or newest snapshot

examples:
  kubectl usher snapshot save etcd.db -n prod
  kubectl usher snapshot save s3://backups/etcd -n prod
  kubectl usher snapshot list -n prod
  kubectl usher snapshot verify etcd.db
`

type snapshots struct {
	*command.Env
	selection site.Selection
	options   backup.Options
}

// Command describes the command.
func Command(env *command.Env) *command.Command {
	s := &snapshots{Env: env, selection: site.Selection{Env: env}}
	flags := command.Group{Title: "flags", Flags: []command.Flag{
		env.YesFlag("overwrite FILE without asking"),
		s.options.FromClusterFlag(),
		s.options.DecryptionKeyFlag(),
	}}
	return &command.Command{
		Name:     "snapshot",
		Mistaken: []string{"backup"},
		Summary:  "save, list and verify snapshots",
		Help:     help,
		Groups:   []command.Group{flags, s.selection.Flags(site.OnlySet), env.OutputFlags()},
		Operand:  nextOperand,
		Run:      s.run,
	}
}

func nextOperand(typed []string) command.Kind {
	switch {
	case len(typed) == 0:
		return command.Kind(strings.Join(actions(), "|"))
	case len(typed) == 1 && typed[0] != list:
		return command.File
	}
	return command.NoValue
}

func (s *snapshots) run(ctx context.Context, operands []string) error {
	asked, err := parseRequest(operands, &s.options)
	if err != nil {
		return err
	}
	if err := s.options.ReadKeys(ctx, s.Session); err != nil {
		return err
	}
	switch {
	case asked.action == save && asked.isLocal:
		return s.saveToFile(ctx, asked.place)
	case asked.action == save:
		return s.saveInLocation(ctx, asked.place)
	case asked.isLocal:
		return s.verifyFile(ctx, asked.place)
	}
	return s.readLocation(ctx, asked)
}
