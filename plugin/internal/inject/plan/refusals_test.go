package plan

import (
	"fmt"
	"strings"
	"testing"

	given "etcd-usher/plugin/internal/inject/injecttest"
)

// script starts etcd through a shell. The flag at its end shows that it runs a member.
func script(text string) given.Change {
	return given.Etcd(fmt.Sprintf("command: [sh, -c], args: [%q]", text+" --initial-advertise-peer-urls=x"))
}

func mountedFile(command, text string) given.Change {
	return given.All(given.Etcd("args: null, command: "+command), given.Volume("files", "/files", "configMap: {name: files}"),
		given.Add("ConfigMap", "files", fmt.Sprintf("data: {start: %q}", text)))
}

func withCommand(more string, waived ...string) Options {
	return Options{Command: given.Command + more, Checked: waived}
}

func dataIn(source string) given.Change {
	return given.All(given.Spec("volumeClaimTemplates: null"), given.Pod("volumes: [{name: disk, "+source+"}]"))
}

// cleaner is a chart whose script is replaced, and whose init container runs `text` on the data volume.
func cleaner(text string) given.Change {
	return given.All(given.Etcd(fmt.Sprintf("command: [sh, -c], args: [%q]", "exec "+strings.ReplaceAll(given.Command, "$(POD_NAME)", "$HOSTNAME"))),
		given.Pod(fmt.Sprintf("initContainers: [{name: tidy, command: [sh, -c, %q], volumeMounts: [{name: disk, mountPath: /v}]}]", text)))
}

var (
	preStop   = given.Etcd("lifecycle: {preStop: {exec: {command: [/opt/prestop.sh]}}}")
	bitnami10 = given.Bitnami("10.7.3")
	// The value is "etcdctl member add hunter2".
	secretScript = given.Add("Secret", "start", "data: {run: ZXRjZGN0bCBtZW1iZXIgYWRkIGh1bnRlcjI=}")
)

