package replace

import (
	"encoding/json"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"etcd-usher/plugin/internal/agent"
	"etcd-usher/plugin/internal/site"
)

// identity tells apart the objects that have had the same name. The zero value means that the read has failed.
type identity struct {
	isKnown bool
	uid     types.UID // empty if no object has the name
}

// claim is a PersistentVolumeClaim that the replacement deletes.
type claim struct {
	name string
	uid  types.UID
}

// predecessor is what the new pod and its member must differ from. After --wait, none of it is known.
type predecessor struct {
	member string // empty if the pod had none
	podUID types.UID
	claims []claim
}

// plan is the agent's answer to a dry run.
type plan struct {
	token  string // makes the agent refuse if the pod's member has changed since
	member string // empty if the pod has none
}

// planOf returns the plan, or else the name of the field that is missing or invalid.
func planOf(reply agent.Reply) (found plan, invalidField string) {
	var fields map[string]json.RawMessage
	if reply.Decode(&fields) != nil || json.Unmarshal(fields["plan"], &found.token) != nil || !agent.IsWord(found.token) {
		return plan{}, "plan"
	}
	if json.Unmarshal(fields["member"], &found.member) != nil { // null is valid, and absence is not
		return plan{}, "member"
	}
	return found, ""
}

// claimNamesOf returns only claims that the StatefulSet creates again. Any other claim of the pod may be shared.
func claimNamesOf(set *appsv1.StatefulSet, pod string) []string {
	var names []string
	for _, template := range set.Spec.VolumeClaimTemplates {
		names = append(names, template.Name+"-"+pod)
	}
	return names
}

// mayDelete is the guard of the pod and its claims. kubectl deletes by name, so the agent's answer that the pod has no
// member is valid only if the pod was not recreated during the call.
func mayDelete(removal agent.Reply, podBefore, podAfter identity) bool {
	return removal.OK && podBefore.isKnown && podBefore == podAfter
}

// stage is how far the new pod has come.
type stage int

const (
	stageUnknown stage = iota
	stageTerminating
	stageAbsent
	stagePending
	stageJoining
	stageReady
)

// stageOf takes nil for a pod that does not exist.
func stageOf(pod *corev1.Pod, oldUID types.UID) stage {
	switch {
	case pod == nil:
		return stageAbsent
	case oldUID != "" && pod.UID == oldUID:
		return stageTerminating
	case site.IsReady(pod):
		return stageReady
	case pod.Status.Phase == corev1.PodRunning:
		return stageJoining
	}
	return stagePending
}

// claimsState is what has become of the deleted claims.
type claimsState int

const (
	claimsMayRemain claimsState = iota // an old claim exists, or could not be read
	claimsMissing                      // all old claims are gone, and one has no successor yet
	claimsRenewed                      // also if no claim was deleted
)

// claimsStateOf compares each deleted claim with the object that now has its name.
func claimsStateOf(deleted []claim, current map[string]identity) claimsState {
	state := claimsRenewed
	for _, old := range deleted {
		switch now := current[old.name]; {
		case !now.isKnown || now.uid == old.uid:
			return claimsMayRemain
		case now.uid == "":
			state = claimsMissing
		}
	}
	return state
}

// pollsBeforeNewPod gives the StatefulSet controller time to create a missing claim.
const pollsBeforeNewPod = 10

// needsNewPod is the guard of a repeated deletion of the pod. Before Kubernetes 1.27, the controller creates a claim
// only together with a pod. A pod that lacks its claim has never run, so it has no member and no data.
//
// `polls` is the number of consecutive polls that have found such a pod. The function returns its next value.
func needsNewPod(now stage, claims claimsState, polls int) (isNeeded bool, nextPolls int) {
	if now != stagePending || claims != claimsMissing {
		return false, 0
	}
	polls++
	return polls%(pollsBeforeNewPod+1) == pollsBeforeNewPod, polls
}

// newVoterOf returns the ID of the pod's member if that is a healthy voter, and not the old member.
func newVoterOf(reply agent.Reply, oldMember string) (string, bool) {
	var fields struct {
		Member string `json:"member"`
		State  string `json:"member_state"`
	}
	if reply.Decode(&fields) != nil || fields.State != "voter" || !agent.IsWord(fields.Member) || fields.Member == oldMember {
		return "", false
	}
	return fields.Member, true
}
