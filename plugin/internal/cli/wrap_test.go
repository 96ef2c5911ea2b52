package cli

import (
	"cmp"
	"strings"
	"testing"
)

func TestWrapBreaksOnlyProse(t *testing.T) {
	const prose = "the volumes of the source still hold the data of its members"
	for name, test := range map[string]struct {
		prefix, text string
		columns      int
		want         string // empty is unchanged
	}{
		"a pipe":           {text: prose},
		"a tiny terminal":  {text: prose, columns: 20},
		"an empty line":    {columns: 40},
		"a line that fits": {text: prose, columns: len(prose)},
		"a table":          {text: "etcd-0  " + prose, columns: 40},
		"a comment":        {text: "# " + prose, columns: 40},
		"a deep line":      {text: "    " + prose, columns: 40},
		"a command":        {text: "  kubectl delete pod etcd-0 --context west -n production", columns: 40},
		"one long word":    {text: strings.Repeat("x", 90), columns: 40},
		"prose":            {"", prose, 40, "the volumes of the source still hold the\n  data of its members"},
		"indented prose":   {"", "  " + prose, 40, "  the volumes of the source still hold\n    the data of its members"},
		"the program's name": {"kubectl usher: ", prose + "\nSee it.", 40,
			"kubectl usher: the volumes of the source\n  still hold the data of its members\nSee it."},
		"backticks": {"", "to finish the migration, run `mv a.yaml values.yaml`, and wait", 40,
			"to finish the migration, run\n  `mv a.yaml values.yaml`, and wait"},
		"a program as a noun": {"", "pass the kubectl contexts of the source and the target", 40,
			"pass the kubectl contexts of the source\n  and the target"},
		"a final command": {"", "Nothing was changed. Run: helm upgrade etcd charts/etcd -f values.yaml --wait", 40,
			"Nothing was changed. Run:\n  helm upgrade etcd charts/etcd -f values.yaml --wait"},
	} {
		want := test.want
		if want == "" {
			want = test.text
		}
		if got := wrap(test.prefix, test.text, test.columns); got != want {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
}

func TestAnErrorOfTheAgentEndsWithItsNextStep(t *testing.T) {
	const line = "etcd-usher restore: the bucket does not exist. Seen: the server wrote. Next: nothing. Next: create the bucket, or correct its name"
	const want = "etcd-usher restore: the bucket does not\n  exist.\nSeen: the server wrote. Next: nothing.\nNext: create the bucket, or correct its\n  name"
	if got := wrapError(line, 40); got != want {
		t.Errorf("on a terminal, got %q", got)
	}
	if got := wrapError(line, 0); got != line {
		t.Errorf("in a pipe, got %q", got)
	}
}

func TestWrapStepAlignsTheTextWithItsLabel(t *testing.T) {
	const prose = "the volume is slower than the limit that etcd states"
	for line, want := range map[string]string{
		"12:00:00  " + prose:     "12:00:00  the volume is slower than the\n            limit that etcd states",
		"    warn  " + prose:     "    warn  the volume is slower than the\n            limit that etcd states",
		"          " + prose:     "          the volume is slower than the\n            limit that etcd states",
		"            " + prose:   "", // a command to paste
		"    ID  ROLE  " + prose: "",
		"    ":                   "",
	} {
		if got := wrapStep(line, 40); got != cmp.Or(want, line) {
			t.Errorf("%q: got %q", line, got)
		}
		if got := wrapStep(line, 0); got != line {
			t.Errorf("%q in a pipe: got %q", line, got)
		}
	}
}

func TestAMessageOfTheAgentIsNoCommand(t *testing.T) {
	const want = "etcd-usher restore: no rescue is needed,\n  because the cluster has a quorum"
	if got := wrap("", "etcd-usher restore: no rescue is needed, because the cluster has a quorum", 40); got != want {
		t.Errorf("got %q", got)
	}
}
