package valuesfile

import (
	"fmt"
	"strings"
	"testing"
)

const production = `# My values.

tls:
    generate: true   # or cert-manager
    client: {enabled: true}   # for all clients

# Who may log in.
auth:
  users:
    - {name: shop, readWrite: [/shop/]}   # the web shop
usher:
  shrinkAt: 02:00-04:00
# The end.
`

func merged(text, changes string) (string, []Change, error) {
	file, err := Parse([]byte(text))
	if err != nil {
		return "", nil, err
	}
	from, err := Parse([]byte(changes))
	if err != nil {
		return "", nil, err
	}
	made, err := file.Merge(from)
	if err != nil {
		return "", nil, err
	}
	result, err := file.Text()
	return string(result), made, err
}

func TestMerge(t *testing.T) {
	for _, test := range []struct{ name, text, changes, want, made string }{
		{"other keys keep their text", production, "auth: {autoEnable: true}",
			strings.Replace(production, "   # the web shop\n", " # the web shop\n  autoEnable: true\n", 1), "[{auth.autoEnable added}]"},
		{"equal values change nothing", production, "tls:\n  client:\n    enabled: true", production, "[]"},
		{"a new key comes last, with its comment", production, "# Why.\nreplicaCount: 5 # five",
			production + "# Why.\nreplicaCount: 5 # five\n", "[{replicaCount added}]"},
		{"a user is added", "users: [{name: a}]\n", "users: [{name: b}]", "users: [{name: a}, {name: b}]\n", "[{users.b added}]"},
		{"a user is changed", "users:\n- {name: a, read: [/a/]}\n- name: b\n", "users: [{name: a, certificate: true}]",
			"users:\n  - {name: a, read: [/a/], certificate: true}\n  - name: b\n", "[{users.a.certificate added}]"},
		{"an empty list empties", "users: [{name: a}]\n", "users: []", "users: []\n", "[{users shortened}]"},
		{"a plain list is replaced", "args: [a, b]\n", "args: [b, c]", "args: [b, c]\n", "[{args shortened}]"},
		{"a plain list grows", "args: [a]\n", "args: [a, b]", "args: [a, b]\n", "[{args changed}]"},
		{"a scalar keeps its comment", "size: 8Gi # each\n", "size: 16Gi", "size: 16Gi # each\n", "[{size changed}]"},
		{"a block opens a line", "a: {b: 1} # old\n", "a:\n  c: 2 # new", "a: # old\n  b: 1\n  c: 2 # new\n", "[{a.c added}]"},
		{"null stays", "a: {b: 1}\n", "a: null", "a: null\n", "[{a shortened}]"},
		{"repeated names", "env: [{name: a}]\n", "env: [{name: b}, {name: b}]", "env: [{name: b}, {name: b}]\n", "[{env shortened}]"},
		{"mounts", "m: [{name: v, mountPath: /a}]\n", "m: [{name: v, mountPath: /b}]", "m: [{name: v, mountPath: /b}]\n", "[{m shortened}]"},
		{"Helm's booleans keep their spelling", "a:\n  b: on\n  c: \"off\"\n", "a: {d: 1.10}", "a:\n  b: on\n  c: \"off\"\n  d: 1.10\n", "[{a.d added}]"},
		{"a release without values", "null\n", "a: 1", "a: 1\n", "[{a added}]"},
		{"a document marker", "---\na: 1", "b: 2", "---\na: 1\nb: 2\n", "[{b added}]"},
		{"Windows", "\ufeffa: 1\r\nb: 2\r\n", "a: 3", "\ufeffa: 3\r\nb: 2\r\n", "[{a changed}]"},
		{"JSON", `{"a": {"b": 1}}`, "a: {c: 2}", "{\"a\": {\"b\": 1, c: 2}}\n", "[{a.c added}]"},
		{"an alias elsewhere", "a: &x {b: 1}\nc: *x\nk: 1\n", "k: 2", "a: &x {b: 1}\nc: *x\nk: 2\n", "[{k changed}]"},
	} {
		got, made, err := merged(test.text, test.changes)
		if err != nil || got != test.want || fmt.Sprint(made) != test.made {
			t.Errorf("%s: got %v, %v, and:\n%s", test.name, err, made, got)
		}
	}
}

