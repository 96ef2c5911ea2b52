package backup

import (
	"strings"
	"testing"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/command"
)

// setFlags takes words of the form NAME=VALUE.
func setFlags(o *Options, line string) error {
	flags := map[string]command.Flag{}
	for _, flag := range []command.Flag{o.ToRevisionFlag(), o.ToTimeFlag(), o.FromClusterFlag(), o.DecryptionKeyFlag()} {
		flags[flag.Name] = flag
	}
	for word := range strings.FieldsSeq(line) {
		name, value, _ := strings.Cut(word, "=")
		if err := flags[name].Set(value); err != nil {
			return err
		}
	}
	return nil
}

func TestValidFlags(t *testing.T) {
	for _, row := range []struct{ line, given, forAgent string }{
		{"", "", ""},
		{"to-revision=1 to-revision=007", "--to-revision", "--to-revision=007"},
		{"to-time=noon from-cluster=c1", "--to-time", "--from-cluster=c1 --to-time=noon"},
		{"decryption-key=key from-cluster=c1", "--from-cluster", "--from-cluster=c1 --decryption-key=-"},
		{"decryption-key=key", "--decryption-key", "--decryption-key=-"},
	} {
		var options Options
		err := setFlags(&options, row.line)
		if forAgent := strings.Join(options.agentFlags(false), " "); err != nil || options.GivenFlag() != row.given || forAgent != row.forAgent {
			t.Errorf("%q: got %q and %q, %v", row.line, options.GivenFlag(), forAgent, err)
		}
	}
}

func TestInvalidFlags(t *testing.T) {
	for line, message := range map[string]string{
		"to-revision=":               "needs a value",
		"to-time=":                   "needs a value",
		"from-cluster=":              "needs a value",
		"decryption-key=":            "needs a value",
		"to-revision=0":              "takes a revision",
		"to-revision=4,711":          "takes a revision",
		"to-revision=7 to-time=noon": "cannot be combined",
		"to-time=noon to-revision=7": "cannot be combined",
	} {
		if err := setFlags(&Options{}, line); cli.CodeOf(err) != cli.Usage || !strings.Contains(err.Error(), message) {
			t.Errorf("%q: got %v, want %q", line, err, message)
		}
	}
}
