package values

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
)

func mustParse(t *testing.T, text string) tree {
	t.Helper()
	values, err := parseTree([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return values
}

func expectTree(t *testing.T, name string, got tree, want string) {
	t.Helper()
	if !reflect.DeepEqual(got, mustParse(t, want)) {
		t.Errorf("%s: got %v, want %s", name, got, want)
	}
}

func TestHowValuesAreMerged(t *testing.T) {
	for _, test := range []struct{ name, first, second, want string }{
		{"mappings are combined", "a: {b: 1, c: 1}", "a: {c: 2}", "a: {b: 1, c: 2}"},
		{"a list is replaced", "a: [1, 2]", "a: [3]", "a: [3]"},
		{"false replaces true", "a: true", "a: false", "a: false"},
		{"a null stays", "a: {b: 1}", "a: null", "a: null"},
		{"an empty document", "a: 1", "# a comment", "a: 1"},
	} {
		expectTree(t, test.name, mustParse(t, test.first+"\n---\n"+test.second), test.want)
	}
}

func TestAnErrorInAFileQuotesNoValue(t *testing.T) {
	for _, text := range []string{"hunter2", "[hunter2]", "a: 1\npassword: [hunter2", "password: *hunter2", "password: !!int hunter2"} {
		if _, err := parseTree([]byte(text)); err == nil || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%q: got %v", text, err)
		}
	}
}

func TestWhichValuesAreSet(t *testing.T) {
	values := mustParse(t, `{a: {text: x, zero: 0, "no": false, empty: "", list: [], map: {}, none: null, one: [1]}, scalar: 1}`)
	got := pathsSet(values, "a.text", "a.zero", "a.no", "a.empty", "a.list", "a.map", "a.none", "a.one", "scalar", "scalar.b", "absent.b")
	if !slices.Equal(got, []string{"a.text", "a.one", "scalar"}) {
		t.Errorf("got %q", got)
	}
}

func TestWhichKeysDifferFromTheRelease(t *testing.T) {
	values := mustParse(t, `{tls: {generate: true}, auth: {enabled: true}, replicaCount: 3, join: {a: 1}, nameOverride: "", onlyInFile: 1}`)
	installed := mustParse(t, "{tls: {generate: true}, auth: {enabled: false}, replicaCount: 5, scaledBy: helm, onlyInstalled: 1}")
	if got := differingKeys(values, installed); !slices.Equal(got, []string{"auth", "onlyInFile", "onlyInstalled"}) {
		t.Errorf("got %q", got)
	}
}

func TestWhichValuesStayWithTheSource(t *testing.T) {
	const account = "{serviceAccount: {name: a}, extraObjects: [1]}"
	for _, test := range []struct {
		name, values    string
		sharesNamespace bool
		want            string
		removed         []string
	}{
		{
			name:   "the values that could start a second cluster",
			values: "{restore: {from: a}, usher: {bootstrap: a, setRecord: b, shrinkAt: c}, initialClusterToken: a, join: {}}",
			want:   "usher: {shrinkAt: c}", removed: []string{"restore", "initialClusterToken", "usher.setRecord", "usher.bootstrap"},
		},
		{name: "another namespace", values: account, want: account},
		{"the same namespace", account, true, "serviceAccount: {}", []string{"extraObjects", "serviceAccount.name"}},
		{"an account of the user", "serviceAccount: {create: false, name: a}", true, "serviceAccount: {create: false, name: a}", nil},
	} {
		values := mustParse(t, test.values)
		if removed := removeSourceValues(values, test.sharesNamespace); !slices.Equal(removed, test.removed) {
			t.Errorf("%s: %q were removed", test.name, removed)
		}
		expectTree(t, test.name, values, test.want)
	}
}

func TestClientsInTheFormerNamespaceStayAdmitted(t *testing.T) {
	const (
		local  = "{podSelector: {}}"
		former = "{podSelector: {}, namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: old}}}"
		ranges = "{ipBlock: {cidr: 10.0.0.0/8}}"
	)
	for peers, want := range map[string]string{local: local + "," + former, local + "," + former: local + "," + former, ranges: ranges} {
		values := mustParse(t, "networkPolicy: {clientFrom: ["+peers+"]}")
		admitFormerNamespace(values, "old")
		expectTree(t, peers, values, "networkPolicy: {clientFrom: ["+want+"]}")
	}
}

func TestAServiceWithTheNameOfTheTargetIsDropped(t *testing.T) {
	const service, configMap = "{kind: Service, metadata: {name: db}}", "{kind: ConfigMap, metadata: {name: db}}"
	values := mustParse(t, "extraObjects: ["+service+", "+configMap+", a template]")
	setExtraObjects(values, []any{"added"}, "db")
	expectTree(t, "other objects", values, "extraObjects: [added, "+configMap+", a template]")

	values = mustParse(t, "extraObjects: ["+service+"]")
	setExtraObjects(values, nil, "db")
	expectTree(t, "no other object", values, "{}")
}

func TestTheRunningSourceOverridesTheFile(t *testing.T) {
	found := newRelease()
	found.pod().TopologySpreadConstraints = []corev1.TopologySpreadConstraint{{MinDomains: new(int32(requiredMinDomains))}}
	values := mustParse(t, "{fullnameOverride: db, replicaCount: 5, separateNodes: auto, image: {repository: a}, auth: {jwt: {enabled: true}}, own: 1}")
	d := &document{facts: found}
	if tasks := d.adapt(values); len(tasks) > 0 || d.err != nil {
		t.Errorf("got the tasks %q, and %v", tasks, d.err)
	}
	expectTree(t, "the target", d.untyped(values).(tree), `{fullnameOverride: db-b, annotations: {etcd-usher.io/from-set: db}, replicaCount: 1,
 scaledBy: kubectl, separateNodes: required, image: {repository: a, tag: v3.5.9}, auth: {jwt: {enabled: false}}, own: 1}`)
}

func TestWhichSecretsOfTheValuesAreCopied(t *testing.T) {
	found := withSecrets(t, newRelease("--cert-file=/certs/tls.crt"))
	found.pod().ImagePullSecrets = []corev1.LocalObjectReference{{Name: "registry"}}
	values := mustParse(t, "{tls: {existingSecret: server, caBundle: {secret: bundle}}, auth: passwords, imagePullSecrets: [registry], other: unused}")
	if got := (&document{facts: found}).secretsToCopy(values); !slices.Equal(got, []string{"bundle", "passwords", "registry"}) {
		t.Errorf("got %q", got)
	}
}
