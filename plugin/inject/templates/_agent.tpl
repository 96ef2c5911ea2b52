{{/* Derives the agent's settings from etcd's. `agent` has them under the library chart's names, and `agentMounts`,
`agentVolumes` and `secretEnv` have what the agent needs to read the files and the password. */}}

{{ define "inject.member" }}
  {{ $set := . }}
  {{ $_ := set . "agent" dict }}
  {{ range $key, $name := dict "name" "ETCD_NAME" "peerUrl" "ETCD_INITIAL_ADVERTISE_PEER_URLS" }}
    {{ $value := include "inject.setting" (list $set $name) }}
    {{ $_ := set $set.agent $key $value }}
    {{ if not (or $set.isUnreadable (regexMatch "\\$\\(POD_(NAME|INDEX)\\)" $value)) }}
      {{ include "inject.giveUp" (list $set "etcd's" (trimPrefix "ETCD" $name | lower | replace "_" "-" | print "-") "is" (ternary "not set," (quote $value) (empty $value))
          "but must contain the pod's name. Configure the chart for a cluster, or pass etcd's command line with --command. It needs"
          (printf "--name=$(POD_NAME), and the host $(POD_NAME).%s" $set.document.object.spec.serviceName)
          "in --initial-advertise-peer-urls and --advertise-client-urls") }}
    {{ end }}
  {{ end }}
  {{ $_ = set .agent "token" (include "inject.setting" (list . "ETCD_INITIAL_CLUSTER_TOKEN")) }}
  {{ $_ = set .agent "etcdVersion" (regexFind ":v?3\\.[0-9]+\\.[0-9]+" (regexFind "[^/]*$" .etcd.image) | trimPrefix ":") }}
  {{ range $key, $name := dict "dataDir" "ETCD_DATA_DIR" "walDir" "ETCD_WAL_DIR" }}
    {{ $directory := include "inject.setting" (list $set $name) }}
    {{ if and $directory $set.etcd.workingDir (not (isAbs $directory)) }}{{ $directory = print $set.etcd.workingDir "/" $directory | clean }}{{ end }}
    {{ $_ := set $set.agent $key $directory }}
    {{ if and (not $set.isUnreadable) (or $directory (eq $key "dataDir")) }}
      {{ include "inject.mountFor" (list $set $name $directory) }}
      {{ range $set.etcd.volumeMounts }}
        {{ if and $directory (hasPrefix (print (clean $directory) "/") (clean .mountPath)) }}{{ include "inject.mountFor" (list $set .name .mountPath) }}{{ end }}
      {{ end }}
    {{ end }}
  {{ end }}
{{ end }}

{{/* (list SET NAME PATH): gives the agent the mount of etcd's container that contains PATH, and records it in `mountOf`. */}}
{{ define "inject.mountFor" }}
  {{ $set := first . }}
  {{ $found := include "inject.mountWith" (list $set.etcd.volumeMounts (last .)) | fromJson }}
  {{ with $found.subPathExpr }}
    {{ $_ := set $found "subPathExpr" (include "inject.expand" (list $set.settings .)) }}
  {{ end }}
  {{ if not (last .) }}
    {{ include "inject.refuse" (list $set (index . 1) "is not set in the manifests, so the agent cannot find that path."
        "The image may set it. Give etcd the path that it uses now, in the container's `env` or as a flag in --command") }}
  {{ else if not $found.name }}
    {{ include "inject.refuse" (list $set (index . 1) "is" (quote (last .)) "which is not on a volume, so the agent cannot read it."
        "Use an absolute path on a volume. Data outside a volume does not survive the restart of its pod") }}
  {{ else if contains "$(?" (toString $found.subPathExpr) }}
    {{ include "inject.refuse" (list $set "the subPathExpr of the volume" $found.name "uses a variable whose value is not in the input") }}
  {{ else }}
    {{ $_ := set $set "agentMounts" (append ($set.agentMounts | default list) $found | uniq) }}
    {{ $_ = set $set "mountOf" (set ($set.mountOf | default dict) (index . 1) $found) }}
  {{ end }}
{{ end }}

