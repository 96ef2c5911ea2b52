package status

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"etcd-usher/plugin/internal/kubectl"
	"etcd-usher/plugin/internal/site"
)

// findProcedures ignores a read that fails, because the status must not depend on these permissions.
func findProcedures(ctx context.Context, seen observation, only string) (found []procedure) {
	client := seen.client.Quiet()
	sets, _ := kubectl.List[appsv1.StatefulSet](ctx, client, "statefulsets", requestTimeout)
	for _, set := range sets {
		if site.Container(&set.Spec.Template.Spec, site.SidecarContainer) == nil || (only != "" && set.Name != only) {
			continue
		}
		facts := setFacts{where: site.Site{Kubectl: client, Set: set.Name}, set: &set, pods: site.OwnedBy(seen.pods, set.Name)}
		if facts.mayBeMigrating() && site.RecordName(&set) != "" {
			facts.record = readData(ctx, client, site.RecordName(&set))
		}
		if facts.isChart() {
			facts.claims, _ = kubectl.List[corev1.PersistentVolumeClaim](ctx, client, "pvc", requestTimeout)
			facts.inventory = readData(ctx, client, set.Name+"-secrets")
			facts.keys = readKeys(ctx, client, facts.rotatedSecrets())
		}
		found = append(found, facts.unfinished()...)
	}
	return found
}

// readData is nil only if the ConfigMap is unknown.
func readData(ctx context.Context, client kubectl.Client, name string) map[string]string {
	found, err := kubectl.Get[corev1.ConfigMap](ctx, client, "configmap", name, requestTimeout)
	if errors.Is(err, kubectl.ErrNotFound) || (err == nil && found.Data == nil) {
		return map[string]string{}
	}
	if err != nil {
		return nil
	}
	return found.Data
}

// readKeys returns the names of each Secret's keys. It does not decode their values.
func readKeys(ctx context.Context, client kubectl.Client, secrets []string) map[string][]string {
	keys := map[string][]string{}
	for _, name := range secrets {
		if found, err := kubectl.Get[struct{ Data map[string]json.RawMessage }](ctx, client, "secret", name, requestTimeout); err == nil {
			keys[name] = slices.Collect(maps.Keys(found.Data))
		}
	}
	return keys
}
