// Package destructive has every call of kubectl that deletes an object, or makes Kubernetes stop a pod. docs/audit.md
// lists each caller with its guard and its test.
//
// The functions decide nothing. After an error the outcome is unknown, so set the session's state before the call.
package destructive

import (
	"context"
	"strconv"

	"etcd-usher/plugin/internal/kubectl"
	"etcd-usher/plugin/internal/site"
)

// Call is one destructive call that has not been made yet.
type Call struct {
	client kubectl.Client
	args   []string
}

// Run makes the call.
func (c Call) Run(ctx context.Context) error { return c.client.Destroy(ctx, c.args...) }

// Rehearse lets the API server check the permissions and the admission of the call, and changes nothing.
func (c Call) Rehearse(ctx context.Context) error {
	return c.client.Destroy(ctx, append(c.args[:len(c.args):len(c.args)], "--dry-run=server")...)
}

// String is the command as a user would type it.
func (c Call) String() string { return c.client.Printed(c.args...) }

// Scale sets the number of replicas of the site's StatefulSet.
func Scale(where site.Site, replicas int) Call {
	return Call{where.Kubectl, []string{"scale", "statefulset", where.Set, "--replicas=" + strconv.Itoa(replicas)}}
}

// DeletePod requests the deletion of a pod, and does not wait for it. A missing pod is no error.
func DeletePod(client kubectl.Client, name string) Call {
	return Call{client, []string{"delete", "pod", name, "--ignore-not-found", "--wait=false"}}
}

// DeletePodAndWait is DeletePod, but its Run returns only when the pod is gone.
func DeletePodAndWait(client kubectl.Client, name string) Call {
	return Call{client, []string{"delete", "pod", name, "--ignore-not-found"}}
}
