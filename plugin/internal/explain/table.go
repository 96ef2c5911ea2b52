package explain

import (
	_ "embed"
	"encoding/json"
	"fmt"
)

// table has the agent's reasons and alerts. `make reference` generates it from the agent.
//
//go:embed explanations.json
var table []byte

type entry struct {
	Name    string `json:"name"`
	Number  string `json:"number"` // empty for an alert
	Message string `json:"message"`
	Next    string `json:"next"`
}

// ownExplanation finds a reason by its name or its number, or an alert by its name. It returns nothing for any other
// word, which must not be empty.
func ownExplanation(word string) (string, error) {
	var entries []entry
	if err := json.Unmarshal(table, &entries); err != nil {
		return "", fmt.Errorf("internal error: the table of reasons is not valid: %w", err)
	}
	for _, each := range entries {
		if word == each.Name || word == each.Number {
			return each.Message + "\n  Next: " + each.Next, nil
		}
	}
	return "", nil
}
