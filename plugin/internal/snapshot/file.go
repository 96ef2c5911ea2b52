package snapshot

import (
	"context"
	"io"
	"os"
	"time"

	"etcd-usher/plugin/internal/agent"
	"etcd-usher/plugin/internal/backup"
	"etcd-usher/plugin/internal/cli"
)

type fileResult struct {
	OK    bool   `json:"ok"`
	File  string `json:"file"`
	Bytes int64  `json:"bytes"`
}

// saveToFile chooses a name in the current directory if `file` is empty.
func (s *snapshots) saveToFile(ctx context.Context, file string) error {
	if err := backup.CheckOutputFile(file); err != nil {
		return err
	}
	entered, err := agent.EnterSelected(ctx, &s.selection)
	if err != nil {
		return err
	}
	if file == "" {
		file = entered.Site.Set + "-" + time.Now().UTC().Format("20060102T150405Z") + ".db"
	}
	if backup.Exists(file) {
		if err := s.Confirm(ctx, "Overwrite "+file+"?"); err != nil {
			return err
		}
	}
	s.SetStatef("No snapshot was saved. To start again: %s", s.SameCommand())
	s.Progressf("downloading a snapshot from %s", entered.Pod)
	if err := backup.TakeSnapshot(ctx, entered, file); err != nil {
		return cli.Exitf(cli.CodeOf(err), "no snapshot was saved.")
	}
	s.Sayf("Saved %s. Its checksum is correct.", file)
	return s.setFileResult(file)
}

func (s *snapshots) verifyFile(ctx context.Context, file string) error {
	beginning, isReadable := readSignature(file)
	if !isReadable {
		return cli.Exitf(cli.Usage, "%s: no such file, or it cannot be read.", file)
	}
	if s.options.KeyFile != "" || isEncoded(beginning) {
		return cli.Refusef("only a pod can check a compressed or encrypted file. "+
			"Run `kubectl usher restore --from %s --dry-run`, with --decryption-key if it is encrypted.", cli.ShellWords(file))
	}
	s.Progressf("reading %s", file)
	isIntact, err := backup.IsIntact(ctx, file)
	if err != nil {
		return cli.Failf("cannot verify %s: %v.", file, err)
	}
	if !isIntact {
		return cli.Refusef("%s is incomplete, damaged or not a snapshot: its last 32 bytes are not the SHA-256 of the rest.", file)
	}
	s.Sayf("The checksum of %s is correct. `kubectl usher restore --from FILE --dry-run` also checks its database.", file)
	return s.setFileResult(file)
}

// readSignature opens only a regular file, because opening a pipe can block.
func readSignature(name string) (beginning []byte, isReadable bool) {
	if !backup.IsRegularFile(name) {
		return nil, false
	}
	file, err := os.Open(name)
	if err != nil {
		return nil, false
	}
	defer file.Close()
	beginning, err = io.ReadAll(io.LimitReader(file, signatureBytes))
	return beginning, err == nil
}

func (s *snapshots) setFileResult(file string) error {
	info, err := os.Stat(file)
	if err != nil {
		return cli.Failf("cannot read the size of %s: %v.", file, err)
	}
	s.SetResult(fileResult{OK: true, File: file, Bytes: info.Size()})
	return nil
}
