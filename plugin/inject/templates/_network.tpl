{{/* If a NetworkPolicy of the input restricts the pods, a second one allows the agent's connections.

Like the agent's permissions, it outlives an upgrade without the agent. It must therefore never be the reason that a
connection fails: it selects a label that only such pods have, and it repeats the rules of the chart's policies. */}}

{{ define "inject.networkPolicy" }}
  {{ $template := .document.object.spec.template }}
  {{ $rules := dict }}
  {{ range .neighbors }}
    {{ if and (eq .kind "NetworkPolicy") (include "inject.selects" (list .object.spec.podSelector ($template.metadata).labels)) }}
      {{ $spec := .object.spec }}
      {{ range $type := $spec.policyTypes | default (ternary (list "Ingress") (list "Ingress" "Egress") (empty $spec.egress)) }}
        {{ $_ := set $rules $type (concat (get $rules $type | default list) (get $spec (lower $type) | default list)) }}
      {{ end }}
    {{ end }}
  {{ end }}

  {{ $members := list (dict "podSelector" .document.object.spec.selector) }}
  {{ $ports := list (dict "port" .clientPort "protocol" "TCP") (dict "port" 2383 "protocol" "TCP") }}
  {{/* No selector matches the API server, so it is allowed by port: that of its Service, and its usual own. */}}
  {{ $api := dict "ports" (list (dict "port" 443 "protocol" "TCP") (dict "port" 6443 "protocol" "TCP")) }}
  {{ $needs := dict "Ingress" (list (dict "from" $members "ports" $ports)) "Egress" (list (dict "to" $members "ports" $ports) $api) }}
  {{ $label := dict "etcd-usher.io/network-policy" .name }}
  {{ $spec := dict "podSelector" (dict "matchLabels" $label) }}
  {{ range $type, $allowed := $rules }}
    {{ if not (has dict $allowed) }}
      {{ include "inject.push" (list $spec "policyTypes" $type) }}
      {{ $_ := set $spec (lower $type) (concat $allowed (get $needs $type)) }}
    {{ end }}
  {{ end }}

  {{ if $spec.policyTypes }}
    {{ include "inject.merge" (list (dict "document" .document "path" "/spec/template/metadata" "value" $template.metadata) "labels" $label) }}
    {{ include "inject.addObject" (list . (dict "apiVersion" "networking.k8s.io/v1" "kind" "NetworkPolicy" "metadata" (dict "annotations" .keep) "spec" $spec)) }}
  {{ end }}
  {{ if $spec.egress }}
    {{ include "inject.note" (list . "the pods may now connect to the ports 443 and 6443, for the API server") }}
  {{ end }}
{{ end }}

{{/* (list SELECTOR LABELS): prints "true" if the label selector matches. */}}
{{- define "inject.selects" }}
  {{- $labels := last . | default dict }}
  {{- $matches := true }}
  {{- range $key, $value := (first .).matchLabels }}
    {{- if not (and (hasKey $labels $key) (eq (get $labels $key | toString) (toString $value))) }}{{ $matches = false }}{{ end }}
  {{- end }}
  {{- range (first .).matchExpressions }}
    {{- $isPresent := hasKey $labels .key }}
    {{- $isListed := and $isPresent (has (get $labels .key) (.values | default list)) }}
    {{- if not (get (dict "In" $isListed "NotIn" (not $isListed) "Exists" $isPresent "DoesNotExist" (not $isPresent)) .operator) }}{{ $matches = false }}{{ end }}
  {{- end }}
  {{- if $matches }}true{{ end }}
{{- end }}
