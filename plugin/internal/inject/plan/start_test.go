package plan

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	given "etcd-usher/plugin/internal/inject/injecttest"
	"etcd-usher/plugin/internal/inject/manifest"
	"etcd-usher/plugin/internal/inject/startup"
)

// memberFlags has all that the agent needs, for a pod whose name is in $ME.
const memberFlags = "--name=$ME --data-dir=/data/etcd --listen-client-urls=http://0.0.0.0:2379 " +
	"--advertise-client-urls=http://$ME.peers:2379 --initial-advertise-peer-urls=http://$ME.peers:2380"

// startedBy mounts a script, in which FLAGS stands for memberFlags.
func startedBy(script string) given.Change {
	return given.All(mountedFile("[bash, /files/start]", strings.ReplaceAll(script, "FLAGS", memberFlags)), given.Etcd("ports: [{containerPort: 2380}]"),
		given.EnvFrom("NS", "fieldRef: {fieldPath: metadata.namespace}"))
}

func refused(t *testing.T, input given.Change, options Options) string {
	t.Helper()
	result, err := decide(t, given.Text(input), options)
	message := strings.Join(result.Refusals, "\n")
	if err != nil || message == "" || strings.Contains(message, "hunter2") {
		t.Fatalf("got the refusals %q and the error %v", result.Refusals, err)
	}
	return message
}

func expectTexts(t *testing.T, got string, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if !strings.Contains(got, text) {
			t.Errorf("%q is missing in: %s", text, got)
		}
	}
}

var spellingsOfTheQuota = map[string]string{
	"flag":           "exec etcd FLAGS --quota-backend-bytes=8",
	"separate value": "exec etcd FLAGS \\\n --quota-backend-bytes 8",
	"single dash":    "/usr/local/bin/etcd FLAGS -quota-backend-bytes=8",
	"variable":       `MORE="--quota-backend-bytes=8"; exec etcd FLAGS $MORE`,
	"array":          `all=(FLAGS --quota-backend-bytes=8); exec etcd "${all[@]}"`,
	"export":         "export ETCD_QUOTA_BACKEND_BYTES=8\nexec etcd FLAGS",
	"prefix":         "ETCD_QUOTA_BACKEND_BYTES=8 exec etcd FLAGS",
	"env":            "exec env ETCD_QUOTA_BACKEND_BYTES=$((2 * 4)) etcd FLAGS",
	"function":       `run() { exec etcd "$@" --quota-backend-bytes=8; }; etcdctl --dial-timeout=1s version; run FLAGS`,
	"equal branches": "Q=--quota-backend-bytes=8; if [ -d /data/etcd ]; then exec etcd FLAGS $Q; fi; exec etcd $Q FLAGS --initial-cluster=$(peers)",
	"written file":   "cat >/tmp/c <<E\n" + configuration + "E\nexec etcd --config-file /tmp/c",
}

const configuration = "name: $ME\ndata-dir: /data/etcd\nlisten-client-urls: http://0.0.0.0:2379\nadvertise-client-urls: http://$ME.peers:2379\n" +
	"initial-advertise-peer-urls: http://$ME.peers:2380\nquota-backend-bytes: 8\n"

func TestEverySpellingGetsTheSameVerdict(t *testing.T) {
	for name, script := range spellingsOfTheQuota {
		t.Run(name, func(t *testing.T) {
			set := accepted(t, startedBy(script), Options{})
			if got := set.Etcd.Settings["ETCD_QUOTA_BACKEND_BYTES"]; got != "8" || set.Agent.PeerURL != "http://$(POD_NAME).peers:2380" {
				t.Errorf("got the quota %q and the peer URL %s", got, set.Agent.PeerURL)
			}
			expectTexts(t, refused(t, startedBy(script), withCommand("")), "present command: --quota-backend-bytes.")
			accepted(t, startedBy(script), withCommand(" --quota-backend-bytes=8"))
		})
	}
}

