{{- include "etcd.prepare" . }}
{{- include "etcd.check" . }}
{{- include "etcd.checkUpgrade" . }}
{{- $annotations := dict "etcd-usher.io/replica-count" (toString (int .Values.replicaCount)) "etcd-usher.io/agent-level" (include "etcd.agentLevel" .) }}
{{- with include "etcd.hasSingleNodeRule" . }}{{ $_ := set $annotations "etcd-usher.io/single-node-rule" . }}{{ end }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "etcd.metadata" (list . "" (merge $annotations .Values.annotations)) | nindent 2 }}
spec:
  replicas: {{ include "etcd.replicas" . }}
  serviceName: {{ include "etcd.headless" . }}
  podManagementPolicy: {{ .Values.podManagementPolicy }}
  {{- if include "etcd.migrationSignal" . }}
  # Helm does not wait for the pods of such a StatefulSet, and no upgrade or rollback restarts a member during the migration.
  updateStrategy: {type: OnDelete}
  {{- else if .Values.updateStrategy }}
  updateStrategy: {{- toYaml .Values.updateStrategy | nindent 4 }}
  {{- end }}
  {{- if .Values.minReadySeconds }}
  minReadySeconds: {{ int .Values.minReadySeconds }}
  {{- end }}
  {{- if int .Values.ordinals.start }}
  ordinals: {start: {{ int .Values.ordinals.start }}}
  {{- end }}
  selector:
    matchLabels: {{- include "etcd.selector" . | nindent 6 }}
  {{- if .Values.persistence.enabled }}
  {{- with .Values.persistence.retentionPolicy }}
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: {{ .whenDeleted }}
    whenScaled: {{ .whenScaled }}
  {{- end }}
  {{- end }}
  # The pod template depends on neither the number of replicas nor the chart's version, so changing those restarts no pod.
  template:
    metadata:
      {{- $labels := merge (include "etcd.selector" . | fromYaml) .Values.podLabels (include "etcd.meshLabels" . | fromYaml) }}
      labels: {{- tpl (toYaml $labels) . | nindent 8 }}
      {{- with merge (dict) .Values.podAnnotations (include "etcd.meshAnnotations" . | fromYaml) }}
      annotations: {{- tpl (toYaml .) $ | nindent 8 }}
      {{- end }}
    spec:
      serviceAccountName: {{ include "etcd.serviceAccount" . | toYaml }}
      automountServiceAccountToken: false
      # Service links would set ETCD_... variables, which etcd reads as its configuration.
      enableServiceLinks: false
      terminationGracePeriodSeconds: {{ int .Values.terminationGracePeriodSeconds }}
      {{- with include "etcd.imagePullSecrets" . }}
      imagePullSecrets: {{- . | nindent 8 }}
      {{- end }}
      {{- if .Values.hostNetwork }}
      hostNetwork: true
      {{- end }}
      {{- with .Values.dnsPolicy | default (ternary "ClusterFirstWithHostNet" "" .Values.hostNetwork) }}
      dnsPolicy: {{ . }}
      {{- end }}
      {{- with .Values.dnsConfig }}
      dnsConfig: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.schedulerName }}
      schedulerName: {{ toYaml . }}
      {{- end }}
      {{- with .Values.runtimeClassName }}
      runtimeClassName: {{ toYaml . }}
      {{- end }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ toYaml . }}
      {{- end }}
      {{- with .Values.nodeSelector }}
      nodeSelector: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- $affinity := tpl (toYaml (.Values.affinity | default dict)) . | fromYaml }}
      {{- with $affinity.Error }}
      {{- fail (printf "affinity is not valid YAML once its templates are rendered: %s" .) }}
      {{- end }}
      {{- if not (or .Values.topologySpreadConstraints (hasKey $affinity "podAntiAffinity")) }}
      {{- /* The scheduler applies neither of the default constraints below to a node without a zone label. */}}
      {{- $term := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" (dict "matchLabels" (include "etcd.selector" . | fromYaml)) }}
      {{- $_ := set $affinity "podAntiAffinity" (dict "preferredDuringSchedulingIgnoredDuringExecution" (list (dict "weight" 100 "podAffinityTerm" $term))) }}
      {{- end }}
      {{- with $affinity }}
      affinity: {{- toYaml . | nindent 8 }}
      {{- end }}
      topologySpreadConstraints: {{- include "etcd.topologyConstraints" . | trim | nindent 8 }}
      {{- with .Values.hostAliases }}
      hostAliases: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with include "etcd.podSecurityContext" . }}
      securityContext: {{- . | nindent 8 }}
      {{- end }}
      initContainers:
        {{- with .Values.extraInitContainers }}
        {{- tpl (toYaml .) $ | nindent 8 }}
        {{- end }}
        {{- include "etcd-usher.initContainers" . | nindent 8 }}
      containers:
        - name: etcd
          image: {{ include "etcd.image" . | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command:
            {{- include "etcd-usher.launcher" . | nindent 12 }}
            - /usr/local/bin/etcd
            {{- include "etcd.flags" . | nindent 12 }}
          {{- include "etcd.containerEnv" . | nindent 10 }}
          ports:
            - {name: client, containerPort: {{ int .Values.ports.client }}, protocol: TCP}
            - {name: peer, containerPort: {{ int .Values.ports.peer }}, protocol: TCP}
            {{- if .Values.metrics.enabled }}
            - {name: metrics, containerPort: {{ int .Values.metrics.port }}, protocol: TCP}
            {{- end }}
          {{- with include "etcd-usher.lifecycle" . }}
          lifecycle: {{- . | nindent 12 }}
          {{- end }}
          {{- if and .Values.livenessProbe.enabled (include "etcd.agentLacksWatchdog" .) }}
          livenessProbe:
            {{- $probe := include "etcd-usher.etcdLivenessProbe" . | fromYaml }}
            {{- toYaml (mergeOverwrite $probe (omit .Values.livenessProbe "enabled")) | nindent 12 }}
          {{- end }}
          {{- include "etcd.containerLimitsAndMounts" . | trim | nindent 10 }}
        {{- with include "etcd-usher.containers" . | trim }}
        {{- . | nindent 8 }}
        {{- end }}
        {{- with .Values.extraContainers }}
        {{- tpl (toYaml .) $ | nindent 8 }}
        {{- end }}
      volumes:
        {{- include "etcd.configurationVolumes" . | nindent 8 }}
        {{- if not .Values.persistence.enabled }}
        - name: data
          emptyDir:
            {{- with .Values.persistence.emptyDir.medium }}
            medium: {{ . }}
            {{- end }}
            {{- with .Values.persistence.emptyDir.sizeLimit }}
            sizeLimit: {{ include "etcd.quantity" . }}
            {{- end }}
        {{- end }}
        {{- with .Values.extraVolumes }}
        {{- tpl (toYaml .) $ | nindent 8 }}
        {{- end }}
  {{- if .Values.persistence.enabled }}
  volumeClaimTemplates:
    {{- include "etcd.claimTemplate" (list . "data" .Values.persistence) | nindent 4 }}
    {{- with include "etcd.wal" . | fromYaml }}
    {{- include "etcd.claimTemplate" (list $ "wal" .) | nindent 4 }}
    {{- end }}
  {{- end }}
