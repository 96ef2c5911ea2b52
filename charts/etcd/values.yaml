# Each value with a comment above it stands in README.md, in the table that tests/charts/values_table.py writes from this file.

# How many members. You can scale later with `kubectl scale`, or here. An upgrade sets the number that stands here. Scaling restarts no pod, because
# the pods do not contain this number.
replicaCount: 3
# Who sets the number of members at an upgrade: helm (`replicaCount`), or kubectl (an upgrade does not change it). Empty: helm. With Helm 4, which
# does not change a number that `kubectl scale` has set: kubectl, until you change `replicaCount`.
scaledBy: ""

# Replaces the chart's name in the names of objects
nameOverride: ""
# Replaces the names of objects altogether
fullnameOverride: ""
# openshift: OpenShift gives the pods their user and group, so the chart does not set its own 65532. kubernetes: what `podSecurityContext` says.
# Empty: openshift if the cluster has its API
platform: ""
# The domain of the cluster's DNS
clusterDomain: cluster.local
# Labels for all objects
commonLabels: {}
# Annotations for all objects
commonAnnotations: {}

image:
  # A registry before the repository, for mirrors
  registry: ""
  # The official image. It holds etcd and etcdctl in /usr/local/bin, and no shell.
  repository: gcr.io/etcd-development/etcd
  # Version of etcd: 3.4 to 3.7
  tag: v3.6.18
  # A digest instead of the tag
  digest: ""
  # Always, IfNotPresent or Never
  pullPolicy: IfNotPresent
# Names of pull secrets, for all images
imagePullSecrets: []

usher:
  image:
    # A registry before the repository, for mirrors
    registry: ""
    # The image of etcd-usher. The default name is not published: run `make image`, push it to your registry, and set this value
    repository: ghcr.io/etcd-usher/etcd-usher
    # Version of etcd-usher
    tag: 0.1.0
    # A digest instead of the tag
    digest: ""
    # Always, IfNotPresent or Never
    pullPolicy: IfNotPresent
  # native: etcd-usher is a native sidecar (Kubernetes 1.29 and later). plain: it is a normal container. auto: native where Kubernetes has it, else
  # plain
  mode: auto
  # false: etcd-usher does not use the Kubernetes API. Then `leave` must not be proven, and `bootstrap` must not be record.
  api: true
  # Name of the ConfigMap in which the pods remember their cluster, outside of their volumes. Empty: the name of the StatefulSet with `-usher`.
  setRecord: ""
  # Who may create a new cluster. record: the first pod, as long as the set record has no cluster. never: no pod. once:NAME: this pod. Empty: record,
  # or never with `join.endpoints`.
  bootstrap: ""
  # When a member leaves the cluster. proven: when its pod is gone for good. always: each time its pod is deleted. asked: only when you run
  # `etcd-usher leave`. never: not even then
  leave: proven
  # How a member is told to leave. hook: by a preStop hook on etcd's container. leave-first: by the launcher, which stays etcd's parent process and
  # acts on SIGTERM
  leaveBy: hook
  # How long leaving may take, or a restart that waits for other members. `terminationGracePeriodSeconds` must be at least 10 more.
  leaveTimeoutSeconds: 280
  # Version of etcd, if `image.tag` does not say it. Versions that cannot be in one cluster are refused before a member is added.
  etcdVersion: ""
  # Which member should lead next when the leader leaves: names of members, best first
  leaderPreference: []
  # ours: the leadership comes back to this StatefulSet when a member of another one leads. Use it where most clients are. any: it stays where it is.
  # Empty: any
  leaderSide: ""
  # When a member may join again after somebody removed it: at-start (when its pod starts again), always (at once), never. Empty: at-start
  rejoin: ""
  # What to do with the data of a removed member: archive (move it aside), refuse. Empty: archive
  staleData: ""
  # What to do when a volume is lost: replace (the member), refuse. Empty: replace
  lostData: ""
  # What to do with a torn WAL: refuse, archive (move the data aside). Empty: refuse
  unreadableData: ""
  # How many archives of old data stay. Empty: 1
  keepArchives: null
  # own: promote learners of this StatefulSet that nobody else promotes. never: leave them. Empty: own
  promoteOrphans: ""
  # How long such a learner waits first, such as 30s. Empty: 30s
  orphanAfter: ""
  # After how long a dead member is removed whose pod was scaled away, such as 5m. Empty: 5m
  ghostAfter: ""
  # After how long any other dead member is removed, such as 24h; or off. Empty: off
  janitorAfter: ""
  # `janitorAfter` leaves at least so many voters. Empty: 3
  minVoters: null
  # Quiet hours in UTC, such as 02:00-05:00, in which half-empty databases are made smaller (a full one at once); or off. Empty: off
  shrinkAt: ""
  # text or json. Empty: json
  logFormat: ""
  # debug, info, warn or error. Empty: info
  logLevel: ""
  # More variables for etcd-usher: a list of name and value
  extraEnv: []
  # More mounts for etcd-usher
  extraVolumeMounts: []
  # Requests and limits of etcd-usher's containers. There is no CPU limit, because a throttled etcd-usher would leave too late.
  resources:
    requests: {cpu: 10m, memory: 16Mi}
    limits: {memory: 64Mi}

