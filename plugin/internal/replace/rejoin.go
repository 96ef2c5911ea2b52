package replace

import (
	"context"
	"errors"
	"time"

	"etcd-usher/plugin/internal/agent"
	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/destructive"
	"etcd-usher/plugin/internal/kubectl"
	"etcd-usher/plugin/internal/permit"
	"etcd-usher/plugin/internal/site"
)

const (
	pollEvery     = time.Second
	questionEvery = 10 * time.Second
	adviceEvery   = 30 * time.Second
)

// awaitRejoin has no time limit, because a large database takes long to copy. The pod's readiness only triggers the
// check: the member list is the proof.
func (r *replacement) awaitRejoin(ctx context.Context, old predecessor) error {
	r.SetStatef("%s continues to join without this command. To follow it: %s", r.pod, r.target.UsherCommand("replace", r.pod, "--wait"))
	askedAt, advisedAt, pollsWithoutClaim := time.Now(), time.Now(), 0
	for {
		now, claims := r.observe(ctx, old)
		if now == stageReady && claims == claimsRenewed {
			if hasRejoined, err := r.confirmRejoin(ctx, old); hasRejoined || err != nil {
				return err
			}
		}
		var isStuck bool
		if isStuck, pollsWithoutClaim = needsNewPod(now, claims, pollsWithoutClaim); isStuck {
			_ = destructive.DeletePod(r.target.Kubectl, r.pod).Run(ctx) // kubectl prints its error, and a later poll tries again
		}
		if now != stageTerminating && time.Since(askedAt) >= questionEvery {
			if permit.ReadQuestion(ctx, r.Session, r.target.Site, r.pod).State == permit.Asks {
				return cli.Refusef("%s needs your approval to join: %s", r.pod, r.target.UsherCommand("approve", r.pod))
			}
			askedAt = time.Now()
		}
		if ctx.Err() == nil && time.Since(advisedAt) >= adviceEvery {
			r.advise(ctx, now)
			advisedAt = time.Now()
		}
		if err := cli.Pause(ctx, pollEvery); err != nil {
			return err
		}
	}
}

// observe reads the claims only in the stages in which they matter.
func (r *replacement) observe(ctx context.Context, old predecessor) (stage, claimsState) {
	now := stageUnknown
	if pod, err := r.target.Pod(ctx, r.pod); err == nil || errors.Is(err, kubectl.ErrNotFound) {
		now = stageOf(pod, old.podUID)
	}
	r.Progress(activityOf(now, r.pod))
	if now != stageReady && now != stagePending {
		return now, claimsMayRemain
	}
	current := map[string]identity{}
	for _, each := range old.claims {
		current[each.name] = identify(ctx, r.target.Kubectl.Quiet(), "pvc", each.name)
	}
	return now, claimsStateOf(old.claims, current)
}

func activityOf(now stage, pod string) string {
	switch now {
	case stageUnknown:
		return "waiting for the Kubernetes API"
	case stageTerminating:
		return "waiting for the old pod " + pod + " to terminate"
	case stageJoining:
		return "waiting for " + pod + " to join"
	case stageReady:
		return "confirming the new member of " + pod
	}
	return "waiting for " + pod + " to start and join"
}

// confirmRejoin reports the result if the pod has a new voter. If the agent gives no answer, it selects another one
// for the next poll.
func (r *replacement) confirmRejoin(ctx context.Context, old predecessor) (bool, error) {
	reply := r.askSilently(ctx)
	if reply.Result == nil {
		pods, err := r.target.ActivePods(ctx)
		if err != nil {
			return false, cli.Failf("cannot list the pods in %s. %s", r.target.Place(), r.State())
		}
		r.target.AgentPods = site.Names(pods)
		return false, r.enter(ctx)
	}
	member, ok := newVoterOf(reply, old.member)
	if ok {
		r.SetResult(result{OK: true, Pod: r.pod, Member: member, OldMember: cli.Nullable(old.member)})
		r.Sayf("%s is a healthy voter, with the member ID %s.", r.pod, member)
	}
	return ok, nil
}

func (r *replacement) advise(ctx context.Context, now stage) {
	switch now {
	case stageTerminating:
		r.Sayf("%s is still terminating. Only if its node is permanently shut down, delete the node: kubectl delete node NODE", r.pod)
	case stageAbsent, stagePending:
		r.Sayf("%s has not started. Check the pod: %s", r.pod, r.target.Kubectl.Printed("describe", "pod", r.pod))
		if !r.needsNewVolume {
			r.Sayf("If its volume was lost with its node: %s", r.target.UsherCommand("replace", r.pod, "--new-volume"))
		}
	default:
		agent.ShowLastLog(ctx, r.Session, r.target.Site, r.pod)
	}
}
