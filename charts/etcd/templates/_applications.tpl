{{- /* What applications get: `auth.users` and `tls.publishCa` (docs/applications.md). */}}

{{- /* `auth.users` is a list, because `helm upgrade --reuse-values` cannot remove a key from a map. An empty list counts, so that the agents
delete the last user that is removed from it. */}}
{{- define "etcd.managesUsers" }}{{ if kindIs "slice" .Values.auth.users }}true{{ end }}{{ end }}

{{- /* Kubernetes would expand $(NAME) in a prefix, so $ is written as JSON's escape. */}}
{{- define "etcd.usersJson" }}{{ toJson .Values.auth.users | replace "$" "\\u0024" }}{{ end }}

{{- define "etcd.usersSecret" }}{{ include "etcd.fullname" . }}-users{{ end }}
{{- define "etcd.userSecretPrefix" }}{{ include "etcd.fullname" . }}-user-{{ end }}
{{- define "etcd.certificateSecretPrefix" }}{{ include "etcd.fullname" . }}-cert-{{ end }}

{{- /* The names of the users that get a client certificate, as a JSON list. */}}
{{- define "etcd.certificateUsers" -}}
{{- $names := list }}
{{- range .Values.auth.users }}{{ if .certificate }}{{ $names = append $names .name }}{{ end }}{{ end }}
{{- toJson $names }}
{{- end }}

{{- define "etcd.clientCaMap" -}}
{{- if and .Values.tls.client.enabled (or .Values.tls.publishCa (include "etcd.managesUsers" .)) }}{{ include "etcd.fullname" . }}-client-ca{{ end }}
{{- end }}
{{- define "etcd.serviceUrl" -}}
{{ include "etcd.clientScheme" . }}://{{ include "etcd.fullname" . }}.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}:{{ int .Values.service.port }}
{{- end }}

{{- /* Where the Job reads the CA that it publishes. `kind` is Secret or ConfigMap. */}}
{{- define "etcd.clientCaSource" -}}
{{- range $kind, $source := include "etcd.caBundle" . | fromYaml }}
{{- toJson (dict "kind" (title $kind) "name" $source.name "key" (first $source.items).key) }}
{{- end }}
{{- end }}

{{- /* The label in the names of the roles that this release creates. Two sites can have the same one. It must not change, because agents up to
efef1dad recognize their users by it. */}}
{{- define "etcd.usersOwner" -}}
{{- $hosts := regexReplaceAll "https?://|:[0-9]+" (tpl (include "etcd.peerUrl" .) .) "" }}
{{- printf "%s/%s/%s" .Release.Namespace (include "etcd.fullname" .) (print $hosts " " (int .Values.ordinals.start) | sha256sum | trunc 8) }}
{{- end }}

{{- /* Arguments of `etcd-usher secrets`. */}}
{{- define "etcd.applicationArgs" -}}
{{- $publish := dict }}
{{- with include "etcd.clientCaMap" . }}
{{- $publish = dict "caConfigMap" . "ca" (include "etcd.clientCaSource" $ | fromJson) }}
{{- end }}
{{- if include "etcd.managesUsers" . }}
{{- $variables := dict "ETCDCTL_ENDPOINTS" (include "etcd.serviceUrl" .) }}
{{- if .Values.tls.client.enabled }}{{ $_ := set $variables "ETCDCTL_CACERT" "/etc/etcd-client/ca.crt" }}{{ end }}
{{- $publish = merge $publish (dict "usersSecret" (include "etcd.usersSecret" .) "userPrefix" (include "etcd.userSecretPrefix" .) "owner" (include "etcd.usersOwner" .) "variables" $variables) }}
- {{ include "etcd.usersJson" . | printf "--users=%s" | quote }}
{{- end }}
{{- if include "etcd.certificateUsers" . | fromJsonArray }}
{{- $wanted := dict "variables" (dict "ETCDCTL_CERT" "/etc/etcd-client/tls.crt" "ETCDCTL_KEY" "/etc/etcd-client/tls.key") }}
{{- if .Values.tls.certManager.enabled }}{{ $_ := set $wanted "copyFrom" (include "etcd.certificateSecretPrefix" .) }}{{ end }}
- {{ toJson $wanted | printf "--user-certificates=%s" | quote }}
{{- end }}
{{- with $publish }}
- {{ toJson . | printf "--publish=%s" | quote }}
{{- end }}
{{- end }}

{{- /* The permissions that those arguments need. */}}
{{- define "etcd.applicationRules" -}}
{{- with include "etcd.clientCaMap" . }}
{{- $source := include "etcd.clientCaSource" $ | fromJson }}
- {apiGroups: [""], resources: [{{ lower $source.kind }}s], resourceNames: [{{ quote $source.name }}], verbs: [get]}
- {apiGroups: [""], resources: [configmaps], resourceNames: [{{ . }}], verbs: [get, update]}
{{- end }}
{{- if include "etcd.managesUsers" . }}
{{- $names := list (include "etcd.usersSecret" .) }}
{{- range .Values.auth.users }}{{ $names = append $names (print (include "etcd.userSecretPrefix" $) .name) }}{{ end }}
- {apiGroups: [""], resources: [secrets], resourceNames: {{ toJson $names }}, verbs: [get, update]}
{{- end }}
{{- with and .Values.tls.certManager.enabled (include "etcd.certificateUsers" . | fromJsonArray) }}
{{- $names := list }}
{{- range . }}{{ $names = append $names (print (include "etcd.certificateSecretPrefix" $) .) }}{{ end }}
- {apiGroups: [""], resources: [secrets], resourceNames: {{ toJson $names }}, verbs: [get]}
{{- end }}
{{- end }}

