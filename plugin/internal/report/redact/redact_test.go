package redact

import (
	"errors"
	"testing"
)

func TestCredentials(t *testing.T) {
	for _, row := range []struct{ name, text, want string }{
		{"user of a URL", "cannot reach https://me:SECRET@s3.example/a", "cannot reach https://[withheld]@s3.example/a\n"},
		{"token as the user", "https://SECRET@host", "https://[withheld]@host\n"},
		{"at sign in the password", "http://me:SE@CRET@host", "http://[withheld]@host\n"},
		{"address without a scheme", "--endpoints=me:SECRET@peer:2379", "--endpoints=[withheld]@peer:2379\n"},
		{"two URLs in JSON", `["http://a:SECRET@x","http://b:SECRET@y"]`, `["http://[withheld]@x","http://[withheld]@y"]` + "\n"},
		{"query", `Get "https://s3/a?X-Amz-Signature=SECRET&b=c": EOF`, `Get "https://s3/a?[withheld]": EOF` + "\n"},
		{"private key", "key AGE-SECRET-KEY-1QQ7 is wrong", "key [withheld] is wrong\n"},
		{"image digest", "image: etcd:v3.6.0@sha256:abc", "image: etcd:v3.6.0@sha256:abc\n"},
		{"question", "is it up? a=b", "is it up? a=b\n"},
		{"a match ends with its line", "http://a\nb@c\n\n", "http://a\nb@c\n\n"},
		{"nothing", "", ""},
	} {
		t.Run(row.name, func(t *testing.T) {
			if got := Credentials(row.text); got != row.want {
				t.Errorf("got %q, want %q", got, row.want)
			}
			if got := Credentials(row.want); got != row.want {
				t.Errorf("a second pass changes %q to %q", row.want, got)
			}
		})
	}
}

func TestAgentOutput(t *testing.T) {
	expect(t, AgentJSON, "{\n \"z\": 9007199254740993,\n \"a\": \"x y\"\n}\n{}", `{"z":9007199254740993,"a":"x y"}`+"\n{}\n")
	expect(t, AgentText, "a\x1b[2J\tb\r\n", "a[2J\tb\n")
}

func TestIncompleteJSONYieldsNoText(t *testing.T) {
	filters := map[string]Filter{"AgentJSON": AgentJSON, "Record": Record, "Claim": Claim, "Workload": Workload, "Events": Events("etcd")}
	for name, filter := range filters {
		for _, output := range []string{"", " \n", "null", "[]", `{"metadata":{"name":"etcd"},"items":[]`, `{"items":[]} error`} {
			if text, err := filter([]byte(output)); text != "" || !errors.Is(err, ErrIncomplete) {
				t.Errorf("%s(%q) = %q, %v", name, output, text, err)
			}
		}
	}
}

func expect(t *testing.T, filter Filter, output, want string) {
	t.Helper()
	if got, err := filter([]byte(output)); err != nil || got != want {
		t.Errorf("for %s\n got %q, %v\nwant %q", output, got, err, want)
	}
}