restore:
  # Create the cluster from a snapshot: s3://BUCKET/PREFIX or file:DIR for the newest there, or one by its name. When the cluster exists, this does
  # nothing.
  from: ""

join:
  # Client URLs of a running cluster. The pods join it, and never create a cluster (the new side of a move)
  endpoints: []
  # With `join.endpoints`: install no pods, so that `kubectl usher move` can run its checks first and then scale up. Implies `scaledBy: kubectl`
  deferStart: false
  # ID of the cluster to join, in hex. The pods refuse every other one
  expectClusterId: ""
  # If that cluster has certificates of another authority: a Secret with ca.crt, and tls.crt and tls.key for a client
  tlsSecret: ""
  # Show tls.crt of that secret to the other cluster
  tlsClientCert: true
  # Name that its server certificates contain, if it is not the one in the URLs
  tlsServerName: ""
  # Name of its etcd user with the role root, if it is not `auth.user`
  user: ""
  # Secret with that user's password
  passwordSecret: ""
  # Key in that secret
  passwordSecretKey: password

advertise:
  # Peer URLs that a pod advertises, with commas between them. $(POD_NAME), $(POD_INDEX), $(POD_IP) and templates are filled in. Empty: the pod's name
  # in this Kubernetes cluster. For a move use names that both sides can reach, above all when both have the same release name and namespace.
  peerUrl: ""
  # Client URLs that a pod advertises, in the same way
  clientUrl: ""

# Token of a new cluster. Empty: namespace and name of the StatefulSet
initialClusterToken: ""
# Address to listen on. "0.0.0.0" and "[::]" mean the same to etcd: all addresses of the pod, IPv4 and IPv6.
listenAddress: 0.0.0.0
ports:
  # Port for clients, in the pods. The port of the Service is `service.port`
  client: 2379
  # Port for the other members. When you change it, running members keep their old URLs until their pods have restarted, one after another.
  peer: 2380
  # Port for the probes, status and metrics of etcd-usher
  usher: 2383
autoCompaction:
  # periodic: `retention` is a duration. revision: it is a number of revisions
  mode: periodic
  # How much history of the keys to keep, such as 1h. Empty: all, so the database grows unless a client compacts it
  retention: ""
# The database size at which etcd refuses writes: bytes, or a whole number of M, Mi, G or Gi. Empty: etcd's default, 2Gi
quotaBackendBytes: ""
# Put the CA, the user and the password into etcd's container as ETCDCTL_ variables, so that `kubectl exec POD -- etcdctl` needs no flags for them.
# etcdctl then refuses those flags.
etcdctlEnv: false
# More flags for etcd, such as --max-request-bytes=10485760
extraArgs: []
# More variables for etcd: a list of name and value
extraEnv: []
# ConfigMaps and Secrets whose keys are variables for etcd, as `envFrom` in a container
extraEnvFrom: []
# Requests and limits of etcd
resources: {}

