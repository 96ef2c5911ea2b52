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

// withUsers takes "none" for a site that manages no users. Only a target that was rolled back has a cluster ID.
func withUsers(sourceUsers, targetUsers, targetCluster string) *fakeCluster {
	f := newCluster(answer(stepPrepare, 0), answer(stepDone, 0))
	f.source.Annotations[site.ReplicaCountAnnotation], f.target.Annotations[site.ReplicaCountAnnotation] = "1", "1"
	f.addConfigMap("old-usher", map[string]string{"cluster-id": "c1", "users": `{"former":["gone"]}`})
	f.addConfigMap("new-usher", map[string]string{"cluster-id": targetCluster})
	for set, listed := range map[*appsv1.StatefulSet]string{f.source: sourceUsers, f.target: targetUsers} {
		if listed != "none" {
			f.mountSecret(set, "users", site.UsersKey, `{"users":{`+listed+"}}")
		}
	}
	return f
}

func (f *fakeCluster) mountSecret(set *appsv1.StatefulSet, volume, key, text string) {
	name, pod := set.Name+"-"+volume, &set.Spec.Template.Spec
	pod.Volumes = append(pod.Volumes, corev1.Volume{Name: volume, Secret: &corev1.SecretVolumeSource{SecretName: name}})
	f.secrets = append(f.secrets, corev1.Secret{Name: name, Data: map[string][]byte{key: []byte(text)}})
}

