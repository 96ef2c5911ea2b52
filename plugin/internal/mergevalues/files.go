package mergevalues

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/valuesfile"
)

func cannotEdit(path string, cause error) error {
	return cli.Refusef("cannot edit %s: %v. %s", path, cause, cli.NothingChanged)
}

// read does not create a missing file: an upgrade with only the new values would remove all others.
func read(path string) (*valuesfile.File, error) {
	info, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, cli.Exitf(cli.Usage, "%s does not exist. To write it from a running release, run: helm get values RELEASE -o yaml >%s",
			path, cli.ShellWords(path))
	}
	if err == nil && !info.Mode().IsRegular() {
		return nil, cli.Exitf(cli.Usage, "%s is not a regular file. Name your values file, such as values.yaml.", path)
	}
	text, err := valuesfile.ReadFile(path)
	if err != nil {
		return nil, cli.Failf("cannot read %s: %v", path, err)
	}
	if len(bytes.TrimSpace(text)) == 0 { // for a release without values, Helm prints null
		return nil, cannotEdit(path, errors.New("it is empty, as after a failed `helm get values`. Write your values into it first"))
	}
	file, err := valuesfile.Parse(text)
	if err != nil {
		return nil, cannotEdit(path, err)
	}
	return file, nil
}

func write(path string, file *valuesfile.File) error {
	text, err := file.Text()
	if err != nil {
		return cannotEdit(path, err)
	}
	if err := replaceContent(path, text); err != nil {
		return cli.Failf("cannot write %s: %v. %s", path, err, cli.NothingChanged)
	}
	return nil
}

// replaceContent leaves the old content or the new one, also on a full disk. It keeps the file's mode, and a link to it.
func replaceContent(path string, text []byte) error {
	path, err := filepath.EvalSymlinks(path)
	if err != nil {
		return err
	}
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	successor, err := os.CreateTemp(filepath.Dir(path), "."+filepath.Base(path)+".*")
	if err != nil {
		return err
	}
	_, err = successor.Write(text)
	if err = errors.Join(err, successor.Chmod(info.Mode().Perm()), successor.Sync(), successor.Close()); err == nil {
		err = os.Rename(successor.Name(), path)
	}
	if err != nil {
		return errors.Join(err, os.Remove(successor.Name()))
	}
	return nil
}