{{/* (list MOUNTS PATH): prints the innermost mount that contains PATH, as JSON. It has no name if there is none. */}}
{{- define "inject.mountWith" }}
  {{- $path := clean (last .) }}
  {{- $found := dict "mountPath" "" }}
  {{- range first . }}
    {{- $isInside := hasPrefix (print (trimSuffix "/" (clean .mountPath)) "/") (print $path "/") }}
    {{- if and $isInside (gt (len .mountPath) (len $found.mountPath)) }}{{ $found = . }}{{ end }}
  {{- end }}
  {{- toJson $found }}
{{- end }}

{{ define "inject.clientAccess" }}
  {{ $set := . }}
  {{ $listeners := include "inject.setting" (list . "ETCD_LISTEN_CLIENT_URLS") }}
  {{ $listener := regexFind "https?://(0\\.0\\.0\\.0|\\[::\\]|\\$\\(POD_IP\\))?:[0-9]+" $listeners }}
  {{ if not $listener }}
    {{ include "inject.giveUp" (list . "ETCD_LISTEN_CLIENT_URLS is" (quote $listeners) "so the other pods cannot reach etcd. Add a URL such as http://0.0.0.0:2379") }}
  {{ end }}
  {{ $port := regexFind "[0-9]+$" $listener }}
  {{ $_ := set . "clientPort" (int $port) }}
  {{ $_ = set .agent "localEndpoint" (regexReplaceAll "//(0\\.0\\.0\\.0|\\[::\\])?:" $listener "//127.0.0.1:") }}

  {{ $service := toString .document.object.spec.serviceName }}
  {{ $domain := regexFind (printf "\\)\\.%s(\\.[^:/,]*)?:" (regexQuoteMeta $service)) .agent.peerUrl | trimPrefix ")." | trimSuffix ":" }}
  {{ $_ = set .agent "endpoints" (printf "dns:%s:%s" ($domain | default (print $service ".$(POD_NAMESPACE).svc")) $port) }}

  {{/* A chart may also advertise its Service, which is not the URL of one member. */}}
  {{ $advertised := include "inject.setting" (list . "ETCD_ADVERTISE_CLIENT_URLS") }}
  {{ $own := regexFindAll "https?://[^,]*\\$\\(POD_(NAME|INDEX)\\)[^,]*" $advertised -1 }}
  {{ $_ = set . "ownClientUrl" (first $own | default "") }}
  {{ $_ = set .agent "clientUrl" (ternary $advertised "" (eq (join "," $own) $advertised)) }}

  {{ $_ = set .agent "tls" dict }}
  {{ if hasPrefix "https" $listener }}
    {{ include "inject.tls" . }}
    {{/* All pods mount the same certificate, unless its path contains their name. */}}
    {{ if not (contains "$(" (get .settings "ETCD_CERT_FILE")) }}
      {{ $url := .ownClientUrl | default (regexFind "https://[^,$]*:" $advertised) }}
      {{/* The certificate was issued for the name that the chart advertises. */}}
      {{ if .corrected.ETCD_ADVERTISE_CLIENT_URLS }}{{ $url = "https://$(POD_NAME)" }}{{ end }}
      {{ $_ := set .agent.tls "serverName" (regexReplaceAll "^https?://([^:/]*).*" $url "${1}") }}
    {{ end }}
  {{ else if .run.options.clientSecret }}
    {{ include "inject.refuse" (list . "--client-secret was given, but etcd serves its clients without TLS") }}
  {{ end }}
{{ end }}

