# etcd-usher in the chart bitnami/etcd, 8 to 10. Native sidecar: Kubernetes 1.29 and later. README.md lists the requirements and limits.
# The chart's hook would remove members that must stay. startFromSnapshot needs the image's scripts, and would create an empty cluster without them.
removeMemberOnContainerTermination: false
startFromSnapshot:
  enabled: false
# This init container would run after the agent, which is too late to fix the volume's permissions. See README.md.
volumePermissions:
  enabled: false

# Replaces the image's scripts: the launcher starts etcd once the agent has written the start plan.
command: [/usher/etcd-usher-exec, --]
args: [etcd]
lifecycleHooks:
  preStop:
    exec:
      command: [/usher/etcd-usher-exec, leave]
terminationGracePeriodSeconds: 300

# The agent provides the readiness probe. The chart's own probes need a quorum, and would kill learners.
livenessProbe: {enabled: false}
readinessProbe: {enabled: false}
startupProbe: {enabled: false}

extraEnvVars:
  - {name: USHER_PLAN_DIR, value: /usher}
  - {name: USHER_LEAVE_TIMEOUT, value: 280s}
extraVolumes:
  - name: usher
    emptyDir: {medium: Memory, sizeLimit: 16Mi}
  - name: usher-token
    projected:
      defaultMode: 0440
      sources:
        - serviceAccountToken: {path: token, expirationSeconds: 3600}
        - configMap: {name: kube-root-ca.crt, items: [{key: ca.crt, path: ca.crt}]}
        - downwardAPI: {items: [{path: namespace, fieldRef: {fieldPath: metadata.namespace}}]}
extraVolumeMounts:
  - {name: usher, mountPath: /usher}

initContainers:
  - name: usher-install
    image: ghcr.io/etcd-usher/etcd-usher:0.4.0
    command: [etcd-usher]
    args: [install, /usher]
    securityContext: &restricted
      runAsUser: 1001
      runAsGroup: 1001
      runAsNonRoot: true
      allowPrivilegeEscalation: false
      readOnlyRootFilesystem: true
      capabilities: {drop: [ALL]}
      seccompProfile: {type: RuntimeDefault}
    volumeMounts:
      - {name: usher, mountPath: /usher}
      # The subPath makes Kubernetes create the data directory, as the image's scripts did. The agent refuses to start without it.
      - {name: data, mountPath: /bitnami/etcd/data, subPath: data}
  - name: usher
    restartPolicy: Always
    image: ghcr.io/etcd-usher/etcd-usher:0.4.0
    command: [etcd-usher]
    args: [sidecar, --with-init]
    securityContext: *restricted
    resources: {requests: {cpu: 10m, memory: 16Mi}, limits: {memory: 64Mi}}
    terminationMessagePolicy: FallbackToLogsOnError
    env:
      - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
      - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
      - {name: POD_UID, valueFrom: {fieldRef: {fieldPath: metadata.uid}}}
      - {name: USHER_NAME, value: $(POD_NAME)}
      # Names, ports and schemes must match the chart's. The client URLs are left to the chart.
      - name: USHER_PEER_URL
        value: '{{ include "etcd.peerProtocol" . }}://$(POD_NAME).{{ printf "%s-headless" (include "common.names.fullname" .) | trunc 63 | trimSuffix "-" }}.$(POD_NAMESPACE).svc.{{ .Values.clusterDomain }}:{{ .Values.containerPorts.peer }}'
      - name: USHER_ENDPOINTS
        value: 'dns:{{ printf "%s-headless" (include "common.names.fullname" .) | trunc 63 | trimSuffix "-" }}.$(POD_NAMESPACE).svc.{{ .Values.clusterDomain }}:{{ .Values.containerPorts.client }}'
      - name: USHER_LOCAL_ENDPOINT
        value: '{{ include "etcd.clientProtocol" . }}://127.0.0.1:{{ .Values.containerPorts.client }}'
      - {name: USHER_DATA_DIR, value: /bitnami/etcd/data}
      - {name: USHER_PLAN_DIR, value: /usher}
      - {name: USHER_ETCD_VERSION, value: '{{ .Values.image.tag }}'}
      - {name: USHER_BOOTSTRAP, value: record}
      - {name: USHER_SET_RECORD, value: 'configmap:{{ include "common.names.fullname" . }}-usher'}
      - {name: USHER_RESTART_HUNG_AFTER, value: 180s}
      - {name: USHER_LEAVE, value: proven}
      - {name: USHER_LEAVE_TIMEOUT, value: 280s}
      # With TLS for clients (auth.client.secureTransport), and the mount etcd-client-certs below:
      # - {name: USHER_CACERT, value: '/opt/bitnami/etcd/certs/client/{{ .Values.auth.client.caFilename | default "ca.crt" }}'}
      # - {name: USHER_CERT, value: '/opt/bitnami/etcd/certs/client/{{ .Values.auth.client.certFilename }}'}
      # - {name: USHER_KEY, value: '/opt/bitnami/etcd/certs/client/{{ .Values.auth.client.certKeyFilename }}'}
      # The agent logs in as root if the chart has a root password. Otherwise, the user is empty and the Secret need not exist.
      - name: USHER_USER
        value: '{{ if or .Values.auth.rbac.create .Values.auth.rbac.enabled .Values.auth.rbac.existingSecret }}root{{ end }}'
      - name: ETCDCTL_PASSWORD
        valueFrom: {secretKeyRef: {name: '{{ include "etcd.secretName" . }}', key: '{{ include "etcd.secretPasswordKey" . }}', optional: true}}
    ports:
      - {name: usher, containerPort: 2383, protocol: TCP}
    startupProbe: {httpGet: {path: /startupz, port: 2383}, periodSeconds: 1, timeoutSeconds: 2, failureThreshold: 2592000}
    livenessProbe: {httpGet: {path: /livez, port: 2383}, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6}
    readinessProbe: {httpGet: {path: /readyz, port: 2383}, periodSeconds: 2, timeoutSeconds: 2, failureThreshold: 3}
    volumeMounts:
      - {name: usher, mountPath: /usher}
      - {name: data, mountPath: /bitnami/etcd}
      - {name: usher-token, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true}
      # - {name: etcd-client-certs, mountPath: /opt/bitnami/etcd/certs/client, readOnly: true}

