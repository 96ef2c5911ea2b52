package deletesource

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/commandtest"
	"etcd-usher/plugin/internal/site"
)

const (
	sites       = "--from west --to east --from-set etcd --to-set etcd-b -n prod"
	claims      = "delete pvc data-etcd-0 wal-etcd-0 --ignore-not-found --wait=false"
	objects     = "delete secret/etcd-ca secret/etcd-peer-tls secret/etcd-users configmap/etcd-secrets networkpolicy/etcd-migration --ignore-not-found"
	recordAlone = "delete configmap/etcd-usher --ignore-not-found"
)

var generated = map[string]string{site.ManagerLabel: "etcd-usher"}

func record(data map[string]string) commandtest.Reply {
	return commandtest.JSON(corev1.ConfigMap{Name: "etcd-usher", Namespace: "prod", Data: data})
}

func claim(name, component string) corev1.PersistentVolumeClaim {
	return corev1.PersistentVolumeClaim{Name: name, Labels: map[string]string{"app.kubernetes.io/component": component}}
}

func sourceSet(change func(*appsv1.StatefulSet)) commandtest.Reply {
	set := commandtest.StatefulSet("etcd")
	set.Namespace, set.Spec.Replicas = "prod", new(int32(0))
	set.Annotations = map[string]string{site.ReplicaCountAnnotation: "3", releaseAnnotation: "db"}
	set.Labels = map[string]string{"helm.sh/chart": "etcd-0.4.0"}
	change(set)
	return commandtest.JSON(set)
}

func withSourcePods(c *commandtest.Cluster, pods ...corev1.Pod) {
	c.OnCall("get pods", func(call commandtest.Call) commandtest.Reply {
		if call.Context == "east" {
			return commandtest.Pods(commandtest.Pod("etcd-b-0"))
		}
		return commandtest.Pods(pods...)
	})
}

// migrated is a source whose release is uninstalled already.
func migrated() *commandtest.Cluster {
	c := commandtest.New()
	for _, kind := range []string{"statefulset", "service", "secret", "configmap", "role", "rolebinding", "serviceaccount"} {
		c.On("get "+kind, commandtest.Absent)
	}
	withSourcePods(c)
	c.On("get statefulset etcd-b", commandtest.JSON(commandtest.StatefulSet("etcd-b")))
	c.On("get configmap etcd-b-usher", record(map[string]string{"cluster-id": "c1"}))
	c.On("get configmap etcd-usher", record(map[string]string{"cluster-id": "c1", "moved-away": "true", "owner": "prod/uid"}))
	c.On("get configmap etcd-secrets", commandtest.JSON(corev1.ConfigMap{
		Labels: generated, Data: map[string]string{"etcd-ca": "the bundle"}}))
	c.On("get secret etcd-ca", commandtest.JSON(corev1.Secret{}))
	c.On("get secret etcd-auth", commandtest.JSON(corev1.Secret{})) // the user's own
	c.On("get secret etcd-peer-tls", commandtest.JSON(corev1.Secret{Labels: generated}))
	c.On("get secret etcd-users", commandtest.JSON(corev1.Secret{Data: map[string][]byte{"users.json": []byte("{}")}}))
	c.On("get serviceaccount etcd", commandtest.JSON(corev1.ServiceAccount{})) // likewise
	c.On("get networkpolicy", commandtest.Prints("{}"))
	c.On("get pvc", commandtest.JSON(corev1.PersistentVolumeClaimList{Items: []corev1.PersistentVolumeClaim{
		claim("data-etcd-0", "etcd"), claim("wal-etcd-0", "etcd"), claim("data-etcd-b-0", "etcd"), claim("data-my-etcd-0", "etcd"),
		claim("data-etcd-1", "other")}}))
	c.On("etcd-usher verify", commandtest.Prints(`{"ok":true}`))
	return c
}

