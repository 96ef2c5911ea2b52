{{- /* What depends on the release that already runs. A new install gets the chart's best choice, and an upgrade keeps its pods as they are.
Without `lookup` (Argo CD, `helm template`), a release is not known to be new. */}}

{{- /* Facts about the running release, as JSON. They are read once, because the agent's settings need them many times. */}}
{{- define "etcd.running" -}}
{{- if not (hasKey . "EtcdRunning") }}
{{- $spec := include "etcd.runningPodSpec" . }}
{{- $pod := $spec | default "{}" | fromJson }}
{{- $agent := dict }}
{{- range concat ($pod.initContainers | default list) ($pod.containers | default list) }}{{ if eq .name "usher" }}{{ $agent = . }}{{ end }}{{ end }}
{{- $live := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "etcd.fullname" .) | default dict }}
{{- $facts := dict "isNew" (and (not $spec) (not (empty (include "etcd.seesCluster" .)))) "image" ($agent.image | default "") }}
{{- $_ := set $facts "usesHook" (hasKey ($agent.lifecycle | default dict) "postStart") }}
{{- $_ = set $facts "separatesNodes" (contains (printf "\"minDomains\":%s" (include "etcd.minDomains" .)) $spec) }}
{{- $_ = set $facts "repeatsNodeKey" (and $facts.separatesNodes (include "etcd.repeatsNodeKey" (list $live $spec))) }}
{{- $_ = set $facts "agentLevel" (include "etcd.recordedAgentLevel" (list $live $spec) | atoi) }}
{{- $_ = set . "EtcdRunning" (toJson $facts) }}
{{- end }}
{{- .EtcdRunning }}
{{- end }}

{{- /* An image's tag says little about its agent. So the StatefulSet records the level of the chart with which the image was last
changed. 1: chart 0.1.0. 2: snapshots.changes, auth.users and the hook. 3: --restart-hung-after, snapshots.at and snapshots.keepFor.
4: client certificates in auth.users. A value that needs a newer agent raises the level, and gets a row in "etcd.agentProblems". */}}
{{- define "etcd.chartLevel" }}4{{ end }}

{{- /* Takes the live StatefulSet and the running pod spec. Orphaned pods have only the second. */}}
{{- define "etcd.recordedAgentLevel" -}}
{{- with first . }}
{{- $byChart := ternary "1" "2" (regexMatch "-0[.]1[.]" (dig "metadata" "labels" "helm.sh/chart" "" .)) }}
{{- dig "metadata" "annotations" "etcd-usher.io/agent-level" $byChart . }}
{{- else }}{{ ternary "3" "2" (contains "USHER_RESTART_HUNG_AFTER" (last .)) }}
{{- end }}
{{- end }}

{{- /* The level of the agent that the pods will run. Only the image's name and version are compared, because a mirror has the same agent.
The default tag of chart 0.1.0 is known without `lookup`. */}}
{{- define "etcd.agentLevel" -}}
{{- $running := include "etcd.running" . | fromJson }}
{{- $image := .Values.usher.image }}
{{- $version := ternary (print ":" $image.tag) (print "@" $image.digest) (empty $image.digest) }}
{{- if eq $version ":0.1.0" }}1
{{- else if eq (base $running.image) (print (base $image.repository) $version) }}{{ $running.agentLevel }}
{{- else }}{{ include "etcd.chartLevel" . }}{{ end }}
{{- end }}

{{- /* True if the kubelet must probe etcd, because the agent cannot restart a hung one. */}}
{{- define "etcd.agentLacksWatchdog" }}{{ if lt (include "etcd.agentLevel" . | atoi) 3 }}true{{ end }}{{ end }}

{{- /* The agent settings that depend on the running release. */}}
{{- define "etcd.runningSettings" -}}
{{- $running := include "etcd.running" . | fromJson }}
{{- $probe := .Values.livenessProbe -}}
installBy: {{ ternary "hook" "container" (or $running.usesHook (and $running.isNew (ne (include "etcd.agentLevel" .) "1"))) }}
{{- if include "etcd.agentLacksWatchdog" . }}
restartHungAfter: "off"
readinessProbe: {periodSeconds: 2, failureThreshold: 3}
{{- else }}
restartHungAfter: {{ ternary (printf "%ds" (add 60 (mul $probe.periodSeconds $probe.failureThreshold))) "off" $probe.enabled | quote }}
{{- end }}
{{- end }}

{{- /* True if no two pods may share a node. The volumes of an earlier release may be bound to one node, so its cluster is not new. */}}
{{- define "etcd.separatesNodes" -}}
{{- $running := include "etcd.running" . | fromJson }}
{{- $isPlacedByUser := or .Values.topologySpreadConstraints (hasKey (.Values.affinity | default dict) "podAntiAffinity") }}
{{- if eq (toString .Values.separateNodes) "required" }}true
{{- else if and (eq (toString .Values.separateNodes) "auto") (not $isPlacedByUser) }}
{{- if or $running.separatesNodes (and $running.isNew (not (include "etcd.recorded" (list . "cluster-id")))) }}true{{ end }}
{{- end }}
{{- end }}

{{- /* With fewer nodes than this, the scheduler assumes an empty one. So a skew of 1 allows one pod on each node. */}}
{{- define "etcd.minDomains" }}101{{ end }}

{{- /* A patch identifies a constraint by its topologyKey alone, so the required rule replaces any other for nodes. An older chart rendered both.
Its releases keep both, because the patch that removes one deletes the other too. Their live object may have only one, so an annotation marks
the newer releases. Takes the live StatefulSet and the running pod spec. Orphaned pods have only the second. */}}
{{- define "etcd.repeatsNodeKey" -}}
{{- if first . }}
{{- if not (dig "metadata" "annotations" "etcd-usher.io/single-node-rule" "" (first .)) }}true{{ end }}
{{- else if contains `"kubernetes.io/hostname","whenUnsatisfiable":"ScheduleAnyway"` (last .) }}true{{ end }}
{{- end }}

{{- define "etcd.hasSingleNodeRule" -}}
{{- if not (include "etcd.running" . | fromJson).repeatsNodeKey }}{{ include "etcd.separatesNodes" . }}{{ end }}
{{- end }}

{{- /* The pods' topology constraints, as YAML. A required anti-affinity is no alternative: that of the running pods would also repel a
pod that no longer has it, so a Pending pod could start only after a running one was deleted. */}}
{{- define "etcd.topologyConstraints" -}}
{{- if include "etcd.separatesNodes" . }}
- maxSkew: 1
  minDomains: {{ include "etcd.minDomains" . }}
  topologyKey: kubernetes.io/hostname
  whenUnsatisfiable: DoNotSchedule
  labelSelector:
    matchLabels: {{- include "etcd.selector" . | nindent 6 }}
{{- end }}
{{- $replacedKey := and (include "etcd.hasSingleNodeRule" .) "kubernetes.io/hostname" }}
{{- range .Values.topologySpreadConstraints }}
{{- if ne (toString .topologyKey) $replacedKey }}
{{ tpl (toYaml (list .)) $ }}
{{- end }}
{{- else }}
{{- range without (list "kubernetes.io/hostname" "topology.kubernetes.io/zone") $replacedKey }}
- maxSkew: 1
  topologyKey: {{ . }}
  whenUnsatisfiable: ScheduleAnyway
  labelSelector:
    matchLabels: {{- include "etcd.selector" $ | nindent 6 }}
{{- end }}
{{- end }}
{{- end }}
