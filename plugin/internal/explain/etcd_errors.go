package explain

// This file finds etcd's own errors in a log. The log may contain keys and tokens, so no agent is asked: the API server's
// audit log records the arguments of `kubectl exec`.

import (
	_ "embed"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
)

// etcdErrorTable has the agent's rows, with the general errors last. `make reference` generates it from the agent.
//
//go:embed etcd_errors.json
var etcdErrorTable []byte

type etcdError struct {
	Texts []string `json:"texts"`
	Cause string   `json:"cause"`
	Agent string   `json:"agent"`
	Next  string   `json:"next"`
}

func (e etcdError) isIn(lowercaseLine string) bool {
	return slices.ContainsFunc(e.Texts, func(text string) bool { return strings.Contains(lowercaseLine, strings.ToLower(text)) })
}

// etcdErrorsIn returns each error once, in the order of the table. A line counts for its most specific error.
func etcdErrorsIn(log string) ([]etcdError, error) {
	var known, found []etcdError
	if err := json.Unmarshal(etcdErrorTable, &known); err != nil {
		return nil, fmt.Errorf("internal error: the table of etcd's errors is not valid: %w", err)
	}
	isFound := map[int]bool{}
	for line := range strings.Lines(strings.ToLower(log)) {
		isFound[slices.IndexFunc(known, func(each etcdError) bool { return each.isIn(line) })] = true
	}
	for i, each := range known {
		if isFound[i] {
			found = append(found, each)
		}
	}
	return found, nil
}

func describe(found []etcdError) string {
	var paragraphs []string
	for _, each := range found {
		paragraphs = append(paragraphs, fmt.Sprintf("%s: %s.\nThe agent %s\n  Next: %s", each.Texts[0], each.Cause, each.Agent, each.Next))
	}
	return strings.Join(paragraphs, "\n\n")
}
