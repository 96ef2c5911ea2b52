package agent

// This file has all that reads the text of agents that list no capabilities (docs/older-builds.md). That text no longer
// changes.

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/kubectl"
)

// olderSupports recognizes a flag by a command that came with the same release.
func (a Agent) olderSupports(ctx context.Context, capability string) Support {
	name := capability
	switch capability {
	case textFormat, "--source-cluster":
		return Unsupported
	case "--list", "--from-cluster": // a later agent without the flag rejects it by name
		name = "restore"
	case "--decryption-key", "--new-volume", "--reset-root-password", "--to-revision", "--to-time":
		name = "undelete"
	}
	output, err := a.Query(ctx, QueryLimit, name, "--help")
	if err == nil {
		return Supported
	}
	failed, ok := errors.AsType[*kubectl.Error](err)
	if ok && strings.Contains(string(output)+failed.Stderr, "etcd-usher: no such command: "+name) {
		return Unsupported
	}
	return SupportUnknown
}

// IsFirstRelease is true only if the agent has said that it has no `restore`.
func (a Agent) IsFirstRelease(ctx context.Context) bool { return a.Lacks(ctx, "restore") }

func (a Agent) printsNoResult(ctx context.Context, command, format string) bool {
	switch {
	case format == textFormat || command == "remove-member":
		return a.Lacks(ctx, textFormat)
	case command == "shrink" || command == "snapshot" || command == "verify":
		return a.IsFirstRelease(ctx)
	}
	return false
}

// successPhrases end the text of a command that has succeeded.
var successPhrases = map[string]*regexp.Regexp{
	"archives": regexp.MustCompile(`[0-9] archives? \(`),
	"changes":  regexp.MustCompile(`(?m)^(Read revisions|There is no change)`),
	"retire":   regexp.MustCompile(`who was to go is out`),
	"shrink":   regexp.MustCompile(`files are (no larger than they have to be|small)`),
	"snapshot": regexp.MustCompile(` SHA-256 [0-9a-f]{64}| is whole: `),
	"verify":   regexp.MustCompile(`all voters hold the same keys`),
}

// runOlder shows the agent's text, and returns the output that a current agent would give.
func (a Agent) runOlder(ctx context.Context, request Request) (output []byte, exitCode int) {
	switch {
	case request.Command == "archives":
		return a.olderArchives(ctx, request)
	case request.Command == "preflight":
		request.Args = append(slices.Clone(request.Args), "--output=table")
		return olderPreflight(a.showOlderText(ctx, request))
	case request.Command == "remove-member":
		request.Command = "retire"
		return olderRemoval(a.expectPhrase(ctx, request))
	case request.Command == "snapshot" && slices.Contains(request.Args, "--list"):
		return a.olderSnapshotList(ctx, request)
	}
	if _, exitCode = a.expectPhrase(ctx, request); exitCode != 0 {
		return nil, exitCode
	}
	return []byte(`{"ok":true,"message":null}`), 0
}

// expectPhrase returns the exit code 0 only if the text has the command's phrase.
func (a Agent) expectPhrase(ctx context.Context, request Request) (text string, exitCode int) {
	text, exitCode = a.showOlderText(ctx, request)
	if phrase := successPhrases[request.Command]; exitCode == 0 && (phrase == nil || !phrase.MatchString(text)) {
		exitCode = int(cli.Failed)
	}
	return text, exitCode
}

// showOlderText passes both output streams to Request.OnText, and returns them as one text.
func (a Agent) showOlderText(ctx context.Context, request Request) (text string, exitCode int) {
	var mutex sync.Mutex
	kept, show := &kubectl.Buffer{Limit: kubectl.MaxOutputBytes, Truncates: true}, request.OnText
	request.OnText = func(line string) {
		mutex.Lock()
		defer mutex.Unlock()
		_, _ = io.WriteString(kept, line+"\n") // it truncates instead of failing
		if shown, ok := currentLine(line); ok {
			show(shown)
		}
	}
	stdout := &cli.LineWriter{OnLine: request.OnText}
	exitCode = a.stream(ctx, request, stdout)
	stdout.Flush()
	return kept.String(), exitCode
}

