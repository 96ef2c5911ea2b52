{{- define "etcd.jwtMode" -}}{{ if .Values.auth.enabled }}{{ .Values.auth.jwt.enabled }}{{ end }}{{- end }}
{{- define "etcd.ownJwtSecret" -}}{{ tpl .Values.auth.jwt.existingSecret . }}{{- end }}
{{- define "etcd.jwtSecret" -}}{{ include "etcd.ownJwtSecret" . | default (printf "%s-jwt" (include "etcd.fullname" .)) }}{{- end }}

{{- /* The pod spec of the running release, as JSON; empty if there is none, or without `lookup`. The first pod stands in for a StatefulSet that was
deleted with --cascade=orphan. */}}
{{- define "etcd.runningPodSpec" -}}
{{- $name := include "etcd.fullname" . }}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}{{ toJson .spec.template.spec }}
{{- else }}
{{- with lookup "v1" "Pod" .Release.Namespace (printf "%s-%d" $name (int .Values.ordinals.start)) }}{{ toJson .spec }}{{ end }}
{{- end }}
{{- end }}

{{- /* True if `lookup` works. An API server answers with a list object, even for a namespace that does not exist yet. */}}
{{- define "etcd.seesCluster" -}}{{ if lookup "apps/v1" "StatefulSet" .Release.Namespace "" }}true{{ end }}{{- end }}

{{- /* True if the chart configures JWT. With `auto`, a running release keeps its kind of tokens. Without `lookup`, a release is not known
to be new, and gets simple tokens. etcd 3.4 keeps simple tokens, because it rejects a login that carries an expired token, as those of
the Go client do. */}}
{{- define "etcd.usesJwt" -}}
{{- $mode := include "etcd.jwtMode" . }}
{{- if eq $mode "true" }}true
{{- else if and (eq $mode "auto") (not (include "etcd.setsFlag" (list . "auth-token"))) }}
{{- with include "etcd.runningPodSpec" . }}
{{- if contains "priv-key=/etc/etcd/jwt/jwt.key" . }}true{{ end }}
{{- else }}
{{- if and (include "etcd.seesCluster" $) (not (regexMatch "^v?3[.]4([.-]|$)" (toString $.Values.image.tag))) }}true{{ end }}
{{- end }}
{{- end }}
{{- end }}

{{- define "etcd.generatesJwtKey" -}}{{ if and (include "etcd.usesJwt" .) (not (include "etcd.ownJwtSecret" .)) }}true{{ end }}{{- end }}

{{- /* Only the members verify tokens, and all of them sign, so a key pair would gain nothing over HS256. The lifetime is long,
because etcd checks the token at each renewal of a lease, and never extends it. */}}
{{- define "etcd.jwtFlag" -}}
--auth-token=jwt,priv-key=/etc/etcd/jwt/jwt.key,sign-method=HS256,ttl={{ .Values.auth.jwt.ttl }}
{{- end }}

{{- /* One line for each problem. */}}
{{- define "etcd.jwtProblems" -}}
{{- $mode := include "etcd.jwtMode" . }}
{{- if and (eq $mode "true") (include "etcd.setsFlag" (list . "auth-token")) }}
--auth-token is set by auth.jwt.enabled, and also in extraArgs or extraEnv: remove one of the two
{{- end }}
{{- if and (eq $mode "auto") .Values.join.endpoints (include "etcd.generatesJwtKey" .) (not (include "etcd.runningPodSpec" .)) }}
auth.jwt.enabled is auto, but the chart cannot tell which tokens the cluster of join.endpoints uses. For simple tokens, set auth.jwt.enabled=false. For JWT, set auth.jwt.existingSecret to a copy of its key (docs/security.md, "JWT tokens")
{{- end }}
{{- end }}
