package values

import (
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/etcdflags"
	"etcd-usher/plugin/internal/kubectl"
	"etcd-usher/plugin/internal/site"
)

func decode[T any](t *testing.T, text string) *T {
	t.Helper()
	var object T
	if err := yaml.UnmarshalStrict([]byte(text), &object); err != nil {
		t.Fatal(err)
	}
	return &object
}

// newFacts describes the StatefulSet prod/db in the context west, whose etcd has these flags. It is not a release of
// charts/etcd. The target is in the context east.
func newFacts(flags ...string) *facts {
	set := &appsv1.StatefulSet{ObjectMeta: metav1.ObjectMeta{Name: "db", Namespace: "prod"}}
	set.Spec.Replicas, set.Spec.ServiceName = new(int32(1)), "peers"
	set.Spec.Template.Spec.Containers = []corev1.Container{{Name: "etcd", Image: "quay.io/coreos/etcd:v3.5.9"}}
	return &facts{
		source: source{set: set, etcd: etcdContainer(set), settings: etcdflags.FromWords(flags)},
		from:   kubectl.Client{Context: "west", Namespace: "prod"},
		to:     kubectl.Client{Context: "east", Namespace: "prod"},
	}
}

// newRelease is newFacts for a release of charts/etcd.
func newRelease(flags ...string) *facts {
	found := newFacts(flags...)
	found.set.Annotations = map[string]string{site.ReplicaCountAnnotation: "1"}
	return found
}

func TestWhichContainersRunEtcd(t *testing.T) {
	for container, want := range map[string]bool{
		"etcd=mirror/anything": true, "db=mirror:5000/etcd:v3.5.9": true, "db=etcd@sha256:1": true, "db=etcd": true,
		"db=etcd/postgres": false, "db=etcd-exporter:1": false, "usher=etcd:1": false, "usher-init=etcd:1": false,
		"etcd=etcd-usher:1": false, "etcd=gardener/etcd-druid:1": false, "etcd=gardener/etcdbrctl:1": false,
	} {
		name, image, _ := strings.Cut(container, "=")
		if got := runsEtcd(corev1.Container{Name: name, Image: image}); got != want {
			t.Errorf("%s: got %v", container, got)
		}
	}
}

func TestWhichStatefulSetIsTheSource(t *testing.T) {
	db, other, web := *newFacts().set, *newFacts().set, appsv1.StatefulSet{ObjectMeta: metav1.ObjectMeta{Name: "web"}}
	other.Name = "other"
	for _, test := range []struct {
		sets          []appsv1.StatefulSet
		name          string
		want, refusal string
	}{
		{sets: []appsv1.StatefulSet{web, db}, want: "db"},
		{sets: []appsv1.StatefulSet{db, other}, name: "other", want: "other"},
		{sets: []appsv1.StatefulSet{db, web, other}, refusal: "--from-set (db, other)"},
		{sets: []appsv1.StatefulSet{web}, refusal: "no StatefulSet in the place runs etcd"},
		{sets: []appsv1.StatefulSet{web, db}, name: "web", refusal: "web does not run etcd"},
		{sets: []appsv1.StatefulSet{db}, name: "web", refusal: "there is no StatefulSet web"},
	} {
		got, err := chooseSource(test.sets, test.name, "place")
		if test.want != "" && (err != nil || got.Name != test.want) {
			t.Errorf("got the error %v, or not the StatefulSet %s", err, test.want)
		}
		if test.refusal != "" && (cli.CodeOf(err) != cli.Refused || !strings.Contains(err.Error(), test.refusal)) {
			t.Errorf("got %v, want the refusal %q", err, test.refusal)
		}
	}
}

