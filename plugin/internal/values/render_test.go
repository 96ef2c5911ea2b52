package values

import (
	"slices"
	"strings"
	"testing"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"

	"etcd-usher/plugin/internal/etcdflags"
)

// expectation lists text that a rendered file must have, and text that it must not have.
type expectation struct {
	source     *facts
	has, lacks []string
}

func expectAll(t *testing.T, tests map[string]expectation) {
	t.Helper()
	for name, test := range tests {
		file, err := render(test.source)
		if err == nil {
			_, err = parseTree([]byte(file.String()))
		}
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		isInFile := func(text string) bool { return strings.Contains(file.String(), text) }
		if slices.ContainsFunc(test.has, func(text string) bool { return !isInFile(text) }) || slices.ContainsFunc(test.lacks, isInFile) {
			t.Errorf("%s: want all of %q, and none of %q, in\n%s", name, test.has, test.lacks, file)
		}
	}
}

// changed returns the facts after a change.
func changed(found *facts, change func(*facts)) *facts {
	change(found)
	return found
}

// withGenerator gives the release a CronJob that generates Secrets with these flags.
func withGenerator(found *facts, flags ...string) *facts {
	found.generator = &batchv1.CronJob{}
	found.generator.Spec.JobTemplate.Spec.Template.Spec.Containers = []corev1.Container{{Args: flags}}
	return found
}

func TestTheTargetWaitsAndJoins(t *testing.T) {
	expectAll(t, map[string]expectation{"a plain source": {
		source: newFacts(),
		has:    []string{"fullnameOverride: db-b ", "{etcd-usher.io/from-set: db}", "replicaCount: 1\n", "  waitForMigration: true ", "  endpoints: [http"},
		lacks:  []string{"To do", "copiedSecrets", "peerFrom", "tls:", "auth:"},
	}})
}

func TestWhichImageTheTargetGets(t *testing.T) {
	withImage := func(image, runningVersion string) *facts {
		return changed(newFacts(), func(f *facts) { f.etcd.Image, f.runningVersion = image, runningVersion })
	}
	expectAll(t, map[string]expectation{
		"an official image":   {source: newFacts(), has: []string{"image: {repository: quay.io/coreos/etcd, tag: v3.5.9}"}},
		"another image":       {source: withImage("bitnami/etcd:3.5.21-debian-12", ""), has: []string{"image: {tag: v3.5.21}"}},
		"the running version": {source: withImage("bitnami/etcd:3.5.21", "3.6.4"), has: []string{"image: {tag: v3.6.4}"}},
		"an unknown version":  {source: withImage("etcd:latest", ""), has: []string{"To do: image.tag"}, lacks: []string{"\nimage:"}},
	})
}

func TestTheTargetGetsTheAgentsImage(t *testing.T) {
	withImage := func(image string) *facts {
		return changed(newFacts(), func(f *facts) {
			f.set.Spec.Template.Spec.InitContainers = []corev1.Container{{Name: "usher", Image: image}}
		})
	}
	expectAll(t, map[string]expectation{
		"a version":     {source: withImage("mirror/usher:0.4.0"), has: []string{"{repository: mirror/usher, tag: 0.4.0}"}},
		"no tag":        {source: withImage("mirror:5000/usher"), has: []string{"{repository: mirror:5000/usher, tag: latest}"}},
		"a numeric tag": {source: withImage("usher:1.10"), has: []string{"{repository: usher, tag: '1.10'}"}},
	})
}

func TestWhichFlagsAreCopied(t *testing.T) {
	settings := etcdflags.FromWords(strings.Fields(
		"--name=a --snapshot-count=1 --snapshot-count=2 --log-outputs=/log --max-wals=$(WALS) --cors= --metrics=basic --pre-vote"))
	portable, local := sharedFlags(settings, []string{"metrics"})
	if !slices.Equal(portable, []string{"--pre-vote=true", "--snapshot-count=2"}) ||
		!slices.Equal(local, []string{"--log-outputs=/log", "--max-wals=$(WALS)"}) {
		t.Errorf("got %q and %q", portable, local)
	}
}

