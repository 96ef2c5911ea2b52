package migrate

import (
	"context"
	"fmt"
	"io"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"etcd-usher/plugin/internal/agent"
	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/names"
	"etcd-usher/plugin/internal/site"
)

// nameKeeper updates the DNS names of both sites in the background.
type nameKeeper struct {
	*names.Publisher
	stop func() // returns when no update is in progress, and none will follow
}

// keepNames publishes the members of each site in the other site's DNS, and keeps those names current until the end.
// A failure to publish does not stop the migration: the names may resolve by other means, and preflight checks that.
func (m *migration) keepNames(ctx context.Context) {
	if m.sites.SharesContext() || m.DryRun {
		return
	}
	publisher := names.NewPublisher(m.Session, m.sites, m.facts[site.SourceRole].set, m.facts[site.TargetRole].set)
	m.Progress("publishing the DNS names of the source and the target")
	if names.IsConflict(publisher.Renew(ctx)) {
		return
	}
	keeping, cancel := context.WithCancel(ctx)
	hasStopped := make(chan struct{})
	go func() {
		defer close(hasStopped)
		publisher.KeepSilently(keeping)
	}()
	m.names = &nameKeeper{Publisher: publisher, stop: func() {
		cancel()
		<-hasStopped
	}}
	m.AtExit(func(ctx context.Context, _ cli.Outcome) { m.leaveNames(ctx) })
	m.Progress("asking the agent for the next step")
}

// refreshNames publishes a new pod at once. With peer TLS, etcd accepts a connection only if its address resolves to a
// name in the certificate.
func (m *migration) refreshNames(ctx context.Context) {
	if m.names != nil {
		_ = m.names.RenewSilently(ctx) // preflight reports a missing name
	}
}

// removeNames is for the end of a migration, which names that remain do not harm.
func (m *migration) removeNames(ctx context.Context) {
	keeper := m.names
	if keeper == nil {
		return
	}
	m.names = nil
	keeper.stop()
	_ = keeper.Remove(ctx) // kubectl has printed the cause
}

// leaveNames warns if the command exits in the middle of a migration, and nothing keeps the names current.
func (m *migration) leaveNames(ctx context.Context) {
	if m.names == nil {
		return
	}
	m.names.stop()
	if !m.bothSitesRun {
		return
	}
	m.Progress("updating the DNS names before exiting")
	m.refreshNames(ctx)
	// One site's warning is enough, so a site that cannot be read does not prevent it.
	sourceWarning, _ := names.StaleWarning(ctx, m.sites.Source.Kubectl)
	targetWarning, _ := names.StaleWarning(ctx, m.sites.Target.Kubectl)
	warning := max(sourceWarning, targetWarning)
	if warning == "" {
		return
	}
	_, _ = fmt.Fprintf(m.Err(), "WARNING: %s\n  To keep them current, run this on a machine that stays on: %s --keep\n"+
		"  To make them permanent, give each pod a load balancer: docs/migrate-between-clusters.md\n",
		cli.Plain(warning), cli.Plain(m.sites.UsherCommand("names")))
	for _, where := range []site.Site{m.sites.Source.Quiet(), m.sites.Target.Quiet()} {
		set, err := where.StatefulSet(ctx)
		if err != nil || create(ctx, where.Kubectl, unmaintainedEvent(set, warning, time.Now())) != nil {
			m.Warnf("cannot record this warning as an event in context %s", where.Kubectl.Context)
		}
	}
}

func unmaintainedEvent(set *appsv1.StatefulSet, warning string, now time.Time) *corev1.Event {
	return &corev1.Event{
		APIVersion: "v1", Kind: "Event",
		GenerateName:   set.Name + ".",
		InvolvedObject: corev1.ObjectReference{APIVersion: "apps/v1", Kind: "StatefulSet", Name: set.Name, Namespace: set.Namespace, UID: set.UID},
		Type:           corev1.EventTypeWarning,
		Reason:         "MigrationNamesUnmaintained",
		Message:        warning,
		Source:         corev1.EventSource{Component: "kubectl-usher"},
		FirstTimestamp: metav1.NewTime(now),
		LastTimestamp:  metav1.NewTime(now),
		Count:          1,
	}
}

// adviseOnUnreachableSource is true only if the target has failed to reach the source's addresses. DNS names cannot help
// then, so there is no point in waiting for them.
func (m *migration) adviseOnUnreachableSource(ctx context.Context) bool {
	if m.names == nil {
		return false
	}
	addresses, err := m.names.SourceAddresses(ctx)
	if err != nil || len(addresses) == 0 {
		return false
	}
	urls := peerURLs(addresses)
	reply := m.preflight(ctx, writingTo(m.agent, io.Discard, io.Discard), agent.Request{Args: []string{"--reach=" + urls}})
	if !hasFinding(reply, "silent") {
		return false
	}
	m.Sayf("  The pods in context %s cannot reach the source at %s.", m.sites.Target.Kubectl.Context, urls)
	m.Say("  Allow that traffic in your routes, firewalls and NetworkPolicies, or give each pod its own Service.")
	m.Say("  These commands create internal load balancers on AWS, Azure, Google Cloud and Yandex Cloud.")
	m.Say("  WARNING: other providers may give them PUBLIC addresses, which exposes etcd. Read the manifests before you apply them.")
	for _, role := range []site.Role{site.SourceRole, site.TargetRole} {
		m.Sayf("    %s --services %s | %s", m.sites.UsherCommand("names"), role, m.siteOf(role).Kubectl.Printed("apply", "-f", "-"))
	}
	return true
}
