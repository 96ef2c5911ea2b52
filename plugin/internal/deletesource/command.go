// Package deletesource is `kubectl usher delete-source`. The agents have recorded that the source's members have left,
// and the target's agent checks that its cluster is complete without them.
package deletesource

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/command"
	"etcd-usher/plugin/internal/destructive"
	"etcd-usher/plugin/internal/pair"
)

const help = `usage: kubectl usher delete-source --from CONTEXT --to CONTEXT [-n NAMESPACE] [FLAGS]

Deletes the source of a finished migration, if that is a release of charts/etcd: the release, its
volumes, its generated keys and passwords, and its set record. Afterwards, you cannot roll back.
It first checks that the source has migrated to this target, and that all members run there.
Repeat the command to resume it.

examples:
  kubectl usher delete-source --from west --to east -n prod --dry-run
  kubectl usher delete-source --from west --to east -n prod
`

const helmLimit = 5 * time.Minute

type deletion struct {
	*command.Env
	selection pair.Selection
	sites     pair.Pair
}

// plan is what the user confirms.
type plan struct {
	namespace string
	release   string // empty if the StatefulSet is gone
	claims    []string
	objects   []string // as KIND/NAME
	record    string
}

// Command describes the command.
func Command(env *command.Env) *command.Command {
	d := &deletion{Env: env, selection: pair.Selection{Env: env}}
	flags := command.Group{Title: "flags", Flags: []command.Flag{
		env.DryRunFlag("run the checks, and list what would be deleted"),
		env.YesFlag("do not ask for confirmation"),
	}}
	return &command.Command{
		Name:    "delete-source",
		Summary: "delete the source of a finished migration, with its volumes",
		Help:    help,
		Groups:  []command.Group{flags, d.selection.Flags(), env.OutputFlags()},
		Run:     d.run,
	}
}

func (d *deletion) run(ctx context.Context, _ []string) (err error) {
	if d.sites, err = d.selection.Contexts(ctx); err != nil {
		return err
	}
	if d.sites, err = d.selection.FindSets(ctx, d.sites); err != nil {
		return err
	}
	planned, err := d.plan(ctx)
	if err != nil {
		return err
	}
	if planned == nil {
		d.Sayf("There is no StatefulSet %s in %s, and no volume or set record of it.", d.sites.Source.Set, d.sites.Source.Place())
		return nil
	}
	d.show(planned)
	if d.DryRun {
		d.Say("This was a dry run: nothing was changed.")
		return nil
	}
	if err := d.confirm(ctx, planned); err != nil {
		return err
	}
	return d.apply(ctx, planned)
}

// plan returns nil if nothing is left of the source.
func (d *deletion) plan(ctx context.Context) (*plan, error) {
	d.Progress("reading both sites")
	cluster, err := d.readTargetCluster(ctx)
	if err != nil {
		return nil, err
	}
	found, err := readSource(ctx, d.sites.Source)
	if err != nil || found.isGone() {
		return nil, err
	}
	if problem := found.problem(cluster); problem != "" {
		return nil, cli.Refusef("%s. %s", problem, cli.NothingChanged)
	}
	planned := &plan{namespace: found.record.Namespace, claims: found.ownClaims(), record: found.record.Name}
	for _, claim := range planned.claims {
		if pod := found.userOf(object{"pvc", claim}); pod != "" {
			return nil, cli.Refusef("the pod %s uses the claim %s. %s Delete that pod first.", pod, claim, cli.NothingChanged)
		}
	}
	if planned.release, err = d.ownRelease(ctx, found); err != nil {
		return nil, err
	}
	leftovers, err := d.readLeftovers(ctx, found)
	if err != nil {
		return nil, err
	}
	for _, each := range leftovers {
		planned.objects = append(planned.objects, each.String())
	}
	return planned, d.verifyTarget(ctx)
}

func (d *deletion) ownRelease(ctx context.Context, found source) (string, error) {
	if found.set == nil {
		return "", nil
	}
	releases, err := readReleases(ctx, d.sites.Source.Kubectl, found.set)
	if err != nil {
		return "", err
	}
	if !isOwnRelease(found.set, releases) {
		return "", cli.Refusef("the StatefulSet %s is not known to be a Helm release of its own, so its manager could create it again. %s "+
			"Remove it with Helm, from its parent chart, or from Argo CD or Flux. Then repeat this command.", found.name, cli.NothingChanged)
	}
	manifest, err := readManifest(ctx, d.sites.Source.Kubectl, found.set)
	if err != nil {
		return "", err
	}
	if original := namespaceIn(manifest, found.set); original != found.set.Namespace {
		return "", cli.Refusef("%s. %s", copyProblem(found.name, original), cli.NothingChanged)
	}
	name := found.set.Annotations[releaseAnnotation]
	if needed := found.mayBeNeeded(manifest); len(needed) > 0 {
		return "", cli.Refusef("uninstalling the release %s would also delete %s. %s If neither the target nor your backups need that, "+
			"uninstall the release with Helm, and repeat this command.", name, strings.Join(needed, ", "), cli.NothingChanged)
	}
	return name, nil
}

func (d *deletion) show(planned *plan) {
	d.Progress("")
	d.Sayf("In %s, this deletes:", d.sites.Source.Place())
	if planned.release != "" {
		d.Sayf("  the Helm release %s", planned.release)
	}
	if len(planned.claims) > 0 {
		d.Sayf("  the claims %s, with their data", strings.Join(planned.claims, " "))
	}
	for _, name := range append(slices.Clone(planned.objects), "configmap/"+planned.record) {
		d.Sayf("  %s", name)
	}
}

// confirm checks everything again, because a rollback may have begun while the question was open.
func (d *deletion) confirm(ctx context.Context, planned *plan) error {
	if d.Yes {
		return nil
	}
	if err := d.Confirm(ctx, fmt.Sprintf("Delete the source %s? You cannot roll the migration back afterwards.", d.sites.Source.Set)); err != nil {
		return err
	}
	current, err := d.plan(ctx)
	if err == nil && (current == nil || fmt.Sprint(*current) != fmt.Sprint(*planned)) {
		return cli.Refusef("the source has changed since the plan. %s Repeat this command.", cli.NothingChanged)
	}
	return err
}

// apply deletes the set record last, because a repeated command needs it as proof.
func (d *deletion) apply(ctx context.Context, planned *plan) error {
	client := d.sites.Source.Kubectl.In(d.sites.Source.Kubectl.Context, planned.namespace)
	d.SetStatef("To resume: %s", d.SameCommand())
	d.Progress("deleting the source")
	if planned.release != "" {
		if err := destructive.UninstallRelease(ctx, helmProgram(), client, planned.release, helmLimit); err != nil {
			return cli.Failf("cannot uninstall the release %s: %v. %s", planned.release, err, d.State())
		}
	}
	if len(planned.claims) > 0 && destructive.DeleteClaims(client, planned.claims).Run(ctx) != nil {
		return cli.Failf("cannot delete the claims; see kubectl's error above. %s", d.State())
	}
	for _, objects := range [][]string{planned.objects, {"configmap/" + planned.record}} {
		if len(objects) > 0 && destructive.DeleteObjects(client, objects).Run(ctx) != nil {
			return cli.Failf("cannot delete all objects; see kubectl's error above. %s", d.State())
		}
	}
	d.Progress("")
	d.Sayf("The source %s is deleted. Its applications' Secrets (%[1]s-user-*) and the Secrets that you created stay.", d.sites.Source.Set)
	return nil
}