// refusals has inputs with exactly one cause each. `remedy` has the flags that the message advises, if there are any.
var refusals = map[string]struct {
	input   given.Change
	options Options
	want    string
	remedy  *Options
}{
	"two members":      {input: given.Container("name: second, command: [etcd]"), want: "several containers appear to run etcd"},
	"no serviceName":   {input: given.Spec("serviceName: null"), want: "needs a valid name and a serviceName"},
	"template as name": {input: given.Set("metadata: {name: '{{ fail }}'}"), want: "needs a valid name"},
	"container's name": {input: given.Container("name: usher"), want: `volume named "usher"`},
	"volume's name":    {input: given.Pod("volumes: [{name: usher-token}]"), want: `volume named "usher-token"`},
	"container's port": {input: given.Container("name: web, ports: [{containerPort: 2383}]"), want: "web uses the agent's port"},
	"port's name":      {input: given.Etcd("ports: [{name: usher, containerPort: 1}]"), want: "store uses the agent's port"},
	"listener":         {input: given.Flag("listen-metrics-urls", "http://0.0.0.0:2383"), want: "listens on the agent's port"},
	"discovery":        {input: given.Flag("discovery-srv", "example.org"), want: "ETCD_DISCOVERY_SRV is set"},
	"new cluster":      {input: given.Args("--force-new-cluster"), want: "ETCD_FORCE_NEW_CLUSTER is set"},
	"etcd 3.3":         {input: given.Etcd("image: 'quay.io/coreos/etcd:v3.3@sha256:30ab'"), want: "older than etcd 3.4"},

	"shell":              {input: script("eval $MORE; exec etcd"), want: `started by "sh"`, remedy: new(withCommand(""))},
	"configuration file": {input: given.Args("--config-file=/etc/etcd.yaml"), want: "reads a configuration file", remedy: new(withCommand(""))},
	"unknown argument":   {input: given.Args("$(MORE)"), want: "argument $(MORE) is not in the input", remedy: new(withCommand(""))},
	"entry point": {input: given.Etcd("image: own/etcd, command: null, securityContext: {runAsUser: 1}"),
		want: "--checked=entrypoint", remedy: new(checked("entrypoint"))},
	"other program": {options: Options{Command: "env " + given.Command}, want: "--command must begin with etcd's program"},
	"lost flag": {input: script("exec etcd \\\n --quota-backend-bytes=1"), options: withCommand(""),
		want: "present command: --quota-backend-bytes.", remedy: new(withCommand(" --quota-backend-bytes=1"))},
	"lost export": {input: script("export ETCD_LOG_LEVEL=warn; etcd"), options: withCommand(""),
		want: "present command: --log-level.", remedy: new(withCommand("", "flags"))},
	"lost flag of a file": {input: mountedFile("[sh, /files/start]", "# etcd --old\netcd --debug --initial-advertise-peer-urls=x"),
		options: withCommand(""), want: "present command: --debug.", remedy: new(withCommand(" --debug"))},
	"lost key": {input: mountedFile("[etcd, --config-file=/files/start]", "log-level: warn\n"), options: withCommand(""),
		want: "present command: --log-level.", remedy: new(withCommand(" --log-level=warn"))},
	"moved data": {input: script(`exec etcd --data-dir "/data/${HOSTNAME}"`), options: withCommand(""),
		want: "but the chart uses /data/$(POD_NAME).", remedy: new(withCommand(" --data-dir=/data/$(POD_NAME)"))},
	"moved WAL": {input: given.Flag("wal-dir", "/data/wal"), options: withCommand(" --wal-dir=/data/new"),
		want: "--checked=wal-dir", remedy: new(withCommand(" --wal-dir=/data/new", "wal-dir"))},
	"flag and variable": {input: given.All(given.Env("ETCD_NAME", "a"), given.Env("COPY", "$(ETCD_NAME)")), options: withCommand(""),
		want: "etcd accepts only one"},

	"unknown variables": {input: given.Etcd("envFrom: [{secretRef: {name: more}}]"), want: "--checked=secret/more", remedy: new(checked("secret/more"))},
	"secret setting": {input: given.All(given.Etcd("envFrom: [{secretRef: {name: s}}]"), given.Add("Secret", "s", "stringData: {ETCD_WAL_DIR: hunter2}")),
		want: "the value of ETCD_WAL_DIR of secret/s is secret"},
	"later variable": {input: given.All(given.Env("ETCD_WAL_DIR", "$(LATER)"), given.Env("LATER", "/data/wal")), want: "the value of LATER is secret"},
	"constant name":  {input: given.Flag("name", "etcd"), want: `--name is "etcd"`},
	"single member in a script": {input: given.Etcd("image: own/kv, ports: null, command: [sh, -c], args: ['exec etcd --listen-client-urls=http://0.0.0.0:2379']"),
		options: Options{Set: "kv"}, want: "--name is not set"},
	"no name":        {input: given.Flag("name", ""), want: "--name is not set"},
	"bare peer name": {input: given.All(peerHost("$(ME)"), withoutMembers), want: "--checked=peer-url", remedy: new(checked("peer-url"))},
	"URL in another variable": {input: given.All(peerHost("$(ME)"), given.AsVariables, given.Env("COPY", "$(ETCD_INITIAL_ADVERTISE_PEER_URLS)")),
		want: "Another variable refers to it"},
	"only loopback":     {input: given.Flag("listen-client-urls", "http://127.0.0.1:2379"), want: "the other pods cannot reach etcd"},
	"no data directory": {input: given.Flag("data-dir", ""), want: "ETCD_DATA_DIR is not set"},
	"no volume":         {input: given.Flag("data-dir", "/database"), want: "not on a volume"},
	"unknown subPath":   {input: given.Etcd("volumeMounts: [{name: disk, mountPath: /data, subPathExpr: $(NODE)}]"), want: "the subPathExpr of the volume disk"},
	"two in an emptyDir": {input: given.All(dataIn("emptyDir: {}"), given.Spec("replicas: 2")),
		want: "is an emptyDir", remedy: new(checked("ephemeral-data"))},
	"adopted emptyDir": {input: given.All(dataIn("emptyDir: {}"), given.Spec("replicas: 1")), options: Options{IsAdoption: true}, want: "is an emptyDir"},
	"emptyDir without the agent": {input: dataIn("emptyDir: {}"), options: Options{IsWithoutAgent: true, Checked: []string{"ephemeral-data"}},
		want: "nothing replaces such a member"},
	"one on a hostPath": {input: given.All(dataIn("hostPath: {path: /a}"), given.Spec("replicas: null")),
		want: "is a hostPath", remedy: new(checked("ephemeral-data"))},

	"preStop hook":       {input: preStop, want: "--checked=prestop", remedy: new(checked("prestop"))},
	"postStart hook":     {input: given.Etcd("lifecycle: {postStart: {exec: {command: [ctl, member, promote]}}}"), want: "--checked=poststart", remedy: new(checked("poststart"))},
	"job":                {input: given.Job("etcdctl member --user=root:hunter2 \\\n remove $ID"), want: `job/tidy runs "member remove"`, remedy: new(checked("job/tidy"))},
	"value of a flag":    {input: given.Job("etcdctl member --endpoints http://a:1,http://b:1 remove $ID"), want: `"member remove"`},
	"verb in a variable": {input: given.Job("ACTION=remove; etcdctl member $ACTION $ID"), want: `"member remove"`},
	"function":           {input: given.Job(`members() { etcdctl member "$@"; }; members add a`), want: `"member add"`},
	"nested command":     {input: given.Job(`kubectl exec kv-0 -- sh -c "etcdctl member remove $ID"`), want: `"member remove"`},
	"trap":               {input: given.Job(`trap 'etcdctl member remove $ID' EXIT`), want: `"member remove"`},
	"job with curl":      {input: given.Job("curl http://etcd/v3/cluster/member/add"), want: `"member add"`},
	"restore":            {input: given.Pod("initContainers: [{name: load, command: [etcdutl, snapshot, restore]}]"), want: `container/load runs "snapshot restore"`},
	"marker file":        {input: cleaner("[ -f /v/member_id ] || rm -rf /v/etcd"), want: "tidy deletes or moves files", remedy: new(checked("container/tidy"))},
	"find as rm":         {input: cleaner("find /v -mindepth 1 -delete"), want: "tidy deletes or moves files"},
	"Gardener":           {input: given.Container("name: backup, image: 'a/etcdbrctl:v1', args: [server]"), want: `"etcdbrctl server"`},
	"script in a Secret": {input: given.All(secretScript, given.Container("name: side, volumeMounts: [{name: all}]"),
		given.Pod("volumes: [{name: all, projected: {sources: [{secret: {name: start}}]}}]")), want: `container/side runs "member add"`},

	"automatic TLS":       {input: given.Flag("listen-client-urls", "https://0.0.0.0:2379"), want: "has no --cert-file"},
	"no CA":               {input: withoutCA, want: "names no CA", remedy: new(env("USHER_CACERT", "/tls/ca.crt"))},
	"CA in the image":     {input: withoutCA, options: env("USHER_CACERT", "/etc/ca.crt"), want: "not on a volume"},
	"Secret without TLS":  {options: Options{ClientSecret: "own"}, want: "serves its clients without TLS"},
	"job enables auth":    {input: given.Job("etcdctl auth enable"), want: "job/tidy suggests", remedy: &Options{PasswordSecret: "root"}},
	"token":               {input: given.Flag("auth-token", "jwt"), want: "ETCD_AUTH_TOKEN suggests", remedy: new(checked("auth"))},
	"user of etcdctl":     {input: given.Env("ETCDCTL_USER", "root:hunter2"), want: "ETCDCTL_USER suggests", remedy: new(env("USHER_USER", "admin"))},
	"indirect password":   {input: given.Env("ETCD_ROOT_PASSWORD", "$(OTHER)"), want: "refers to another variable", remedy: &Options{PasswordSecret: "root"}},
	"password in use":     {input: given.All(given.RootPassword, given.Env("LOGIN", "$(ETCD_ROOT_PASSWORD)")), want: "cannot be removed"},
	"password in envFrom": {input: given.All(given.Etcd("envFrom: [{secretRef: {name: s}}]"), given.Add("Secret", "s", "data: {ETCD_ROOT_PASSWORD: hunter2}")), want: "through envFrom"},
	"unknown user":        {input: given.Etcd("image: own/etcd"), want: "--run-as-user=UID", remedy: &Options{RunAsUser: "5"}},
	"not root":            {input: given.Pod("securityContext: {runAsNonRoot: true}"), want: "OpenShift", remedy: &Options{RunAsUser: "assigned"}},
	"other user":          {input: given.Pod("securityContext: {runAsUser: 7}"), options: Options{RunAsUser: "5"}, want: "etcd runs as user 7"},

	"mount within the data": {options: Options{Mounts: []MountOption{{"pvc", "a", "/data/a"}}}, want: "overlaps /data,"},
	"mount over the token":  {options: Options{Mounts: []MountOption{{"secret", "a", "/var"}}}, want: "overlaps /var/run/secrets,"},
	"backups beside the data": {options: env("USHER_SNAPSHOT_TO", "file:/data/backups"), want: "--checked=backup-volume",
		remedy: &Options{Env: map[string]string{"USHER_SNAPSHOT_TO": "file:/data/backups"}, Checked: []string{"backup-volume"}}},
	"backups in an emptyDir": {input: given.Volume("tmp", "/tmp", "emptyDir: {}"), options: env("USHER_SNAPSHOT_TO", "/tmp"), want: "--checked=backup-volume"},

	"no Service":     {input: given.Service("metadata: {name: other}"), want: "--checked=service/peers", remedy: new(checked("service/peers"))},
	"not headless":   {input: given.Service("spec: {selector: {app: kv}}"), want: "is not headless"},
	"other selector": {input: given.Service("spec: {clusterIP: None, selector: {app: web}}"), want: "does not match the pods"},
	"set record":     {input: given.Add("ConfigMap", "kv-usher", ""), want: "already has configmap/kv-usher"},
	"egress policy":  {input: given.Add("NetworkPolicy", "kv-usher", "spec: {policyTypes: [Egress]}"), want: "already has networkpolicy/kv-usher"},

	"Bitnami's hidden job":  {input: given.Bitnami("11.0.0"), want: "--checked=hooks", remedy: new(checked("hooks"))},
	"Bitnami's visible job": {input: given.All(given.Bitnami("12.0.0"), given.Job("preupgrade.sh kv-0=x")), options: checked("hooks"), want: "removes every member"},
	"Bitnami's hook":        {input: given.All(bitnami10, preStop), want: "removeMemberOnContainerTermination=false", remedy: new(checked("prestop"))},
	"Bitnami's variable":    {input: given.All(bitnami10, given.Env("ETCD_CFG_DEBUG", "true")), want: "extraEnvVars"},
	"Bitnami's file":        {input: given.All(bitnami10, given.Volume("own", "/conf/etcd.yaml", "configMap: {name: own}")), want: "extraEnvVars"},
	"Bitnami's snapshot":    {input: given.All(bitnami10, given.Env("ETCD_START_FROM_SNAPSHOT", "yes")), want: "would be empty"},
	"Bitnami's recovery": {input: given.All(bitnami10, given.Env("ETCD_DISASTER_RECOVERY", "yes")),
		want: "--checked=disaster-recovery", remedy: new(checked("disaster-recovery"))},
}

