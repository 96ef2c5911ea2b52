package migrate

import (
	"cmp"

	"etcd-usher/plugin/internal/cli"
)

// status is how a run has ended. The values are released.
type status string

const (
	complete      status = "complete"
	paused        status = "paused"
	planned       status = "planned"
	partlyPlanned status = "partly-planned"
	refused       status = "refused"
	failed        status = "failed"
	interrupted   status = "interrupted"
)

// maxRecordedSteps limits the memory of a run whose steps alternate for days. A migration has a few dozen.
const maxRecordedSteps = 100_000

// history is what a run has done so far.
type history struct {
	steps    []step // those that it began or planned
	snapshot string // the file or the object that it saved
	refusal  string // the text of the step "refuse"
	status   status // empty until the run ends without an error
}

// record adds the step, and reports false if it only repeats the last one.
func (h *history) record(next step) bool {
	if last := len(h.steps) - 1; last >= 0 && h.steps[last].reason == next.reason && h.steps[last].text == next.text {
		return false
	}
	if len(h.steps) == maxRecordedSteps {
		h.steps = h.steps[1:]
	}
	h.steps = append(h.steps, next)
	return true
}

// result is the output of --output=json (docs/migration-details.md).
type result struct {
	OK       bool         `json:"ok"`
	DryRun   bool         `json:"dry_run"`
	Status   status       `json:"status"`
	Message  *string      `json:"message"`
	Resume   *string      `json:"resume"`
	Snapshot *string      `json:"snapshot"`
	Steps    []stepResult `json:"steps"`
}

// stepResult has the fields of `etcd-usher move --output=json`.
type stepResult struct {
	Step      action  `json:"step"`
	Number    int     `json:"number"`
	Member    *string `json:"member"`
	Reason    string  `json:"reason"`
	Message   *string `json:"message"`
	Voters    *int    `json:"voters"`
	Healthy   *int    `json:"healthy_voters"`
	Tolerance *int    `json:"fault_tolerance"`
}

// result describes the run. `typed` is the user's command.
func (h *history) result(outcome cli.Outcome, isDryRun bool, typed string) result {
	described := result{
		OK:       outcome.Code == cli.Success,
		DryRun:   isDryRun,
		Status:   h.statusAfter(outcome.Code),
		Message:  cli.Nullable(oneLine(cmp.Or(outcome.Message, h.refusal))),
		Snapshot: cli.Nullable(h.snapshot),
		Steps:    []stepResult{},
	}
	switch described.Status {
	case paused:
		described.Resume = new(withClientsMoved(typed))
	case interrupted:
		described.Resume = &typed
	}
	for _, each := range h.steps {
		described.Steps = append(described.Steps, each.result())
	}
	return described
}

func (h *history) statusAfter(code cli.Code) status {
	switch code {
	case cli.Success:
		return h.status
	case cli.Refused:
		return refused
	case cli.Interrupted:
		return interrupted
	}
	return failed
}

func withClientsMoved(typed string) string { return typed + " --clients=moved" }

func (s step) result() stepResult {
	described := stepResult{
		Step: s.action, Number: s.number, Member: cli.Nullable(s.memberOr("")), Reason: s.reason, Message: cli.Nullable(s.text),
	}
	if s.quorum.isKnown {
		described.Voters, described.Healthy, described.Tolerance = &s.quorum.voters, &s.quorum.healthy, &s.quorum.tolerance
	}
	return described
}
