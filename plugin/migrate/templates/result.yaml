{{- /* .Values are the source's values. Its key `migration` has the names of both sites, and what the plugin has read from the running source.
Only values that belong to a site are named here. All others pass through. */}}
{{- $migration := .Values.migration | default dict }}
{{- $values := omit .Values "migration" }}
{{- $notes := list }}

{{- /* Takes (list VALUES PATHS REMOVES). Prints the paths that are set. */}}
{{- define "find" }}
{{- $found := list }}
{{- range $path := index . 1 }}
{{- $keys := splitList "." $path }}
{{- $parent := first $ }}
{{- range initial $keys }}{{ $parent = get $parent . | default dict }}{{ end }}
{{- if get $parent (last $keys) }}{{ $found = append $found $path }}{{ end }}
{{- if last $ }}{{ $_ := unset $parent (last $keys) }}{{ end }}
{{- end }}
{{- join ", " $found }}
{{- end }}

{{- with $migration.installed }}
{{- $installed := fromYaml . }}
{{- $differing := list }}
{{- range without (keys $values $installed | uniq | sortAlpha) "scaledBy" "replicaCount" "join" "restore" }}
{{- if ne (toJson (get $values .)) (toJson (get $installed .)) }}{{ $differing = append $differing . }}{{ end }}
{{- end }}
{{- with $differing }}
{{- $notes = append $notes (printf "the source runs with other values than your file has, under: %s. Compare it with `helm get values`" (join ", " .)) }}
{{- end }}
{{- end }}

{{- $ofSource := list "join" "restore" "advertise.peerUrl" "advertise.clientUrl" "ordinals.start" "initialClusterToken"
    "usher.setRecord" "usher.bootstrap" "usher.leaderPreference" "usher.leaderSide"
    "service.clusterIP" "service.nodePort" "service.loadBalancerIP" "service.perPod.loadBalancerIPs" }}
{{- if $migration.sharesNamespace }}
{{- $ofSource = append $ofSource "extraObjects" }}
{{- if dig "create" true ($values.serviceAccount | default dict) }}{{ $ofSource = append $ofSource "serviceAccount.name" }}{{ end }}
{{- end }}
{{- with include "find" (list $values $ofSource true) }}
{{- $notes = append $notes (printf "not copied, because they belong to the source: %s. Set those that the target needs" .) }}
{{- end }}

{{- $ofEnvironment := list "clusterDomain" "nodeSelector" "affinity" "hostNetwork" "hostAliases" "extraVolumes" "extraEnvFrom"
    "persistence.storageClass" "persistence.selector" "persistence.wal.storageClass" "persistence.wal.selector"
    "service.annotations" "service.perPod.annotations" "serviceAccount.annotations" "snapshots.s3.identity" "snapshots.existingClaim"
    "tls.caBundle.configMap" }}
{{- with include "find" (list $values $ofEnvironment false) }}
{{- $notes = append $notes (printf "check that the target has what these values refer to: %s" .) }}
{{- end }}
{{- with include "find" (list $values (list "tls.certManager.enabled" "tls.client.existingSecret" "tls.peer.existingSecret") false) }}
{{- $notes = append $notes (printf "%s: the target needs certificates for its own names, from the source's CA (docs/migration-details.md, \"Certificates that are not generated\")" .) }}
{{- end }}

{{- /* A podSelector without a namespaceSelector means the namespace of the policy. */}}
{{- $policy := $values.networkPolicy | default dict }}
{{- range $key := list "clientFrom" "metricsFrom" }}
{{- range $peer := get $policy $key | default list }}
{{- if and $migration.formerNamespace (eq (keys $peer | join ",") "podSelector") }}
{{- $selector := dict "matchLabels" (dict "kubernetes.io/metadata.name" $migration.formerNamespace) }}
{{- $_ := set $policy $key (append (get $policy $key) (dict "namespaceSelector" $selector "podSelector" $peer.podSelector) | uniq) }}
{{- end }}
{{- end }}
{{- end }}

{{- /* An earlier migration may have added a Service with the name that the target now takes. */}}
{{- $objects := $migration.extraObjects | default list }}
{{- range $values.extraObjects }}
{{- if not (and (kindIs "map" .) (eq .kind "Service") (eq .metadata.name $migration.running.fullnameOverride)) }}
{{- $objects = append $objects . }}
{{- end }}
{{- end }}
{{- $_ := unset $values "extraObjects" }}
{{- with $objects }}{{ $_ := set $values "extraObjects" . }}{{ end }}
values: {{ mergeOverwrite $values $migration.running | toYaml | b64enc | quote }}
notes: {{ join "\n" $notes | b64enc | quote }}