// fakeHelm has one release of this chart, with a StatefulSet and an object of this kind. It returns a function that reads
// its calls.
func fakeHelm(t *testing.T, chart, kind, uninstallStatus string) func() string {
	program := filepath.Join(t.TempDir(), "helm")
	script := fmt.Sprintf(`#!/bin/sh
echo "$*" >>"$0.calls"
case $5 in
list) echo '[{"name": "db", "chart": "%s"}]' ;;
get) echo '---
# Source: an empty template
---
{kind: StatefulSet, metadata: {name: etcd, namespace: prod}}
---
{kind: %s, metadata: {name: extra}}' ;;
*) exit %s ;;
esac
`, chart, kind, uninstallStatus)
	if err := os.WriteFile(program, []byte(script), 0o700); err != nil {
		t.Fatal(err)
	}
	t.Setenv("HELM_BIN", program)
	return func() string {
		calls, _ := os.ReadFile(program + ".calls")
		return string(calls)
	}
}

func TestOnlyTheSourcesOwnObjectsAreDeletedAndTheRecordLast(t *testing.T) {
	outcome := migrated().Run(t, Command, sites+" --yes")
	outcome.Expect(cli.Success, "The source etcd is deleted", "secret/etcd-auth stays, because nothing shows")
	outcome.ExpectChanges(claims, objects, recordAlone)
	for _, call := range outcome.Called("delete") {
		if call.Context != "west" {
			t.Errorf("%s ran in context %s", call.Line, call.Context)
		}
	}
}

func TestNothingIsDeletedWithoutConsent(t *testing.T) {
	for flag, code := range map[string]cli.Code{"": cli.Usage, "--dry-run": cli.Success} {
		outcome := migrated().Run(t, Command, sites+" "+flag)
		outcome.Expect(code, "the claims data-etcd-0 wal-etcd-0")
		outcome.ExpectChanges()
	}
}

func TestNothingIsDeletedUnlessTheSourceHasMigratedToARunningTarget(t *testing.T) {
	withRecord := func(reply commandtest.Reply) func(*commandtest.Cluster) {
		return func(c *commandtest.Cluster) { c.On("get configmap etcd-usher", reply) }
	}
	withSet := func(change func(*appsv1.StatefulSet)) func(*commandtest.Cluster) {
		return func(c *commandtest.Cluster) { c.On("get statefulset etcd", sourceSet(change)) }
	}
	reader := commandtest.Pod("reader-0", func(pod *corev1.Pod) {
		pod.Spec.Volumes = []corev1.Volume{{
			PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: "data-etcd-0"}}}
	})
	for want, change := range map[string]func(*commandtest.Cluster){
		"has 2 replicas":                 withSet(func(set *appsv1.StatefulSet) { set.Spec.Replicas = new(int32(2)) }),
		"is not from charts/etcd":        withSet(func(set *appsv1.StatefulSet) { delete(set.Annotations, site.ReplicaCountAnnotation) }),
		"could create it again":          withSet(func(set *appsv1.StatefulSet) { delete(set.Annotations, releaseAnnotation) }),
		"still has a pod":                func(c *commandtest.Cluster) { withSourcePods(c, commandtest.Pod("etcd-0", commandtest.Terminating)) },
		"reader-0 uses the claim":        func(c *commandtest.Cluster) { withSourcePods(c, reader) },
		"its release remains":            func(c *commandtest.Cluster) { c.On("get service etcd-headless", commandtest.JSON(corev1.Service{})) },
		"no set record":                  withRecord(commandtest.Absent),
		"had the cluster c2":             withRecord(record(map[string]string{"cluster-id": "c2", "moved-away": "true"})),
		"may only be paused":             withRecord(record(map[string]string{"cluster-id": "c1", "moved-away": "false"})),
		"a copy from the namespace live": withRecord(record(map[string]string{"cluster-id": "c1", "moved-away": "true", "owner": "live/uid"})),
		"has recorded no cluster":        func(c *commandtest.Cluster) { c.On("get configmap etcd-b-usher", record(nil)) },
		"may still be needed": func(c *commandtest.Cluster) {
			c.On("etcd-usher verify", commandtest.Reply{Out: `{"ok":false}`, Code: 4})
		},
	} {
		c := migrated()
		change(c)
		outcome := c.Run(t, Command, sites+" --yes")
		outcome.Expect(cli.Refused, want)
		outcome.ExpectChanges()
	}
}