func TestAnUncertainScriptGetsADraft(t *testing.T) {
	for name, test := range map[string]struct {
		script, mark string
		isQuotaSeen  bool
	}{
		"computed value":    {"exec etcd FLAGS --quota-backend-bytes=$(du /data)", "--quota-backend-bytes=$(?du)", true},
		"image's variable":  {"exec etcd FLAGS --quota-backend-bytes=${QUOTA:-8}", "--quota-backend-bytes=$(?QUOTA)", true},
		"conditional flag":  {`A=""; if [ -f /big ]; then A=--quota-backend-bytes=8; fi; exec etcd FLAGS $A`, "$(?A)", true},
		"unequal branches":  {"[ -d /data/etcd ] && exec etcd FLAGS; exec etcd FLAGS --quota-backend-bytes=8", "--quota-backend-bytes=$(?differs)", true},
		"one pod":           {`[ $ME = kv-1 ] && export ETCD_QUOTA_BACKEND_BYTES=8; exec etcd FLAGS`, "--quota-backend-bytes=$(?differs)", true},
		"unknown wrapper":   {"exec supervise etcd FLAGS --quota-backend-bytes=8", "$(?OTHER_FLAGS)", true},
		"longer PATH":       {"export PATH=/opt:$PATH; exec etcd FLAGS", "the value of PATH", false},
		"unknown flags":     {"exec etcd FLAGS $MORE", "$(?OTHER_FLAGS)", false},
		"unknown file":      {". /opt/env.sh; exec etcd FLAGS", "$(?", false},
		"namespace":         {`[ $NS = prod ] && export ETCD_QUOTA_BACKEND_BYTES=8; exec etcd FLAGS`, "$(?", true},
		"flag in a comment": {"exec etcd FLAGS \\\n # --debug \\\n --max-wals=9", "$(?FLAGS)", false},
		"script of image":   {"exec /opt/run.sh", "$(?FLAGS)", false},
	} {
		t.Run(name, func(t *testing.T) {
			expectTexts(t, refused(t, startedBy(test.script), Options{}), "--check --adoption FILE", "--command='", test.mark)
			if test.isQuotaSeen {
				expectTexts(t, refused(t, startedBy(test.script), withCommand("")), "present command: --quota-backend-bytes.")
			} else {
				accepted(t, startedBy(test.script), withCommand(""))
			}
		})
	}
	expectTexts(t, fmt.Sprint(accepted(t, startedBy("exec etcd FLAGS $MORE"), withCommand("")).Warnings), "--check compares --command")
	expectTexts(t, refused(t, nil, withCommand(" $(?OTHER_FLAGS)")), "still has a mark")
}

func TestAFlagOfTheCommandReplacesEvenAnEmptyVariable(t *testing.T) {
	set := accepted(t, given.Env("ETCD_MAX_WALS", ""), withCommand(" --max-wals=7"))
	if fmt.Sprint(set.Etcd.ReplacedVariables) != "[ETCD_MAX_WALS]" {
		t.Errorf("got %q", set.Etcd.ReplacedVariables)
	}
}

func TestWhatAScriptDoesBesidesStartingEtcd(t *testing.T) {
	expectTexts(t, refused(t, startedBy("etcdutl snapshot restore /seed.db; exec etcd FLAGS"), Options{}), "would be empty", "--checked=script")
	expectTexts(t, refused(t, startedBy("cp /in/a /tmp/a; exec etcd FLAGS --peer-key-file=/tmp/a"), Options{}), "needs /tmp/a", "--checked=files")
	expectTexts(t, refused(t, startedBy("exec etcd FLAGS --auth-token=jwt,priv-key=/tmp/key"), Options{PasswordSecret: "root"}), "needs /tmp/key")
	expectTexts(t, refused(t, startedBy("mkdir /logs; exec etcd FLAGS --log-outputs=stderr,/logs/etcd"), Options{}), "needs /logs,")
	expectTexts(t, fmt.Sprint(accepted(t, startedBy("mkdir /a; chown 1 /a; exec etcd FLAGS"), Options{}).Warnings), "it ran: chown.")

	enablesAuth := startedBy("etcd FLAGS & etcdctl auth enable; wait")
	expectTexts(t, refused(t, enablesAuth, Options{}), "the start script suggests that authentication")
	if !accepted(t, enablesAuth, Options{PasswordSecret: "root"}).Agent.EnableAuth {
		t.Error("a new cluster would have no authentication")
	}
}

