package archives

import (
	"encoding/json"
	"testing"

	"etcd-usher/plugin/internal/agent"
)

func succeeded(result string) agent.Reply {
	return agent.Reply{OK: true, Result: json.RawMessage(result)}
}

func TestOnlyAnEmptyListMeansThatThereIsNoArchive(t *testing.T) {
	const unknown = -1
	for result, want := range map[string]int{
		`{"archives":[{},{}]}`: 2, `{"archives":[]}`: 0, `{"archives":null}`: unknown, `{"archives":0}`: unknown, `{}`: unknown,
	} {
		if got, ok := countOf(succeeded(result)); ok != (want != unknown) || (ok && got != want) {
			t.Errorf("%s gives %d and %t", result, got, ok)
		}
	}
}

func TestIsSamePlan(t *testing.T) {
	const confirmed = `{"archives":[{"name":"a","bytes":1}]}`
	for current, want := range map[string]bool{
		confirmed:                               true,
		`{"archives":[{"name":"a","bytes":2}]}`: false,
		`{"archives":[{"name":"a","bytes":1},{"name":"b","bytes":1}]}`: false,
	} {
		if got := isSamePlan(succeeded(confirmed), succeeded(current)); got != want {
			t.Errorf("%s gives %t", current, got)
		}
	}
	if isSamePlan(agent.Reply{}, agent.Reply{}) {
		t.Error("two lost results are the same plan")
	}
}

func TestHasReplacedData(t *testing.T) {
	for result, want := range map[string]bool{`{"replaced_bytes":4096}`: true, `{"replaced_bytes":0}`: false, `{}`: false} {
		if got := hasReplacedData(succeeded(result)); got != want {
			t.Errorf("%s gives %t", result, got)
		}
	}
}
