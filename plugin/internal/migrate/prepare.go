package migrate

import (
	"cmp"
	"context"
	"errors"
	"os"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"etcd-usher/plugin/internal/agent"
	"etcd-usher/plugin/internal/backup"
	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/kubectl"
	"etcd-usher/plugin/internal/site"
)

const snapshotFailed = "the snapshot failed, so the migration did not start."

// prepare runs the checks, takes the snapshot and defragments, before the first member is added.
func (m *migration) prepare(ctx context.Context) error {
	destination, err := m.chooseSnapshot(ctx)
	if err != nil {
		return err
	}
	if warning := smallerRevisionWarning(m.facts[site.TargetRole].set, m.gainingSize); warning != "" {
		m.Warnf("%s", warning)
	}
	m.announce("checks: etcd-usher preflight", m.options.preflightFlags())
	m.Progress("running the preflight checks")
	if err := m.runChecks(ctx); err != nil {
		return err
	}
	if err := m.takeSnapshot(ctx, destination); err != nil {
		return err
	}
	keep := optionalFlag("--keep", m.options.keep)
	m.announce("defragmentation: etcd-usher defrag", keep)
	m.Progress("defragmenting one member at a time")
	if !m.DryRun && !m.agent.Call(ctx, agent.Request{Command: "shrink", Args: keep, OnText: agent.Indented(m.Session)}).OK {
		return cli.Failf("the defragmentation failed. %s", m.State())
	}
	m.isPrepared = true
	return nil
}

func (m *migration) announce(text string, flags []string) {
	m.Say("  " + cli.Sentences(text, strings.Join(flags, " ")))
}

// snapshotDestination has at most one field. Without any, no snapshot is taken.
type snapshotDestination struct {
	file     string // on this machine, unencrypted
	location string // the source's backup location
}

func (m *migration) chooseSnapshot(ctx context.Context) (snapshotDestination, error) {
	if m.options.snapshot == noSnapshot {
		return snapshotDestination{}, nil
	}
	if m.options.snapshot != "" {
		return snapshotDestination{file: m.options.snapshot}, backup.CheckOutputFile(m.options.snapshot)
	}
	sidecar := site.Container(&m.facts[site.SourceRole].set.Spec.Template.Spec, site.SidecarContainer)
	imports := false
	if sidecar != nil && !definesRecipients(sidecar) {
		var err error
		if imports, err = m.importsRecipients(ctx, sidecar); err != nil {
			return snapshotDestination{}, err
		}
	}
	return defaultSnapshot(sidecar, imports, time.Now())
}

// importsRecipients is true if a ConfigMap or a Secret in the container's envFrom sets recipients.
func (m *migration) importsRecipients(ctx context.Context, sidecar *corev1.Container) (bool, error) {
	// The values stay encoded, because it only matters whether they are empty.
	type object struct {
		Data map[string]string `json:"data"`
	}
	imports := false
	for _, from := range importedObjects(sidecar) {
		found, err := kubectl.Get[object](ctx, m.sites.Source.Kubectl, from.kind, from.name)
		switch {
		case err == nil:
			imports = imports || setsRecipients(found.Data)
		case !errors.Is(err, kubectl.ErrNotFound):
			return false, cli.Refusef("cannot read the %s %s, so it is unknown whether the source encrypts its snapshots. %s",
				from.kind, from.name, snapshotAdvice)
		}
	}
	return imports, nil
}

func (m *migration) takeSnapshot(ctx context.Context, to snapshotDestination) error {
	if to == (snapshotDestination{}) {
		return nil
	}
	m.Say("  snapshot: " + cmp.Or(to.location, to.file))
	switch {
	case m.DryRun:
	case to.location != "":
		m.Progress("saving an encrypted snapshot")
		if m.history.snapshot = m.saveAtSource(ctx, to.location); m.history.snapshot == "" {
			return cli.Failf("%s %s To save an unencrypted one on this machine instead, add --snapshot FILE.",
				snapshotFailed, cli.NothingChanged)
		}
	default:
		return m.downloadSnapshot(ctx, to.file)
	}
	return nil
}

// downloadSnapshot renames a file that the snapshot would replace, because it may be the only copy of a backup. To ask
// instead would stop a script that repeats an interrupted migration.
func (m *migration) downloadSnapshot(ctx context.Context, file string) error {
	changes := cli.NothingChanged
	if backup.Exists(file) {
		kept := file + ".before-" + time.Now().Format("20060102-150405.000")
		if err := os.Rename(file, kept); err != nil {
			return cli.Failf("cannot keep the existing file: %v. Give --snapshot another name. %s", err, changes)
		}
		m.Sayf("  the existing file %s was renamed to %s", file, kept)
		changes = "The only change is that " + file + " was renamed to " + kept + "."
	}
	m.Progress("downloading the snapshot")
	if err := backup.TakeSnapshot(ctx, m.agent, file); err != nil {
		return cli.Failf("%s %s", snapshotFailed, changes)
	}
	m.history.snapshot = file
	return nil
}

// saveAtSource returns the name of the saved snapshot, or nothing after a failure.
func (m *migration) saveAtSource(ctx context.Context, location string) string {
	source, ok := m.enterSource(ctx)
	if !ok {
		return ""
	}
	reply := writingTo(source, m.Err(), m.Err()).Call(ctx, agent.Request{Command: "snapshot", Args: []string{location}})
	var saved struct {
		Place string `json:"place"`
	}
	if !reply.OK || reply.Decode(&saved) != nil {
		return ""
	}
	return saved.Place
}
