package inject

// This file is --adoption: it reads the file into the flags, and writes it after a check.

import (
	"errors"
	"io"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"

	"etcd-usher/plugin/internal/backup"
	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/inject/adoption"
	"etcd-usher/plugin/internal/inject/check"
	"etcd-usher/plugin/internal/inject/plan"
)

const (
	clusterIDVariable = "USHER_EXPECT_CLUSTER_ID"
	locationVariable  = "USHER_SNAPSHOT_TO"
	namespaceVariable = "USHER_SNAPSHOT_NAMESPACE"
)

// loadAdoption puts the file's flags before those of the command line. It returns nil if --check is to create the file.
func (i *inject) loadAdoption() (*adoption.File, error) {
	text, err := readAtMost(i.adoptionFile, adoption.MaxBytes)
	switch isNew := errors.Is(err, fs.ErrNotExist) || (err == nil && len(text) == 0); {
	case isNew && i.mode == checkCluster:
		return nil, backup.CheckOutputFile(i.adoptionFile)
	case isNew:
		return nil, cli.Failf("the adoption file %s is missing or empty. Check its path, or create it with `kubectl usher inject --check --adoption %[1]s`.", i.adoptionFile)
	case err != nil:
		return nil, cli.Failf("cannot read the adoption file: %v.", err)
	}
	file, err := adoption.Parse(text)
	if err != nil {
		return nil, cli.Failf("cannot use %s: %v. Correct it, or choose another file for --adoption.", i.adoptionFile, err)
	}
	if i.selection.Set != "" && i.selection.Set != file.StatefulSet {
		return nil, cli.Usagef("%s is for the StatefulSet %s, not %s.", i.adoptionFile, file.StatefulSet, i.selection.Set)
	}
	i.selection.Set = file.StatefulSet
	if err := i.prepend(file.Flags); err != nil {
		return nil, cli.Failf("cannot use the flags in %s: %v", i.adoptionFile, err)
	}
	return &file, nil
}

func readAtMost(name string, limit int64) ([]byte, error) {
	file, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	text, err := io.ReadAll(io.LimitReader(file, limit+1))
	if int64(len(text)) > limit {
		return nil, errors.New(name + " exceeds 1 MiB")
	}
	return text, err
}

// adopted returns the options with what the adoption file adds. `file` is nil before the first check.
func (f *flags) adopted(file *adoption.File) plan.Options {
	options := f.options
	options.IsAdoption = f.mode == checkCluster || !f.isNewCluster
	if file == nil {
		return options
	}
	options.Saved = file.Etcd
	if f.mode != checkCluster && !f.isNewCluster {
		options.Env = map[string]string{clusterIDVariable: file.ClusterID}
		// The agent has to compare the namespaces, because Helm does not tell a post-renderer that of the release.
		if f.usesLocationOf(file) {
			options.Env[namespaceVariable] = file.Namespace
		}
		maps.Copy(options.Env, f.options.Env)
	}
	return options
}

func (f *flags) usesLocationOf(file *adoption.File) bool {
	location := strings.TrimRight(f.options.Env[locationVariable], "/")
	return file != nil && location != "" && slices.ContainsFunc(file.Flags, func(flag string) bool {
		return strings.TrimRight(flag, "/") == "--env="+locationVariable+"="+location
	})
}

// refuseSharedLocation keeps a new cluster from writing into the backups of the one that the file describes.
func (f *flags) refuseSharedLocation(file *adoption.File) error {
	if f.usesLocationOf(file) && f.isNewCluster && f.mode != checkCluster && !f.options.HasChecked("location") {
		return cli.Refusef("the new cluster would write its backups to %s, as the cluster of %s does. Choose a location without backups, "+
			"and pass it with --env=USHER_SNAPSHOT_TO=LOCATION. If no other cluster uses this one, pass --checked=location.",
			f.options.Env[locationVariable], f.adoptionFile)
	}
	return nil
}

