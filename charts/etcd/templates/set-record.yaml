{{- include "etcd.prepare" . }}
{{- if .Values.usher.api }}
{{ include "etcd-usher.setRecord" . }}
{{- end }}
