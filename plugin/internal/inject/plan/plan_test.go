package plan

import (
	"fmt"
	"reflect"
	"strings"
	"testing"

	given "etcd-usher/plugin/internal/inject/injecttest"
	"etcd-usher/plugin/internal/inject/library"
	"etcd-usher/plugin/internal/inject/manifest"
)

func decide(t *testing.T, text string, options Options) (Result, error) {
	t.Helper()
	documents, err := manifest.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	return Make(documents, options)
}

// accepted returns the plan for the only StatefulSet.
func accepted(t *testing.T, input given.Change, options Options) *Set {
	t.Helper()
	result, err := decide(t, given.Text(input), options)
	if err != nil || len(result.Refusals) > 0 || len(result.Sets) != 1 {
		t.Fatalf("got %d plans, the refusals %q and the error %v", len(result.Sets), result.Refusals, err)
	}
	return result.Sets[0]
}

func checked(names ...string) Options { return Options{Checked: names} }

func env(name, value string) Options { return Options{Env: map[string]string{name: value}} }

func TestWhichContainerRunsEtcd(t *testing.T) {
	const peerPort = "ports: [{containerPort: 2380}]"
	for name, test := range map[string]struct {
		container string
		want      evidence
	}{
		"command":              {"{image: other, command: [/usr/bin/etcd]}", etcdCommand},
		"entry point":          {"{image: 'a/etcd:3'}", memberInEtcdImage},
		"flags":                {"{image: etcd@sha256, args: [--name=a]}", memberInEtcdImage},
		"script and peer port": {"{image: etcd, command: [sh], " + peerPort + "}", memberInEtcdImage},
		"peer URL in a script": {"{image: other, command: [sh, -c, run --initial-advertise-peer-urls=x]}", peerURLInOtherImage},
		"peer URL in env":      {"{image: other, env: [{name: ETCD_INITIAL_ADVERTISE_PEER_URLS}]}", peerURLInOtherImage},
		"similar image":        {"{image: etcd-wrapper, " + peerPort + "}", weakEvidence},
		"client in the image":  {"{image: etcd, command: [etcdctl, defrag]}", noEvidence},
		"peer port of another": {"{image: other, " + peerPort + "}", noEvidence},
		"proxy":                {"{image: etcd, command: [etcd, grpc-proxy, start]}", noEvidence},
		"gateway":              {"{image: etcd, args: [gateway, start], " + peerPort + "}", noEvidence},
	} {
		var container manifest.Container
		if err := manifest.Decode(given.Parse[manifest.Object](test.container), &container); err != nil {
			t.Fatal(err)
		}
		if got := evidenceIn(container); got != test.want {
			t.Errorf("%s: got %d, want %d", name, got, test.want)
		}
	}
}

func TestSelection(t *testing.T) {
	const agent = "initContainers: [{name: usher, image: 'usher:1', args: [sidecar]}]"
	second := strings.NewReplacer("kv", "db", "peers", "others").Replace(given.Text())
	for name, test := range map[string]struct {
		input   string
		options Options
		want    string // the selected sets, the unchanged ones, and the error
	}{
		"all":                 {given.Text() + second, Options{}, "[kv db] [] <nil>"},
		"by name":             {given.Text() + second, Options{Set: "db"}, "[db] [] <nil>"},
		"unknown name":        {given.Text() + second, Options{Set: "x"}, `no etcd StatefulSet "x". It has: kv, db`},
		"command for two":     {given.Text() + second, Options{Command: given.Command}, "Select it with --set: kv, db"},
		"with the agent":      {given.Text(given.Pod(agent)) + second, Options{}, "[db] [statefulset/kv: unchanged, because it already runs etcd-usher (usher:1)]"},
		"only with the agent": {given.Text(given.Pod(agent), given.Etcd("command: [launcher], args: null")), Options{}, "[] [statefulset/kv: unchanged"},
		"Deployment":          {given.Text(given.Set("kind: Deployment")), Options{}, "has no StatefulSet (apps/v1)"},
		"other API":           {given.Text(given.Set("apiVersion: apps.kruise.io/v1beta1")), Options{}, "has no StatefulSet (apps/v1)"},
		"wrong shape":         {given.Text(given.Etcd("args: --name=a")), Options{}, "containers[0].args is not a list"},
		"no image":            {given.Text(given.Etcd("image: null")), Options{}, "etcd's container has no image"},
	} {
		result, err := decide(t, test.input, test.options)
		var names []string
		for _, set := range result.Sets {
			names = append(names, set.Document.Name)
		}
		if got := fmt.Sprint(names, result.Unchanged, err); !strings.Contains(got, test.want) {
			t.Errorf("%s: got %s, want %s", name, got, test.want)
		}
	}
}

