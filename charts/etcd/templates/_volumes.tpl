{{- /* `persistence.wal` as YAML; empty without a WAL volume. */}}
{{- define "etcd.wal" -}}
{{- with .Values.persistence.wal }}{{ if .enabled }}{{ toYaml . }}{{ end }}{{ end }}
{{- end }}

{{- define "etcd.walMount" -}}
{{- if include "etcd.wal" . }}- {name: wal, mountPath: /var/lib/etcd-wal}{{ end }}
{{- end }}

{{- /* A subdirectory of the mount, because etcd creates its WAL directory by a rename. Empty without a WAL volume. */}}
{{- define "etcd.walDir" -}}
{{- if include "etcd.wal" . }}/var/lib/etcd-wal/wal{{ end }}
{{- end }}

{{- /* One entry of volumeClaimTemplates. Takes (list $ NAME VOLUME), where VOLUME has size, storageClass and selector. */}}
{{- define "etcd.claimTemplate" -}}
{{- $shared := (first .).Values.persistence -}}
{{- $volume := last . -}}
- apiVersion: v1
  kind: PersistentVolumeClaim
  metadata:
    name: {{ index . 1 }}
    {{- $labels := merge (dict) $shared.labels (include "etcd.selector" (first .) | fromYaml) }}
    labels: {{- tpl (toYaml $labels) (first .) | nindent 6 }}
    {{- with $shared.annotations }}
    annotations: {{- toYaml . | nindent 6 }}
    {{- end }}
  spec:
    accessModes: {{- toYaml $shared.accessModes | nindent 6 }}
    resources:
      requests:
        storage: {{ include "etcd.quantity" $volume.size }}
    {{- with $volume.storageClass }}
    storageClassName: {{ ternary "" . (eq . "-") | quote }}
    {{- end }}
    {{- with $volume.selector }}
    selector: {{- toYaml . | nindent 6 }}
    {{- end }}
{{- end }}
