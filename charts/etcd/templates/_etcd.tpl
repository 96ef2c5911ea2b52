{{- /* etcd's flags, except those that bootstrap or join a cluster: the launcher sets these from the start plan. */}}
{{- define "etcd.flags" -}}
{{- $peer := .Values.tls.peer -}}
{{- $client := .Values.tls.client -}}
- --name=$(POD_NAME)
- --data-dir=/var/lib/etcd
{{- with include "etcd.walDir" . }}
- --wal-dir={{ . }}
{{- end }}
- --listen-peer-urls={{ include "etcd.advertisedScheme" $peer }}://{{ .Values.listenAddress }}:{{ int .Values.ports.peer }}
- --initial-advertise-peer-urls={{ tpl (include "etcd.peerUrl" .) . }}
{{- /* etcd can serve both schemes on one client port, but not on one peer port. */}}
{{- $listen := printf "%s:%d" .Values.listenAddress (int .Values.ports.client) }}
- --listen-client-urls={{ include "etcd.advertisedScheme" $client }}://{{ $listen }}{{ if and $client.enabled $client.keepPlaintext }},https://{{ $listen }}{{ end }}
- --advertise-client-urls={{ tpl (include "etcd.clientUrl" .) . }}
{{- if .Values.metrics.enabled }}
- --listen-metrics-urls=http://{{ .Values.listenAddress }}:{{ int .Values.metrics.port }}
{{- end }}
{{- if $client.enabled }}
- --cert-file=/etc/etcd/tls/client/{{ .Values.tls.certFile }}
- --key-file=/etc/etcd/tls/client/{{ .Values.tls.keyFile }}
{{- if $client.clientCertAuth }}
- --client-cert-auth
- --trusted-ca-file=/etc/etcd/tls/client/{{ .Values.tls.caFile }}
{{- end }}
{{- end }}
{{- if $peer.enabled }}
- --peer-cert-file=/etc/etcd/tls/peer/{{ .Values.tls.certFile }}
- --peer-key-file=/etc/etcd/tls/peer/{{ .Values.tls.keyFile }}
- --peer-trusted-ca-file=/etc/etcd/tls/peer/{{ .Values.tls.caFile }}
{{- if $peer.clientCertAuth }}
- --peer-client-cert-auth
{{- end }}
{{- with $peer.allowedCn }}
- --peer-cert-allowed-cn={{ . }}
{{- end }}
{{- with $peer.allowedHostname }}
- --peer-cert-allowed-hostname={{ . }}
{{- end }}
{{- if $peer.skipClientSanVerification }}
- --{{ include "etcd.skipSanFlag" . }}
{{- end }}
{{- end }}
{{- if include "etcd.usesJwt" . }}
- {{ include "etcd.jwtFlag" . }}
{{- end }}
{{- range $flag, $value := include "etcd.typedFlags" . | fromYaml }}
- --{{ $flag }}={{ $value }}
{{- end }}
{{- range .Values.extraArgs }}
- {{ tpl . $ | quote }}
{{- end }}
{{- end }}

{{- /* The flags that have values of their own. */}}
{{- define "etcd.typedFlags" -}}
{{- with include "etcd.retention" . }}
auto-compaction-mode: {{ $.Values.autoCompaction.mode }}
auto-compaction-retention: {{ quote . }}
{{- end }}
{{- with .Values.quotaBackendBytes }}
{{- $text := ternary . (int64 . | toString) (kindIs "string" .) }}
quota-backend-bytes: {{ include "etcd.bytes" (include "etcd.quantity" $text) | quote }}
{{- end }}
{{- end }}

{{- /* Takes (list $ FLAG): true if extraArgs or extraEnv sets it. */}}
{{- define "etcd.setsFlag" -}}
{{- $flag := last . }}
{{- range (first .).Values.extraArgs }}{{ if regexMatch (printf "^--?%s(=|$)" $flag) . }}true{{ end }}{{ end }}
{{- range (first .).Values.extraEnv }}{{ if eq (.name | default "") (printf "ETCD_%s" ($flag | upper | replace "-" "_")) }}true{{ end }}{{ end }}
{{- end }}

