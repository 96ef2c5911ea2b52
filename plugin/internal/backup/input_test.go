package backup

import (
	"context"
	"io"
	"os"
	"slices"
	"strings"
	"testing"

	"etcd-usher/plugin/internal/agent"
	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/kubectl"
	"etcd-usher/plugin/internal/site"
)

const testKey = "AGE-SECRET-KEY-1QQ"

func fakeAgent(fake func(context.Context, kubectl.Process) error) agent.Agent {
	session := cli.NewSession(cli.Streams{Out: io.Discard, Err: io.Discard})
	return agent.Agent{Session: session, Site: site.Site{Kubectl: kubectl.Client{Fake: fake}, Set: "etcd"}, Pod: "etcd-0", Container: "usher"}
}

func createFile(t *testing.T, name, content string) {
	t.Helper()
	if err := os.WriteFile(name, []byte(content), 0o644); err != nil {
		t.Fatal(err)
	}
}

func TestReadKeys(t *testing.T) {
	t.Chdir(t.TempDir())
	createFile(t, "backup.key", byteOrderMark+testKey+"A\r\n# "+testKey+"B\r\n\r\n "+testKey+"C")
	for _, row := range []struct {
		file, stdin, message string
		want                 []string
	}{
		{file: "", stdin: testKey},
		{file: "backup.key", want: []string{testKey + "A", testKey + "C"}},
		{file: "-", stdin: testKey + "\n", want: []string{testKey}},
		{file: "-", stdin: "age-encryption.org/v1\n", message: "has no line"},
		{file: "-", stdin: strings.Repeat("\n", maxKeyFileBytes) + testKey, message: "larger than 1 MiB"},
		{file: "missing.key", message: "no such file"},
		{file: ".", message: "cannot be read"},
		{file: testKey, message: "not the key itself"},
	} {
		options := Options{KeyFile: row.file}
		err := options.ReadKeys(t.Context(), cli.NewSession(cli.Streams{In: strings.NewReader(row.stdin)}))
		if !slices.Equal(options.privateKeys, row.want) || (err == nil) != (row.message == "") {
			t.Errorf("%q: got %q, %v", row.file, options.privateKeys, err)
		}
		if err != nil && (!strings.Contains(err.Error(), row.message) || strings.Contains(err.Error(), testKey)) {
			t.Errorf("%q: got %v, want %q", row.file, err, row.message)
		}
	}
}

// withS3Secret is a kubectl that fails to read objects of the kind `forbidden`.
func withS3Secret(forbidden string) func(context.Context, kubectl.Process) error {
	objects := map[string]string{
		"etcd": `{"spec":{"template":{"spec":{"initContainers":[{"name":"usher","env":[
			{"name":"AWS_REGION","value":"north"},
			{"name":"ROOT_PASSWORD","valueFrom":{"secretKeyRef":{"name":"root","key":"id"}}},
			{"name":"AWS_ACCESS_KEY_ID","valueFrom":{"secretKeyRef":{"name":"s3","key":"id"}}},
			{"name":"AWS_SESSION_TOKEN","valueFrom":{"secretKeyRef":{"name":"s3","key":"absent"}}}]}]}}}}`,
		"s3": `{"data":{"id":"cmVhZGVyCg=="}}`,
	}
	return func(_ context.Context, process kubectl.Process) error {
		if process.Args[1] == forbidden {
			return &kubectl.Error{ExitCode: 1}
		}
		_, err := io.WriteString(process.Stdout, objects[process.Args[2]])
		return err
	}
}

func TestTheInputOfTheAgent(t *testing.T) {
	t.Chdir(t.TempDir())
	createFile(t, "etcd.db", "snapshot")
	const credentials = "AWS_ACCESS_KEY_ID = reader\nAWS_SESSION_TOKEN = \n"
	for _, row := range []struct{ source, forbidden, words, afterKeys string }{
		{"etcd.db", "", "--decryption-key=- -", "snapshot"},
		{"file:etcd.db", "", "--decryption-key=- file:etcd.db", ""},
		{"s3://b/p", "", "--decryption-key=- --s3-credentials=- s3://b/p", credentials},
		{"s3://b/p", "secret", "--decryption-key=- s3://b/p", ""},
		{"s3://b/p", "statefulset", "--decryption-key=- s3://b/p", ""},
	} {
		options := Options{KeyFile: "key", privateKeys: []string{"A", "B"}}
		input, err := options.Open(t.Context(), fakeAgent(withS3Secret(row.forbidden)), row.source)
		if err != nil {
			t.Fatal(err)
		}
		sent, err := io.ReadAll(input.Reader)
		input.Close()
		words := strings.Join(append(input.Flags, input.Source), " ")
		if err != nil || words != row.words || string(sent) != "A B\n"+row.afterKeys {
			t.Errorf("%+v: got %q with the input %q, %v", row, words, sent, err)
		}
	}
	if _, err := new(Options).Open(t.Context(), fakeAgent(nil), "missing.db"); err == nil {
		t.Error("a missing file is uploaded as an empty snapshot")
	}
}
