{{- /* Which CAs the members and their clients trust: those of `tls.caBundle`, or else those in each certificate's Secret. */}}

{{- define "etcd.hasCaBundle" -}}
{{- with .Values.tls.caBundle }}{{ if or .configMap .secret }}true{{ end }}{{ end }}
{{- end }}

{{- /* Takes (list $ SECRET FILE): a source of a projected volume, which puts the CAs for that Secret's certificate into FILE. */}}
{{- define "etcd.caSource" -}}
{{- $root := first . }}
{{- $kind := "secret" }}
{{- $name := index . 1 }}
{{- $key := $root.Values.tls.caFile }}
{{- if include "etcd.hasCaBundle" $root }}
{{- $bundle := $root.Values.tls.caBundle }}
{{- $kind = ternary "secret" "configMap" (empty $bundle.configMap) }}
{{- $name = get $bundle $kind }}
{{- $key = $bundle.key | default "ca.crt" }}
{{- end }}
{{- printf "%s: {name: %q, items: [{key: %q, path: %q}]}" $kind (tpl $name $root) $key (last .) }}
{{- end }}

{{- /* The CAs that clients must trust, as a source of a projected volume with the single file ca.crt. Empty without client TLS. */}}
{{- define "etcd.caBundle" -}}
{{- if .Values.tls.client.enabled }}{{ include "etcd.caSource" (list . (include "etcd.clientSecret" .) "ca.crt") }}{{ end }}
{{- end }}

{{- /* Takes (list $ SECRET): the volume source with a certificate, its key and the trusted CAs. A bundle takes the place of the Secret's own CA file,
so every path is the same with and without it. */}}
{{- define "etcd.certificateVolume" -}}
{{- $root := first . }}
{{- $tls := $root.Values.tls }}
{{- if include "etcd.hasCaBundle" $root -}}
projected:
  defaultMode: 0440
  sources:
    - secret:
        name: {{ tpl (last .) $root | quote }}
        items:
          {{- range list $tls.certFile $tls.keyFile | uniq }}
          - {key: {{ quote . }}, path: {{ quote . }}}
          {{- end }}
    - {{ include "etcd.caSource" (list $root (last .) $tls.caFile) }}
{{- else -}}
secret: {secretName: {{ tpl (last .) $root | quote }}, defaultMode: 0440}
{{- end }}
{{- end }}

{{- /* Takes (list $ VOLUME), the reverse of etcd.certificateVolume. As JSON: `secret` has the certificate, and `ca` is the source of the CAs. */}}
{{- define "etcd.volumeParts" -}}
{{- $volume := last . }}
{{- with dig "projected" "sources" (list) $volume }}
{{- dict "secret" (dig "secret" "name" "" (first .)) "ca" (last .) | toJson }}
{{- else }}
{{- $name := dig "secret" "secretName" "" $volume }}
{{- dict "secret" $name "ca" (dict "secret" (dict "name" $name "items" (list (dict "key" (first .).Values.tls.caFile)))) | toJson }}
{{- end }}
{{- end }}

{{- /* Takes (list $ SOURCE): like etcd.certificatesIn, for a source of a projected volume. */}}
{{- define "etcd.certificatesOfSource" -}}
{{- $root := first . }}
{{- $source := last . }}
{{- with $source.configMap | default $source.secret }}
{{- if and .name .items }}
{{- $key := (first .items).key }}
{{- if $source.secret }}{{ include "etcd.certificatesIn" (list $root .name $key) }}
{{- else }}
{{- $pem := dig "data" $key "" (lookup "v1" "ConfigMap" $root.Release.Namespace .name | default dict) | nospace }}
{{- regexFindAll "-BEGINCERTIFICATE-+[^-]+" $pem -1 | join " " }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{- /* Takes two results of etcd.certificatesIn. True if both are known and they share no certificate. */}}
{{- define "etcd.areDisjoint" -}}
{{- $isShared := false }}
{{- range splitList " " (first .) | compact }}{{ $isShared = or $isShared (has . (splitList " " (last $))) }}{{ end }}
{{- if and (first .) (last .) (not $isShared) }}true{{ end }}
{{- end }}

