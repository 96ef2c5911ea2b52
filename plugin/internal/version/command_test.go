package version

import (
	"testing"

	"etcd-usher/plugin/internal/cli"
	fake "etcd-usher/plugin/internal/commandtest"
)

func TestTheClientVersionNeedsNoKubectl(t *testing.T) {
	done := (&fake.Cluster{}).Run(t, Command, "--client")
	done.Expect(cli.Success)
	done.ExpectResult("kubectl usher: " + Plugin)
}

func TestTheVersionOfEachPod(t *testing.T) {
	const sidecar, known = "etcd-1 -c usher", `{"name":"etcd-0","version":"9.9.9"}`
	for name, test := range map[string]struct {
		words    string
		reply    fake.Reply
		ok, pods string
	}{
		"another version":  {sidecar, fake.Prints("etcd-usher 0.1.0\n"), "true", `,"pods":[` + known + `,{"name":"etcd-1","version":"0.1.0"}]`},
		"only in its init": {sidecar, fake.Unreachable, "true", `,"pods":[` + known + `,{"name":"etcd-1","version":"9.9.9"}]`},
		"a failed node":    {"exec etcd-1", fake.Reply{Blocks: true}, "false", `,"pods":[` + known + `,{"name":"etcd-1","version":null}]`},
		"lost output":      {"exec etcd-1", fake.Reply{}, "false", `,"pods":[` + known + `,{"name":"etcd-1","version":null}]`},
		"no pods":          {"get pods", fake.Pods(), "true", `,"pods":[]`},
		"no list":          {"get pods", fake.Forbidden, "false", ""},
	} {
		t.Run(name, func(t *testing.T) {
			c := fake.New()
			c.SetPods(fake.Pod("etcd-1"), fake.Pod("etcd-0", fake.Unready), fake.Pod("etcd-2", fake.Terminating), fake.Pod("other-0"))
			c.On(test.words, test.reply)
			done := c.Run(t, Command, "--set etcd -o json")
			done.ExpectResult(`{"ok":` + test.ok + `,"plugin":"` + Plugin + `"` + test.pods + "}")
			if (done.Code == cli.Success) != (test.ok == "true") {
				t.Errorf("the exit code is %d", done.Code)
			}
		})
	}
}
