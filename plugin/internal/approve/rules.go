package approve

import (
	"strings"

	"etcd-usher/plugin/internal/permit"
)

// isSameRequest is true if the pod still asks for what the user has confirmed.
func isSameRequest(shown, current permit.Question) bool {
	return current.State == permit.Asks && current.Permit == shown.Permit && current.ConfigMap == shown.ConfigMap
}

// use is what the pod has done with a permit.
type use int

const (
	unconfirmed use = iota
	used
	needsAnother // the first permit has to stay in the set record for the next step
)

// useOf needs two proofs of a use: the permit is gone from the set record, and the pod no longer asks.
func useOf(given string, question permit.Question, isGone bool) use {
	switch {
	case question.State == permit.Asks && question.Permit != given:
		return needsAnother
	case question.State == permit.AsksNothing && isGone:
		return used
	}
	return unconfirmed
}

// describe returns the question as the user reads it.
func describe(pod string, question permit.Question) string {
	lines := []string{pod + " is waiting for approval: " + oneLine(question.Message)}
	for _, part := range []struct{ label, text string }{{"Logged", question.Time}, {"Seen", question.Seen}, {"Next", question.Next}} {
		if part.text != "" {
			lines = append(lines, "  "+part.label+": "+oneLine(part.text))
		}
	}
	return strings.Join(append(lines, "Permit: "+oneLine(question.Permit)), "\n")
}

// oneLine keeps the text of a pod from imitating another line of the question.
func oneLine(text string) string { return strings.ReplaceAll(text, "\n", " ") }
