package change

import (
	"fmt"
	"reflect"
	"strings"
	"testing"

	given "etcd-usher/plugin/internal/inject/injecttest"
	"etcd-usher/plugin/internal/inject/manifest"
	"etcd-usher/plugin/internal/inject/plan"
)

// outcome has the changed objects by title, the added ones by kind, and shortcuts for "pod", "etcd" and "agent".
type outcome struct {
	objects          manifest.Object
	patches, summary string
}

func apply(t *testing.T, input given.Change, options plan.Options) outcome {
	t.Helper()
	documents, err := manifest.Parse(given.Text(input))
	if err != nil {
		t.Fatal(err)
	}
	decided, err := plan.Make(documents, options)
	if err != nil || len(decided.Refusals) > 0 {
		t.Fatal(decided.Refusals, err)
	}
	set := decided.Sets[0]
	result := Job{Set: set, Parts: given.Parts(Request(set, options)), Options: options, Image: "usher:1"}.Apply()
	patches, err := manifest.PrintPatches(documents)
	if err != nil || manifest.Err(documents) != nil {
		t.Fatal(err, manifest.Err(documents))
	}
	pod := set.Document.At("spec", "template", "spec")
	starters := pod.List("initContainers")
	objects := manifest.Object{"pod": set.Pod().Raw, "etcd": pod.List("containers")[0], "agent": starters[len(starters)-1]}
	for _, document := range documents {
		objects[document.Title()] = document.Object
	}
	for _, object := range result.Added {
		objects[fmt.Sprint(object["kind"])] = object
	}
	return outcome{given.Parse[[]manifest.Object](manifest.JSON(objects))[0], patches, strings.Join(result.Summary, "\n")}
}

func at(steps ...any) []any { return steps }

const launcher = "/run/etcd-usher/etcd-usher-exec, --"

var (
	bareHost   = given.Flag("initial-advertise-peer-urls", "http://$(ME):2380")
	restricted = given.Add("NetworkPolicy", "kv", "spec: {egress: [{ports: [{port: 53}]}]}")
)

