package check

import (
	"cmp"
	"context"
	"errors"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"etcd-usher/plugin/internal/agent"
	"etcd-usher/plugin/internal/backup"
	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/helperpod"
	"etcd-usher/plugin/internal/kubectl"
	"etcd-usher/plugin/internal/site"
)

// Run checks each StatefulSet, and prints the verdicts as they are reached. If none says stop, it also saves a snapshot
// to snapshotFile, unless that is empty. Its errors are complete messages.
func Run(ctx context.Context, selection *site.Selection, subjects []Subject, snapshotFile string) error {
	session := selection.Env.Session
	isStopped := false
	for _, subject := range subjects {
		where, err := siteOf(ctx, selection, subject.Name, subject.Namespace)
		if err != nil {
			return err
		}
		c := &checker{Session: session, subject: subject, site: where, snapshotFile: snapshotFile}
		if err := c.check(ctx); err != nil {
			return err
		}
		isStopped = isStopped || c.isStopped
	}
	if isStopped {
		return cli.Refusef("do not add the agent yet. %s", session.State())
	}
	session.Say("The agent can be added.")
	return nil
}

// siteOf takes the name and the namespace in the manifest of a StatefulSet. Its errors are complete messages.
func siteOf(ctx context.Context, selection *site.Selection, name, namespace string) (site.Site, error) {
	selected, err := selection.Site(ctx)
	if err != nil {
		return site.Site{}, err
	}
	namespace = cmp.Or(namespace, selection.Namespace)
	if selection.Namespace != "" && namespace != selection.Namespace {
		return site.Site{}, cli.Usagef("the manifest of %s has the namespace %s, not %s.", name, namespace, selection.Namespace)
	}
	return site.Site{Kubectl: selected.Kubectl.In(selected.Kubectl.Context, namespace), Set: name}, nil
}

// checker checks one StatefulSet.
type checker struct {
	*cli.Session
	subject      Subject
	site         site.Site
	snapshotFile string

	live      *appsv1.StatefulSet
	pods      []corev1.Pod
	runner    *helperpod.Runner
	agent     agent.Agent // in the temporary pod
	clusterID string      // only for an adoption file
	isStopped bool
}

// check stops at the first step that fails. A verdict is no failure.
func (c *checker) check(ctx context.Context) error {
	for _, step := range []func(context.Context) error{
		c.readStatefulSet, c.checkKubernetes, c.checkHooks, c.checkData, c.checkReplicas, c.checkClaims,
		c.startPod, c.checkSettings, c.checkLocation, c.checkMembers, c.checkClusterID, c.saveSnapshot, c.saveAdoption,
	} {
		if err := cmp.Or(step(ctx), ctx.Err()); err != nil {
			return err
		}
	}
	c.runner.Delete(ctx)
	return ctx.Err()
}

// report prints nothing after Ctrl-C, because an interrupted call says nothing about the cluster.
func (c *checker) report(ctx context.Context, verdicts []verdict) {
	c.isStopped = c.isStopped || stops(verdicts)
	for _, each := range verdicts {
		if ctx.Err() == nil {
			c.Sayf("  %-4s  %s", each.severity, each.text)
		}
	}
}

func (c *checker) readStatefulSet(ctx context.Context) (err error) {
	c.Progressf("reading the StatefulSet %s", c.site.Set)
	if c.live, err = c.site.StatefulSet(ctx); err != nil {
		return cli.Failf("cannot read the StatefulSet %s in %s. --check is for a cluster that runs; a new one needs no check.",
			c.site.Set, c.site.Place())
	}
	c.subject.Namespace = c.live.Namespace
	c.site.Kubectl = c.site.Kubectl.In(c.site.Kubectl.Context, c.live.Namespace)
	c.Sayf("statefulset/%s in %s:", c.site.Set, c.site.Place())
	c.report(ctx, judgeManifests(c.subject))
	return nil
}

func (c *checker) checkKubernetes(ctx context.Context) error {
	response, err := c.site.Kubectl.Run(ctx, "get", "--raw", "/version")
	if err != nil {
		response = nil // the verdict says that the version was not checked
	}
	c.report(ctx, judgeKubernetes(response))
	return nil
}

func (c *checker) checkHooks(ctx context.Context) error {
	if err := c.readPods(ctx); err != nil {
		return err
	}
	c.report(ctx, judgeHooks(c.subject, c.site, c.pods))
	return nil
}

func (c *checker) checkData(ctx context.Context) error {
	name := c.subject.podName(c.subject.FirstOrdinal)
	var spec corev1.PodSpec
	switch pod, err := c.site.Pod(ctx, name); {
	case err == nil:
		spec = pod.Spec
	case !errors.Is(err, kubectl.ErrNotFound):
		return cli.Failf("cannot read the pod %s. %s", name, c.State())
	}
	running, sidecar := site.Container(&spec, c.subject.Container), site.Container(&spec, site.SidecarContainer)
	switch {
	case c.subject.IsDataProven:
		c.report(ctx, judgeData(c.subject, site.Replicas(c.live), dataFound))
	case !hasSameDataSetting(c.subject, running) && site.Variable(sidecar, "USHER_DATA_DIR") != c.subject.DataDir:
		c.report(ctx, judgeData(c.subject, site.Replicas(c.live), c.findData(ctx, name, running)))
	}
	return nil
}

