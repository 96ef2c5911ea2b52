package inject

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/inject/check"
	given "etcd-usher/plugin/internal/inject/injecttest"
	"etcd-usher/plugin/internal/inject/manifest"
	"etcd-usher/plugin/internal/inject/plan"
)

func injectInto(input string, options plan.Options) (prepared, string, error) {
	job := injection{options: options, image: "usher:1", renderer: given.Library{}}
	result, err := job.prepare(context.Background(), input)
	if err != nil {
		return prepared{}, "", err
	}
	for _, each := range result.jobs {
		if subject, err := check.NewSubject(each); err == nil && subject.Name == "" {
			return prepared{}, "", fmt.Errorf("--check has no name for %s", each.Set.Document.Title())
		}
	}
	output, _, err := result.apply(allManifests)
	return result, output, err
}

// mayChange is true for the documents that the plan of a job names.
func (p prepared) mayChange(document *manifest.Document) bool {
	for _, job := range p.jobs {
		if document == job.Set.Document || document == job.Set.Service || slices.Contains(job.Set.IngressPolicies, document) {
			return true
		}
	}
	return false
}

// checkProperties fails unless the input gets a complete message, or else an output in which the unrelated documents
// keep their text and their order, and which a second run does not change. It returns the exit code.
func checkProperties(t *testing.T, input string, options plan.Options) cli.Code {
	t.Helper()
	result, output, err := injectInto(input, options)
	if err != nil {
		if message, isComplete := err.(*cli.Error); !isComplete || message.Message == "" {
			t.Fatalf("the error %v is not a complete message. The input is:\n%s", err, input)
		}
		return cli.CodeOf(err)
	}
	rest := output
	for _, document := range result.documents {
		isKept := true
		if !result.mayChange(document) {
			_, rest, isKept = strings.Cut(rest, "---\n"+document.Text)
		}
		if !isKept {
			t.Fatalf("%s has lost its text. The input is:\n%s", document.Title(), input)
		}
	}
	if _, again, err := injectInto(output, options); again != output {
		t.Fatalf("a second run gives the error %v and:\n%q\nThe first run gave:\n%q", err, again, output)
	}
	return cli.Success
}

// traits are those of real charts. Most combinations are accepted with one of optionSets.
var traits = []given.Change{
	given.TLS,
	given.RootPassword,
	given.Flag("wal-dir", "/data/$(ME)/wal"),
	given.Flag("initial-advertise-peer-urls", "http://$(ME):2380"),
	given.Flag("advertise-client-urls", "http://$(ME):2379"),
	given.Set("metadata: {name: kv, namespace: shop}"),
	given.Spec("updateStrategy: {rollingUpdate: {maxUnavailable: 2}}, ordinals: {start: 0}"),
	given.Pod("securityContext: {runAsUser: 7, fsGroup: 7}, serviceAccountName: own, initContainers: [{name: chown}]"),
	given.Container("name: exporter, image: exporter, ports: [{containerPort: 9100}]"),
	given.All(given.Etcd("envFrom: [{configMapRef: {name: settings}}]"), given.Add("ConfigMap", "settings", "data: {ETCD_LOG_LEVEL: warn}")),
	given.Add("NetworkPolicy", "kv", "spec: {ingress: [{ports: [{port: 2379}]}], egress: [{ports: [{port: 53}]}]}"),
	given.Job("etcdctl defrag"),
	given.Bitnami("10.7.3"),
}

var optionSets = []plan.Options{
	{},
	{Command: given.Command, Checked: []string{"flags", "data-dir"}},
	{Set: "kv", RunAsUser: "7", PasswordSecret: "root", Checked: []string{"service/peers", "ephemeral-data", "entrypoint", "hooks"}},
	{Mounts: []plan.MountOption{{Kind: "pvc", Name: "a", Path: "/a"}}, Env: map[string]string{"USHER_SNAPSHOT_TO": "file:/a"}},
}