func TestWhichSettingsHaveValuesOfTheirOwn(t *testing.T) {
	const accepted = "--quota-backend-bytes=4294967296 --auto-compaction-retention=1h"
	expectAll(t, map[string]expectation{
		"a release": {
			newRelease(accepted), []string{"quotaBackendBytes: '4294967296'", "autoCompaction: {mode: periodic, retention: '1h'}"}, []string{"extraArgs"},
		},
		"another chart": {newFacts(accepted), []string{"  - '--quota-backend-bytes=4294967296'"}, []string{"quotaBackendBytes"}},
		"values that the schema rejects": {
			newRelease("--quota-backend-bytes=0 --auto-compaction-retention=0.5h"),
			[]string{"  - '--quota-backend-bytes=0'", "  - '--auto-compaction-retention=0.5h'"}, []string{"quotaBackendBytes", "autoCompaction"},
		},
		"a configuration file": {source: newFacts("--config-file=/etcd.yaml"), has: []string{"To do: extraArgs: the source reads its configuration"}},
	})
}

func TestAnExpandedClaimSetsTheSize(t *testing.T) {
	withClaims := func(f *facts) {
		f.set.Spec.VolumeClaimTemplates = *decode[[]corev1.PersistentVolumeClaim](t, `[
 {metadata: {name: data}, spec: {resources: {requests: {storage: 8Gi}}}}, {metadata: {name: wal}, spec: {resources: {requests: {storage: 2Gi}}}}]`)
	}
	expanded := changed(newFacts(), withClaims)
	expanded.claim = decode[corev1.PersistentVolumeClaim](t, "spec: {resources: {requests: {storage: 20Gi}}}")
	expectAll(t, map[string]expectation{
		"an expanded claim": {source: expanded, has: []string{"persistence: {size: 20Gi}"}},
		"a WAL volume":      {source: changed(newRelease(), withClaims), has: []string{"persistence: {size: 8Gi, wal: {enabled: true, size: 2Gi}}"}},
		"no volume":         {source: newFacts(), lacks: []string{"persistence:"}},
	})
}

func TestHowTheTargetGetsItsCertificates(t *testing.T) {
	const flags = "--cert-file=/certs/server.pem --client-cert-auth --peer-cert-file=/certs/peer/tls.crt --peer-cert-allowed-cn=peers"
	expectAll(t, map[string]expectation{
		"mounted Secrets": {source: withSecrets(t, newFacts(flags)), has: []string{
			"client: {enabled: true, existingSecret: server, clientCertAuth: true}", "peer: {enabled: true, existingSecret: peer, clientCertAuth: false}",
			"certFile: server.pem", "# Create these Secrets",
		}},
		"generated Secrets": {
			withGenerator(withSecrets(t, newRelease(flags)), "--ca-secret=db-ca", "--server-secret=server", "--peer-secret=peer"),
			[]string{"generate: true", "allowedCn: peers}", "get secret db-ca ", "name: db-b-ca", "caBundle: {secret: bundle, key: all.pem}"},
			[]string{"existingSecret: server", "existingSecret: peer", "# Create these Secrets"},
		},
		"a file of the node":       {source: newFacts("--cert-file=/a.crt"), has: []string{"existingSecret: MAKE-ONE", "To do: tls.client.existingSecret"}},
		"self-signed certificates": {newFacts("--peer-auto-tls"), []string{"To do: tls.peer: "}, []string{"peer: {"}},
	})
}

func TestWhichNamesOfTheSourceTheCertificateKeeps(t *testing.T) {
	const hosts = "--hosts=localhost,::1,peers,peers.prod,peers.prod.svc,*.peers.prod.svc.cluster.local,db,db.prod,db.prod.svc,db.example"
	for namespace, want := range map[string][]string{
		"prod": {"db", "db.prod", "db.prod.svc", "db.example"},
		"new":  {"db", "db.new", "db.prod", "db.new.svc", "db.prod.svc", "db.example"},
	} {
		found := withGenerator(newRelease(), hosts)
		found.to.Namespace = namespace
		if got := found.clientHosts(); !slices.Equal(got, want) {
			t.Errorf("%s: got %q", namespace, got)
		}
	}
}

