package restore

import (
	"encoding/json"
	"strings"

	"etcd-usher/plugin/internal/agent"
	"etcd-usher/plugin/internal/cli"
)

// step is what an answer of `etcd-usher restore` tells its caller to do. A step that is not listed here is a refusal.
type step string

const (
	stepConfirm   step = "confirm"   // the checks have passed, and the plan needs consent
	stepElsewhere step = "elsewhere" // run the command in the named pod
	stepWait      step = "wait"      // the agents carry the request out
	stepPause     step = "pause"     // the user has to act next, for example at another site
	stepDone      step = "done"
	stepFail      step = "fail"
	stepRefuse    step = "refuse"
)

const (
	reasonChanged     = "restore-changed"
	reasonComplete    = "restore-complete"
	reasonNothingLeft = "rescue-nothing-left"
	reasonOldAgent    = "restore-old-agent"
	reasonOtherMember = "restore-other-member"
)

// The agent's flags that are not the user's own.
const (
	dryRunFlag     = "--dry-run"
	yesFlag        = "--yes"
	fromVolumeFlag = "--from-volume"
)

// answer is the outcome of one call of `etcd-usher restore`. A field is empty if the result lacks it, or if it is not a
// single word. Without a complete result only the text is set, and the effect of the call is unknown.
type answer struct {
	step         step
	reason       string
	pod          string // that the step is about
	request      string // the ID of the request in the set record
	plan         string // CLUSTER-CHECKSUM-QUORUM, which identifies what the user confirms
	isSnapshotOK bool

	text   string                     // for the user
	next   string                     // a refusal's next step, which is not in the text, so that the command can end with it
	fields map[string]json.RawMessage // the whole result
}

func (a answer) isComplete() bool { return a.step != "" }

func parseAnswer(reply agent.RawReply) answer {
	missing := answer{text: reply.Text}
	var fields map[string]json.RawMessage
	if !agent.IsObject(reply.Output) || json.Unmarshal(reply.Output, &fields) != nil || wordOf(fields["reason"]) == "" {
		return missing
	}
	// The check of the set record's owner precedes the command, and its result has no step.
	if fields["step"] == nil && reply.ExitCode == int(cli.Refused) {
		fields["step"] = quoted(string(stepRefuse))
	}
	if wordOf(fields["step"]) == "" {
		return missing
	}
	text, next := reply.Text, ""
	if step(wordOf(fields["step"])) == stepRefuse {
		text, next = cutNextStep(text)
	}
	return answer{
		step:         step(wordOf(fields["step"])),
		reason:       wordOf(fields["reason"]),
		pod:          wordOf(fields["pod"]),
		request:      wordOf(fields["request"]),
		plan:         wordOf(fields["plan"]),
		isSnapshotOK: string(fields["snapshot_ok"]) == "true",
		text:         text,
		next:         next,
		fields:       fields,
	}
}

// cutNextStep separates the step with which the text's last line ends, if it has one.
func cutNextStep(text string) (rest, next string) {
	before, after, hasStep := strings.CutLast(text, ". Next: ")
	if !hasStep || strings.Contains(strings.TrimSpace(after), "\n") {
		return text, ""
	}
	return before + ".", strings.TrimSpace(after)
}

// oldAgentAnswer is what a current agent answers about a pod of the first release.
func oldAgentAnswer(pod string) answer {
	fields := map[string]json.RawMessage{"step": quoted(string(stepRefuse)), "reason": quoted(reasonOldAgent), "pod": quoted(pod)}
	return answer{step: stepRefuse, reason: reasonOldAgent, pod: pod, fields: fields}
}

// result is the object for --output=json: the agent's result, with "ok" and "error" for the command as a whole.
func (a answer) result(outcome cli.Outcome) map[string]any {
	result := map[string]any{}
	for name, value := range a.fields {
		result[name] = value
	}
	result["ok"], result["error"] = outcome.Code == cli.Success, cli.Nullable(outcome.Message)
	return result
}

// isName is true for text that kubectl can only read as the name of one object.
func isName(text string) bool { return agent.IsWord(text) && !strings.HasPrefix(text, "-") }

func wordOf(field json.RawMessage) string {
	var text string
	if json.Unmarshal(field, &text) != nil || !agent.IsWord(text) {
		return ""
	}
	return text
}

// quoted encodes a word, which has no character that JSON escapes.
func quoted(word string) json.RawMessage { return json.RawMessage(`"` + word + `"`) }