// changes has one field of the outcome for each input.
var changes = map[string]struct {
	input   given.Change
	options plan.Options
	field   []any
	want    string
}{
	"launcher":             {field: at("etcd", "command"), want: "[" + launcher + ", etcd]"},
	"program of the image": {input: given.Etcd("command: null"), field: at("etcd", "command"), want: "[" + launcher + ", etcd]"},
	"--command":            {options: plan.Options{Command: given.Command}, field: at("etcd", "command", 3), want: "--name=$(POD_NAME)"},
	"replaced arguments":   {options: plan.Options{Command: given.Command}, field: at("etcd", "args"), want: "null"},
	"replaced variable": {input: given.Env("ETCD_NAME", "solo"), options: plan.Options{Command: given.Command},
		field: at("etcd", "env", 1, "name"), want: "POD_NAME"},
	"own POD_NAME":   {input: given.Env("POD_NAME", "$(ME)"), field: at("etcd", "env", 2), want: "null"},
	"probe":          {field: at("etcd", "readinessProbe"), want: "null"},
	"hook":           {field: at("etcd", "lifecycle", "preStop", "exec", "command"), want: "[leave]"},
	"postStart hook": {input: given.Etcd("lifecycle: {postStart: {sleep: {seconds: 1}}}"), field: at("etcd", "lifecycle", "postStart"), want: "sleep: {seconds: 1}"},
	"unknown field":  {input: given.Etcd("future: {a: 1}"), field: at("etcd", "future"), want: "a: 1"},

	"corrected argument": {input: bareHost, field: at("etcd", "args", 5), want: "--initial-advertise-peer-urls=http://$(POD_NAME).peers:2380"},
	"corrected word of the command": {
		input: given.All(given.Flag("initial-advertise-peer-urls", ""), given.Etcd("command: [etcd, --initial-advertise-peer-urls, 'http://$(ME):2380']")),
		field: at("etcd", "command", 4), want: "http://$(POD_NAME).peers:2380"},
	"corrected variable follows POD_NAME": {input: given.All(bareHost, given.AsVariables), field: at("etcd", "env", 7),
		want: "{name: ETCD_INITIAL_ADVERTISE_PEER_URLS, value: 'http://$(POD_NAME).peers:2380'}"},

	"password leaves etcd": {input: given.RootPassword, field: at("etcd", "env", 1, "name"), want: "POD_NAME"},
	"password for the agent": {input: given.RootPassword, field: at("agent", "env", 7),
		want: "{name: ETCDCTL_PASSWORD, valueFrom: {secretKeyRef: {name: root, key: word}}}"},
	"--password-secret": {input: given.RootPassword, options: plan.Options{PasswordSecret: "own"},
		field: at("agent", "env", 7, "valueFrom"), want: "secretKeyRef: {name: own, key: password}"},
	"--env replaces": {options: plan.Options{Env: map[string]string{"USHER_BOOTSTRAP": "never"}},
		field: at("agent", "env", 5), want: "{name: USHER_BOOTSTRAP, value: never}"},
	"--env removes": {options: plan.Options{Env: map[string]string{"USHER_BOOTSTRAP": ""}}, field: at("agent", "env", 5), want: "null"},
	"address first": {options: plan.Options{Env: map[string]string{"A": "$(POD_IP)"}}, field: at("agent", "env", 0, "name"), want: "POD_IP"},

	"image":        {field: at("agent", "image"), want: "usher:1"},
	"after others": {input: given.Pod("initContainers: [{name: chown}]"), field: at("pod", "initContainers", 1, "name"), want: "usher"},
	"user": {input: given.Etcd("securityContext: {runAsUser: 7}"), field: at("agent", "securityContext"),
		want: "{runAsUser: 7, runAsNonRoot: true, readOnlyRootFilesystem: true}"},
	"mounts": {field: at("agent", "volumeMounts"),
		want: "[{name: usher, mountPath: /run/etcd-usher}, {name: disk, mountPath: /data}, {name: disk, mountPath: /run/etcd-data, subPath: etcd}]"},
	"data at the mount point": {input: given.Flag("data-dir", "/data/"), field: at("agent", "volumeMounts", 2), want: "null"},
	"data of each pod": {input: given.All(given.Flag("data-dir", "/data/$(ME)"), given.Etcd("volumeMounts: [{name: disk, mountPath: /data, subPath: a}]")),
		field: at("agent", "volumeMounts", 2, "subPathExpr"), want: "a/$(POD_NAME)"},
	"token without fsGroup": {field: at("pod", "volumes", 1, "projected"), want: "{}"},
	"token with fsGroup":    {input: given.Pod("securityContext: {fsGroup: 7}"), field: at("pod", "volumes", 1, "projected"), want: "defaultMode: 288"},
	"short grace period":    {input: given.Pod("terminationGracePeriodSeconds: 10"), field: at("pod", "terminationGracePeriodSeconds"), want: "300"},
	"long grace period":     {input: given.Pod("terminationGracePeriodSeconds: 900"), field: at("pod", "terminationGracePeriodSeconds"), want: "900"},
	"rollout": {input: given.Spec("updateStrategy: {rollingUpdate: {maxUnavailable: 50%}}"), field: at("statefulset/kv", "spec", "updateStrategy"),
		want: "rollingUpdate: {maxUnavailable: 1}"},

	"default account":   {input: given.Pod("serviceAccountName: default"), field: at("pod", "serviceAccountName"), want: "kv-usher"},
	"older field":       {field: at("pod", "serviceAccount"), want: "kv-usher"},
	"no second account": {input: given.Pod("serviceAccountName: own"), field: at("ServiceAccount"), want: "null"},
	"binding": {input: given.All(given.Pod("serviceAccount: own"), given.Set("metadata: {name: kv, namespace: shop}")),
		field: at("RoleBinding", "subjects"), want: "[{kind: ServiceAccount, name: own, namespace: shop}]"},
	"objects outlive the release": {field: at("Role", "metadata", "annotations"), want: "helm.sh/resource-policy: keep"},
	"Service":                     {field: at("service/peers", "spec", "publishNotReadyAddresses"), want: "true"},
	"ingress": {input: restricted, field: at("networkpolicy/kv", "spec", "ingress"),
		want: "[{from: [{podSelector: {matchLabels: {app: kv}}}], ports: [{port: 2379, protocol: TCP}, {port: 2383, protocol: TCP}]}]"},
	"egress":           {input: restricted, field: at("NetworkPolicy", "spec", "podSelector"), want: "matchLabels: {etcd-usher.io/network-policy: kv}"},
	"label for egress": {input: restricted, field: at("statefulset/kv", "spec", "template", "metadata", "labels"), want: "{app: kv, etcd-usher.io/network-policy: kv}"},
}

func TestChanges(t *testing.T) {
	for name, test := range changes {
		t.Run(name, func(t *testing.T) {
			got := given.Field(apply(t, test.input, test.options).objects, test.field...)
			if !reflect.DeepEqual(got, given.Parse[any](test.want)) {
				t.Errorf("%v is %s, want %s", test.field, manifest.JSON(got), test.want)
			}
		})
	}
}

func TestThePatchesGuardWhatThePlanHasRead(t *testing.T) {
	input := given.All(given.Etcd("envFrom: [{configMapRef: {name: a}}]"),
		given.Add("ConfigMap", "a", "data: {ETCD_WAL_DIR: /data/wal, ETCD_INITIAL_CLUSTER_STATE: new}"))
	patches := apply(t, input, plan.Options{}).patches
	for path, want := range map[string]bool{
		"/spec/template/spec/containers/0/image":  true,
		"/spec/template/spec/containers/0/args/1": true,
		"/spec/template/spec/containers/0/args/5": false, // --initial-cluster
		"/spec/template/spec/securityContext":     true,
		"/data/ETCD_WAL_DIR":                      true,
		"/data/ETCD_INITIAL_CLUSTER_STATE":        false,
	} {
		if got := strings.Contains(patches, `"test","path":"`+path+`"`); got != want {
			t.Errorf("the guard of %s: got %t, want %t", path, got, want)
		}
	}
}

func TestTheSummaryNamesTheUserWithoutAPassword(t *testing.T) {
	for want, done := range map[string]outcome{
		"none":                          apply(t, nil, plan.Options{}),
		"the certificate's common name": apply(t, given.TLS, plan.Options{}),
		"admin":                         apply(t, given.TLS, plan.Options{Env: map[string]string{"USHER_USER": "admin:hunter2"}}),
	} {
		if !strings.Contains(done.summary, "etcd user       "+want+"\n") || strings.Contains(done.summary, "hunter2") {
			t.Errorf("want the user %q in:\n%s", want, done.summary)
		}
	}
}
