package status

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"etcd-usher/plugin/internal/etcdflags"
	"etcd-usher/plugin/internal/pair"
	"etcd-usher/plugin/internal/site"
)

const (
	// outdatedSuffix marks an entry of the inventory: the Secret's version, and the pods that started before its last rotation.
	outdatedSuffix = ".outdated-pods"
	// unjoinedTarget is the state of a target whose agents may not have been started.
	unjoinedTarget = "is the target of a migration, and has recorded no cluster yet"
)

// procedure is one that was begun, and is not finished. Its name is released.
type procedure struct {
	Name  string `json:"name"`
	Set   string `json:"statefulset"`
	State string `json:"state"`
	Next  string `json:"next"`
}

// setFacts is one StatefulSet. Whatever was not read is empty, and shows no procedure.
type setFacts struct {
	where     site.Site
	set       *appsv1.StatefulSet
	pods      []corev1.Pod
	claims    []corev1.PersistentVolumeClaim
	record    map[string]string
	inventory map[string]string
	keys      map[string][]string // by Secret
}

// mayBeMigrating is true if the set record can show a migration.
func (f setFacts) mayBeMigrating() bool {
	return site.SignalName(f.set) != "" || f.set.Annotations[site.FullSizeAnnotation] != "" || site.Replicas(f.set) == 0
}

// rotatedSecrets returns those of which a rotation has ever begun.
func (f setFacts) rotatedSecrets() []string {
	return slices.DeleteFunc([]string{f.set.Name + "-ca", f.set.Name + "-auth"}, func(name string) bool { return f.inventory[name+outdatedSuffix] == "" })
}

func (f setFacts) unfinished() []procedure {
	found := slices.Concat(f.growth(), f.caRotation(), f.passwordChange(), f.migration())
	if len(found) == 0 {
		found = f.rollout() // the other procedures restart the pods themselves
	}
	if len(f.rollout()) == 0 { // closing plaintext during a rollout would cut the older pods off
		found = append(found, f.plaintext()...)
	}
	for i := range found {
		found[i].Set = f.set.Name
	}
	return found
}

func one(name, state, next string) []procedure {
	return []procedure{{Name: name, State: state, Next: next}}
}

func (f setFacts) migration() []procedure {
	isTarget, hasPods := site.SignalName(f.set) != "", site.Replicas(f.set) > 0
	switch {
	case f.record == nil:
		return nil
	case f.record["moved-away"] == "true" && !hasPods:
		return one("migration", "has no members, because they have migrated to another site", f.afterMigratingAway(isTarget))
	case isTarget && f.record["cluster-id"] == "":
		return one("migration", unjoinedTarget, "run `"+f.migrateCommand()+"`")
	case f.record["others"] == "true" && hasPods: // the annotation may be from an earlier migration
		return one("migration", "shares its cluster with another site",
			"if that is a migration, repeat its `kubectl usher migrate`, with --back if you were rolling it back")
	case isTarget && f.record["others"] == "false":
		return one("migration", "has all members, but no upgrade reaches its pods while its values have `join`",
			"run `kubectl usher merge-values FILE --remove join`, and upgrade the release")
	}
	return nil
}

// afterMigratingAway offers both steps to a target, because one that was rolled back looks like one that has migrated on.
func (f setFacts) afterMigratingAway(isTarget bool) string {
	deletion := "follow " + pair.ManualDeletion
	if site.IsChart(f.set) {
		deletion = "run `" + pair.Pair{Source: f.where, Target: f.otherSite("TARGET_CONTEXT")}.UsherCommand("delete-source") + "`"
	}
	if isTarget {
		return "to migrate to it again, run `" + f.migrateCommand() + "`. To delete it, " + deletion
	}
	return "to delete it, " + deletion
}

// migrateCommand has this StatefulSet as its target.
func (f setFacts) migrateCommand() string {
	return pair.Pair{Source: f.otherSite("SOURCE_CONTEXT"), Target: f.where}.UsherCommand("migrate")
}

// otherSite has a placeholder, because a context's name exists only in the user's kubeconfig.
func (f setFacts) otherSite(placeholder string) site.Site {
	return site.Site{Kubectl: f.where.Kubectl.In(placeholder, ""), Set: site.DefaultSet}
}

