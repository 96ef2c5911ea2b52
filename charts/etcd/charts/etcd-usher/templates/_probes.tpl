{{- define "etcd-usher.livenessProbe" -}}
httpGet: {path: /livez, port: {{ int (include "etcd-usher.settings" . | fromYaml).port }}}
periodSeconds: 10
timeoutSeconds: 5
failureThreshold: 6
{{- end }}

{{- define "etcd-usher.readinessProbe" -}}
httpGet: {path: /readyz, port: {{ int (include "etcd-usher.settings" . | fromYaml).port }}}
periodSeconds: 2
timeoutSeconds: 2
failureThreshold: 3
{{- end }}

{{- /* The wait for a cluster is unbounded, and restarting the container would not shorten it. */}}
{{- define "etcd-usher.startupProbe" -}}
httpGet: {path: /startupz, port: {{ int (include "etcd-usher.settings" . | fromYaml).port }}}
periodSeconds: 1
timeoutSeconds: 2
failureThreshold: 2592000
{{- end }}

{{- /* For etcd's container. It fails if etcd should be running and its port has not accepted connections for 60 s. It
never requires a quorum, and it succeeds while the agent holds etcd back. It tolerates two minutes without a response,
so that a sidecar restart does not stop etcd. */}}
{{- define "etcd-usher.etcdLivenessProbe" -}}
httpGet: {path: /etcd/livez, port: {{ int (include "etcd-usher.settings" . | fromYaml).port }}}
periodSeconds: 10
timeoutSeconds: 5
failureThreshold: 12
# A hung etcd does not need the full grace period.
terminationGracePeriodSeconds: 30
{{- end }}