func (c *checker) checkReplicas(ctx context.Context) error {
	c.report(ctx, judgeReplicas(c.subject, site.Replicas(c.live)))
	return nil
}

func (c *checker) checkClaims(ctx context.Context) error {
	for _, name := range c.subject.Claims {
		_, err := kubectl.Get[corev1.PersistentVolumeClaim](ctx, c.site.Kubectl, "pvc", name)
		if err != nil && !errors.Is(err, kubectl.ErrNotFound) {
			return cli.Failf("cannot read the claim %s of --mount. %s", name, c.State())
		}
		c.report(ctx, judgeClaim(name, err == nil))
	}
	return nil
}

// startPod first deletes the pod of an interrupted run, because that may have other settings.
func (c *checker) startPod(ctx context.Context) error {
	c.runner = helperpod.NewRunner(c.Session, c.site)
	pod, err := helperpod.FromTemplate(c.site.Set, &c.subject.Template)
	if err != nil {
		return c.runner.CannotBuild(err)
	}
	pod.Spec.NodeName = exclusiveNode(c.pods)
	if err := c.runner.DeleteLeftover(ctx); err != nil {
		return err
	}
	c.agent, err = c.runner.Start(ctx, pod)
	return err
}

func (c *checker) checkSettings(ctx context.Context) error {
	c.report(ctx, judgeSettings(c.ask(ctx, "sidecar", "--with-init", "--check-settings", "--log-level=warn", "--log-format=text")))
	return nil
}

func (c *checker) checkLocation(ctx context.Context) error {
	c.report(ctx, judgeDroppedBackups(c.subject, c.live))
	location := c.subject.forPod(c.subject.BackupLocation, c.subject.FirstOrdinal)
	if location == "" || writesTo(c.live, c.subject.BackupLocation) || c.subject.Options.HasChecked("location") {
		return nil
	}
	if verdicts := judgeLocationOwner(c.subject, location); stops(verdicts) {
		c.report(ctx, verdicts)
		return nil
	}
	c.Progressf("listing %s", location)
	c.report(ctx, judgeLocation(location, c.listBackups(ctx, location)))
	return nil
}

func (c *checker) checkMembers(ctx context.Context) error {
	nextOrdinal := c.subject.FirstOrdinal + site.Replicas(c.live)
	next, err := c.preflight(ctx, nextOrdinal)
	if err != nil {
		return err
	}
	c.report(ctx, judgeFindings(next.relevantTo(site.Replicas(c.live))))
	var first findings
	if len(next.members()) == 0 {
		if first, err = c.preflight(ctx, c.subject.FirstOrdinal); err != nil {
			return err
		}
	}
	readable := judgeMemberList(next, first)
	if c.report(ctx, readable); stops(readable) || next.hasUnhealthyVoter() {
		return nil
	}
	c.checkCredentials(ctx)
	c.report(ctx, judgeCertificateNames(next, c.subject.podName(nextOrdinal)))
	return c.matchMembers(ctx, next)
}

func (c *checker) checkCredentials(ctx context.Context) {
	if c.subject.EnablesAuth {
		c.report(ctx, judgeAuthentication(c.ask(ctx, c.withFirstMember("check-auth")...).exitCode))
	}
	if c.subject.HasOnlyCertificate {
		c.Progress("checking the permissions of the agent's certificate")
		c.report(ctx, judgeCertificateRole(c.beginSnapshot(ctx)))
	}
}

// withFirstMember makes a command ask one member by its own URL, because the headless Service may also list the temporary pod.
func (c *checker) withFirstMember(words ...string) []string {
	if url := c.subject.forPod(c.subject.ClientURL, c.subject.FirstOrdinal); url != "" {
		return append(words, "--endpoints="+url)
	}
	return words
}

func (c *checker) matchMembers(ctx context.Context, next findings) error {
	var ofPods []findings
	for i := range site.Replicas(c.live) {
		found, err := c.preflight(ctx, c.subject.FirstOrdinal+i)
		if err != nil {
			return err
		}
		ofPods = append(ofPods, found)
	}
	matched := judgeMembers(c.subject, next, ofPods)
	if c.report(ctx, matched); stops(matched) {
		return nil
	}
	return c.checkOldRecord(ctx)
}

func (c *checker) checkOldRecord(ctx context.Context) error {
	name := recordName(c.site.Set)
	record, err := kubectl.Get[corev1.ConfigMap](ctx, c.site.Kubectl, "configmap", name)
	switch {
	case errors.Is(err, kubectl.ErrNotFound):
		return nil
	case err != nil:
		return cli.Failf("cannot read the ConfigMap %s. %s", name, c.State())
	case len(record.Data) == 0:
		return nil
	}
	if err := c.readPods(ctx); err != nil {
		return err
	}
	c.report(ctx, judgeOldRecord(c.site, c.pods))
	return nil
}

func (c *checker) saveSnapshot(ctx context.Context) error {
	if c.snapshotFile == "" || c.isStopped {
		return nil
	}
	c.Progressf("downloading a snapshot from %s", c.agent.Pod)
	if err := backup.TakeSnapshot(ctx, c.agent, c.snapshotFile); err != nil {
		return cli.Exitf(cli.CodeOf(err), "no snapshot was saved. %s", c.State())
	}
	c.Sayf("Saved %s. Its checksum is correct.", c.snapshotFile)
	return nil
}
