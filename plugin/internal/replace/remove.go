package replace

import (
	"context"
	"errors"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/destructive"
	"etcd-usher/plugin/internal/kubectl"
)

func (r *replacement) replace(ctx context.Context) error {
	r.Progressf("checking whether %s can be replaced", r.pod)
	reply := r.ask(ctx, "--dry-run", "--timeout=15s")
	if !reply.OK {
		return r.entered.Failure(reply, r.State())
	}
	planned, invalidField := planOf(reply)
	if invalidField != "" {
		return r.entered.MissingField(invalidField)
	}
	claims, err := r.findClaims(ctx)
	if err != nil {
		return err
	}
	if err := r.rehearse(ctx, claims); err != nil {
		return err
	}
	if r.DryRun {
		r.SetResult(reply.Result)
		r.Say("This was a dry run: nothing was changed.")
		return nil
	}
	if err := r.Confirm(ctx, "Replace "+r.pod+"?"); err != nil {
		return err
	}
	podUID, err := r.removeMember(ctx, planned)
	if err != nil {
		return err
	}
	if err := r.deletePodAndClaims(ctx, claims); err != nil {
		return err
	}
	return r.awaitRejoin(ctx, predecessor{member: planned.member, podUID: podUID, claims: claims})
}

// findClaims returns the existing claims that --new-volume deletes.
func (r *replacement) findClaims(ctx context.Context) ([]claim, error) {
	if !r.needsNewVolume {
		return nil, nil
	}
	set, err := r.target.StatefulSet(ctx)
	if err != nil {
		return nil, cli.Failf("cannot read the StatefulSet %s. %s", r.target.Set, r.State())
	}
	var claims []claim
	for _, name := range claimNamesOf(set, r.pod) {
		found := identify(ctx, r.target.Kubectl, "pvc", name)
		if !found.isKnown {
			return nil, cli.Failf("cannot read the PersistentVolumeClaim %s. %s", name, r.State())
		}
		if found.uid != "" {
			claims = append(claims, claim{name, found.uid})
		}
	}
	return claims, nil
}

func identify(ctx context.Context, client kubectl.Client, kind, name string) identity {
	object, err := kubectl.Get[metav1.PartialObjectMetadata](ctx, client, kind, name)
	if err != nil {
		return identity{isKnown: errors.Is(err, kubectl.ErrNotFound)}
	}
	return identity{isKnown: object.UID != "", uid: object.UID}
}

// deletions begin with the claims. Otherwise the next pod could start on the old volume.
func (r *replacement) deletions(claims []claim) []destructive.Call {
	var calls []destructive.Call
	if len(claims) > 0 {
		calls = append(calls, destructive.DeleteClaims(r.target.Kubectl, namesOf(claims)))
	}
	return append(calls, destructive.DeletePod(r.target.Kubectl, r.pod))
}

func namesOf(claims []claim) []string {
	names := make([]string, len(claims))
	for i, each := range claims {
		names[i] = each.name
	}
	return names
}

// rehearse finds a missing permission before the member is removed, and then says what will be deleted.
func (r *replacement) rehearse(ctx context.Context, claims []claim) error {
	for _, call := range r.deletions(claims) {
		if call.Rehearse(ctx) != nil {
			return cli.Refusef("a dry run of deleting the pod or its PersistentVolumeClaims failed, so the replacement was not started. %s",
				r.State())
		}
	}
	r.Sayf("The pod %s in %s will be deleted, and will rejoin as a new member.", r.pod, r.target.Place())
	if len(claims) > 0 {
		r.Sayf("These PersistentVolumeClaims will be deleted, with all data on them: %s", strings.Join(namesOf(claims), " "))
	} else {
		r.Say("No PersistentVolumeClaim will be deleted.")
	}
	return nil
}

// removeMember returns the UID of the pod that has no member now. It is empty if the pod does not exist.
func (r *replacement) removeMember(ctx context.Context, planned plan) (types.UID, error) {
	before := identify(ctx, r.target.Kubectl, "pod", r.pod)
	for before.isKnown {
		r.SetStatef("The member of %s may have been removed, but the pod was not deleted. To continue: %s", r.pod, r.SameCommand())
		r.Progressf("removing the member of %s", r.pod)
		reply := r.ask(ctx, "--expect-plan="+planned.token, "--dry-run=false")
		if !reply.OK {
			return "", r.entered.Failure(reply, "The pod was not deleted. To try again: "+r.SameCommand())
		}
		after := identify(ctx, r.target.Kubectl, "pod", r.pod)
		if mayDelete(reply, before, after) {
			return after.uid, nil
		}
		if after.isKnown && r.entered.Pod == r.pod {
			if err := r.enter(ctx); err != nil {
				return "", err
			}
		}
		before = after
	}
	return "", cli.Failf("cannot read the pod %s. %s", r.pod, r.State())
}

func (r *replacement) deletePodAndClaims(ctx context.Context, claims []claim) error {
	r.SetStatef("The member of %s was removed, but the pod may not be deleted yet. To continue: %s", r.pod, r.SameCommand())
	r.Progressf("deleting the pod %s", r.pod)
	for _, call := range r.deletions(claims) {
		if call.Run(ctx) != nil {
			return cli.Failf("cannot delete the pod or its PersistentVolumeClaims. %s", r.State())
		}
	}
	if len(claims) > 0 {
		r.Sayf("Deleted the pod %s and %s.", r.pod, strings.Join(namesOf(claims), " "))
	} else {
		r.Sayf("Deleted the pod %s.", r.pod)
	}
	return nil
}
