package check

import (
	"fmt"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	fake "etcd-usher/plugin/internal/commandtest"
	"etcd-usher/plugin/internal/inject/plan"
	"etcd-usher/plugin/internal/site"
)

// row is the result of a rule. It must be one verdict with this severity and text, or none if the severity is empty.
type row struct {
	got      []verdict
	severity severity
	text     string
}

func expect(t *testing.T, rows map[string]row) {
	t.Helper()
	for name, want := range rows {
		isRight := len(want.got) == 0
		if want.severity != "" {
			isRight = len(want.got) == 1 && want.got[0].severity == want.severity && strings.Contains(want.got[0].text, want.text)
		}
		if !isRight {
			t.Errorf("%s: got %v, want %s %q", name, want.got, want.severity, want.text)
		}
	}
}

func withHook(words ...string) func(*corev1.Pod) {
	return func(pod *corev1.Pod) {
		pod.Spec.Containers[0].Lifecycle = &corev1.Lifecycle{PreStop: &corev1.LifecycleHandler{Exec: &corev1.ExecAction{Command: words}}}
	}
}

func TestTheStatefulSetAndItsPods(t *testing.T) {
	where := site.Site{Set: "etcd"}
	hooks := func(words ...string) []verdict {
		return judgeHooks(Subject{Name: "etcd"}, where, []corev1.Pod{fake.Pod("etcd-0"), fake.Pod("etcd-1", withHook(words...))})
	}
	expect(t, map[string]row{
		"warning":          {judgeManifests(Subject{Warnings: []string{"100%"}}), warn, "100%"},
		"lost data":        {judgeManifests(Subject{LosesData: true}), stop, "--checked=ephemeral-data"},
		"Kubernetes 1.29":  {got: judgeKubernetes([]byte(`{"minor":"29"}`))},
		"Kubernetes 1.28":  {judgeKubernetes([]byte(`{"minor":"28+"}`)), stop, "1.28 has no native sidecars"},
		"unknown version":  {judgeKubernetes(nil), warn, "not checked"},
		"script as a hook": {hooks("/opt/prestop.sh"), stop, "the member of: etcd-1."},
		"etcdctl in hook":  {hooks("etcdctl", "member", "remove"), stop, "patch statefulset etcd"},
		"harmless hook":    {got: hooks("sleep", "5")},
		"same replicas":    {got: judgeReplicas(Subject{Replicas: new(3)}, 3)},
		"no replicas":      {got: judgeReplicas(Subject{}, 5)},
		"other replicas":   {judgeReplicas(Subject{Replicas: new(3)}, 5), stop, "have 3 replicas, but the StatefulSet has 5"},
		"claim":            {got: judgeClaim("backups", true)},
		"missing claim":    {judgeClaim("backups", false), stop, "backups"},
		"old record":       {judgeOldRecord(where, []corev1.Pod{fake.Pod("etcd-0", fake.WithoutAgent)}), stop, "delete configmap etcd-usher"},
		"record in use":    {got: judgeOldRecord(where, []corev1.Pod{fake.Pod("etcd-0", fake.WithoutAgent), fake.Pod("etcd-1", fake.Terminating)})},
	})
}

func TestTheAgentsAnswers(t *testing.T) {
	expect(t, map[string]row{
		"valid settings":     {got: judgeSettings(answer{})},
		"doubtful settings":  {judgeSettings(answer{stderr: "unknown variable\n"}), warn, "unknown variable"},
		"invalid settings":   {judgeSettings(answer{exitCode: 2, stderr: "command terminated with exit code 2\nbad\n"}), stop, "rejects a setting: bad"},
		"older agent":        {judgeSettings(answer{exitCode: 2, stderr: "--check-settings: no such flag"}), warn, "older than this plugin"},
		"lost connection":    {judgeSettings(answer{exitCode: 1, stderr: "EOF"}), warn, "not checked"},
		"empty location":     {judgeLocation("s3://a", answer{stdout: `{"ok":true,"snapshots":[]}`}), ok, "no backups yet"},
		"location in use":    {judgeLocation("s3://a", answer{stdout: `{"ok":true,"snapshots":[{}]}`}), stop, "--checked=location"},
		"failed listing":     {judgeLocation("s3://a", answer{stdout: `{"ok":false}`, stderr: "denied\nmore"}), warn, "uses s3://a. denied"},
		"truncated listing":  {judgeLocation("s3://a", answer{stdout: `{"ok":true,`}), warn, "not checked"},
		"enabled":            {got: judgeAuthentication(0)},
		"disabled":           {judgeAuthentication(3), stop, "authentication is disabled"},
		"unknown":            {judgeAuthentication(1), warn, "whether authentication is enabled"},
		"certificate's role": {got: judgeCertificateRole(answer{exitCode: -1, stdout: "\x00"})},
		"other role":         {judgeCertificateRole(answer{exitCode: 1, stderr: "etcdserver: permission denied"}), stop, "lacks the role root"},
		"unknown role":       {judgeCertificateRole(answer{exitCode: 1}), warn, "not checked"},
	})
}

