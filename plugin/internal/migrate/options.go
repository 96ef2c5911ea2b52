package migrate

import (
	"cmp"
	"slices"
	"strings"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/command"
)

// noSnapshot is the value of --snapshot that skips the snapshot.
const noSnapshot = "none"

// Options holds the flags of a migration, except those that name the two sites.
type Options struct {
	Members string // the number of target members; empty leaves it to fullSizes

	clients       string // "moved" skips the question
	snapshot      string // a file, or noSnapshot; empty is the default
	keep          string // a number of revisions; empty is no compaction
	ignoredChecks []string
	isRollback    bool
}

// Flags describes the options, with --yes and --dry-run.
func (o *Options) Flags(env *command.Env) []command.Flag {
	return []command.Flag{
		{Name: "members", Value: "N", Set: command.StoreText(&o.Members),
			Help: "the number of target members (default: the target's replicas,\nbut at least as many as the source has)"},
		{Name: "clients", Value: "ask|moved", Set: command.StoreText(&o.clients),
			Help: "moved: all clients use the target, so do not ask (default: ask)"},
		{Name: "snapshot", Value: command.File, Set: command.StoreText(&o.snapshot),
			Help: "the snapshot file, or none (default: etcd-before-the-move-TIME.db,\n" +
				"or the source's backup location if its backups are encrypted);\n" +
				"an existing file is renamed to FILE.before-TIME"},
		{Name: "keep", Value: "N", Set: command.StoreText(&o.keep),
			Help: "first compact all but the last N revisions (default: no compaction)"},
		{Name: "ignore-checks", Value: "NAMES", Set: o.ignoreChecks,
			Help: "continue even if these preflight checks fail (comma-separated)"},
		{Name: "back", Set: command.StoreTrue(&o.isRollback),
			Help: "roll back: add the source's members again, and remove the target's"},
		env.YesFlag("has no effect; use --clients=moved to skip the question"),
		env.DryRunFlag("print the plan, and change nothing"),
	}
}

func (o *Options) ignoreChecks(names string) error {
	o.ignoredChecks = append(o.ignoredChecks, strings.Split(names, ",")...)
	return nil
}

// Check returns a usage error if --members or --keep is not a number.
func (o *Options) Check() error {
	_, fits := parseCount(cmp.Or(o.Members, "1"))
	if !fits || strings.Trim(o.keep, "0123456789") != "" {
		return cli.Exitf(cli.Usage, "--members and --keep take a number")
	}
	if strings.HasPrefix(o.Members, "0") {
		return cli.Exitf(cli.Usage, "--members takes a number of at least 1, without leading zeros")
	}
	return nil
}

// memberCount is the value of --members after Check, or 0 without that flag.
func (o *Options) memberCount() int {
	count, _ := parseCount(o.Members)
	return count
}

// ignores is true if --ignore-checks names this check.
func (o *Options) ignores(check string) bool {
	return slices.Contains(o.ignoredChecks, check)
}

// preflightFlags are the flags that every run of preflight gets.
func (o *Options) preflightFlags() []string {
	names := slices.DeleteFunc(slices.Clone(o.ignoredChecks), func(name string) bool { return name == accessDiffers })
	return optionalFlag("--ignore-checks", strings.Join(names, ","))
}

// optionalFlag returns no word for an empty value.
func optionalFlag(name, value string) []string {
	if value == "" {
		return nil
	}
	return []string{name + "=" + value}
}
