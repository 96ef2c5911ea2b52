// Package backup has what the commands that read or write a backup share: their flags, the private keys, the agent's
// standard input, and snapshot files on this machine.
package backup

import (
	"regexp"
	"strings"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/command"
)

// Options select a backup's cluster, the moment in its history, and its private keys. An empty field was not given.
type Options struct {
	ToRevision  string // never set together with ToTime
	ToTime      string
	FromCluster string
	KeyFile     string // "-" is standard input

	privateKeys []string // set by ReadKeys
}

// IsLocation is true for s3://BUCKET/PREFIX and for file:DIR in the pods. Any other source is a file on this machine.
func IsLocation(source string) bool { return IsS3(source) || strings.HasPrefix(source, "file:") }

// IsS3 is true for a location in an object store.
func IsS3(source string) bool { return strings.HasPrefix(source, "s3://") }

// ToRevisionFlag is --to-revision.
func (o *Options) ToRevisionFlag() command.Flag {
	return command.Flag{Name: "to-revision", Value: "N", Help: "use the keys as they were at revision N", Set: o.setToRevision}
}

// ToTimeFlag is --to-time.
func (o *Options) ToTimeFlag() command.Flag {
	return command.Flag{
		Name: "to-time", Value: "TIME", Set: o.setToTime,
		Help: "use the keys as they were just before TIME, such as\n2026-12-31T23:59:00Z; needs continuous backup",
	}
}

// FromClusterFlag is --from-cluster.
func (o *Options) FromClusterFlag() command.Flag {
	return command.Flag{
		Name: "from-cluster", Value: "ID", Set: StoreNonEmpty("--from-cluster", &o.FromCluster),
		Help: "the cluster whose backups are read, if the location has several",
	}
}

// DecryptionKeyFlag is --decryption-key. A command that has it calls ReadKeys.
func (o *Options) DecryptionKeyFlag() command.Flag {
	return command.Flag{
		Name: "decryption-key", Value: command.File, Set: StoreNonEmpty("--decryption-key", &o.KeyFile),
		Help: "the age private key of an encrypted backup; - is standard input",
	}
}

// StoreNonEmpty returns a Flag.Set that rejects an empty value. Such a value, as from an unset shell variable, must not
// select the default, which is the newest change.
func StoreNonEmpty(flag string, target *string) func(string) error {
	return func(value string) error {
		if value == "" {
			return cli.Usagef("%s needs a value.", flag)
		}
		*target = value
		return nil
	}
}

var revision = regexp.MustCompile(`^0*[1-9][0-9]*$`)

// CheckRevision returns a usage error unless the flag's value is a positive decimal number.
func CheckRevision(flag, value string) error {
	if !revision.MatchString(value) {
		return cli.Usagef("%s takes a revision in digits only, such as 4711.", flag)
	}
	return nil
}

func (o *Options) setToRevision(value string) error {
	if err := StoreNonEmpty("--to-revision", &o.ToRevision)(value); err != nil {
		return err
	}
	if err := CheckRevision("--to-revision", value); err != nil {
		return err
	}
	return o.refuseTwoMoments()
}

func (o *Options) setToTime(value string) error {
	if err := StoreNonEmpty("--to-time", &o.ToTime)(value); err != nil {
		return err
	}
	return o.refuseTwoMoments()
}

func (o *Options) refuseTwoMoments() error {
	if o.ToRevision != "" && o.ToTime != "" {
		return cli.Usagef("--to-revision and --to-time cannot be combined.")
	}
	return nil
}

// HasMoment is true if --to-revision or --to-time was given.
func (o *Options) HasMoment() bool { return o.ToRevision != "" || o.ToTime != "" }

// GivenFlag returns the name of one of these flags that was given, with its dashes, or nothing if none was.
func (o *Options) GivenFlag() string {
	switch {
	case o.ToRevision != "":
		return "--to-revision"
	case o.ToTime != "":
		return "--to-time"
	case o.FromCluster != "":
		return "--from-cluster"
	case o.KeyFile != "":
		return "--decryption-key"
	}
	return ""
}
