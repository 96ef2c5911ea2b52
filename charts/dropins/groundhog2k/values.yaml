# etcd-usher in the chart groundhog2k/etcd. The chart expands no templates in these values, so replace the placeholders: see README.md.
# The chart has no preStop hook and a fixed grace period of 30 s, so the launcher handles SIGTERM, and leaving is limited to 20 s.
args: [/tmp/etcd-usher-exec, --leave-first, --, /usr/local/bin/etcd]
env:
  - {name: USHER_PLAN_DIR, value: /tmp}
  - {name: USHER_LEAVE_TIMEOUT, value: 20s}
# The ServiceAccount outlives the drop-in, because the agents need the API while their pods terminate.
serviceAccount:
  create: true
  annotations: {helm.sh/resource-policy: keep}
  automountServiceAccountToken: true

startupProbe: {enabled: false}
livenessProbe: {enabled: false}
customReadinessProbe:
  httpGet: {path: /readyz, port: 2383}
  periodSeconds: 2
  timeoutSeconds: 2

# The chart cannot add a volume, so the launcher and the start plan use its shared volume `tmp`.
extraInitContainers:
  - name: usher-install
    image: ghcr.io/etcd-usher/etcd-usher:0.4.0
    command: [etcd-usher]
    args: [install, /tmp]
    securityContext: &restricted
      runAsUser: 999
      runAsGroup: 999
      runAsNonRoot: true
      allowPrivilegeEscalation: false
      readOnlyRootFilesystem: true
      capabilities: {drop: [ALL]}
      seccompProfile: {type: RuntimeDefault}
    volumeMounts:
      - {name: tmp, mountPath: /tmp}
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
      - {name: USHER_PEER_URL, value: "http://$(POD_NAME).SET_NAME-internal.SET_NAMESPACE.svc.cluster.local:2380"}
      - {name: USHER_CLIENT_URL, value: "http://$(POD_NAME).SET_NAME-internal.SET_NAMESPACE.svc.cluster.local:2379"}
      - {name: USHER_ENDPOINTS, value: "dns:SET_NAME-internal.SET_NAMESPACE.svc.cluster.local:2379"}
      - {name: USHER_DATA_DIR, value: /data/etcd}
      - {name: USHER_PLAN_DIR, value: /tmp}
      - {name: USHER_BOOTSTRAP, value: record}
      - {name: USHER_SET_RECORD, value: "configmap:SET_NAME-usher"}
      - {name: USHER_RESTART_HUNG_AFTER, value: 180s}
      - {name: USHER_LEAVE, value: proven}
      - {name: USHER_LEAVE_TIMEOUT, value: 20s}
    ports:
      - {name: usher, containerPort: 2383, protocol: TCP}
    startupProbe: {httpGet: {path: /startupz, port: 2383}, periodSeconds: 1, timeoutSeconds: 2, failureThreshold: 2592000}
    livenessProbe: {httpGet: {path: /livez, port: 2383}, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6}
    readinessProbe: {httpGet: {path: /readyz, port: 2383}, periodSeconds: 2, timeoutSeconds: 2, failureThreshold: 3}
    volumeMounts:
      - {name: tmp, mountPath: /tmp}
      - {name: etcd-data, mountPath: /data}
