package etcdflags

import (
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"
)

func TestWhichSettingsACommandLineHas(t *testing.T) {
	for name, test := range map[string]struct {
		words []string
		want  List
	}{
		"no flag":                    {[]string{"etcd"}, nil},
		"an equals sign":             {[]string{"etcd", "--initial-cluster=a=http://a"}, List{{"initial-cluster", "a=http://a"}}},
		"a value in the next word":   {[]string{"--name", "a", "b"}, List{{"name", "a"}}},
		"one dash":                   {[]string{"-name=a"}, List{{"name", "a"}}},
		"flags without a value":      {[]string{"--pre-vote", "--enable-v2"}, List{{"pre-vote", "true"}, {"enable-v2", "true"}}},
		"an empty value":             {[]string{"--cors=", "a"}, List{{"cors", ""}}},
		"a negative number":          {[]string{"--max-wals", "-1"}, List{{"max-wals", "-1"}}},
		"a script with quotes":       {[]string{"exec etcd --name=\"$A\" \\\n\t--metrics 'basic'"}, List{{"name", "$A"}, {"metrics", "basic"}}},
		"a repeated flag stays both": {[]string{"--name=a", "--name=b"}, List{{"name", "a"}, {"name", "b"}}},
	} {
		if got := FromWords(test.words); !slices.Equal(got, test.want) {
			t.Errorf("%s: got %v, want %v", name, got, test.want)
		}
	}
}

func TestWhichVariablesAreSettings(t *testing.T) {
	got := FromVariables([]corev1.EnvVar{
		{Name: "ETCD_QUOTA_BACKEND_BYTES", Value: "8\n"},
		{Name: "ETCD_NAME", ValueFrom: &corev1.EnvVarSource{}},
		{Name: "ETCDCTL_API", Value: "3"},
		{Name: "MY_ETCD_NAME", Value: "a"},
		{Name: "ETCD_name", Value: "a"},
	})
	if want := (List{{"quota-backend-bytes", "8"}, {"name", ""}}); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestTheLastDefinitionOfASettingCounts(t *testing.T) {
	configMaps := []corev1.ConfigMap{
		{Data: map[string]string{"ETCD_A": "first map", "ETCD_B": "first map", "ETCD_C": "first map", "ETCD_D": "first map"}},
		{Data: map[string]string{"ETCD_B": "second map", "ETCD_C": "second map"}},
	}
	settings := OfContainer(&corev1.Container{
		Env:     []corev1.EnvVar{{Name: "ETCD_C", Value: "variable"}, {Name: "ETCD_D", Value: "variable"}},
		Command: []string{"etcd", "--d=command", "--e=command"},
		Args:    []string{"--e=argument"},
	}, configMaps)
	for name, want := range map[string]string{"a": "first map", "b": "second map", "c": "variable", "d": "command", "e": "argument", "f": ""} {
		if got := settings.Get(name); got != want {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
}

func TestOnlyConfigMapsAreImported(t *testing.T) {
	configMap := func(name string) corev1.EnvFromSource {
		return corev1.EnvFromSource{ConfigMapRef: &corev1.ConfigMapEnvSource{Name: name}}
	}
	container := &corev1.Container{EnvFrom: []corev1.EnvFromSource{configMap("b"), {SecretRef: &corev1.SecretEnvSource{}}, configMap("a")}}
	if got := ConfigMapNames(container); !slices.Equal(got, []string{"b", "a"}) {
		t.Errorf("got %q", got)
	}
}

func TestWhichFlagsBothSitesShare(t *testing.T) {
	for name, want := range map[string]bool{
		"quota-backend-bytes": true, "election-timeout": true, "auto-compaction-mode": true, "tls-min-version": true, "auth-token-ttl": true,
		"name": false, "data-dir": false, "initial-cluster": false, "initial-cluster-token": false, "force-new-cluster": false,
		"listen-metrics-urls": false, "cert-file": false, "root-password": false,
	} {
		if got := IsShared(name); got != want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}
