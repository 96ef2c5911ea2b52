package permit

import (
	"bytes"
	"encoding/json"
	"regexp"
	"slices"
	"strings"

	"etcd-usher/plugin/internal/agent"
	"etcd-usher/plugin/internal/cli"
)

var (
	validPermit    = regexp.MustCompile(`^[a-z]+=[A-Za-z0-9._-]+$`)
	validConfigMap = regexp.MustCompile(`^[a-z0-9][a-z0-9.-]*$`)
)

// IsValid is true if the question names exactly one permit, and a ConfigMap that kubectl cannot take for a flag.
func (q Question) IsValid() bool {
	return validPermit.MatchString(q.Permit) && validConfigMap.MatchString(q.ConfigMap)
}

// parseQuestion takes only a permit of null for "no question". An object without that field is something else.
func parseQuestion(output []byte) Question {
	var fields map[string]json.RawMessage
	var question Question
	if !agent.IsObject(output) || json.Unmarshal(output, &fields) != nil || fields["permit"] == nil ||
		json.Unmarshal(output, &question) != nil {
		return Question{}
	}
	question.State, question.Object = Asks, bytes.TrimSpace(output)
	if question.Permit == "" {
		question.State = AsksNothing
	}
	return question
}

// questionInLog returns the last line that names a permit. The first release names it only in the text of its last line.
func questionInLog(log []byte) Question {
	lines := strings.Split(strings.TrimRight(string(log), "\n"), "\n")
	for _, line := range slices.Backward(lines) {
		if question := parseQuestion([]byte(line)); question.State == Asks {
			return question
		}
	}
	return questionInProse(lines[len(lines)-1])
}

func questionInProse(message string) Question {
	permit, configMap := agent.PermitInProse(message)
	object, err := json.Marshal(struct {
		Message   *string `json:"message"`
		Permit    *string `json:"permit"`
		ConfigMap *string `json:"config_map"`
	}{cli.Nullable(message), cli.Nullable(permit), cli.Nullable(configMap)})
	if err != nil {
		return Question{}
	}
	return parseQuestion(object)
}

// splitPermits accepts what an administrator may have typed: commas or lines, and spaces anywhere.
func splitPermits(text string) []string {
	text = strings.NewReplacer(" ", "", "\t", "", "\r", "").Replace(text)
	return strings.FieldsFunc(text, func(r rune) bool { return r == ',' || r == '\n' })
}

func without(permits []string, permit string) []string {
	return slices.DeleteFunc(permits, func(each string) bool { return each == permit })
}
