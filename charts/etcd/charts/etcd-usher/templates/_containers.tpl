{{- /* Variables that settings may refer to. They come first in every list, because Kubernetes expands only earlier
ones. */}}
{{- define "etcd-usher.podEnv" -}}
- name: POD_NAME
  valueFrom: {fieldRef: {fieldPath: metadata.name}}
- name: POD_NAMESPACE
  valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
- name: POD_UID
  valueFrom: {fieldRef: {fieldPath: metadata.uid}}
# The ordinal; empty before Kubernetes 1.28.
- name: POD_INDEX
  valueFrom: {fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}}
{{- $s := include "etcd-usher.settings" . | fromYaml }}
{{- if contains "$(POD_IP)" (print $s.peerUrl $s.clientUrl) }}
- name: POD_IP
  valueFrom: {fieldRef: {fieldPath: status.podIP}}
{{- end }}
{{- end }}

{{- /* The environment of the launcher, in etcd's container. */}}
{{- define "etcd-usher.launcherEnv" -}}
{{- $s := include "etcd-usher.settings" . | fromYaml -}}
{{ include "etcd-usher.podEnv" . }}
- {name: USHER_PLAN_DIR, value: {{ $s.planDir | quote }}}
- {name: USHER_LEAVE_TIMEOUT, value: {{ printf "%ds" (int $s.leaveTimeoutSeconds) | quote }}}
{{- end }}

{{- /* All settings, shared by init and sidecar; each uses those it knows. Unset values are omitted, so that the agent's
defaults apply. */}}
{{- define "etcd-usher.env" -}}
{{- $s := include "etcd-usher.settings" . | fromYaml -}}
{{- $settings := list
    (list "NAME" $s.name)
    (list "PEER_URL" $s.peerUrl)
    (list "CLIENT_URL" $s.clientUrl)
    (list "ENDPOINTS" (join "," $s.endpoints))
    (list "REMOTE_ENDPOINTS" (join "," $s.remoteEndpoints))
    (list "LOCAL_ENDPOINT" $s.localEndpoint)
    (list "INITIAL_CLUSTER_TOKEN" $s.token)
    (list "DATA_DIR" $s.dataDir)
    (list "WAL_DIR" $s.walDir)
    (list "PLAN_DIR" $s.planDir)
    (list "ETCD_VERSION" $s.etcdVersion)
    (list "LISTEN" (printf ":%d" (int $s.port)))
    (list "BOOTSTRAP" $s.bootstrap)
    (list "RESTORE_FROM" $s.restoreFrom)
    (list "RESET_ROOT_PASSWORD" (ternary "true" "" $s.resetRootPassword))
    (list "DECRYPTION_KEY" (ternary "" "/etc/etcd-usher/decryption/key" (empty $s.decryptionKeySecret)))
    (list "EXPECT_CLUSTER_ID" $s.expectClusterId)
    (list "SET_RECORD" (ternary (printf "configmap:%s" (include "etcd-usher.setRecordName" .)) "" $s.api))
    (list "CACERT" $s.tls.cacert)
    (list "CERT" $s.tls.cert)
    (list "KEY" $s.tls.key)
    (list "TLS_SERVER_NAME" $s.tls.serverName)
    (list "USER" $s.user)
    (list "PASSWORD_FILE" $s.passwordFile)
    (list "ENABLE_AUTH" (ternary "true" "" $s.enableAuth))
    (list "REMOTE_CACERT" $s.remoteTls.cacert)
    (list "REMOTE_CERT" $s.remoteTls.cert)
    (list "REMOTE_KEY" $s.remoteTls.key)
    (list "REMOTE_TLS_SERVER_NAME" $s.remoteTls.serverName)
    (list "REMOTE_USER" $s.remoteUser)
    (list "REMOTE_PASSWORD_FILE" $s.remotePasswordFile)
    (list "LEAVE" $s.leave)
    (list "LEAVE_TIMEOUT" (printf "%ds" (int $s.leaveTimeoutSeconds)))
    (list "LEADER_PREFERENCE" (join "," $s.leaderPreference))
    (list "LEADER_SIDE" $s.leaderSide)
    (list "LEADER_DISK" $s.leaderDisk)
    (list "REJOIN" $s.rejoin)
    (list "STALE_DATA" $s.staleData)
    (list "LOST_DATA" $s.lostData)
    (list "UNREADABLE_DATA" $s.unreadableData)
    (list "KEEP_ARCHIVES" (ternary "" (toString $s.keepArchives) (kindIs "invalid" $s.keepArchives)))
    (list "PROMOTE_ORPHANS" $s.promoteOrphans)
    (list "ORPHAN_AFTER" $s.orphanAfter)
    (list "GHOST_AFTER" $s.ghostAfter)
    (list "JANITOR_AFTER" $s.janitorAfter)
    (list "MIN_VOTERS" (ternary "" (toString $s.minVoters) (kindIs "invalid" $s.minVoters)))
    (list "RESTART_HUNG_AFTER" (ternary "" $s.restartHungAfter (eq $s.restartHungAfter "off")))
    (list "SHRINK_AT" ($s.defragAt | default $s.shrinkAt))
    (list "SNAPSHOT_EVERY" $s.snapshotEvery)
    (list "SNAPSHOT_TO" $s.snapshotTo)
    (list "SNAPSHOT_AT" $s.snapshotAt)
    (list "SNAPSHOT_KEEP_FOR" $s.snapshotKeepFor)
    (list "SNAPSHOT_KEEP" (ternary "" (toString $s.snapshotKeep) (kindIs "invalid" $s.snapshotKeep)))
    (list "SNAPSHOT_CHANGES" $s.snapshotChanges)
    (list "SNAPSHOT_COMPRESS" (ternary "true" "" $s.snapshotCompress))
    (list "SNAPSHOT_RECIPIENTS" (join "," $s.snapshotRecipients | nospace))
    (list "LOG_FORMAT" $s.logFormat)
    (list "LOG_LEVEL" $s.logLevel) -}}
{{ include "etcd-usher.podEnv" . }}
{{- range $settings }}
{{- $value := tpl (last .) $ }}
{{- if $value }}
- {name: USHER_{{ first . }}, value: {{ $value | quote }}}
{{- end }}
{{- end }}
{{- with concat ($s.env | default list) ($s.extraEnv | default list) }}
{{ tpl (toYaml .) $ }}
{{- end }}
{{- end }}