func TestASingleMemberGetsAllChangesAtOnce(t *testing.T) {
	single := given.Etcd("args: [-data-dir=/data/etcd, --max-wals, '9']")
	_, draft, _ := strings.Cut(refused(t, single, Options{}), "--command='")
	draft, _, _ = strings.Cut(draft, "'")
	expectTexts(t, draft, "--listen-peer-urls=http://0.0.0.0:2380", "--max-wals=9")
	accepted(t, single, Options{Command: draft})
}

// running returns three members. A line has variables, then "etcd", and then flags, in which $ME and $IP differ by pod.
// The container has the variables before the word "script", if there is one.
func running(lines ...string) Options {
	var members []Member
	for i := range 3 {
		pod := startup.Pod{Name: fmt.Sprint("kv-", i), Namespace: "shop", Service: "peers", Address: fmt.Sprint("10.0.0.", 7+i), Ordinal: i}
		line := strings.ReplaceAll(lines[min(i, len(lines)-1)], "FLAGS", memberFlags)
		words := strings.Fields(strings.NewReplacer("$ME", pod.Name, "$IP", pod.Address).Replace(line))
		program := slices.Index(words, "etcd")
		member := Member{Pod: pod, Process: startup.Process{Arguments: words[program:], Variables: map[string]string{}}, Inherited: map[string]string{}}
		for _, word := range words[:program] {
			if name, value, isVariable := strings.Cut(word, "="); isVariable {
				member.Process.Variables[name] = value
			} else {
				member.Inherited = maps.Clone(member.Process.Variables)
			}
		}
		members = append(members, member)
	}
	return Options{IsForCheck: true, IsAdoption: true, Running: map[string]Running{"kv": {Members: members}}}
}

var opaqueScript = startedBy("exec /opt/run.sh")

func TestTheRunningMembersGiveTheCommand(t *testing.T) {
	fromSecret := func(name string) given.Change { return given.EnvFrom(name, "secretKeyRef: {name: s, key: k}") }
	for name, test := range map[string]struct {
		input      given.Change
		line       string
		has, lacks string
	}{
		"flag":                       {nil, "etcd FLAGS --max-wals 9", `"--max-wals=9"`, "kv-0"},
		"address":                    {nil, "etcd FLAGS --listen-peer-urls=http://$IP:2380", "http://$(POD_IP):2380", "10.0.0"},
		"exported variable":          {nil, "script ETCD_MAX_WALS=9 etcd FLAGS", `"ETCD_MAX_WALS":"9"`, "--max-wals"},
		"chart's variable":           {given.Env("ETCD_MAX_WALS", "9"), "ETCD_MAX_WALS=9 script etcd FLAGS", "", "MAX_WALS"},
		"image's variable":           {nil, "ETCD_MAX_WALS=9 script etcd FLAGS", "", "MAX_WALS"},
		"image's directory":          {nil, "ETCD_WAL_DIR=/data/wal script etcd FLAGS", `"ETCD_WAL_DIR":"/data/wal"`, "--wal-dir"},
		"overridden variable":        {given.Env("ETCD_MAX_WALS", "9"), "ETCD_MAX_WALS=9 script ETCD_MAX_WALS=7 etcd FLAGS", `"ETCD_MAX_WALS":"7"`, "9\"}"},
		"unset variable":             {given.Env("ETCD_MAX_WALS", "9"), "etcd FLAGS", `"ETCD_MAX_WALS":""`, "--max-wals"},
		"program on a longer PATH":   {nil, "PATH=/bin script PATH=/opt:/bin etcd FLAGS", `"PATH":"/opt:/bin"`, "/opt/etcd"},
		"proxy":                      {nil, "script HTTPS_PROXY=http://proxy etcd FLAGS", `"HTTPS_PROXY":"http://proxy"`, "--https"},
		"unset proxy":                {given.Env("HTTPS_PROXY", "http://proxy"), "HTTPS_PROXY=http://proxy script HTTPS_PROXY= etcd FLAGS", `"HTTPS_PROXY":""`, "//proxy"},
		"unset secret":               {fromSecret("ETCD_APP_KEY"), "ETCD_APP_KEY=hunter2 script ETCD_APP_KEY= etcd FLAGS", `"ETCD_APP_KEY":""`, "hunter2"},
		"unchanged PATH":             {nil, "PATH=/bin script etcd FLAGS", "", "PATH"},
		"flag instead of a variable": {given.Env("ETCD_MAX_WALS", ""), "etcd FLAGS --max-wals=7", `"ETCD_MAX_WALS":"7"`, "--max-wals"},
		"password":                   {nil, "script ETCD_ROOT_PASSWORD=hunter2 etcd FLAGS --initial-cluster-token=hunter2", "", "hunter2"},
		"Secret's variable":          {fromSecret("ETCD_CORS"), "ETCD_CORS=hunter2 script etcd FLAGS", "", "CORS"},
		"Secret in a flag":           {fromSecret("ORIGIN"), "ORIGIN=hunter2 script etcd FLAGS --cors=hunter2", "--cors=$(ORIGIN)", "hunter2"},
		"Secret within a flag":       {fromSecret("ORIGIN"), "ORIGIN=hunter2 script etcd FLAGS --cors=http://hunter2:1", "--cors=http://$(ORIGIN):1", "hunter2"},
	} {
		t.Run(name, func(t *testing.T) {
			set := accepted(t, given.All(opaqueScript, test.input), running(test.line))
			if got := manifest.JSON(set.Start); !strings.Contains(got, test.has) || strings.Contains(got, test.lacks) || set.Agent.Name != "$(POD_NAME)" {
				t.Errorf("got %s, want %q without %q", got, test.has, test.lacks)
			}
		})
	}
}