// refuseUnsavedFlags refuses what the file must not have.
func (f *flags) refuseUnsavedFlags() error {
	for _, name := range slices.Sorted(maps.Keys(f.options.Env)) {
		switch {
		case name == clusterIDVariable:
			return cli.Usagef("the adoption file has the cluster ID, so --env cannot set %s. For another cluster, pass --new-cluster.", name)
		case f.mode == checkCluster && plan.IsSecret(name, f.options.Env[name]):
			return cli.Usagef("--env would write the secret in %s into the adoption file. Use --s3-secret, --password-secret or --mount.", name)
		}
	}
	return nil
}

// staleRefusal returns nil unless the chart has changed in a way that nobody has looked at. A check can look by itself
// if the chart starts etcd directly, or if etcd still runs without the agent.
func (in injection) staleRefusal(set *plan.Set) error {
	if !in.options.IsSavedStale || in.options.HasChecked("script") {
		return nil
	}
	changed := strings.Join(set.Chart.Fingerprint().ChangesSince(in.adopted.Chart), ", ")
	isReplaced := in.options.Saved != nil || in.options.Command != ""
	switch {
	case !in.options.IsForCheck:
		return cli.Refusef("the agent was not added: the chart starts etcd differently than when %s was saved. These parts have changed: %s. "+
			"Pass these manifests to `kubectl usher inject --check --adoption %[1]s`.", in.adoptionFile, changed)
	case isReplaced && len(in.options.Running[set.Document.Name].Members) == 0:
		return cli.Refusef("the chart starts etcd differently than when %s was saved. These parts have changed: %s. "+
			"etcd runs with the command of that file, so the check cannot observe their effect. "+
			"Write each changed setting of etcd into the file, and repeat the check with --checked=script.", in.adoptionFile, changed)
	}
	return nil
}

// adoptionOf returns what the check needs to save the file.
func (i *inject) adoptionOf(job injection, set *plan.Set) *check.Adoption {
	file := adoption.File{StatefulSet: set.Document.Name, Etcd: set.Start, Chart: set.Chart.Fingerprint()}
	words := append([]string{"--image=" + i.image}, i.words...)
	if set.LearnedUser != "" {
		words = append(words, "--run-as-user="+set.LearnedUser)
	}
	file.Flags = flagsToSave(words)
	result := &check.Adoption{File: i.adoptionFile, Save: func(namespace, clusterID string) error {
		file.Namespace, file.ClusterID = namespace, clusterID
		text, err := file.Text()
		if err == nil {
			err = os.WriteFile(i.adoptionFile, text, 0o644)
		}
		if err != nil {
			return cli.Failf("cannot save the adoption file: %v.", err)
		}
		return nil
	}}
	if i.usesLocationOf(job.adopted) {
		result.LocationOwner = job.adopted.Namespace
	}
	if job.adopted != nil && !i.isNewCluster {
		result.Namespace, result.ClusterID = job.adopted.Namespace, job.adopted.ClusterID
	}
	return result
}

// flagsToSave keeps the last value of each setting. It omits the confirmations that hold for only one check.
func flagsToSave(words []string) []string {
	once := []string{"script", "location"}
	if !slices.ContainsFunc(words, func(word string) bool { return strings.HasPrefix(word, "--command=") }) {
		once = append(once, "flags") // only --command is compared with the script in every rendering
	}
	var saved []string
	for _, word := range words {
		flag, value, _ := strings.Cut(word, "=")
		switch flag {
		case "--checked":
			for what := range strings.SplitSeq(value, ",") {
				if !slices.Contains(once, what) {
					saved = replaceOrAppend(saved, "--checked="+what, "")
				}
			}
		case "--mount":
			saved = replaceOrAppend(saved, word, "")
		case "--env":
			name, _, _ := strings.Cut(value, "=")
			saved = replaceOrAppend(saved, word, "--env="+name+"=")
		default:
			saved = replaceOrAppend(saved, word, flag+"=")
		}
	}
	return saved
}

// replaceOrAppend replaces an equal word, or one with the prefix unless that is empty.
func replaceOrAppend(words []string, word, prefix string) []string {
	index := slices.IndexFunc(words, func(other string) bool { return other == word || (prefix != "" && strings.HasPrefix(other, prefix)) })
	if index < 0 {
		return append(words, word)
	}
	return slices.Replace(words, index, index+1, word)
}