{{- define "etcd-usher.volumeMounts" -}}
{{- $s := include "etcd-usher.settings" . | fromYaml -}}
- name: usher
  mountPath: {{ $s.planDir }}
- name: {{ tpl $s.dataVolume . }}
  mountPath: {{ $s.dataMountPath | default $s.dataDir }}
  {{- with $s.dataSubPath }}
  subPath: {{ tpl . $ }}
  {{- end }}
{{- if $s.api }}
- name: usher-token
  mountPath: /var/run/secrets/kubernetes.io/serviceaccount
  readOnly: true
{{- end }}
{{- if $s.decryptionKeySecret }}
- name: usher-decryption
  mountPath: /etc/etcd-usher/decryption
  readOnly: true
{{- end }}
{{- with concat ($s.volumeMounts | default list) ($s.extraVolumeMounts | default list) }}
{{ tpl (toYaml .) $ }}
{{- end }}
{{- end }}

{{- define "etcd-usher.containerBasics" -}}
{{- $s := include "etcd-usher.settings" . | fromYaml -}}
image: {{ include "etcd-usher.image" . | quote }}
imagePullPolicy: {{ $s.image.pullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
{{- with $s.securityContext }}
securityContext: {{- toYaml . | nindent 2 }}
{{- end }}
{{- with $s.resources }}
resources: {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}

{{- /* Copies the launcher to a volume shared with etcd's container, because etcd images have neither a shell nor the
launcher. */}}
{{- define "etcd-usher.installContainer" -}}
{{- $s := include "etcd-usher.settings" . | fromYaml -}}
- name: usher-install
  command: [etcd-usher]
  args: [install, {{ $s.planDir | quote }}]
  {{- include "etcd-usher.containerBasics" . | nindent 2 }}
  volumeMounts:
    - name: usher
      mountPath: {{ $s.planDir }}
{{- end }}

{{- define "etcd-usher.initContainer" -}}
- name: usher-init
  command: [etcd-usher]
  args: [init{{ include "etcd-usher.restoreFlags" . }}]
  {{- include "etcd-usher.containerBasics" . | nindent 2 }}
  env: {{- include "etcd-usher.env" . | nindent 4 }}
  volumeMounts: {{- include "etcd-usher.volumeMounts" . | nindent 4 }}
{{- end }}

{{- /* Port, probes and mounts that both kinds of sidecar share. The port is always a number, because a port name is
valid only within its own container. */}}
{{- define "etcd-usher.sidecarBody" -}}
{{- $s := include "etcd-usher.settings" . | fromYaml -}}
{{ include "etcd-usher.containerBasics" . }}
env: {{- include "etcd-usher.env" . | nindent 2 }}
ports:
  - {name: usher, containerPort: {{ int $s.port }}, protocol: TCP}
livenessProbe: {{- include "etcd-usher.livenessProbe" . | nindent 2 }}
readinessProbe: {{- include "etcd-usher.readinessProbe" . | nindent 2 }}
volumeMounts: {{- include "etcd-usher.volumeMounts" . | nindent 2 }}
{{- end }}

{{- /* An older agent ignores unknown variables, and would write backups that are not encrypted or not continuous. It
refuses unknown flags. The variables remain for the commands that `kubectl exec` runs. */}}
{{- define "etcd-usher.requiredFlags" -}}
{{- $s := include "etcd-usher.settings" . | fromYaml -}}
{{- if and $s.snapshotChanges (ne $s.snapshotChanges "off") }}, "--snapshot-changes=$(USHER_SNAPSHOT_CHANGES)"{{ end -}}
{{- if $s.snapshotRecipients }}, "--snapshot-recipients=$(USHER_SNAPSHOT_RECIPIENTS)"{{ end -}}
{{- include "etcd-usher.restoreFlags" . -}}
{{- end }}

{{- /* It has no variable, which a later `restore` in the pod would inherit. */}}
{{- define "etcd-usher.restoreFlags" -}}
{{- with (include "etcd-usher.settings" . | fromYaml).restoreFromCluster }}, {{ print "--from-cluster=" . | quote }}{{ end -}}
{{- end }}

{{- define "etcd-usher.sidecar" -}}
- name: usher
  command: [etcd-usher]
  args: [sidecar{{ include "etcd-usher.requiredFlags" . }}]
  {{- include "etcd-usher.sidecarBody" . | nindent 2 }}
{{- end }}

{{- /* Init and sidecar in one container. etcd starts when the startup probe succeeds, which it does once the current
start plan is written. The kubelet notices a probe's success, like the exit of an init container, only once a second. It awaits a
postStart hook directly, so with installBy=hook one hook replaces both. */}}
{{- define "etcd-usher.nativeSidecar" -}}
- name: usher
  restartPolicy: Always
  command: [etcd-usher]
  args: [sidecar, --with-init{{ include "etcd-usher.requiredFlags" . }}]
  {{- include "etcd-usher.sidecarBody" . | nindent 2 }}
  {{- if include "etcd-usher.installsByHook" . }}
  lifecycle:
    postStart:
      exec:
        command: [etcd-usher, install, --wait, {{ (include "etcd-usher.settings" . | fromYaml).planDir | quote }}]
  {{- else }}
  startupProbe: {{- include "etcd-usher.startupProbe" . | nindent 4 }}
  {{- end }}
{{- end }}

{{- /* The entries for initContainers. */}}
{{- define "etcd-usher.initContainers" -}}
{{- include "etcd-usher.check" . -}}
{{- if include "etcd-usher.installsByHook" . -}}
{{ include "etcd-usher.nativeSidecar" . }}
{{- else -}}
{{ include "etcd-usher.installContainer" . }}
{{- if include "etcd-usher.isNative" . }}
{{ include "etcd-usher.nativeSidecar" . }}
{{- else }}
{{ include "etcd-usher.initContainer" . }}
{{- end }}
{{- end }}
{{- end }}

{{- /* The entries for containers, next to etcd. Empty with a native sidecar. */}}
{{- define "etcd-usher.containers" -}}
{{- include "etcd-usher.check" . -}}
{{- if not (include "etcd-usher.isNative" .) }}
{{ include "etcd-usher.sidecar" . }}
{{- end }}
{{- end }}

{{- /* Goes before etcd's own command line: command: [{{ launcher }}, /usr/local/bin/etcd, FLAGS...]. */}}
{{- define "etcd-usher.launcher" -}}
{{- $s := include "etcd-usher.settings" . | fromYaml -}}
- {{ $s.planDir }}/etcd-usher-exec
{{- if eq $s.leaveBy "leave-first" }}
- --leave-first
{{- end }}
- --
{{- end }}

{{- define "etcd-usher.launcherVolumeMounts" -}}
- name: usher
  mountPath: {{ (include "etcd-usher.settings" . | fromYaml).planDir }}
{{- end }}

{{- /* The lifecycle of etcd's container. The hook delays SIGTERM while the member is removed, because with two voters
the removal needs both. A hook on the sidecar would not work: all hooks of a pod start at once. */}}
{{- define "etcd-usher.lifecycle" -}}
{{- $s := include "etcd-usher.settings" . | fromYaml -}}
{{- if eq $s.leaveBy "hook" -}}
preStop:
  exec:
    command: [{{ printf "%s/etcd-usher-exec" $s.planDir | quote }}, leave]
{{- end }}
{{- end }}
