package restore

// This file has the old restore method up to the user's consent. Agents of the first release restore only with the
// permit restore= and --restore-from, so the plugin has to scale the StatefulSet to 0 and change its pod template.

import (
	"context"
	"errors"
	"slices"

	"etcd-usher/plugin/internal/agent"
	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/kubectl"
	"etcd-usher/plugin/internal/site"
)

// volumeDigest stands for the source of a rescue, which may be repeated.
const volumeDigest = "volume"

// oldMethod begins with a selected agent that has said that it has no `restore`.
type oldMethod struct {
	*restore
	wasReferred bool // a newer agent was asked first, and its only objection was the old agent

	oldPod string // the pod of that old agent
	facts  oldFacts
}

// oldPlan is what the checks have accepted.
type oldPlan struct {
	snapshot  string // a local file, or the full name of a snapshot that the pods read
	digest    string // of the source, for restoredAnnotation
	situation situation
}

func (o *oldMethod) run(ctx context.Context) error {
	o.oldPod, o.last = o.agent.Pod, answer{}
	o.SetStatef(cli.NothingChanged)
	o.Progressf("preparing the restore of %s", o.site.Set)
	if flag := o.newerFlag(); flag != "" {
		return o.agent.NeedsUpgrade(flag)
	}
	o.Sayf("%s runs the first release of etcd-usher, so the old restore method is used. It scales %s to 0 and changes its pod template.",
		o.oldPod, o.site.Set)
	o.Say("It has fewer checks, and does not bring the old cluster back if the restore fails. " +
		"To avoid it, upgrade etcd-usher in all pods first.")
	if err := o.observe(ctx); err != nil {
		return err
	}
	if oldID := o.facts.replacedByEarlierRun(); oldID != "" && !o.DryRun {
		return o.awaitNewCluster(ctx, oldID)
	}
	plan, err := o.check(ctx)
	if err != nil {
		return err
	}
	if plan.snapshot != "" {
		o.describe(plan)
	}
	if o.DryRun {
		o.Say(dryRunEnded)
		return nil
	}
	if err := o.confirm(ctx); err != nil {
		return err
	}
	return o.apply(ctx, plan)
}

func (o *oldMethod) observe(ctx context.Context) (err error) {
	if o.facts.set, err = o.site.StatefulSet(ctx); err != nil {
		return cannotRead("the StatefulSet "+o.site.Set, err)
	}
	if o.recordName() == "" {
		return cli.Refusef("%s has no set record (the state ConfigMap), which this command needs. See docs/restore.md", o.site.Set)
	}
	o.facts.record, err = o.readRecord(ctx)
	return err
}

func (o *oldMethod) recordName() string { return site.RecordName(o.facts.set) }

func (o *oldMethod) readRecord(ctx context.Context) (map[string]string, error) {
	record, err := readRecord(ctx, o.site, o.recordName())
	if err != nil {
		return nil, cannotRead("the set record "+o.recordName(), err)
	}
	return record, nil
}

func cannotRead(object string, cause error) error {
	if errors.Is(cause, kubectl.ErrNotFound) {
		return cli.Failf("cannot read %s, because it does not exist", object)
	}
	return cli.Failf("cannot read %s; see kubectl's error above", object)
}

// check changes nothing in the cluster. The dry run of a rescue downloads no volume, so its plan has no snapshot.
func (o *oldMethod) check(ctx context.Context) (plan oldPlan, err error) {
	if err := checkOldFacts(o.facts, o.gone); err != nil {
		return oldPlan{}, err
	}
	if plan.digest, err = o.checkRepetition(); err != nil {
		return oldPlan{}, err
	}
	if plan.situation, err = o.checkOldCluster(ctx); err != nil {
		return oldPlan{}, err
	}
	source := o.source
	if o.isRescue {
		volume, err := o.enterNewestVolume(ctx)
		if err != nil || o.DryRun {
			return plan, err
		}
		if source, err = o.download(ctx, volume); err != nil {
			return oldPlan{}, err
		}
	}
	if !o.enter(ctx, o.facts.firstPod()) {
		return oldPlan{}, cli.Refusef("cannot run a command in %s, which has to bootstrap the new cluster. %s", o.facts.firstPod(), o.State())
	}
	plan.snapshot, err = o.verify(ctx, source)
	return plan, err
}

