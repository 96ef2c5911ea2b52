package status

import (
	"context"
	"encoding/json"
	"maps"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"etcd-usher/plugin/internal/kubectl"
	"etcd-usher/plugin/internal/site"
)

// procedures is what one context shows about unfinished procedures.
type procedures struct {
	unfinished []procedure
	unread     []failedRead // each may hide a procedure
}

// failedRead names the objects as kubectl takes them. Its fields are released.
type failedRead struct {
	Object string `json:"object"`
	Error  string `json:"error"`
}

// procedureReader goes on after a failed read, because the status must not depend on these permissions.
type procedureReader struct {
	client kubectl.Client
	procedures
}

// findProcedures reads all StatefulSets that run the agent if `only` is empty.
func findProcedures(ctx context.Context, seen observation, only string) procedures {
	r := procedureReader{client: seen.client.Quiet()}
	sets, err := kubectl.List[appsv1.StatefulSet](ctx, r.client, "statefulsets", requestTimeout)
	r.note("statefulsets", err)
	for _, set := range sets {
		if site.CountsOf(&set).HasAgent && (only == "" || set.Name == only) {
			r.unfinished = append(r.unfinished, r.readFacts(ctx, &set, seen.pods).unfinished()...)
		}
	}
	return r.procedures
}

func (r *procedureReader) note(object string, err error) {
	isNoted := slices.ContainsFunc(r.unread, func(each failedRead) bool { return each.Object == object })
	if err != nil && !isNoted {
		r.unread = append(r.unread, failedRead{Object: object, Error: kubectl.LastErrorLine(err)})
	}
}

func (r *procedureReader) readFacts(ctx context.Context, set *appsv1.StatefulSet, pods []corev1.Pod) setFacts {
	facts := setFacts{where: site.Site{Kubectl: r.client, Set: set.Name}, set: set, pods: site.OwnedBy(pods, set.Name)}
	if facts.mayBeMigrating() && site.RecordName(set) != "" {
		facts.record = r.readData(ctx, site.RecordName(set))
	}
	if site.IsChart(set) {
		var err error
		facts.claims, err = kubectl.List[corev1.PersistentVolumeClaim](ctx, r.client, "pvc", requestTimeout)
		r.note("pvc", err)
		facts.inventory = r.readData(ctx, set.Name+"-secrets")
		facts.keys = r.readKeys(ctx, facts.rotatedSecrets())
	}
	return facts
}

// readData is nil if the ConfigMap is absent or unknown, and empty if it exists without data.
func (r *procedureReader) readData(ctx context.Context, name string) map[string]string {
	found, err := kubectl.Find[corev1.ConfigMap](ctx, r.client, "configmap", name, requestTimeout)
	r.note("configmap/"+name, err)
	if found == nil {
		return nil
	}
	if found.Data == nil {
		return map[string]string{}
	}
	return found.Data
}

// readKeys returns the names of each Secret's keys. It does not decode their values.
func (r *procedureReader) readKeys(ctx context.Context, secrets []string) map[string][]string {
	keys := map[string][]string{}
	for _, name := range secrets {
		found, err := kubectl.Find[struct{ Data map[string]json.RawMessage }](ctx, r.client, "secret", name, requestTimeout)
		r.note("secret/"+name, err)
		if found != nil {
			keys[name] = slices.Collect(maps.Keys(found.Data))
		}
	}
	return keys
}