{{/* Without a Secret of its own, the agent uses the certificate with which etcd's JSON gateway connects to etcd. */}}
{{ define "inject.tls" }}
  {{ $set := . }}
  {{ $files := dict "cacert" "ETCD_TRUSTED_CA_FILE" }}
  {{ $secret := .run.options.clientSecret | default .clientSecret }}
  {{ if $secret }}
    {{ $_ := set .agent "tls" (dict "cert" "/etc/etcd-usher/client/tls.crt" "key" "/etc/etcd-usher/client/tls.key") }}
    {{ include "inject.push" (list . "agentMounts" (dict "name" "usher-client" "mountPath" "/etc/etcd-usher/client" "readOnly" true)) }}
    {{ include "inject.push" (list . "agentVolumes" (dict "name" "usher-client" "secret" (dict "secretName" $secret))) }}
    {{ include "inject.note" (list . "the client certificate comes from the Secret" $secret) }}
  {{ else if .settings.ETCD_CLIENT_CERT_FILE }}
    {{ $files = merge $files (dict "cert" "ETCD_CLIENT_CERT_FILE" "key" "ETCD_CLIENT_KEY_FILE") }}
  {{ else if .settings.ETCD_TRUSTED_CA_FILE }}
    {{ $files = merge $files (dict "cert" "ETCD_CERT_FILE" "key" "ETCD_KEY_FILE") }}
  {{ end }}
  {{ if not .settings.ETCD_CERT_FILE }}
    {{ include "inject.refuse" (list . "etcd serves its clients with TLS, but has no --cert-file. With --auto-tls, each pod has its own CA,"
        "so the agent cannot verify the other members. Give etcd a certificate") }}
  {{ else if .settings.ETCD_TRUSTED_CA_FILE }}
    {{ range $key, $name := $files }}
      {{ $_ := set $set.agent.tls $key (include "inject.setting" (list $set $name)) }}
      {{ if not $set.isUnreadable }}{{ include "inject.mountFor" (list $set $name (get $set.agent.tls $key)) }}{{ end }}
    {{ end }}
  {{ else if .run.options.env.USHER_CACERT }}
  {{ else if $secret }}
    {{ $_ := set .agent.tls "cacert" "/etc/etcd-usher/client/ca.crt" }}
  {{ else }}
    {{ include "inject.refuse" (list . "etcd serves its clients with TLS, but names no CA that the agent could verify it with."
        "Pass --env=USHER_CACERT=PATH for a file in etcd's container, or --client-secret=SECRET for ca.crt, tls.crt and tls.key") }}
  {{ end }}
{{ end }}

