{{/* What the manifests of two charts do not say. They are recognized by settings that survive an alias or a nameOverride. */}}

{{ define "inject.chartRules" }}
  {{ if or (hasKey .settings "BITNAMI_DEBUG") (hasKey .settings "ETCD_ON_K8S") }}
    {{ include "inject.bitnami" . }}
  {{ else if eq (get .settings "ETCD_INITIAL_CLUSTER_TOKEN") "kamaji" }}
    {{ include "inject.kamaji" . }}
  {{ end }}
{{ end }}

{{/* The launcher replaces the image's scripts, so whatever they implement must be replaced or refused. */}}
{{ define "inject.bitnami" }}
  {{ $set := . }}
  {{ $_ := set . "isBitnami" true }}
  {{ $_ = set . "enablesAuth" (ne (get .settings "ALLOW_NONE_AUTHENTICATION") "yes") }}
  {{ $hasConfiguration := contains "etcd.conf.yml" (toJson .etcd.volumeMounts) | or (contains "etcd.yaml" (toJson .etcd.volumeMounts)) }}
  {{ range .pod.volumes }}
    {{ if has (toString .name) (list "configuration" "etcd-config") }}{{ $hasConfiguration = true }}{{ end }}
  {{ end }}
  {{ range keys .settings }}
    {{ if hasPrefix "ETCD_CFG_" . }}{{ $hasConfiguration = true }}{{ end }}
  {{ end }}
  {{ if $hasConfiguration }}
    {{ include "inject.giveUp" (list . "the image's scripts give etcd a configuration file (configuration, existingConfigmap or ETCD_CFG_*),"
        "and etcd then ignores the flags that the agent sets. Move the settings to extraEnvVars, such as ETCD_QUOTA_BACKEND_BYTES") }}
  {{ end }}
  {{ if eq (get .settings "ETCD_START_FROM_SNAPSHOT") "yes" }}
    {{ include "inject.refuse" (list . "startFromSnapshot needs the image's scripts. Without them, a new cluster would be empty."
        "Set startFromSnapshot.enabled=false. To bootstrap from a snapshot, see docs/restore.md") }}
  {{ end }}
  {{ if eq (get .settings "ETCD_DISASTER_RECOVERY") "yes" }}
    {{ include "inject.refuseUnlessChecked" (list . "disaster-recovery" "disasterRecovery will still take snapshots, but will no longer restore one."
        "`kubectl usher restore` does that. To accept this, pass") }}
  {{ end }}
  {{ if contains "prestop" (toJson (.etcd.lifecycle).preStop) }}
    {{ $_ := set . "isPreStopRefused" true }}
    {{ include "inject.refuse" (list . "the chart's preStop hook removes the member, and a terminating pod runs its old hook."
        "First upgrade without the agent, with removeMemberOnContainerTermination=false, and wait for the rollout") }}
  {{ end }}
  {{ include "inject.bitnamiJob" . }}
{{ end }}

{{/* Chart 11 added the job, and dropped ETCD_INITIAL_CLUSTER_STATE. Helm 3 does not pass hooks to a post-renderer, so
the absence of the job proves nothing. */}}
{{ define "inject.bitnamiJob" }}
  {{ $job := "" }}
  {{ range $title, $document := .neighbors }}
    {{ if and (eq .kind "Job") (contains "preupgrade.sh" .text) (contains (print $.name "-0=") .text) }}{{ $job = $title }}{{ end }}
  {{ end }}
  {{ $chart := get (.document.object.metadata.labels | default dict) "helm.sh/chart" | toString }}
  {{ if $job }}
    {{ include "inject.refuse" (list . $job "removes every member that replicaCount does not include."
        "Set preUpgradeJob.enabled=false (chart 11.1 or later), and pass --checked=hooks") }}
  {{ else if not (regexMatch "-([0-9]|10)\\.[0-9]+\\.[0-9]+$" $chart) }}
    {{ include "inject.refuseUnlessChecked" (list . "hooks" "this chart's pre-upgrade job removes members, and Helm 3 hides it from post-renderers."
        "Set preUpgradeJob.enabled=false (chart 11.1 or later), and pass") }}
  {{ end }}
{{ end }}

{{/* A hook enables authentication. The certificate of the user root is in a Secret that the pod does not mount. */}}
{{ define "inject.kamaji" }}
  {{ $secret := print .name "-root-client-certs" }}
  {{ range .neighbors }}
    {{ if and (eq .kind "Certificate") (eq (toString (.object.spec).commonName) "root") (hasPrefix $.name .name) }}
      {{ $secret = .object.spec.secretName }}
    {{ end }}
  {{ end }}
  {{ $_ := set . "clientSecret" $secret }}
{{ end }}
