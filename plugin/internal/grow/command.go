// Package grow is `kubectl usher grow`. Kubernetes decides whether a claim can grow.
package grow

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/command"
	"etcd-usher/plugin/internal/destructive"
	"etcd-usher/plugin/internal/kubectl"
	"etcd-usher/plugin/internal/site"
)

const help = `usage: kubectl usher grow SIZE [-n NAMESPACE] [FLAGS]

Expands the claims of all pods, and recreates the StatefulSet with that size. No pod restarts.
Afterwards, upgrade the release with the same size. Repeat the command to resume it.

examples:
  kubectl usher grow 16Gi -n prod
  kubectl usher grow 16Gi --volume wal -n prod
`

const (
	outageAdvice  = "If this command was interrupted, and the StatefulSet is missing, upgrade the release with the new size."
	pollEvery     = time.Second
	capacityLimit = 10 * time.Minute // for all claims together
)

type growth struct {
	*command.Env
	selection site.Selection
	volume    string // empty is the first template
	size      size
	where     site.Site
}

// Command describes the command.
func Command(env *command.Env) *command.Command {
	g := &growth{Env: env, selection: site.Selection{Env: env, OutageAdvice: outageAdvice}}
	flags := command.Group{Title: "flags", Flags: []command.Flag{
		{Name: "volume", Value: "NAME", Help: "the volume claim template (default: the first one)", Set: command.StoreText(&g.volume)},
		env.YesFlag("do not ask for confirmation"),
	}}
	return &command.Command{
		Name:    "grow",
		Summary: "expand the volumes",
		Help:    help,
		Groups:  []command.Group{flags, g.selection.Flags(site.OnlySet), env.OutputFlags()},
		Operand: command.OneOperand("SIZE"),
		Run:     g.run,
	}
}

func (g *growth) run(ctx context.Context, operands []string) (err error) {
	if g.size, err = parseSize(operands); err != nil {
		return err
	}
	target, err := g.selection.Find(ctx)
	if err != nil {
		return err
	}
	g.where = target.Site
	planned, err := g.plan(ctx)
	if err != nil {
		return err
	}
	if err := g.expand(ctx, planned.claims); err != nil {
		return err
	}
	if err := g.awaitCapacity(ctx, planned.claims); err != nil {
		return err
	}
	if planned.changesTemplate {
		if err := g.recreate(ctx, planned.template); err != nil {
			return err
		}
	}
	g.Sayf("The volumes have at least %s. Now upgrade the release with that size in your values.", g.size.typed)
	return nil
}

func (g *growth) plan(ctx context.Context) (plan, error) {
	set, err := g.where.StatefulSet(ctx)
	if errors.Is(err, kubectl.ErrNotFound) {
		set = &appsv1.StatefulSet{}
	} else if err != nil {
		return plan{}, g.unreadableSet()
	}
	planned, problem := planOf(set, g.volume, g.size)
	if problem != "" {
		return plan{}, cli.Refusef("the StatefulSet %s %s. %s", g.where.Set, problem, g.State())
	}
	return planned, nil
}

func (g *growth) unreadableSet() error {
	return cli.Failf("cannot read the StatefulSet %s. %s", g.where.Set, g.State())
}

func (g *growth) expand(ctx context.Context, claims []string) error {
	expansion := destructive.ExpandClaims(g.where.Kubectl, claims, g.size.typed)
	if expansion.Rehearse(ctx) != nil {
		if name := g.findUnbound(ctx, claims); name != "" {
			return cli.Refusef("the claim %s has no volume yet, so it cannot grow. %s To see why, run: %s",
				name, g.State(), g.where.Kubectl.Printed("describe", "pvc", name))
		}
		return cli.Refusef("Kubernetes refuses that change. If the volumes must shrink or cannot expand, "+
			"see docs/storage.md, \"Change the storage class\". %s", g.State())
	}
	question := fmt.Sprintf("Grow %s in %s to %s? They cannot shrink again.", strings.Join(claims, " "), g.where.Place(), g.size.typed)
	if err := g.Confirm(ctx, question); err != nil {
		return err
	}
	g.SetStatef("To resume: %s", g.SameCommand())
	if expansion.Run(ctx) != nil {
		return cli.Failf("cannot change all claims. %s", g.State())
	}
	return nil
}

