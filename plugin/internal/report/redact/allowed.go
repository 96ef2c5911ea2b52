package redact

import (
	"regexp"
	"strings"
)

// paths compiles patterns for the path of a field. In them, a dot is literal, and N is the index in an array.
func paths(patterns ...string) *regexp.Regexp {
	return anyOf(strings.NewReplacer(".N.", `\.[0-9]+\.`, ".", `\.`).Replace(strings.Join(patterns, "|")))
}

var recordPaths = paths(
	"metadata.(name|uid|creationTimestamp)",
	"data.(claim|cluster-id|empty|endpoints|forgotten|left|marked|moved-away|others|owner|permit|replaced|restore|slots|snapshot|users)",
)

var claimPaths = paths(
	"metadata.(name|creationTimestamp|deletionTimestamp)",
	"spec.(storageClassName|volumeName)",
	"status.(phase|capacity.storage)",
)

// workloadPaths are the fields of a StatefulSet or a pod that are kept as they are. Annotations can hold a copy of the
// whole object, and the message of a terminated container can be the end of its log, so neither is here.
var workloadPaths = paths(
	"metadata.(name|namespace|uid|generation|creationTimestamp|deletionTimestamp|deletionGracePeriodSeconds)",
	"metadata.ownerReferences.N.(kind|name|uid)",
	"metadata.labels.(controller-revision-hash|helm%.sh/chart|app%.kubernetes%.io/(name|version|managed-by))",
	"metadata.annotations.etcd-usher%.io/(members|replica-count|agent-level)",
	"spec.(replicas|serviceName|podManagementPolicy|minReadySeconds|ordinals.start)",
	"spec.updateStrategy.(type|rollingUpdate.(partition|maxUnavailable))",
	"spec.persistentVolumeClaimRetentionPolicy.(whenDeleted|whenScaled)",
	"spec.volumeClaimTemplates.N.(metadata.name|spec.storageClassName|spec.resources.requests.storage)",
	"spec.(nodeName|hostNetwork|dnsPolicy|serviceAccountName|priorityClassName|terminationGracePeriodSeconds)",
	"spec.securityContext.(runAsUser|fsGroup)",
	"spec.volumes.N.(name|persistentVolumeClaim.claimName|secret.secretName|configMap.name|emptyDir.(medium|sizeLimit)|hostPath.path)",
	"spec.(initContainers|containers).N.(name|image|restartPolicy|resources.(limits|requests).(cpu|memory))",
	"spec.(initContainers|containers).N.(volumeMounts.N.(name|mountPath)|ports.N.containerPort)",
	"spec.(initContainers|containers).N.env.N.(name|valueFrom.(fieldRef.fieldPath|(secret|configMap)KeyRef.name))",
	"spec.(initContainers|containers).N.envFrom.N.(secret|configMap)Ref.name",
	"spec.(initContainers|containers).N.(startup|liveness|readiness)Probe.(httpGet.port|periodSeconds|timeoutSeconds|failureThreshold)",
	"status.(phase|reason|podIP|hostIP|startTime|observedGeneration)",
	"status.(replicas|(ready|current|updated|available)Replicas|(current|update)Revision)",
	"status.conditions.N.(type|status|reason|lastTransitionTime)",
	"status.(initContainerStatuses|containerStatuses).N.(name|imageID|ready|started|restartCount)",
	"status.(initContainerStatuses|containerStatuses).N.(state|lastState)."+
		"(waiting|running|terminated).(reason|exitCode|signal|startedAt|finishedAt)",
)

// The fields of a container that are kept only if they belong to one of the settings.
var (
	variablePaths = paths("spec.(initContainers|containers).N.env.N.value")
	argumentPaths = paths("spec.(initContainers|containers).N.(command|args).[0-9]+")
)

// settings are those of the agent and of etcd whose values are kept, as flags and as USHER_* or ETCD_* variables.
var settings = anyOf(strings.Fields(`
	name data-dir wal-dir plan-dir log-level log-format logger with-init listen endpoints remote-endpoints local-endpoint peer-url
	client-url bootstrap set-record expect-cluster-id etcd-version leave leave-timeout rejoin stale-data lost-data unreadable-data
	keep-archives min-voters ghost-after orphan-after janitor-after promote-orphans promote-samples restart-hung-after leader-disk
	leader-preference leader-side enable-auth cacert cert tls-server-name defrag-at shrink-at restore-from restore-bump s3-endpoint
	s3-region s3-addressing s3-identity snapshot-at snapshot-changes snapshot-compress snapshot-every snapshot-keep
	snapshot-keep-for snapshot-namespace snapshot-to listen-peer-urls listen-client-urls listen-metrics-urls advertise-client-urls
	initial-advertise-peer-urls initial-cluster initial-cluster-state heartbeat-interval election-timeout snapshot-count
	quota-backend-bytes max-request-bytes max-learners auto-compaction-mode auto-compaction-retention feature-gates
	strict-reconfig-check force-new-cluster pre-vote auto-tls peer-auto-tls client-cert-auth peer-client-cert-auth cert-file
	peer-cert-file trusted-ca-file peer-trusted-ca-file peer-cert-allowed-cn peer-cert-allowed-hostname
`)...)
