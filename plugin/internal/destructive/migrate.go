package destructive

import (
	"context"
	"slices"
	"time"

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

// DeleteObjects deletes objects that are given as KIND/NAME, in that order. A missing one is no error.
func DeleteObjects(client kubectl.Client, objects []string) Call {
	return Call{client, slices.Concat([]string{"delete"}, objects, []string{"--ignore-not-found"})}
}

// UninstallRelease runs this Helm program in the client's context and namespace, which must both be set. It waits until
// the release's objects are gone.
func UninstallRelease(ctx context.Context, helm string, client kubectl.Client, release string, limit time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	args := []string{"--kube-context", client.Context, "-n", client.Namespace, "uninstall", release, "--wait"}
	_, err := kubectl.Process{Program: helm, Args: args}.Output(ctx)
	return err
}
