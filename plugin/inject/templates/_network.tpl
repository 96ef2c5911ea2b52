{{/* If a NetworkPolicy of the input restricts the pods, allows the agent's connections. No rule of the chart is
copied: under GitOps, the copy would still admit a client that the chart no longer admits. */}}

{{ define "inject.networkPolicy" }}
  {{ $labels := (.document.object.spec.template.metadata).labels }}
  {{ $policies := dict }}
  {{ $isOpen := dict }}
  {{ range $policy := .neighbors }}
    {{ if and (eq .kind "NetworkPolicy") (include "inject.selects" (list .object.spec.podSelector $labels)) }}
      {{ $spec := .object.spec }}
      {{ range $type := $spec.policyTypes | default (ternary (list "Ingress") (list "Ingress" "Egress") (empty $spec.egress)) }}
        {{ include "inject.push" (list $policies $type $policy) }}
        {{ if has dict (get $spec (lower $type) | default list) }}{{ $_ := set $isOpen $type true }}{{ end }}
      {{ end }}
    {{ end }}
  {{ end }}
  {{ if not $isOpen.Ingress }}
    {{ range $policies.Ingress }}{{ include "inject.allowIngress" (list $ .) }}{{ end }}
  {{ end }}
  {{ if and $policies.Egress (not $isOpen.Egress) }}{{ include "inject.allowEgress" . }}{{ end }}
{{ end }}

{{/* (list SET POLICY). The rule goes into the chart's policy. A separate policy would block all clients as soon as
the chart's policy is disabled. */}}
{{ define "inject.allowIngress" }}
  {{ $set := first . }}
  {{ $policy := last . }}
  {{ $ports := list (dict "port" $set.clientPort "protocol" "TCP") (dict "port" 2383 "protocol" "TCP") }}
  {{ $rule := dict "from" (list (dict "podSelector" $set.document.object.spec.selector)) "ports" $ports }}
  {{ include "inject.append" (list (dict "document" $policy "path" "/spec" "value" $policy.object.spec) "ingress" (list $rule)) }}
  {{ include "inject.note" (list $set $policy.title "now admits etcd's pods at the ports" $set.clientPort "and 2383") }}
{{ end }}

{{/* This is a separate policy, because the chart's may select other pods too. Like the agent's permissions, it outlives
an upgrade without the agent. So it selects a label that only pods with the agent have, and suffices for etcd alone. */}}
{{ define "inject.allowEgress" }}
  {{ $members := dict "to" (list (dict "podSelector" .document.object.spec.selector)) }}
  {{/* No selector matches the API server, so it is allowed by port: that of its Service, and its usual own. */}}
  {{ $api := dict "ports" (list (dict "port" 443 "protocol" "TCP") (dict "port" 6443 "protocol" "TCP")) }}
  {{/* OpenShift's DNS pods listen on 5353. */}}
  {{ $dns := dict }}
  {{ range $port := list 53 5353 }}
    {{ range list "UDP" "TCP" }}{{ include "inject.push" (list $dns "ports" (dict "port" $port "protocol" .)) }}{{ end }}
  {{ end }}
  {{ $label := dict "etcd-usher.io/network-policy" .name }}
  {{ $spec := dict "podSelector" (dict "matchLabels" $label) "policyTypes" (list "Egress") "egress" (list $members $api $dns) }}
  {{ $metadata := dict "document" .document "path" "/spec/template/metadata" "value" .document.object.spec.template.metadata }}
  {{ include "inject.merge" (list $metadata "labels" $label) }}
  {{ include "inject.addObject" (list . (dict "apiVersion" "networking.k8s.io/v1" "kind" "NetworkPolicy" "metadata" (dict "annotations" .keep) "spec" $spec)) }}
  {{ include "inject.note" (list . "the pods may now connect to each other, to DNS, and to the ports 443 and 6443, for the API server") }}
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
