{{- include "etcd.prepare" . }}
{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "etcd.metadata" (list . "" (dict)) | nindent 2 }}
spec:
  podSelector:
    matchLabels: {{- include "etcd.selector" . | nindent 6 }}
  policyTypes: [Ingress]
  {{- /* `kubectl usher values` recognizes these rules by their number and order. Put a new rule into a policy of its own. */}}
  ingress:
    # The pods of this StatefulSet, whose agents also query each other, and the pod of `helm test`.
    - from:
        - podSelector:
            matchLabels: {{- include "etcd.selector" . | nindent 14 }}
        - podSelector:
            matchLabels: {{- include "etcd.testSelector" . | nindent 14 }}
      ports:
        {{- range $port := list "client" "peer" "usher" }}
        - {port: {{ int (get $.Values.ports $port) }}, protocol: TCP}
        {{- end }}
    - ports: [{port: {{ int $.Values.ports.client }}, protocol: TCP}]
      {{- with .Values.networkPolicy.clientFrom }}
      from: {{- tpl (toYaml .) $ | nindent 8 }}
      {{- end }}
    {{- with concat .Values.networkPolicy.peerFrom (ternary list .Values.join.peerFrom (empty .Values.join.endpoints)) }}
    # Another site also reads the member list, and its agents coordinate restarts with these.
    - ports:
        {{- range $port := list "peer" "client" "usher" }}
        - {port: {{ int (get $.Values.ports $port) }}, protocol: TCP}
        {{- end }}
      from: {{- tpl (toYaml .) $ | nindent 8 }}
    {{- end }}
    - ports:
        - {port: {{ int $.Values.ports.usher }}, protocol: TCP}
        {{- if .Values.metrics.enabled }}
        - {port: {{ int .Values.metrics.port }}, protocol: TCP}
        {{- end }}
      {{- with .Values.networkPolicy.metricsFrom }}
      from: {{- tpl (toYaml .) $ | nindent 8 }}
      {{- end }}
{{- if include "etcd.restoreTest" . }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "etcd.metadata" (list . "-restore-test" (dict)) | nindent 2 }}
spec:
  podSelector:
    matchLabels: {{- include "etcd.selector" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels: {{- include "etcd.restoreTestSelector" . | nindent 14 }}
      ports: [{port: {{ int $.Values.ports.client }}, protocol: TCP}]
{{- end }}
{{- end }}