func found(name string, level severity, members ...string) findings {
	return findings{{Name: name, Severity: level, Members: members, Sentence: "a sentence", Seen: "etcd-0", Fix: "etcdctl member remove a1"}}
}

func TestFindings(t *testing.T) {
	subject := Subject{Name: "etcd", Namespace: "shop", FirstOrdinal: 4, PeerURL: "http://$(POD_NAME).$(POD_NAMESPACE):2380"}
	taken := func(id string) findings { return found(peerURLTaken, stop, id) }
	others := found("other-changers", note, "a1", "b2")
	expect(t, map[string]row{
		"refusal":                {judgeFindings(found("no-user", stop)), stop, "a sentence. Seen: etcd-0. Next: etcdctl member remove a1 (no-user)"},
		"warning":                {judgeFindings(found("clock", warn)), warn, "(clock)"},
		"note":                   {got: judgeFindings(others)},
		"unreachable peer":       {judgeFindings(found("member-elsewhere", stop).relevantTo(2)), stop, "(member-elsewhere)"},
		"single member":          {got: judgeFindings(found("member-elsewhere", stop).relevantTo(1))},
		"about a migration":      {got: judgeFindings(found("quota-smaller", stop))},
		"no learners":            {judgeFindings(found("version-lacks-learners", note)), stop, "version-lacks-learners"},
		"slow voter":             {judgeFindings(found("voter-spared", warn)), stop, "Seen: etcd-0. Check again"},
		"absent voter":           {judgeFindings(found("voter-away", warn)), stop, "Seen: etcd-0. Check again"},
		"members are listed":     {judgeMemberList(others, nil), ok, "can read"},
		"all members have agent": {judgeMemberList(nil, taken("a1")), ok, "can read"},
		"no quorum":              {judgeMemberList(found("no-quorum", stop), nil), stop, "without a quorum"},
		"no member list":         {judgeMemberList(nil, found("no-user", stop)), stop, "cannot read"},
		"no finding, no claim":   {got: judgeCertificateNames(nil, "etcd-1")},
		"name is missing":        {judgeCertificateNames(found("certificate-lacks-host", stop), "etcd-1"), warn, "lacks the name of the next pod, etcd-1"},
		"unreadable certificate": {judgeCertificateNames(found("certificate-unreadable", note), "etcd-1"), warn, "not checked"},
		"members match":          {judgeMembers(subject, others, []findings{taken("a1"), taken("b2")}), ok, "etcd-4 is a1, etcd-5 is b2"},
		"pod without a member":   {judgeMembers(subject, nil, []findings{taken("a1"), others}), stop, "of etcd-5, http://etcd-5.shop:2380."},
		"member without a pod":   {judgeMembers(subject, others, []findings{taken("a1")}), stop, "belong to no pod: b2."},
		"no member responds":     {judgeMembers(subject, others, []findings{found("no-cluster", stop), taken("b2")}), stop, "cannot read the member list for etcd-4"},
		"quorum is lost":         {judgeMembers(subject, others, []findings{taken("a1"), found("no-quorum", stop)}), stop, "(no-quorum)"},
		"login is denied":        {judgeMembers(subject, others, []findings{found("no-user", stop)}), stop, "(no-user)"},
		"stop of every pod":      {judgeMembers(subject, found("v2-keys", stop), []findings{found("v2-keys", stop)}), stop, "found no member"},
	})
}

