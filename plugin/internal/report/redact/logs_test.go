package redact

import (
	"strings"
	"testing"
)

func TestJSONLogLines(t *testing.T) {
	const header = `{"level":"warn","ts":"2026-01-01T00:00:00Z","caller":"etcdserver/util.go:1",`
	for _, row := range []struct{ name, fields, want string }{
		{"known fields", `"msg":"elected","local-member-id":"8e","term":2}`, `"msg":"elected","local-member-id":"8e","term":2}`},
		{"unknown fields", `"request":"SECRET","took":"1s","steps":["SECRET"]}`, `"took":"1s","[withheld]":"request steps"}`},
		{"a known name within a value", `"request":"a\",\"took\":\"SECRET"}`, `"[withheld]":"request"}`},
		{"quoted text", `"error":"bad request \"SECRET\""}`, `"error":"bad request [withheld]"}`},
		{"assignment", `"msg":"unknown PASSWORD=SECRET"}`, `"msg":"unknown PASSWORD[withheld]"}`},
		{"failed request", `"error":"Get \"http://a/SECRET\": connection refused"}`, `"error":"connection refused"}`},
		{"array", `"peer-urls":["http://a","http://b"]}`, `"peer-urls":["http://a","http://b"]}`},
		{"array with an assignment", `"peer-urls":["a=SECRET"]}`, `"peer-urls":"[withheld]"}`},
		{"nested object", `"error":{"name":"SECRET"},"msg":"SECRET"}`, `"[withheld]":"error ..."}`},
		{"missing comma", `"msg":"a""name":"SECRET"}`, `"msg":"a"}`},
		{"very long line", `"msg":"a","error":"` + strings.Repeat("SECRET", maxLogLineBytes) + `"}`, `"msg":"a","[withheld]":"error ..."}`},
	} {
		t.Run(row.name, func(t *testing.T) { expect(t, ForeignLog, header+row.fields, header+row.want+"\n") })
	}
}

func TestOtherLogLines(t *testing.T) {
	const header = "2026-01-01 00:00:00.000000 W | "
	const raft = "raft2026/01/01 00:00:00 INFO: 8e became leader at term 2\n"
	for _, row := range []struct{ name, log, want string }{
		{"slow request", header + `etcdserver: range request "key:\"SECRET\"" took too long (3.5s) to execute`,
			header + "etcdserver: range request [withheld] took too long (3.5s) to execute\n"},
		{"key in parentheses", header + "etcdserver: Key not found (/SECRET)", header + "etcdserver: Key not found [withheld]\n"},
		{"known package", header + "etcdserver/membership: added member 8e", header + "etcdserver/membership: added member 8e\n"},
		{"unknown package", header + "auth: invalid auth token: SECRET", header + "[withheld]\n"},
		{"trace", header + "pkg/traceutil: range SECRET", header + "[withheld]\n"},
		{"unknown caller", `{"level":"info","ts":"1","caller":"auth/token.go:1","msg":"SECRET"}`, "[withheld] 1 line\n"},
		{"launcher", "etcd-usher-exec: refused. Seen: etcd SECRET", "etcd-usher-exec: refused. [withheld]\n"},
		{"unknown flag", "flag provided but not defined: -foo\r\n", "flag provided but not defined: -foo\n"},
		{"stack frame", "\tbbolt@v1.4.0/db.go:1204 +0x8d\n", "\tbbolt@v1.4.0/db.go:1204 +0x8d\n"},
		{"panic of etcd", raft + "panic: failed (key[0]=SECRET)", raft + "panic: failed ([withheld]\n"},
		{"panic of another program", "panic: SECRET", "[withheld] 1 line\n"},
		{"runs of lines are counted", "SECRET\n\n" + raft + "SECRET\n", "[withheld] 2 lines\n" + raft + "[withheld] 1 line\n"},
		{"empty log", "", ""},
	} {
		t.Run(row.name, func(t *testing.T) { expect(t, ForeignLog, row.log, row.want) })
	}
}
