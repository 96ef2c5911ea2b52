package redact

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
)

func TestEventsAreSelectedAndSorted(t *testing.T) {
	expect(t, Events("etcd"), `{"items":[
		{"involvedObject":{"kind":"Pod","name":"etcd-0"},"type":"Warning","reason":"Unhealthy","count":3,
		 "lastTimestamp":"2026-01-02T00:00:00Z","message":"Liveness probe failed: SECRET"},
		{"involvedObject":{"kind":"Pod","name":"web-0"},"reason":"Started","message":"SECRET"},
		{"involvedObject":{"kind":"Pod","name":"etcd-1"},"type":"Normal","reason":"Scheduled","count":1,
		 "lastTimestamp":null,"eventTime":"2026-01-01T00:00:00.120000Z","message":"to\nnode-1"}]}`,
		"2026-01-01T00:00:00.120000Z  Normal  Pod/etcd-1  Scheduled: to node-1\n"+
			"2026-01-02T00:00:00Z  Warning  Pod/etcd-0  Unhealthy (3 times): Liveness probe failed [withheld]\n")
	expect(t, Events("etcd"), `{"items":[]}`, "")
}

func TestBelongsTo(t *testing.T) {
	for _, row := range []struct {
		kind, name string
		want       bool
	}{
		{"StatefulSet", "etcd", true},
		{"StatefulSet", "etcd-0", false},
		{"Pod", "etcd-12", true},
		{"Pod", "etcd", false},
		{"Pod", "etcd-web-0", false},
		{"Pod", "my-etcd-0", false},
		{"PersistentVolumeClaim", "data-etcd-0", true},
		{"PersistentVolumeClaim", "data-myetcd-0", false},
		{"Secret", "etcd-0", false},
	} {
		if got := belongsTo("etcd", corev1.ObjectReference{Kind: row.kind, Name: row.name}); got != row.want {
			t.Errorf("%s/%s: got %v", row.kind, row.name, got)
		}
	}
}

func TestAllowedMessage(t *testing.T) {
	const failed = "create Pod etcd-1 in StatefulSet etcd failed error: "
	const forbidden = failed + `pods "etcd-1" is forbidden: `
	for _, row := range []struct{ source, reason, kept, removed string }{
		{"etcd-usher", "LeaveHeld", "no quorum: wait", ""},
		{"scheduler", "FailedScheduling", "0/3 nodes are available: 3 Insufficient cpu.", ""},
		{"kubelet", "Unhealthy", "Readiness probe failed: HTTP probe failed with statuscode: 503", ""},
		{"kubelet", "Unhealthy", "Readiness probe failed", ": HTTP probe failed with statuscode: 503 SECRET"},
		{"kubelet", "Failed", `Error: secret "root" not found`, ""},
		{"kubelet", "FailedMount", `MountVolume.SetUp failed for volume "tls" : secret "tls" not found`, ""},
		{"kubelet", "FailedMount", "MountVolume.SetUp failed for volume ", `"a" : mount -o password=SECRET`},
		{"kubelet", "FailedPreStopHook", "Exec lifecycle hook ", "([SECRET]) failed"},
		{"controller", "FailedCreate", forbidden + "exceeded quota: compute, requested: pods=1", ""},
		{"controller", "FailedCreate", forbidden + "no PriorityClass with name high was found", ""},
		{"controller", "FailedCreate", forbidden + "ValidatingAdmissionPolicy 'images'", " denied request: SECRET"},
		{"controller", "FailedUpdate", failed + `admission webhook "a.b" denied the request`, ": SECRET exceeded quota: SECRET"},
		{"controller", "FailedCreate", failed + `Internal error occurred: failed calling webhook "a.b"`, ": SECRET"},
		{"controller", "FailedCreate", failed + `Pod "etcd-1" is invalid: spec.containers`, `[0].name: Invalid value: "SECRET"`},
		{"controller", "FailedDelete", "another format", ": exceeded quota: SECRET"},
	} {
		want := row.kept
		if row.removed != "" {
			want += " " + withheld
		}
		if got := allowedMessage(row.source, row.reason, row.kept+row.removed); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
