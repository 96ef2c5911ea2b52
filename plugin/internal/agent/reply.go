package agent

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"regexp"

	kubejson "sigs.k8s.io/json"

	"etcd-usher/plugin/internal/cli"
)

// Reply is the outcome of a call. `kubectl exec` can lose the end of the output and still exit with 0, so only the
// result, which comes last, proves a success.
type Reply struct {
	OK       bool
	Result   json.RawMessage   // nil if it is missing or incomplete: the outcome is then unknown
	Items    []json.RawMessage // the objects before the result
	ExitCode int               // of kubectl; -1 if it was killed

	// These fields of the result are empty if it lacks them.
	Reason, Message string
}

// ErrNoResult is returned by Decode for a reply without a result.
var ErrNoResult = errors.New("the agent returned no complete result")

// Decode reads the result into a struct. Give it pointers for the fields whose absence must be noticed.
func (r Reply) Decode(into any) error {
	if r.Result == nil {
		return ErrNoResult
	}
	return json.Unmarshal(r.Result, into)
}

// Code is the plugin's exit code after this call has failed.
func (r Reply) Code() cli.Code {
	switch code := cli.Code(r.ExitCode); code {
	case cli.Usage, cli.Refused, cli.TimedOut:
		return code
	}
	return cli.Failed
}

var word = regexp.MustCompile(`^[A-Za-z0-9._-]+$`)

// IsWord is true for a name, an ID or a number. Check a field with it before that becomes part of a command.
func IsWord(text string) bool { return word.MatchString(text) }

// ParseObjects splits output into JSON objects. After anything else, it returns those before it, and false.
func ParseObjects(output []byte) (objects []json.RawMessage, isComplete bool) {
	decoder := json.NewDecoder(bytes.NewReader(output))
	for {
		var object json.RawMessage
		if err := decoder.Decode(&object); err != nil || object[0] != '{' || hasRepeatedKey(object) {
			return objects, errors.Is(err, io.EOF)
		}
		objects = append(objects, object)
	}
}

// hasRepeatedKey finds an object that has two values for a field. encoding/json would silently use the last one.
func hasRepeatedKey(object json.RawMessage) bool {
	var fields map[string]any
	repeated, err := kubejson.UnmarshalStrict(object, &fields, kubejson.DisallowDuplicateFields)
	return err != nil || len(repeated) > 0
}

func parseReply(output []byte, exitCode int) Reply {
	objects, isComplete := ParseObjects(output)
	reply := Reply{Items: objects, ExitCode: exitCode}
	if !isComplete || len(objects) == 0 {
		return reply
	}
	last := objects[len(objects)-1]
	var fields map[string]any // a struct would also match "OK"
	if json.Unmarshal(last, &fields) != nil {
		return reply
	}
	ok, isResult := fields["ok"].(bool)
	if !isResult {
		return reply
	}
	reply.OK, reply.Result, reply.Items = ok, last, objects[:len(objects)-1]
	reply.Reason, _ = fields["reason"].(string)
	reply.Message, _ = fields["message"].(string)
	return reply
}