// checkRepetition returns the digest of the source.
func (o *oldMethod) checkRepetition() (string, error) {
	if o.isRescue {
		return volumeDigest, nil
	}
	digest, err := sourceDigest(o.source)
	if err != nil {
		return "", o.cannotReadSnapshot(err)
	}
	if isRepetition(o.facts, digest) && !o.isAgain {
		return "", refuseOldMethod("%s was already restored from %s. To discard the writes since then and restore it a second time, "+
			"add --again", o.site.Set, o.source)
	}
	return digest, nil
}

// checkOldCluster asks every usable pod, and leaves the old pod selected.
func (o *oldMethod) checkOldCluster(ctx context.Context) (situation, error) {
	o.Progressf("checking the members of %s", o.site.Set)
	pods, err := o.usablePods(ctx)
	if err != nil {
		return situation{}, err
	}
	var signs signsOfLife
	for _, pod := range pods {
		seen, err := o.signsSeenBy(ctx, pod)
		if err != nil {
			return situation{}, err
		}
		signs = signs.merge(seen)
	}
	record, err := o.readRecord(ctx)
	if err != nil {
		return situation{}, err
	}
	if id := foreignMember(signs, record); id != "" {
		return situation{}, refuseOldMethod("the member %s is running and is not recorded as a pod of %s, so the old cluster could "+
			"continue beside the new one. Stop the members at the other sites first", id, o.site.Set)
	}
	if !o.enter(ctx, o.oldPod) {
		return situation{}, o.cannotEnter(o.oldPod)
	}
	if !o.isRescue && !signs.hasQuorum && !o.allowsOlder && !o.askAboutVolumes(ctx).HasNoVolume {
		return situation{}, refuseOldMethod("the cluster has no quorum, and a volume may hold newer data than the snapshot. To restore "+
			"the newest volume, run `%s`. To restore the snapshot anyway, add --allow-older", o.site.UsherSetCommand("rescue"))
	}
	return situation{clusterID: record[clusterIDKey], hasQuorum: signs.hasQuorum}, nil
}

func (o *oldMethod) signsSeenBy(ctx context.Context, pod string) (signsOfLife, error) {
	withoutIt := "To continue without that pod and its data, add --gone=" + append(slices.Clone(o.gone), pod).String()
	if !o.enter(ctx, pod) {
		return signsOfLife{}, refuseOldMethod("%s does not respond, and may hold newer data or keep running. Start it. %s", pod, withoutIt)
	}
	if !o.wasReferred && !o.agent.IsFirstRelease(ctx) {
		return signsOfLife{}, refuseOldMethod("%s may run a newer etcd-usher, which has not checked this %s. Run the command again",
			pod, o.Command)
	}
	status, _ := o.agent.Query(ctx, agent.QueryLimit, "status", "--output=json") // the exit code only repeats what the status says
	signs, ok := parseStatus(status)
	// An init container has no status, and the etcd of its pod does not run.
	if !ok && o.agent.Container != site.InitContainer {
		return signsOfLife{}, refuseOldMethod("the status of %s cannot be read, so it is unknown which members still run. "+
			"Run the command again. %s", pod, withoutIt)
	}
	return signs, nil
}

func (o *oldMethod) cannotEnter(pod string) error {
	return cli.Refusef("cannot run a command in %s. %s", pod, o.State())
}

func (o *oldMethod) describe(plan oldPlan) {
	o.Sayf("%s will be scaled to 0 and restored from %s. All writes made after the snapshot will be lost. "+
		"etcd is unavailable until the new cluster is up.", o.site.Set, plan.snapshot)
	o.Say("The old data stays on its volumes, in usher-archive-..., until the next restore.")
	if o.facts.record[replacedKey] != "" {
		o.Say("warning: this restore may delete the archives that the previous restore left.")
	}
}
