package backup

import (
	"context"
	"io"
	"os"
	"strings"

	"etcd-usher/plugin/internal/cli"
)

const (
	maxKeyFileBytes = 1 << 20
	keyMarker       = "AGE-SECRET-KEY-"
	keyPrefix       = keyMarker + "1"
	byteOrderMark   = "\uFEFF"
)

// ReadKeys reads the private keys of --decryption-key, if that was given. Call it once, because the file may be a pipe.
// The keys leave the process only as the agent's standard input.
func (o *Options) ReadKeys(ctx context.Context, session *cli.Session) error {
	if o.KeyFile == "" {
		return nil
	}
	if strings.Contains(o.KeyFile, keyMarker) {
		return cli.Usagef("--decryption-key takes the name of a file, not the key itself. Remove the key from your shell's history.")
	}
	text, err := cli.Await(ctx, func() ([]byte, error) { return readKeyFile(o.KeyFile, session.In()) })
	if err != nil {
		return cli.Usagef("--decryption-key: %s: no such file, or it cannot be read.", o.KeyFile)
	}
	if len(text) > maxKeyFileBytes {
		return cli.Usagef("--decryption-key: %s is not a key file: it is larger than %d MiB.", o.KeyFile, maxKeyFileBytes>>20)
	}
	if o.privateKeys = privateKeysIn(string(text)); len(o.privateKeys) == 0 {
		return cli.Usagef("--decryption-key: %s has no line that starts with %s. "+
			"If a passphrase protects it, use --decryption-key <(age -d FILE).", o.KeyFile, keyPrefix)
	}
	return nil
}

// readKeyFile returns one byte more than the maximum if the file is too large.
func readKeyFile(name string, stdin io.Reader) ([]byte, error) {
	if name == "-" {
		return io.ReadAll(io.LimitReader(stdin, maxKeyFileBytes+1))
	}
	file, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	return io.ReadAll(io.LimitReader(file, maxKeyFileBytes+1))
}

// privateKeysIn skips comments, and accepts what an editor on Windows adds to a file.
func privateKeysIn(text string) []string {
	var keys []string
	for line := range strings.Lines(text) {
		line = strings.TrimPrefix(strings.TrimSpace(line), byteOrderMark)
		if strings.HasPrefix(line, keyPrefix) {
			keys = append(keys, line)
		}
	}
	return keys
}
