{{- /*
The settings of etcd-usher come from three sources. A later one overrides an earlier one:
  1. the defaults below;
  2. the template "etcd-usher.chartSettings", which the including chart may define to render YAML;
  3. `.Values.usher` of the including chart.
All templates of this library take the root context: {{ include "etcd-usher.initContainers" . }}.
Strings may contain templates ({{ .Release.Name }}) and variables of the pod: $(POD_NAME), $(POD_NAMESPACE), $(POD_INDEX), and $(POD_IP) in the two URLs.
*/}}

{{- define "etcd-usher.defaults" -}}
image: {registry: "", repository: ghcr.io/etcd-usher/etcd-usher, tag: 0.4.0, digest: "", pullPolicy: IfNotPresent}
# auto = native sidecar where Kubernetes has it (1.29 and later), else plain.
mode: auto
# container = an init container copies the launcher; hook = a postStart hook of the native sidecar does, which starts etcd sooner.
installBy: container
# The name of the StatefulSet. The names of the set record and the Role are derived from it.
statefulSet: "{{ .Release.Name }}"
serviceAccount: "{{ .Release.Name }}"
# For the ServiceAccount that etcd-usher.serviceAccount renders, such as eks.amazonaws.com/role-arn for backups.
serviceAccountAnnotations: {}
# false: no token, no RBAC, no set record. Needs leave: asked (or always, never) and bootstrap: never (or once:NAME).
api: true
setRecord: ""
name: $(POD_NAME)
peerUrl: ""
clientUrl: ""
endpoints: []
remoteEndpoints: []
localEndpoint: ""
token: ""
bootstrap: record
# Bootstrap from this snapshot: s3://BUCKET/PREFIX or file:DIR for the newest there, or the full name of one.
restoreFrom: ""
# The ID of the cluster to restore, if that location has the backups of several.
restoreFromCluster: ""
# In that snapshot's data, give root and `user` the agent's current password.
resetRootPassword: false
# If that snapshot is encrypted: a Secret with the age private key in `key`. Delete it once the cluster runs.
decryptionKeySecret: ""
expectClusterId: ""
dataVolume: data
dataDir: /var/lib/etcd
dataMountPath: ""
dataSubPath: ""
walDir: ""
planDir: /run/etcd-usher
# The version of etcd's image, such as v3.6.18. An incompatible version is refused before the member is added.
etcdVersion: ""
port: 2383
# A rollout waits for each pod's next readiness probe.
readinessProbe: {periodSeconds: 1, failureThreshold: 5}
tls: {cacert: "", cert: "", key: "", serverName: ""}
user: ""
passwordFile: ""
# true: the agent creates `user` and enables authentication whenever it is disabled.
enableAuth: false
remoteTls: {cacert: "", cert: "", key: "", serverName: ""}
remoteUser: ""
remotePasswordFile: ""
leave: proven
# hook = preStop of etcd's container; leave-first = the launcher handles SIGTERM (for charts without a hook).
leaveBy: hook
leaveTimeoutSeconds: 280
leaderPreference: []
leaderSide: ""
leaderDisk: ""
rejoin: ""
staleData: ""
lostData: ""
unreadableData: ""
keepArchives: null
promoteOrphans: ""
orphanAfter: ""
ghostAfter: ""
janitorAfter: ""
minVoters: null
# How long etcd may be hung before the agent kills it, so that the kubelet restarts it; or off.
restartHungAfter: 180s
# The daily window for defragmentation. shrinkAt is the older name; defragAt takes precedence.
defragAt: ""
shrinkAt: ""
snapshotEvery: ""
# The time of day, in UTC, at which an interval starts, such as "02:30".
snapshotAt: ""
snapshotTo: ""
snapshotKeep: null
# Keep every revision of this period, such as 30d, and delete older backups.
snapshotKeepFor: ""
# Continuous backup: the interval at which all changes are uploaded, such as 10s. Needs snapshotEvery.
snapshotChanges: ""
snapshotCompress: false
# age public keys (age1...). Backups are compressed, and encrypted for each of them.
snapshotRecipients: []
logFormat: ""
logLevel: ""
# Variables that the chart needs, and extra ones from its user.
env: []
extraEnv: []
# Mounts that the chart needs, and extra ones from its user.
volumeMounts: []
extraVolumeMounts: []
resources:
  requests: {cpu: 10m, memory: 16Mi}
  limits: {memory: 64Mi}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  runAsNonRoot: true
  capabilities: {drop: [ALL]}
  seccompProfile: {type: RuntimeDefault}
{{- end }}

{{- /* An including chart overrides this one; the parent's definition wins. */}}
{{- define "etcd-usher.chartSettings" -}}
{}
{{- end }}

