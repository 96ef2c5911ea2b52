{{- include "etcd.prepare" . }}
{{- define "etcd.ipFamilies" -}}
{{- $families := dict -}}
{{- range $key := list "ipFamilyPolicy" "ipFamilies" }}
{{- with get $.Values.service $key }}{{ $_ := set $families $key . }}{{ end -}}
{{- end }}
{{- with $families }}{{ toYaml . }}{{ end -}}
{{- end -}}
# DNS names of the members, including unready ones: peers must reach a member while it joins or leaves.
apiVersion: v1
kind: Service
metadata:
  {{- $labels := .Values.service.headless.labels }}
  {{- if .Values.metrics.serviceMonitor.enabled }}
  {{- /* The ServiceMonitor finds this Service by these labels, so the user's must not replace them. */}}
  {{- $labels = merge (include "etcd.selector" . | fromYaml) $labels }}
  {{- end }}
  {{- include "etcd.metadata" (list . "-headless" .Values.service.headless.annotations $labels) | nindent 2 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  {{- with include "etcd.ipFamilies" . }}
  {{- . | nindent 2 }}
  {{- end }}
  selector: {{- include "etcd.selector" . | nindent 4 }}
  ports:
    - {name: client, port: {{ int $.Values.ports.client }}, targetPort: {{ int $.Values.ports.client }}, protocol: TCP}
    - {name: peer, port: {{ int $.Values.ports.peer }}, targetPort: {{ int $.Values.ports.peer }}, protocol: TCP}
    {{- if .Values.metrics.enabled }}
    - {name: metrics, port: {{ int .Values.metrics.port }}, targetPort: {{ int .Values.metrics.port }}, protocol: TCP}
    {{- end }}
    - {name: usher, port: {{ int $.Values.ports.usher }}, targetPort: {{ int $.Values.ports.usher }}, protocol: TCP}
---
# For clients. It routes to serving voters, never to learners.
apiVersion: v1
kind: Service
metadata:
  {{- include "etcd.metadata" (list . "" .Values.service.annotations .Values.service.labels) | nindent 2 }}
spec:
  type: {{ .Values.service.type }}
  {{- with .Values.service.clusterIP }}
  clusterIP: {{ . | quote }}
  {{- end }}
  {{- with include "etcd.ipFamilies" . }}
  {{- . | nindent 2 }}
  {{- end }}
  {{- if ne .Values.service.type "ClusterIP" }}
  {{- with .Values.service.externalTrafficPolicy }}
  externalTrafficPolicy: {{ . }}
  {{- end }}
  {{- end }}
  {{- if eq .Values.service.type "LoadBalancer" }}
  {{- with .Values.service.loadBalancerIP }}
  loadBalancerIP: {{ . | quote }}
  {{- end }}
  {{- with .Values.service.loadBalancerClass }}
  loadBalancerClass: {{ . }}
  {{- end }}
  {{- with .Values.service.loadBalancerSourceRanges }}
  loadBalancerSourceRanges: {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- end }}
  selector: {{- include "etcd.selector" . | nindent 4 }}
  ports:
    - name: client
      port: {{ int .Values.service.port }}
      targetPort: {{ int $.Values.ports.client }}
      protocol: TCP
      {{- with .Values.service.appProtocol }}
      appProtocol: {{ . }}
      {{- end }}
      {{- if and .Values.service.nodePort (ne .Values.service.type "ClusterIP") }}
      nodePort: {{ int .Values.service.nodePort }}
      {{- end }}
{{- if .Values.service.perPod.enabled }}
{{- $perPod := .Values.service.perPod }}
{{- $start := int .Values.ordinals.start }}
{{- range $i := until (int (ternary .Values.replicaCount $perPod.count (kindIs "invalid" $perPod.count))) }}
{{- $index := add $start $i }}
{{- $podName := printf "%s-%d" (include "etcd.fullname" $) $index }}
{{- $context := merge (dict "podName" $podName "index" $index) $ }}
---
# One pod, for members in another Kubernetes cluster.
apiVersion: v1
kind: Service
metadata:
  {{- include "etcd.metadata" (list $context (printf "-%d" $index) $perPod.annotations $perPod.labels) | nindent 2 }}
spec:
  type: {{ $perPod.type }}
  publishNotReadyAddresses: true
  {{- with include "etcd.ipFamilies" $ }}
  {{- . | nindent 2 }}
  {{- end }}
  {{- if ne $perPod.type "ClusterIP" }}
  {{- with $perPod.externalTrafficPolicy }}
  externalTrafficPolicy: {{ . }}
  {{- end }}
  {{- end }}
  {{- if eq $perPod.type "LoadBalancer" }}
  {{- if lt $i (len $perPod.loadBalancerIPs) }}
  loadBalancerIP: {{ index $perPod.loadBalancerIPs $i | quote }}
  {{- end }}
  {{- with $perPod.loadBalancerClass }}
  loadBalancerClass: {{ . }}
  {{- end }}
  {{- with $perPod.loadBalancerSourceRanges }}
  loadBalancerSourceRanges: {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- end }}
  selector:
    {{- include "etcd.selector" $ | nindent 4 }}
    statefulset.kubernetes.io/pod-name: {{ $podName }}
  ports:
    - {name: client, port: {{ int $.Values.ports.client }}, targetPort: {{ int $.Values.ports.client }}, protocol: TCP}
    - {name: peer, port: {{ int $.Values.ports.peer }}, targetPort: {{ int $.Values.ports.peer }}, protocol: TCP}
    {{- /* The agents of different sites coordinate restarts through this port. */}}
    - {name: usher, port: {{ int $.Values.ports.usher }}, targetPort: {{ int $.Values.ports.usher }}, protocol: TCP}
{{- end }}
{{- end }}