func TestTheRunningMembersMustAgree(t *testing.T) {
	expectTexts(t, refused(t, opaqueScript, running("etcd FLAGS --max-wals=9", "etcd FLAGS")), "--max-wals differs", "--max-wals=$(?differs)")

	changed := running("etcd FLAGS")
	changed.Running["kv"] = Running{Members: changed.Running["kv"].Members, Outdated: []string{"configmap/files"}}
	expectTexts(t, refused(t, opaqueScript, changed), "These parts differ: configmap/files.")

	unread := Options{IsForCheck: true, Running: map[string]Running{"kv": {Problem: "it is forbidden"}}}
	expectTexts(t, refused(t, opaqueScript, unread), "could not be read, because it is forbidden")
}

func TestRestartedMembersGetThePeerURLOfTheScript(t *testing.T) {
	const peerURL = " --initial-advertise-peer-urls=http://$ME.peers:2380"
	set := accepted(t, startedBy("exec etcd FLAGS $MORE"), running("etcd "+strings.TrimSuffix(memberFlags, peerURL)))
	if set.Agent.PeerURL != "http://$(POD_NAME).peers:2380" {
		t.Errorf("got %s", set.Agent.PeerURL)
	}
}

func TestACommandIsComparedWithTheRunningMembers(t *testing.T) {
	with := func(line string) Options {
		options := running("etcd FLAGS", line)
		options.Command = given.Command
		return options
	}
	expectTexts(t, refused(t, opaqueScript, with("script ETCD_MAX_WALS=9 etcd FLAGS --debug")), "present command: --debug --max-wals.")
	expectTexts(t, refused(t, opaqueScript, with("etcd FLAGS --data-dir=/data/old")), "but the chart uses /data/old.")
	expectTexts(t, fmt.Sprint(accepted(t, opaqueScript, with("etcd FLAGS --name=other")).Warnings), "changes --name from other to $(POD_NAME)")
	if set := accepted(t, opaqueScript, with("ETCD_MAX_WALS=9 script etcd FLAGS")); len(set.Warnings) > 0 || !set.IsDataProven || set.Start != nil {
		t.Errorf("got %+v", set)
	}
}

func TestWithoutAFileTheCheckJudgesWhatTheUpgradeWouldDo(t *testing.T) {
	options := running("etcd FLAGS --max-wals=9")
	options.IsAdoption = false
	expectTexts(t, refused(t, startedBy("exec etcd FLAGS"), options), "present command: --max-wals.")
	expectTexts(t, fmt.Sprint(accepted(t, opaqueScript, options).Warnings), "Save them with --adoption FILE")
}

