package destructive

// This file has the calls of replace, approve, grow, rotate-ca and change-password.

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/kubectl"
	"etcd-usher/plugin/internal/site"
)

// DeleteClaims requests the deletion of PersistentVolumeClaims with their data, and does not wait for it. Kubernetes
// keeps a claim until its pod is gone. A missing claim is no error.
func DeleteClaims(client kubectl.Client, names []string) Call {
	return Call{client, slices.Concat([]string{"delete", "pvc"}, names, []string{"--ignore-not-found", "--wait=false"})}
}

// SetPermits replaces all permits in the set record, if that still has this resource version. A permit lets an agent
// archive its data or remove a member.
func SetPermits(client kubectl.Client, configMap, resourceVersion string, permits []string) Call {
	patch := fmt.Sprintf(`{"metadata":{"resourceVersion":%s},"data":{"permit":%s}}`,
		jsonText(&resourceVersion), jsonText(cli.Nullable(strings.Join(permits, ","))))
	return Call{client, []string{"patch", "configmap", configMap, "--type=merge", "-p", patch}}
}

// ExpandClaims requests this size for PersistentVolumeClaims. They cannot shrink again.
func ExpandClaims(client kubectl.Client, names []string, size string) Call {
	patch := fmt.Sprintf(`{"spec":{"resources":{"requests":{"storage":%s}}}}`, jsonText(&size))
	return Call{client, slices.Concat([]string{"patch", "pvc"}, names, []string{"-p", patch})}
}

// RestartForSecret starts a rollout, unless the pod template has this version of the Secret already.
func RestartForSecret(where site.Site, secretVersion string) Call {
	patch := fmt.Sprintf(`{"spec":{"template":{"metadata":{"annotations":{"etcd-usher.io/secret-version":%s}}}}}`, jsonText(&secretVersion))
	return Call{where.Kubectl, []string{"patch", "statefulset", where.Set, "-p", patch}}
}

// DropPreviousPassword removes the agents' previous password, if the Secret still has this resource version.
func DropPreviousPassword(client kubectl.Client, secret, resourceVersion string) Call {
	patch := fmt.Sprintf(`{"metadata":{"resourceVersion":%s},"data":{"password.previous":null}}`, jsonText(&resourceVersion))
	return Call{client, []string{"patch", "secret", secret, "--type=merge", "-p", patch}}
}

// DeleteJob requests the deletion of a Job with its pods, and does not wait for it.
func DeleteJob(client kubectl.Client, name string) Call {
	return Call{client, []string{"delete", "job", name, "--wait=false"}}
}

// ErrOwnersLost means that the StatefulSet was recreated, and that kubectl now owns all its fields.
var ErrOwnersLost = errors.New("cannot restore the owners of the StatefulSet's fields")

// RecreateStatefulSet deletes the site's StatefulSet, and creates it from the manifest. Its pods and claims remain.
//
// The creator of an object owns all its fields, so a later server-side apply could neither change nor remove them. The
// function therefore restores managedFields, a JSON array. A repeated command would know neither that array nor the
// manifest, so nothing interrupts the function once it has begun.
func RecreateStatefulSet(ctx context.Context, where site.Site, manifest, managedFields []byte) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	client := where.Kubectl
	if err := client.DestroyUninterrupted(ctx, manifest, "replace", "--force", "--cascade=orphan", "--timeout=2m", "-f", "-"); err != nil {
		return err
	}
	patch := fmt.Sprintf(`{"metadata":{"managedFields":%s}}`, managedFields)
	err := client.DestroyUninterrupted(ctx, nil, "patch", "statefulset", where.Set, "--request-timeout=1m", "--type=merge", "-p", patch)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrOwnersLost, err)
	}
	return nil
}

// jsonText returns a JSON string, or null for nil.
func jsonText(text *string) []byte {
	data, _ := json.Marshal(text) // this cannot fail for a string
	return data
}
