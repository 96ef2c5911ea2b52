package migrate

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"etcd-usher/plugin/internal/agent"
	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/etcdflags"
	"etcd-usher/plugin/internal/kubectl"
	"etcd-usher/plugin/internal/site"
)

const (
	// The checks are repeated, because new DNS names take a moment to appear.
	checkAttempts = 3
	checkPause    = 3 * time.Second
	// probeLimit is for a pod of the source on a failed node. A probe that runs takes a few seconds.
	probeLimit = 2 * time.Minute
)

// runChecks prints the findings of preflight, and returns nil only if nothing stops the migration.
func (m *migration) runChecks(ctx context.Context) error {
	if m.DryRun {
		return nil
	}
	etcdFlags, err := m.readEtcdFlags(ctx)
	if err != nil {
		return err
	}
	m.refreshNames(ctx)
	found, report, err := m.repeatChecks(ctx, append([]string{"--listen-for=20s"}, optionalFlag("--etcd-flags", etcdFlags)...))
	if err != nil {
		return err
	}
	for _, line := range reportLines(report) {
		m.SayStep("    " + line)
	}
	if found == passed {
		m.Say("    no preflight check blocks the migration")
	}
	return found.err()
}

// repeatChecks returns the verdict and the report of the last attempt.
func (m *migration) repeatChecks(ctx context.Context, flags []string) (verdict, string, error) {
	for attempt := 1; ; attempt++ {
		found, report, err := m.checkOnce(ctx, flags)
		switch {
		case err != nil || found == passed || found == rejected:
			return found, report, err
		case found == blocked && m.adviseOnUnreachableSource(ctx):
			return found, report, nil
		case found == notChecked: // the pod may have disappeared in the meantime
			if err := m.awaitAgent(ctx); err != nil {
				return found, report, err
			}
		}
		if attempt == checkAttempts {
			return found, report, nil
		}
		if err := cli.Pause(ctx, checkPause); err != nil {
			return found, report, err
		}
	}
}

// checkOnce runs preflight in the target. While that holds its peer port open, each pod of the source tries to connect.
func (m *migration) checkOnce(ctx context.Context, flags []string) (verdict, string, error) {
	report := newText()
	var isUnreachable bool
	var probeErr error
	onText := func(line string) {
		url := announcedURL(line)
		if url == "" {
			_, _ = fmt.Fprintln(report, line) // it truncates instead of failing
			return
		}
		blocks, err := m.probeFromSource(ctx, url, report)
		isUnreachable, probeErr = isUnreachable || blocks, cmp.Or(probeErr, err)
	}
	reply := m.preflight(ctx, writingTo(m.agent, report, report), agent.Request{Args: flags, OnText: onText})
	return overallVerdict(reply, isUnreachable), report.String(), cmp.Or(ctx.Err(), probeErr)
}

// preflight runs that command with the request's flags and --ignore-checks. The agent's session gets the findings.
func (m *migration) preflight(ctx context.Context, in agent.Agent, request agent.Request) agent.Reply {
	request.Command, request.Args = "preflight", slices.Concat(request.Args, m.options.preflightFlags())
	return in.CallForText(ctx, request)
}

// writingTo returns the same agent, whose text goes to these writers instead of the user's streams.
func writingTo(original agent.Agent, out, errors io.Writer) agent.Agent {
	original.Session = cli.NewSession(cli.Streams{Out: out, Err: errors})
	return original
}

// probeFromSource lets each pod of the source try the URL, and writes their findings to the report. A new member that
// the source cannot reach would stay a learner.
func (m *migration) probeFromSource(ctx context.Context, url string, report io.Writer) (blocks bool, err error) {
	pods, err := m.sites.Source.ActivePods(ctx)
	if err != nil {
		return false, m.cannotListPods(site.SourceRole)
	}
	for _, pod := range site.Names(pods) {
		found, text := m.probeWithAgent(ctx, pod, url)
		if found == notChecked {
			found, text = m.probeWithEtcdctl(ctx, pod, url)
		}
		blocks = blocks || found == blocked
		if text != "" {
			_, _ = fmt.Fprintf(report, "From the source pod %s:\n%s\n", pod, text)
		}
	}
	return blocks, nil
}

// probeWithAgent returns the findings only if a check has failed, also an ignored one.
func (m *migration) probeWithAgent(ctx context.Context, pod, url string) (verdict, string) {
	findings := newText()
	source := agent.Agent{Site: m.sites.Source, Pod: pod, Container: site.SidecarContainer}
	reply := m.preflight(ctx, writingTo(source, findings, findings), agent.Request{Args: []string{"--reach=" + url}, Limit: probeLimit})
	if passedWithoutException(reply) {
		return passed, ""
	}
	return verdictOf(reply), strings.TrimRight(findings.String(), "\n")
}

// probeWithEtcdctl is for a pod without the agent. Preflight itself sees whether etcdctl has connected.
func (m *migration) probeWithEtcdctl(ctx context.Context, pod, url string) (verdict, string) {
	ctx, cancel := context.WithTimeout(ctx, probeLimit)
	defer cancel()
	stdout, stderr := newText(), newText()
	// No etcd serves that port, so only the text of the failure matters.
	_ = m.sites.Source.Kubectl.Stream(ctx, kubectl.Process{Stdout: stdout, Stderr: stderr},
		"exec", pod, "--", "etcdctl", "--endpoints="+url, "--command-timeout=3s", "endpoint", "status")
	return etcdctlFinding(stdout.String()+stderr.String(), url, m.sites.UsherCommand("hosts"), m.options.ignores(nameUnknown))
}

// readEtcdFlags returns the value of --etcd-flags: the settings of the target's etcd that preflight compares.
func (m *migration) readEtcdFlags(ctx context.Context) (string, error) {
	etcd := site.Container(&m.facts[site.TargetRole].set.Spec.Template.Spec, "etcd")
	if etcd == nil {
		return "", nil
	}
	var imported []corev1.ConfigMap
	for _, name := range etcdflags.ConfigMapNames(etcd) {
		switch found, err := findConfigMap(ctx, m.sites.Target.Kubectl.Quiet(), name); {
		case kubectl.IsForbidden(err):
			m.Warnf("not checked: etcd's settings in the target's ConfigMap %s, because you lack the permission to read it.", name)
		case err != nil:
			return "", cli.Failf("cannot read the ConfigMap %s of the target: %v. %s", name, err, m.State())
		case found != nil:
			imported = append(imported, *found)
		}
	}
	return comparedFlags(etcdflags.OfContainer(etcd, imported)), nil
}
