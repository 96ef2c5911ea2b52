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
{{- $_ = set $facts "separatesNodes" (not (empty (dig "affinity" "podAntiAffinity" "requiredDuringSchedulingIgnoredDuringExecution" list $pod))) }}
{{- $_ = set $facts "agentLevel" (include "etcd.recordedAgentLevel" $live | atoi) }}
{{- $_ = set . "EtcdRunning" (toJson $facts) }}
{{- end }}
{{- .EtcdRunning }}
{{- end }}

{{- /* An image's tag says nothing reliable about its agent. So the StatefulSet records the level of the chart with which the image was last
changed. 1: chart 0.1.0. 2: snapshots.changes, auth.users and the hook. 3: --restart-hung-after, snapshots.at and snapshots.keepFor.
A value that needs a newer agent raises the level, and gets a row in "etcd.agentProblems". */}}
{{- define "etcd.chartLevel" }}3{{ end }}

{{- /* Takes the live StatefulSet. */}}
{{- define "etcd.recordedAgentLevel" -}}
{{- if not . }}{{ include "etcd.chartLevel" . }}
{{- else }}
{{- $byChart := ternary "1" "2" (hasPrefix "etcd-0.1." (dig "metadata" "labels" "helm.sh/chart" "" .)) }}
{{- dig "metadata" "annotations" "etcd-usher.io/agent-level" $byChart . }}
{{- end }}
{{- end }}

{{- /* The level of the agent that the pods will run. Only the image's name and version are compared, because a mirror has the same agent. */}}
{{- define "etcd.agentLevel" -}}
{{- $running := include "etcd.running" . | fromJson }}
{{- $image := .Values.usher.image }}
{{- $wanted := print (base $image.repository) (ternary (print ":" $image.tag) (print "@" $image.digest) (empty $image.digest)) }}
{{- if and (eq (base $running.image) $wanted) (ne (toString .Values.checkUpgrade) "false") }}{{ $running.agentLevel }}
{{- else }}{{ include "etcd.chartLevel" . }}{{ end }}
{{- end }}

{{- /* True if the kubelet must probe etcd, because the agent cannot restart a hung one. */}}
{{- define "etcd.agentLacksWatchdog" }}{{ if lt (include "etcd.agentLevel" . | atoi) 3 }}true{{ end }}{{ end }}

{{- /* The agent settings that depend on the running release. */}}
{{- define "etcd.runningSettings" -}}
{{- $running := include "etcd.running" . | fromJson }}
{{- $probe := .Values.livenessProbe -}}
installBy: {{ ternary "hook" "container" (or $running.isNew $running.usesHook) }}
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

{{- /* The pods' affinity, as YAML. */}}
{{- define "etcd.affinity" -}}
{{- $affinity := tpl (toYaml (.Values.affinity | default dict)) . | fromYaml }}
{{- with $affinity.Error }}
{{- fail (printf "affinity is not valid YAML once its templates are rendered: %s" .) }}
{{- end }}
{{- $term := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" (dict "matchLabels" (include "etcd.selector" . | fromYaml)) }}
{{- if include "etcd.separatesNodes" . }}
{{- $anti := $affinity.podAntiAffinity | default dict }}
{{- $required := append ($anti.requiredDuringSchedulingIgnoredDuringExecution | default list) $term }}
{{- $_ := set $affinity "podAntiAffinity" (set $anti "requiredDuringSchedulingIgnoredDuringExecution" $required) }}
{{- else if not (or .Values.topologySpreadConstraints (hasKey $affinity "podAntiAffinity")) }}
{{- /* The scheduler applies neither of the default topology constraints to a node without a zone label. */}}
{{- $_ := set $affinity "podAntiAffinity" (dict "preferredDuringSchedulingIgnoredDuringExecution" (list (dict "weight" 100 "podAffinityTerm" $term))) }}
{{- end }}
{{- with $affinity }}{{ toYaml . }}{{ end }}
{{- end }}