func (f *fakeCluster) giveJWTKey(set *appsv1.StatefulSet, key string) {
	f.mountSecret(set, "jwt-key", "jwt.key", key)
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
		"a prefix of a new target":             {strings.Replace(shop, "/shop/", "/shop/cart/", 1), shop, "", "further prefixes of shop.", ""},
		"a prefix to read only":                {strings.Replace(shop, "readWrite", "read", 1), shop, "c1", "further prefixes of shop.", ""},
		"a target that grants less":            {shop, strings.Replace(shop, "/shop/", "/shop/cart/", 1), "", "", ""},
		"a target that only reads":             {shop, strings.Replace(shop, `readWrite":["/shop/`, `read":["/shop/cart/`, 1), "c1", "", ""},
		"a prefix without its slash":           {shop, strings.Replace(shop, "/shop/", "/shop", 1), "", "further prefixes of shop.", ""},
		"an empty prefix":                      {strings.Replace(shop, "/shop/", "", 1), shop, "", "further prefixes of shop.", ""},
		"a changed password":                   {strings.Replace(shop, "hunter2", "hunter3", 1), shop, "", "values --prepare", ""},
		"a user of the source":                 {shop + "," + tenant, shop, "c1", "", ""},
		"a source without users":               {"none", shop, "c1", "", ""},
		"a user of a new target":               {shop, shop + "," + tenant, "", "", "to these users: tenant."},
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

func TestAccessThatChangesDuringThePauseKeepsTheSource(t *testing.T) {
	paused := func(targetUsers string) *fakeCluster {
		f := withUsers(shop, targetUsers, "c1")
		f.answers = []string{answer(stepScaleLosing, 0), answer(stepDone, 0)}
		return f
	}
	paused(strings.Replace(shop, "hunter2", "hunter3", 1)).expectRefusal(t, "another password of shop")
	paused(strings.Replace(shop, `"/shop/"`, `"/shop/","/revoked/"`, 1)).expectRefusal(t, "further prefixes of shop")
	f := paused(shop + "," + tenant)
	if err := f.migrate(t); err != nil || !strings.Contains(f.warnings.String(), "to these users: tenant.") {
		t.Errorf("with a user that the target has added: got %v and %q", err, &f.warnings)
	}
}

func TestARollbackDoesNotReturnAPassword(t *testing.T) {
	rollingBack := func(sourceReplicas int32) *fakeCluster {
		f := withUsers(shop, strings.Replace(shop, "hunter2", "hunter3", 1), "c1")
		f.answers, f.options.isRollback = []string{answer(stepScaleGaining, 1), answer(stepDone, 0)}, true
		f.source.Spec.Replicas = &sourceReplicas
		return f
	}
	rollingBack(0).expectRefusal(t, "migrate to a new release")
	if err := rollingBack(1).migrate(t); err != nil {
		t.Errorf("a source that still has a member must be able to take the cluster back: %v", err)
	}
}

func TestARollbackStartsNoAgentThatCannotLogIn(t *testing.T) {
	withRootPasswords := func(source, target string) *fakeCluster {
		f := withUsers("none", "none", "c1")
		f.answers, f.options.isRollback = []string{answer(stepScaleGaining, 1), answer(stepDone, 0)}, true
		f.source.Spec.Replicas = new(int32(0))
		for _, set := range []*appsv1.StatefulSet{f.source, f.target} {
			sidecar := site.Container(&set.Spec.Template.Spec, site.SidecarContainer)
			sidecar.Env = append(sidecar.Env, corev1.EnvVar{Name: "USHER_USER", Value: "root"},
				corev1.EnvVar{Name: "USHER_PASSWORD_FILE", Value: "/etc/etcd/auth/secret"})
		}
		f.mountSecret(f.source, "auth", "secret", source)
		f.mountSecret(f.target, "auth", "secret", target)
		return f
	}
	for _, ignored := range [][]string{nil, {accessDiffers}} {
		f := withRootPasswords("hunter2", "hunter3")
		f.options.ignoredChecks = ignored
		f.expectRefusal(t, "could not log in, because they have another password of root")
	}
	if err := withRootPasswords("hunter2\n", "hunter2").migrate(t); err != nil {
		t.Errorf("with the same password: %v", err)
	}
	changing := withRootPasswords("hunter2", "hunter3")
	changing.secrets[1].Data["secret.previous"] = []byte("hunter2")
	if err := changing.migrate(t); err != nil {
		t.Errorf("while etcd may still have the previous password: %v", err)
	}
}

func TestAMigrationNeedsNoPermissionForSecrets(t *testing.T) {
	f := withUsers(shop, tenant, "c1")
	f.failCalls("get secret", exitWith(1, "Error from server (Forbidden): secrets"))
	if err := f.migrate(t); err != nil || !strings.Contains(f.warnings.String(), "cannot compare the users") {
		t.Errorf("got %v and %q", err, &f.warnings)
	}
}

func TestAnUnreadSecretStopsTheMigration(t *testing.T) {
	for cause, arrange := range map[string]func(*fakeCluster){
		"i/o timeout":             func(f *fakeCluster) { f.failCalls("get secret", exitWith(1, "i/o timeout")) },
		"does not exist":          func(f *fakeCluster) { f.secrets = nil },
		"has no users.json":       func(f *fakeCluster) { f.secrets[0].Data = nil },
		"users.json is not valid": func(f *fakeCluster) { f.secrets[0].Data[site.UsersKey] = []byte("hunter2") },
	} {
		f := withUsers(shop, shop, "")
		arrange(f)
		if err := f.migrate(t); cli.CodeOf(err) != cli.Failed || !strings.Contains(err.Error(), cause) || strings.Contains(err.Error(), "hunter") {
			t.Errorf("%s: got %v", cause, err)
		}

		f = withUsers(shop, shop, "")
		arrange(f)
		f.options.ignoredChecks = []string{accessDiffers}
		if err := f.migrate(t); err != nil || !strings.Contains(f.warnings.String(), cause) {
			t.Errorf("%s, if ignored: got %v and %q", cause, err, &f.warnings)
		}
	}
}

func TestADeliberateDifferenceCanBeAccepted(t *testing.T) {
	withUsers(shop, shop+","+tenant, "c1").expectRefusal(t, "--ignore-checks=access-differs")

	f := withUsers(shop, shop+","+tenant, "c1")
	f.options.ignoredChecks = []string{accessDiffers, "volume-too-small"}
	if err := f.migrate(t); err != nil || !strings.Contains(f.warnings.String(), "the user tenant. IGNORED") {
		t.Errorf("got %v and %q", err, &f.warnings)
	}
	if flags := f.options.preflightFlags(); !slices.Equal(flags, []string{"--ignore-checks=volume-too-small"}) {
		t.Errorf("the agent rejects a name that it does not know, but gets %q", flags)
	}
}
