{{- include "etcd.prepare" . }}
{{- /* Go's durations have no days. */}}
{{- define "etcd.goDuration" }}{{ ternary (include "etcd-usher.duration" .) . (contains "d" .) }}{{ end }}
{{- if .Values.tls.certManager.enabled }}
{{- $cm := .Values.tls.certManager }}
{{- $names := include "etcd.dnsNames" . | fromYamlArray }}
{{- $issuer := $cm.issuerRef }}
{{- if not $issuer.name }}
{{- $ca := printf "%s-ca" (include "etcd.fullname" .) }}
{{- $issuer = dict "name" $ca "kind" "Issuer" "group" "cert-manager.io" }}
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  {{- include "etcd.metadata" (list . "-self-signed" (dict)) | nindent 2 }}
spec:
  selfSigned: {}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  {{- include "etcd.metadata" (list . "-ca" (dict)) | nindent 2 }}
spec:
  secretName: {{ $ca }}
  isCA: true
  commonName: etcd CA
  duration: 87600h
  # Running members trust only the key that they read when they started.
  privateKey: {algorithm: ECDSA, size: 256, rotationPolicy: Never}
  issuerRef: {name: {{ include "etcd.fullname" . }}-self-signed, kind: Issuer, group: cert-manager.io}
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  {{- include "etcd.metadata" (list . "-ca" (dict)) | nindent 2 }}
spec:
  ca: {secretName: {{ $ca }}}
{{- end }}
{{- range $which := list "client" "peer" }}
{{- $tls := get $.Values.tls $which }}
{{- $suffix := ternary "-server-tls" "-peer-tls" (eq $which "client") }}
{{- if and $tls.enabled (not $tls.existingSecret) }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  {{- include "etcd.metadata" (list $ $suffix (dict)) | nindent 2 }}
spec:
  secretName: {{ include "etcd.fullname" $ }}{{ $suffix }}
  {{- /* The agent presents the server certificate as its client certificate, and etcd would treat a common name in it
as a user name. */}}
  {{- if eq $which "peer" }}
  commonName: {{ include "etcd.fullname" $ }}
  {{- else }}
  {{- with $cm.commonName }}
  commonName: {{ quote . }}
  {{- end }}
  {{- /* Some issuers need a subject. An existing Certificate keeps its own, because a change would reissue it. */}}
  {{- $subject := ternary dict (dict "organizations" (list "etcd")) (not $cm.issuerRef.name) }}
  {{- if and $subject ($.Capabilities.APIVersions.Has "cert-manager.io/v1") }}
  {{- with lookup "cert-manager.io/v1" "Certificate" $.Release.Namespace (print (include "etcd.fullname" $) $suffix) }}
  {{- $subject = .spec.subject }}
  {{- end }}
  {{- end }}
  {{- with $cm.subject | default $subject }}
  subject: {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- end }}
  duration: {{ include "etcd.goDuration" $cm.duration }}
  renewBefore: {{ include "etcd.goDuration" $cm.renewBefore }}
  # etcd's HTTP gateway is a client of its own server, and peers are both.
  usages: [digital signature, key encipherment, server auth, client auth]
  dnsNames: {{- concat $names $cm.extraDnsNames | toYaml | nindent 4 }}
  ipAddresses: {{- concat (list "127.0.0.1" "::1") $cm.extraIpAddresses | toYaml | nindent 4 }}
  issuerRef: {{- toYaml $issuer | nindent 4 }}
{{- end }}
{{- end }}
{{- /* The Job copies these into the users' Secrets. cert-manager must not write there, because it would replace the CA bundle in ca.crt. */}}
{{- range $user := include "etcd.certificateUsers" . | fromJsonArray }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  {{- include "etcd.metadata" (list $ (print "-cert-" $user) (dict)) | nindent 2 }}
spec:
  secretName: {{ include "etcd.certificateSecretPrefix" $ }}{{ $user }}
  commonName: {{ quote $user }}
  duration: {{ include "etcd.goDuration" $cm.duration }}
  renewBefore: {{ include "etcd.goDuration" $cm.renewBefore }}
  usages: [digital signature, key encipherment, client auth]
  issuerRef: {{- toYaml $issuer | nindent 4 }}
{{- end }}
{{- end }}
