// Package values is `kubectl usher values`. It reads the source of a migration, and prints values of charts/etcd for
// the target. Only --prepare reads and copies Secrets (prepare.go). Without it, the file has commands that copy them.
//
// observe.go collects the facts, and render turns them into the file without any I/O.
package values

import (
	"cmp"
	"context"
	"io"
	"regexp"
	"strings"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/command"
)

const help = `usage: kubectl usher values --from CONTEXT [--to CONTEXT] [-n NAMESPACE] [FLAGS] >east.yaml

Reads the source of a migration, and prints values of charts/etcd for the target. Comments in the
output list what is left to do. It changes nothing, unless you add --prepare.
Without --values, it derives etcd's settings from the StatefulSet, and names what it leaves out.

examples:
  kubectl usher values --from west --to east --prepare -n prod >east.yaml
  kubectl usher values --from west --to east --values west.yaml --peer-cidrs 10.0.0.0/8 >east.yaml
`

type values struct {
	*command.Env
	from, to                   string // kubectl contexts; `to` is optional
	fromNamespace, toNamespace string
	fromSet                    string
	files                      []string
	peerCIDRs                  []string
	prepares                   bool
}

// Command describes the command.
func Command(env *command.Env) *command.Command {
	v := &values{Env: env}
	flags := command.Group{Title: "flags", Flags: []command.Flag{
		{Name: "values", Value: command.File, Help: "the source's values, if it is a release of charts/etcd; needs helm", Set: v.addFiles},
		{Name: "peer-cidrs", Value: "CIDR,...", Help: "for NetworkPolicies: the ranges that both sites' pods connect from", Set: v.addCIDRs},
		{Name: "prepare", Help: "also create the target's namespace, copy the Secrets that it needs,\nand let it through the source's NetworkPolicy",
			Set: command.StoreTrue(&v.prepares)},
		env.YesFlag("with --prepare: do not ask for confirmation"),
	}}
	return &command.Command{
		Name:    "values",
		Summary: "print Helm values for the target of a migration",
		Help:    help,
		Groups:  []command.Group{flags, v.siteFlags(), {Flags: env.OutputFlags().Flags}},
		Run:     v.run,
	}
}

func (v *values) siteFlags() command.Group {
	return command.Group{Title: "source and target flags", Flags: []command.Flag{
		{Name: "from", Value: command.Context, Help: "the kubectl context of the source", Set: command.StoreText(&v.from)},
		v.ContextFlag("the same as --from"),
		{Name: "to", Value: command.Context, Help: "the kubectl context of the target", Set: command.StoreText(&v.to)},
		{Name: "namespace", Short: "n", Value: command.Namespace, Help: "the namespace of the source (default: that of the context)",
			Set: command.StoreText(&v.fromNamespace)},
		{Name: "from-namespace", Value: command.Namespace, Help: "the same as --namespace", Set: command.StoreText(&v.fromNamespace)},
		{Name: "to-namespace", Value: command.Namespace, Help: "the namespace of the target (default: the same as the source's)",
			Set: command.StoreText(&v.toNamespace)},
		{Name: "from-set", Value: command.StatefulSet, Help: "the source (default: the only StatefulSet that runs etcd)",
			Set: command.StoreText(&v.fromSet)},
	}}
}

func (v *values) addFiles(list string) error {
	if list == "" {
		return nil
	}
	for file := range strings.SplitSeq(strings.TrimSuffix(list, ","), ",") {
		if !hasContent(file) {
			return cli.Usagef("the values file %s is missing, unreadable or empty. Do not redirect the output into it.", file)
		}
		v.files = append(v.files, file)
	}
	return nil
}

func (v *values) addCIDRs(list string) error {
	if list != "" || len(v.peerCIDRs) > 0 {
		v.peerCIDRs = append(v.peerCIDRs, strings.Split(list, ",")...)
	}
	return nil
}

var addressRange = regexp.MustCompile(`^[0-9a-fA-F.:]+/[0-9]{1,3}$`)

func (v *values) checkFlags() error {
	if v.JSON {
		return cli.Usagef("values has no JSON output: it prints a YAML file for Helm, whose comments say what is left to do.")
	}
	if v.from == "" {
		return cli.Exitf(cli.Usage, "--from is required: the kubectl context of the source (see `kubectl config get-contexts`)")
	}
	if v.prepares && v.to == "" {
		return cli.Usagef("--prepare needs --to: the kubectl context of the target.")
	}
	for _, cidr := range v.peerCIDRs {
		if !addressRange.MatchString(cidr) {
			return cli.Usagef("--peer-cidrs takes address ranges separated by commas, such as 10.0.0.0/16,10.1.0.0/16.")
		}
	}
	if v.to != "" && v.to != v.from {
		return v.RefuseSingleClusterFlags()
	}
	return nil
}

// checkContexts also covers the target's, which may only be printed.
func (v *values) checkContexts(ctx context.Context) error {
	for _, name := range []string{v.from, v.to} {
		if name == "" {
			continue
		}
		if _, err := v.Kubectl.Quiet().Run(ctx, "config", "get-contexts", name); err != nil {
			return cli.Exitf(cli.Usage, "kubectl has no context \"%s\" (see `kubectl config get-contexts`)", name)
		}
	}
	return nil
}

// run prints nothing on standard output before it has all facts, so a failure leaves no partial file.
func (v *values) run(ctx context.Context, _ []string) error {
	v.from = cmp.Or(v.from, v.Context)
	if err := v.checkFlags(); err != nil {
		return err
	}
	if err := v.checkContexts(ctx); err != nil {
		return err
	}
	v.Progress("reading the source StatefulSet")
	found, err := v.observe(ctx)
	if err != nil {
		return err
	}
	file, err := render(found)
	if err != nil {
		return err
	}
	if v.prepares {
		if err := prepare(ctx, v.Session, file); err != nil {
			return err
		}
	}
	v.reportTasks(file.tasks)
	_, err = io.WriteString(v.Out(), cli.Plain(file.String()))
	return err
}

// reportTasks is for users who do not open the file. The commands are only there.
func (v *values) reportTasks(tasks []task) {
	commands := 0
	for _, task := range tasks {
		if task.command == "" {
			v.Warnf("%s", task.text)
		} else {
			commands++
		}
	}
	if commands > 0 {
		v.Warnf("before you install the target, run the commands in the file's comments (%d). Or repeat this command with --prepare.", commands)
	}
}