// currentLine returns what a current agent prints on standard error in place of this line.
func currentLine(line string) (string, bool) {
	switch _, reach, hasReach := strings.CutLast(line, "--reach="); {
	case hasReach && strings.HasPrefix(line, "Our peer port is open"):
		return string(encode(map[string]any{"reach": reach})), true
	case strings.HasPrefix(line, "Nothing stops the move"), strings.HasPrefix(line, "To mend before the move"):
		return "", false
	}
	return strings.Replace(line, "who was to go is out: ", "", 1), true
}

var (
	preflightFailed  = regexp.MustCompile(`(?m)^To mend before the move`)
	preflightPassed  = regexp.MustCompile(`(?m)^Nothing stops the move`)
	preflightIgnored = regexp.MustCompile(`(?m)^ +IGNORED by`)
	preflightFinding = regexp.MustCompile(`(?m)^(?:stop|warn|note) .*\(([a-z0-9-]+)\)$`)
	plannedStep      = regexp.MustCompile(`(?m)^would `)
	plannedRemoval   = regexp.MustCompile(`(?m)^would remove .* \(([0-9a-f]+), `)
	snapshotRow      = regexp.MustCompile(`(?m)^([0-9TZ:-]+|restorable|gap)  `)
)

func olderPreflight(text string, exitCode int) ([]byte, int) {
	hasFailed := preflightFailed.MatchString(text)
	if !hasFailed && !preflightPassed.MatchString(text) {
		return nil, exitCode
	}
	return encode(map[string]any{
		"ok":          !hasFailed,
		"findings":    firstGroups(preflightFinding, text),
		"has_ignored": preflightIgnored.MatchString(text),
	}), 0
}

func olderRemoval(text string, exitCode int) ([]byte, int) {
	if exitCode != 0 {
		return nil, exitCode
	}
	ids := firstGroups(plannedRemoval, text)
	if len(ids) == 0 && plannedStep.MatchString(text) {
		return nil, int(cli.Failed)
	}
	return encode(map[string]any{"ok": true, "members": ids}), 0
}

// olderArchives gets the table from a second call, which a deletion must not make.
func (a Agent) olderArchives(ctx context.Context, request Request) ([]byte, int) {
	output, exitCode := a.capture(ctx, request, jsonFormat)
	var result map[string]json.RawMessage
	if json.Unmarshal(output, &result) != nil || result == nil {
		return nil, exitCode
	}
	var message string
	switch onlyLists := len(request.Args) == 0 || slices.Contains(request.Args, "--dry-run"); {
	case exitCode != 0:
	case onlyLists:
		if _, code := a.expectPhrase(ctx, request); code != 0 {
			return nil, code
		}
	case json.Unmarshal(result["message"], &message) == nil:
		request.OnText(cli.Plain(message))
	}
	result["ok"] = encode(exitCode == 0)
	return encode(result), exitCode
}

// olderSnapshotList lets the JSON output confirm the number of rows, because the table has no closing line.
func (a Agent) olderSnapshotList(ctx context.Context, request Request) ([]byte, int) {
	output, exitCode := a.capture(ctx, request, jsonFormat)
	var listed struct {
		Snapshots []json.RawMessage
		Changes   struct{ Ranges, Gaps []json.RawMessage }
	}
	if exitCode != 0 || json.Unmarshal(output, &listed) != nil {
		return nil, exitCode
	}
	if input, ok := request.Input.(io.Seeker); ok {
		if _, err := input.Seek(0, io.SeekStart); err != nil {
			return nil, int(cli.Failed)
		}
	}
	text, exitCode := a.showOlderText(ctx, request)
	rows := len(listed.Snapshots) + len(listed.Changes.Ranges) + len(listed.Changes.Gaps)
	if exitCode != 0 || len(snapshotRow.FindAllString(text, -1)) < rows {
		return nil, exitCode
	}
	return []byte(`{"ok":true}`), 0
}

