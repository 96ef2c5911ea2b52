package inject

import (
	"context"
	"slices"
	"strings"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/inject/change"
	"etcd-usher/plugin/internal/inject/library"
	"etcd-usher/plugin/internal/inject/manifest"
	"etcd-usher/plugin/internal/inject/plan"
)

// format is a value of --output.
type format string

const (
	allManifests format = "manifests"
	onlyPatches  format = "patches"
	onlyObjects  format = "objects"
)

// injection connects the steps. Its only I/O is that of the renderer.
type injection struct {
	options  plan.Options
	image    string
	renderer library.Renderer
}

// prepared is an input that can get the agent. Its documents are not changed yet.
type prepared struct {
	documents []*manifest.Document
	jobs      []change.Job
	unchanged []string // a message for each StatefulSet that has the agent already
}

// prepare returns an error that is a complete message, unless the manifests can be changed.
func (in injection) prepare(ctx context.Context, input string) (prepared, error) {
	// A large input takes seconds to parse.
	result, err := cli.Await(ctx, func() (prepared, error) { return in.decide(input) })
	if err != nil || len(result.jobs) == 0 {
		return result, err
	}
	requests := make([]library.Request, len(result.jobs))
	for i, job := range result.jobs {
		requests[i] = change.Request(job.Set, job.Options)
	}
	rendered, err := in.renderer.Render(ctx, requests)
	if err != nil {
		return prepared{}, err
	}
	for i, parts := range rendered {
		result.jobs[i].Parts = parts
	}
	return result, nil
}

// decide returns jobs that lack their parts.
func (in injection) decide(input string) (prepared, error) {
	documents, err := manifest.Parse(input)
	if err != nil {
		return prepared{}, cli.Failf("%v.", err)
	}
	decided, err := plan.Make(documents, in.options)
	if err != nil {
		return prepared{}, cli.Failf("%v.", err)
	}
	if len(decided.Refusals) > 0 {
		causes := "\n" + strings.Join(decided.Refusals, "\n")
		return prepared{}, cli.Refusef("the agent was not added:%s", strings.ReplaceAll(causes, "\n", "\n  - "))
	}
	result := prepared{documents: documents, unchanged: decided.Unchanged}
	for _, set := range decided.Sets {
		result.jobs = append(result.jobs, change.Job{Set: set, Options: in.options, Image: in.image})
	}
	return result, nil
}

// apply changes the documents, and returns the output and the lines for the user. Call it only once.
func (p prepared) apply(wanted format) (output string, summary []string, err error) {
	summary = slices.Clone(p.unchanged)
	var added []manifest.Object
	for _, job := range p.jobs {
		result := job.Apply()
		added, summary = append(added, result.Added...), append(summary, result.Summary...)
	}
	if err = manifest.Err(p.documents); err == nil {
		output, err = p.print(wanted, added)
	}
	if err != nil {
		return "", nil, cli.Failf("%v.", err)
	}
	return output, summary, nil
}

func (p prepared) print(wanted format, added []manifest.Object) (string, error) {
	if wanted == onlyPatches {
		return manifest.PrintPatches(p.documents)
	}
	objects, err := manifest.PrintObjects(added)
	if err != nil || wanted == onlyObjects {
		return objects, err
	}
	documents, err := manifest.PrintDocuments(p.documents)
	return documents + objects, err
}
