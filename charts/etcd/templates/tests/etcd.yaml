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

{{- /* There is no shell in the image, so each step is a container, and etcdctl's exit code is what is checked:
  auth    with `auth.enabled`, and by etcd-usher: each member refuses a client without credentials;
  voters  a quorum read through each pod's own member: a learner refuses it, so this many voters answer;
  put     a value, through the client Service, under a key of this run alone;
  get     `put --ignore-value` is refused when the key is not there: the value came through to each pod;
  del     the key is taken away again;
  members the members, last, because `helm test --logs` shows the last container's log alone. */}}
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
