{{- define "etcd.testSelector" -}}
app.kubernetes.io/name: {{ include "etcd.name" . }}
app.kubernetes.io/instance: {{ .Release.Name }}
app.kubernetes.io/component: test
{{- end }}

{{- /* What etcdctl needs to reach etcd, as variables. */}}
{{- define "etcd.ctlEnv" -}}
- {name: ETCDCTL_DIAL_TIMEOUT, value: {{ int .Values.test.timeoutSeconds }}s}
- {name: ETCDCTL_COMMAND_TIMEOUT, value: {{ int .Values.test.timeoutSeconds }}s}
{{- include "etcd.ctlCredentials" (list . (ternary "" (include "etcd.usherCertDir" .) (empty (include "etcd.usherShowsCert" .)))) }}
{{- end }}

{{- /* The image has no shell, so each step is a container whose exit code is checked:
  auth    with `auth.enabled`, run by etcd-usher: each member rejects a client without credentials;
  voters  a linearizable read through each pod's member: a learner rejects it, so this counts the voters;
  put     writes a key that is unique to this run, through the client Service;
  get     `put --ignore-value` fails if the key is missing, so this shows that the write reached each pod;
  del     deletes the key;
  members lists the members. It is last, because `helm test --logs` shows only the last container's log. */}}
{{- $service := printf "%s://%s.%s.svc.%s:%d" (include "etcd.clientScheme" .) (include "etcd.fullname" .) .Release.Namespace .Values.clusterDomain (int .Values.service.port) }}
{{- $pods := list }}
{{- range $i := until (int (include "etcd.replicas" .)) }}
{{- $pods = append $pods (printf "%s://%s-%d.%s:%d" (include "etcd.clientScheme" $) (include "etcd.fullname" $) (add (int $.Values.ordinals.start) $i) (include "etcd.headlessDomain" $) (int $.Values.ports.client)) }}
{{- end }}
{{- $key := "/etcd-usher/helm-test/$(POD_UID)" }}
{{- $steps := list
    (list "voters" (list (printf "--endpoints=%s" (join "," $pods)) "endpoint" "health"))
    (list "put" (list (printf "--endpoints=%s" $service) "put" $key "written by helm test")) }}
{{- range $i, $pod := $pods }}
{{- $steps = append $steps (list (printf "get-%d" $i) (list (printf "--endpoints=%s" $pod) "put" "--ignore-value" $key)) }}
{{- end }}
{{- $steps = append $steps (list "del" (list (printf "--endpoints=%s" $service) "del" $key)) }}
{{- $members := list (list "members" (list (printf "--endpoints=%s" $service) "member" "list" "--write-out=table")) }}
{{- if $pods }}
apiVersion: v1
kind: Pod
metadata:
  name: {{ include "etcd.fullname" . }}-test
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "etcd.testSelector" . | nindent 4 }}
    app.kubernetes.io/managed-by: {{ .Release.Service }}
    {{- with include "etcd.meshLabels" . }}
    {{- . | nindent 4 }}
    {{- end }}
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation
    {{- with merge (dict) .Values.test.annotations (include "etcd.meshAnnotations" . | fromYaml) }}
    {{- tpl (toYaml .) $ | nindent 4 }}
    {{- end }}
spec:
  restartPolicy: Never
  automountServiceAccountToken: false
  enableServiceLinks: false
  {{- with include "etcd.imagePullSecrets" . }}
  imagePullSecrets: {{- . | nindent 4 }}
  {{- end }}
  {{- with .Values.tolerations }}
  tolerations: {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- with .Values.nodeSelector }}
  nodeSelector: {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- with include "etcd.podSecurityContext" . }}
  securityContext: {{- . | nindent 4 }}
  {{- end }}
  {{- range $which := list "initContainers" "containers" }}
  {{ $which }}:
    {{- if and $.Values.auth.enabled (eq $which "initContainers") }}
    - name: auth
      command: [etcd-usher]
      args:
        - check-auth
        - --endpoints={{ join "," $pods }}
        {{- range $flag, $value := (include "etcd-usher.settings" $ | fromYaml).tls }}
        {{- if $value }}
        - --{{ $flag | replace "serverName" "tls-server-name" }}={{ tpl $value $ }}
        {{- end }}
        {{- end }}
      {{- include "etcd-usher.containerBasics" $ | nindent 6 }}
      volumeMounts: {{- include "etcd.clientTlsMounts" $ | trim | nindent 8 }}
    {{- end }}
    {{- range (ternary $steps $members (eq $which "initContainers")) }}
    - name: {{ first . }}
      image: {{ include "etcd.image" $ | quote }}
      imagePullPolicy: {{ $.Values.image.pullPolicy }}
      command: [/usr/local/bin/etcdctl]
      args: {{- toYaml (last .) | nindent 8 }}
      env:
        - name: POD_UID
          valueFrom: {fieldRef: {fieldPath: metadata.uid}}
        {{- include "etcd.ctlEnv" $ | nindent 8 }}
      {{- with $.Values.containerSecurityContext }}
      securityContext: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with include "etcd.clientTlsMounts" $ | trim }}
      volumeMounts: {{- . | nindent 8 }}
      {{- end }}
    {{- end }}
  {{- end }}
  {{- with include "etcd.tlsVolumes" . | trim }}
  volumes: {{- . | nindent 4 }}
  {{- end }}
{{- end }}
