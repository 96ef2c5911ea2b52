package migrate

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/site"
)

const shop, tenant = `"shop":{"password":"hunter2","readWrite":["/shop/"]}`, `"tenant":{"password":"x"}`

// withUsers takes "none" for a site without the Secret. Only a target that was rolled back has a cluster ID.
func withUsers(sourceUsers, targetUsers, targetCluster string) *fakeCluster {
	f := newCluster(answer(stepPrepare, 0), answer(stepDone, 0))
	f.source.Annotations[site.ReplicaCountAnnotation], f.target.Annotations[site.ReplicaCountAnnotation] = "1", "1"
	f.addConfigMap("new-usher", map[string]string{"cluster-id": targetCluster})
	for name, listed := range map[string]string{"old-users": sourceUsers, "new-users": targetUsers} {
		if listed != "none" {
			f.secrets = append(f.secrets, corev1.Secret{Name: name, Data: map[string][]byte{"users.json": []byte(`{"users":{` + listed + "}}")}})
		}
	}
	return f
}

func TestAnOutdatedTargetDoesNotReturnAccess(t *testing.T) {
	for name, test := range map[string]struct{ source, target, cluster, refusal, warning string }{
		"a removed user":          {shop, shop + "," + tenant, "c1", "no longer has, and would set them in etcd: tenant.", ""},
		"the last user":           {"", tenant, "c1", "in etcd: tenant.", ""},
		"a narrowed prefix":       {strings.Replace(shop, "/shop/", "/shop/cart/", 1), shop, "c1", "in etcd: shop.", ""},
		"a prefix to read only":   {strings.Replace(shop, "readWrite", "read", 1), shop, "c1", "in etcd: shop.", ""},
		"a changed password":      {strings.Replace(shop, "hunter2", "hunter3", 1), shop, "", "other passwords", ""},
		"a user of the source":    {shop + "," + tenant, shop, "c1", "", ""},
		"a source without users":  {"none", shop, "c1", "", ""},
		"a user of a new target":  {shop, shop + "," + tenant, "", "", "to these users: tenant."},
		"a file that is not JSON": {shop + ",", shop, "c1", "", "cannot compare"},
	} {
		f := withUsers(test.source, test.target, test.cluster)
		err := f.migrate(t)
		switch warnings := f.warnings.String(); {
		case test.refusal != "":
			if cli.CodeOf(err) != cli.Refused || !strings.Contains(err.Error(), test.refusal) || strings.Contains(err.Error(), "hunter") || len(f.changes) > 0 {
				t.Errorf("%s: got %v after %q", name, err, f.changes)
			}
		case err != nil || !strings.Contains(warnings, test.warning) || (test.warning == "" && strings.Contains(warnings, "users")):
			t.Errorf("%s: got %v and %q", name, err, warnings)
		}
	}
}

func TestAMigrationNeedsNoPermissionForSecrets(t *testing.T) {
	f := withUsers(shop, tenant, "c1")
	f.failCalls("get secret", exitWith(1, "Forbidden"))
	if err := f.migrate(t); err != nil || !strings.Contains(f.warnings.String(), "cannot compare the applications' users") {
		t.Errorf("got %v and %q", err, &f.warnings)
	}
}