func TestHowTheTargetLogsIn(t *testing.T) {
	const jwt = "--auth-token=jwt,priv-key=" + jwtKeyFile + ",sign-method=HS256,ttl=2h"
	expectAll(t, map[string]expectation{
		"a mounted password": {source: withSecrets(t, newFacts()), has: []string{
			"auth: {enabled: true, user: admin, existingSecret: passwords, existingSecretKey: admin}", "get secret passwords ",
		}},
		"a Secret in the same namespace": {
			source: changed(withSecrets(t, newFacts()), func(f *facts) { f.to.Context = "west" }), lacks: []string{"get secret"},
		},
		"a generated password and key": {
			withGenerator(withSecrets(t, newRelease(jwt)), "--password-secret=passwords", "--jwt-secret=db-jwt"),
			[]string{"generatePassword: true, jwt: {enabled: true, ttl: 2h}}", "name: db-b-auth", "name: db-b-jwt", "copiedSecrets: true"},
			[]string{"auth-token"},
		},
		"simple tokens":     {source: withSecrets(t, newRelease()), has: []string{"jwt: {enabled: false}"}},
		"no Secret with it": {changed(newFacts(), func(f *facts) { f.isAuthEnabled = true }), []string{"To do: auth: "}, []string{"auth: {"}},
	})
}

func TestHowTheSitesAdmitEachOther(t *testing.T) {
	withPolicy := func(found *facts, to string, cidrs ...string) *facts {
		found.policy = decode[networkingv1.NetworkPolicy](t, "spec: {ingress: [{ports: [{port: 2380}]}, {from: [{podSelector: {}}]}, {}]}")
		found.to.Context, found.peerCIDRs = to, cidrs
		return found
	}
	expectAll(t, map[string]expectation{
		"address ranges": {source: withPolicy(newRelease(), "east", "10.0.0.0/8"), has: []string{
			`"ingress":[{"from":[{"ipBlock":{"cidr":"10.0.0.0/8"}}],"ports":[{"port":2380}]}]`, `  peerFrom: [{"ipBlock":{"cidr":"10.0.0.0/8"}}]`,
			`  clientFrom: [{"podSelector":{}}]`, "To do: networkPolicy.clientFrom",
		}},
		"one namespace":     {withPolicy(newRelease(), "west"), []string{`  peerFrom: [{"namespaceSelector"`}, []string{"networkPolicy.clientFrom"}},
		"no address ranges": {withPolicy(newRelease(), "east"), []string{"Run this again with --peer-cidrs"}, []string{"peerFrom", "db-migration"}},
		"another chart":     {withPolicy(newFacts(), "west"), []string{"the source has the NetworkPolicy db"}, []string{"peerFrom", "\nnetworkPolicy:"}},
	})
}

func TestWhatCouldNotBeReadIsATask(t *testing.T) {
	found := newRelease()
	found.isGeneratorUnknown, found.isPolicyUnknown, found.forbidden = true, true, []string{"ConfigMap settings"}
	file, err := render(found)
	if err != nil {
		t.Fatal(err)
	}
	for _, object := range []string{"CronJob db-secrets", "NetworkPolicies", "ConfigMap settings"} {
		if !slices.ContainsFunc(file.tasks, func(each task) bool { return strings.Contains(each.text, object) }) {
			t.Errorf("no task names the %s: %q", object, file.tasks)
		}
	}
}

func TestWhenTheTargetTakesTheNameOfTheClientService(t *testing.T) {
	withService := func(to string) *facts {
		return changed(newFacts(), func(f *facts) {
			f.clientService, f.to.Context = decode[corev1.Service](t, "spec: {ports: [{port: 4001}]}"), to
		})
	}
	expectAll(t, map[string]expectation{
		"another cluster":    {source: withService("east"), has: []string{"metadata: {name: db}, spec: {ports: [{name: client, port: 4001,"}},
		"the same namespace": {source: withService("west"), lacks: []string{"extraObjects"}},
		"no such Service":    {source: newFacts(), lacks: []string{"extraObjects"}},
	})
}

func TestBackupsKeepTheirEncryptionButNotTheirLocation(t *testing.T) {
	found := newFacts()
	found.pod().InitContainers = *decode[[]corev1.Container](t, `[{name: usher, image: "mirror:5000/usher:1", env: [
 {name: USHER_SNAPSHOT_TO, value: "s3://backups"}, {name: USHER_SNAPSHOT_EVERY, value: 6h}, {name: USHER_SNAPSHOT_RECIPIENTS, value: "age1a,age1b"},
 {name: USHER_SNAPSHOT_CHANGES, value: "off"}]}]`)
	expectAll(t, map[string]expectation{"encrypted backups": {
		found,
		[]string{"{repository: mirror:5000/usher, tag: '1'}", "s3://backups, snapshots.every=6h.", "\n  recipients: [age1a, age1b]\n"},
		[]string{"\n  to:", "changes:"},
	}})
}
