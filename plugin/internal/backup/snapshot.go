package backup

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"io"
	"os"

	"etcd-usher/plugin/internal/agent"
	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/kubectl"
)

const (
	downloadAttempts = 3
	// hashStepBytes is how much is read between two checks for Ctrl-C.
	hashStepBytes = 16 << 20
)

var errIncomplete = errors.New("the download is incomplete")

// TakeSnapshot downloads a snapshot from this agent, and verifies its checksum. `args` follow `etcd-usher snapshot -`.
// The file is written as by WriteFile.
//
// The cause of a failure has been printed. The error has no message, and cli.CodeOf gives the plugin's exit code.
func TakeSnapshot(ctx context.Context, from agent.Agent, file string, args ...string) error {
	for attempt := 1; attempt <= downloadAttempts; attempt++ {
		err := WriteFile(file, func(partial *os.File) error { return download(ctx, from, partial, args) })
		switch {
		case err == nil:
			return nil
		case ctx.Err() != nil, cli.CodeOf(err) != cli.Failed:
			return &cli.Error{Code: cli.CodeOf(err)}
		case !errors.Is(err, errIncomplete):
			from.Session.Warnf("cannot write %s: %v", file, err)
			return &cli.Error{Code: cli.Failed}
		}
		from.Session.Sayf("The download is incomplete (attempt %d of %d).", attempt, downloadAttempts)
	}
	return &cli.Error{Code: cli.Failed}
}

// download returns errIncomplete if another attempt can succeed.
func download(ctx context.Context, from agent.Agent, into *os.File, args []string) error {
	text := &cli.LineWriter{OnLine: from.ShowText}
	err := from.Exec(ctx, kubectl.Process{Stdout: into, Stderr: text}, append([]string{"snapshot", "-"}, args...)...)
	text.Flush()
	switch code := cli.Code(kubectl.ExitCode(err)); code {
	case cli.Usage, cli.Refused, cli.TimedOut:
		return &cli.Error{Code: code}
	case cli.Success:
		if isIntact, err := hasChecksum(ctx, into); isIntact || err != nil {
			return err
		}
	}
	return errIncomplete
}

// IsIntact is true if the last 32 bytes of the file are the SHA-256 of the rest, as in every snapshot of etcd.
// `kubectl exec` can truncate a large file and still exit with 0. It is false with an error.
func IsIntact(ctx context.Context, name string) (bool, error) {
	file, err := os.Open(name)
	if err != nil {
		return false, err
	}
	defer file.Close()
	return hasChecksum(ctx, file)
}

func hasChecksum(ctx context.Context, file *os.File) (bool, error) {
	info, err := file.Stat()
	if err != nil || info.Size() <= sha256.Size {
		return false, err
	}
	contentBytes, hash := info.Size()-sha256.Size, sha256.New()
	for at := int64(0); at < contentBytes; at += hashStepBytes {
		if err := ctx.Err(); err != nil {
			return false, err
		}
		if _, err := io.Copy(hash, io.NewSectionReader(file, at, min(hashStepBytes, contentBytes-at))); err != nil {
			return false, err
		}
	}
	stored := make([]byte, sha256.Size)
	if _, err := file.ReadAt(stored, contentBytes); err != nil {
		return false, err
	}
	return bytes.Equal(stored, hash.Sum(nil)), nil
}
