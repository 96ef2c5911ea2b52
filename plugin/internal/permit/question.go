// Package permit reads which permit (a one-time approval) a pod asks for, and edits the list of permits in the set
// record. The pod's agent names the permit.
package permit

import (
	"context"
	"encoding/json"
	"strings"

	"etcd-usher/plugin/internal/agent"
	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/site"
)

// State says whether a pod asks for a permit.
type State int

// A failed read proves nothing, so the zero value is Unknown.
const (
	Unknown State = iota
	AsksNothing
	Asks
)

// Question is what a pod asks for. Its text fields are empty if the agent has not given them.
type Question struct {
	State State `json:"-"`
	// InitHasExited means that no agent runs in the pod, so it reads a permit only after a restart.
	InitHasExited bool            `json:"-"`
	Object        json.RawMessage `json:"-"` // as the agent has printed it

	Permit    string `json:"permit"`
	ConfigMap string `json:"config_map"` // empty if the set record is a file
	Message   string `json:"message"`
	Time      string `json:"time"` // only in a line of the log
	Seen      string `json:"seen"`
	Next      string `json:"next"`
}

// ReadQuestion asks the pod's agent, or else reads the log of its init container. It prints nothing.
func ReadQuestion(ctx context.Context, session *cli.Session, where site.Site, pod string) Question {
	entered, isRunning := agent.Enter(ctx, session, where, []string{pod}, agent.Responds)
	if !isRunning {
		question := questionOfExitedInit(ctx, where, pod)
		question.InitHasExited = true
		return question
	}
	if entered.Lacks(ctx, "question") {
		return questionOfFirstRelease(ctx, entered)
	}
	// Only a complete object counts, so the exit code adds nothing.
	output, _ := entered.Query(ctx, agent.QueryLimit, "question")
	return parseQuestion(output)
}

// An init container exits when it refuses, so the question is in the log of its last run.
func questionOfExitedInit(ctx context.Context, where site.Site, pod string) Question {
	log, err := where.Kubectl.Quiet().Run(ctx, "logs", pod, "-c", site.InitContainer, "--tail=10")
	if err != nil {
		return Question{}
	}
	return questionInLog(log)
}

// A sidecar of the first release knows its current decision. An init container that waits logs it every 10 s.
func questionOfFirstRelease(ctx context.Context, entered agent.Agent) Question {
	if entered.Container != site.SidecarContainer {
		line, err := entered.Site.Kubectl.Quiet().Run(ctx, "logs", entered.Pod, "-c", entered.Container, "--tail=1")
		if err != nil {
			return Question{}
		}
		return questionInProse(strings.TrimRight(string(line), "\n"))
	}
	var status struct {
		LastDecision struct {
			Text string `json:"text"`
		} `json:"last_decision"`
	}
	output, err := entered.Query(ctx, agent.QueryLimit, "status")
	if err != nil || !agent.IsObject(output) || json.Unmarshal(output, &status) != nil {
		return Question{}
	}
	return questionInProse(status.LastDecision.Text)
}
