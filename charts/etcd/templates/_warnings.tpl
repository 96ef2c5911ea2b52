{{- /* The warnings at the top of NOTES.txt, the most urgent first. Each is one line here, and may be followed by an indented command. */}}
{{- define "etcd.warnings" -}}
{{- range list "etcd.upgradeWarnings" "etcd.dataWarnings" "etcd.accessWarnings" "etcd.applicationWarnings" "etcd.settingWarnings" }}
{{ include . $ }}
{{- end }}
{{- end }}

{{- /* What this install or upgrade does to a cluster that exists. */}}
{{- define "etcd.upgradeWarnings" -}}
{{- $ns := .Release.Namespace }}
{{- $replicas := include "etcd.replicas" . | atoi }}
{{- with lookup "apps/v1" "StatefulSet" $ns (include "etcd.fullname" .) }}
{{- $isUnchanged := eq (dig "metadata" "annotations" "etcd-usher.io/replica-count" "" .) (toString $replicas) }}
{{- if and $isUnchanged (gt (int .spec.replicas) $replicas) }}
WARNING: this upgrade removes {{ sub .spec.replicas $replicas }} of the {{ int .spec.replicas }} members, because replicaCount is still {{ $replicas }}. To get them back, upgrade with replicaCount={{ int .spec.replicas }}.
{{- end }}
{{- end }}
{{- $running := include "etcd.runningPodSpec" . }}
{{- $ended := list }}
{{- range $variable, $what := dict "USHER_SNAPSHOT_TO" "backups" "USHER_SNAPSHOT_RECIPIENTS" "the encryption of backups" "USHER_PASSWORD_FILE" "the agents' login" }}
{{- if and (contains $variable $running) (not (contains $variable (include "etcd-usher.env" $))) }}
WARNING: this upgrade ends {{ $what }}.
{{- $ended = append $ended $what }}
{{- end }}
{{- end }}
{{- if $ended }}
If your values file is incomplete, correct it, and upgrade again. This shows the previous values:
  helm -n {{ $ns }} get values {{ .Release.Name }} --revision {{ sub .Release.Revision 1 }}
{{- end }}
{{- if and (include "etcd.awaitsMigration" .) (not (include "etcd.migrationSignal" .)) }}
WARNING: this revision has 0 replicas, so a later rollback to it stops all members. Install with join.waitForMigration=true instead.
{{- end }}
{{- with and .Release.IsInstall .Values.usher.api (include "etcd.recorded" (list . "cluster-id")) }}
WARNING: an earlier release left the cluster {{ . }}. If its volumes were deleted, the pods wait for it. Only if that cluster is permanently gone, permit a new one. Replace CLUSTER_ID with that ID:
  kubectl -n {{ $ns }} patch configmap {{ include "etcd-usher.setRecordName" $ }} --type=merge -p '{"data":{"permit":"forget=CLUSTER_ID"}}'
{{- end }}
{{- if and (not (include "etcd.separatesNodes" .)) (include "etcd.running" . | fromJson).repeatsNodeKey }}
WARNING: repeat this upgrade now. The release had two topology constraints for nodes, and Helm may have removed both. Otherwise, the next upgrade can restart the pods again.
{{- end }}
{{- end }}

{{- /* Values that can cost data or backups. */}}
{{- define "etcd.dataWarnings" -}}
{{- if not .Values.persistence.enabled }}
WARNING: persistence is off. All data is lost when all pods stop at the same time, or when you scale to 0. A deleted pod is replaced by a new member. To keep data, install with persistence.enabled=true.
{{- else if eq .Values.persistence.retentionPolicy.whenScaled "Delete" }}
WARNING: persistence.retentionPolicy.whenScaled is Delete. Scaling to 0 deletes ALL data. A scale-down deletes its volumes even if the remaining pods are down, which loses all writes since they stopped. Set it to Retain.
{{- end }}
{{- if hasPrefix "once:" .Values.usher.bootstrap }}
WARNING: usher.bootstrap is {{ .Values.usher.bootstrap }}, so that pod can bootstrap a second cluster if it loses its volume while all other pods are down. Once the cluster is running, upgrade with usher.bootstrap=never.
{{- end }}
{{- with include "etcd.unsharedBackupMode" . }}
WARNING: the backup claim {{ tpl $.Values.snapshots.existingClaim $ }} is {{ . }}, so not all pods can mount it, and the others cannot start. Set snapshots.existingClaim to a ReadWriteMany claim, or back up to S3 (docs/s3.md).
{{- end }}
{{- if eq .Values.podManagementPolicy "OrderedReady" }}
WARNING: podManagementPolicy is OrderedReady. If a volume is lost while the other pods are down, its pod cannot rejoin automatically. Parallel avoids this.
{{- end }}
{{- if not .Values.usher.api }}
WARNING: usher.api is false, so the agent cannot tell a scale-down from a restart. A scale-down removes a member only with usher.leave=always, or if you first run `kubectl exec POD -c usher -- etcd-usher leave`.
{{- end }}
{{- end }}

