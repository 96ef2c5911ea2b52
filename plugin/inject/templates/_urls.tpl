{{/* Corrects advertised URLs that only work in a cluster whose members never change. `corrected` has the chart's
value of each setting that was corrected.

At a bootstrap, etcd registers the URLs of --initial-cluster. It accepts any advertised peer URL that resolves to the
same address within the pod, such as the pod's bare name. The agent registers the advertised URL. */}}

{{ define "inject.peerUrl" }}
  {{ $_ := set . "corrected" dict }}
  {{ $name := "ETCD_INITIAL_ADVERTISE_PEER_URLS" }}
  {{ $advertised := include "inject.forFirstPod" (list . (get .settings $name)) }}
  {{ $registered := include "inject.registeredUrl" . }}
  {{ $firstPod := include "inject.forFirstPod" (list . "$(POD_NAME)") }}
  {{/* By default, etcd advertises the pod's address. */}}
  {{ $isSamePod := or (not $advertised) (include "inject.isOtherSpelling" (list $advertised $registered)) }}
  {{ if or (not $registered) (has $registered (splitList "," $advertised)) }}
  {{ else if and (contains (printf "//%s." $firstPod) $registered) $isSamePod }}
    {{ $url := replace (printf "//%s." $firstPod) "//$(POD_NAME)." $registered }}
    {{ include "inject.correct" (list . $name $url "because --initial-cluster registers the members under that name") }}
  {{ else if not (contains "$(" (print $advertised $registered)) }}
    {{ include "inject.warn" (list . $firstPod "advertises the peer URL" $advertised "but --initial-cluster has" (print $registered ".")
        "The agent registers the advertised URL once the other members reach it. If that is not intended, make the two equal") }}
  {{ end }}
  {{ if include "inject.hasBareName" (list . $name) }}
    {{ include "inject.refuseUnlessChecked" (list . "peer-url" "the peer URL" (get .settings $name) "has the pod's bare name, which other pods cannot resolve."
        "Advertise the host" (printf "$(POD_NAME).%s," .document.object.spec.serviceName) "in the chart's values or with --command."
        "If each pod has a Service with its name, pass") }}
  {{ end }}
{{ end }}

{{/* The agents read each member's status at its client URL. */}}
{{ define "inject.clientUrl" }}
  {{ $name := "ETCD_ADVERTISE_CLIENT_URLS" }}
  {{ $host := regexFind "//\\$\\(POD_NAME\\)\\.[^:,]*:" .agent.peerUrl }}
  {{ $urls := get .settings $name }}
  {{ if and $host (include "inject.hasBareName" (list . $name)) (not (contains $host $urls)) }}
    {{ include "inject.correct" (list . $name (replace "//$(POD_NAME):" $host $urls) "because other pods cannot resolve a pod's bare name") }}
  {{ end }}
{{ end }}

{{/* (list SET NAME VALUE WHY) */}}
{{ define "inject.correct" }}
  {{ $set := first . }}
  {{ $name := index . 1 }}
  {{ $value := index . 2 }}
  {{ $_ := set $set.corrected $name (get $set.settings $name) }}
  {{ $_ = set $set.settings $name $value }}
  {{ include "inject.note" (list $set "etcd now advertises" (print $value ",") (last .)) }}
  {{ if contains (printf "$(%s)" $name) (toJson $set.etcd.env) }}
    {{ include "inject.refuse" (list $set $name "must be" (print $value ",") (print (last .) ".") "Another variable refers to it, so change it in the chart") }}
  {{ end }}
{{ end }}

{{/* (list SET TEXT): prints TEXT as the pod with the lowest ordinal gets it. */}}
{{- define "inject.forFirstPod" }}
  {{- $ordinal := int ((first .).document.object.spec.ordinals).start | toString }}
  {{- last . | replace "$(POD_NAME)" (print (first .).name "-" $ordinal) | replace "$(POD_INDEX)" $ordinal }}
{{- end }}

{{/* Prints the first pod's URL in --initial-cluster, if it has exactly one and the input reveals it. */}}
{{- define "inject.registeredUrl" }}
  {{- $key := print (include "inject.forFirstPod" (list . (get .settings "ETCD_NAME"))) "=" }}
  {{- $urls := list }}
  {{- range include "inject.forFirstPod" (list . (get .settings "ETCD_INITIAL_CLUSTER")) | nospace | splitList "," }}
    {{- if hasPrefix $key . }}{{ $urls = append $urls (trimPrefix $key .) }}{{ end }}
  {{- end }}
  {{- if and (eq (len $urls) 1) (not (contains "$(?" (first $urls))) }}{{ first $urls }}{{ end }}
{{- end }}

{{/* (list ADVERTISED REGISTERED): prints "true" if only the hosts differ, and both stand for the same pod: one name
abbreviates the other, or the advertised host is the pod's address. */}}
{{- define "inject.isOtherSpelling" }}
  {{- $advertised := splitn ":" 3 (first .) }}
  {{- $registered := splitn ":" 3 (last .) }}
  {{- if and $advertised._2 (eq $advertised._0 $registered._0) (eq $advertised._2 (toString $registered._2)) }}
    {{- $isShorter := hasPrefix (print $advertised._1 ".") $registered._1 }}
    {{- $isLonger := hasPrefix (print $registered._1 ".") $advertised._1 }}
    {{- if or $isShorter $isLonger (eq $advertised._1 "//$(POD_IP)") }}true{{ end }}
  {{- end }}
{{- end }}

{{/* (list SET NAME): prints "true" if a URL of that setting has the pod's bare name, and no Service has that name. */}}
{{- define "inject.hasBareName" }}
  {{- $set := first . }}
  {{- $service := include "inject.forFirstPod" (list $set "service/$(POD_NAME)") }}
  {{- if and (contains "//$(POD_NAME):" (get $set.settings (last .))) (not (hasKey $set.neighbors $service)) }}true{{ end }}
{{- end }}
