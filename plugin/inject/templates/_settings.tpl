{{/* Reads etcd's settings as Kubernetes and etcd do: envFrom, then env, then flags.

`settings` maps a variable such as ETCD_DATA_DIR to its text, in the syntax of a container's `value`. A reference to the
pod becomes $(POD_NAME), $(POD_NAMESPACE), $(POD_INDEX) or $(POD_IP), which the agent's container defines too. A part
that the input does not reveal becomes $(?NAME). */}}

{{ define "inject.readSettings" }}
  {{ $_ := set . "settings" dict }}
  {{ $_ = set . "etcdPath" (printf "/spec/template/spec/containers/%d" .etcdIndex) }}
  {{ range .etcd.envFrom }}
    {{ include "inject.readEnvFrom" (list $ .) }}
  {{ end }}
  {{ range .etcd.env | default list | compact }}
    {{ $_ := set $.settings (toString .name) (include "inject.valueOf" (list $ .)) }}
    {{ include "inject.push" (list $ "envNames" .name) }}
  {{ end }}
  {{ range list "POD_NAME" "POD_NAMESPACE" "POD_INDEX" }}
    {{ if not (hasKey $.settings .) }}{{ $_ := set $.settings . (printf "$(%s)" .) }}{{ end }}
  {{ end }}
  {{ include "inject.readFlags" . }}
{{ end }}

{{/* (list SET SOURCE) */}}
{{ define "inject.readEnvFrom" }}
  {{ $set := first . }}
  {{ $source := last . }}
  {{ $title := printf "%s/%v" (ternary "secret" "configmap" (empty $source.configMapRef)) ($source.configMapRef | default $source.secretRef).name }}
  {{ with $document := get $set.neighbors $title }}
    {{ range $key, $value := merge dict (.object.stringData | default dict) (.object.data | default dict) }}
      {{ $name := print ($source.prefix | default "") $key }}
      {{ if eq $document.kind "Secret" }}
        {{ $_ := set $set.settings $name (printf "$(?%s of %s)" $key $title) }}
      {{ else }}
        {{ $_ := set $set.settings $name (toString $value | replace "$" "$$") }}
        {{ include "inject.guardKey" (list $document $key) }}
      {{ end }}
    {{ end }}
  {{ else }}
    {{ include "inject.refuseUnlessChecked" (list $set $title
        "etcd takes variables from" $title "which is not in the input. Move any name, URL, directory or TLS file from there to `env`."
        "If it has none, pass") }}
  {{ end }}
{{ end }}

{{/* (list SET ENTRY): prints the value of an entry of `env`. */}}
{{- define "inject.valueOf" }}
  {{- $entry := last . }}
  {{- $fields := dict "metadata.name" "POD_NAME" "metadata.labels['statefulset.kubernetes.io/pod-name']" "POD_NAME"
      "metadata.namespace" "POD_NAMESPACE" "metadata.labels['apps.kubernetes.io/pod-index']" "POD_INDEX" "status.podIP" "POD_IP" }}
  {{- $path := toString (($entry.valueFrom).fieldRef).fieldPath }}
  {{- $key := regexReplaceAll "^metadata\\.(labels|annotations)\\['(.*)'\\]$" $path "${1} ${2}" | splitn " " 2 }}
  {{- $metadata := get ((first .).document.object.spec.template.metadata | default dict) $key._0 | default dict }}
  {{- $reference := ($entry.valueFrom).configMapKeyRef }}
  {{- $configMap := get (first .).neighbors (print "configmap/" ($reference).name) | default dict }}
  {{- if not $entry.valueFrom }}
    {{- if not (kindIs "invalid" $entry.value) }}{{ include "inject.expand" (list (first .).settings (toString $entry.value)) }}{{ end }}
  {{- else if hasKey $fields $path }}
    {{- printf "$(%s)" (get $fields $path) }}
  {{- else if and $key._1 (hasKey $metadata $key._1) }}
    {{- $pointer := include "inject.pointer" (list (dict "path" (print "/spec/template/metadata/" $key._0)) $key._1) }}
    {{- $_ := include "inject.guard" (list (first .).document $pointer (get $metadata $key._1)) }}
    {{- get $metadata $key._1 | toString | replace "$" "$$" }}
  {{- else if hasKey (($configMap.object).data | default dict) (toString ($reference).key) }}
    {{- $_ := include "inject.guardKey" (list $configMap $reference.key) }}
    {{- get $configMap.object.data $reference.key | toString | replace "$" "$$" }}
  {{- else }}
    {{- printf "$(?%s)" $entry.name }}
  {{- end }}
{{- end }}

