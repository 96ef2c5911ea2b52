package restore

// This file has the changes of the old restore method.

import (
	"context"
	"strconv"
	"time"

	"etcd-usher/plugin/internal/agent"
	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/destructive"
	"etcd-usher/plugin/internal/site"
)

// apply carries out a confirmed plan. The question and the upload may have taken long, so it checks the members again.
func (o *oldMethod) apply(ctx context.Context, plan oldPlan) (err error) {
	location := plan.snapshot
	if !isInPods(location) {
		if location, err = o.upload(ctx, plan.snapshot); err != nil {
			return err
		}
	}
	current, err := o.checkOldCluster(ctx)
	if err != nil {
		return err
	}
	if current != plan.situation {
		return cli.Refusef("the cluster or its quorum has changed since the checks. %s Run the command again.", cli.NothingChanged)
	}
	o.SetStatef("%s may be scaled to 0. To resume the restore: %s", o.site.Set, o.SameCommand())
	if err := o.stopPods(ctx, plan.digest); err != nil {
		return err
	}
	if err := o.startPods(ctx, location); err != nil {
		return err
	}
	return o.awaitNewCluster(ctx, o.facts.oldID())
}

// stopPods first notes what a later run needs to resume.
func (o *oldMethod) stopPods(ctx context.Context, digest string) error {
	annotate := []string{
		"annotate", "--overwrite", "statefulset", o.site.Set,
		site.FullSizeAnnotation + "=" + strconv.Itoa(o.facts.fullSize()),
		restoringAnnotation + "=" + o.facts.oldID(),
		restoredAnnotation + "=" + o.facts.oldID() + "/" + digest,
	}
	o.Say("  " + o.site.Kubectl.Printed(annotate...))
	if _, err := o.site.Kubectl.Run(ctx, annotate...); err != nil {
		return cli.Failf("cannot annotate the StatefulSet %s; see kubectl's error above", o.site.Set)
	}
	if err := o.scale(ctx, 0); err != nil {
		return err
	}
	return o.awaitTermination(ctx)
}

func (o *oldMethod) scale(ctx context.Context, replicas int) error {
	if err := o.printAndRun(ctx, destructive.Scale(o.site, replicas)); err != nil {
		return cli.Failf("cannot scale %s to %d. %s", o.site.Set, replicas, o.State())
	}
	return nil
}

// awaitTermination returns when a read of the pods has shown none but those of --gone. It has no deadline: a pod on a
// failed node never finishes terminating, but one on a partitioned node may still be running.
func (o *oldMethod) awaitTermination(ctx context.Context) error {
	o.Progressf("waiting for all pods of %s to terminate", o.site.Set)
	adviceAt, hasAdvised := time.Now().Add(time.Minute), false
	for {
		if pods, err := o.site.Pods(ctx); err == nil && len(o.gone.usable(site.Names(pods))) == 0 {
			return nil
		}
		if !hasAdvised && !time.Now().Before(adviceAt) {
			hasAdvised = true
			o.Sayf("  still waiting for all pods of %s to terminate: %s", o.site.Set, o.podsCommand())
			o.Say("  If a pod's node is permanently shut down, delete the node: kubectl delete node NODE")
		}
		if err := cli.Pause(ctx, pollEvery); err != nil {
			return err
		}
	}
}

// startPods sets the source before the permit. Otherwise the pods could restore the snapshot that an earlier restore
// has left in the template.
func (o *oldMethod) startPods(ctx context.Context, location string) error {
	if err := o.printAndRun(ctx, destructive.SetRestoreSource(o.site, location)); err != nil {
		return cli.Failf("cannot set %s. %s", destructive.RestoreSourceVariable, o.State())
	}
	if err := o.printAndRun(ctx, destructive.PermitRestore(o.site, o.recordName(), o.facts.oldID())); err != nil {
		return cli.Failf("cannot write the permit to the ConfigMap %s. %s", o.recordName(), o.State())
	}
	return o.scale(ctx, o.facts.fullSize())
}

// awaitNewCluster compares the cluster IDs, because ready pods may also have restarted the old cluster.
func (o *oldMethod) awaitNewCluster(ctx context.Context, oldID string) error {
	o.Progress("waiting for the new cluster")
	logs := newReminder(30*time.Second, time.Minute)
	for {
		if id := o.readyCluster(ctx); id != "" {
			return o.finish(ctx, oldID, id)
		}
		if logs.isDue() {
			agent.ShowLastLog(ctx, o.Session, o.site, o.facts.firstPod())
		}
		if err := cli.Pause(ctx, pollEvery); err != nil {
			return err
		}
	}
}

// readyCluster returns the recorded cluster ID if the awaited pods are ready. It returns nothing after a failed read.
func (o *oldMethod) readyCluster(ctx context.Context) string {
	set, err := o.site.StatefulSet(ctx)
	if err != nil || int(set.Status.ReadyReplicas) < awaitedPods(o.site.Set, o.facts.fullSize(), o.gone) {
		return ""
	}
	record, err := readRecord(ctx, o.site, o.recordName())
	if err != nil {
		return ""
	}
	return record[clusterIDKey]
}

func (o *oldMethod) finish(ctx context.Context, oldID, newID string) error {
	unmark := []string{"annotate", "statefulset", o.site.Set, restoringAnnotation + "-"}
	if _, err := o.site.Kubectl.Run(ctx, unmark...); err != nil {
		if ctx.Err() != nil {
			return err
		}
		o.Warnf("cannot remove the annotation %s. While it exists, the old restore method reports this restore "+
			"instead of making another. Run: %s", restoringAnnotation, o.site.Kubectl.Printed(unmark...))
	}
	if newID == oldID {
		return cli.Failf("the old cluster %s has started again, and nothing was restored. Run the same command again", oldID)
	}
	o.Progress("")
	o.Sayf("Done. Cluster %s has replaced %s. Remove the snapshot from the pod template, so that a later restore cannot reuse it "+
		"(this restarts the pods one at a time):", newID, oldID)
	o.Say("  " + o.site.Kubectl.Printed("set", "env", "statefulset", o.site.Set, "-c", "usher*", destructive.RestoreSourceVariable+"-"))
	o.Say("Restart all clients that watch keys or log in with a password: their revisions and tokens belong to the old cluster.")
	return nil
}