func TestWhichSourceIsPartwayThroughEnablingTLS(t *testing.T) {
	for name, test := range map[string]struct {
		source *facts
		want   cli.Code
	}{
		"no TLS":                {newRelease("--listen-client-urls=http://a"), cli.Success},
		"only TLS":              {newRelease("--cert-file=/a --listen-client-urls=https://a --listen-peer-urls=http://a"), cli.Success},
		"plaintext for clients": {newRelease("--cert-file=/a --listen-client-urls=https://a,http://b"), cli.Refused},
		"plaintext for peers":   {newRelease("--peer-cert-file=/a --listen-peer-urls=http://a"), cli.Refused},
		"another chart":         {newFacts("--cert-file=/a --listen-client-urls=https://a,http://b"), cli.Success},
	} {
		if err := test.source.refusePartialTLS(); cli.CodeOf(err) != test.want {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

func TestTheNameOfTheTarget(t *testing.T) {
	for name, want := range map[string]string{"etcd": "etcd-b", "etcd-b": "etcd", strings.Repeat("a", 40): strings.Repeat("a", 38) + "-b"} {
		found := newFacts()
		found.set.Name = name
		if got := found.targetName(); got != want {
			t.Errorf("%s: got %s", name, got)
		}
	}
	found := newFacts()
	found.set.Name, found.keepsFormerName = "etcd-b", true
	if got := found.targetName(); got != "etcd-c" {
		t.Errorf("beside a Service with the former name: got %s", got)
	}
}

func TestThePartsOfAnImage(t *testing.T) {
	for image, want := range map[string][2]string{
		"etcd:v3":                      {"etcd", "v3"},
		"mirror:5000/etcd":             {"mirror:5000/etcd", ""},
		"mirror:5000/etcd:v3@sha256:1": {"mirror:5000/etcd", "v3"},
		"etcd@sha256:1":                {"etcd", ""},
	} {
		if repository, tag := splitImage(image); [2]string{repository, tag} != want {
			t.Errorf("%s: got %q and %q", image, repository, tag)
		}
	}
}

const podWithSecrets = `
containers:
- name: etcd
  volumeMounts: [{name: outer, mountPath: /certs/}, {name: inner, mountPath: /certs/peer}, {name: client-tls, mountPath: /bundle}]
initContainers:
- name: usher
  env: [{name: USHER_USER, value: admin}, {name: USHER_PASSWORD_FILE, value: /auth/admin}]
  volumeMounts: [{name: auth, mountPath: /auth}, {name: host, mountPath: /host}]
volumes:
- {name: outer, secret: {secretName: server}}
- {name: inner, secret: {secretName: peer}}
- {name: auth, secret: {secretName: passwords}}
- {name: host, hostPath: {path: /}}
- {name: client-tls, projected: {sources: [{secret: {name: client}}, {secret: {name: bundle, items: [{key: all.pem, path: ca.crt}]}}]}}
`

func withSecrets(t *testing.T, found *facts) *facts {
	found.set.Spec.Template.Spec = *decode[corev1.PodSpec](t, podWithSecrets)
	found.etcd = etcdContainer(found.set)
	return found
}

func TestFromWhichSecretAFileIsMounted(t *testing.T) {
	release := withSecrets(t, newRelease())
	for file, want := range map[string]string{
		"/certs/tls.crt": "server", "/certs/peer/tls.crt": "peer", "/certs/peers/tls.crt": "server", "/auth/admin": "passwords",
		"/bundle/tls.crt": "client", "/host/tls.crt": "", "/elsewhere": "", "": "",
	} {
		if got := release.secretOf(file); got != want {
			t.Errorf("%s: got %q, want %q", file, got, want)
		}
	}
	if got := withSecrets(t, newFacts()).secretOf("/bundle/tls.crt"); got != "" {
		t.Errorf("the projected volume of another chart gives %q", got)
	}
}

func TestWhereThePasswordIs(t *testing.T) {
	withVariable := withSecrets(t, newFacts("--root-password-file=/host/root"))
	withVariable.etcd.Env = *decode[[]corev1.EnvVar](t, "[{name: ETCD_ROOT_PASSWORD, valueFrom: {secretKeyRef: {name: db, key: root}}}]")
	for want, found := range map[password]*facts{
		{}: newFacts(),
		{user: "admin", file: "/auth/admin", secret: "passwords", key: "admin"}: withSecrets(t, newFacts()),
		{file: "/auth/root", secret: "passwords", key: "root"}:                  withSecrets(t, newFacts("--root-password-file=/auth/root")),
		{file: "/host/root", secret: "db", key: "root"}:                         withVariable,
	} {
		if got := found.password(); got != want {
			t.Errorf("got %+v, want %+v", got, want)
		}
	}
}

func TestTheEndpointsThatTheTargetJoins(t *testing.T) {
	shifted, stopped := newFacts(), newFacts()
	shifted.set.Spec.Ordinals, stopped.set.Spec.Replicas = &appsv1.StatefulSetOrdinals{Start: 4}, new(int32(0))
	for name, test := range map[string]struct {
		source *facts
		want   []string
	}{
		"no advertised URL":        {newFacts(), []string{"http://db-0.peers.prod.svc:2379"}},
		"ordinals that start at 4": {shifted, []string{"http://db-4.peers.prod.svc:2379"}},
		"0 replicas": {
			stopped, []string{"http://db-0.peers.prod.svc:2379", "http://db-1.peers.prod.svc:2379", "http://db-2.peers.prod.svc:2379"},
		},
		"TLS, a port and a domain": {
			newFacts("--cert-file=/a --advertise-client-urls=https://$(POD).peers.$(NS).svc.west.example:4001,http://localhost:2379"),
			[]string{"https://db-0.peers.prod.svc.west.example:4001"},
		},
		"a domain in the peer URL": {
			newFacts("--advertise-client-urls=http://$(IP):2379 --initial-advertise-peer-urls=http://a.svc.cluster.local:2380"),
			[]string{"http://db-0.peers.prod.svc.cluster.local:2379"},
		},
	} {
		if got := test.source.clientURLs(); !slices.Equal(got, test.want) {
			t.Errorf("%s: got %q", name, got)
		}
	}
}
