package migrate

import (
	"fmt"
	"slices"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"etcd-usher/plugin/internal/backup"
	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/site"
)

const snapshotAdvice = "Add --snapshot FILE for an unencrypted one on this machine, or take one yourself and add --snapshot none. " +
	cli.NothingChanged

// defaultSnapshot chooses where the snapshot goes without --snapshot. The data of a source that encrypts its backups
// must not reach this machine. `sidecar` is nil for a source without the agent.
func defaultSnapshot(sidecar *corev1.Container, importsRecipients bool, now time.Time) (snapshotDestination, error) {
	hasVariable := sidecar != nil && (importsRecipients || definesRecipients(sidecar))
	hasFlag := sidecar != nil && strings.Contains(strings.Join(sidecar.Args, " "), "--snapshot-recipients")
	if !hasVariable && !hasFlag {
		return snapshotDestination{file: "etcd-before-the-move-" + now.Format("20060102-150405") + ".db"}, nil
	}
	// A command in the pod gets the container's variables, but not its flags. With only the flag, it would not encrypt.
	location := site.Variable(sidecar, "USHER_SNAPSHOT_TO")
	if !hasVariable || !backup.IsLocation(location) || strings.Contains(location, "$(") {
		return snapshotDestination{}, cli.Refusef("the source encrypts its snapshots, but its `env` names no location for one. %s", snapshotAdvice)
	}
	return snapshotDestination{location: location}, nil
}

// definesRecipients is also true for a variable whose value is a reference.
func definesRecipients(sidecar *corev1.Container) bool {
	return slices.ContainsFunc(sidecar.Env, func(variable corev1.EnvVar) bool { return variable.Name == "USHER_SNAPSHOT_RECIPIENTS" })
}

// setsRecipients matches the end of a key, because envFrom can add any prefix.
func setsRecipients(data map[string]string) bool {
	for key, value := range data {
		if strings.HasSuffix(key, "RECIPIENTS") && value != "" {
			return true
		}
	}
	return false
}

type objectName struct{ kind, name string }

// importedObjects returns the ConfigMaps of the container's envFrom, and then its Secrets.
func importedObjects(container *corev1.Container) []objectName {
	var configMaps, secrets []objectName
	for _, from := range container.EnvFrom {
		if from.ConfigMapRef != nil {
			configMaps = append(configMaps, objectName{"configmap", from.ConfigMapRef.Name})
		}
		if from.SecretRef != nil {
			secrets = append(secrets, objectName{"secret", from.SecretRef.Name})
		}
	}
	return append(configMaps, secrets...)
}

// smallerRevisionWarning is empty unless the target's release has a revision with fewer replicas than it is about to run.
func smallerRevisionWarning(target *appsv1.StatefulSet, members int) string {
	rendered, isRelease := parseCount(target.Annotations[site.ReplicaCountAnnotation])
	if site.SignalName(target) == "" {
		rendered = site.Replicas(target) // join.deferStart renders 0 replicas, whatever replicaCount is
	}
	if !isRelease || rendered >= members {
		return ""
	}
	return fmt.Sprintf("WARNING: the release of %s was rendered with %d replicas. A `helm rollback` to that revision, or a sync of those "+
		"values, would scale it back to %d. To prevent that, install it with join.waitForMigration=true and replicaCount=%d "+
		"(docs/migration-details.md).", target.Name, rendered, rendered, members)
}