func TestMergeWrapsNoLine(t *testing.T) {
	long := "a:\n  b: " + strings.Repeat("word ", 40) + "end\n"
	if got, _, err := merged(long, "a: {c: 1}"); err != nil || got != long+"  c: 1\n" {
		t.Errorf("got %v, and:\n%s", err, got)
	}
}

func TestMergeRefuses(t *testing.T) {
	for _, test := range []struct{ text, changes, want string }{
		{"auth: {a: 1}\nb: 2\nauth: {c: 1}\n", "b: 3", "auth is in lines 1 and 3"},
		{"a: 1\n---\nb: 2\n", "a: 3", "several YAML documents"},
		{"a: 1\nb: \"secret\n", "a: 3", "not valid near line 2"},
		{"a: 1\nb:\n  c: 1\n d: secret\n", "a: 3", "not valid near line 4"},
		{"snapshots: {to: s3}\n", "snapshots:\n#  to: other", "no value for snapshots"},
		{"- a\n", "a: 3", "not a YAML mapping"},
		{"a: 1\n", "auth.enabled=true", "not a YAML mapping"},
		{"\xff\xfea\x00", "a: 3", "not UTF-8"},
		{"a: &x {b: 1}\nc: *x\n", "a: {b: 2}", "a has a YAML anchor"},
		{"a: &x {b: 1}\nc: *x\n", "c: {b: 2}", "c has a YAML anchor"},
		{"a: 1\n", "b: &x 1\nc: *x", "have a YAML alias"},
	} {
		_, _, err := merged(test.text, test.changes)
		if err == nil || !strings.Contains(err.Error(), test.want) || strings.Contains(err.Error(), "secret") {
			t.Errorf("%q: got %v", test.text, err)
		}
	}
}

func TestRemove(t *testing.T) {
	for _, test := range []struct{ text, path, want string }{
		{"a: 1\n\n# Remove this later.\njoin:\n  b: 2\n# About c.\nc: 3\n", "join", "a: 1\n# About c.\nc: 3\n"},
		{"# About the file.\njoin: 1\nc: 3\n", "join", "# About the file.\nc: 3\n"},
		{"auth:\n  users:\n    - name: a\n    - name: b\n", "auth.users.a", "auth:\n  users:\n    - name: b\n"},
		{"auth:\n  users: # all\n    - name: a\n", "auth.users.a", "auth:\n  users: [] # all\n"},
		{"users:\n  - {name: a, read: [/a/]}\n", "users.a.read", "users:\n  - {name: a}\n"},
		{"a: 1\n", "a", ""},
		{"a: {b: 1}\n", "a.b.c", "a: {b: 1}\n"},
		{"a: [b]\n", "a.", "a: [b]\n"},
	} {
		file, err := Parse([]byte(test.text))
		if err != nil {
			t.Fatal(err)
		}
		existed, err := file.Remove(test.path)
		if got, textErr := file.Text(); err != nil || textErr != nil || string(got) != test.want || existed != (test.want != test.text) {
			t.Errorf("%s: got %v, %v, %v, and:\n%s", test.path, existed, err, textErr, got)
		}
	}
}

func TestAssign(t *testing.T) {
	file, err := Parse([]byte("# Mine.\na:  on   # kept\nb:\n  c: 1 # kept too\n  d: auto # outdated\ngone: 1\n"))
	if err == nil {
		err = file.Assign(map[string]any{"a": true, "b": map[string]any{"c": 1.0, "d": "off"}, "e": []any{"1.10"}, "f": nil})
	}
	if err != nil {
		t.Fatal(err)
	}
	want := "# Mine.\na:  on   # kept\nb:\n  c: 1 # kept too\n  d: \"off\"\ne:\n  - \"1.10\"\nf: null\n"
	if got, err := file.Text(); err != nil || string(got) != want {
		t.Errorf("got %v, and:\n%s", err, got)
	}
}

// Whatever the texts are, a merge does not panic, and its result can be edited again.
func FuzzMerge(f *testing.F) {
	f.Add(production, "auth: {users: [{name: shop, certificate: true}]}")
	f.Add("a: &x {b: |+\n  c\n\n}\n", "a:\n  b: [1]")
	f.Fuzz(func(t *testing.T, text, changes string) {
		once, _, err := merged(text, changes)
		if err != nil {
			return
		}
		if _, err := Parse([]byte(once)); err != nil {
			t.Errorf("cannot parse the result %q: %v", once, err)
		}
	})
}