func firstGroups(pattern *regexp.Regexp, text string) []string {
	groups := []string{}
	for _, match := range pattern.FindAllStringSubmatch(text, -1) {
		groups = append(groups, match[1])
	}
	return groups
}

// encode is for maps of text, numbers and valid JSON, for which json.Marshal cannot fail.
func encode(value any) []byte {
	data, _ := json.Marshal(value)
	return data
}

var permitCommand = regexp.MustCompile(` patch configmap ([^ ]*) --type=merge -p 'data: \{permit: ([^}]*)\}'`)

// PermitInProse finds the permit in a message of the first release, which ends with the command that writes it. Both
// results are empty if the message asks for none.
func PermitInProse(message string) (permit, configMap string) {
	matches := permitCommand.FindAllStringSubmatch(message, -1)
	if matches == nil {
		return "", ""
	}
	last := matches[len(matches)-1]
	return last[2], last[1]
}

// IsRetireAdvice recognizes the last line of `retire`. It advises to stop the member's pod, which a migration has done.
func IsRetireAdvice(line string) bool { return strings.HasPrefix(line, "who was to go is out") }

// OlderStep is a step of a migration, as the first release prints it.
type OlderStep struct{ Step, Number, Member, Reason, Text string }

var olderStepLine = regexp.MustCompile(`^([a-z-]+) ([0-9]+) ([0-9a-f-]+) ([a-z0-9-]+) (.+)$`)

// OlderSteps runs `move` with these flags in an agent of the first release. It reports false for any other output.
// That release calls the site that loses its members "old" even in a rollback, which the result corrects.
func (a Agent) OlderSteps(ctx context.Context, isRollback bool, flags ...string) ([]OlderStep, bool) {
	output, err := a.Query(ctx, 30*time.Second, append([]string{"move"}, flags...)...)
	if err != nil {
		return nil, false
	}
	var steps []OlderStep
	for line := range strings.Lines(cli.Plain(string(output))) {
		match := olderStepLine.FindStringSubmatch(strings.TrimSuffix(line, "\n"))
		if match == nil {
			return nil, false
		}
		step := OlderStep{Step: match[1], Number: match[2], Member: match[3], Reason: match[4], Text: match[5]}
		if isRollback {
			step.Text = strings.NewReplacer("new side", "old side", "old side", "new side").Replace(step.Text)
		}
		steps = append(steps, step)
	}
	return steps, len(steps) > 0
}

// IsUsageError is true if the agent, and not kubectl or the container runtime, has exited with the code for a wrong
// command line. That is how an agent rejects a flag of a later release.
func (r RawReply) IsUsageError() bool {
	return r.ExitCode == int(cli.Usage) && strings.Contains(r.Text, "etcd-usher")
}

// RefuseNewerFlags returns an error if the agent's age explains why it has rejected these flags of `restore`.
func (a Agent) RefuseNewerFlags(ctx context.Context, flags []string) error {
	if flag := newerRestoreFlag(flags); flag != "" && a.Lacks(ctx, "--to-revision") {
		return cli.Refusef("etcd-usher in %s is too old for %s. Upgrade etcd-usher in all pods of %s first. %s",
			a.Pod, flag, a.Site.Set, cli.NothingChanged)
	}
	return nil
}

// newerRestoreFlag returns the first flag that came with the same release as --to-revision. Only the value of --join did.
func newerRestoreFlag(flags []string) string {
	for _, flag := range flags {
		name, _, hasValue := strings.Cut(flag, "=")
		switch {
		case name == "--join" && hasValue, name == "--reset-root-password":
			return flag
		case name == "--decryption-key", strings.HasPrefix(name, "--to-"):
			return name
		}
	}
	return ""
}

// olderText runs a command without a time limit, and returns its standard output, followed by its standard error.
func (a Agent) olderText(ctx context.Context, input io.Reader, words ...string) (text string, exitCode int) {
	stdout, stderr := &kubectl.Buffer{Limit: maxTextBytes, Truncates: true}, &kubectl.Buffer{Limit: maxTextBytes, Truncates: true}
	err := a.Exec(ctx, kubectl.Process{Stdin: input, Stdout: stdout, Stderr: stderr}, words...)
	return strings.Trim(cli.Plain(strings.TrimRight(stdout.String(), "\n")+"\n"+stderr.String()), "\n"), kubectl.ExitCode(err)
}

