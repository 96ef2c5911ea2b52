package backup

import (
	"errors"
	"os"
	"path/filepath"
	"strings"

	"etcd-usher/plugin/internal/cli"
)

// Exists is true if something has this name on this machine.
func Exists(name string) bool {
	_, err := os.Stat(name)
	return err == nil
}

// IsRegularFile is true if the name, or the target of its symbolic link, is a regular file.
func IsRegularFile(name string) bool {
	info, err := os.Stat(name)
	return err == nil && info.Mode().IsRegular()
}

// CheckOutputFile returns a usage error if WriteFile could not write this file. An empty name stands for a new file in
// the current directory.
func CheckOutputFile(name string) error {
	if strings.Contains(name, "://") || (name != "" && os.IsPathSeparator(name[len(name)-1])) {
		return cli.Usagef("%s is not a file on this machine.", name)
	}
	if Exists(name) && !IsRegularFile(name) {
		return cli.Usagef("%s is not a regular file.", name)
	}
	// Only an attempt takes access control lists and read-only mounts into account on every platform.
	probe, err := os.CreateTemp(directoryOf(name), ".kubectl-usher-*")
	if err == nil {
		err = errors.Join(probe.Close(), os.Remove(probe.Name()))
	}
	if err != nil {
		return cli.Usagef("cannot write to the directory %s.", directoryOf(name))
	}
	return nil
}

// directoryOf does not clean the path as filepath.Dir does, because ".." after a symbolic link would change its meaning.
func directoryOf(name string) string {
	directory, _ := filepath.Split(name)
	if directory == "" {
		return "."
	}
	if trimmed := strings.TrimRight(directory, "/"); trimmed != "" {
		return trimmed
	}
	return directory
}

// WriteFile creates a file that only its owner can read, with the content that `write` produces. The file appears only
// when it is complete and on the disk. After an error, an existing file is unchanged, and no partial one remains.
func WriteFile(name string, write func(partial *os.File) error) error {
	partial, err := os.CreateTemp(directoryOf(name), filepath.Base(name)+".part.*")
	if err != nil {
		return err
	}
	if err = write(partial); err == nil {
		err = partial.Sync()
	}
	if err = errors.Join(err, partial.Close()); err == nil {
		err = os.Rename(partial.Name(), name)
	}
	if err != nil {
		return errors.Join(err, os.Remove(partial.Name()))
	}
	return nil
}
