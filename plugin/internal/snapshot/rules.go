package snapshot

import (
	"bytes"
	"cmp"
	"slices"
	"strings"

	"etcd-usher/plugin/internal/backup"
	"etcd-usher/plugin/internal/cli"
)

const (
	save   = "save"
	list   = "list"
	verify = "verify"
)

func actions() []string { return []string{save, list, verify} }

// request is a valid command line.
type request struct {
	action  string
	place   string // a file or a location; empty is the default
	isLocal bool   // the place is a file on this machine; never true for list
}

func parseRequest(operands []string, options *backup.Options) (request, error) {
	if len(operands) == 0 {
		return request{}, cli.Usagef("snapshot needs an action: save, list or verify.")
	}
	action, place := operands[0], ""
	if len(operands) > 1 {
		place = operands[1]
	}
	isLocal := namesLocalFile(action, place)
	var err error
	switch {
	case action == "restore":
		err = cli.Usagef(`snapshot has no action "restore". Did you mean "kubectl usher restore --from %s"?`, cmp.Or(place, "SNAPSHOT"))
	case !slices.Contains(actions(), action):
		err = cli.Usagef(`unknown action "%s": save, list or verify.%s`, action, cli.Suggest(action, actions()))
	case len(operands) > 2:
		err = cli.Usagef(`"%s": snapshot %s takes one file or location.`, operands[2], action)
	case place == "-" || (strings.Contains(place, "://") && !backup.IsS3(place)):
		err = cli.Usagef(`"%s" is neither a file, s3://BUCKET/PREFIX nor file:DIR.`, place)
	case options.KeyFile != "" && action != verify:
		err = cli.Usagef("snapshot %s needs no private key: --decryption-key is only for verify.", action)
	case options.FromCluster != "" && (action != verify || (place != "" && !backup.IsLocation(place))):
		err = cli.Usagef("--from-cluster is only for verify, with a backup location.")
	case action == list && isLocal:
		err = cli.Usagef(`"%s" is not a backup location: use s3://BUCKET/PREFIX, or file:DIR in the pods.`, place)
	default:
		return request{action: action, place: place, isLocal: isLocal}, nil
	}
	return request{}, err
}

// namesLocalFile is false for a path that ends with a slash, unless it is to be written: that is a directory in the pods.
func namesLocalFile(action, place string) bool {
	if backup.IsLocation(place) {
		return false
	}
	return action == save || (place != "" && !strings.HasSuffix(place, "/"))
}

// inPods turns a plain path into a location. A value from the cluster must never name a file on this machine.
func inPods(place string) string {
	if backup.IsLocation(place) {
		return place
	}
	return "file:" + place
}

// signatureBytes is the length of the beginning of a file that isEncoded needs.
const signatureBytes = 4

// isEncoded recognizes the beginning of an age file and of a gzip file.
func isEncoded(beginning []byte) bool {
	return bytes.HasPrefix(beginning, []byte("age-")) || bytes.HasPrefix(beginning, []byte{0x1f, 0x8b})
}