func TestVariablesThatDoubleEachOtherAreRefused(t *testing.T) {
	changes := []given.Change{given.Env("V0", strings.Repeat("x", 1024))}
	for i := range 60 {
		changes = append(changes, given.Env(fmt.Sprint("V", i+1), fmt.Sprintf("$(V%d)$(V%d)", i, i)))
	}
	if _, err := decide(t, given.Text(changes...), Options{}); err == nil || !strings.Contains(err.Error(), "expand to more than 64 MiB") {
		t.Errorf("got %v", err)
	}
}

var settings = given.Add("ConfigMap", "settings", "data: {TOKEN: a$b, ETCD_INITIAL_CLUSTER_TOKEN: mapped}")

func TestSettingsAreReadAsKubernetesAndEtcdDo(t *testing.T) {
	const name, flag = "ETCD_INITIAL_CLUSTER_TOKEN", "initial-cluster-token"
	allOfMap := given.All(settings, given.Etcd("envFrom: [{configMapRef: {name: settings}}]"))
	for title, test := range map[string]struct {
		input given.Change
		want  string
	}{
		"variable":           {given.Env(name, "a"), "a"},
		"last variable":      {given.All(given.Env(name, "a"), given.Env(name, "b")), "b"},
		"flag over variable": {given.All(given.Env(name, "a"), given.Flag(flag, "b")), "b"},
		"separate value":     {given.Args("--"+flag, "a"), "a"},
		"single dash":        {given.Args("-" + flag + "=a"), "a"},
		"flag without value": {given.Args("--"+flag, "--debug"), "true"},
		"envFrom":            {allOfMap, "mapped"},
		"env over envFrom":   {given.All(allOfMap, given.Env(name, "a")), "a"},
		"prefix":             {given.All(settings, given.Etcd("envFrom: [{prefix: ETCD_INITIAL_CLUSTER_, configMapRef: {name: settings}}]")), "a$$b"},
		"key of a ConfigMap": {given.All(settings, given.EnvFrom(name, "configMapKeyRef: {name: settings, key: TOKEN}")), "a$$b"},
		"reference":          {given.All(given.Env("A", "a"), given.Flag(flag, "$(A)-$(ME)")), "a-$(POD_NAME)"},
		"escape":             {given.Flag(flag, "$$(ME)"), "$$(ME)"},
		"namespace":          {given.EnvFrom(name, "fieldRef: {fieldPath: metadata.namespace}"), "$(POD_NAMESPACE)"},
		"ordinal":            {given.EnvFrom(name, `fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}`), "$(POD_INDEX)"},
		"label":              {given.EnvFrom(name, `fieldRef: {fieldPath: "metadata.labels['app']"}`), "kv"},
	} {
		t.Run(title, func(t *testing.T) {
			if got := accepted(t, test.input, Options{}).Agent.Token; got != test.want {
				t.Errorf("got %q, want %q", got, test.want)
			}
		})
	}
}

func TestTheAgentOfAPlainStatefulSet(t *testing.T) {
	want := library.Agent{
		Name: "$(POD_NAME)", EtcdVersion: "v3.6.18", DataDir: "/data/etcd",
		PeerURL: "http://$(POD_NAME).peers:2380", ClientURL: "http://$(POD_NAME).peers:2379",
		Endpoints: "dns:peers:2379", LocalEndpoint: "http://127.0.0.1:2379",
	}
	if set := accepted(t, nil, Options{}); set.Agent.Agent != want || len(set.Warnings)+len(set.Notes) > 0 {
		t.Errorf("got %+v, with %q and %q", set.Agent.Agent, set.Warnings, set.Notes)
	}
}

func peerHost(host string) given.Change {
	return given.Flag("initial-advertise-peer-urls", "http://"+host+":2380")
}

