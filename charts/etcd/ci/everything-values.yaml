# Rarely used values.
replicaCount: 5
fullnameOverride: store
clusterDomain: example.internal
commonLabels: {team: storage}
commonAnnotations: {owner: "{{ .Release.Name }}"}
image: {registry: mirror.example.com, tag: v3.5.37}
imagePullSecrets: [pull]
usher:
  image: {registry: mirror.example.com, digest: "sha256:0000000000000000000000000000000000000000000000000000000000000000"}
  mode: native
  setRecord: store-record
  leave: always
  leaveTimeoutSeconds: 30
  leaderPreference: [store-0, store-1]
  leaderSide: ours
  leaderDisk: fast
  rejoin: never
  staleData: refuse
  lostData: refuse
  unreadableData: archive
  keepArchives: 0
  promoteOrphans: never
  orphanAfter: 1m
  ghostAfter: 10m
  janitorAfter: 24h
  shrinkAt: 02:00-05:00
  minVoters: 5
  logFormat: text
  logLevel: debug
  extraEnv: [{name: TZ, value: UTC}]
  resources: {limits: {memory: 32Mi}}
initialClusterToken: token
listenAddress: "[::]"
extraArgs: ["--quota-backend-bytes=8589934592"]
extraEnv: [{name: GOMAXPROCS, value: "2"}]
resources: {requests: {cpu: 500m, memory: 1Gi}}
persistence:
  enabled: false
  emptyDir: {medium: Memory, sizeLimit: 2Gi}
podManagementPolicy: OrderedReady
updateStrategy: {type: RollingUpdate, rollingUpdate: {partition: 1}}
minReadySeconds: 5
terminationGracePeriodSeconds: 60
priorityClassName: high
nodeSelector: {disk: ssd}
tolerations: [{key: dedicated, operator: Exists}]
affinity: {podAntiAffinity: {}}
topologySpreadConstraints: [{maxSkew: 1, topologyKey: rack, whenUnsatisfiable: DoNotSchedule, labelSelector: {matchLabels: {app.kubernetes.io/name: etcd}}}]
podAnnotations: {a: b}
podLabels: {c: d}
livenessProbe: {periodSeconds: 20}
extraVolumes: [{name: more, emptyDir: {}}]
extraVolumeMounts: [{name: more, mountPath: /more}]
extraInitContainers: [{name: first, image: "busybox:1"}]
extraContainers: [{name: beside, image: "busybox:1"}]
extraObjects:
  - {apiVersion: v1, kind: ConfigMap, metadata: {name: "{{ .Release.Name }}-more"}}
serviceAccount: {create: false, name: given}
rbac: {create: false}
service: {type: LoadBalancer, nodePort: 30379, annotations: {x: "y"}, loadBalancerSourceRanges: [10.0.0.0/8], externalTrafficPolicy: Local, ipFamilyPolicy: PreferDualStack, ipFamilies: [IPv4], loadBalancerIP: 192.0.2.1}
snapshots:
  every: 6h
  to: s3://backups/etcd
  s3:
    secretName: "{{ .Release.Name }}-backup"
    endpoint: https://s3.example.com:9000
    region: eu-1
    caSecret: backup-ca
    addressing: virtual
    sse: aws:kms
    sseKmsKeyId: alias/backups
networkPolicy:
  enabled: true
  clientFrom: [{namespaceSelector: {matchLabels: {app: api}}}]
  peerFrom: [{ipBlock: {cidr: 192.0.2.0/24}}]
  metricsFrom: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}}]
podDisruptionBudget: {enabled: false}