persistence:
  # false: the data lies in an emptyDir. When a pod is deleted, its member leaves, and the next pod joins as a new one. When all pods are deleted at
  # the same time, all data is lost.
  enabled: true
  # Size of each volume
  size: 8Gi
  # StorageClass. Empty: the cluster's default; "-": none
  storageClass: ""
  # Which volumes to use, if you create them by hand: a selector of labels
  selector: {}
  # Access modes of the volumes
  accessModes: [ReadWriteOnce]
  # Annotations of the claims
  annotations: {}
  # Labels of the claims. They cannot be changed later.
  labels: {}
  retentionPolicy:
    # What happens to the volumes when the StatefulSet is deleted: Retain or Delete
    whenDeleted: Retain
    # What happens to the volume of a pod that is scaled away: Retain or Delete. With Delete, a scale-down by mistake also deletes the data.
    whenScaled: Retain
  emptyDir:
    # Without persistence: "" (disk) or Memory
    medium: ""
    # Without persistence: the largest size of the emptyDir
    sizeLimit: ""

# Parallel, or OrderedReady. With OrderedReady, a pod that lost its volume cannot join again while the other pods are down. You cannot change this
# later.
podManagementPolicy: Parallel
# How the pods are replaced after a change
updateStrategy:
  type: RollingUpdate
# Seconds that a pod must be ready before the next one restarts
minReadySeconds: 0
ordinals:
  # First ordinal. If the new side of a move has the same name as the old one, start at 3, so that all pods have different names (Kubernetes 1.27 and
  # later).
  start: 0
# How long a pod may take to leave and stop
terminationGracePeriodSeconds: 300
# The pods use the network of their nodes. Then there can be one member on each node, `ports` must be free there, and the pods do not meet the level
# `restricted`.
hostNetwork: false
# How the pods look up names. Empty: Kubernetes' default; with `hostNetwork` ClusterFirstWithHostNet
dnsPolicy: ""
# Name servers, search domains and options for the pods
dnsConfig: {}
# Scheduler of the pods
schedulerName: ""
# Runtime of the pods, such as that of a sandbox
runtimeClassName: ""
# Priority of the pods
priorityClassName: ""
# Labels of nodes to run on
nodeSelector: {}
# Taints that the pods tolerate
tolerations: []
# Affinity of the pods
affinity: {}
# Constraints that replace the chart's own. These spread the pods over nodes and zones if possible
topologySpreadConstraints: []
# Names for addresses that DNS does not know, such as those of the other cluster
hostAliases: []
# out: keep the proxies of Istio, Linkerd, Consul and Kuma out of the pods, see README.md. Empty: as the namespace says
serviceMesh: ""
# Annotations of the StatefulSet, such as those of a reloader
annotations: {}
# Annotations of the pods
podAnnotations: {}
# Labels of the pods
podLabels: {}
# Security of the pods. etcd-usher and etcd must have the same user, or etcd-usher cannot read the data. On OpenShift see `platform`.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
# Security of etcd's container
containerSecurityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  runAsNonRoot: true
  capabilities: {drop: [ALL]}
  seccompProfile: {type: RuntimeDefault}
livenessProbe:
  # Probe etcd at /etcd/livez of etcd-usher. This probe never needs a quorum, and does not fail while etcd is held back.
  enabled: true
  # Seconds between two probes
  periodSeconds: 10
  # Seconds until a probe counts as failed
  timeoutSeconds: 5
  # How many probes in a row must fail before etcd is restarted. It must be high enough that a restart of etcd-usher does not restart etcd.
  failureThreshold: 12
# More volumes for the pods
extraVolumes: []
# More mounts for etcd's container
extraVolumeMounts: []
# More init containers, before that of etcd-usher
extraInitContainers: []
# More containers
extraContainers: []
# More objects; templates are filled in
extraObjects: []

serviceAccount:
  # Create a ServiceAccount
  create: true
  # Name of the ServiceAccount. Empty: the name of the StatefulSet
  name: ""
  # Annotations of the ServiceAccount
  annotations: {}
rbac:
  # Create the Role of etcd-usher, and its binding
  create: true