var (
	podAddress     = given.EnvFrom("IP", "fieldRef: {fieldPath: status.podIP}")
	bareClientURL  = given.Flag("advertise-client-urls", "http://$(ME):2379")
	withoutMembers = given.Flag("initial-cluster", "")
	withoutCA      = given.All(given.TLS, given.Flag("trusted-ca-file", ""))
	kamaji         = given.All(given.TLS, given.Flag("initial-cluster-token", "kamaji"))
)

// derivations has some fields of library.Agent for each input.
var derivations = map[string]struct {
	input   given.Change
	options Options
	want    map[string]any
}{
	"bare peer host":    {peerHost("$(ME)"), Options{}, map[string]any{"PeerURL": "http://$(POD_NAME).peers:2380"}},
	"longer peer host":  {peerHost("$(ME).peers.shop.svc"), Options{}, map[string]any{"PeerURL": "http://$(POD_NAME).peers:2380"}},
	"address as host":   {given.All(podAddress, peerHost("$(IP)")), Options{}, map[string]any{"PeerURL": "http://$(POD_NAME).peers:2380"}},
	"default peer URL":  {given.Flag("initial-advertise-peer-urls", ""), Options{}, map[string]any{"PeerURL": "http://$(POD_NAME).peers:2380"}},
	"bare client host":  {bareClientURL, Options{}, map[string]any{"ClientURL": "http://$(POD_NAME).peers:2379"}},
	"Service of a pod":  {given.All(bareClientURL, given.Add("Service", "kv-0", "")), Options{}, map[string]any{"ClientURL": "http://$(POD_NAME):2379"}},
	"shared client URL": {given.Flag("advertise-client-urls", "http://$(ME).peers:2379,http://kv:2379"), Options{}, map[string]any{"ClientURL": ""}},
	"other first ordinal": {
		given.All(given.Spec("ordinals: {start: 4}"), peerHost("$(ME)"), given.Flag("initial-cluster", "kv-4=http://kv-4.peers.shop:2380")), Options{},
		map[string]any{"PeerURL": "http://$(POD_NAME).peers.shop:2380", "Endpoints": "dns:peers.shop:2379"}},
	"other domain": {peerHost("$(ME).peers-west.example"), Options{},
		map[string]any{"PeerURL": "http://$(POD_NAME).peers-west.example:2380", "Endpoints": "dns:peers.$(POD_NAMESPACE).svc:2379"}},
	"listener on the address": {given.All(podAddress, given.Flag("listen-client-urls", "http://localhost:1,http://$(IP):12379")), Options{},
		map[string]any{"LocalEndpoint": "http://$(POD_IP):12379", "Endpoints": "dns:peers:12379"}},
	"listener on IPv6": {given.Flag("listen-client-urls", "http://[::]:2379"), Options{}, map[string]any{"LocalEndpoint": "http://127.0.0.1:2379"}},
	"relative directories": {given.All(given.Etcd("workingDir: /data"), given.Flag("data-dir", "db"), given.Flag("wal-dir", "./wal")), Options{},
		map[string]any{"DataDir": "/data/db", "WALDir": "/data/wal"}},
	"port of the registry": {given.Etcd("image: 'host:3.1.0/coreos/etcd:3.5.9-0'"), Options{}, map[string]any{"EtcdVersion": "3.5.9"}},

	"TLS": {given.TLS, Options{},
		map[string]any{"CACert": "/tls/ca.crt", "Cert": "/tls/tls.crt", "Key": "/tls/tls.key", "ServerName": "$(POD_NAME).peers"}},
	"certificate of the gateway": {given.All(given.TLS, given.Flag("client-cert-file", "/tls/c.crt"), given.Flag("client-key-file", "/tls/c.key")),
		Options{}, map[string]any{"Cert": "/tls/c.crt", "Key": "/tls/c.key"}},
	"certificate for each pod":    {given.All(given.TLS, given.Flag("cert-file", "/tls/$(ME).crt")), Options{}, map[string]any{"ServerName": ""}},
	"certificate for a bare name": {given.All(given.TLS, bareClientURL), Options{}, map[string]any{"ServerName": "$(POD_NAME)"}},
	"certificate for the Service": {given.All(given.TLS, given.Flag("advertise-client-urls", "https://kv.shop:2379")), Options{},
		map[string]any{"ServerName": "kv.shop"}},
	"client Secret":  {given.TLS, Options{ClientSecret: "own"}, map[string]any{"CACert": "/tls/ca.crt", "Cert": "/etc/etcd-usher/client/tls.crt"}},
	"CA of a Secret": {withoutCA, Options{ClientSecret: "own"}, map[string]any{"CACert": "/etc/etcd-usher/client/ca.crt"}},
	"kamaji":         {given.All(kamaji, given.Job("etcdctl auth enable")), Options{}, map[string]any{"Cert": "/etc/etcd-usher/client/tls.crt"}},

	"password":       {given.RootPassword, Options{}, map[string]any{"User": "root", "EnableAuth": false}},
	"empty password": {given.All(given.RootPassword, given.Add("Secret", "root", "data: {word: ''}")), Options{}, map[string]any{"User": ""}},
	"password in stringData": {given.All(given.RootPassword, given.Add("Secret", "root", "data: {word: ''}, stringData: {word: x}")), Options{},
		map[string]any{"User": "root"}},
	"password file": {given.All(given.Volume("root", "/root", "secret: {secretName: root}"), given.Env("ETCD_ROOT_PASSWORD_FILE", "/root/word")),
		Options{}, map[string]any{"User": "root", "PasswordFile": "/root/word"}},
	"Bitnami enables authentication": {given.All(given.Bitnami("10.7.3"), given.RootPassword), Options{}, map[string]any{"EnableAuth": true}},
	"Bitnami allows none": {given.All(given.Bitnami("10.7.3"), given.RootPassword, given.Env("ALLOW_NONE_AUTHENTICATION", "yes")), Options{},
		map[string]any{"EnableAuth": false}},
	"Bitnami without a password": {given.All(given.Bitnami("10.7.3"), given.Env("ETCD_AUTH_TOKEN", "simple")), Options{}, map[string]any{"EnableAuth": false}},
	"the user decides":           {given.All(given.Bitnami("10.7.3"), given.RootPassword), env("USHER_ENABLE_AUTH", "false"), map[string]any{"EnableAuth": false}},
}

