{{/* Renders the library chart, which defines the agent's containers and objects for all charts.

The library evaluates its settings as templates. It therefore gets only references to the chart's values, such as
{{ .Agent.peerUrl }}, so that the values themselves stay text. */}}

{{/* Sets `library` to the context for the library's templates. */}}
{{ define "inject.libraryContext" }}
  {{ $usher := dict "mode" "native" "installBy" "hook" "statefulSet" .name "serviceAccount" "unset" "endpoints" (list "{{ .Agent.endpoints }}") "tls" dict }}
  {{ range $key, $value := omit .agent "endpoints" "tls" "enableAuth" }}
    {{ $_ := set $usher $key (printf "{{ .Agent.%s }}" $key) }}
  {{ end }}
  {{ range $key, $value := .agent.tls }}
    {{ $_ := set $usher.tls $key (printf "{{ .Agent.tls.%s }}" $key) }}
  {{ end }}
  {{ $_ := set $usher "enableAuth" (.agent.enableAuth | default false) }}
  {{/* With these, the library adds flags that an older agent refuses. inject.sidecarEnv supplies the real values. */}}
  {{ if .run.options.env.USHER_SNAPSHOT_RECIPIENTS }}{{ $_ := set $usher "snapshotRecipients" (list "unset") }}{{ end }}
  {{ if ne (.run.options.env.USHER_SNAPSHOT_CHANGES | default "off") "off" }}{{ $_ := set $usher "snapshotChanges" "1s" }}{{ end }}
  {{ $_ = set $usher "dataMountPath" "/unset" }}
  {{ $root := .run.root }}
  {{ $release := dict "Name" "unset" "Namespace" "unset" "Service" "unset" }}
  {{ $_ = set . "library" (dict "Values" (dict "usher" $usher) "Agent" .agent "Release" $release "Capabilities" $root.Capabilities "Template" $root.Template) }}
{{ end }}

{{/* Sets `sidecar` to the agent's container, and `agentEnv` to its plain variables. */}}
{{ define "inject.containers" }}
  {{ $sidecar := include "etcd-usher.nativeSidecar" .library | fromYamlArray | first }}
  {{ $_ := set $sidecar "image" .run.options.image }}
  {{ range $key, $value := .identity }}{{ $_ := set $sidecar.securityContext $key $value }}{{ end }}
  {{ $_ = set . "sidecar" $sidecar }}

  {{ $mounts := list }}
  {{ range .sidecar.volumeMounts }}
    {{ if hasPrefix "usher" .name }}{{ $mounts = append $mounts . }}{{ end }}
  {{ end }}
  {{ $_ = set .sidecar "volumeMounts" (concat $mounts (.agentMounts | default list)) }}
  {{ include "inject.sidecarEnv" . }}
  {{ include "inject.createDataDirectory" . }}
{{ end }}

{{ define "inject.sidecarEnv" }}
  {{ $extra := .run.options.env }}
  {{ $env := list }}
  {{ if contains "$(POD_IP)" (toJson (list .agent $extra)) }}
    {{ $env = list (dict "name" "POD_IP" "valueFrom" (dict "fieldRef" (dict "fieldPath" "status.podIP"))) }}
  {{ end }}
  {{ range .sidecar.env }}
    {{ if not (hasKey $extra .name) }}{{ $env = append $env . }}{{ end }}
  {{ end }}
  {{ range $name, $value := $extra }}
    {{ if $value }}{{ $env = append $env (dict "name" $name "value" $value) }}{{ end }}
  {{ end }}
  {{ $plain := dict }}
  {{ range $env }}{{ $_ := set $plain .name .value }}{{ end }}
  {{ $_ := set . "agentEnv" $plain }}
  {{ $_ = set .sidecar "env" (concat $env (.secretEnv | default list)) }}
{{ end }}

{{/* The agent takes a missing data directory for a wrong mount. The kubelet creates a subPath, so one is mounted. */}}
{{ define "inject.createDataDirectory" }}
  {{ with $mount := (.mountOf).ETCD_DATA_DIR }}
    {{ with trimPrefix (clean $mount.mountPath) (clean $.agent.dataDir) | trimPrefix "/" }}
      {{ $path := list ($mount.subPath | default $mount.subPathExpr) . | compact | join "/" }}
      {{ $created := dict "name" $mount.name "mountPath" "/run/etcd-data" (ternary "subPathExpr" "subPath" (contains "$" $path)) $path }}
      {{ include "inject.push" (list $.sidecar "volumeMounts" $created) }}
    {{ end }}
  {{ end }}
{{ end }}

{{/* (list SET OBJECT): adds an object to the output. Without a namespace it gets the release's, like the StatefulSet. */}}
{{ define "inject.addObject" }}
  {{ $set := first . }}
  {{ $metadata := (last .).metadata }}
  {{ $_ := set $metadata "name" (print $set.name "-usher") }}
  {{ $_ = set $metadata "labels" (dict "app.kubernetes.io/name" "etcd-usher" "app.kubernetes.io/component" "usher" "etcd-usher.io/set" $set.name) }}
  {{ $_ = unset $metadata "namespace" }}
  {{ with $set.document.namespace }}{{ $_ := set $metadata "namespace" . }}{{ end }}
  {{ $title := printf "%s/%s" (lower (last .).kind) $metadata.name }}
  {{ if hasKey $set.neighbors $title }}
    {{ include "inject.refuse" (list $set "the input already has" $title "which the agent needs. If it comes from a drop-in, remove the drop-in's values") }}
  {{ end }}
  {{ include "inject.push" (list $set.run "added" (last .)) }}
  {{ include "inject.push" (list $set "added" (last .).kind) }}
{{ end }}
