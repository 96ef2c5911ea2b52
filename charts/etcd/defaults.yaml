# Generated from values.yaml by tests/charts/values_table.py, because a template cannot read that file. Do not edit.
replicaCount: 3
scaledBy: ''
checkUpgrade: true
nameOverride: ''
fullnameOverride: ''
platform: ''
clusterDomain: cluster.local
commonLabels: {}
commonAnnotations: {}
image:
  registry: ''
  repository: gcr.io/etcd-development/etcd
  tag: v3.6.18
  digest: ''
  pullPolicy: IfNotPresent
imagePullSecrets: []
usher:
  image:
    registry: ''
    repository: ghcr.io/etcd-usher/etcd-usher
    tag: 0.4.0
    digest: ''
    pullPolicy: IfNotPresent
  mode: auto
  api: true
  setRecord: ''
  bootstrap: ''
  installBy: ''
  leave: proven
  leaveBy: hook
  leaveTimeoutSeconds: 280
  etcdVersion: ''
  leaderPreference: []
  leaderSide: ''
  leaderDisk: ''
  rejoin: ''
  staleData: ''
  lostData: ''
  unreadableData: ''
  keepArchives: null
  promoteOrphans: ''
  orphanAfter: ''
  ghostAfter: ''
  janitorAfter: ''
  minVoters: null
  restartHungAfter: ''
  defragAt: ''
  shrinkAt: ''
  logFormat: ''
  logLevel: ''
  extraEnv: []
  extraVolumeMounts: []
  resources:
    requests:
      cpu: 10m
      memory: 16Mi
    limits:
      memory: 64Mi
restore:
  from: ''
  fromCluster: ''
  resetRootPassword: false
  decryptionKeySecret: ''
join:
  endpoints: []
  waitForMigration: false
  deferStart: false
  copiedSecrets: false
  peerFrom: []
  expectClusterId: ''
  tlsSecret: ''
  tlsClientCert: true
  tlsServerName: ''
  user: ''
  passwordSecret: ''
  passwordSecretKey: password
advertise:
  peerUrl: ''
  clientUrl: ''
initialClusterToken: ''
listenAddress: 0.0.0.0
ports:
  client: 2379
  peer: 2380
  usher: 2383
autoCompaction:
  mode: periodic
  retention: ''
quotaBackendBytes: ''
etcdctlEnv: false
extraArgs: []
extraEnv: []
extraEnvFrom: []
resources: {}
persistence:
  enabled: true
  size: 8Gi
  storageClass: ''
  selector: {}
  accessModes:
  - ReadWriteOnce
  annotations: {}
  labels: {}
  wal:
    enabled: false
    size: 8Gi
    storageClass: ''
    selector: {}
  retentionPolicy:
    whenDeleted: Retain
    whenScaled: Retain
  emptyDir:
    medium: ''
    sizeLimit: ''
podManagementPolicy: Parallel
updateStrategy:
  type: RollingUpdate
minReadySeconds: 0
ordinals:
  start: 0
terminationGracePeriodSeconds: 300
hostNetwork: false
dnsPolicy: ''
dnsConfig: {}
schedulerName: ''
runtimeClassName: ''
priorityClassName: ''
nodeSelector: {}
tolerations: []
separateNodes: preferred
affinity: {}
topologySpreadConstraints: []
hostAliases: []
serviceMesh: ''
annotations: {}
podAnnotations: {}
podLabels: {}
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault
containerSecurityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  runAsNonRoot: true
  capabilities:
    drop:
    - ALL
  seccompProfile:
    type: RuntimeDefault
livenessProbe:
  enabled: true
  periodSeconds: 10
  timeoutSeconds: 5
  failureThreshold: 12
extraVolumes: []
extraVolumeMounts: []
extraInitContainers: []
extraContainers: []
extraObjects: []
serviceAccount:
  create: true
  name: ''
  annotations: {}
rbac:
  create: true
service:
  type: ClusterIP
  port: 2379
  nodePort: null
  clusterIP: ''
  loadBalancerIP: ''
  annotations: {}
  labels: {}
  appProtocol: ''
  loadBalancerClass: ''
  loadBalancerSourceRanges: []
  externalTrafficPolicy: ''
  ipFamilyPolicy: ''
  ipFamilies: []
  headless:
    annotations: {}
    labels: {}
  perPod:
    enabled: false
    count: null
    type: LoadBalancer
    annotations: {}
    labels: {}
    loadBalancerIPs: []
    loadBalancerClass: ''
    loadBalancerSourceRanges: []
    externalTrafficPolicy: ''
tls:
  generate: false
  extraHosts: []
  publishCa: false
  client:
    enabled: false
    existingSecret: ''
    keepPlaintext: false
    clientCertAuth: false
  peer:
    enabled: false
    existingSecret: ''
    keepPlaintext: false
    clientCertAuth: true
    skipClientSanVerification: false
    allowedCn: ''
    allowedHostname: ''
  usher:
    existingSecret: ''
    serverName: ''
  certFile: tls.crt
  keyFile: tls.key
  caFile: ca.crt
  caBundle:
    configMap: ''
    secret: ''
    key: ca.crt
  certManager:
    enabled: false
    issuerRef:
      name: ''
      kind: Issuer
      group: cert-manager.io
    duration: 2160h
    renewBefore: 720h
    commonName: ''
    subject: {}
    extraDnsNames: []
    extraIpAddresses: []
auth:
  enabled: false
  autoEnable: false
  generatePassword: false
  user: root
  users: null
  existingSecret: ''
  existingSecretKey: password
  jwt:
    enabled: false
    existingSecret: ''
    ttl: 8760h
metrics:
  enabled: false
  port: 2381
  podMonitor:
    enabled: false
    interval: 30s
    endpoint: {}
    labels: {}
  serviceMonitor:
    enabled: false
    interval: 30s
    endpoint: {}
    labels: {}
  prometheusRule:
    enabled: false
    labels: {}
    runbookBaseUrl: ''
    additionalRules: []
  grafanaDashboard:
    enabled: false
    labels: {}
    annotations: {}
snapshots:
  every: ''
  at: ''
  to: ''
  keep: null
  keepFor: ''
  changes: ''
  compress: false
  recipients: []
  existingClaim: ''
  s3:
    secretName: ''
    identity: ''
    stsEndpoint: ''
    endpoint: ''
    region: ''
    addressing: ''
    sse: ''
    sseKmsKeyId: ''
    caSecret: ''
restoreTest:
  enabled: false
  schedule: 43 5 * * *
  decryptionKeySecret: ''
  timeout: 4h
  alertAfter: 30h
  volume: {}
  podLabels: {}
  podAnnotations: {}
networkPolicy:
  enabled: false
  clientFrom: []
  peerFrom: []
  metricsFrom: []
podDisruptionBudget:
  enabled: true
  maxUnavailable: 1
  minAvailable: null
  unhealthyPodEvictionPolicy: ''
test:
  annotations: {}
  timeoutSeconds: 10
