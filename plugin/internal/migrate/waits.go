package migrate

import (
	"context"
	"errors"
	"io"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"etcd-usher/plugin/internal/agent"
	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/kubectl"
	"etcd-usher/plugin/internal/site"
)

const explainEvery = 20 * time.Second

// waitState is the wait that is in progress, or was last.
type waitState struct {
	reason      string
	explainAt   time.Time
	explanation string // the last one that was found
}

// linger is one iteration of a wait. At intervals it looks for the cause, and prints that if it has changed.
func (m *migration) linger(ctx context.Context, waiting step) error {
	activity := "waiting: " + waiting.summary()
	if health := waiting.quorum.text(m.agent.Pod); health != "" {
		activity += "; " + health
	}
	m.Progress(activity)
	if waiting.reason != m.wait.reason {
		m.wait = waitState{reason: waiting.reason, explainAt: time.Now().Add(explainEvery)}
	}
	if !time.Now().Before(m.wait.explainAt) {
		explanation := strings.Join(indented("    ", m.explainWait(ctx, waiting)), "\n")
		if explanation != "" && explanation != m.wait.explanation && ctx.Err() == nil {
			m.Say(explanation)
		}
		m.wait.explainAt, m.wait.explanation = time.Now().Add(explainEvery), explanation
	}
	return cli.Pause(ctx, pollEvery)
}

// explainWait returns lines that name the pod, node, name or port at fault. It omits what it cannot read.
func (m *migration) explainWait(ctx context.Context, waiting step) []string {
	var lines []string
	isExplained := false
	for _, role := range []site.Role{site.TargetRole, site.SourceRole} {
		where := m.siteOf(role)
		pods, err := where.Pods(ctx)
		if err != nil {
			continue
		}
		for _, pod := range pods {
			if site.IsReady(&pod) && !site.IsTerminating(&pod) {
				continue
			}
			unready := unreadyPod{
				pod: &pod, node: readNode(ctx, where, pod.Spec.NodeName), client: where.Kubectl,
				set: m.facts[role].set, isGaining: role == m.gaining, quorum: waiting.quorum,
			}
			explanation, isDown := unready.explain()
			lines, isExplained = append(lines, explanation...), isExplained || isDown
		}
	}
	network := m.readNetwork(ctx, waiting.reason)
	if network == "" {
		return lines
	}
	lines = append(lines, "As seen from "+m.agent.Pod+":")
	lines = append(lines, indented("  ", []string{network})...)
	if !isExplained {
		lines = append(lines, "Check that these names resolve and that their ports are open. To list the required names and addresses: "+
			m.sites.UsherCommand("hosts"))
	}
	return lines
}

// readNode needs no permission for nodes: without it, the state is unknown.
func readNode(ctx context.Context, where site.Site, name string) nodeState {
	if name == "" {
		return nodeUnknown
	}
	node, err := kubectl.Get[corev1.Node](ctx, where.Kubectl.Quiet(), "node", name)
	switch {
	case errors.Is(err, kubectl.ErrNotFound):
		return nodeDeleted
	case err != nil:
		return nodeUnknown
	}
	return stateOfNode(node)
}

// readNetwork returns the agent's account of the members that it cannot reach, also if its command then fails.
func (m *migration) readNetwork(ctx context.Context, reason string) string {
	if reason == "order-no-quorum" { // the other command needs a member list
		findings := newText()
		m.preflight(ctx, writingTo(m.agent, findings, io.Discard), agent.Request{Limit: askLimit})
		return strings.TrimRight(findings.String(), "\n")
	}
	output, _ := m.agent.Query(ctx, askLimit, "move", "network")
	return strings.TrimRight(string(output), "\n")
}
