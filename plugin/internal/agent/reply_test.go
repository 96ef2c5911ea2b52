package agent

import (
	"testing"

	"etcd-usher/plugin/internal/cli"
)

func TestOnlyACompleteResultProvesASuccess(t *testing.T) {
	for _, output := range []string{
		"", `{"ok":true`, `{"ok":true,"message":"}`, `{"nested":{"ok":true}}`, `{"message":"\"ok\":true"}`, `{"ok":"true"}`,
		`{"OK":true}`, `{"ok":null}`, `[{"ok":true}]`, `{"ok":true} {"ok":fal`, `{"ok":true} {"key":"a"}`, `text {"ok":true}`,
	} {
		if reply := parseReply([]byte(output), 0); reply.OK || reply.Result != nil || reply.Code() != cli.Failed {
			t.Errorf("%s gives %+v", output, reply)
		}
	}
}

func TestTheResultFollowsTheItems(t *testing.T) {
	reply := parseReply([]byte(`{"ok":true,"key":"a"}`+"\n{\n"+`"ok":false,"reason":"no-quorum","message":null}`), 4)
	if reply.OK || reply.Reason != "no-quorum" || len(reply.Items) != 1 || reply.Code() != cli.TimedOut {
		t.Errorf("got %+v", reply)
	}
}

func TestOnlyAListProvesThatACapabilityIsMissing(t *testing.T) {
	for output, want := range map[string]Support{
		`{"capabilities":["restore"]}`:  Supported,
		`{"capabilities":["restores"]}`: Unsupported,
		`{"capabilities":[]}`:           Unsupported,
		`{"capabilities":["archives"`:   SupportUnknown,
		`{"version":"0.3.0"}`:           SupportUnknown,
		``:                              SupportUnknown,
	} {
		if got := listedSupport([]byte(output), "restore"); got != want {
			t.Errorf("%s gives %d, want %d", output, got, want)
		}
	}
}