func TestARefusalNamesItsCauseAndItsRemedy(t *testing.T) {
	for name, test := range refusals {
		t.Run(name, func(t *testing.T) {
			result, err := decide(t, given.Text(test.input), test.options)
			if err != nil || len(result.Refusals) != 1 {
				t.Fatalf("got the refusals %q and the error %v, want one refusal", result.Refusals, err)
			}
			if got := result.Refusals[0]; !strings.Contains(got, test.want) || strings.Contains(got, "hunter2") {
				t.Errorf("got %q, want %q and no password", got, test.want)
			}
			if test.remedy != nil {
				accepted(t, test.input, *test.remedy)
			}
		})
	}
}

func TestAllCausesAreReportedAtOnce(t *testing.T) {
	result, err := decide(t, given.Text(preStop, given.Job("etcdctl auth enable"), given.Service("spec: {}")), Options{})
	if err != nil || len(result.Refusals) != 3 {
		t.Errorf("got %q and %v, want three refusals", result.Refusals, err)
	}
}

func TestTheServiceIsJudgedEvenIfTheSettingsAreUnknown(t *testing.T) {
	result, err := decide(t, given.Text(given.Flag("name", ""), given.Service("spec: {}")), Options{})
	if err != nil || len(result.Refusals) != 2 || !strings.Contains(result.Refusals[1], "is not headless") {
		t.Errorf("got %q and %v, want the name and the Service", result.Refusals, err)
	}
}