func TestAMissingClusterID(t *testing.T) {
	const failure = `{"ok":false,"message":"no quorum is reachable","cluster_id":null}`
	expect(t, map[string]row{
		"result without the field": {judgeMissingClusterID(answer{stdout: `{"ok":true}`}), stop, "older than this plugin"},
		"unknown command":          {judgeMissingClusterID(answer{exitCode: 2}), stop, "older than this plugin"},
		"no member responds":       {judgeMissingClusterID(answer{exitCode: 4, stdout: failure, stderr: "waiting"}), stop, "check: no quorum is reachable"},
		"lost connection":          {judgeMissingClusterID(answer{exitCode: 1, stderr: "EOF\nmore"}), stop, "check: EOF"},
	})
}

func TestTheRemovalOfAMemberThatMayRespondIsNotAdvised(t *testing.T) {
	for _, verdicts := range [][]verdict{
		judgeFindings(found("voter-spared", warn, "a1")),
		judgeMembers(Subject{}, found("other-changers", note, "a1", "b2"), []findings{found(peerURLTaken, stop, "a1")}),
	} {
		if !stops(verdicts) || strings.Contains(strings.ToLower(fmt.Sprint(verdicts)), "remove") {
			t.Errorf("got %v", verdicts)
		}
	}
}

func TestTheRunningDataSetting(t *testing.T) {
	for name, test := range map[string]struct {
		running *corev1.Container
		command string
		want    bool
	}{
		"flag":           {&corev1.Container{Command: []string{"etcd", "--data-dir=/data/a.etcd"}}, "", true},
		"separate value": {&corev1.Container{Args: []string{"--data-dir", "/data/a.etcd"}}, "", true},
		"variable":       {&corev1.Container{Env: []corev1.EnvVar{{Name: "ETCD_DATA_DIR", Value: "/data/a.etcd"}}}, "", true},
		"subdirectory":   {&corev1.Container{Args: []string{"--data-dir=/data/a.etcd/old"}}, "", false},
		"--command":      {&corev1.Container{Args: []string{"--data-dir=/data/a.etcd"}}, "etcd", false},
		"no pod":         {nil, "", false},
	} {
		if got := hasSameDataSetting(Subject{DataDir: "/data/a.etcd", IsReplaced: test.command != ""}, test.running); got != test.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}

func TestTheDataDirectory(t *testing.T) {
	subject := Subject{Name: "etcd", DataDir: "/data/a.etcd"}
	confirmed := Subject{Options: plan.Options{Checked: []string{"data-dir"}}}
	logged := func(directory, workingDir string) presence {
		log := `{"member-dir":"/earlier/member"}` + "\n" + `{"member-dir":"` + directory + `/member"}`
		return presenceByLog(log, subject.DataDir, &corev1.Container{WorkingDir: workingDir})
	}
	expect(t, map[string]row{
		"shell finds it":       {judgeData(subject, 1, presenceByShell("found\n")), ok, "etcd-0 has etcd's data in /data/a.etcd"},
		"shell misses it":      {judgeData(confirmed, 3, presenceByShell("missing\n")), stop, "has no data"},
		"no shell":             {judgeData(subject, 1, presenceByShell("sh: not found\n")), stop, "not checked"},
		"logged":               {judgeData(subject, 1, logged("/data/a.etcd", "")), ok, ""},
		"relative path":        {judgeData(subject, 1, logged("a.etcd", "/data")), ok, ""},
		"other path":           {judgeData(subject, 3, logged("b.etcd", "/data")), stop, "has no data"},
		"no working directory": {judgeData(subject, 1, logged("a.etcd", "")), stop, "not checked"},
		"no log":               {judgeData(subject, 1, presenceByLog("", subject.DataDir, nil)), stop, "--checked=data-dir"},
		"confirmed":            {judgeData(confirmed, 1, dataUnknown), warn, "not checked"},
		"three members":        {judgeData(subject, 3, dataUnknown), warn, "not checked"},
	})
}
