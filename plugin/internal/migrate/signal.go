package migrate

// The pods of a target with join.waitForMigration mount a ConfigMap that only this command creates: the start signal.
// No rendering of the chart contains it, so neither a rollback of the release nor a sync removes it.

import (
	"context"
	"encoding/json"
	"errors"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/destructive"
	"etcd-usher/plugin/internal/kubectl"
	"etcd-usher/plugin/internal/site"
)

// giveSignal lets the pods of the gaining site start, unless they need no signal or have it already.
func (m *migration) giveSignal(ctx context.Context) error {
	where := m.siteOf(m.gaining)
	if err := m.ensureSignal(ctx, where); err != nil {
		return cli.Failf("cannot create the ConfigMap that starts the pods of %s; see kubectl's error above. %s", where.Set, m.State())
	}
	return nil
}

func (m *migration) ensureSignal(ctx context.Context, where site.Site) error {
	set, err := where.StatefulSet(ctx)
	if errors.Is(err, kubectl.ErrNotFound) {
		return nil // the next observation reports it
	}
	if err != nil || site.SignalName(set) == "" {
		return err
	}
	if signal, err := findConfigMap(ctx, where.Kubectl, site.SignalName(set)); err != nil || signal != nil {
		return err
	}
	m.Say("  " + where.Kubectl.Printed("create", "configmap", site.SignalName(set)))
	if m.DryRun {
		return nil
	}
	m.warnOfMissingSecrets(ctx, where, set)
	return createSignal(ctx, where, set)
}

// warnOfMissingSecrets names what would otherwise show only in the events of a pod. The chart's Job may still create
// such a Secret, so the migration goes on. A Secret that cannot be read is not known to be missing.
func (m *migration) warnOfMissingSecrets(ctx context.Context, where site.Site, set *appsv1.StatefulSet) {
	for _, name := range requiredSecrets(set) {
		if _, err := kubectl.Get[struct{}](ctx, where.Kubectl.Quiet(), "secret", name); errors.Is(err, kubectl.ErrNotFound) {
			m.Warnf("the pods of %s cannot start, because the Secret %s does not exist. "+
				"To copy the source's Secrets, repeat `kubectl usher values` with --prepare.", where.Set, name)
		}
	}
}

// createSignal replaces the waiting pods first, because they may have an outdated template, and because the kubelet
// retries their mount only every two minutes.
func createSignal(ctx context.Context, where site.Site, set *appsv1.StatefulSet) error {
	var record *corev1.ConfigMap
	var err error
	if name := recordOfInit(set); name != "" {
		if record, err = findConfigMap(ctx, where.Kubectl, name); err != nil {
			return err
		}
	}
	pods, err := where.Pods(ctx)
	if err != nil {
		return err
	}
	if waiting := neverStarted(pods); len(waiting) > 0 {
		if err := destructive.DeletePods(where.Kubectl, waiting).Run(ctx); err != nil {
			return err
		}
	}
	return create(ctx, where.Kubectl, signalManifest(set, record))
}

// withdrawSignal is for the site that has lost its members. If a sync scales it up again, its pods wait instead of joining.
func withdrawSignal(ctx context.Context, where site.Site) error {
	set, err := where.StatefulSet(ctx)
	if err != nil && !errors.Is(err, kubectl.ErrNotFound) {
		return err
	}
	if set != nil && site.SignalName(set) != "" {
		return destructive.DeleteSignal(where.Kubectl, site.SignalName(set)).Run(ctx)
	}
	// A detached site keeps the signal of an earlier migration. Most sources have none, so they need no access to ConfigMaps.
	name := where.Set + "-may-start"
	signal, err := findConfigMap(ctx, where.Kubectl.Quiet(), name)
	switch {
	case kubectl.IsForbidden(err):
		return nil
	case err != nil || signal == nil:
		return err
	}
	return destructive.DeleteSignal(where.Kubectl, name).Run(ctx)
}

func findConfigMap(ctx context.Context, client kubectl.Client, name string) (*corev1.ConfigMap, error) {
	return kubectl.Find[corev1.ConfigMap](ctx, client, "configmap", name)
}

func create(ctx context.Context, client kubectl.Client, object any) error {
	manifest, err := json.Marshal(object)
	if err == nil {
		_, err = client.RunWithInput(ctx, manifest, "create", "-f", "-")
	}
	return err
}
