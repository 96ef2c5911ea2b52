{{- include "etcd.prepare" . }}
{{- /* Secrets are generated in the cluster, and never by a template: without `lookup`, as under Argo CD, each render would replace them. */}}
{{- define "etcd.secretsArgs" -}}
{{- if not (and .Values.join.copiedSecrets .Values.join.endpoints) }}
{{- if include "etcd.generatesPassword" . }}
- --password-secret={{ include "etcd.authSecret" . }}
{{- end }}
{{- if include "etcd.generatesJwtKey" . }}
- --jwt-secret={{ include "etcd.jwtSecret" . }}
{{- end }}
{{- end }}
{{- $certificates := include "etcd.generatedCertificates" . | fromYaml }}
{{- range $which, $secret := $certificates }}
- --{{ $which }}-secret={{ $secret }}
{{- end }}
{{- if $certificates }}
- --ca-secret={{ include "etcd.fullname" . }}-ca
- {{ concat (include "etcd.dnsNames" . | fromYamlArray) (list "127.0.0.1" "::1") (.Values.tls.extraHosts | default list) | join "," | printf "--hosts=%s" | quote }}
{{- end }}
{{- include "etcd.applicationArgs" . }}
{{- end }}

{{- define "etcd.secretsJob" -}}
backoffLimit: 6
template:
  metadata:
    labels:
      app.kubernetes.io/name: {{ include "etcd.name" . | toYaml }}
      app.kubernetes.io/instance: {{ toYaml .Release.Name }}
      app.kubernetes.io/component: secrets
      {{- with include "etcd.meshLabels" . }}
      {{- . | nindent 6 }}
      {{- end }}
    {{- with include "etcd.meshAnnotations" . }}
    annotations: {{- . | nindent 6 }}
    {{- end }}
  spec:
    restartPolicy: Never
    serviceAccountName: {{ include "etcd.fullname" . }}-secrets
    automountServiceAccountToken: true
    enableServiceLinks: false
    {{- with include "etcd.imagePullSecrets" . }}
    imagePullSecrets: {{- . | nindent 6 }}
    {{- end }}
    {{- with .Values.tolerations }}
    tolerations: {{- toYaml . | nindent 6 }}
    {{- end }}
    {{- with .Values.nodeSelector }}
    nodeSelector: {{- toYaml . | nindent 6 }}
    {{- end }}
    {{- with include "etcd.podSecurityContext" . }}
    securityContext: {{- . | nindent 6 }}
    {{- end }}
    containers:
      - name: secrets
        command: [etcd-usher]
        args:
          - secrets
          - --pod-namespace={{ .Release.Namespace }}
          - --inventory={{ include "etcd.fullname" . }}-secrets
          {{- include "etcd.secretsArgs" . | trim | nindent 10 }}
        {{- include "etcd-usher.containerBasics" . | nindent 8 }}
{{- end }}

{{- if include "etcd.secretsArgs" . }}
{{- $name := printf "%s-secrets" (include "etcd.fullname" .) }}
{{- $certificates := include "etcd.generatedCertificates" . | fromYaml | values | sortAlpha }}
{{- $updated := $certificates }}
{{- if $certificates }}{{ $updated = append $updated (printf "%s-ca" (include "etcd.fullname" .)) }}{{ end }}
{{- if include "etcd.generatesPassword" . }}{{ $updated = append $updated (include "etcd.authSecret" .) }}{{ end }}
{{- $job := include "etcd.secretsJob" . }}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "etcd.metadata" (list . "-secrets" (dict)) | nindent 2 }}
automountServiceAccountToken: false
{{- if .Values.rbac.create }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "etcd.metadata" (list . "-secrets" (dict)) | nindent 2 }}
rules:
  # Kubernetes cannot restrict `create` to names.
  - {apiGroups: [""], resources: [secrets, configmaps], verbs: [create]}
  - {apiGroups: [""], resources: [configmaps], resourceNames: [{{ $name }}], verbs: [get, update]}
  {{- if include "etcd.generatesJwtKey" . }}
  - {apiGroups: [""], resources: [secrets], resourceNames: [{{ include "etcd.jwtSecret" . | quote }}], verbs: [get]}
  {{- end }}
  {{- with $updated }}{{/* a rule without names would cover all Secrets */}}
  - {apiGroups: [""], resources: [secrets], resourceNames: {{ toJson . }}, verbs: [get, update]}
  # A rotation checks that all members have restarted.
  - {apiGroups: [""], resources: [pods], verbs: [get]}
  - {apiGroups: [apps], resources: [statefulsets], resourceNames: [{{ include "etcd.fullname" $ }}], verbs: [get]}
  - {apiGroups: [""], resources: [configmaps], resourceNames: [{{ include "etcd-usher.setRecordName" $ | quote }}], verbs: [get]}
  {{- end }}
  {{- with include "etcd.applicationRules" . }}{{ trim . | nindent 2 }}{{ end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "etcd.metadata" (list . "-secrets" (dict)) | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}}
subjects:
  - {kind: ServiceAccount, name: {{ $name }}, namespace: {{ toYaml .Release.Namespace }}}
{{- end }}
---
# The members wait for their Secrets. A Job cannot be changed, so its name follows its content.
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "etcd.metadata" (list . (printf "-secrets-%s" (sha256sum $job | trunc 8)) (dict)) | nindent 2 }}
spec: {{- $job | nindent 2 }}
---
# Renews the certificates. To run it now: kubectl create job --from=cronjob/{{ $name }} NAME
apiVersion: batch/v1
kind: CronJob
metadata:
  {{- include "etcd.metadata" (list . "-secrets" (dict)) | nindent 2 }}
spec:
  schedule: "17 4 * * *"
  concurrencyPolicy: Replace
  successfulJobsHistoryLimit: 1
  jobTemplate:
    spec: {{- $job | nindent 6 }}
{{- end }}
