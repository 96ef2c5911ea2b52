{{- include "etcd.prepare" . }}
{{- if and .Values.usher.api .Values.rbac.create }}
{{ include "etcd-usher.role" . }}
---
{{ include "etcd-usher.roleBinding" . }}
{{- end }}
{{- if .Values.serviceAccount.create }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "etcd.serviceAccount" . | toYaml }}
  namespace: {{ toYaml .Release.Namespace }}
  labels: {{- include "etcd.labels" . | nindent 4 }}
  annotations: {{- tpl (toYaml (merge (dict "helm.sh/resource-policy" "keep") .Values.serviceAccount.annotations .Values.commonAnnotations)) $ | nindent 4 }}
automountServiceAccountToken: false
{{- end }}
