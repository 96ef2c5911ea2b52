// Package report is `kubectl usher report`. It collects the parts of the archive, each through a filter of package redact.
package report

import (
	"context"
	"os"
	"regexp"
	"strings"
	"time"

	"etcd-usher/plugin/internal/backup"
	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/command"
	"etcd-usher/plugin/internal/site"
)

// callLimit is the time that each call gets. The help names it.
const callLimit = 20 * time.Second

const help = `usage: kubectl usher report [FILE] [-n NAMESPACE] [FLAGS]

Writes one archive (tar.gz) for a bug report or a colleague: the status and the member list of each
pod, the set record, the StatefulSet, its pods and claims, events, and recent logs. Changes nothing
in the cluster. A part that cannot be read within 20 s is noted in problems.txt.

It reads no Secret, and leaves out passwords and etcd's keys and values. The archive does contain
the names of hosts, users, images and buckets, IP addresses, and the key prefixes of roles.

FILE is etcd-usher-report-TIME.tar.gz by default.

examples:
  kubectl usher report -n prod
  kubectl usher report outage.tar.gz --tail 10000 -n prod
`

var (
	lineCount  = regexp.MustCompile(`^[1-9][0-9]{0,5}$`)
	objectName = regexp.MustCompile(`^[a-z0-9][a-z0-9.-]*$`)
)

type result struct {
	OK       bool   `json:"ok"`
	File     string `json:"file"`
	Problems int    `json:"problems"`
}

type report struct {
	*command.Env
	selection site.Selection
	logLines  string // a number
}

// Command describes the command.
func Command(env *command.Env) *command.Command {
	r := &report{Env: env, selection: site.Selection{Env: env}, logLines: "2000"}
	flags := command.Group{Title: "flags", Flags: []command.Flag{
		{Name: "tail", Value: "N", Help: "the number of lines to read from each log (default: " + r.logLines + ")", Set: r.setTail},
		env.YesFlag("overwrite FILE without asking"),
	}}
	return &command.Command{
		Name:    "report",
		Summary: "write one archive with status, events and logs, for a bug report",
		Help:    help,
		Groups:  []command.Group{flags, r.selection.Flags(site.OnlySet), env.OutputFlags()},
		Operand: command.OneOperand(command.File),
		Run:     r.run,
	}
}

func (r *report) setTail(value string) error {
	if !lineCount.MatchString(value) {
		return cli.Usagef("--tail takes a number of lines, from 1 to 999999.")
	}
	r.logLines = value
	return nil
}

func (r *report) run(ctx context.Context, operands []string) error {
	if len(operands) > 1 {
		return cli.Usagef("report takes the name of one file.")
	}
	if r.selection.IsNamed && !objectName.MatchString(r.selection.Set) {
		return cli.Usagef("--set: \"%s\" is not the name of a StatefulSet.", r.selection.Set)
	}
	r.SetStatef("Nothing was changed, and no report was written.")
	contents := newArchive("etcd-usher-report-" + time.Now().UTC().Format("20060102-150405"))
	file := contents.name + ".tar.gz"
	if len(operands) == 1 && operands[0] != "" {
		file = operands[0]
	}
	if err := r.checkFile(ctx, file); err != nil {
		return err
	}
	where, err := r.collect(ctx, contents)
	if err != nil {
		return err
	}
	return r.write(ctx, contents, where, file)
}

func (r *report) checkFile(ctx context.Context, file string) error {
	if err := backup.CheckOutputFile(file); err != nil || !backup.Exists(file) {
		return err
	}
	return r.Confirm(ctx, "Overwrite "+file+"?")
}

// collect returns the StatefulSet that the contents describe.
func (r *report) collect(ctx context.Context, contents *archive) (site.Site, error) {
	where, err := r.selection.Site(ctx)
	if err != nil {
		return where, err
	}
	r.Progressf("reading the pods in %s", where.Kubectl.Context)
	c := &collector{where: where.Quiet(), logLines: r.logLines, limit: callLimit, contents: contents}
	found := c.survey(ctx, !r.selection.IsNamed)
	if !r.selection.IsNamed {
		if c.where.Set, err = chooseSet(where, found); err != nil {
			return where, err
		}
	}
	r.Progressf("collecting the report of %s", c.where.Set)
	c.collectAll(ctx, podsOf(c.where.Set, found.pods))
	r.Progress("")
	return c.where, ctx.Err()
}

func (r *report) write(ctx context.Context, contents *archive, where site.Site, file string) error {
	now, isEmpty := time.Now(), contents.isEmpty()
	addSummaries(contents, index(where, r.logLines, now))
	if err := backup.WriteFile(file, func(partial *os.File) error { return contents.writeTo(ctx, partial, now) }); err != nil {
		return cli.Failf("cannot write %s: %v.", file, err)
	}
	problems := contents.sortedProblems()
	if len(problems) > 0 {
		r.Say("These parts could not be collected:\n  " + strings.Join(problems, "\n  "))
	}
	if isEmpty {
		return cli.Failf("nothing could be read from %s. %s contains only the errors.", where.Place(), file)
	}
	r.Sayf("Wrote %s. It names your hosts and addresses, so read it before you publish it.", file)
	r.SetResult(result{OK: true, File: file, Problems: len(problems)})
	return nil
}
