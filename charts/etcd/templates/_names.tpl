{{- /* An alias replaces .Chart.Name. */}}
{{- define "etcd.name" -}}
{{- default .Chart.Name .Values.nameOverride | trunc 63 | trimAll "-_." -}}
{{- end }}

{{- /* At most 40 characters, because the pod name (with its ordinal) and the revision name must fit in a DNS
label. An alias or a release name can have characters that the name of a Service cannot. */}}
{{- define "etcd.fullname" -}}
{{- $name := include "etcd.name" . -}}
{{- $name = ternary .Release.Name (printf "%s-%s" .Release.Name $name) (contains $name .Release.Name) -}}
{{- $name = lower $name | replace "_" "-" | replace "." "-" -}}
{{- .Values.fullnameOverride | default $name | trunc 40 | trimAll "-" -}}
{{- end }}

{{- define "etcd.checkNames" -}}
{{- $name := include "etcd.fullname" . }}
{{- /* Kubernetes 1.36 lets the name of a Service start with a digit. */}}
{{- $pattern := ternary "^[a-z][-a-z0-9]*$" "^[-a-z0-9]+$" (semverCompare "<1.36.0-0" .Capabilities.KubeVersion.Version) }}
{{- if or (not (regexMatch $pattern $name)) (ne (toYaml $name) $name) }}
{{- fail (printf "\n\n%q cannot be the name of etcd's Service. Set fullnameOverride to a name that starts with a letter, has only lowercase letters, digits and hyphens, and is not a YAML keyword such as no or true.\n" $name) }}
{{- end }}
{{- include "etcd.reserve" (list . (printf "the name %s (names are cut to 40 characters)" $name) "fullnameOverride") }}
{{- include "etcd.reserve" (list . (printf "the pod label app.kubernetes.io/name=%s" (include "etcd.name" .)) "nameOverride") }}
{{- include "etcd.reserve" (list . (printf "the set record %s" (include "etcd-usher.setRecordName" .)) "usher.setRecord") }}
{{- if .Values.serviceAccount.create }}
{{- include "etcd.reserve" (list . (printf "the ServiceAccount %s" (include "etcd.serviceAccount" .)) "serviceAccount.name") }}
{{- end }}
{{- with include "etcd.restoreTest" . | fromYaml }}
{{- include "etcd.reserve" (list $ (printf "the CronJob %s" .name) "fullnameOverride of at most 39 characters") }}
{{- end }}
{{- end }}

{{- /* Fails if another instance of this chart in the release has reserved the same thing. Takes (list $ THING VALUE-THAT-CHANGES-IT).
The reservations are in .Release, which Helm shares among all subcharts. */}}
{{- define "etcd.reserve" -}}
{{- $root := first . }}
{{- $thing := index . 1 }}
{{- $instance := dir $root.Template.BasePath }}
{{- $owner := get $root.Release $thing | default $instance }}
{{- if ne $owner $instance }}
{{- fail (printf "\n\nThe subcharts %s and %s both have %s. Give the new one a different %s.\n" $owner $instance $thing (last $)) }}
{{- end }}
{{- $_ := set $root.Release $thing $instance }}
{{- end }}
