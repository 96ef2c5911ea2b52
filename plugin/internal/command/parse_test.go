package command

import (
	"context"
	"fmt"
	"io"
	"strings"
	"testing"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/kubectl"
)

// example is a program with one command, which prints what it has received.
type example struct {
	Program
	out, err strings.Builder
}

func newExample() *example {
	e := &example{}
	e.Env = NewEnv(cli.Streams{Out: &e.out, Err: &e.err})
	e.Env.Kubectl.Fake = func(_ context.Context, process kubectl.Process) error {
		_, err := io.WriteString(process.Stdout, "pod/etcd-0\npod/web-abc\npod/"+strings.Join(process.Args[:4], "")+"-1\n")
		return err
	}
	var namespace, from string
	join := "unset"
	e.Sections = []Section{{Title: "commands", Commands: []*Command{{
		Name: "migrate", Aliases: []string{"move"}, Mistaken: []string{"transfer"}, Summary: "migrate etcd", Help: "usage\n",
		Operand: OneOperand(Pod),
		Groups: []Group{{Title: "flags", Flags: []Flag{
			{Name: "namespace", Short: "n", Value: Namespace, Help: "first line\nsecond line", Set: StoreText(&namespace)},
			{Name: "from", Value: Context, Set: StoreText(&from)},
			{Name: "join", Value: "ID", IsValueOptional: true, Set: StoreText(&join)},
			{Name: "gone", Value: Pod + ",...", Set: StoreText(new(string))},
			e.Env.DryRunFlag(""),
		}}, e.Env.OutputFlags()},
		Run: func(_ context.Context, operands []string) error {
			e.Env.Sayf("%s|%s|%s|%v|%v|%q|%q", namespace, from, join, e.Env.DryRun, e.Env.Yes, e.Env.Kubectl.Flags, operands)
			return nil
		},
	}}}}
	return e
}

func TestFlagsStandAnywhere(t *testing.T) {
	for line, want := range map[string]string{
		"migrate -n prod --from west":                `prod|west|unset|false|false|[]|[]`,
		"-nprod --from-context=west move":            `prod|west|unset|false|false|[]|[]`,
		"--dry-run -n=prod migrate -y etcd-0":        `prod||unset|true|true|[]|["etcd-0"]`,
		"-n migrate migrate --dry-run=false":         `migrate||unset|false|false|[]|[]`,
		"migrate --join etcd-0":                      `||true|false|false|[]|["etcd-0"]`,
		"migrate --join= etcd-0":                     `|||false|false|[]|["etcd-0"]`,
		"migrate --join=c1 -- --from":                `||c1|false|false|[]|["--from"]`,
		"--as me migrate -s x --disable-compression": `||unset|false|false|["--as=me" "--server=x" "--disable-compression"]|[]`,
	} {
		e := newExample()
		if code := e.Run(strings.Fields(line)); code != cli.Success || e.out.String() != want+"\n" {
			t.Errorf("%s: exit code %d, output %q, errors %q", line, code, e.out.String(), e.err.String())
		}
	}
}

func TestAWrongCommandLineRunsNothing(t *testing.T) {
	for line, want := range map[string]string{
		"":                         "no command was given",
		"migarte":                  `unknown command "migarte". Did you mean "migrate"?`,
		"transfer":                 `Did you mean "migrate"?`,
		"move --form west":         `--form: no such flag for migrate. Did you mean "--from"?`,
		"move -x":                  "-x: no such flag",
		"move ---":                 "---: no such flag",
		"move -namespace prod":     "-namespace: a long flag begins with two dashes: --namespace.",
		"move -n":                  "-n needs a value.\nSee `kubectl usher migrate --help`.",
		"move --from --dry-run":    "--from needs a value",
		"move --dry-run=client":    "--dry-run takes no value",
		"move -o yaml":             `"yaml" is not allowed: use table or json`,
		"move --output=table|json": "is not allowed",
	} {
		e := newExample()
		if code := e.Run(strings.Fields(line)); code != cli.Usage || e.out.Len() > 0 || !strings.Contains(e.err.String(), want) {
			t.Errorf("%s: exit code %d, output %q, errors %q", line, code, e.out.String(), e.err.String())
		}
	}
}

func TestEveryWayToAskForHelp(t *testing.T) {
	want := fmt.Sprintf("usage\n\nflags:\n  -n, --namespace NAMESPACE    first line\n%31ssecond line\n", "")
	for _, line := range []string{"help migrate", "move help", "-n prod migrate --wrong -h", "--help migrate"} {
		e := newExample()
		if code := e.Run(strings.Fields(line)); code != cli.Success || !strings.HasPrefix(e.out.String(), want) {
			t.Errorf("%s: exit code %d, output %q", line, code, e.out.String())
		}
	}
}

func TestCompletion(t *testing.T) {
	for line, want := range map[string]string{
		"":                                  "migrate :4",
		"mo":                                "move :4",
		"help m":                            "migrate :4",
		"nothing ":                          ":4",
		"move --d":                          "--dry-run --disable-compression :4",
		"move --ye":                         ":4",
		"move -o ":                          "table json :4",
		"move --kubeconfig ":                ":0",
		"move -n a --from b etcd-0 ":        ":4",
		"-n a move --from b -y ":            "etcd-0 --contextb--namespacea-1 :4",
		"move -n a --from b --gone=db-0,et": "db-0,etcd-0 :4",
	} {
		e := newExample()
		code := e.Complete(strings.Split(line, " "))
		var names []string
		for candidate := range strings.Lines(e.out.String()) {
			names = append(names, strings.Fields(candidate)[0])
		}
		if got := strings.Join(names, " "); code != cli.Success || got != want {
			t.Errorf("%q: exit code %d, candidates %q, want %q", line, code, got, want)
		}
	}
}
