package report

import (
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"etcd-usher/plugin/internal/report/redact"
	"etcd-usher/plugin/internal/site"
	"etcd-usher/plugin/internal/version"
)

const indexFormat = `Report of the StatefulSet %s in %s
Written by kubectl usher %s at %s

problems.txt      the parts that could not be collected, and why
members.txt       the member list of each pod that responded
statefulset.txt   the StatefulSet
set-record.txt    the agent's state ConfigMap
events.txt        the events of the StatefulSet, its pods and its claims
pods/POD/         the pod, its claims, its agent's status, and the last %s lines of each log

Objects, events and the logs of containers other than the agent's are reduced to fields that are
known to hold no password, key or value. "[withheld]" marks where text was removed.
`

// index is the text of README.txt.
func index(where site.Site, logLines string, now time.Time) string {
	return fmt.Sprintf(indexFormat, where.Set, where.Place(), version.Plugin, now.UTC().Format(time.RFC3339), logLines)
}

// addSummaries adds the files that describe the collected parts. The pods can disagree about the members, so the list of
// each one is shown.
func addSummaries(contents *archive, readme string) {
	var members strings.Builder
	for _, pod := range contents.sortedPods() {
		if status, exists := contents.file(statusFile(pod)); exists {
			members.WriteString("According to " + pod + ":\n" + memberList(status))
		}
	}
	if members.Len() > 0 {
		contents.add("members.txt", members.String())
	} else {
		contents.noteProblem("members.txt", "no agent responded; set-record.txt has the last known members")
	}
	contents.add("problems.txt", strings.Join(contents.sortedProblems(), "\n"))
	contents.add("README.txt", readme)
}

func memberList(statusJSON string) string {
	var status struct {
		Cluster struct {
			Members []struct {
				ID      string `json:"id"`
				Role    string `json:"role"`
				Name    string `json:"name"`
				PeerURL string `json:"peer_url"`
			} `json:"members"`
		} `json:"cluster"`
	}
	if json.Unmarshal([]byte(statusJSON), &status) != nil || len(status.Cluster.Members) == 0 {
		return "  unknown\n"
	}
	var list strings.Builder
	for _, member := range status.Cluster.Members {
		list.WriteString(redact.OneLine(fmt.Sprintf("  %-16s  %-7s  %s  %s", member.ID, member.Role, member.Name, member.PeerURL)) + "\n")
	}
	return list.String()
}