// warnings has inputs that are accepted. If `want` is empty, the input only resembles one with a refusal or a warning.
var warnings = map[string]struct {
	input   given.Change
	options Options
	want    string
}{
	"lost+found":               {input: cleaner("rm -rf /v/lost+found; chown -R 1 /v")},
	"image without a version":  {given.Etcd("image: quay.io/coreos/etcd@sha256:30ab"), Options{}, "has no version"},
	"--check reads it":         {given.Etcd("image: quay.io/coreos/etcd@sha256:30ab"), Options{IsForCheck: true}, ""},
	"etcd 3.30":                {given.Etcd("image: 'quay.io/coreos/etcd:v3.30.0'"), Options{}, ""},
	"other peer domain":        {peerHost("$(ME).west.example"), Options{}, "but --initial-cluster has http://kv-0.peers:2380"},
	"computed data directory":  {script("exec etcd --data-dir=$DIR"), withCommand(""), "does not show that etcd uses /data/etcd"},
	"--check looks for it":     {script("exec etcd --data-dir=$DIR"), Options{Command: given.Command, IsForCheck: true}, ""},
	"three in an emptyDir":     {dataIn(""), Options{}, "is an emptyDir"},
	"ephemeral volume":         {dataIn("ephemeral: {}"), Options{}, "is an ephemeral volume"},
	"existing claim":           {dataIn("persistentVolumeClaim: {claimName: a}"), Options{}, ""},
	"claim over an emptyDir":   {given.Pod("volumes: [{name: disk, emptyDir: {}}]"), Options{}, ""},
	"other emptyDir":           {given.Volume("tmp", "/tmp", "emptyDir: {}"), Options{}, ""},
	"file without a volume":    {nil, env("USHER_S3_CACERT", "/ca/ca.crt"), "which is not on a volume"},
	"bucket":                   {nil, env("USHER_SNAPSHOT_TO", "s3://backups/kv"), ""},
	"key of S3":                {nil, env("AWS_SECRET_ACCESS_KEY", "hunter2"), "Use --s3-secret"},
	"password in a URL":        {nil, env("HTTPS_PROXY", "http://me:hunter2@proxy"), "the secret in HTTPS_PROXY"},
	"password after a user":    {nil, env("USHER_USER", "root:hunter2"), "the secret in USHER_USER"},
	"password of the chart":    {given.Env("ETCD_ROOT_PASSWORD", "hunter2"), Options{}, "ETCD_ROOT_PASSWORD is in clear text"},
	"new cluster is off":       {given.Flag("force-new-cluster", "False"), Options{}, ""},
	"longer port":              {given.Flag("listen-metrics-urls", "http://0.0.0.0:23830"), Options{}, ""},
	"job that lists members":   {given.Job("etcdctl member list && etcdctl snapshot save a"), Options{}, ""},
	"adopted hostPath":         {given.All(dataIn("hostPath: {path: /a}"), given.Spec("replicas: 1")), Options{IsAdoption: true}, "starts no new cluster"},
	"job of another program":   {given.Job("consul member remove a"), Options{}, ""},
	"client beside the member": {given.Container("name: shell, image: etcd, command: [sleep]"), Options{}, ""},
}

func TestWarnings(t *testing.T) {
	for name, test := range warnings {
		t.Run(name, func(t *testing.T) {
			got := strings.Join(accepted(t, test.input, test.options).Warnings, "\n")
			if (got == "") != (test.want == "") || !strings.Contains(got, test.want) || strings.Contains(got, "hunter2") {
				t.Errorf("got %q, want %q and no password", got, test.want)
			}
		})
	}
}
