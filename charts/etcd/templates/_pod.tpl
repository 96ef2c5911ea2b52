{{- /* What the pod of a member shares with that of the restore test. The first two are fields of etcd's container. */}}
{{- define "etcd.containerEnv" -}}
env:
  {{- include "etcd-usher.launcherEnv" . | nindent 2 }}
  {{- if .Values.etcdctlEnv }}
  {{- with include "etcd.ctlCredentials" (list . (ternary "/etc/etcd/tls/client" "" .Values.tls.client.clientCertAuth)) | trim }}
  {{- . | nindent 2 }}
  {{- end }}
  {{- end }}
  {{- with .Values.extraEnv }}
  {{- tpl (toYaml .) $ | nindent 2 }}
  {{- end }}
{{- with .Values.extraEnvFrom }}
envFrom: {{- tpl (toYaml .) $ | nindent 2 }}
{{- end }}
{{- end }}

{{- define "etcd.containerLimitsAndMounts" -}}
{{- with .Values.resources }}
resources: {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.containerSecurityContext }}
securityContext: {{- toYaml . | nindent 2 }}
{{- end }}
terminationMessagePolicy: FallbackToLogsOnError
volumeMounts:
  {{- include "etcd-usher.launcherVolumeMounts" . | nindent 2 }}
  - {name: data, mountPath: /var/lib/etcd}
  {{- with include "etcd.walMount" . }}
  {{- . | nindent 2 }}
  {{- end }}
  {{- if .Values.tls.client.enabled }}
  - {name: client-tls, mountPath: /etc/etcd/tls/client, readOnly: true}
  {{- end }}
  {{- if .Values.tls.peer.enabled }}
  - {name: peer-tls, mountPath: /etc/etcd/tls/peer, readOnly: true}
  {{- end }}
  {{- if include "etcd.migrationSignal" . }}
  - {name: migration-signal, mountPath: /etc/etcd/migration, readOnly: true}
  {{- end }}
  {{- if include "etcd.usesJwt" . }}
  - {name: jwt-key, mountPath: /etc/etcd/jwt, readOnly: true}
  {{- end }}
  {{- with .Values.extraVolumeMounts }}
  {{- tpl (toYaml .) $ | nindent 2 }}
  {{- end }}
{{- end }}

{{- /* All volumes except those for etcd's data, and `extraVolumes`. */}}
{{- define "etcd.configurationVolumes" -}}
{{- include "etcd-usher.volumes" . }}
{{- with include "etcd.tlsVolumes" . | trim }}
{{- . | nindent 0 }}
{{- end }}
{{- with include "etcd.snapshotVolumes" . | trim }}
{{- . | nindent 0 }}
{{- end }}
{{- if .Values.tls.peer.enabled }}
- name: peer-tls
  {{- include "etcd.certificateVolume" (list . (include "etcd.peerSecret" .)) | nindent 2 }}
{{- end }}
{{- with include "etcd.migrationSignal" . }}
- name: migration-signal
  configMap: {name: {{ . }}}
{{- end }}
{{- if include "etcd.usesJwt" . }}
- name: jwt-key
  secret: {secretName: {{ include "etcd.jwtSecret" . | quote }}, defaultMode: 0440, items: [{key: jwt.key, path: jwt.key}]}
{{- end }}
{{- if include "etcd.managesUsers" . }}
# Optional, because a member must be able to start without it.
- name: users
  secret: {secretName: {{ include "etcd.usersSecret" . }}, defaultMode: 0440, optional: true}
{{- end }}
{{- with .Values.join.tlsSecret }}
- name: join-tls
  secret: {secretName: {{ tpl . $ | quote }}, defaultMode: 0440}
{{- end }}
{{- with .Values.join.passwordSecret }}
- name: join-auth
  secret: {secretName: {{ tpl . $ | quote }}, defaultMode: 0440}
{{- end }}
{{- end }}
