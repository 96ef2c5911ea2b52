{{/* The formats of --output. A document that was not changed keeps its bytes. */}}

{{- define "inject.output.manifests" }}
  {{- range .documents }}
    {{- print "---\n" }}
    {{- if .isChanged }}
      {{- regexFind "^([ \\t]*(#.*)?\\r?\\n)*" .text }}{{ toYaml .object }}{{ print "\n" }}
    {{- else }}
      {{- trimSuffix "\n" .text }}{{ print "\n" }}
    {{- end }}
  {{- end }}
  {{- include "inject.output.objects" . }}
{{- end }}

{{- define "inject.output.objects" }}
  {{- range .added }}{{ print "---\n" (toYaml .) "\n" }}{{ end }}
{{- end }}

{{/* The field `patches` of a kustomization, and of a post-renderer in Flux. A target's name is a regular expression. */}}
{{- define "inject.output.patches" }}
  {{- print "patches:" }}
  {{- range .documents }}
    {{- if or .guards .operations }}
      {{- $target := dict "kind" .kind "name" (regexQuoteMeta .name) }}
      {{- with .namespace }}{{ $_ := set $target "namespace" . }}{{ end }}
      {{- printf "\n  - target: %s\n    patch: |" (toJson $target) }}
      {{- range concat (.guards | default list) .operations }}{{ print "\n      - " (toJson .) }}{{ end }}
    {{- end }}
  {{- end }}
  {{- if not .sets }} []{{ end }}
  {{- print "\n" }}
{{- end }}

{{/* For --check: a line of JSON for each set. */}}
{{- define "inject.output.check" }}
  {{- range .sets }}{{ print (toJson .check) "\n" }}{{ end }}
{{- end }}