{{/* (list SET ENTRY): prints "true" if the input proves that an entry of `env` is empty. */}}
{{- define "inject.isEmptyVariable" }}
  {{- $entry := last . }}
  {{- $reference := ($entry.valueFrom).secretKeyRef | default dict }}
  {{- $key := toString $reference.key }}
  {{- $secret := get (first .).neighbors (print "secret/" $reference.name) | default dict }}
  {{- $field := ternary "stringData" "data" (hasKey (($secret.object).stringData | default dict) $key) }}
  {{- $values := get ($secret.object | default dict) $field | default dict }}
  {{- if not (or $entry.value $entry.valueFrom) }}true
  {{- else if and (hasKey $values $key) (not (get $values $key)) }}true
    {{- $_ := include "inject.guard" (list $secret (printf "/%s/%s" $field $key) (get $values $key)) }}
  {{- end }}
{{- end }}

{{/* (list VARIABLES TEXT): prints TEXT with each $(NAME) replaced. $$ is an escape, and stays. */}}
{{- define "inject.expand" }}
  {{- $variables := first . }}
  {{- $pattern := "\\$\\$|\\$\\([^)]*\\)" }}
  {{- $references := regexFindAll $pattern (last .) -1 }}
  {{- range $index, $literal := regexSplit $pattern (last .) -1 }}
    {{- $literal }}
    {{- if lt $index (len $references) }}
      {{- $name := index $references $index | trimPrefix "$(" | trimSuffix ")" }}
      {{- if eq $name "$$" }}$${{ else if hasKey $variables $name }}{{ get $variables $name }}{{ else }}$(?{{ $name }}){{ end }}
    {{- end }}
  {{- end }}
{{- end }}

{{/* Also sets `words`, etcd's command line as written. It lacks the program if the image supplies that.
`flagOf` has the position of each flag's value in `words`, and the text before the value. `variables` has the settings without the flags. */}}
{{ define "inject.readFlags" }}
  {{ $set := . }}
  {{ $variables := deepCopy .settings }}
  {{ $words := concat (.etcd.command | default list) (.etcd.args | default list) | toStrings }}
  {{ $_ := set . "chartWords" $words }}
  {{ $_ = set . "variables" $variables }}
  {{ with .run.options.command }}{{ $words = regexFindAll "\\S+" . -1 }}{{ end }}
  {{ $_ = set . "words" $words }}
  {{ $_ = set . "flagOf" dict }}
  {{ $pending := "" }}
  {{ range $index, $word := $words }}
    {{ $text := include "inject.expand" (list $variables $word) }}
    {{ $flag := regexFind "^--?[a-z][a-z0-9-]*(=|$)" $text }}
    {{ $name := $pending }}
    {{ $pending = "" }}
    {{ if $flag }}
      {{ $name = print "ETCD_" (trimAll "-=" $flag | upper | replace "-" "_") }}
      {{ $text = trimPrefix $flag $text }}
      {{ if not (hasSuffix "=" $flag) }}{{ $pending = $name }}{{ $text = "true" }}{{ end }}
    {{ else if and $index (not $name) (hasPrefix "$(?" $text) }}
      {{ $_ := set $set "hiddenArgument" $word }}
    {{ end }}
    {{ if $name }}
      {{ $_ := set $set.settings $name $text }}
      {{ $_ = set $set.flagOf $name (dict "index" $index "prefix" $flag) }}
      {{ if and $flag $set.run.options.command (get $variables $name) }}
        {{ include "inject.replaceVariable" (list $set $name (trimSuffix "=" $flag)) }}
      {{ end }}
    {{ end }}
  {{ end }}
{{ end }}

{{/* (list SET NAME FLAG). etcd accepts a setting only once, so a flag of --command adds its variable to `replacedVariables`. */}}
{{ define "inject.replaceVariable" }}
  {{ $set := first . }}
  {{ $name := index . 1 }}
  {{ if or $set.etcd.envFrom (contains (printf "$(%s)" $name) (toJson (list $set.words $set.etcd.env $set.etcd.volumeMounts))) }}
    {{ include "inject.refuse" (list $set "--command has" (last .) "and the container has the variable" $name
        "but etcd accepts only one. Omit the flag, and set that variable in the chart") }}
  {{ else }}
    {{ include "inject.push" (list $set "replacedVariables" $name) }}
    {{ include "inject.note" (list $set (last .) "of --command replaces the variable" $name) }}
  {{ end }}
{{ end }}

{{/* (list SET NAME): prints a setting that the agent depends on, and refuses if the input does not reveal it. */}}
{{- define "inject.setting" }}
  {{- $set := first . }}
  {{- $text := get $set.settings (last .) }}
  {{- with regexFind "\\$\\(\\?[^)]*" $text | trimPrefix "$(?" }}
    {{- $_ := include "inject.giveUp" (list $set (last $) "cannot be known, because the value of" . "is secret or not in the input."
        "Write that value in the container's `env`") }}
  {{- end }}
  {{- $text }}
{{- end }}