{{- define "etcd-usher.settings" -}}
{{- $settings := include "etcd-usher.defaults" . | fromYaml -}}
{{- $chart := include "etcd-usher.chartSettings" . | fromYaml -}}
{{- if hasKey $chart "Error" }}{{ fail (printf "etcd-usher.chartSettings is not YAML: %s" $chart.Error) }}{{ end -}}
{{- /* An empty string means unset, and does not override the chart's value. */}}
{{- $user := dict -}}
{{- range $key, $value := .Values.usher | default dict }}
{{- if not (or (kindIs "invalid" $value) (and (kindIs "string" $value) (eq $value ""))) }}{{ $_ := set $user $key (deepCopy $value) }}{{ end }}
{{- end }}
{{- $settings = mergeOverwrite $settings $chart $user -}}
{{- range list "orphanAfter" "ghostAfter" "janitorAfter" "restartHungAfter" "defragAt" "shrinkAt" "snapshotEvery" "snapshotChanges" }}
{{- $_ := set $settings . (include "etcd-usher.duration" (get $settings .)) }}
{{- end }}
{{- toYaml $settings -}}
{{- end }}

{{- /* A duration in one unit, which every agent and etcd accept: 1h30m, 1.5h and 1d become seconds. YAML reads `off`
as false. Any other value is returned unchanged. */}}
{{- define "etcd-usher.duration" -}}
{{- if kindIs "bool" . }}{{ ternary "on" "off" . }}
{{- else if kindIs "invalid" . }}
{{- else if and (regexMatch "^([0-9]+ms|[0-9]+([.][0-9]{1,3})?[smhd])+$" (toString .)) (not (regexMatch "^[0-9]+(ms|s|m|h)$" (toString .))) }}
{{- $units := dict "ms" 1 "s" 1000 "m" 60000 "h" 3600000 "d" 86400000 }}
{{- $ms := 0 }}
{{- range regexFindAll "[0-9.]+[a-z]+" . -1 }}{{ $ms = add $ms (mulf (regexFind "[0-9.]+" .) (get $units (regexFind "[a-z]+" .)) | int64) }}{{ end }}
{{- if mod $ms 1000 }}{{ $ms }}ms{{ else }}{{ div $ms 1000 }}s{{ end }}
{{- else }}{{ . }}{{ end }}
{{- end }}

{{- /* Validates the merged settings. Every template that renders a container includes it. */}}
{{- define "etcd-usher.check" -}}
{{- $s := include "etcd-usher.settings" . | fromYaml -}}
{{- $problems := list -}}
{{- if not (has $s.mode (list "auto" "native" "plain")) }}
{{- $problems = append $problems (printf "usher.mode is %q: expected auto, native or plain" $s.mode) }}
{{- end }}
{{- if and (eq $s.mode "native") (semverCompare "<1.29.0-0" .Capabilities.KubeVersion.Version) }}
{{- $problems = append $problems (printf "usher.mode is native, but Kubernetes %s has no native sidecars (they need 1.29 or later): use auto or plain" .Capabilities.KubeVersion.Version) }}
{{- end }}
{{- if and (contains "$(POD_INDEX)" (print $s.name $s.peerUrl $s.clientUrl)) (semverCompare "<1.28.0-0" .Capabilities.KubeVersion.Version) }}
{{- $problems = append $problems (printf "the member's name or URLs contain $(POD_INDEX), which is empty before Kubernetes 1.28; this is %s. Use $(POD_NAME)" .Capabilities.KubeVersion.Version) }}
{{- end }}
{{- if not (has $s.installBy (list "container" "hook")) }}
{{- $problems = append $problems (printf "usher.installBy is %q: expected container or hook" $s.installBy) }}
{{- end }}
{{- if not (has $s.leaveBy (list "hook" "leave-first")) }}
{{- $problems = append $problems (printf "usher.leaveBy is %q: expected hook or leave-first" $s.leaveBy) }}
{{- end }}
{{- if not $s.peerUrl }}
{{- $problems = append $problems "usher.peerUrl is missing: the peer URL that etcd advertises, such as http://$(POD_NAME).etcd-headless:2380" }}
{{- end }}
{{- if not (or $s.endpoints $s.remoteEndpoints) }}
{{- $problems = append $problems "usher.endpoints is missing: client URLs of the pods, such as dns:etcd-headless:2379" }}
{{- end }}
{{- if and $s.snapshotChanges (ne $s.snapshotChanges "off") (has $s.snapshotEvery (list "" "off")) }}
{{- $problems = append $problems "snapshots.changes (usher.snapshotChanges) needs scheduled snapshots, because a restore starts from one: set snapshots.to, and do not turn snapshots.every off" }}
{{- end }}
{{- /* These values may be a private key by mistake, so no message quotes them. A pattern in a schema would. */}}
{{- range $at, $key := $s.snapshotRecipients }}
{{- if contains "AGE-SECRET-KEY-" (upper $key) }}
{{- $problems = append $problems (printf "snapshots.recipients (usher.snapshotRecipients): entry %d is a private key. Remove it from the values, and use the public key that `age-keygen -y FILE` prints" (add1 $at)) }}
{{- else if not (regexMatch "^age1[02-9ac-hj-np-z]{58}$" (trim $key)) }}
{{- $problems = append $problems (printf "snapshots.recipients (usher.snapshotRecipients): entry %d is not an age public key: expected age1 and 58 more characters, as `age-keygen -y FILE` prints" (add1 $at)) }}
{{- end }}
{{- end }}
{{- if contains "AGE-SECRET-KEY-" (upper $s.decryptionKeySecret) }}
{{- $problems = append $problems "restore.decryptionKeySecret (usher.decryptionKeySecret) is a private key. Remove it from the values, and give the name of a Secret that contains it" }}
{{- else if and $s.restoreFromCluster (not $s.restoreFrom) }}
{{- $problems = append $problems "restore.fromCluster (usher.restoreFromCluster) needs restore.from" }}
{{- else if and $s.decryptionKeySecret (not $s.restoreFrom) }}
{{- $problems = append $problems "restore.decryptionKeySecret (usher.decryptionKeySecret) needs restore.from. For a cluster that exists, use `kubectl usher restore --decryption-key FILE`" }}
{{- end }}
{{- if not $s.api }}
{{- if eq $s.bootstrap "record" }}
{{- $problems = append $problems "usher.bootstrap is record, but usher.api is false: without the Kubernetes API, the agent cannot tell whether the cluster was already bootstrapped. Use once:NAME for the first start, then never" }}
{{- end }}
{{- if eq $s.leave "proven" }}
{{- $problems = append $problems "usher.leave is proven, but usher.api is false: without the Kubernetes API, the agent cannot tell a scale-down from a restart. Use asked, always or never" }}
{{- end }}
{{- end }}
{{- if $problems }}
{{- fail (printf "\n\netcd-usher:\n  - %s\n" (join "\n  - " $problems)) }}
{{- end }}
{{- end }}

