package check

// This file interprets `etcd-usher preflight`, which takes the part of the next pod, and then of each existing one. The
// peer URL of an existing pod must be in use.

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/site"
)

// finding is one result of preflight.
type finding struct {
	Name     string   `json:"name"`
	Severity severity `json:"severity"`
	Sentence string   `json:"sentence"`
	Seen     string   `json:"seen"`
	Fix      string   `json:"fix"`
	Paste    string   `json:"paste"`
	Members  []string `json:"members"` // IDs
}

// findings are the results of preflight for one pod.
type findings []finding

const peerURLTaken = "peer-url-taken"

func (f findings) named(names ...string) findings {
	return slices.DeleteFunc(slices.Clone(f), func(each finding) bool { return !slices.Contains(names, each.Name) })
}

func (f findings) has(names ...string) bool { return len(f.named(names...)) > 0 }

// members returns the IDs that the findings name, sorted, and each once.
func (f findings) members() []string {
	var ids []string
	for _, each := range f {
		ids = append(ids, each.Members...)
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// relevantTo omits that a single member is unreachable at its peer URL. It has no peer yet, and by default listens only
// on localhost, which the rollout changes. The agent tests that URL before it adds a member.
func (f findings) relevantTo(replicas int) findings {
	return slices.DeleteFunc(slices.Clone(f), func(each finding) bool { return replicas == 1 && each.Name == "member-elsewhere" })
}

func (f finding) isUnhealthyVoter() bool { return f.Name == "voter-spared" || f.Name == "voter-away" }

func (f findings) hasUnhealthyVoter() bool { return slices.ContainsFunc(f, finding.isUnhealthyVoter) }

// aboutMigration matches the findings about a member that joins from another site or on this pod's volume, and those
// that another rule interprets.
var aboutMigration = regexp.MustCompile(`^(` + strings.Join([]string{
	peerURLTaken, "client-url-taken", "own-url-.*", "peer-port-silent", "would-replace", "other-chart", "init-waits",
	"certificate-lacks-host", "way-back-not-checked", "disk-slow", "fsync-.*", "volume-.*", "quota-.*", "timing-.*",
	"flags-differ", "cluster-unproven", "version-one-way", "log-may-be-too-old",
}, "|") + `)$`)

// judgeFindings takes the findings of the next pod.
func judgeFindings(next findings) []verdict {
	var verdicts []verdict
	for _, each := range next {
		level, text := each.Severity, fmt.Sprintf("%s. Seen: %s. Next: %s %s", each.Sentence, each.Seen, each.Fix, each.Paste)
		switch {
		case each.Name == "version-lacks-learners": // only a migration supports such members
			level = stop
		case each.isUnhealthyVoter(): // preflight advises a removal, but the member may only be slow
			level = stop
			text = "a voter is unhealthy or slow, and the rollout restarts the others. Seen: " + each.Seen + ". Check again when all are healthy"
		}
		if level != note && each.Name != "" && !aboutMigration.MatchString(each.Name) {
			verdicts = append(verdicts, level.withText("%s (%s)", strings.TrimSpace(strings.ReplaceAll(text, "\n", " ")), each.Name)...)
		}
	}
	return verdicts
}

// judgeMemberList takes the findings of the next pod, and those of the first pod if the former name no member. The next
// pod's findings omit the members that already have an agent.
func judgeMemberList(next, first findings) []verdict {
	switch {
	case len(next.members()) > 0 || first.has(peerURLTaken):
		return ok.withText("the agent can read the member list")
	case next.has("no-quorum"):
		return stop.withText("the agent cannot read the member list without a quorum")
	}
	return stop.withText("the agent cannot read the member list. For credentials, pass --password-secret or --client-secret")
}

// judgeAuthentication takes the exit code of `check-auth`, for an agent that would enable authentication.
func judgeAuthentication(exitCode int) []verdict {
	switch cli.Code(exitCode) {
	case cli.Success:
		return nil
	case cli.Refused:
		return stop.withText("authentication is disabled, but the chart asks for it. The agent would enable it, and clients without a " +
			"password would fail. To leave it disabled, pass --env=USHER_ENABLE_AUTH=false")
	}
	return warn.withText("not checked: whether authentication is enabled. If it is disabled, the agent enables it")
}

// judgeCertificateRole takes the beginning of a snapshot, which etcd sends only to the role root. Preflight reads the
// roles only of a user with a password.
func judgeCertificateRole(download answer) []verdict {
	switch {
	case strings.Contains(download.stderr, "permission denied"):
		return stop.withText("the user of the agent's certificate lacks the role root, so scaling and backups would fail. " +
			"Pass --client-secret or --password-secret")
	case download.stdout == "":
		return warn.withText("not checked: whether the user of the agent's certificate has the role root")
	}
	return nil
}

func judgeCertificateNames(next findings, nextPod string) []verdict {
	switch {
	case next.has("certificate-lacks-host"):
		return warn.withText("a certificate lacks the name of the next pod, %s. Issue one with more names before you scale up", nextPod)
	case next.has("certificate-unreadable"):
		return warn.withText("not checked: whether the certificates include the name of the next pod, %s. "+
			"The temporary pod cannot read one of them", nextPod)
	}
	return nil
}

// failedRead returns why a preflight has no member list. A finding that names a member proves that it has one. Otherwise
// the cause is a stop that an earlier preflight of the same cluster did not report, such as a lost quorum or a denied login.
func (f findings) failedRead(earlier findings) (cause finding, failed bool) {
	if len(f.members()) > 0 {
		return finding{}, false
	}
	for _, each := range f {
		if each.Severity == stop && !earlier.has(each.Name) && !aboutMigration.MatchString(each.Name) {
			return each, true
		}
	}
	return finding{}, false
}

// judgeMembers requires that the members are exactly those of the pods. ofPods has the findings of each existing pod.
func judgeMembers(subject Subject, next findings, ofPods []findings) []verdict {
	var verdicts []verdict
	var pairs []string
	unmatched := next.members()
	for i, found := range ofPods {
		ordinal, ids := subject.FirstOrdinal+i, found.named(peerURLTaken).members()
		if failure, failed := found.failedRead(next); failed {
			return stop.withText("cannot read the member list for %s, so repeat the check: %s. Seen: %s (%s)",
				subject.podName(ordinal), failure.Sentence, failure.Seen, failure.Name)
		}
		if len(ids) == 0 {
			verdicts = append(verdicts, stop.withText("found no member with the peer URL of %s, %s. Compare it with `etcdctl member list`",
				subject.podName(ordinal), subject.forPod(subject.PeerURL, ordinal))...)
		}
		unmatched = slices.DeleteFunc(unmatched, func(id string) bool { return slices.Contains(ids, id) })
		pairs = append(pairs, subject.podName(ordinal)+" is "+strings.Join(ids, " "))
	}
	if len(unmatched) > 0 {
		verdicts = append(verdicts, stop.withText("these members belong to no pod: %s. They may be running under other peer URLs. "+
			"Make the manifests' peer URL and replica count match `etcdctl member list`. "+
			"Run that in %s: if it shows other IDs, the Service's name leads to another cluster. "+
			"If it lists a member at localhost or at its pod's IP address, run `etcdctl member update ID --peer-urls=URL` there, "+
			"with that pod's URL above", strings.Join(unmatched, " "), subject.podName(subject.FirstOrdinal))...)
	}
	if len(verdicts) > 0 {
		return verdicts
	}
	return ok.withText("each pod has a member: %s", strings.Join(pairs, ", "))
}

func recordName(set string) string { return set + "-usher" }

// judgeOldRecord is for a set record that has data. A static bootstrap gives the same IDs every time, so the agent
// would apply the record of an earlier installation to this cluster.
//
// Call it only if the members of these pods respond. Otherwise the record may be all that prevents an empty bootstrap.
func judgeOldRecord(where site.Site, pods []corev1.Pod) []verdict {
	// A terminating agent counts too.
	if slices.ContainsFunc(pods, hasAgent) {
		return nil
	}
	return stop.withText("an earlier agent has left its set record, which may list this cluster as replaced. Delete it: %s",
		where.Kubectl.Printed("delete", "configmap", recordName(where.Set)))
}

func stops(verdicts []verdict) bool {
	return slices.ContainsFunc(verdicts, func(each verdict) bool { return each.severity == stop })
}