func TestAFailedReadIsNoProofOfAbsence(t *testing.T) {
	for _, read := range []string{"get statefulset etcd", "get configmap etcd-usher", "get pods", "get pvc", "get secret etcd-ca"} {
		c := migrated()
		c.On(read, commandtest.Unreachable)
		outcome := c.Run(t, Command, sites+" --yes")
		outcome.Expect(cli.Failed, "Nothing was changed")
		outcome.ExpectChanges()
	}
}

func TestOnlyAReleaseOfItsOwnIsUninstalled(t *testing.T) {
	for _, test := range []struct {
		name, chart, kind, status, label string
		code                             cli.Code
		isUninstalled                    bool
	}{
		{"its own", "etcd-0.4.0", "ConfigMap", "0", "team", cli.Success, true},
		{"Helm fails", "etcd-0.4.0", "ConfigMap", "1", "team", cli.Failed, true},
		{"a subchart", "shop-1.0.0", "ConfigMap", "0", "team", cli.Refused, false},
		{"Flux", "etcd-0.4.0", "ConfigMap", "0", "helm.toolkit.fluxcd.io/name", cli.Refused, false},
		{"Argo CD", "etcd-0.4.0", "ConfigMap", "0", "argocd.argoproj.io/instance", cli.Refused, false},
		{"a claim for backups", "etcd-0.4.0", "PersistentVolumeClaim", "0", "team", cli.Refused, false},
		{"the target's issuer", "etcd-0.4.0", "Issuer", "0", "team", cli.Refused, false},
	} {
		c, calls := migrated(), fakeHelm(t, test.chart, test.kind, test.status)
		c.On("get statefulset etcd", sourceSet(func(set *appsv1.StatefulSet) { set.Labels[test.label] = "db" }))
		outcome := c.Run(t, Command, sites+" --yes")
		outcome.Expect(test.code)
		if strings.Contains(calls(), "--kube-context west -n prod uninstall db") != test.isUninstalled {
			t.Errorf("%s: Helm got:\n%s", test.name, calls())
		}
		if test.code != cli.Success {
			outcome.ExpectChanges()
		}
	}
}

// An agent in the copy may have taken the record over, but Helm's manifest still names the original's namespace.
func TestACopiedReleaseIsNotUninstalled(t *testing.T) {
	c, calls := migrated(), fakeHelm(t, "etcd-0.4.0", "ConfigMap", "0")
	c.On("get statefulset etcd", sourceSet(func(set *appsv1.StatefulSet) { set.Namespace = "copy" }))
	outcome := c.Run(t, Command, sites+" --yes")
	outcome.Expect(cli.Refused, "a copy from the namespace prod")
	outcome.ExpectChanges()
	if strings.Contains(calls(), "uninstall") {
		t.Errorf("Helm got:\n%s", calls())
	}
}

func TestASecretThatAPodUsesStays(t *testing.T) {
	usesCA := func(pod *corev1.Pod) {
		pod.Spec.Volumes = []corev1.Volume{{Secret: &corev1.SecretVolumeSource{SecretName: "etcd-ca"}}}
	}
	c := migrated()
	withSourcePods(c, commandtest.Pod("etcd-b-0", usesCA))
	outcome := c.Run(t, Command, sites+" --yes")
	outcome.Expect(cli.Success, "secret/etcd-ca stays, because the pod etcd-b-0 uses it")
	outcome.ExpectChanges(claims, strings.Replace(objects, "secret/etcd-ca ", "", 1), recordAlone)
}

func TestTheRecordOutlivesAFailedDeletion(t *testing.T) {
	c := migrated()
	c.On("delete secret/etcd-ca", commandtest.Forbidden)
	outcome := c.Run(t, Command, sites+" --yes")
	outcome.Expect(cli.Failed, "To resume")
	outcome.ExpectChanges(claims, objects)
}

func TestARepeatedCommandSucceeds(t *testing.T) {
	c := migrated()
	c.On("get configmap etcd-usher", commandtest.Absent)
	c.On("get pvc", commandtest.Prints(`{"items":[]}`))
	outcome := c.Run(t, Command, sites+" --yes")
	outcome.Expect(cli.Success, "There is no StatefulSet etcd")
	outcome.ExpectChanges()
}
