package destructive

import "etcd-usher/plugin/internal/site"

// RestoreSourceVariable names the snapshot from which an agent bootstraps a cluster.
const RestoreSourceVariable = "USHER_RESTORE_FROM"

// SetRestoreSource sets RestoreSourceVariable in the agent's containers. A change of the pod template restarts all pods
// that exist.
func SetRestoreSource(where site.Site, location string) Call {
	return Call{where.Kubectl, []string{"set", "env", "statefulset", where.Set, "-c", "usher*", RestoreSourceVariable + "=" + location}}
}

// PermitRestore writes the permit with which starting agents archive the data of this cluster, and bootstrap a new one
// from RestoreSourceVariable. The ID becomes part of a YAML document, so the caller has to check it.
func PermitRestore(where site.Site, record, clusterID string) Call {
	return Call{where.Kubectl, []string{"patch", "configmap", record, "--type=merge", "-p", "data: {permit: restore=" + clusterID + "}"}}
}
