{{/* Splits the input into documents, and finds the StatefulSets that run etcd.
A document is {text, object, title, namespace, operations}. It keeps its text until it is changed. */}}

{{ define "inject.readInput" }}
  {{ $run := . }}
  {{ range $text := regexSplit "(?m)^(%YAML.*|---|\\.\\.\\.)([ \\t]*\\r?\\n|[ \\t]+|\\z)" (trimPrefix "\ufeff" .options.input) -1 }}
    {{ $object := fromJson $text | default dict }}
    {{ if $object.Error }}{{ $object = fromYaml $text | default dict }}{{ end }}
    {{ $where := "the first document" }}
    {{ with $run.documents }}{{ $where = print "the document after " (last .).title }}{{ end }}
    {{ if $object.Error }}
      {{/* The parser's message may quote a Secret. */}}
      {{ $line := regexFind "line [0-9]+" $object.Error }}
      {{ include "inject.push" (list $run "errors" (printf "%s is not a valid manifest%s" $where (and $line (printf " (see its %s)" $line)))) }}
    {{ else if and (regexMatch "(?s)^\\s*\\{.*\\}\\s*\\{" $text) (fromJson $text).Error }}
      {{ include "inject.push" (list $run "errors" (printf "%s has several JSON objects. Separate them with a line of ---" $where)) }}
    {{ else if eq (toString $object.kind) "List" }}
      {{ range $object.items }}
        {{ include "inject.addDocument" (list $run (toYaml .) .) }}
      {{ end }}
    {{ else if trim $text }}
      {{ include "inject.addDocument" (list $run $text $object) }}
    {{ end }}
  {{ end }}
{{ end }}

{{/* (list RUN TEXT OBJECT) */}}
{{ define "inject.addDocument" }}
  {{ $object := index . 2 }}
  {{ $document := dict "text" (index . 1) "object" $object "kind" (toString $object.kind) "operations" list }}
  {{ $_ := set $document "name" (toString ($object.metadata).name) }}
  {{ $_ = set $document "namespace" (($object.metadata).namespace | default "" | toString) }}
  {{ $_ = set $document "title" (printf "%s/%s" (lower $document.kind) $document.name) }}
  {{ include "inject.push" (list (first .) "documents" $document) }}
{{ end }}

{{ define "inject.findSets" }}
  {{ $run := . }}
  {{ $names := list }}
  {{ range $document := .documents }}
    {{ if and (eq $document.kind "StatefulSet") (eq (toString $document.object.apiVersion) "apps/v1") }}
      {{ $set := dict "run" $run "document" $document "name" $document.name "title" $document.title "notes" list }}
      {{ $_ := set $set "pod" ((($document.object.spec).template).spec | default dict) }}
      {{ include "inject.findNeighbors" $set }}
      {{ include "inject.findEtcd" $set }}
      {{ if $set.etcd }}
        {{ $names = append $names $set.name }}
        {{ if has $run.options.set (list "" $set.name) }}{{ include "inject.select" $set }}{{ end }}
      {{ end }}
    {{ end }}
  {{ end }}
  {{ if not $names }}
    {{ include "inject.push" (list $run "errors" "the input has no StatefulSet (apps/v1) that runs etcd. Check that the chart's etcd is enabled, and is not a Deployment") }}
  {{ else if not (has .options.set (append $names "")) }}
    {{ include "inject.push" (list $run "errors" (printf "the input has no etcd StatefulSet %q. It has: %s" .options.set (join ", " $names))) }}
  {{ else if and .options.command (gt (len .sets) 1) }}
    {{ include "inject.push" (list $run "errors" (printf "--command is for one StatefulSet. Select it with --set: %s" (join ", " $names))) }}
  {{ end }}
{{ end }}

{{ define "inject.select" }}
  {{ $image := "" }}
  {{ range concat (.pod.initContainers | default list) .pod.containers }}
    {{ if and (eq (toString .name) "usher") (has "sidecar" (.args | default list)) }}{{ $image = .image }}{{ end }}
  {{ end }}
  {{ if $image }}
    {{ include "inject.push" (list .run "notes" (printf "%s: unchanged, because it already runs etcd-usher (%s)" .title $image)) }}
  {{ else }}
    {{ include "inject.push" (list .run "sets" .) }}
  {{ end }}
{{ end }}

{{/* Sets `neighbors`: the documents in the set's namespace, by title. An object without a namespace gets the release's,
which the input does not name, so it counts as a neighbor unless another one has the exact namespace. */}}
{{ define "inject.findNeighbors" }}
  {{ $namespace := .document.namespace }}
  {{ $neighbors := dict }}
  {{ range .run.documents }}
    {{ if or (eq .namespace $namespace) (and (or (not .namespace) (not $namespace)) (not (hasKey $neighbors .title))) }}
      {{ $_ := set $neighbors .title . }}
    {{ end }}
  {{ end }}
  {{ $_ := set . "neighbors" $neighbors }}
{{ end }}

{{/* Sets `etcd` and `etcdIndex` to the container with the strongest evidence, and `isAmbiguous` if two share it. */}}
{{ define "inject.findEtcd" }}
  {{ $set := . }}
  {{ $best := 0 }}
  {{ range $index, $container := .pod.containers }}
    {{ $words := concat ($container.command | default list) ($container.args | default list) | toStrings }}
    {{ $hasImage := regexMatch "(^|/)etcd(:[^/]*)?(@.*)?$" (toString $container.image) }}
    {{ $score := 0 }}
    {{ if regexMatch "etcd\\s+(grpc-proxy|gateway)\\b|^(grpc-proxy|gateway) " (join " " $words) }}
    {{ else if eq (first $words | toString | base) "etcd" }}
      {{ $score = 4 }}
    {{ else if regexMatch "(?i)initial[-_]advertise[-_]peer[-_]urls" (toJson (list $words $container.env)) }}
      {{ $score = ternary 3 2 $hasImage }}
    {{ else if and $hasImage (or (not $words) (hasPrefix "-" (first $words | toString)) (contains ":2380" (toJson $container.ports))) }}
      {{ $score = 3 }}
    {{ else if and (contains "etcd" (toString $container.image)) (contains ":2380" (toJson $container.ports)) }}
      {{ $score = 1 }}
    {{ else if and $hasImage (not $best) (contains "-advertise-peer-urls" (include "inject.scriptsOf" (list $set $set.pod $container))) }}
      {{ $score = 1 }}
    {{ end }}
    {{ if gt $score $best }}
      {{ $best = $score }}
      {{ $_ := set $set "etcd" $container }}{{ $_ = set $set "etcdIndex" $index }}{{ $_ = set $set "isAmbiguous" false }}
    {{ else if and $score (eq $score $best) }}
      {{ $_ := set $set "isAmbiguous" true }}
    {{ end }}
  {{ end }}
{{ end }}