func TestTheAgentsSettingsFollowEtcds(t *testing.T) {
	for name, test := range derivations {
		t.Run(name, func(t *testing.T) {
			agent := reflect.ValueOf(accepted(t, test.input, test.options).Agent.Agent)
			for field, want := range test.want {
				if got := agent.FieldByName(field).Interface(); got != want {
					t.Errorf("%s is %q, want %q", field, got, want)
				}
			}
		})
	}
}

func TestTheAgentRunsAsEtcdsUser(t *testing.T) {
	const root = "runAsUser: 0, runAsNonRoot: false"
	const rootWithOverride = root + ", capabilities: {drop: [ALL], add: [DAC_OVERRIDE]}"
	ownImage := given.Etcd("image: 'own/etcd:3.6.0'")
	for name, test := range map[string]struct {
		input     given.Change
		runAsUser string
		want      string
	}{
		"official image":     {nil, "", rootWithOverride},
		"no capabilities":    {given.Etcd("securityContext: {capabilities: {drop: [all]}}"), "", root},
		"capability added":   {given.Etcd("securityContext: {capabilities: {drop: [ALL], add: [DAC_OVERRIDE]}}"), "", rootWithOverride},
		"user of the pod":    {given.Pod("securityContext: {runAsUser: 7}"), "7", ""},
		"user of etcd":       {given.All(given.Pod("securityContext: {runAsUser: 0}"), given.Etcd("securityContext: {runAsUser: 7, runAsGroup: 8}")), "", "runAsUser: 7, runAsGroup: 8"},
		"user from the flag": {ownImage, "5", "runAsUser: 5"},
		"OpenShift":          {nil, "assigned", ""},
	} {
		t.Run(name, func(t *testing.T) {
			got := accepted(t, test.input, Options{RunAsUser: test.runAsUser}).Agent.Identity
			if !reflect.DeepEqual(got, given.Parse[manifest.Object]("{"+test.want+"}")) {
				t.Errorf("got %v, want %s", got, test.want)
			}
		})
	}
}

