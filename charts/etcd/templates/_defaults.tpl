{{- /* Every template file includes this first, because Helm promises no order among them. */}}
{{- define "etcd.prepare" -}}
{{- if not (hasKey . "EtcdIsPrepared") }}
{{- $_ := set . "EtcdIsPrepared" true }}
{{- include "etcd.fillDefaults" (list .Values (.Files.Get "defaults.yaml" | fromYaml) "") }}
{{- include "etcd.checkNames" . }}
{{- end }}
{{- end }}

{{- /* Helm drops the default of a key that is left empty, such as `podAnnotations:`, and `helm upgrade --reuse-values` lacks the defaults of a
newer chart. This puts them back. Takes (list VALUES DEFAULTS PATH-PREFIX). */}}
{{- define "etcd.fillDefaults" -}}
{{- $values := first . }}
{{- $removable := include "etcd.removableValues" . | fromYamlArray }}
{{- range $key, $default := index . 1 }}
{{- $path := print (last $) $key }}
{{- if not (has $path $removable) }}
{{- if kindIs "invalid" (index $values $key) }}
{{- $_ := set $values $key $default }}
{{- else if and $default (kindIs "map" $default) }}
{{- include "etcd.fillDefaults" (list (index $values $key) $default (print $path ".")) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{- /* For these values and those below them, null means off, zero, or the default of Kubernetes. Running releases may rely on that. */}}
{{- define "etcd.removableValues" -}}
- containerSecurityContext
- image.pullPolicy
- join.tlsClientCert
- livenessProbe.failureThreshold
- livenessProbe.periodSeconds
- persistence.enabled
- podDisruptionBudget.enabled
- podManagementPolicy
- podSecurityContext
- rbac.create
- service.perPod.type
- tls.peer.clientCertAuth
- updateStrategy
{{- end }}
