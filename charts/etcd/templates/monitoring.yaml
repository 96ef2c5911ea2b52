{{- /* The endpoints of a monitor; (list $ MONITOR). Ports by name: the operator knows their numbers from 0.79 on alone. */}}
{{- define "etcd.scraped" -}}
{{- $monitor := index . 1 -}}
{{- range ternary (list "metrics" "usher") (list "usher") (index . 0).Values.metrics.enabled }}
-
  {{- merge (dict "port" . "path" "/metrics" "interval" $monitor.interval) $monitor.endpoint | toYaml | nindent 2 }}
{{- end }}
{{- end }}
{{- $m := .Values.metrics }}
{{- if $m.podMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ include "etcd.fullname" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "etcd.labels" . | nindent 4 }}
    {{- with $m.podMonitor.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  selector:
    matchLabels: {{- include "etcd.selector" . | nindent 6 }}
  podMetricsEndpoints: {{- include "etcd.scraped" (list . $m.podMonitor) | trim | nindent 4 }}
---
{{- end }}
{{- if $m.serviceMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "etcd.fullname" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "etcd.labels" . | nindent 4 }}
    {{- with $m.serviceMonitor.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  # The headless Service alone: the port `usher` is on no other.
  selector:
    matchLabels: {{- include "etcd.selector" . | nindent 6 }}
  endpoints: {{- include "etcd.scraped" (list . $m.serviceMonitor) | trim | nindent 4 }}
---
{{- end }}
{{- if $m.prometheusRule.enabled }}
{{- $of := printf "namespace=%q,pod=~\"%s-[0-9]+\"" .Release.Namespace (include "etcd.fullname" .) }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "etcd.fullname" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "etcd.labels" . | nindent 4 }}
    {{- with $m.prometheusRule.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  groups:
    - name: {{ include "etcd.fullname" . }}
      rules:
        - alert: EtcdUsherRefused
          expr: etcd_usher_plan_state{state="refused",{{ $of }}} == 1
          for: 1m
          labels: {severity: critical}
          annotations:
            summary: '{{ "{{ $labels.pod }}" }} does not start etcd: a person must decide. `kubectl logs` of its container `usher` says what, and how.'
        - alert: EtcdUsherWaiting
          expr: etcd_usher_waiting{reason!="none",{{ $of }}} == 1
          for: 15m
          labels: {severity: warning}
          annotations:
            summary: '{{ "{{ $labels.pod }}" }} has waited for 15 minutes: {{ "{{ $labels.reason }}" }}'
        - alert: EtcdUsherNotReady
          expr: etcd_usher_ready{ {{- $of -}} } == 0
          for: 15m
          labels: {severity: warning}
          annotations:
            summary: '{{ "{{ $labels.pod }}" }} has not been a serving voter for 15 minutes. `curl :2383/readyz?verbose` lists the checks.'
        - alert: EtcdUsherLearnerStalled
          expr: etcd_usher_learner_stalled{ {{- $of -}} } == 1
          for: 5m
          labels: {severity: warning}
          annotations:
            summary: 'The learner {{ "{{ $labels.pod }}" }} makes no progress.'
        - alert: EtcdUsherRemoved
          expr: etcd_usher_removed{ {{- $of -}} } == 1
          for: 1m
          labels: {severity: warning}
          annotations:
            summary: 'Somebody removed the member {{ "{{ $labels.pod }}" }} while its pod ran. It joins anew when the pod is deleted.'
        - alert: EtcdNoFaultTolerance
          expr: max(etcd_usher_fault_tolerance_voters{ {{- $of -}} }) == 0 and max(etcd_usher_voters{ {{- $of -}} }) > 2
          for: 15m
          labels: {severity: critical}
          annotations:
            summary: 'No further voter of {{ .Release.Namespace }}/{{ include "etcd.fullname" . }} may fail.'
        # A move changes the list more often than that, or has as many voters on both sides.
        - alert: EtcdSideHasQuorum
          expr: max(etcd_usher_side_has_quorum{ {{- $of -}} }) == 1 and max(etcd_usher_learners{ {{- $of -}} }) == 0
          for: 1h
          labels: {severity: warning}
          annotations:
            summary: 'One Kubernetes cluster alone has a quorum of {{ .Release.Namespace }}/{{ include "etcd.fullname" . }}: without it nobody can write. `etcd-usher status` names it.'
        - alert: EtcdSnapshotOld
          expr: time() - max(etcd_usher_snapshot_timestamp_seconds{ {{- $of -}} }) > 2 * max(etcd_usher_snapshot_schedule_seconds{ {{- $of -}} })
          for: 15m
          labels: {severity: critical}
          annotations:
            summary: 'The last good snapshot of {{ .Release.Namespace }}/{{ include "etcd.fullname" . }} is older than twice its schedule. `etcd-usher status` in each pod says why.'
        - alert: EtcdAlarmActive
          expr: max by (type) (etcd_usher_alarms{ {{- $of -}} }) > 0
          for: 1m
          labels: {severity: critical}
          annotations:
            summary: '{{ .Release.Namespace }}/{{ include "etcd.fullname" . }} refuses writes: the alarm {{ "{{ $labels.type }}" }} is active. `etcd-usher status` says what to do.'
        - alert: EtcdSplitBrain
          expr: max(etcd_usher_split_brain{ {{- $of -}} }) == 1
          labels: {severity: critical}
          annotations:
            summary: 'Split brain: {{ .Release.Namespace }}/{{ include "etcd.fullname" . }} and a second cluster both accept writes. `etcd-usher status` names the other one.'
        - alert: EtcdAuthDisabled
          expr: max(etcd_usher_auth_disabled{ {{- $of -}} }) == 1
          for: 5m
          labels: {severity: critical}
          annotations:
            summary: '{{ .Release.Namespace }}/{{ include "etcd.fullname" . }} has credentials configured, but accepts anonymous clients. `etcd-usher status` shows the commands that enable authentication.'
        {{- if $m.enabled }}
        - alert: EtcdNoLeader
          expr: etcd_server_has_leader{ {{- $of -}} } == 0
          for: 1m
          labels: {severity: critical}
          annotations:
            summary: '{{ "{{ $labels.pod }}" }} sees no leader.'
        - alert: EtcdDatabaseNearQuota
          expr: etcd_mvcc_db_total_size_in_bytes{ {{- $of -}} } / etcd_server_quota_backend_bytes{ {{- $of -}} } > 0.9
          for: 1m
          labels: {severity: warning}
          annotations:
            summary: 'The database of {{ "{{ $labels.pod }}" }} fills nine tenths of its quota: compact and defragment, or raise --quota-backend-bytes.'
        {{- end }}
        {{- with $m.prometheusRule.additionalRules }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
---
{{- end }}
{{- if $m.grafanaDashboard.enabled }}
{{- $name := include "etcd.fullname" . }}
{{- $chosen := dict "namespace" .Release.Namespace "set" $name }}
{{- $board := .Files.Get "dashboards/etcd-usher.json" | fromJson }}
{{- /* Each release has its own: Grafana takes no second one with the same uid, and its sidecar puts all files into one folder. */}}
{{- $_ := set $board "uid" (printf "%s/%s" .Release.Namespace $name | sha256sum | trunc 40) }}
{{- $_ := set $board "title" (printf "etcd %s/%s" .Release.Namespace $name) }}
{{- range $variable := $board.templating.list }}
{{- if hasKey $chosen $variable.name }}
{{- $value := list (get $chosen $variable.name) }}
{{- $_ := set $variable "current" (dict "text" $value "value" $value) }}
{{- end }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "etcd.metadata" (list . "-dashboard" $m.grafanaDashboard.annotations (merge (dict) $m.grafanaDashboard.labels (dict "grafana_dashboard" "1"))) | nindent 2 }}
data:
  {{ .Release.Namespace }}-{{ $name }}.json: |-
    {{- toPrettyJson $board | nindent 4 }}
---
{{- end }}
{{- range .Values.extraObjects }}
---
{{ tpl (ternary . (toYaml .) (kindIs "string" .)) $ }}
{{- end }}
