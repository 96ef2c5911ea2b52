package removemember

import (
	"encoding/json"
	"slices"
	"testing"

	"etcd-usher/plugin/internal/agent"
	"etcd-usher/plugin/internal/cli"
)

func TestAnOperandCannotBeAFlagOfTheAgent(t *testing.T) {
	for _, members := range [][]string{nil, {""}, {"etcd-1", "--force"}} {
		if err := checkOperands(members); cli.CodeOf(err) != cli.Usage {
			t.Errorf("%q gives %v", members, err)
		}
	}
	if err := checkOperands([]string{"etcd-1", "https://etcd-2:2380"}); err != nil {
		t.Error(err)
	}
}

func TestPlannedIDs(t *testing.T) {
	for result, want := range map[string][]string{
		`{"members":["a1","b2"]}`:      {"a1", "b2"},
		`{"members":[]}`:               {},
		`{"members":null}`:             nil,
		`{}`:                           nil,
		`{"members":["a1",""]}`:        nil,
		`{"members":["a1","--force"]}`: nil,
		`{"members":["a1 b2"]}`:        nil,
		`{"members":[1]}`:              nil,
	} {
		if got, ok := plannedIDs(agent.Reply{Result: json.RawMessage(result)}); !slices.Equal(got, want) || ok != (want != nil) {
			t.Errorf("%s gives %q and %t", result, got, ok)
		}
	}
}
