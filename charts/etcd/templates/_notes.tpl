{{- /* The sections of NOTES.txt, except for the warnings (_warnings.tpl). Each prints one paragraph or one indented command on a line. */}}

{{- /* Takes a section. Wraps its paragraphs, and keeps each command on one line, so that it can be pasted. */}}
{{- define "etcd.noteLines" -}}
{{- $lines := list }}
{{- range splitList "\n" . | compact }}
{{- $lines = append $lines (ternary . (wrap 120 .) (hasPrefix "  " .)) }}
{{- end }}
{{- join "\n" $lines }}
{{- end }}

{{- /* True if no pod starts before `kubectl usher migrate`. */}}
{{- define "etcd.awaitsMigration" -}}
{{- if or (include "etcd.migrationSignal" .) (and .Values.join.endpoints (eq (include "etcd.replicas" .) "0")) }}true{{ end }}
{{- end }}

{{- /* The running StatefulSet's number of pods; empty if there is none, or without `lookup`. */}}
{{- define "etcd.runningReplicas" -}}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace (include "etcd.fullname" .) }}{{ int .spec.replicas }}{{ end }}
{{- end }}

{{- define "etcd.stateNotes" -}}
{{- $replicas := include "etcd.replicas" . }}
{{- $running := include "etcd.runningReplicas" . }}
{{- $source := join ", " .Values.join.endpoints }}
{{- if include "etcd.migrationSignal" . }}
The pods wait for `kubectl usher migrate`, and then join the cluster at {{ $source }}. While `join` is set, an upgrade restarts no pod.
{{- else if include "etcd.awaitsMigration" . }}
No pod is running yet. Do not scale this StatefulSet: `kubectl usher migrate` does, and its pods then join the cluster at {{ $source }}.
{{- else if $source }}
{{ $replicas }} members join the cluster at {{ $source }}.
{{- else if .Release.IsInstall }}
etcd is starting with {{ $replicas }} members. If an earlier release of this name left its volumes, that cluster resumes.
{{- else if and $running (ne $running $replicas) }}
This upgrade scales etcd from {{ $running }} to {{ $replicas }} members. If it changed their pods, they restart one at a time.
{{- else }}
etcd has {{ $replicas }} members. If the upgrade changed their pods, they restart one at a time.
{{- end }}
{{- if include "etcd.separatesNodes" . }}
Each member needs its own node. With fewer nodes, upgrade with separateNodes=preferred, and delete the Pending pods.
{{- end }}
{{- if eq (int .Values.replicaCount) 2 }}
A cluster of two members loses its quorum when either fails. Three members tolerate one failure.
{{- end }}
{{- if and .Values.snapshots.to (ne (include "etcd-usher.duration" .Values.snapshots.every) "off") }}
Backups go to {{ .Values.snapshots.to }} (docs/backup-restore.md).
{{- else }}
No backups are scheduled. Set snapshots.to and snapshots.every (docs/backup-restore.md).
{{- end }}
{{- end }}

{{- define "etcd.clientNotes" -}}
{{- $get := printf "kubectl -n %s get" .Release.Namespace }}
Clients connect to {{ include "etcd.clientScheme" . }}://{{ include "etcd.fullname" . }}.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}:{{ int .Values.service.port }}
{{- if .Values.auth.users }}
Each application finds that URL and its credentials in its Secret, such as {{ include "etcd.userSecretPrefix" . }}{{ (first .Values.auth.users).name }} (docs/applications.md).
{{- else }}
{{- if .Values.tls.client.enabled }}
{{- $ca := include "etcd.clientCaSource" . | fromJson }}
They need the CA certificate:
  {{ $get }} {{ lower $ca.kind }} {{ $ca.name }} -o jsonpath='{.data.{{ replace "." "\\." $ca.key }}}' {{ if eq $ca.kind "Secret" }}| base64 -d {{ end }}>ca.crt
{{- end }}
{{- if .Values.auth.enabled }}
They need a user of their own (docs/applications.md), or the password of {{ .Values.auth.user }}:
  {{ $get }} secret {{ include "etcd.authSecret" . }} -o jsonpath='{.data.{{ replace "." "\\." .Values.auth.existingSecretKey }}}' | base64 -d >password
{{- end }}
{{- end }}
{{- end }}

{{- define "etcd.hintNotes" -}}
{{- $kubectl := printf "kubectl -n %s" .Release.Namespace }}
{{- $name := include "etcd.fullname" . }}
{{- $pod := printf "%s-%d" $name (int .Values.ordinals.start) }}
{{- if not (include "etcd.awaitsMigration" .) }}
{{- if eq (include "etcd.scaledBy" .) "helm" }}
To scale, run this, and then change replicaCount to match. Otherwise the next upgrade scales back to {{ int .Values.replicaCount }}.
{{- else if eq (include "etcd.scaledBy" .) "kubectl" }}
To scale, run this. An upgrade does not change the number.
{{- else }}
To scale, run this. An upgrade keeps the number until you change replicaCount ({{ int .Values.replicaCount }}); then add --force-conflicts.
{{- end }}
  {{ $kubectl }} scale statefulset/{{ $name }} --replicas=5
{{- end }}
If a pod does not become ready, run `kubectl usher status` (docs/plugin.md), or these commands:
  {{ $kubectl }} exec {{ $pod }} -c usher -- etcd-usher status --output=table
  {{ $kubectl }} logs {{ $pod }} -c {{ ternary "usher" "usher-init" (not (empty (include "etcd-usher.isNative" .))) }}
{{- if or (include "etcd.generatedCertificates" .) (include "etcd.generatesPassword" .) }}
  {{ $kubectl }} logs -l app.kubernetes.io/instance={{ .Release.Name }},app.kubernetes.io/component=secrets
{{- end }}
{{- end }}

{{- define "etcd.nextNotes" -}}
{{- if .Values.join.endpoints }}
Next, to migrate, run `kubectl usher migrate --from SOURCE_CONTEXT --to TARGET_CONTEXT -n {{ .Release.Namespace }}`. It adds these members, and removes the source's. Afterwards, remove `join` from the values, and upgrade.
{{- else }}
Next, wait for the pods, and test the cluster:
  kubectl -n {{ .Release.Namespace }} rollout status statefulset/{{ include "etcd.fullname" . }} && helm -n {{ .Release.Namespace }} test {{ .Release.Name }} --logs
{{- end }}
{{- end }}