// unrelated are documents whose text a parser would not reproduce.
var unrelated = []string{
	"",
	"# Source: empty.yaml\n",
	"# Source: a.yaml\nkind:   ConfigMap # inner\nmetadata: {name: a}\ndata:\n  z: |\n    ---\n    {{ fail }}\n  a: 'yes'\n",
	`{"kind": "Secret", "metadata": {"name": "b"}, "stringData": {"k": "\/\u00e9"}}` + "\n",
	"kind: Widget\nbase: &base {size: 0x10, big: 12345678901234567890}\nspec: *base\n",
	"kind: List\nitems: [{kind: Secret, metadata: {name: c}}, {kind: List, items: [{kind: Pod}]}]\n",
}

var oddValues = []string{"null", "''", "0", "-1", "1e30", "true", "[]", "{}", "[null]", "[{}]", "{a: b}", "$(ME)", "$(", "${X}", "/", "usher", `"\n---\n"`}

func pick[T any](random *rand.Rand, items []T) T { return items[random.IntN(len(items))] }

// damage replaces one value at any depth, and returns the result.
func damage(random *rand.Rand, value any, levels int) any {
	object, _ := value.(manifest.Object)
	list, _ := value.([]any)
	switch {
	case levels > 0 && len(object) > 0:
		// Most fields that matter are below these.
		keys := slices.Sorted(maps.Keys(object))
		for _, key := range []string{"spec", "template", "containers"} {
			if object[key] != nil {
				keys = append(keys, slices.Repeat([]string{key}, 2*len(object))...)
			}
		}
		key := pick(random, keys)
		object[key] = damage(random, object[key], levels-1)
	case levels > 0 && len(list) > 0:
		i := random.IntN(len(list))
		list[i] = damage(random, list[i], levels-1)
	default:
		return given.Parse[any](pick(random, oddValues))
	}
	return value
}

// generate returns a chart's output with some traits, some damage and some unrelated documents, as someone has saved it.
func generate(seed uint64) string {
	random := rand.New(rand.NewPCG(seed, 0))
	objects := given.Objects(slices.DeleteFunc(slices.Clone(traits), func(given.Change) bool { return random.IntN(4) > 0 })...)
	for range random.IntN(3) {
		damage(random, pick(random, []manifest.Object{objects[0], pick(random, objects)}), 3+random.IntN(7))
	}
	texts := []string{pick(random, unrelated), pick(random, unrelated)}
	for _, object := range objects {
		texts = append(texts, write(random, object))
	}
	random.Shuffle(len(texts), func(i, j int) { texts[i], texts[j] = texts[j], texts[i] })
	stream := pick(random, []string{"", "---\n", "\ufeff"}) + strings.Join(texts, pick(random, []string{"---\n", "--- # next\n", "...\n"}))
	return strings.ReplaceAll(stream, "\n", pick(random, []string{"\n", "\n", "\r\n"}))
}

func write(random *rand.Rand, object manifest.Object) string {
	if random.IntN(4) == 0 {
		return `{"kind": "List", "items": ` + manifest.JSON(object) + "}\n"
	}
	text, err := manifest.PrintObjects([]manifest.Object{object})
	if err != nil {
		panic(err)
	}
	return "# Source: chart.yaml\n" + strings.TrimPrefix(text, "---\n")
}

func TestPropertiesOfGeneratedCharts(t *testing.T) {
	const seeds = 400
	counts := map[cli.Code]int{}
	for seed := range seeds {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			counts[checkProperties(t, generate(uint64(seed)), optionSets[seed%len(optionSets)])]++
		})
	}
	if ran := counts[cli.Success] + counts[cli.Refused] + counts[cli.Failed]; ran == seeds && min(counts[cli.Success]/10, counts[cli.Refused], counts[cli.Failed]) < 10 {
		t.Errorf("the generator must reach each outcome often, but the exit codes are %v", counts)
	}
}

// FuzzInject runs with `go test -run '^$' -fuzz FuzzInject ./internal/inject`.
func FuzzInject(f *testing.F) {
	for seed := range 12 {
		f.Add(generate(uint64(seed)), uint8(seed))
	}
	for _, text := range unrelated {
		f.Add(given.Text()+"---\n"+text, uint8(0))
	}
	f.Fuzz(func(t *testing.T, input string, options uint8) {
		checkProperties(t, input, optionSets[int(options)%len(optionSets)])
	})
}