func (f setFacts) hasOutdatedPod(secret string) bool {
	listed := strings.Fields(f.inventory[secret+outdatedSuffix])
	return slices.ContainsFunc(f.pods, func(pod corev1.Pod) bool { return slices.Contains(listed, string(pod.UID)) })
}

// caRotation only advises: the agent refuses a phase that is out of order (agent/secrets/rules/README.md, Rotation).
func (f setFacts) caRotation() []procedure {
	secret := f.set.Name + "-ca"
	keys, isRead := f.keys[secret]
	last, next := "finish", ""
	if slices.Contains(keys, "next.crt") {
		last, next = "trust", "sign"
	} else if slices.Contains(keys, "previous.crt") {
		last, next = "sign", "finish"
	}
	switch {
	case isRead && f.hasOutdatedPod(secret):
		return one("rotate-ca", "has not restarted all pods in the phase `"+last+"` of a CA rotation", "run `"+f.command("rotate-ca", last)+"`")
	case next != "":
		return one("rotate-ca", "has completed the phase `"+last+"` of a CA rotation",
			"give the clients the current certificates, and run `"+f.command("rotate-ca", next)+"`")
	}
	return nil
}

func (f setFacts) passwordChange() []procedure {
	if !slices.Contains(f.keys[f.set.Name+"-auth"], "password.previous") {
		return nil
	}
	user := cmp.Or(site.AgentVariable(f.set, "USHER_USER"), "root")
	return one("change-password", "still has the previous password of "+user, "run `"+f.command("change-password", user)+"`")
}

// growth finds a claim that is larger than its template, so that a new pod would get a smaller volume.
func (f setFacts) growth() []procedure {
	for _, template := range f.set.Spec.VolumeClaimTemplates {
		for _, claim := range f.claims {
			size, wanted := claim.Spec.Resources.Requests.Storage(), template.Spec.Resources.Requests.Storage()
			if isPodOf(claim.Name, template.Name+"-"+f.set.Name) && size.Cmp(*wanted) > 0 && f.hasPod(claim.Name[len(template.Name)+1:]) {
				return one("grow", fmt.Sprintf("gives new pods volumes of %s, but %s has %s", wanted, claim.Name, size),
					"if you want smaller volumes, replace the remaining members (docs/storage.md). If you were growing them, run `"+f.command("grow", size.String(), "--volume", template.Name)+"`")
			}
		}
	}
	return nil
}

func (f setFacts) hasPod(name string) bool {
	return slices.ContainsFunc(f.pods, func(pod corev1.Pod) bool { return pod.Name == name })
}

func (f setFacts) plaintext() (found []procedure) {
	etcd := site.Container(&f.set.Spec.Template.Spec, "etcd")
	if etcd == nil || !site.IsChart(f.set) {
		return nil
	}
	condition := map[string]string{"peer": "the members of every site have their certificates", "client": "every client uses https"}
	for _, port := range etcdflags.OfContainer(etcd, nil).PlaintextBesideTLS() {
		found = append(found, one("enable-tls", "has certificates, and accepts plaintext on its "+port+" port",
			"if you are enabling TLS, and "+condition[port]+", upgrade the release with tls."+port+".keepPlaintext=false (docs/tls.md)")...)
	}
	return found
}

// rollout ignores a StatefulSet that is only being scaled, and one whose status is outdated.
func (f setFacts) rollout() []procedure {
	current := f.set.Status.UpdateRevision
	outdated := slices.DeleteFunc(slices.Clone(f.pods), func(pod corev1.Pod) bool {
		revision := pod.Labels[appsv1.ControllerRevisionHashLabelKey]
		return revision == "" || revision == current
	})
	if current == "" || len(outdated) == 0 || f.set.Status.ObservedGeneration != f.set.Generation {
		return nil
	}
	state := "has not restarted " + strings.Join(site.Names(outdated), ", ") + " since its last upgrade"
	if f.set.Spec.UpdateStrategy.Type == appsv1.OnDeleteStatefulSetStrategyType {
		return one("rollout", state, "delete those pods one at a time, each when all others are ready")
	}
	return one("rollout", state, "wait with `"+f.where.Kubectl.Printed("rollout", "status", "statefulset/"+f.set.Name)+"`")
}

func (f setFacts) command(words ...string) string { return f.where.UsherSetCommand(words...) }