{{ define "inject.credentials" }}
  {{ $set := . }}
  {{ $options := .run.options }}
  {{ $password := dict }}
  {{ range $index, $entry := .etcd.env }}
    {{ if eq (toString ($entry).name) "ETCD_ROOT_PASSWORD" }}
      {{ $password = omit $entry "name" }}
      {{ if $entry.value }}{{ $password = dict "value" $set.settings.ETCD_ROOT_PASSWORD }}{{ end }}
      {{ if include "inject.isEmptyVariable" (list $set $entry) }}{{ $password = dict }}{{ end }}
      {{ $_ := set $set "passwordIndex" $index }}
    {{ end }}
  {{ end }}
  {{ with $options.passwordSecret }}
    {{ $parts := splitn ":" 2 . }}
    {{ $password = dict "valueFrom" (dict "secretKeyRef" (dict "name" $parts._0 "key" ($parts._1 | default "password"))) }}
  {{ end }}
  {{ if contains "$(?" (toString $password.value) }}
    {{ include "inject.refuse" (list . "ETCD_ROOT_PASSWORD refers to another variable. Name its Secret with --password-secret=SECRET:KEY") }}
  {{ else if $password }}
    {{ $_ := set . "secretEnv" (list (set $password "name" "ETCDCTL_PASSWORD")) }}
    {{ $_ = set .agent "user" "root" }}
  {{ else if .settings.ETCD_ROOT_PASSWORD_FILE }}
    {{ $_ := set .agent "passwordFile" (include "inject.setting" (list . "ETCD_ROOT_PASSWORD_FILE")) }}
    {{ $_ = set .agent "user" "root" }}
    {{ include "inject.mountFor" (list . "ETCD_ROOT_PASSWORD_FILE" .agent.passwordFile) }}
  {{ end }}
  {{ if and (hasKey .settings "ETCD_ROOT_PASSWORD") (not (hasKey . "passwordIndex")) }}
    {{ include "inject.refuse" (list . "ETCD_ROOT_PASSWORD reaches etcd through envFrom, and etcd logs unknown variables with their values."
        "Give it in `env` instead") }}
  {{ else if contains "$(ETCD_ROOT_PASSWORD)" (toJson (list .words .etcd.env .etcd.volumeMounts (.etcd.lifecycle).postStart)) }}
    {{ include "inject.refuse" (list . "etcd would log ETCD_ROOT_PASSWORD, but it cannot be removed, because the container refers to it."
        "Give the variable another name, and pass --password-secret=SECRET:KEY") }}
  {{ end }}

  {{ $evidence := .authEnabledBy }}
  {{ range ternary (list "ETCDCTL_USER") (list "ETCD_AUTH_TOKEN" "ETCDCTL_USER") (not (empty .isBitnami)) }}
    {{ if hasKey $set.settings . }}{{ $evidence = . }}{{ end }}
  {{ end }}
  {{ if and $evidence (not (or .agent.user $options.env.USHER_USER $options.clientSecret .clientSecret)) }}
    {{ include "inject.refuseUnlessChecked" (list . "auth" $evidence "suggests that authentication is enabled, but the agent has no credentials."
        "Pass --password-secret=SECRET:KEY or --client-secret=SECRET. If it needs none, pass") }}
  {{ end }}
  {{ if and .enablesAuth .agent.user (not (hasKey $options.env "USHER_ENABLE_AUTH")) }}
    {{ $_ := set .agent "enableAuth" true }}
    {{ include "inject.note" (list . "the agent enables authentication if it is disabled, because the image's scripts no longer run") }}
  {{ end }}
{{ end }}

{{/* The agent reads and renames etcd's files, so it runs as etcd's user. Sets `identity`, a part of a securityContext. */}}
{{ define "inject.user" }}
  {{ $pod := .pod.securityContext | default dict }}
  {{ $identity := pick (.etcd.securityContext | default dict) "runAsUser" "runAsGroup" "seLinuxOptions" }}
  {{ $user := dig "runAsUser" $pod.runAsUser $identity }}
  {{ $given := .run.options.runAsUser }}
  {{ if not (kindIs "invalid" $user) }}
    {{ if and $given (ne $given (toString (int64 $user))) }}
      {{ include "inject.refuse" (list . "--run-as-user is" $given "but etcd runs as user" (int64 $user)) }}
    {{ end }}
  {{ else if eq $given "assigned" }}
  {{ else if or $given (and (include "inject.isOfficialImage" .) (not (dig "runAsNonRoot" $pod.runAsNonRoot (.etcd.securityContext | default dict)))) }}
    {{ $user = int64 $given }}
    {{ $_ := set $identity "runAsUser" $user }}
  {{ else }}
    {{ include "inject.refuse" (list . "the agent must run as etcd's user, but the pod has no runAsUser. Pass the user of the image" .etcd.image
        "with --run-as-user=UID, or --run-as-user=assigned on OpenShift") }}
  {{ end }}
  {{ if and (not (kindIs "invalid" $user)) (eq (int64 $user) 0) }}
    {{ $_ := set $identity "runAsNonRoot" false }}
    {{/* With this capability, etcd runs on a directory of another user. */}}
    {{ $capabilities := (.etcd.securityContext).capabilities }}
    {{ if or (contains "DAC_OVERRIDE" (toJson ($capabilities).add)) (not (regexMatch "(?i)\"ALL\"|DAC_OVERRIDE" (toJson ($capabilities).drop))) }}
      {{ $_ := set $identity "capabilities" (dict "drop" (list "ALL") "add" (list "DAC_OVERRIDE")) }}
    {{ end }}
  {{ end }}
  {{ $_ := set . "identity" $identity }}
{{ end }}