func TestAPasswordInAVariableIsNeitherSavedNorPrinted(t *testing.T) {
	expectTexts(t, refused(t, opaqueScript, running("script HTTPS_PROXY=http://me:hunter2@proxy etcd FLAGS")), "belongs in a Secret")
	for _, variable := range []string{"HTTPS_PROXY=http://me:hunter2@proxy", "ETCD_ROOT_PASSWORD=hunter2"} {
		expectTexts(t, refused(t, opaqueScript, Options{Command: variable + " " + given.Command}), "Set it in the chart")
	}
}

func TestTheCommandOfADraftKeepsVariablesThatHaveNoFlag(t *testing.T) {
	set := accepted(t, startedBy("export GOGC=50; exec etcd FLAGS"), Options{Command: "GOGC=50 " + given.Command})
	if set.Etcd.NewVariables["GOGC"] != "50" || set.Etcd.CommandLine[0] != "etcd" {
		t.Errorf("got the variables %v and the command %q", set.Etcd.NewVariables, set.Etcd.CommandLine)
	}
}

// injected returns the options of a check whose pods already have this command.
func injected(command string) Options {
	container := manifest.Container{Command: strings.Fields(command)}
	return Options{IsForCheck: true, IsAdoption: true, Running: map[string]Running{"kv": {Injected: &container}}}
}

func TestALostFileIsRecoveredFromThePods(t *testing.T) {
	for _, wrapper := range []string{"/usher/etcd-usher-exec -- ", "env -u ETCD_ROOT_PASSWORD ", ""} {
		set := accepted(t, opaqueScript, injected(wrapper+given.Command+" --max-wals=9"))
		expectTexts(t, manifest.JSON(set.Start), `["etcd",`, "--max-wals=9")
	}
	expectTexts(t, refused(t, opaqueScript, injected("/usher/etcd-usher-exec -- /run.sh /var/lib/etcd")), "$(?FLAGS)")
}

// The manifests alone suffice for this chart, but they lack what the user has added to the lost file.
func TestALostFileOfBitnamiKeepsItsEdits(t *testing.T) {
	options := injected("/usher/etcd-usher-exec -- etcd --auto-compaction-retention=1h")
	options.Running["kv"].Injected.Env = []manifest.Variable{{Name: "ETCD_QUOTA_BACKEND_BYTES", Value: "8589934592"}}
	set := accepted(t, given.Bitnami("10.7.3"), options)
	expectTexts(t, manifest.JSON(set.Start), "--auto-compaction-retention=1h", "8589934592")
}

func TestAnEditedFileIsComparedWithThePods(t *testing.T) {
	with := func(command string) Options {
		options := injected("/usher/etcd-usher-exec -- " + given.Command + " --max-wals=9")
		start := startup.ParseStart(command)
		options.Saved = &start
		return options
	}
	expectTexts(t, refused(t, opaqueScript, with(given.Command)), "present command: --max-wals.")
	expectTexts(t, refused(t, opaqueScript, with(given.Command+" --max-wals=9 --data-dir=/data/new")), "would not find its data")
	expectTexts(t, fmt.Sprint(accepted(t, opaqueScript, with(given.Command+" --max-wals=7")).Warnings), "changes --max-wals from 9 to 7")
}

func TestAnIncompleteComparisonWithThePodsIsReported(t *testing.T) {
	start := startup.ParseStart(given.Command)
	options := injected("/usher/etcd-usher-exec -- " + given.Command + " $(MORE)")
	options.Saved = &start
	expectTexts(t, fmt.Sprint(accepted(t, opaqueScript, options).Warnings), "not checked: some settings of the running pods")
	options.Running = map[string]Running{"kv": {Problem: "no pod is ready"}}
	expectTexts(t, fmt.Sprint(accepted(t, opaqueScript, options).Warnings), "not checked: whether the adoption file", "no pod is ready")
}

func TestACheckKeepsAnEditThatIsNotRolledOutYet(t *testing.T) {
	options, start := running("etcd FLAGS"), startup.ParseStart(given.Command+" --max-wals=7")
	options.Saved = &start
	expectTexts(t, manifest.JSON(accepted(t, opaqueScript, options).Start), "--max-wals=7")
}
