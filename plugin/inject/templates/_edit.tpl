{{/* The only templates that change a document. Each also records its JSON patch (RFC 6902), so that the manifests and
the patches cannot differ. A place is {document, path, value}: a map in a document, and its JSON pointer. */}}

{{/* (list DOCUMENT OPERATION) */}}
{{ define "inject.record" }}
  {{ include "inject.push" (list (first .) "operations" (deepCopy (last .))) }}
  {{ $_ := set (first .) "isChanged" true }}
{{ end }}

{{/* (list DOCUMENT PATH VALUE): makes the patch fail if the chart no longer renders VALUE. Null stands for absent. */}}
{{ define "inject.guard" }}
  {{ include "inject.push" (list (first .) "guards" (dict "op" "test" "path" (index . 1) "value" (last .) | toJson | fromJson)) }}
{{ end }}

{{/* Prints "true" for --initial-cluster and --initial-cluster-state, in any spelling. The launcher overrides both, and
charts change them with the replica count and on upgrades, so they get no guard. */}}
{{- define "inject.isOverridden" }}
  {{- if regexMatch "^(--?initial-cluster(-state)?=|ETCD_INITIAL_CLUSTER(_STATE)?$)" (toString .) }}true{{ end }}
{{- end }}

{{/* (list CONFIGMAP KEY) */}}
{{ define "inject.guardKey" }}
  {{ if not (include "inject.isOverridden" (last .)) }}
    {{ include "inject.guard" (list (first .) (print "/data/" (last .)) (get (first .).object.data (last .))) }}
  {{ end }}
{{ end }}

{{/* (list PLACE KEY): guards each item of a list. A test cannot compare lengths, so a marker shows where the list ends. */}}
{{ define "inject.guardList" }}
  {{ $document := (first .).document }}
  {{ $path := include "inject.pointer" . }}
  {{ with $items := get (first .).value (last .) }}
    {{ range $index, $item := $items }}
      {{ if not (include "inject.isOverridden" (ternary (and (kindIs "map" $item) $item.name) $item (kindIs "map" $item))) }}
        {{ include "inject.guard" (list $document (printf "%s/%d" $path $index) $item) }}
      {{ end }}
    {{ end }}
    {{ $end := printf "%s/%d" $path (len $items) }}
    {{ include "inject.push" (list $document "guards" (dict "op" "add" "path" (print $path "/-") "value" "end")) }}
    {{ include "inject.guard" (list $document $end "end") }}
    {{ include "inject.push" (list $document "guards" (dict "op" "remove" "path" $end)) }}
  {{ else }}
    {{ include "inject.guard" (list $document $path (index (first .).value (last .))) }}
  {{ end }}
{{ end }}

{{/* (list PLACE KEY): prints the pointer. */}}
{{- define "inject.pointer" }}
  {{- (first .).path }}/{{ index . 1 | replace "~" "~0" | replace "/" "~1" }}
{{- end }}

{{/* (list PLACE KEY VALUE) */}}
{{ define "inject.put" }}
  {{ include "inject.record" (list (first .).document (dict "op" "add" "path" (include "inject.pointer" .) "value" (last .))) }}
  {{ $_ := set (first .).value (index . 1) (last .) }}
{{ end }}

{{/* (list PLACE KEY) */}}
{{ define "inject.remove" }}
  {{ if hasKey (first .).value (last .) }}
    {{ include "inject.record" (list (first .).document (dict "op" "remove" "path" (include "inject.pointer" .))) }}
    {{ $_ := unset (first .).value (last .) }}
  {{ end }}
{{ end }}

{{/* (list PLACE KEY VALUE): like put, for a list or map that is absent or empty. Entries that the chart renders there
later must not be overwritten. */}}
{{ define "inject.create" }}
  {{ include "inject.guard" (list (first .).document (include "inject.pointer" .) (index (first .).value (index . 1))) }}
  {{ include "inject.put" . }}
{{ end }}

{{/* (list PLACE KEY ITEMS) */}}
{{ define "inject.append" }}
  {{ $place := first . }}
  {{ with get $place.value (index . 1) }}
    {{ range last $ }}
      {{ include "inject.record" (list $place.document (dict "op" "add" "path" (print (include "inject.pointer" $) "/-") "value" .)) }}
    {{ end }}
    {{ $_ := set $place.value (index $ 1) (concat . (last $)) }}
  {{ else }}
    {{ include "inject.create" . }}
  {{ end }}
{{ end }}

{{/* (list PLACE KEY ITEMS) */}}
{{ define "inject.prepend" }}
  {{ $place := first . }}
  {{ with get $place.value (index . 1) }}
    {{ range $index, $item := last $ }}
      {{ include "inject.record" (list $place.document (dict "op" "add" "path" (printf "%s/%d" (include "inject.pointer" $) $index) "value" $item)) }}
    {{ end }}
    {{ $_ := set $place.value (index $ 1) (concat (last $) .) }}
  {{ else }}
    {{ include "inject.create" . }}
  {{ end }}
{{ end }}

{{/* (list PLACE KEY INDEX) */}}
{{ define "inject.removeItem" }}
  {{ $place := first . }}
  {{ $items := get $place.value (index . 1) }}
  {{ $path := printf "%s/%d" (include "inject.pointer" .) (last .) }}
  {{ include "inject.record" (list $place.document (dict "op" "remove" "path" $path)) }}
  {{ $_ := set $place.value (index . 1) (concat (slice $items 0 (last .)) (slice $items (add1 (last .)))) }}
{{ end }}

{{/* (list PLACE KEY INDEX ITEM) */}}
{{ define "inject.replaceItem" }}
  {{ $place := first . }}
  {{ $items := get $place.value (index . 1) }}
  {{ $index := index . 2 }}
  {{ $path := printf "%s/%d" (include "inject.pointer" .) $index }}
  {{ include "inject.record" (list $place.document (dict "op" "replace" "path" $path "value" (last .))) }}
  {{ $_ := set $place.value (index . 1) (concat (slice $items 0 $index) (list (last .)) (slice $items (add1 $index))) }}
{{ end }}

{{/* (list PLACE KEY ENTRIES): adds to the map under KEY. */}}
{{ define "inject.merge" }}
  {{ $place := first . }}
  {{ with get $place.value (index . 1) }}
    {{ $inner := dict "document" $place.document "path" (include "inject.pointer" $) "value" . }}
    {{ range $key, $value := last $ }}{{ include "inject.put" (list $inner $key $value) }}{{ end }}
  {{ else }}
    {{ include "inject.create" . }}
  {{ end }}
{{ end }}
