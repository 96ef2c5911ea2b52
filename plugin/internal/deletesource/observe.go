package deletesource

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"os"
	"regexp"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/yaml"

	"etcd-usher/plugin/internal/agent"
	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/kubectl"
	"etcd-usher/plugin/internal/site"
)

// find returns nil without an error if the object does not exist.
func find[T any](ctx context.Context, client kubectl.Client, wanted object) (*T, error) {
	found, err := kubectl.Find[T](ctx, client, wanted.kind, wanted.name)
	if err != nil {
		return nil, cli.Failf("cannot read %s in context %s; see kubectl's error above. %s", wanted, client.Context, cli.NothingChanged)
	}
	return found, nil
}

func readSource(ctx context.Context, where site.Site) (found source, err error) {
	found.name = where.Set
	if found.set, err = find[appsv1.StatefulSet](ctx, where.Kubectl, object{"statefulset", where.Set}); err != nil {
		return found, err
	}
	if found.record, err = readRecord(ctx, where, found.set); err != nil {
		return found, err
	}
	if found.headless, err = find[corev1.Service](ctx, where.Kubectl, object{"service", where.Set + "-headless"}); err != nil {
		return found, err
	}
	if found.pods, err = kubectl.List[corev1.Pod](ctx, where.Kubectl, "pods"); err == nil {
		found.claims, err = kubectl.List[corev1.PersistentVolumeClaim](ctx, where.Kubectl, "pvc")
	}
	if err != nil {
		return found, cli.Failf("cannot list the pods and claims in %s; see kubectl's error above. %s", where.Place(), cli.NothingChanged)
	}
	return found, nil
}

// readRecord takes nil for a StatefulSet that is gone, and then assumes the chart's default name.
func readRecord(ctx context.Context, where site.Site, set *appsv1.StatefulSet) (*corev1.ConfigMap, error) {
	name := where.Set + "-usher"
	if set != nil {
		name = cmp.Or(site.RecordName(set), name)
	}
	return find[corev1.ConfigMap](ctx, where.Kubectl, object{"configmap", name})
}

// readTargetCluster returns the ID in the target's set record.
func (d *deletion) readTargetCluster(ctx context.Context) (string, error) {
	set, err := d.sites.Target.RequireStatefulSet(ctx, site.TargetRole)
	if err != nil {
		return "", cli.Refusef("%v", err)
	}
	record, err := readRecord(ctx, d.sites.Target, set)
	if err != nil {
		return "", err
	}
	if record == nil || record.Data["cluster-id"] == "" {
		return "", cli.Refusef("the target %s has recorded no cluster. %s Run: %s", set.Name, cli.NothingChanged, d.sites.UsherCommand("migrate"))
	}
	return record.Data["cluster-id"], nil
}

// verifyTarget shows that every voter runs. The source has no pod, so no voter needs its volumes.
func (d *deletion) verifyTarget(ctx context.Context) error {
	d.Progress("comparing the members of the target")
	target := d.sites.Target
	pods, err := target.Pods(ctx)
	if err != nil {
		return cli.Failf("cannot list the pods of the target; see kubectl's error above. %s", cli.NothingChanged)
	}
	entered, isEntered := agent.Enter(ctx, d.Session, target, site.Names(pods), agent.Responds)
	if isEntered && entered.Call(ctx, agent.Request{Command: "verify", OnText: agent.Indented(d.Session)}).OK {
		return nil
	}
	return cli.Refusef("not all members of the target are running with equal data, so the source's volumes may still be needed. %s Run: %s",
		cli.NothingChanged, target.UsherSetCommand("status"))
}

func helmProgram() string { return cmp.Or(os.Getenv("HELM_BIN"), "helm") }

func askHelm(ctx context.Context, client kubectl.Client, set *appsv1.StatefulSet, words ...string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, helmLimit)
	defer cancel()
	return kubectl.Process{Program: helmProgram(), Args: append([]string{"--kube-context", client.Context, "-n", set.Namespace}, words...)}.Output(ctx)
}

// readManifest returns the kinds and the metadata of the release's objects. It does not quote a parser's error, which may
// contain a Secret.
func readManifest(ctx context.Context, client kubectl.Client, set *appsv1.StatefulSet) (objects []metav1.PartialObjectMetadata, err error) {
	name := set.Annotations[releaseAnnotation]
	output, err := askHelm(ctx, client, set, "get", "manifest", name)
	if err != nil {
		return nil, cli.Failf("cannot read the objects of the Helm release %s: %v. %s", name, err, cli.NothingChanged)
	}
	for decoder := yaml.NewYAMLToJSONDecoder(bytes.NewReader(output)); ; {
		var next metav1.PartialObjectMetadata
		if err := decoder.Decode(&next); errors.Is(err, io.EOF) {
			return objects, nil
		} else if err != nil {
			return nil, cli.Failf("cannot parse the objects of the Helm release %s. %s", name, cli.NothingChanged)
		}
		objects = append(objects, next)
	}
}

// readReleases is empty if the user has given kubectl flags, because those could select another cluster than Helm does.
func readReleases(ctx context.Context, client kubectl.Client, set *appsv1.StatefulSet) ([]release, error) {
	name := set.Annotations[releaseAnnotation]
	if name == "" || len(client.Flags) > 0 {
		return nil, nil
	}
	output, err := askHelm(ctx, client, set, "list", "--filter", "^"+regexp.QuoteMeta(name)+"$", "-o", "json")
	var releases []release
	if err == nil {
		err = json.Unmarshal(output, &releases)
	}
	if err != nil {
		return nil, cli.Failf("cannot read the Helm release %s: %v. %s", name, err, cli.NothingChanged)
	}
	return releases, nil
}

// readLeftovers returns the source's objects that no pod uses, other than its claims and its set record.
func (d *deletion) readLeftovers(ctx context.Context, found source) ([]object, error) {
	client := d.sites.Source.Kubectl
	inventory, err := find[corev1.ConfigMap](ctx, client, found.inventory())
	if err != nil {
		return nil, err
	}
	inventory = cmp.Or(inventory, &corev1.ConfigMap{})
	var leftovers []object
	for _, candidate := range found.candidates() {
		existing, err := find[content](ctx, client, candidate)
		switch {
		case err != nil:
			return nil, err
		case existing == nil:
		case !isOurs(candidate, *existing, inventory.Data):
			if candidate.kind == "secret" {
				d.Warnf("%s stays, because nothing shows that etcd-usher has created it. If nothing else uses it, delete it yourself.", candidate)
			}
		case found.userOf(candidate) != "":
			d.Warnf("%s stays, because the pod %s uses it.", candidate, found.userOf(candidate))
		default:
			leftovers = append(leftovers, candidate)
		}
	}
	return leftovers, nil
}
