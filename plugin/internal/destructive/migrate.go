package destructive

import (
	"slices"

	"etcd-usher/plugin/internal/kubectl"
)

// DeletePods is DeletePod for several pods in one call.
func DeletePods(client kubectl.Client, names []string) Call {
	return Call{client, slices.Concat([]string{"delete", "pod"}, names, []string{"--ignore-not-found", "--wait=false"})}
}

// DeleteSignal deletes the ConfigMap without which the pods of a migration's target cannot start, or restart.
func DeleteSignal(client kubectl.Client, name string) Call {
	return Call{client, []string{"delete", "configmap", name, "--ignore-not-found"}}
}
