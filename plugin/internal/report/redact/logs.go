package redact

import (
	"fmt"
	"regexp"
	"strings"

	"etcd-usher/plugin/internal/cli"
)

// maxLogLineBytes is how much of a line is examined. The rest is dropped.
const maxLogLineBytes = 8192

// logSources are the packages of etcd whose messages are constant, or have only IDs and addresses outside of quotes.
const logSources = "etcdmain|embed|etcdserver|etcdhttp|api|v3rpc|v3compactor|membership|rafthttp|raft|raft@v[0-9a-z.-]+|" +
	"v3@v[0-9a-z.-]+|version|schema|storage|mvcc|backend|wal|snap|lease|txn|apply|read|traceutil|fileutil|netutil|osutil|transport"

// logFields are the fields of etcd's JSON log that are kept.
var logFields = anyOf(
	"level|ts|logger|caller|msg|error|took|duration|time spent|retry-timeout|name|path|address|remote-addr|alarm",
	"from|to|size|index|term|revision",
	"[a-z-]*(member|peer|cluster|leader|sender|receiver)-ids?",
	"[a-z-]+-(index|term|revision|size|bytes|count|urls?|version|duration|interval|dir|active|learner)",
)

// The formats of a line.
var (
	jsonLine = regexp.MustCompile(`^\{"level":"[a-z]+","ts":"[^"]*",("logger":"[a-z.-]+",)?"caller":"(` + logSources + `)/`)
	// textLine is "DATE TIME LEVEL | PACKAGE: MESSAGE", the default of etcd 3.4.
	textLine           = regexp.MustCompile(`^([0-9-]+ [0-9:.]+ [CEWNID] \| )([a-z0-9/]+): `)
	raftOrLauncherLine = regexp.MustCompile(`^(raft[0-9/]+ [0-9:]+ [A-Z]+: |etcd-usher-exec: )`)
	harmlessLine       = anyOf(`flag provided but not defined: -[a-z0-9-]+`, `\t[A-Za-z0-9_./@-]+\.go:[0-9]+( \+0x[0-9a-f]+)?`)
	crashLine          = regexp.MustCompile(`^(panic|fatal error): `)
)

// ForeignLog is the Filter for the logs of all containers but the agent's. etcd logs keys, tokens and its environment,
// and another container may log anything. So a line is kept only if it has one of etcd's formats, and then only its known
// parts. The other lines are counted.
func ForeignLog(output []byte) (string, error) {
	var filter logFilter
	for line := range strings.Lines(cli.Plain(string(output))) {
		line = strings.TrimSuffix(line, "\n")
		if allowed := filter.allowedLine(line[:min(len(line), maxLogLineBytes)]); allowed != "" {
			filter.noteWithheldLines()
			filter.text.WriteString(allowed + "\n")
		} else {
			filter.withheldLines++
		}
	}
	filter.noteWithheldLines()
	return filter.text.String(), nil
}

type logFilter struct {
	text          strings.Builder
	withheldLines int  // since the last line that was kept
	isEtcd        bool // an earlier line had one of etcd's formats
}

func (f *logFilter) noteWithheldLines() {
	switch {
	case f.withheldLines == 1:
		f.text.WriteString(withheld + " 1 line\n")
	case f.withheldLines > 1:
		fmt.Fprintf(&f.text, "%s %d lines\n", withheld, f.withheldLines)
	}
	f.withheldLines = 0
}

// allowedLine returns nothing if the whole line is withheld.
func (f *logFilter) allowedLine(line string) string {
	switch {
	case jsonLine.MatchString(line):
		f.isEtcd = true
		return allowedJSONLine(line)
	case textLine.MatchString(line):
		f.isEtcd = true
		return allowedTextLine(line)
	case raftOrLauncherLine.MatchString(line):
		f.isEtcd = true
		return startOfLogText(line)
	case harmlessLine.MatchString(line):
		return line
	case f.isEtcd && crashLine.MatchString(line):
		return startOfLogText(line)
	}
	return ""
}

// startOfData finds what introduces a key, a value or a command line in a message.
var startOfData = regexp.MustCompile(`["{\\]|=[^(]|\(/|[Kk]ey[:\[]|Seen: `)

func startOfLogText(text string) string {
	if at := startOfData.FindStringIndex(text); at != nil {
		return text[:at[0]] + withheld
	}
	return text
}

var (
	logSource   = anyOf(logSources)
	slowRequest = regexp.MustCompile(`" took too long \([0-9.]+m?s\) to execute$`)
)

// allowedTextLine withholds a trace, which in this format has the keys outside of quotes.
func allowedTextLine(line string) string {
	match := textLine.FindStringSubmatch(line)
	header, packagePath := match[1], match[2]
	source := packagePath[strings.LastIndex(packagePath, "/")+1:]
	if !logSource.MatchString(source) || source == "traceutil" {
		return header + withheld
	}
	text := line[len(header):]
	return header + startOfLogText(text) + strings.TrimPrefix(slowRequest.FindString(text), `"`)
}

const jsonString = `"(?:[^"\\]|\\.)*"`

var (
	jsonName = regexp.MustCompile(`^"([A-Za-z0-9 _-]+)":`)
	// flatJSONValue is a string, a literal or an array of strings.
	flatJSONValue = regexp.MustCompile(`^(?:` + jsonString + `|[-+.0-9a-z]+|\[(?:` + jsonString + `,?)*\])`)
	// requestURL precedes the cause of a failed request.
	requestURL = regexp.MustCompile(`^"Get \\"https?:[^"\\]*\\": `)
)

// allowedJSONLine lists the names of the fields that it drops. It uses no JSON decoder, because a truncated line is still
// useful. It stops at the end of such a line, and at the first nested object.
func allowedJSONLine(line string) string {
	var kept, dropped []string
	for rest, hasMore := line[1:], true; hasMore; {
		match := jsonName.FindStringSubmatch(rest)
		if match == nil {
			break
		}
		name := match[1]
		rest = rest[len(match[0]):]
		value := flatJSONValue.FindString(rest)
		if value == "" {
			dropped = append(dropped, name, "...")
			break
		}
		if logFields.MatchString(name) {
			kept = append(kept, match[0]+allowedJSONValue(value))
		} else {
			dropped = append(dropped, name)
		}
		rest, hasMore = strings.CutPrefix(rest[len(value):], ",")
	}
	if len(dropped) > 0 {
		kept = append(kept, `"`+withheld+`":"`+strings.Join(dropped, " ")+`"`)
	}
	return "{" + strings.Join(kept, ",") + "}"
}

func allowedJSONValue(value string) string {
	value = requestURL.ReplaceAllLiteralString(value, `"`)
	switch {
	case value[0] == '"':
		return `"` + startOfLogText(value[1:len(value)-1]) + `"`
	case strings.ContainsAny(value, `\=`):
		return `"` + withheld + `"`
	}
	return value
}