service:
  # Type of the Service for clients: ClusterIP, NodePort or LoadBalancer. It leads only to members that are ready.
  type: ClusterIP
  # Port of this Service
  port: 2379
  # Node port of this Service, with NodePort or LoadBalancer. Empty: any
  nodePort: null
  # A fixed address of this Service, for clients without the cluster's DNS. Empty: any
  clusterIP: ""
  # A fixed address of its load balancer, if the cloud accepts one
  loadBalancerIP: ""
  # Annotations of this Service
  annotations: {}
  # Labels of this Service
  labels: {}
  # Protocol of this port, for programs that look into the traffic, such as grpc or kubernetes.io/h2c
  appProtocol: ""
  # Class of its load balancer
  loadBalancerClass: ""
  # Addresses that may use its load balancer
  loadBalancerSourceRanges: []
  # Cluster or Local. Empty: Kubernetes' default
  externalTrafficPolicy: ""
  # For all Services: SingleStack, PreferDualStack or RequireDualStack. Empty: Kubernetes' default
  ipFamilyPolicy: ""
  # For all Services: IPv4, IPv6 or both, the main one first. Empty: the cluster's own
  ipFamilies: []
  headless:
    # Annotations of the headless Service
    annotations: {}
    # Labels of the headless Service
    labels: {}
  perPod:
    # Create a Service for each pod, so that the other side of a move can reach it
    enabled: false
    # How many of these Services. Empty: as many as `replicaCount`. Use the largest number that you will scale to.
    count: null
    # Type of these Services: LoadBalancer, NodePort or ClusterIP. WARNING: without the cloud's "internal" annotation, a load balancer is public.
    type: LoadBalancer
    # Annotations of these Services. {{ .podName }} and {{ .index }} are filled in. For AWS, Azure, Google and Yandex Cloud see README.md.
    annotations: {}
    # Labels of these Services, filled in the same way
    labels: {}
    # Fixed addresses, one for each Service, if the cloud accepts them
    loadBalancerIPs: []
    # Class of their load balancers
    loadBalancerClass: ""
    # Addresses that may use their load balancers
    loadBalancerSourceRanges: []
    # Cluster or Local. Empty: Kubernetes' default
    externalTrafficPolicy: ""

tls:
  # Create a CA and the certificates that you do not name, and renew the certificates. `certManager` takes precedence
  generate: false
  # More DNS names and IP addresses for the certificates of `generate`
  extraHosts: []
  client:
    # Clients use TLS
    enabled: false
    # Secret with tls.crt, tls.key and ca.crt. README.md has the names that the certificate must contain. Empty: created by `tls.generate` or `tls.certManager`
    existingSecret: ""
    # Also accept plaintext, and advertise it. A step of enabling TLS on a running cluster (docs/tls.md)
    keepPlaintext: false
    # Ask clients for certificates
    clientCertAuth: false
  peer:
    # Members use TLS with each other
    enabled: false
    # Secret with tls.crt, tls.key and ca.crt. Empty: created by `tls.generate` or `tls.certManager`
    existingSecret: ""
    # Load the certificates, but still listen for plaintext. A step of enabling TLS on a running cluster (docs/tls.md)
    keepPlaintext: false
    # Ask members for certificates
    clientCertAuth: true
    # Do not compare a member's address with its certificate. Behind NAT or load balancers the two never match
    skipClientSanVerification: false
    # Accept only members whose certificate has this common name
    allowedCn: ""
    # Accept only members whose certificate has this host name
    allowedHostname: ""
  usher:
    # Secret with the tls.crt and tls.key that etcd-usher shows to etcd. Empty: that of `tls.client`
    existingSecret: ""
    # Name that the server certificates contain, if they do not contain 127.0.0.1 and the Services
    serverName: ""
  # Name of the certificate in the Secrets
  certFile: tls.crt
  # Name of the key in the Secrets
  keyFile: tls.key
  # Name of the authority's certificate in the Secrets
  caFile: ca.crt
  certManager:
    # Let cert-manager create the Secrets that you do not name
    enabled: false
    issuerRef:
      # Name of the issuer. Empty: the chart creates a CA and its Issuer
      name: ""
      # Issuer or ClusterIssuer
      kind: Issuer
      # Group of the issuer
      group: cert-manager.io
    # How long the certificates are valid
    duration: 2160h
    # How long before their end they are renewed
    renewBefore: 720h
    # More names for the certificates, such as those that the other side of a move uses
    extraDnsNames: []
    # More addresses for the certificates
    extraIpAddresses: []

