package status

import (
	"fmt"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	fake "etcd-usher/plugin/internal/commandtest"
	"etcd-usher/plugin/internal/kubectl"
	"etcd-usher/plugin/internal/site"
)

func claimOf(name, size string) corev1.PersistentVolumeClaim {
	var claim corev1.PersistentVolumeClaim
	claim.Name, claim.Spec.Resources.Requests = name, corev1.ResourceList{corev1.ResourceStorage: resource.MustParse(size)}
	return claim
}

func TestUnfinishedProcedures(t *testing.T) {
	rotated := func(secret, outdated string, keys ...string) func(*setFacts) {
		return func(f *setFacts) {
			f.inventory, f.keys = map[string]string{secret + outdatedSuffix: "17 " + outdated}, map[string][]string{secret: keys}
		}
	}
	migrating := func(isTarget bool, replicas int32, record map[string]string) func(*setFacts) {
		return func(f *setFacts) {
			f.set.Spec.Replicas, f.record = &replicas, record
			if isTarget {
				signal := &corev1.ConfigMapVolumeSource{Name: "signal"}
				f.set.Spec.Template.Spec.Volumes = []corev1.Volume{{Name: "migration-signal", ConfigMap: signal}}
			}
		}
	}
	withClaim := func(name, size string) func(*setFacts) {
		return func(f *setFacts) { f.claims = []corev1.PersistentVolumeClaim{claimOf(name, size)} }
	}
	withRevision := func(revision string) func(*setFacts) {
		return func(f *setFacts) {
			f.set.Status.UpdateRevision, f.pods[0].Labels = "new", map[string]string{appsv1.ControllerRevisionHashLabelKey: revision}
		}
	}
	withPlaintext := func(f *setFacts) {
		f.set.Spec.Template.Spec.Containers[0].Args = []string{"--listen-peer-urls=http://0.0.0.0:2380", "--peer-cert-file=tls.crt"}
	}
	for _, test := range []struct {
		change func(*setFacts)
		next   string // empty is no procedure
	}{
		{rotated("etcd-ca", "gone", "next.crt"), "rotate-ca sign"},
		{rotated("etcd-ca", "uid-of-etcd-0", "next.crt"), "rotate-ca trust"},
		{rotated("etcd-ca", "gone", "previous.crt"), "rotate-ca finish"},
		{rotated("etcd-ca", "uid-of-etcd-0", "tls.crt"), "rotate-ca finish"},
		{rotated("etcd-ca", "gone", "tls.crt"), ""},
		{func(f *setFacts) { f.inventory = map[string]string{"etcd-ca" + outdatedSuffix: "17 uid-of-etcd-0"} }, ""},
		{rotated("etcd-auth", "gone", "password", "password.previous"), "change-password root"},
		{rotated("etcd-auth", "gone", "password"), ""},
		{migrating(true, 3, map[string]string{}), "usher migrate --from SOURCE_CONTEXT --to west --to-namespace prod`"},
		{migrating(true, 3, nil), ""},
		{migrating(false, 3, map[string]string{"cluster-id": "c1", "others": "true"}), "usher migrate"},
		{migrating(true, 3, map[string]string{"cluster-id": "c1", "others": "false"}), "--remove join"},
		{migrating(false, 0, map[string]string{"cluster-id": "c1", "others": "true", "moved-away": "true"}),
			"usher delete-source --from west --to TARGET_CONTEXT --from-namespace prod`"},
		{func(f *setFacts) {
			migrating(false, 0, map[string]string{"moved-away": "true"})(f)
			f.set.Annotations = nil
		}, "follow docs/"},
		{migrating(true, 0, map[string]string{"cluster-id": "c1", "others": "true", "moved-away": "true"}), "to migrate to it again"},
		{migrating(false, 0, map[string]string{"cluster-id": "c1", "others": "false"}), ""},
		{withClaim("data-etcd-0", "16Gi"), "grow 16Gi --volume data"},
		{withClaim("data-etcd-0", "8192Mi"), ""},
		{withClaim("data-etcd-7", "16Gi"), ""},
		{withClaim("data-etcd-b-0", "16Gi"), ""},
		{withRevision("old"), "rollout status statefulset/etcd"},
		{withRevision("new"), ""},
		{withPlaintext, "tls.peer.keepPlaintext=false"},
		{func(f *setFacts) { withPlaintext(f); withRevision("old")(f) }, "rollout status"},
	} {
		facts := setFacts{where: site.Site{Kubectl: kubectl.Client{}.In("west", "prod"), Set: "etcd"}, set: fake.StatefulSet("etcd"), pods: []corev1.Pod{fake.Pod("etcd-0")}}
		facts.set.Annotations = map[string]string{site.ReplicaCountAnnotation: "3"}
		facts.set.Spec.VolumeClaimTemplates = []corev1.PersistentVolumeClaim{claimOf("data", "8Gi")}
		test.change(&facts)
		found := facts.unfinished()
		if (len(found) == 1) != (test.next != "") || len(found) > 1 || !strings.Contains(fmt.Sprint(found), test.next) {
			t.Errorf("got %v, want %q", found, test.next)
		}
	}
}
