// Package adoption is the file of `inject --adoption`. It has the result of a check and all flags, so that every later
// rendering needs only that file. It does no I/O.
//
// Users commit the file, so every later release must read each version. docs/drop-in.md describes it.
package adoption

import (
	"errors"
	"fmt"
	"regexp"
	"strings"

	"sigs.k8s.io/yaml"

	"etcd-usher/plugin/internal/inject/startup"
)

// MaxBytes limits the size of the file.
const MaxBytes = 1 << 20

const version = 1

// File describes the adoption of one StatefulSet.
type File struct {
	StatefulSet string         `json:"statefulSet"`
	Namespace   string         `json:"namespace"` // in which the check ran; may be empty
	ClusterID   string         `json:"clusterID"` // hexadecimal
	Flags       []string       `json:"flags"`     // each as --NAME=VALUE
	Etcd        *startup.Start `json:"etcd"`      // nil if the chart's command or --command starts etcd
	Chart       Fingerprint    `json:"chart"`
}

var clusterID = regexp.MustCompile(`^[0-9a-f]{1,16}$`)

// Parse reads a file. An error is a clause that names the cause.
func Parse(text []byte) (File, error) {
	var header struct {
		Version   int `json:"version"`
		ClusterID any `json:"clusterID"` // without quotes, YAML takes 1e5 for 100000
	}
	var content struct {
		Version int `json:"version"`
		File
	}
	switch err := yaml.Unmarshal(text, &header); {
	case err != nil:
		return File{}, fmt.Errorf("it is not one YAML object: %s", causeOf(err))
	case header.Version == 0:
		return File{}, errors.New("it has no version, so it is no adoption file")
	case header.Version != version:
		return File{}, fmt.Errorf("it has version %d, which needs a newer plugin", header.Version)
	}
	id, _ := header.ClusterID.(string)
	switch err := yaml.UnmarshalStrict(text, &content); {
	case !clusterID.MatchString(id) || strings.Trim(id, "0") == "":
		return File{}, errors.New("its clusterID is missing, or is no hexadecimal number in quotes")
	case err != nil:
		return File{}, errors.New(causeOf(err))
	case content.StatefulSet == "" || len(content.Chart.Digests) == 0:
		return File{}, errors.New("it lacks statefulSet or chart")
	case content.Etcd != nil:
		return content.File, validateStart(*content.Etcd)
	}
	return content.File, nil
}

var (
	flagWithSpace = regexp.MustCompile(`^-[^=]*\s`)
	shellVariable = regexp.MustCompile(`\$[A-Za-z_{]`)
)

// validateStart finds the usual mistakes of an edit.
func validateStart(start startup.Start) error {
	if !startup.IsMember(start.Command) {
		return errors.New("its etcd.command does not begin with etcd's program")
	}
	for _, word := range start.Command[1:] {
		flag, _, _ := strings.Cut(word, "=")
		if _, isVariable := start.Variables[startup.VariableOf(strings.TrimLeft(flag, "-"))]; isVariable {
			return fmt.Errorf("it has %s both as a flag and as a variable, which etcd rejects", flag)
		}
		if flagWithSpace.MatchString(word) {
			return fmt.Errorf("its flag %s needs an equals sign before the value", strings.Fields(word)[0])
		}
	}
	if strings.Contains(start.Line(), "$(?") {
		return errors.New("its etcd.command still has a mark such as $(?NAME)")
	}
	if shellVariable.MatchString(strings.ReplaceAll(start.Line(), "$$", "")) {
		return errors.New("no shell runs its etcd.command, so a variable must be written as $(NAME)")
	}
	return nil
}

// causeOf omits the steps of the YAML library from its error.
func causeOf(err error) string {
	return strings.NewReplacer("error converting YAML to JSON: ", "", "error unmarshaling JSON: ", "", "while decoding JSON: ", "",
		"json: ", "", "yaml: ", "").Replace(err.Error())
}

// Text returns the file with its comments.
func (f File) Text() ([]byte, error) {
	type section struct {
		comment string
		fields  map[string]any
	}
	sections := []section{
		{"Written by `kubectl usher inject --check --adoption FILE`. Commit it, and pass it with --adoption in every upgrade.",
			map[string]any{"version": version, "statefulSet": f.StatefulSet}},
		{"Only pods in this namespace write to the backup location of this file.", map[string]any{"namespace": f.Namespace}},
		{"A pod without this cluster's data joins this cluster, or waits. Only --new-cluster lets it bootstrap another.",
			map[string]any{"clusterID": f.ClusterID}},
		{"The flags of `inject`. You can edit them. Those on its command line come after these.",
			map[string]any{"flags": f.Flags}},
	}
	if f.Etcd != nil {
		sections = append(sections, section{"How etcd ran before the agent. This replaces the chart's script, so change etcd's settings here.",
			map[string]any{"etcd": f.Etcd}})
	}
	sections = append(sections, section{"How the chart started etcd. If that changes, `inject` refuses until you run the check again.",
		map[string]any{"chart": f.Chart}})

	var texts []string
	for _, each := range sections {
		fields, err := yaml.Marshal(each.fields)
		if err != nil {
			return nil, err
		}
		texts = append(texts, "# "+each.comment+"\n"+string(fields))
	}
	return []byte(strings.Join(texts, "\n")), nil
}