auth:
  # etcd-usher logs in to etcd with the user and password below. This alone does not enable authentication: see `autoEnable`
  enabled: false
  # Whenever authentication is disabled in etcd, etcd-usher sets up that user and enables it; also after a restore
  autoEnable: false
  # Without `existingSecret`: create a Secret with a random password
  generatePassword: false
  # etcd-usher's user in etcd, with the role root
  user: root
  # Secret with the password of this user
  existingSecret: ""
  # Key in that secret
  existingSecretKey: password

metrics:
  # Serve etcd's metrics on a port of their own, without TLS. Those of etcd-usher are always there, on port 2383
  enabled: false
  # Port for etcd's metrics
  port: 2381
  podMonitor:
    # Create a PodMonitor for the Prometheus operator
    enabled: false
    # Time between two scrapes
    interval: 30s
    # More fields for its endpoints, such as relabelings or scrapeTimeout
    endpoint: {}
    # More labels
    labels: {}
  serviceMonitor:
    # Create a ServiceMonitor instead, which uses the headless Service. You need only one of the two
    enabled: false
    # Time between two scrapes
    interval: 30s
    # More fields for its endpoints, such as relabelings or scrapeTimeout
    endpoint: {}
    # More labels
    labels: {}
  prometheusRule:
    # Create alerts for the Prometheus operator
    enabled: false
    # More labels
    labels: {}
    # More rules
    additionalRules: []
  grafanaDashboard:
    # Create a ConfigMap with a dashboard for Grafana. Grafana's sidecar finds it by the label `grafana_dashboard`. The file is
    # dashboards/etcd-usher.json
    enabled: false
    # More labels
    labels: {}
    # Annotations, such as the one for Grafana's folder
    annotations: {}

snapshots:
  # How often to take a snapshot of all keys, such as 1h; or off. Empty: 6h, if `to` is set
  every: ""
  # Where the snapshots go: s3://BUCKET/PREFIX, or file:/DIR with `existingClaim`
  to: ""
  # How many snapshots stay in file:/DIR. Empty: all. For a bucket, use its lifecycle rules instead
  keep: null
  # A volume claim that all pods can write to at the same time (ReadWriteMany). It is mounted at /DIR
  existingClaim: ""
  s3:
    # Secret with the keys AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, and AWS_SESSION_TOKEN if you have one. Changes apply without a restart
    secretName: ""
    # Use the pod's own identity instead of a Secret: web-identity (IRSA), container (EKS Pod Identity), ec2 (the node's role) or gke (Workload Identity)
    identity: ""
    # URL of STS for web-identity, such as a VPC endpoint. Empty: that of AWS in `region`
    stsEndpoint: ""
    # URL of the S3 server, if it is not Amazon's, such as https://minio.example.com:9000
    endpoint: ""
    # Region of the bucket, if it has one
    region: ""
    # Where requests name the bucket: path, or virtual (in the host name). Empty: virtual at AWS, path elsewhere
    addressing: ""
    # Server-side encryption to request: AES256 or aws:kms. Empty: the bucket's default
    sse: ""
    # ID, alias or ARN of the KMS key. Implies sse: aws:kms
    sseKmsKeyId: ""
    # Secret with the certificate of the server's authority (ca.crt), if it is not a public one
    caSecret: ""

networkPolicy:
  # Let in only the pods of this StatefulSet, and what is named here
  enabled: false
  # Who may use the client port: peers of a NetworkPolicy. Empty: everybody
  clientFrom: []
  # Who may use the peer port, besides the pods of this StatefulSet: for example the other side of a move
  peerFrom: []
  # Who may use the ports for metrics and probes. Empty: everybody
  metricsFrom: []

podDisruptionBudget:
  # A drain of nodes stops one member after another
  enabled: true
  # How many members may be down. Of two members, none may be down.
  maxUnavailable: 1
  # Instead: how many members must run, as a number or a share such as 51%
  minAvailable: null
  # May a pod that is not ready always be evicted? AlwaysAllow: yes. IfHealthyBudget: only when enough others are ready, which protects the quorum.
  # Empty: IfHealthyBudget
  unhealthyPodEvictionPolicy: ""

test:
  # Annotations for the pod of `helm test`, such as those of a service mesh
  annotations: {}
  # After how many seconds the calls of `helm test` fail
  timeoutSeconds: 10