{{- define "etcd-usher.isNative" -}}
{{- $s := include "etcd-usher.settings" . | fromYaml -}}
{{- if or (eq $s.mode "native") (and (eq $s.mode "auto") (semverCompare ">=1.29.0-0" .Capabilities.KubeVersion.Version)) }}true{{ end -}}
{{- end }}

{{- define "etcd-usher.installsByHook" -}}
{{- if eq (include "etcd-usher.settings" . | fromYaml).installBy "hook" }}{{ include "etcd-usher.isNative" . }}{{ end -}}
{{- end }}

{{- /* Takes (list $ IMAGE DEFAULT-REPOSITORY). global.imageRegistry applies unless the user has named a registry for this image, or
the StatefulSet already runs it from the original one: the mirror may not have it. */}}
{{- define "etcd-usher.repository" -}}
{{- $image := index . 1 -}}
{{- $global := dig "imageRegistry" "" ((first .).Values.global | default dict) | default "" | trimSuffix "/" -}}
{{- $host := regexFind "^([^/]*[.:][^/]*|localhost)/" $image.repository -}}
{{- if $global -}}
{{- $live := lookup "apps/v1" "StatefulSet" (first .).Release.Namespace (tpl (include "etcd-usher.settings" (first .) | fromYaml).statefulSet (first .)) -}}
{{- if regexMatch (printf "\"image\":\"%s[:@]" (regexQuoteMeta $image.repository)) (dig "spec" "template" dict $live | toJson) }}{{ $global = "" }}{{ end -}}
{{- end -}}
{{- if $image.registry }}{{ $image.registry }}/{{ $image.repository }}
{{- else if and $global (or (not $host) (eq $image.repository (last .))) }}{{ $global }}/{{ trimPrefix $host $image.repository }}
{{- else }}{{ $image.repository }}{{ end -}}
{{- end }}

{{- define "etcd-usher.image" -}}
{{- $image := (include "etcd-usher.settings" . | fromYaml).image -}}
{{- include "etcd-usher.repository" (list . $image "ghcr.io/etcd-usher/etcd-usher") }}
{{- if $image.digest }}@{{ $image.digest }}{{ else }}:{{ $image.tag }}{{ end -}}
{{- end }}

{{- define "etcd-usher.setRecordName" -}}
{{- $s := include "etcd-usher.settings" . | fromYaml -}}
{{- tpl ($s.setRecord | default (printf "%s-usher" $s.statefulSet)) . -}}
{{- end }}

{{- define "etcd-usher.labels" -}}
app.kubernetes.io/name: etcd-usher
app.kubernetes.io/instance: {{ toYaml .Release.Name }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
app.kubernetes.io/component: usher
{{- end }}
