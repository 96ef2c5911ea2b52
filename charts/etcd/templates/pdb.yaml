{{- include "etcd.prepare" . }}
{{- if .Values.podDisruptionBudget.enabled }}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  {{- include "etcd.metadata" (list . "" (dict)) | nindent 2 }}
spec:
  {{- with .Values.podDisruptionBudget }}
  {{- if or (kindIs "invalid" .minAvailable) (eq (toString .minAvailable) "") }}
  maxUnavailable: {{ int .maxUnavailable }}
  {{- else }}
  minAvailable: {{ .minAvailable }}
  {{- end }}
  {{- with .unhealthyPodEvictionPolicy }}
  unhealthyPodEvictionPolicy: {{ . }}
  {{- end }}
  {{- end }}
  selector:
    matchLabels: {{- include "etcd.selector" . | nindent 6 }}
{{- end }}
