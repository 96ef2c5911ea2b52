{{- define "etcd-usher.volumes" -}}
{{- $s := include "etcd-usher.settings" . | fromYaml -}}
- name: usher
  emptyDir: {medium: Memory, sizeLimit: 16Mi}
{{- if $s.api }}
# Only the agent's containers mount this token.
- name: usher-token
  projected:
    defaultMode: 0440
    sources:
      - serviceAccountToken: {path: token, expirationSeconds: 3600}
      - configMap: {name: kube-root-ca.crt, items: [{key: ca.crt, path: ca.crt}]}
      - downwardAPI: {items: [{path: namespace, fieldRef: {fieldPath: metadata.namespace}}]}
{{- end }}
{{- with $s.decryptionKeySecret }}
# Optional, because the Secret is deleted after the restore.
- name: usher-decryption
  secret: {secretName: {{ tpl . $ | quote }}, optional: true}
{{- end }}
{{- end }}

{{- /* The set record: state that the StatefulSet keeps outside its volumes. It has no `data` here, so upgrades do not
reset it, and the agent needs no permission to create it. It outlives the release, because the volumes do. */}}
{{- define "etcd-usher.setRecord" -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "etcd-usher.setRecordName" . | toYaml }}
  namespace: {{ toYaml .Release.Namespace }}
  labels: {{- include "etcd-usher.labels" . | nindent 4 }}
  annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
{{- end }}

{{- define "etcd-usher.roleName" -}}
{{- tpl (printf "%s-usher" (include "etcd-usher.settings" . | fromYaml).statefulSet) . -}}
{{- end }}

{{- /* All RBAC permissions of the agent: no list, watch or delete, no create except for events, and nothing outside the
namespace. They outlive the release: the agents of a deleted StatefulSet query the API while they terminate, and remove
their members if the cluster continues elsewhere. */}}
{{- define "etcd-usher.role" -}}
{{- $s := include "etcd-usher.settings" . | fromYaml -}}
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ include "etcd-usher.roleName" . }}
  namespace: {{ toYaml .Release.Namespace }}
  labels: {{- include "etcd-usher.labels" . | nindent 4 }}
  annotations:
    helm.sh/resource-policy: keep
rules:
  # The pods of this StatefulSet. Not restricted by name, because a scale-up creates new names.
  - apiGroups: [""]
    resources: [pods, persistentvolumeclaims]
    verbs: [get]
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames: [{{ tpl $s.statefulSet . | quote }}]
    verbs: [get]
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [{{ include "etcd-usher.setRecordName" . | quote }}]
    verbs: [get, update]
  - apiGroups: [""]
    resources: [events]
    verbs: [create]
{{- end }}

{{- define "etcd-usher.roleBinding" -}}
{{- $s := include "etcd-usher.settings" . | fromYaml -}}
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ include "etcd-usher.roleName" . }}
  namespace: {{ toYaml .Release.Namespace }}
  labels: {{- include "etcd-usher.labels" . | nindent 4 }}
  annotations:
    helm.sh/resource-policy: keep
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ include "etcd-usher.roleName" . }}
subjects:
  - kind: ServiceAccount
    name: {{ tpl $s.serviceAccount . | toYaml }}
    namespace: {{ toYaml .Release.Namespace }}
{{- end }}

{{- define "etcd-usher.serviceAccount" -}}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ tpl (include "etcd-usher.settings" . | fromYaml).serviceAccount . | toYaml }}
  namespace: {{ toYaml .Release.Namespace }}
  labels: {{- include "etcd-usher.labels" . | nindent 4 }}
  annotations:
    helm.sh/resource-policy: keep
    {{- with omit ((include "etcd-usher.settings" . | fromYaml).serviceAccountAnnotations | default dict) "helm.sh/resource-policy" }}
    {{- tpl (toYaml .) $ | nindent 4 }}
    {{- end }}
automountServiceAccountToken: false
{{- end }}

{{- /* Role, RoleBinding and set record together. An existing chart needs only a file with {{ include
"etcd-usher.objects" . }}. */}}
{{- define "etcd-usher.objects" -}}
{{- if (include "etcd-usher.settings" . | fromYaml).api }}
{{ include "etcd-usher.role" . }}
---
{{ include "etcd-usher.roleBinding" . }}
---
{{ include "etcd-usher.setRecord" . }}
{{- end }}
{{- end }}
