// Package command describes the plugin's commands and flags. The parser, --help and completion all use that one
// description, so they cannot disagree.
package command

import (
	"slices"
	"strings"

	"etcd-usher/plugin/internal/cli"
)

// Kind names the value of a flag or an operand in --help. "a|b" allows only those words. The constants below are
// completed, also as a list such as "POD,...". Any other word is only a name.
type Kind string

// The kinds that completion knows.
const (
	NoValue     Kind = ""
	Context     Kind = "CONTEXT"
	Namespace   Kind = "NAMESPACE"
	StatefulSet Kind = "STATEFULSET"
	Pod         Kind = "POD"
	File        Kind = "FILE"
	Snapshot    Kind = "SNAPSHOT"
)

func (k Kind) choices() []string {
	if !strings.Contains(string(k), "|") {
		return nil
	}
	return strings.Split(string(k), "|")
}

// Flag is one flag of a command.
type Flag struct {
	Name  string // without dashes
	Short string // one letter, or empty
	Value Kind
	// IsValueOptional allows the flag alone, for which Set gets Alone. A value then has to follow an equals sign.
	IsValueOptional bool
	Help            string // a newline continues it on the next line
	// Set is called for each occurrence, in the order of the command line. Without a value, it gets "".
	Set func(value string) error
}

// Alone is the value of a flag whose optional value is omitted. It differs from an empty value, which an unset shell
// variable gives.
const Alone = "true"

// Group is a section of --help.
type Group struct {
	Title string // such as "flags"; a group without a title is accepted, but not listed or completed
	Flags []Flag
}

// StoreText returns a Flag.Set that keeps the last value.
func StoreText(target *string) func(string) error {
	return func(value string) error {
		*target = value
		return nil
	}
}

// StoreTrue returns a Flag.Set for a flag without a value.
func StoreTrue(target *bool) func(string) error {
	return func(string) error {
		*target = true
		return nil
	}
}

func (f Flag) needsValue() bool { return f.Value != NoValue && !f.IsValueOptional }

// take checks a value as pflag passes it: a flag without one has the value "true".
func (f Flag) take(value string) error {
	if !f.needsValue() {
		switch {
		case value == "false":
			return nil
		case value == "true" && !f.IsValueOptional:
			return f.Set("")
		case f.Value == NoValue:
			return cli.Usagef("--%s takes no value.", f.Name)
		}
	}
	if choices := f.Value.choices(); choices != nil && !slices.Contains(choices, value) {
		return cli.Usagef("--%s: \"%s\" is not allowed: use %s.", f.Name, value, strings.Join(choices, " or "))
	}
	return f.Set(value)
}
