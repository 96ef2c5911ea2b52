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

// document has text that looks like fields, and numbers that no float64 represents.
const document = `{"ok":false,"message":"\"ok\":true, \\\" } ] \\","inner":{"ok":true},"list":[{"ok":true},[9223372036854775809,-1.5e-30]]}`

func TestKeyOrderWhiteSpaceAndEscapesDoNotMatter(t *testing.T) {
	for _, output := range []string{
		document,
		"\r\n{ \"inner\" : {\"ok\": true},\r\n\t" + `"message": "\u0022ok\":true, \u005c\" } ] \\", "\u006fk": false }` + "\n",
	} {
		if reply := parseReply([]byte(output), 0); reply.Result == nil || reply.OK || reply.Message != `"ok":true, \" } ] \` {
			t.Errorf("%s gives %+v", output, reply)
		}
	}
}

func TestTruncatedAndInvalidOutputIsNoObject(t *testing.T) {
	invalid := []string{
		`{"ok":false,"ok":true}`, `{"ok":false,"\u006fk":true}`, `{"a":[{"b":1,"b":2}]}`, `{"ok":true,}`, `{"ok" true}`, `{"ok":true]`,
		`{ok:true}`, `{"ok":truefalse}`, `{"a":01}`, `{"a":"\x"}`, `{"ok":true}}`, `{"ok":true} text`, `{"ok":true},`, `{"ok":true}{"ok"`,
		`true`, `"ok"`, `[]`,
	}
	for end := range len(document) {
		invalid = append(invalid, document[:end])
	}
	for _, output := range invalid {
		if IsObject([]byte(output)) || parseReply([]byte(output), 0).Result != nil {
			t.Errorf("%s is accepted", output)
		}
	}
	if !IsObject([]byte(document)) || IsObject([]byte(document+document)) {
		t.Error("IsObject does not require exactly one object")
	}
}

func TestAnExtendedObjectKeepsTheAgentsFieldsAsTheyAre(t *testing.T) {
	fields := map[string]string{"name": "etcd-0"}
	for object, want := range map[string]string{document: `{"name":"etcd-0",` + document[1:], " { }\n": `{"name":"etcd-0"}`, "[]": ""} {
		got, err := Extended{Fields: fields, Object: []byte(object)}.MarshalJSON()
		if string(got) != want || (err != nil) != (want == "") {
			t.Errorf("%s gives %s, %v", object, got, err)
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
		`{"version":"0.4.0"}`:           SupportUnknown,
		``:                              SupportUnknown,
	} {
		if got := listedSupport([]byte(output), "restore"); got != want {
			t.Errorf("%s gives %d, want %d", output, got, want)
		}
	}
}
