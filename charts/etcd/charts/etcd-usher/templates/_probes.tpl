{{- define "etcd-usher.livenessProbe" -}}
httpGet: {path: /livez, port: {{ int (include "etcd-usher.settings" . | fromYaml).port }}}
periodSeconds: 10
timeoutSeconds: 5
failureThreshold: 6
{{- end }}

{{- define "etcd-usher.readinessProbe" -}}
{{- $s := include "etcd-usher.settings" . | fromYaml -}}
httpGet: {path: /readyz, port: {{ int $s.port }}}
periodSeconds: {{ int $s.readinessProbe.periodSeconds }}
timeoutSeconds: 2
failureThreshold: {{ int $s.readinessProbe.failureThreshold }}
{{- end }}

{{- /* The wait for a cluster is unbounded, and restarting the container would not shorten it. */}}
{{- define "etcd-usher.startupProbe" -}}
httpGet: {path: /startupz, port: {{ int (include "etcd-usher.settings" . | fromYaml).port }}}
periodSeconds: 1
timeoutSeconds: 2
failureThreshold: 2592000
{{- end }}

{{- /* For etcd's container, only beside an agent that lacks --restart-hung-after. The agent serves this probe, so the
kubelet also restarts a healthy etcd whose agent is down for two minutes. */}}
{{- define "etcd-usher.etcdLivenessProbe" -}}
httpGet: {path: /etcd/livez, port: {{ int (include "etcd-usher.settings" . | fromYaml).port }}}
periodSeconds: 10
timeoutSeconds: 5
failureThreshold: 12
# A hung etcd does not need the full grace period.
terminationGracePeriodSeconds: 30
{{- end }}