func TestTheAgentGetsOnlyTheMountsThatItNeeds(t *testing.T) {
	keys := given.Volume("keys", "/keys", "secret: {secretName: keys}")
	for name, test := range map[string]struct {
		input   given.Change
		options Options
		want    string
	}{
		"data":           {keys, Options{}, "disk:/data"},
		"innermost":      {given.Volume("inner", "/data/etcd/", "nfs: {}"), Options{}, "inner:/data/etcd/"},
		"similar name":   {given.Volume("other", "/data/et", "nfs: {}"), Options{}, "disk:/data"},
		"below the data": {given.Volume("wal", "/data/etcd/member/wal", "nfs: {}"), Options{}, "disk:/data wal:/data/etcd/member/wal"},
		"TLS once":       {given.TLS, Options{}, "disk:/data tls:/tls"},
		"named by --env": {keys, env("USHER_DECRYPTION_KEY", "/keys/key"), "disk:/data keys:/keys"},
		"subPathExpr":    {given.Etcd("volumeMounts: [{name: disk, mountPath: /data, subPathExpr: $(ME)}]"), Options{}, "disk:/data$(POD_NAME)"},
		"--mount twice":  {nil, Options{Mounts: []MountOption{{"pvc", "a", "/a/"}, {"pvc", "a", "/a/"}}}, "disk:/data usher-mount-0:/a"},
	} {
		t.Run(name, func(t *testing.T) {
			var mounts []string
			for _, mount := range accepted(t, test.input, test.options).Agent.Mounts {
				mounts = append(mounts, mount.Name+":"+mount.MountPath+mount.SubPathExpr)
			}
			if got := strings.Join(mounts, " "); got != test.want {
				t.Errorf("got %s, want %s", got, test.want)
			}
		})
	}
}

func TestAMountIsOptionalIfOnlyBackupsUseIt(t *testing.T) {
	for _, test := range []struct {
		env  map[string]string
		want bool
	}{
		{nil, false},
		{map[string]string{"AWS_CA_BUNDLE": "/ca/ca.crt"}, true},
		{map[string]string{"USHER_RESTORE_FROM": "file:/ca"}, true},
		{map[string]string{"AWS_CA_BUNDLE": "/ca-other/ca.crt"}, false},
		{map[string]string{"AWS_CA_BUNDLE": "/ca/ca.crt", "USHER_CACERT": "/ca/ca.crt"}, false},
	} {
		if got := isOnlyForBackups(test.env, "/ca"); got != test.want {
			t.Errorf("%v: got %t", test.env, got)
		}
	}
}

func TestNetworkPolicies(t *testing.T) {
	policy := func(name, spec string) given.Change { return given.Add("NetworkPolicy", name, "spec: {"+spec+"}") }
	const rule = "[{ports: [{port: 53}]}]"
	selecting := func(expression string) given.Change {
		return policy("a", "podSelector: {matchExpressions: [{"+expression+"}]}")
	}
	for name, test := range map[string]struct {
		input   given.Change
		ingress int
		egress  bool
	}{
		"none":             {nil, 0, false},
		"default type":     {policy("a", "podSelector: {}"), 1, false},
		"implied egress":   {policy("a", "egress: "+rule), 1, true},
		"only egress":      {policy("a", "policyTypes: [Egress]"), 0, true},
		"ignored egress":   {policy("a", "policyTypes: [Ingress], egress: "+rule), 1, false},
		"two policies":     {given.All(policy("a", "ingress: "+rule), policy("b", "ingress: "+rule)), 2, false},
		"one allows all":   {given.All(policy("a", "egress: "+rule), policy("b", "ingress: [{}], egress: [{}]")), 0, false},
		"other pods":       {policy("a", "podSelector: {matchLabels: {app: web}}"), 0, false},
		"In":               {selecting("key: app, operator: In, values: [kv]"), 1, false},
		"NotIn":            {selecting("key: app, operator: NotIn, values: [kv]"), 0, false},
		"Exists":           {selecting("key: tier, operator: Exists"), 0, false},
		"DoesNotExist":     {selecting("key: tier, operator: DoesNotExist"), 1, false},
		"unknown operator": {selecting("key: app, operator: Like"), 0, false},
	} {
		t.Run(name, func(t *testing.T) {
			if set := accepted(t, test.input, Options{}); len(set.IngressPolicies) != test.ingress || set.NeedsEgressPolicy != test.egress {
				t.Errorf("got %d policies for ingress, and %t for egress", len(set.IngressPolicies), set.NeedsEgressPolicy)
			}
		})
	}
}
