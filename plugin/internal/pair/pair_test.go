package pair

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/command"
	"etcd-usher/plugin/internal/kubectl"
)

// targetCluster is a kubectl whose StatefulSets are given as "NAME" or "NAME<SOURCE".
type targetCluster struct {
	sets                []string
	listError, getError string
}

func (c targetCluster) run(_ context.Context, process kubectl.Process) error {
	var output, failure string
	objects := map[string]string{}
	var items []string
	for _, set := range c.sets {
		name, source, _ := strings.Cut(set, "<")
		objects[name] = fmt.Sprintf(`{"metadata":{"name":%q,"annotations":{%q:%q}}}`, name, FromSetAnnotation, source)
		items = append(items, objects[name])
	}
	switch at := slices.Index(process.Args, "statefulset"); {
	case slices.Contains(process.Args, "current-context"):
		output = "current\n"
	case at >= 0:
		output, failure = objects[process.Args[at+1]], c.getError
	default:
		output, failure = `{"items":[`+strings.Join(items, ",")+`]}`, c.listError
	}
	if failure != "" {
		return &kubectl.Error{Program: "kubectl", ExitCode: 1, Stderr: failure}
	}
	_, err := io.WriteString(process.Stdout, output)
	return err
}

// selectPair returns the command for the selected sites, without its first words, or the error.
func selectPair(line string, cluster targetCluster) (cli.Code, string) {
	var output strings.Builder
	env := command.NewEnv(cli.Streams{Out: &output, Err: &output})
	env.Kubectl.Fake = cluster.run
	selection := &Selection{Env: env}
	run := func(ctx context.Context, _ []string) error {
		sites, err := selection.Contexts(ctx)
		if err != nil {
			return err
		}
		if sites, err = selection.FindSets(ctx, sites); err != nil {
			return err
		}
		env.Say(strings.TrimPrefix(sites.UsherCommand("test"), "kubectl usher test "))
		return sites.RefuseSameSet()
	}
	test := &command.Command{Name: "test", Groups: []command.Group{selection.Flags()}, Run: run}
	program := command.Program{Env: env, Sections: []command.Section{{Commands: []*command.Command{test}}}}
	code := program.Run(strings.Fields("test " + line))
	return code, strings.TrimSpace(output.String())
}

func TestSelection(t *testing.T) {
	const both, forbidden = "--from west --to east", "Error from server (Forbidden): statefulsets.apps is forbidden"
	twoTargets := targetCluster{sets: []string{"a<old-a", "b<old-b", "web"}}
	for _, test := range []struct {
		name, line string
		cluster    targetCluster
		code       cli.Code
		want       string // the whole output after a success, and otherwise a part of it
	}{
		{name: "defaults", line: both, want: both},
		{name: "a later flag wins", line: both + " -n a --to-namespace b", want: both + " --from-namespace a --to-namespace b"},
		{name: "two sets", line: "--from-set db", want: "--from current --to current --from-set db"},
		{name: "two namespaces", line: "--to-namespace b", want: "--from current --to current --to-namespace b"},
		{name: "one context", line: "--context c --to-set b --token t", want: "--token=TOKEN --from c --to c --to-set b"},
		{name: "no contexts", line: "-n a", code: cli.Usage, want: "--from and --to are required"},
		{name: "only --from", line: "--from west --from-set db", code: cli.Usage, want: "--from and --to are required"},
		{name: "--context and --to", line: "--context c --to east", code: cli.Usage, want: "cannot be combined"},
		{name: "one token for two contexts", line: both + " --token t", code: cli.Usage, want: "would apply to all contexts"},
		{name: "the same set", line: "--context c", code: cli.Usage, want: "the same StatefulSet etcd"},

		{name: "one target", line: both, cluster: targetCluster{sets: []string{"web", "a<db"}}, want: both + " --from-set db --to-set a"},
		{name: "two targets", line: both, cluster: twoTargets, code: cli.Refused, want: "--to-set (a, b)"},
		{name: "the source selects", line: both + " --from-set old-b", cluster: twoTargets, want: both + " --from-set old-b --to-set b"},
		{name: "the target selects", line: both + " --to-set a", cluster: twoTargets, want: both + " --from-set old-a --to-set a"},
		{name: "no target of this source", line: both + " --from-set x", cluster: twoTargets, want: both + " --from-set x"},
		{name: "no permission to list", line: both, cluster: targetCluster{sets: []string{"etcd<db"}, listError: forbidden},
			want: both + " --from-set db"},
		{name: "a failed list", line: both, cluster: targetCluster{listError: "timeout"}, code: cli.Failed, want: "timeout"},
		{name: "a failed get", line: both, cluster: targetCluster{getError: forbidden}, code: cli.Failed, want: "forbidden"},
		{name: "named sets need no read", line: both + " --from-set a --to-set b", cluster: targetCluster{listError: "x", getError: "x"},
			want: both + " --from-set a --to-set b"},
	} {
		t.Run(test.name, func(t *testing.T) {
			code, output := selectPair(test.line, test.cluster)
			if code != test.code || !strings.Contains(output, test.want) || (code == cli.Success && output != test.want) {
				t.Errorf("got %d and %q, want %d and %q", code, output, test.code, test.want)
			}
		})
	}
}