// OlderVolume is the volume of a member.
type OlderVolume struct{ Pod, MemberID string }

// OlderRescue is what `rescue` says about the volumes that are left. Without a usable answer, it has only the Text.
type OlderRescue struct {
	Text        string
	Newest      OlderVolume // zero unless the agent has named exactly one volume, and allows its use
	HasNoVolume bool        // the agent knows of no volume with data
}

var newestVolume = regexp.MustCompile(`(?m)^([^ \n]+) \(([0-9a-f]+), .*: its volume has the newest data that is left\. `)

// AskOlderRescue runs `rescue` with these flags. That command changes nothing.
func (a Agent) AskOlderRescue(ctx context.Context, flags ...string) OlderRescue {
	text, _ := a.olderText(ctx, nil, append([]string{"rescue"}, flags...)...) // both findings need their phrase
	return olderRescue(text)
}

func olderRescue(text string) OlderRescue {
	rescue := OlderRescue{Text: text, HasNoVolume: strings.Contains(text, "no volume with data was heard of")}
	if matches := newestVolume.FindAllStringSubmatch(text, -1); len(matches) == 1 {
		rescue.Newest = OlderVolume{Pod: matches[0][1], MemberID: matches[0][2]}
	}
	return rescue
}

// OlderCheck is what `snapshot --check` says about a location.
type OlderCheck struct {
	Text string
	// Snapshot is the full name of the location's snapshot. It is empty unless that is intact, and fits on the volume.
	Snapshot            string
	IsLost              bool // there is neither a result nor an error, so the connection was lost
	MentionsCredentials bool
}

var (
	intactSnapshot  = regexp.MustCompile(`(?m)^(.+?) is whole: [0-9.]* [kM]B, `)
	credentialsWord = regexp.MustCompile(`AWS_| keys |credentials`)
)

// CheckOlderSnapshot lets the agent read the newest snapshot of a location. `credentials` are the lines that
// --s3-credentials=- reads. Without them, the agent uses those that its pod started with.
func (a Agent) CheckOlderSnapshot(ctx context.Context, location, credentials string) OlderCheck {
	words := []string{"snapshot", location, "--check"}
	if credentials != "" {
		words = append(words, "--s3-credentials=-")
	}
	return olderCheck(a.olderText(ctx, strings.NewReader(credentials), words...))
}

func olderCheck(text string, exitCode int) OlderCheck {
	names := firstGroups(intactSnapshot, text)
	check := OlderCheck{Text: text, IsLost: exitCode == 0 && len(names) == 0, MentionsCredentials: credentialsWord.MatchString(text)}
	if len(names) == 1 && !strings.Contains(text, "warning: there is no room to restore it here") {
		check.Snapshot = names[0]
	}
	return check
}

// OlderUpload is what `receive` says about an upload. It is zero if the agent has not responded.
type OlderUpload struct {
	Location    string // of the stored snapshot; empty if nothing was stored
	Refusal     string // the agent's text, if it has reported an error
	IsTruncated bool   // the cause of that error is the checksum, so another attempt can succeed
}

var storedSnapshot = regexp.MustCompile(`(?m)^file:/.*`)

// UploadToOlder copies a snapshot to the agent's volume. If `kubectl exec` truncates it, the agent stores nothing.
func (a Agent) UploadToOlder(ctx context.Context, snapshot io.Reader) OlderUpload {
	text, _ := a.olderText(ctx, snapshot, "receive") // only the location proves a success
	return olderUpload(text)
}

func olderUpload(text string) OlderUpload {
	if location := storedSnapshot.FindString(text); location != "" {
		return OlderUpload{Location: location}
	}
	if !strings.Contains(text, "etcd-usher receive: ") {
		return OlderUpload{}
	}
	return OlderUpload{Refusal: text, IsTruncated: strings.Contains(text, "is no whole snapshot")}
}
