package report

import (
	"archive/tar"
	"compress/gzip"
	"context"
	"errors"
	"io"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/report/redact"
)

func podDirectory(pod string) string { return "pods/" + pod }
func statusFile(pod string) string   { return podDirectory(pod) + "/status.json" }

// archive holds the report in memory, so that no text is written to the disk before it is redacted. Its methods may be
// called from several goroutines.
type archive struct {
	name string // of the directory that has all files

	mutex    sync.Mutex
	files    map[string]string // by their path below that directory
	pods     []string
	problems []string
}

func newArchive(name string) *archive { return &archive{name: name, files: map[string]string{}} }

// add is the only way into the archive, so no file can bypass redact.Credentials.
func (a *archive) add(path, text string) {
	text = redact.Credentials(text)
	a.mutex.Lock()
	defer a.mutex.Unlock()
	a.files[path] = text
}

// addPod gives the pod a directory, even if nothing can be read from it.
func (a *archive) addPod(name string) {
	a.mutex.Lock()
	defer a.mutex.Unlock()
	a.pods = append(a.pods, name)
}

// noteProblem records why a part is missing or incomplete. The cause is one line.
func (a *archive) noteProblem(part, cause string) {
	line := strings.TrimSuffix(redact.Credentials(cli.Plain(part+": "+cause)), "\n")
	a.mutex.Lock()
	defer a.mutex.Unlock()
	a.problems = append(a.problems, line)
}

func (a *archive) file(path string) (text string, exists bool) {
	a.mutex.Lock()
	defer a.mutex.Unlock()
	text, exists = a.files[path]
	return text, exists
}

func (a *archive) sortedPods() []string {
	a.mutex.Lock()
	defer a.mutex.Unlock()
	return slices.Sorted(slices.Values(a.pods))
}

func (a *archive) sortedProblems() []string {
	a.mutex.Lock()
	defer a.mutex.Unlock()
	return slices.Sorted(slices.Values(a.problems))
}

// isEmpty is true if no file has any text.
func (a *archive) isEmpty() bool {
	a.mutex.Lock()
	defer a.mutex.Unlock()
	for _, text := range a.files {
		if text != "" {
			return false
		}
	}
	return true
}

// entries returns the files, and the directories, whose paths end with a slash.
func (a *archive) entries() map[string]string {
	a.mutex.Lock()
	defer a.mutex.Unlock()
	entries := map[string]string{a.name + "/": ""}
	for _, pod := range a.pods {
		entries[a.name+"/pods/"] = ""
		entries[a.name+"/"+podDirectory(pod)+"/"] = ""
	}
	for path, text := range a.files {
		entries[a.name+"/"+path] = text
	}
	return entries
}

// writeTo writes the archive as tar.gz. Only the user who extracts it can read its files.
func (a *archive) writeTo(ctx context.Context, out io.Writer, now time.Time) error {
	compressed := gzip.NewWriter(out)
	packed := tar.NewWriter(compressed)
	entries, modified := a.entries(), now.Truncate(time.Second) // tar warns about a time that is rounded up into the future
	for _, path := range slices.Sorted(maps.Keys(entries)) {
		header := tar.Header{Typeflag: tar.TypeReg, Name: path, Mode: 0o600, Size: int64(len(entries[path])), ModTime: modified}
		if strings.HasSuffix(path, "/") {
			header.Typeflag, header.Mode = tar.TypeDir, 0o700
		}
		if err := errors.Join(ctx.Err(), packed.WriteHeader(&header)); err != nil {
			return err
		}
		if _, err := io.WriteString(packed, entries[path]); err != nil {
			return err
		}
	}
	return errors.Join(packed.Close(), compressed.Close())
}
