package archives

import (
	"bytes"
	"encoding/json"

	"etcd-usher/plugin/internal/agent"
)

// countOf returns the number of archives in the result. It reports false if the result has no list.
func countOf(reply agent.Reply) (int, bool) {
	var fields struct {
		Archives []json.RawMessage `json:"archives"`
	}
	if reply.Decode(&fields) != nil || fields.Archives == nil {
		return 0, false
	}
	return len(fields.Archives), true
}

// isSamePlan compares the whole results of two dry runs, so that it also notices a field of a newer agent.
func isSamePlan(confirmed, current agent.Reply) bool {
	return confirmed.OK && bytes.Equal(confirmed.Result, current.Result)
}

func hasReplacedData(reply agent.Reply) bool {
	var fields struct {
		ReplacedBytes uint64 `json:"replaced_bytes"`
	}
	return reply.Decode(&fields) == nil && fields.ReplacedBytes > 0
}
