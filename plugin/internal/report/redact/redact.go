// Package redact decides what `kubectl usher report` may publish. It is pure: no I/O, no clock and no state.
//
// The filters for objects, events and foreign logs are allow-lists: what is not named does not reach the archive. Every
// file passes through Credentials last.
package redact

import (
	"bytes"
	"encoding/json"
	"errors"
	"regexp"
	"strings"

	"etcd-usher/plugin/internal/agent"
	"etcd-usher/plugin/internal/cli"
)

// withheld marks where text was removed.
const withheld = "[withheld]"

// Filter turns the output of a call into the text of a file. With an error, the text is empty.
type Filter func(output []byte) (string, error)

// ErrIncomplete is the error of a Filter for output that is not the complete JSON that it expects.
var ErrIncomplete = errors.New("the response was incomplete")

// AgentText is the Filter for the agent's own log and tables, which are designed to have no secret.
func AgentText(output []byte) (string, error) { return cli.Plain(string(output)), nil }

// AgentJSON is the Filter for the agent's status. It returns one line for each object.
func AgentJSON(output []byte) (string, error) {
	objects, isComplete := agent.ParseObjects(output)
	if !isComplete || len(objects) == 0 {
		return "", ErrIncomplete
	}
	var text bytes.Buffer
	for _, object := range objects {
		if json.Compact(&text, object) != nil {
			return "", ErrIncomplete
		}
		text.WriteByte('\n')
	}
	return text.String(), nil
}

var (
	userOfURL     = regexp.MustCompile(`://[^ "]*@`)
	userOfAddress = regexp.MustCompile(`[^ "=,]+:[^ "]*@`)
	query         = regexp.MustCompile(`\?[^ "\\]*=[^ "\\]*`)
	privateKey    = regexp.MustCompile(`AGE-SECRET-KEY-1[0-9A-Z]+`)
)

// Credentials removes the user, the password and the query of URLs, and age private keys. Each line of the result ends
// with a newline.
func Credentials(text string) string {
	var kept strings.Builder
	for line := range strings.Lines(text) {
		line = withoutUsers(strings.TrimSuffix(line, "\n"))
		line = query.ReplaceAllLiteralString(line, "?"+withheld)
		kept.WriteString(privateKey.ReplaceAllLiteralString(line, withheld) + "\n")
	}
	return kept.String()
}

// withoutUsers hides an at sign from the patterns by a temporary space before it. That protects the digest of an image,
// which is not a host, and the scheme of a URL whose user is gone already.
func withoutUsers(line string) string {
	if !strings.Contains(line, "@") {
		return line
	}
	line = strings.ReplaceAll(line, "@sha256:", " @sha256:")
	line = userOfURL.ReplaceAllLiteralString(line, "://"+withheld+" @")
	line = userOfAddress.ReplaceAllLiteralString(line, withheld+"@")
	line = strings.ReplaceAll(line, "] @", "]@")
	return strings.ReplaceAll(line, " @sha256:", "@sha256:")
}

// OneLine replaces each control character with a space, so that a value can neither add a line nor reach a terminal as a
// command.
func OneLine(text string) string {
	return strings.Map(func(r rune) rune {
		if r < ' ' || (r >= 0x7f && r <= 0x9f) {
			return ' '
		}
		return r
	}, text)
}

// anyOf compiles a pattern that matches a whole text if one of the alternatives does.
func anyOf(alternatives ...string) *regexp.Regexp {
	return regexp.MustCompile("^(?:" + strings.Join(alternatives, "|") + ")$")
}