{{- /* One line for each problem. */}}
{{- define "etcd.applicationProblems" -}}
{{- if and (include "etcd.managesUsers" .) (not .Values.auth.enabled) }}
auth.users needs auth.enabled (docs/applications.md)
{{- end }}
{{- $names := list }}
{{- range .Values.auth.users }}
{{- if has .name (list "root" $.Values.auth.user $.Values.join.user) }}
auth.users: the name {{ .name }} belongs to an administrator. Give the application another name
{{- else if not (regexMatch "^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$" .name) }}
auth.users: the name {{ quote .name }} becomes part of a Secret's name. Use up to 63 lowercase letters, digits and inner hyphens
{{- else if has .name $names }}
auth.users: {{ .name }} is listed twice. Put all its prefixes into one entry
{{- end }}
{{- $names = append $names .name }}
{{- end }}
{{- if ge (include "etcd.usersJson" . | len) 16384 }}
auth.users is too large: as JSON, it must be below 16 KiB. Use fewer or shorter prefixes
{{- end }}
{{- if and .Values.tls.publishCa (not .Values.tls.client.enabled) }}
tls.publishCa needs tls.client.enabled
{{- end }}
{{- if include "etcd.certificateUsers" . | fromJsonArray }}{{ include "etcd.userCertificateProblems" . }}{{ end }}
{{- end }}

{{- /* The user sets the restriction of the peer port, not the chart: it must stay after the last such user is removed, whose certificate is
still valid. */}}
{{- define "etcd.userCertificateProblems" -}}
{{- $tls := .Values.tls }}
{{- if not $tls.client.enabled }}
auth.users: a `certificate` needs tls.client.enabled (docs/client-certificates.md)
{{- else if or $tls.client.existingSecret (not (or $tls.generate $tls.certManager.enabled)) }}
auth.users: the chart cannot issue a `certificate` from the CA of tls.client.existingSecret. Issue it yourself, with the user's name as its common name, and remove `certificate`
{{- end }}
{{- if and $tls.peer.enabled (not $tls.peer.existingSecret) (not (or $tls.peer.allowedCn $tls.peer.allowedHostname)) }}
auth.users: the peer port trusts the same CA, so a user's `certificate` could act as a member, and read all keys. Set tls.peer.allowedHostname=localhost, a name that only the members' certificates have
{{- end }}
{{- if has $tls.peer.allowedCn (include "etcd.certificateUsers" . | fromJsonArray) }}
auth.users: the certificate of the user {{ $tls.peer.allowedCn }} could act as a member, because that name is tls.peer.allowedCn. Give the application another name
{{- end }}
{{- /* The suffix makes the helper convert every duration to seconds. */}}
{{- $marginSeconds := include "etcd-usher.duration" (print $tls.certManager.renewBefore "0s") | trimSuffix "s" | atoi }}
{{- if and $tls.certManager.enabled (lt $marginSeconds 172800) }}
auth.users: a renewed certificate reaches its user's Secret up to a day later. Set tls.certManager.renewBefore to at least 48h
{{- end }}
{{- end }}

{{- /* Warnings for the notes. Such a prefix is not refused, because etcd accepts it, and the user's other prefixes work. */}}
{{- define "etcd.applicationWarnings" -}}
{{- range $user := .Values.auth.users }}
{{- range concat (.readWrite | default list) (.read | default list) }}
{{- if hasSuffix "*" . }}
WARNING: the prefix {{ quote . }} of the user {{ $user.name }} ends with *, which etcd does not treat as a wildcard. Remove the *: the prefix /app/ covers every key that starts with /app/.
{{- end }}
{{- end }}
{{- end }}
{{- with and (not .Values.tls.client.clientCertAuth) (include "etcd.certificateUsers" . | fromJsonArray) }}
WARNING: etcd ignores the certificate of {{ join ", " . }}. Once every client has a certificate, upgrade with tls.client.clientCertAuth=true (docs/client-certificates.md).
{{- end }}
{{- if and .Values.tls.client.clientCertAuth (include "etcd.certificateUsers" . | fromJsonArray) }}
{{- $without := list }}
{{- range .Values.auth.users }}{{ if not .certificate }}{{ $without = append $without .name }}{{ end }}{{ end }}
{{- with $without }}
WARNING: etcd requires a client certificate, and the chart issues none for {{ join ", " . }}. Unless you issue those yourself, set `certificate: true` for each (docs/client-certificates.md).
{{- end }}
{{- end }}
{{- if and (include "etcd.usesJwt" .) (eq .Values.auth.jwt.ttl "5m") }}
WARNING: auth.jwt.ttl is 5m. A client that does not log in again loses its leases five minutes after its login. To prevent that, upgrade with auth.jwt.ttl=8760h (docs/security.md, "JWT tokens").
{{- end }}
{{- end }}