// findUnbound is empty unless a claim is known to be Pending.
func (g *growth) findUnbound(ctx context.Context, claims []string) string {
	for _, name := range claims {
		claim, err := kubectl.Get[corev1.PersistentVolumeClaim](ctx, g.where.Kubectl.Quiet(), "pvc", name)
		if err == nil && claim.Status.Phase == corev1.ClaimPending {
			return name
		}
	}
	return ""
}

// awaitCapacity keeps waiting after a failed read, whose cause kubectl prints.
func (g *growth) awaitCapacity(ctx context.Context, claims []string) error {
	since := time.Now()
	for _, name := range claims {
		g.Progressf("waiting until %s has %s", name, g.size.typed)
		for {
			claim, err := kubectl.Get[corev1.PersistentVolumeClaim](ctx, g.where.Kubectl, "pvc", name)
			if err == nil && hasCapacity(claim, g.size) {
				break
			}
			if time.Since(since) >= capacityLimit {
				return cli.Exitf(cli.TimedOut, "%s has not grown. If it shows FileSystemResizePending, run: %s. %s",
					name, g.where.Kubectl.Printed("rollout", "restart", "statefulset/"+g.where.Set), g.State())
			}
			if err := cli.Pause(ctx, pollEvery); err != nil {
				return err
			}
		}
	}
	return nil
}

// recreate is needed because Kubernetes cannot change a claim template.
func (g *growth) recreate(ctx context.Context, template string) error {
	g.Progressf("recreating the StatefulSet %s", g.where.Set)
	for _, needed := range [][2]string{{"create", "statefulsets"}, {"patch", "statefulsets/" + g.where.Set}} {
		if _, err := g.where.Kubectl.Run(ctx, "auth", "can-i", needed[0], needed[1], "--quiet"); err != nil {
			return cli.Refusef("you may not %s StatefulSets, so %s keeps its template. %s", needed[0], g.where.Set, g.State())
		}
	}
	// A typed object would lose the fields of a newer Kubernetes, and the changed pod template would restart the pods.
	current, err := kubectl.Get[unstructured.Unstructured](ctx, g.where.Kubectl, "statefulset", g.where.Set, "--show-managed-fields")
	if err != nil {
		return g.unreadableSet()
	}
	next, err := successorOf(current, template, g.size)
	if err != nil {
		return cli.Failf("cannot recreate the StatefulSet %s: %v. %s", g.where.Set, err, g.State())
	}
	if err := g.rehearseCreation(ctx, next.manifest); err != nil {
		return err
	}
	g.SetStatef("If the StatefulSet is missing, no pod is recreated: upgrade the release with the new size at once. Otherwise run: %s",
		g.SameCommand())
	switch err := destructive.RecreateStatefulSet(ctx, g.where, next.manifest, next.managedFields); {
	case errors.Is(err, destructive.ErrOwnersLost):
		// The state is all that an interrupted command prints.
		g.SetStatef("The volumes have grown, but Helm 4 no longer owns the fields of %s. See docs/storage.md#conflicts", g.where.Set)
		return cli.Failf("the volumes have grown, but Helm 4 no longer owns the fields of %s. See docs/storage.md#conflicts", g.where.Set)
	case err != nil:
		g.saveManifest(next.manifest)
		return cli.Failf("cannot recreate the StatefulSet %s. %s", g.where.Set, g.State())
	}
	return ctx.Err()
}

// rehearseCreation finds an admission policy that is newer than the StatefulSet, while that still exists.
func (g *growth) rehearseCreation(ctx context.Context, manifest []byte) error {
	_, err := g.where.Kubectl.Quiet().RunWithInput(ctx, manifest, "create", "--dry-run=server", "-f", "-")
	if err == nil || kubectl.IsBlockedByExisting(err) {
		return nil
	}
	return cli.Refusef("Kubernetes may not accept a new StatefulSet, so %s keeps its template: %s. %s",
		g.where.Set, kubectl.LastErrorLine(err), g.State())
}

// saveManifest keeps what may now be the only copy of the StatefulSet. Only the user can read the file.
func (g *growth) saveManifest(manifest []byte) {
	file, err := os.CreateTemp("", g.where.Set+"-statefulset-*.json")
	if err == nil {
		_, err = file.Write(manifest)
		err = errors.Join(err, file.Close())
	}
	if err != nil {
		g.Warnf("cannot save the manifest of %s: %v", g.where.Set, err)
		return
	}
	g.Warnf("If %s is missing, and no release manages it, run: %s", g.where.Set, g.where.Kubectl.Printed("create", "-f", file.Name()))
}