# The ServiceAccount and its RBAC outlive the release, because the agents of a deleted StatefulSet need the API while their pods terminate.
serviceAccount:
  create: true
  annotations: {helm.sh/resource-policy: keep}
  automountServiceAccountToken: false
extraDeploy:
  # A version check, not an object: only charts/dropins/bitnami-11-12 disables the Job that removes members in 11 and later.
  - '{{ if semverCompare ">=11.0.0-0" .Chart.Version }}{{ fail "etcd-usher: these values are for versions 8 to 10 of this chart; use charts/dropins/bitnami-11-12" }}{{ end }}'
  - apiVersion: rbac.authorization.k8s.io/v1
    kind: Role
    metadata: {name: '{{ include "common.names.fullname" . }}-usher', namespace: '{{ .Release.Namespace }}', annotations: {helm.sh/resource-policy: keep}}
    rules:
      - {apiGroups: [""], resources: [pods, persistentvolumeclaims], verbs: [get]}
      - {apiGroups: [apps], resources: [statefulsets], resourceNames: ['{{ include "common.names.fullname" . }}'], verbs: [get]}
      - {apiGroups: [""], resources: [configmaps], resourceNames: ['{{ include "common.names.fullname" . }}-usher'], verbs: [get, update]}
      - {apiGroups: [""], resources: [events], verbs: [create]}
  - apiVersion: rbac.authorization.k8s.io/v1
    kind: RoleBinding
    metadata: {name: '{{ include "common.names.fullname" . }}-usher', namespace: '{{ .Release.Namespace }}', annotations: {helm.sh/resource-policy: keep}}
    roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: '{{ include "common.names.fullname" . }}-usher'}
    subjects:
      - {kind: ServiceAccount, name: '{{ include "etcd.serviceAccountName" . }}', namespace: '{{ .Release.Namespace }}'}
  # The set record (the state ConfigMap). It has no `data`, so no upgrade resets it.
  - apiVersion: v1
    kind: ConfigMap
    metadata:
      name: '{{ include "common.names.fullname" . }}-usher'
      namespace: '{{ .Release.Namespace }}'
      annotations: {helm.sh/resource-policy: keep}
  # Checks, not an object: they refuse values with which the agent or etcd would be misconfigured. README.md lists them.
  - |
    {{- $v := .Values }}
    {{- $lists := dict }}
    {{- range $key := list "command" "args" "extraEnvVars" "extraVolumes" "extraVolumeMounts" "initContainers" "sidecars" }}
      {{- $_ := set $lists $key (include "common.tplvalues.render" (dict "value" (get $v $key | default list) "context" $) | fromYamlArray) }}
    {{- end }}
    {{- $etcd := toJson (pick $lists "command" "args" "extraEnvVars") }}
    {{- $hasEnvFrom := or $v.extraEnvVarsCM $v.extraEnvVarsSecret }}
    {{- $agent := dict }}
    {{- range concat $lists.initContainers $lists.sidecars }}
      {{- if and (has "sidecar" (concat (.command | default list) (.args | default list))) (contains "usher" (toJson .)) }}{{ $agent = . }}{{ end }}
    {{- end }}

    {{- $replaced := list }}
    {{- if not $agent }}{{ $replaced = append $replaced "initContainers" }}{{ end }}
    {{- if has "/usher/etcd-usher-exec" $lists.command }}
      {{- if not (or $hasEnvFrom (contains "USHER_PLAN_DIR" $etcd)) }}{{ $replaced = append $replaced "extraEnvVars" }}{{ end }}
      {{- if not (contains "/usher" (toJson $lists.extraVolumeMounts)) }}{{ $replaced = append $replaced "extraVolumeMounts" }}{{ end }}
      {{- if and (eq (toString (last $lists.command)) "--") (hasPrefix "-" (toString (first $lists.args | default "-"))) }}
        {{- $replaced = append $replaced "args" }}
      {{- end }}
    {{- end }}
    {{- range $agent.volumeMounts }}
      {{- if and (has .name (list "usher" "usher-token")) (not (contains (quote .name) (toJson $lists.extraVolumes))) }}
        {{- $replaced = append $replaced "extraVolumes" }}
      {{- end }}
    {{- end }}
    {{- if $replaced }}
      {{- fail (cat "etcd-usher: the drop-in's entries are missing from" (printf "%s," (join ", " (uniq $replaced))) "because Helm replaces lists."
        "Add your entries to the drop-in's list and pass the drop-in last, or use `kubectl usher inject` instead of the drop-in") }}
    {{- end }}

    {{- if not (or $hasEnvFrom (regexMatch "ETCD_CONFIG_FILE|-config-file" $etcd)) }}
      {{- if $v.existingConfigmap }}
        {{- fail (cat "etcd-usher: etcd would ignore existingConfigmap, because the drop-in replaces the scripts that pass it."
          "Add its settings to the drop-in's extraEnvVars as ETCD_* variables, and unset existingConfigmap") }}
      {{- end }}
      {{- $lost := list }}
      {{- range $key, $_ := include "common.tplvalues.render" (dict "value" ($v.configuration | default "") "context" $) | fromYaml }}
        {{- $isSetByChart := regexMatch "^(name|data-dir|listen-(client|peer)-urls|advertise-client-urls|initial-(advertise|cluster).*)$" $key }}
        {{- $variable := printf "ETCD_%s" (upper $key | replace "-" "_") }}
        {{- if not (or $isSetByChart (contains (quote $variable) $etcd) (contains (printf "--%s" $key) $etcd)) }}{{ $lost = append $lost $key }}{{ end }}
      {{- end }}
      {{- if $lost }}
        {{- fail (cat "etcd-usher: etcd would lose" (join ", " $lost) "from configuration, because the drop-in replaces the scripts that pass it."
          "Add these settings to the drop-in's extraEnvVars as ETCD_* variables, and unset configuration") }}
      {{- end }}
    {{- end }}

    {{- if $v.auth.client.secureTransport }}
      {{- $settings := toJson (omit $agent "volumeMounts") }}
      {{- $usesSystemCAs := regexMatch "USHER_TLS_SERVER_NAME|--tls-server-name|/etc/ssl" (toJson $agent) }}
      {{- $hasCA := or $agent.envFrom $usesSystemCAs (regexMatch "(USHER|ETCDCTL)_CACERT|--cacert" $settings) }}
      {{- $usesChartFiles := contains "/opt/bitnami/etcd/certs/client/" $settings }}
      {{- if and $v.auth.client.useAutoTLS (or (not $hasCA) $usesChartFiles) }}
        {{- fail (cat "etcd-usher: the agent cannot verify the certificates of auth.client.useAutoTLS."
          "Disable it, and name a Secret with a certificate, its key and the CA in auth.client.existingSecret") }}
      {{- else if or (not $hasCA) (and $usesChartFiles (not (contains "/opt/bitnami/etcd/certs" (toJson $agent.volumeMounts)))) }}
        {{- fail (cat "etcd-usher: auth.client.secureTransport is set, but the agent has no CA."
          "Uncomment USHER_CACERT, USHER_CERT, USHER_KEY and the mount etcd-client-certs in the drop-in, or use `kubectl usher inject` instead") }}
      {{- end }}
    {{- end }}

    {{- /* A user that the image or OpenShift assigns is unknown here, and is not compared. */}}
    {{- $adapt := toString (((($v.global).compatibility).openshift).adaptSecurityContext) }}
    {{- if not (or (eq $adapt "force") (and (eq $adapt "auto") (.Capabilities.APIVersions.Has "security.openshift.io/v1"))) }}
      {{- $users := dict }}
      {{- $pod := ternary $v.podSecurityContext dict (not (empty ($v.podSecurityContext).enabled)) }}
      {{- $container := ternary $v.containerSecurityContext dict (not (empty ($v.containerSecurityContext).enabled)) }}
      {{- range $name, $own := dict "etcd" $container "agent" ($agent.securityContext | default dict) }}
        {{- range list $pod $own }}
          {{- if not (kindIs "invalid" .runAsUser) }}{{ $_ := set $users $name (int64 .runAsUser) }}{{ end }}
        {{- end }}
      {{- end }}
      {{- if eq (len (uniq (values $users))) 2 }}
        {{- fail (cat "etcd-usher: etcd runs as user" $users.etcd "and the agent as user" $users.agent "but they share the data directory."
          "Set runAsUser to" $users.etcd "in the drop-in's initContainers, or use `kubectl usher inject` instead") }}
      {{- end }}
    {{- end }}