{{- /* True if auth.autoEnable is new, and running pods may still lack the password: authentication would lock their agents out. */}}
{{- define "etcd.enablesAuthTooEarly" -}}
{{- with and .Values.auth.autoEnable (lookup "apps/v1" "StatefulSet" .Release.Namespace (include "etcd.fullname" .)) }}
{{- $pod := toJson .spec.template.spec }}
{{- $isRolledOut := and (eq (int .status.observedGeneration) (int .metadata.generation)) (eq (int .status.updatedReplicas) (int .status.replicas)) }}
{{- if and (int .status.replicas) (not (contains "\"USHER_ENABLE_AUTH\"" $pod)) (not (and $isRolledOut (contains "\"USHER_USER\"" $pod))) }}true{{ end }}
{{- end }}
{{- end }}

{{- /* etcd 3.4 and 3.5 accept only the experimental- name, 3.7 only the short one, and 3.6 both. */}}
{{- define "etcd.skipSanFlag" -}}
{{- if regexMatch "^v?3[.][45]([.-]|$)" (toString .Values.image.tag) }}experimental-{{ end }}peer-skip-client-san-verification
{{- end }}

{{- /* Validates combinations of values, and reports all problems at once. */}}
{{- define "etcd.check" -}}
{{- $problems := list }}
{{- $v := .Values }}
{{- /* `enabled` has no default, because a condition with a value overrides the parent's tags. */}}
{{- if eq (toString $v.enabled) "false" }}
{{- $problems = append $problems (printf "enabled is false, but Helm still renders this chart. Add `condition: %s.enabled` to the dependency in the parent's Chart.yaml, or remove the value" .Chart.Name) }}
{{- end }}
{{- $ours := list "name" "data-dir" "wal-dir" "listen-peer-urls" "listen-client-urls" "initial-advertise-peer-urls" "advertise-client-urls" "initial-cluster" "initial-cluster-state" "initial-cluster-token" "force-new-cluster" "config-file" "discovery" "discovery-srv" "discovery-endpoints" "discovery-token" "discovery-fallback" }}
{{- range $v.extraArgs }}
{{- $flag := regexReplaceAll "^-{1,2}([^= ]*).*$" . "${1}" }}
{{- if has $flag $ours }}
{{- $problems = append $problems (printf "extraArgs: --%s is set by the chart or by etcd-usher, and a second setting would conflict with it. Remove it" $flag) }}
{{- else if regexMatch "^--?[a-z][-a-z0-9]* +[^ {]" . }}
{{- $problems = append $problems (printf "extraArgs: the entry for --%s has a blank after the flag, so etcd would get the flag and its value as one word. Write --%[1]s=VALUE" $flag) }}
{{- end }}
{{- end }}
{{- range $v.extraEnv }}
{{- if has (.name | default "" | trimPrefix "ETCD_" | lower | replace "_" "-") $ours }}
{{- if hasPrefix "ETCD_" .name }}
{{- $problems = append $problems (printf "extraEnv: %s is set by the chart or by etcd-usher, and a second setting would conflict with it. Remove it" .name) }}
{{- end }}
{{- end }}
{{- end }}
{{- range $label, $value := include "etcd.selector" . | fromYaml }}
{{- if ne (tpl (dig $label $value $v.podLabels) $) $value }}
{{- $problems = append $problems (printf "podLabels: %s must be %q, because the StatefulSet selects its pods by it. Remove it from podLabels" $label $value) }}
{{- end }}
{{- end }}
{{- if lt (int $v.terminationGracePeriodSeconds) (add (int $v.usher.leaveTimeoutSeconds) 10 | int) }}
{{- $problems = append $problems (printf "terminationGracePeriodSeconds is %d: it must be at least %d, which is usher.leaveTimeoutSeconds plus 10 s for etcd to stop. Otherwise a pod can be killed while its member leaves the cluster" (int $v.terminationGracePeriodSeconds) (add (int $v.usher.leaveTimeoutSeconds) 10 | int)) }}
{{- end }}
{{- if and (gt (int $v.ordinals.start) 0) (semverCompare "<1.27.0-0" .Capabilities.KubeVersion.Version) }}
{{- $problems = append $problems (printf "ordinals.start needs Kubernetes 1.27 or later, but the cluster runs %s" .Capabilities.KubeVersion.Version) }}
{{- end }}
{{- range $which := list "client" "peer" }}
{{- $tls := get $v.tls $which }}
{{- if and $tls.enabled (not $tls.existingSecret) (not $v.tls.certManager.enabled) (not $v.tls.generate) }}
{{- $problems = append $problems (printf "tls.%s is enabled but has no certificate: set tls.%s.existingSecret, tls.generate or tls.certManager.enabled" $which $which) }}
{{- end }}
{{- if and (not $tls.enabled) $tls.keepPlaintext }}
{{- $problems = append $problems (printf "tls.%s.keepPlaintext needs tls.%s.enabled" $which $which) }}
{{- end }}
{{- if and (not $tls.enabled) $tls.existingSecret }}
{{- $problems = append $problems (printf "tls.%s.existingSecret is set, but tls.%s.enabled is false, so etcd would not use TLS. Enable it, or remove the Secret's name" $which $which) }}
{{- end }}
{{- end }}
{{- if and (include "etcd.generatedCertificates" .) (ne (print $v.tls.certFile $v.tls.keyFile $v.tls.caFile) "tls.crttls.keyca.crt") }}
{{- $problems = append $problems "tls.generate writes the keys tls.crt, tls.key and ca.crt: leave tls.certFile, tls.keyFile and tls.caFile at their defaults" }}
{{- end }}
{{- if and (include "etcd.generatedCertificates" . | fromYaml).peer (not (has $v.tls.peer.allowedCn (list "" "etcd-peer"))) }}
{{- $problems = append $problems "tls.peer.allowedCn must be etcd-peer, the common name of the generated peer certificate" }}
{{- end }}
{{- range $which, $secret := ternary (dict "client" (include "etcd.clientSecret" .) "peer" (include "etcd.peerSecret" .)) dict $v.tls.certManager.enabled }}
{{- if and (not (get $v.tls $which).existingSecret) (eq "etcd-usher" (dig "metadata" "labels" "app.kubernetes.io/managed-by" "" (lookup "v1" "Secret" $.Release.Namespace $secret))) }}
{{- $problems = append $problems (printf "tls.certManager would replace the Secret %s of tls.generate, and running members would reject each other. Keep tls.generate; for a new cluster, delete the generated Secrets first" $secret) }}
{{- end }}
{{- end }}
{{- range $flag, $_ := include "etcd.typedFlags" . | fromYaml }}
{{- if include "etcd.setsFlag" (list $ $flag) }}
{{- $problems = append $problems (printf "--%s is set by %s, and also in extraArgs or extraEnv: remove one of the two" $flag (ternary "quotaBackendBytes" "autoCompaction" (hasPrefix "quota" $flag))) }}
{{- end }}
{{- end }}
{{- with include "etcd.typedFlags" . | fromYaml }}
{{- if and (hasKey . "quota-backend-bytes") (lt (int64 (get . "quota-backend-bytes")) 1000000) }}
{{- $problems = append $problems (printf "quotaBackendBytes is %q: expected a size of at least 1M, such as 8Gi, 1.5Gi or 8GB" (toString $v.quotaBackendBytes)) }}
{{- end }}
{{- if and (eq (get . "auto-compaction-mode") "revision") (not (regexMatch "^[0-9]+$" (get . "auto-compaction-retention"))) }}
{{- $problems = append $problems "autoCompaction.mode is revision, so autoCompaction.retention must be a number of revisions, such as 100000" }}
{{- end }}
{{- end }}
{{- if include "etcd.hasCaBundle" . }}
{{- if and $v.tls.caBundle.configMap $v.tls.caBundle.secret }}
{{- $problems = append $problems "tls.caBundle has both configMap and secret: set only one" }}
{{- end }}
{{- if not (or $v.tls.client.enabled $v.tls.peer.enabled) }}
{{- $problems = append $problems "tls.caBundle needs tls.client.enabled or tls.peer.enabled" }}
{{- end }}
{{- if include "etcd.generatedCertificates" . }}
{{- $problems = append $problems (printf "tls.caBundle cannot be combined with the certificates of tls.generate. To trust more CAs, add them to ca.crt in the Secret %s-ca (docs/rotate-certificates.md, \"Rotate the CA\")" (include "etcd.fullname" .)) }}
{{- end }}
{{- end }}
{{- if and $v.tls.certManager.commonName $v.tls.client.clientCertAuth (not $v.tls.usher.existingSecret) }}
{{- $problems = append $problems "tls.certManager.commonName with tls.client.clientCertAuth needs tls.usher.existingSecret: the agent would present the server certificate, and etcd takes its common name as a user name" }}
{{- end }}
{{- if and $v.tls.peer.enabled $v.tls.peer.allowedCn $v.tls.peer.allowedHostname }}
{{- $problems = append $problems "etcd does not start with both tls.peer.allowedCn and tls.peer.allowedHostname: keep only one" }}
{{- end }}
{{- if and $v.tls.client.clientCertAuth (not $v.tls.client.enabled) }}
{{- $problems = append $problems "tls.client.clientCertAuth needs tls.client.enabled" }}
{{- end }}
{{- if and $v.auth.enabled (not $v.auth.existingSecret) (not $v.auth.generatePassword) }}
{{- $problems = append $problems "auth.enabled needs a password: set auth.existingSecret or auth.generatePassword" }}
{{- end }}
{{- if and (include "etcd.generatesPassword" .) (ne $v.auth.existingSecretKey "password") }}
{{- $problems = append $problems "auth.generatePassword writes the key `password`: leave auth.existingSecretKey at its default" }}
{{- end }}
{{- $problems = concat $problems (include "etcd.jwtProblems" . | splitList "\n" | compact) }}
{{- $problems = concat $problems (include "etcd.applicationProblems" . | splitList "\n" | compact) }}
{{- if and $v.auth.enabled (include "etcd.enablesAuthTooEarly" .) }}
{{- $problems = append $problems "auth.autoEnable would enable authentication before every running pod has the password. First upgrade with auth.autoEnable=false, and wait for the rollout (docs/tls.md, \"Enable authentication\")" }}
{{- end }}
{{- if and (include "etcd.joinIsRemote" .) (not $v.join.endpoints) }}
{{- $problems = append $problems "join has credentials, but join.endpoints is empty: list the client URLs of the cluster to join, or remove the credentials" }}
{{- end }}
{{- if and $v.join.deferStart (eq $v.scaledBy "helm") }}
{{- $problems = append $problems "join.deferStart cannot be combined with scaledBy=helm: `kubectl usher migrate` sets the number of members" }}
{{- end }}
{{- if and (include "etcd.migrationSignal" .) (not (int $v.replicaCount)) }}
{{- $problems = append $problems "join.waitForMigration needs a replicaCount above 0: set it to the number of members that the target will have" }}
{{- end }}
{{- if and $v.join.user (not $v.join.passwordSecret) }}
{{- $problems = append $problems "join.user needs join.passwordSecret" }}
{{- end }}
{{- range $which := list "peerUrl" "clientUrl" }}
{{- $url := get $v.advertise $which }}
{{- if and $url (not (or (contains "$(POD_NAME)" $url) (contains "$(POD_INDEX)" $url) (contains "$(POD_IP)" $url))) }}
{{- $problems = append $problems (printf "advertise.%s is %q: it must contain $(POD_NAME), $(POD_INDEX) or $(POD_IP), or all pods would advertise the same address" $which $url) }}
{{- end }}
{{- $scheme := include "etcd.advertisedScheme" (get $v.tls (trimSuffix "Url" $which)) }}
{{- range splitList "," $url }}
{{- if and (trim .) (not (hasPrefix (printf "%s://" $scheme) (trim .))) }}
{{- $problems = append $problems (printf "advertise.%s: %q must begin with %s://. The scheme is https only if tls.%[4]s.enabled is true and tls.%[4]s.keepPlaintext is false" $which (trim .) $scheme (trimSuffix "Url" $which)) }}
{{- end }}
{{- end }}
{{- end }}
{{- range include "etcd.joinEndpoints" . | fromJsonArray }}
{{- if not (regexMatch "^(https?://[^/]+:[0-9]+/?|dns:.+:[0-9]+|srv:.+)$" .) }}
{{- $problems = append $problems (printf "join.endpoints: %q is not http(s)://HOST:PORT, HOST:PORT, dns:NAME:PORT or srv:DOMAIN" .) }}
{{- end }}
{{- end }}
{{- $problems = concat $problems (include "etcd.restoreTestProblems" . | fromYamlArray) }}
{{- $to := $v.snapshots.to }}
{{- $every := include "etcd-usher.duration" $v.snapshots.every }}
{{- if not (regexMatch "^(|off|[0-9]+(s|m|h))$" $every) }}
{{- $problems = append $problems (printf "snapshots.every is %q: expected a duration such as 6h" $every) }}
{{- end }}
{{- $changes := include "etcd-usher.duration" $v.snapshots.changes | default "off" }}
{{- $changesSeconds := include "etcd.seconds" $changes | atoi }}
{{- if and (ne $changes "off") (or (lt $changesSeconds 1) (gt $changesSeconds 3600)) }}
{{- $problems = append $problems (printf "snapshots.changes is %q: expected a duration from 1s to 1h, such as 10s" $changes) }}
{{- end }}
{{- $at := include "etcd-usher.duration" $v.snapshots.at | default "off" }}
{{- $everySeconds := include "etcd.seconds" ($every | default "6h") | atoi }}
{{- if not (regexMatch "^(off|([01]?[0-9]|2[0-3]):[0-5][0-9])$" $at) }}
{{- $problems = append $problems (printf "snapshots.at is %q: expected a time of day in UTC, in quotes, such as \"02:30\"" $at) }}
{{- else if and (ne $at "off") $everySeconds (mod 86400 (max $everySeconds 1)) (mod $everySeconds 86400) }}
{{- $problems = append $problems "snapshots.at needs a snapshots.every that divides a day, such as 6h, or that is a number of days" }}
{{- end }}
{{- $keepFor := include "etcd-usher.duration" $v.snapshots.keepFor | default "off" }}
{{- $keepSeconds := include "etcd.seconds" $keepFor | atoi }}
{{- if and (ne $keepFor "off") (or (lt $keepSeconds 3600) (gt $keepSeconds 315360000)) }}
{{- $problems = append $problems (printf "snapshots.keepFor is %q: expected a duration from 1h to ten years, such as 30d" $keepFor) }}
{{- end }}
{{- if not (regexMatch "^(|s3://[^/]+(/.*)?|file:/.+)$" $to) }}
{{- $problems = append $problems (printf "snapshots.to is %q: expected s3://BUCKET/PREFIX or file:/DIR" $to) }}
{{- end }}
{{- if and $every (ne $every "off") (not $to) }}
{{- $problems = append $problems "snapshots.every needs snapshots.to, the backup location" }}
{{- end }}
{{- if ne (hasPrefix "file:" $to) (not (empty $v.snapshots.existingClaim)) }}
{{- $problems = append $problems "snapshots.existingClaim and snapshots.to=file:/DIR must be set together: without a volume, the snapshots would be lost with the pod" }}
{{- end }}
{{- if and $v.snapshots.s3.sseKmsKeyId (eq (toString $v.snapshots.s3.sse) "AES256") }}
{{- $problems = append $problems "snapshots.s3.sseKmsKeyId cannot be combined with snapshots.s3.sse=AES256: use aws:kms" }}
{{- end }}
{{- if and $v.snapshots.s3.identity $v.snapshots.s3.secretName }}
{{- $problems = append $problems "snapshots.s3.identity cannot be combined with snapshots.s3.secretName: the Secret would always be used" }}
{{- end }}
{{- if and (eq (toString $v.snapshots.s3.identity) "gke") (or $v.snapshots.s3.sse $v.snapshots.s3.sseKmsKeyId) }}
{{- $problems = append $problems "snapshots.s3.identity=gke cannot be combined with snapshots.s3.sse or sseKmsKeyId: set the bucket's default key instead" }}
{{- end }}
{{- $hasRole := and $v.serviceAccount.create (hasKey ($v.serviceAccount.annotations | default dict) "eks.amazonaws.com/role-arn") }}
{{- if and (hasPrefix "s3:" $to) (not (or $v.snapshots.s3.secretName $v.snapshots.s3.identity $hasRole $v.usher.extraEnv)) }}
{{- $problems = append $problems "snapshots.to is a bucket, but snapshots.s3.secretName is empty: set it to the Secret with the credentials, or set snapshots.s3.identity to use the pod's own identity" }}
{{- end }}
{{- range $name, $value := dict "usher.orphanAfter" $v.usher.orphanAfter "usher.ghostAfter" $v.usher.ghostAfter "usher.janitorAfter" $v.usher.janitorAfter }}
{{- $value = include "etcd-usher.duration" $value }}
{{- if not (regexMatch "^(|off|[0-9]+(ms|s|m|h))$" $value) }}
{{- $problems = append $problems (printf "%s is %q: expected a duration such as 30s, 5m or 24h" $name $value) }}
{{- end }}
{{- end }}
{{- if not (regexMatch "^(|off|[1-9]([0-9]{4,}ms|[0-9]+s|[0-9]*[mh]))$" (include "etcd-usher.duration" $v.usher.restartHungAfter)) }}
{{- $problems = append $problems (printf "usher.restartHungAfter is %q: expected off, or a duration of at least 10s, such as 3m" $v.usher.restartHungAfter) }}
{{- end }}
{{- if not (regexMatch "^(record|never|once:.+|)$" $v.usher.bootstrap) }}
{{- $problems = append $problems (printf "usher.bootstrap is %q: expected record, never or once:NAME" $v.usher.bootstrap) }}
{{- end }}
{{- if not (regexMatch "^[0-9]+([.][0-9]+)?([KMGTP]i|[kMGTP])?$" (include "etcd.quantity" $v.persistence.size)) }}
{{- $problems = append $problems (printf "persistence.size is %q: expected a size such as 8Gi" $v.persistence.size) }}
{{- end }}
{{- with include "etcd.wal" . | fromYaml }}
{{- if not (regexMatch "^[0-9]+([.][0-9]+)?([KMGTP]i|[kMGTP])?$" (include "etcd.quantity" .size)) }}
{{- $problems = append $problems (printf "persistence.wal.size is %q: expected a size such as 8Gi" .size) }}
{{- end }}
{{- if not $v.persistence.enabled }}
{{- $problems = append $problems "persistence.wal.enabled needs persistence.enabled: a member cannot start from its WAL alone" }}
{{- end }}
{{- end }}
{{- if not (regexMatch "^[0-9a-fA-F]*$" $v.join.expectClusterId) }}
{{- $problems = append $problems (printf "join.expectClusterId is %q: expected a cluster ID in hex, as `etcd-usher status` prints it" $v.join.expectClusterId) }}
{{- end }}
{{- if not (has $v.listenAddress (list "0.0.0.0" "[::]")) }}
{{- $problems = append $problems (printf "listenAddress is %q: expected \"0.0.0.0\" or \"[::]\", because the agent connects to etcd on 127.0.0.1, and Services connect to the pod's address" $v.listenAddress) }}
{{- end }}
{{- if regexMatch "(^|/)bitnami[a-z]*/etcd$" $v.image.repository }}
{{- $problems = append $problems (printf "image.repository is %q: that image has no /usr/local/bin/etcd. Use the default, or a mirror of gcr.io/etcd-development/etcd" $v.image.repository) }}
{{- end }}
{{- if and (eq $v.image.repository "gcr.io/etcd-development/etcd") (not $v.image.registry) (not $v.image.digest) (regexMatch "^[0-9]" $v.image.tag) }}
{{- $problems = append $problems (printf "image.tag is %q: the official image's tag is v%s" $v.image.tag $v.image.tag) }}
{{- end }}
{{- $ports := list (int $v.ports.client) (int $v.ports.peer) (int $v.ports.usher) }}
{{- if $v.metrics.enabled }}{{ $ports = append $ports (int $v.metrics.port) }}{{ end }}
{{- if ne (len $ports) (len (uniq $ports)) }}
{{- $problems = append $problems (printf "ports and metrics.port must all differ, but are %s" (join ", " $ports)) }}
{{- end }}
{{- if and (not (kindIs "invalid" $v.podDisruptionBudget.minAvailable)) (ne (toString $v.podDisruptionBudget.minAvailable) "") (ne (int $v.podDisruptionBudget.maxUnavailable) 1) }}
{{- $problems = append $problems "podDisruptionBudget has both minAvailable and maxUnavailable: Kubernetes accepts only one" }}
{{- end }}
{{- if and $v.metrics.podMonitor.enabled $v.metrics.serviceMonitor.enabled }}
{{- $problems = append $problems "metrics.podMonitor and metrics.serviceMonitor are both enabled: every metric would be scraped twice. Enable only one" }}
{{- end }}
{{- if and $v.usher.bootstrap $v.join.endpoints (ne $v.usher.bootstrap "never") }}
{{- $problems = append $problems (printf "usher.bootstrap is %s, but join.endpoints names a cluster to join: remove one of the two" $v.usher.bootstrap) }}
{{- end }}
{{- if not (kindIs "invalid" $v.service.perPod.count) }}
{{- if and $v.service.perPod.enabled (lt (int $v.service.perPod.count) (int $v.replicaCount)) }}
{{- $problems = append $problems (printf "service.perPod.count is %d, fewer than the %d pods" (int $v.service.perPod.count) (int $v.replicaCount)) }}
{{- end }}
{{- end }}
{{- if $problems }}
{{- fail (printf "\n\nInvalid values (%d):\n  - %s\n" (len $problems) (join "\n  - " $problems)) }}
{{- end }}
{{- end }}