{{- /* Takes (list $ CERTIFICATE): the CAs of the issuer that this upgrade gives that Certificate. Empty if the issuer stays the same. Also empty
for any issuer but a CA Issuer, because only that has its CA in this namespace. */}}
{{- define "etcd.casOfNewIssuer" -}}
{{- $root := first . }}
{{- $namespace := $root.Release.Namespace }}
{{- $own := printf "%s-ca" (include "etcd.fullname" $root) }}
{{- $ref := $root.Values.tls.certManager.issuerRef }}
{{- $isIssuer := and (has ($ref.kind | default "") (list "" "Issuer")) (has ($ref.group | default "") (list "" "cert-manager.io")) }}
{{- with and ($root.Capabilities.APIVersions.Has "cert-manager.io/v1") (lookup "cert-manager.io/v1" "Certificate" $namespace (last .)) }}
{{- if ne .spec.issuerRef.name ($ref.name | default $own) }}
{{- $secret := ternary $own "" (not $ref.name) }}
{{- if and $ref.name $isIssuer }}
{{- $secret = dig "spec" "ca" "secretName" "" (lookup "cert-manager.io/v1" "Issuer" $namespace $ref.name | default dict) }}
{{- end }}
{{- with $secret }}
{{- $cas := print (include "etcd.certificatesIn" (list $root . "tls.crt")) " " (include "etcd.certificatesIn" (list $root . "ca.crt")) | trim }}
{{- /* The chart's own CA does not exist until this upgrade creates it. */}}
{{- $cas | default (ternary "new" "" (not $ref.name)) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{- /* A check of etcd.checkUpgrade. Running pods must trust a new signer, and a new source of CAs must trust the current signer. etcd.caProblems
covers another Secret where there is no bundle. */}}
{{- define "etcd.trustProblems" -}}
{{- $root := first . }}
{{- $live := last . }}
{{- $tls := $root.Values.tls }}
{{- $advice := "(docs/rotate-certificates.md, \"Rotate the CA with cert-manager\")" }}
{{- range $which := list "peer" "client" }}
{{- range $volume := $live.spec.template.spec.volumes }}
{{- if and (eq .name (printf "%s-tls" $which)) (get $tls $which).enabled (not (include "etcd.isAlone" (list $root $live))) }}
{{- $secret := tpl (include (printf "etcd.%sSecret" $which) $root) $root }}
{{- $current := include "etcd.volumeParts" (list $root $volume) | fromJson }}
{{- $signer := "" }}
{{- if and $tls.certManager.enabled (not (get $tls $which).existingSecret) }}
{{- $signer = include "etcd.casOfNewIssuer" (list $root $secret) }}
{{- end }}
{{- if and (not $signer) $volume.projected (ne $secret $current.secret) }}
{{- $signer = include "etcd.certificatesIn" (list $root $secret $tls.caFile) }}
{{- end }}
{{- with and $signer (include "etcd.podsThatDistrust" (list $root $live $volume.name $signer)) }}
{{ printf "the CA of the new %s certificate is not trusted by %s. First add it to tls.caBundle, and restart the pods %s" $which . $advice }}
{{- end }}
{{- $source := include "etcd.caSource" (list $root $secret $tls.caFile) | fromYaml }}
{{- if and (or $volume.projected (include "etcd.hasCaBundle" $root)) (ne (toJson $source) (toJson $current.ca)) $current.secret }}
{{- $signer = include "etcd.certificatesIn" (list $root $current.secret $tls.caFile) }}
{{- $trusted := include "etcd.certificatesOfSource" (list $root $source) }}
{{- if and (include "etcd.areDisjoint" (list $signer $trusted)) (include "etcd.readyPods" (list $root $live) | fromJson) }}
{{ printf "the %s %s lacks the CA of the Secret %s, so restarted pods would reject running pods. Keep that CA in tls.caBundle until every pod has a new certificate %s" (ternary "Secret" "ConfigMap" (not $source.configMap)) ($source.configMap | default $source.secret).name $current.secret $advice }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{- /* Takes (list $ STATEFULSET VOLUME-NAME CAS): the names of the ready pods whose volume has none of these CAs. */}}
{{- define "etcd.podsThatDistrust" -}}
{{- $root := first . }}
{{- $names := list }}
{{- range $name, $pod := include "etcd.readyPods" (list $root (index . 1)) | fromJson }}
{{- range $pod.volumes }}
{{- if eq .name (index $ 2) }}
{{- $trusted := include "etcd.certificatesOfSource" (list $root (include "etcd.volumeParts" (list $root .) | fromJson).ca) }}
{{- if include "etcd.areDisjoint" (list $trusted (last $)) }}{{ $names = append $names $name }}{{ end }}
{{- end }}
{{- end }}
{{- end }}
{{- join ", " $names }}
{{- end }}