{{- /* The access mode of a backup claim that several nodes cannot share. The claim is read only where Helm has needed that permission anyway,
to grant it to the agent: a forbidden `lookup` fails the upgrade. */}}
{{- define "etcd.unsharedBackupMode" -}}
{{- $mayRead := and .Values.rbac.create .Values.usher.api (ne (toString .Values.checkUpgrade) "false") }}
{{- if and $mayRead .Values.snapshots.existingClaim (gt (include "etcd.replicas" . | atoi) 1) }}
{{- with lookup "v1" "PersistentVolumeClaim" .Release.Namespace (tpl .Values.snapshots.existingClaim .) }}
{{- if not (has "ReadWriteMany" .spec.accessModes) }}{{ first .spec.accessModes }}{{ end }}
{{- end }}
{{- end }}
{{- end }}

{{- /* Values that give others access to the data. */}}
{{- define "etcd.accessWarnings" -}}
{{- $tls := .Values.tls }}
{{- if regexMatch "(^|/)ghcr.io/etcd-usher/etcd-usher[:@]" (include "etcd-usher.image" .) }}
WARNING: {{ include "etcd-usher.image" . }} is not published by this project, which does not own that name. Whoever registers it can run code with access to your data. Upgrade with usher.image.repository set to the image of a release (docs/releasing.md) or of `make image`, and delete pods in ImagePullBackOff.
{{- end }}
{{- range $key, $service := dict "service" .Values.service "service.perPod" (ternary .Values.service.perPod dict .Values.service.perPod.enabled) }}
{{- if and $service (include "etcd.mayBePublic" $service) }}
WARNING: {{ $key }}.type is {{ $service.type }}, so etcd may be reachable from the internet.
{{- if not (or $.Values.auth.enabled (and $tls.client.clientCertAuth (not $tls.client.keepPlaintext))) }} Any client that reaches it can read and change all data.{{ end }}
{{- if and (eq $key "service.perPod") (not (and $tls.peer.enabled $tls.peer.clientCertAuth (not $tls.peer.keepPlaintext))) }} The peer port accepts any connection.{{ end }}
{{- if eq $service.type "NodePort" }} Restrict the node ports with a firewall.
{{- else }} Set {{ $key }}.loadBalancerSourceRanges, or add your cloud's annotation for internal load balancers to {{ $key }}.annotations (README.md, "Moving to another cluster").
{{- end }}
{{- end }}
{{- end }}
{{- if and .Values.auth.enabled (not .Values.auth.autoEnable) (not .Values.join.endpoints) }}
WARNING: unless you have enabled authentication in etcd, every client can read and change all data, and `helm test` fails. After the rollout, once all clients have credentials, upgrade with auth.autoEnable=true. A rollback to these values does not disable authentication: that takes `etcdctl auth disable` (docs/tls.md, "Roll back").
{{- end }}
{{- range $which := list "peer" "client" }}
{{- if (get $tls $which).keepPlaintext }}
WARNING: etcd still accepts plaintext on its {{ $which }} port. When the rollout is complete{{ if eq $which "client" }} and all clients use TLS{{ end }}, upgrade with tls.{{ $which }}.keepPlaintext=false (docs/tls.md).
{{- end }}
{{- end }}
{{- with .Values.restore.decryptionKeySecret }}
WARNING: the Secret {{ tpl . $ }} holds the private key of your backups, under the name `key`. When all pods are ready, delete it:
  kubectl -n {{ $.Release.Namespace }} delete secret {{ tpl . $ }} --ignore-not-found
{{- end }}
{{- end }}

{{- /* Values that do not do what they seem to. */}}
{{- define "etcd.settingWarnings" -}}
{{- $retention := include "etcd.retention" . }}
{{- if not (or (regexMatch "[1-9]" $retention) (include "etcd.setsFlag" (list . "auto-compaction-retention")) .Values.extraEnvFrom) }}
WARNING: auto-compaction is off. Unless a client compacts the history, as kube-apiserver does, the database grows until etcd refuses writes ("database space exceeded"). Set autoCompaction.retention, such as 1h.
{{- else if and (eq .Values.autoCompaction.mode "periodic") (regexMatch "^[0-9]+$" $retention) (ge (atoi $retention) 100) }}
WARNING: etcd reads autoCompaction.retention as {{ $retention }} hours, so it compacts nothing for {{ div $retention 24 }} days. To keep {{ $retention }} revisions, set autoCompaction.mode=revision. To keep a period, give its unit, such as 1h.
{{- end }}
{{- if and .Values.metrics.prometheusRule.enabled (not .Values.metrics.podMonitor.enabled) (not .Values.metrics.serviceMonitor.enabled) }}
WARNING: the alerts are installed without a monitor. Unless Prometheus scrapes these pods in another way, set metrics.podMonitor.enabled=true.
{{- end }}
{{- end }}
