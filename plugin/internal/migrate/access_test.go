package migrate

import (
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/site"
)

const shop, tenant = `"shop":{"password":"hunter2","readWrite":["/shop/"]}`, `"tenant":{"password":"x"}`

// withUsers takes "none" for a site without the Secret. Only a target that was rolled back has a cluster ID.
func withUsers(sourceUsers, targetUsers, targetCluster string) *fakeCluster {
	f := newCluster(answer(stepPrepare, 0), answer(stepDone, 0))
	f.source.Annotations[site.ReplicaCountAnnotation], f.target.Annotations[site.ReplicaCountAnnotation] = "1", "1"
	f.addConfigMap("old-usher", map[string]string{"cluster-id": "c1", "users": `{"former":["gone"]}`})
	f.addConfigMap("new-usher", map[string]string{"cluster-id": targetCluster})
	for name, listed := range map[string]string{"old-users": sourceUsers, "new-users": targetUsers} {
		if listed != "none" {
			f.secrets = append(f.secrets, corev1.Secret{Name: name, Data: map[string][]byte{"users.json": []byte(`{"users":{` + listed + "}}")}})
		}
	}
	return f
}

func (f *fakeCluster) giveJWTKey(set *appsv1.StatefulSet, key string) {
	name := "key-of-" + set.Name
	set.Spec.Template.Spec.Volumes = []corev1.Volume{{Name: "jwt-key", Secret: &corev1.SecretVolumeSource{SecretName: name}}}
	f.secrets = append(f.secrets, corev1.Secret{Name: name, Data: map[string][]byte{"jwt.key": []byte(key)}})
}

func (f *fakeCluster) expectRefusal(t *testing.T, want string) {
	t.Helper()
	err := f.migrate(t)
	changes := slices.DeleteFunc(f.changes, func(call string) bool { return strings.HasPrefix(call, "annotate ") }) // it records the sizes
	if cli.CodeOf(err) != cli.Refused || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter") || len(changes) > 0 {
		t.Errorf("want %q, but got %v after %q", want, err, changes)
	}
}

func TestAnOutdatedTargetDoesNotReturnAccess(t *testing.T) {
	for name, test := range map[string]struct{ source, target, cluster, refusal, warning string }{
		"a user removed since a rollback":      {shop, shop + "," + tenant, "c1", "has the user tenant.", ""},
		"a user removed since the preparation": {shop, shop + `,"gone":{}`, "", "has the user gone.", ""},
		"the last user":                        {"", tenant, "c1", "has the user tenant.", ""},
		"a narrowed prefix":                    {strings.Replace(shop, "/shop/", "/shop/cart/", 1), shop, "c1", "further prefixes of shop.", ""},
		"a prefix to read only":                {strings.Replace(shop, "readWrite", "read", 1), shop, "c1", "further prefixes of shop.", ""},
		"a changed password":                   {strings.Replace(shop, "hunter2", "hunter3", 1), shop, "", "values --prepare", ""},
		"a user of the source":                 {shop + "," + tenant, shop, "c1", "", ""},
		"a source without users":               {"none", shop, "c1", "", ""},
		"a user of a new target":               {shop, shop + "," + tenant, "", "", "to these users: tenant."},
		"a file that is not JSON":              {shop + ",", shop, "c1", "", "cannot compare"},
	} {
		f := withUsers(test.source, test.target, test.cluster)
		if test.refusal != "" {
			f.expectRefusal(t, test.refusal)
			continue
		}
		err, warnings := f.migrate(t), f.warnings.String()
		if err != nil || !strings.Contains(warnings, test.warning) || (test.warning == "" && strings.Contains(warnings, "users")) {
			t.Errorf("%s: got %v and %q", name, err, warnings)
		}
	}
}

func TestAReplacedJWTKeyDoesNotReturn(t *testing.T) {
	f := withUsers("none", "none", "")
	f.giveJWTKey(f.source, "hunter3")
	f.giveJWTKey(f.target, "hunter2")
	f.expectRefusal(t, "another JWT key")

	f = withUsers("none", "none", "")
	f.giveJWTKey(f.source, "hunter2")
	f.giveJWTKey(f.target, "hunter2")
	if err := f.migrate(t); err != nil {
		t.Errorf("with equal keys: %v", err)
	}
}

func TestAPasswordThatChangesDuringThePauseKeepsTheSource(t *testing.T) {
	paused := func(targetUsers string) *fakeCluster {
		f := withUsers(shop, targetUsers, "c1")
		f.answers = []string{answer(stepScaleLosing, 0), answer(stepDone, 0)}
		return f
	}
	paused(strings.Replace(shop, "hunter2", "hunter3", 1)).expectRefusal(t, "another password of shop")
	if err := paused(shop + "," + tenant).migrate(t); err != nil {
		t.Errorf("with a user that the target has added: %v", err)
	}
}

func TestARollbackDoesNotReturnAPassword(t *testing.T) {
	rollingBack := func(sourceReplicas int32) *fakeCluster {
		f := withUsers(shop, strings.Replace(shop, "hunter2", "hunter3", 1), "c1")
		f.answers, f.options.isRollback = []string{answer(stepScaleGaining, 1), answer(stepDone, 0)}, true
		f.source.Spec.Replicas = &sourceReplicas
		return f
	}
	rollingBack(0).expectRefusal(t, "Migrate to a new release")
	if err := rollingBack(1).migrate(t); err != nil {
		t.Errorf("a source that still has a member must be able to take the cluster back: %v", err)
	}
}

func TestAMigrationNeedsNoPermissionForSecrets(t *testing.T) {
	f := withUsers(shop, tenant, "c1")
	f.failCalls("get secret", exitWith(1, "Forbidden"))
	if err := f.migrate(t); err != nil || !strings.Contains(f.warnings.String(), "cannot compare the users") {
		t.Errorf("got %v and %q", err, &f.warnings)
	}
}
