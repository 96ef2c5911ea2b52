package migrate

import (
	"encoding/json"
	"fmt"
	"net"
	"slices"
	"strings"

	"etcd-usher/plugin/internal/agent"
	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/etcdflags"
	"etcd-usher/plugin/internal/names"
)

// verdict is the outcome of the preflight checks.
type verdict int

const (
	notChecked verdict = iota // there is no complete result
	passed
	blocked  // a check has failed
	rejected // preflight does not accept its flags
)

func verdictOf(reply agent.Reply) verdict {
	switch {
	case reply.OK:
		return passed
	case reply.Result != nil:
		return blocked
	}
	return notChecked
}

// overallVerdict combines the target's reply with whether a pod of the source has failed to reach the target.
func overallVerdict(target agent.Reply, isUnreachable bool) verdict {
	switch {
	case target.ExitCode == int(cli.Usage):
		return rejected
	case isUnreachable:
		return blocked
	}
	return verdictOf(target)
}

// err is nil only for passed.
func (v verdict) err() error {
	switch v {
	case passed:
		return nil
	case rejected:
		return cli.Exitf(cli.Usage, "etcd-usher preflight rejected its flags. %s", cli.NothingChanged)
	case blocked:
		return cli.Refusef("a preflight check failed; see above. %s Fix the cause, or override the check with --ignore-checks=NAME "+
			"(not possible for quorum, versions and cluster identity).", cli.NothingChanged)
	}
	return cli.Failf("the preflight checks could not run, so quorum, versions and cluster identity are not checked. %s", cli.NothingChanged)
}

// passedWithoutException is true only if preflight has said that it has ignored no failed check.
func passedWithoutException(reply agent.Reply) bool {
	var result struct {
		HasIgnored *bool `json:"has_ignored"`
	}
	return reply.OK && reply.Decode(&result) == nil && result.HasIgnored != nil && !*result.HasIgnored
}

// hasFinding is true if the result of preflight lists this check.
func hasFinding(reply agent.Reply, check string) bool {
	var result struct {
		Findings []string `json:"findings"`
	}
	return reply.Decode(&result) == nil && slices.Contains(result.Findings, check)
}

// announcedURL returns the peer URL if preflight says with this line that it listens there, and otherwise nothing.
func announcedURL(line string) string {
	var announcement struct {
		Reach string `json:"reach"`
	}
	if json.Unmarshal([]byte(line), &announcement) != nil {
		return ""
	}
	return announcement.Reach
}

// reportLines leaves out empty lines, and those in which kubectl repeats an exit code.
func reportLines(report string) []string {
	return slices.DeleteFunc(strings.Split(report, "\n"), func(line string) bool {
		return line == "" || strings.HasPrefix(line, "command terminated with exit code")
	})
}

const nameUnknown = "name-unknown"

// etcdctlFinding judges the output of an etcdctl that was to connect to the URL. There is no finding if it has run and
// resolved the name. `hosts` is the command that lists the names.
func etcdctlFinding(output, url, hosts string, ignoresUnknownName bool) (verdict, string) {
	unresolved := "the source cannot reach the target: its DNS does not resolve the host name in " + url
	addName, unchecked := "Add the name to the DNS of the source: "+hosts, "not checked: whether this pod can reach "+url
	switch hasNoName := strings.Contains(output, "no such host"); {
	case hasNoName && ignoresUnknownName:
		return passed, finding("warn", unresolved, nameUnknown, addName) + "\n      IGNORED by --ignore-checks: this check failed"
	case hasNoName:
		return blocked, finding("stop", unresolved, nameUnknown, addName)
	case strings.Contains(output, "executable file not found"):
		return notChecked, finding("note", unchecked, "way-back-not-checked", "The pod has neither etcd-usher nor etcdctl")
	case strings.Contains(output, "(Forbidden)"):
		return notChecked, finding("note", unchecked, "way-back-not-checked", "You lack the permission pods/exec for this pod")
	}
	return passed, ""
}

// finding has the format of preflight's own.
func finding(severity, text, check, advice string) string {
	return fmt.Sprintf("%s  %s (%s)\n      %s", severity, text, check, advice)
}

// comparedFlags returns the settings that preflight compares, each followed by a space. It splits them at spaces, so a
// value that has one is left out.
func comparedFlags(settings etcdflags.List) string {
	var words strings.Builder
	for _, flag := range settings {
		hasSuffix := func(suffix string) bool { return strings.HasSuffix(flag.Name, suffix) }
		isFile := flag.Name == "config-file" || slices.ContainsFunc([]string{"cert-file", "key-file", "ca-file"}, hasSuffix)
		isCompared := flag.Name == "name" || isFile || etcdflags.IsShared(flag.Name)
		if isCompared && flag.Value != "" && !strings.Contains(flag.Value, " ") {
			fmt.Fprintf(&words, "--%s=%s ", flag.Name, flag.Value)
		}
	}
	return words.String()
}

// peerURLs joins the URL of each pod's first address with commas. The addresses are sorted by pod.
func peerURLs(addresses []names.Address) string {
	var urls []string
	for _, address := range slices.CompactFunc(slices.Clone(addresses), func(a, b names.Address) bool { return a.Pod == b.Pod }) {
		urls = append(urls, "http://"+net.JoinHostPort(address.Host, "2380"))
	}
	return strings.Join(urls, ",")
}
