# The tables of values in README.md are generated from these comments, by tests/charts/values_table.py.

# Number of members. You can also change it with `kubectl scale`, but see `scaledBy`. Scaling restarts no pod
replicaCount: 3
# Whether `helm upgrade` undoes a `kubectl scale`.
# helm: it does, and sets the number of members to `replicaCount`.
# kubectl: it keeps the current number.
# Empty: Helm 3 undoes it. Helm 4 keeps the current number until you change `replicaCount`
scaledBy: ""
# Compare an upgrade with the running release, and refuse a change that would stall or that Kubernetes forbids
checkUpgrade: true

# Replaces the chart name in resource names
nameOverride: ""
# Replaces the whole base name of the resources
fullnameOverride: ""
# openshift: omit the default user and group 65532, because OpenShift assigns its own. kubernetes: use `podSecurityContext` as it is. Empty:
# detected from the cluster's APIs
platform: ""
# DNS domain of the Kubernetes cluster
clusterDomain: cluster.local
# Labels for all objects except pods, claims, the set record, and the agent's Role and RoleBinding. Templates are expanded
commonLabels: {}
# Annotations for the same objects
commonAnnotations: {}

image:
  # Registry to prepend to the repository, for mirrors
  registry: ""
  # etcd image. It must have etcd and etcdctl in /usr/local/bin, and needs no shell
  repository: gcr.io/etcd-development/etcd
  # etcd version, 3.4 to 3.7. On arm64, 3.4 needs ETCD_UNSUPPORTED_ARCH=arm64 in `extraEnv`
  tag: v3.6.18
  # Image digest; overrides the tag
  digest: ""
  # Always, IfNotPresent or Never
  pullPolicy: IfNotPresent
# Names of image pull Secrets, for all images
imagePullSecrets: []

usher:
  image:
    # Registry to prepend to the repository, for mirrors
    registry: ""
    # Image of the agent. A released chart defaults to its own image. In a checkout, the project does not own the default name: run `make image`, push it to your registry, and set this value
    repository: ghcr.io/etcd-usher/etcd-usher
    # Version of etcd-usher. Give each build its own tag: an upgrade with the same tag keeps the old agent
    tag: 0.4.0
    # Image digest; overrides the tag
    digest: ""
    # Always, IfNotPresent or Never
    pullPolicy: IfNotPresent
  # How the agent runs. native: as a native sidecar (Kubernetes 1.29 and later). plain: as a regular container. auto: native if Kubernetes
  # supports it
  mode: auto
  # Let the agent use the Kubernetes API. If false, `leave` must not be proven, and `bootstrap` must not be record
  api: true
  # Name of the set record, the ConfigMap in which the agents keep the cluster's state outside the volumes. Empty: the StatefulSet's name
  # with `-usher`
  setRecord: ""
  # Which pod may bootstrap a new cluster. record: the first pod, if the set record names no cluster. never: none. once:NAME: that pod.
  # Empty: record, or never with `join.endpoints`
  bootstrap: ""
  # What copies the launcher. container: the init container usher-install. hook: a postStart hook of the native sidecar, so that a pod starts
  # about 2 s sooner; plain mode ignores it. Empty: `helm install` uses the hook, `helm upgrade` keeps the current way, and Argo CD and
  # `helm template` use the container
  installBy: ""
  # When a member leaves the cluster. proven: when the Kubernetes API shows that its pod will not return, as in a scale-down. always:
  # whenever its pod is deleted. asked: only on `etcd-usher leave`. never: not even then
  leave: proven
  # What triggers leaving. hook: a preStop hook of the etcd container. leave-first: the launcher, which remains etcd's parent process and
  # handles SIGTERM
  leaveBy: hook
  # Time limit for leaving, and for a restart that waits for other members. `terminationGracePeriodSeconds` must be at least 10 higher
  leaveTimeoutSeconds: 280
  # etcd version, if `image.tag` does not show it. A member with an incompatible version is refused before it is added
  etcdVersion: ""
  # Member names, most preferred first, to which a departing leader transfers the leadership
  leaderPreference: []
  # ours: transfer the leadership back to this StatefulSet when a member of another site leads; use it at the site with most clients. any:
  # leave it. Empty: any
  leaderSide: ""
  # fast: a leader whose disk is slow transfers the leadership to a voter with a fast one. any: it keeps the leadership. Empty: any
  leaderDisk: ""
  # When a member that was removed externally may rejoin: at-start (when its pod restarts), always (immediately) or never. Empty: at-start
  rejoin: ""
  # What to do with the data of a removed member: archive (move it aside) or refuse (to start). Empty: archive
  staleData: ""
  # What to do when a member's volume is lost: replace (the member) or refuse (to start). Empty: replace
  lostData: ""
  # What to do when the WAL is damaged: refuse (to start) or archive (move the data aside). Empty: refuse
  unreadableData: ""
  # Number of archived data directories to keep. Empty: 1
  keepArchives: null
  # own: promote learners of this StatefulSet that their own agent does not promote. never: leave them. Empty: own
  promoteOrphans: ""
  # How long to wait before promoting such a learner. Empty: 30s
  orphanAfter: ""
  # How long to wait before removing a dead member whose pod was scaled down. Empty: no wait, or 5m if leave is asked or never
  ghostAfter: ""
  # How long to wait before removing any other dead member, such as 24h, or off. Empty: off
  janitorAfter: ""
  # `janitorAfter` never reduces the cluster below this number of voters. Empty: 3
  minVoters: null
  # How long etcd may be hung before the agent restarts it: at least 10s, or off. Quorum loss restarts nothing. Empty: 3m, unless you change
  # `livenessProbe`
  restartHungAfter: ""
  # Daily window in UTC for automatic defragmentation, such as 02:00-05:00, or off. With a window, a database that has reached its quota is
  # defragmented at any hour. Empty: the value of `shrinkAt`
  defragAt: ""
  # Deprecated: use `usher.defragAt`. It applies only if `defragAt` is empty. Empty: off
  shrinkAt: ""
  # text or json. Empty: json
  logFormat: ""
  # debug, info, warn or error. Empty: info
  logLevel: ""
  # Extra environment variables for the agent
  extraEnv: []
  # Extra volume mounts for the agent
  extraVolumeMounts: []
  # Requests and limits of the agent's containers. There is no CPU limit, because a throttled agent would remove its member too late
  resources:
    requests: {cpu: 10m, memory: 16Mi}
    limits: {memory: 64Mi}

restore:
  # Bootstrap the cluster from a snapshot: s3://BUCKET/PREFIX or file:DIR for the newest there, or the full name of one. Ignored once the
  # cluster exists
  from: ""
  # With `from`, for a location that has the backups of several clusters: the ID of the one to restore, in quotes. Remove it once
  # the cluster runs
  fromCluster: ""
  # With `from`: in the restored data, give root (and `auth.user`) the password of the current Secret. Needed if the snapshot's password is lost
  resetRootPassword: false
  # With `from`, for an encrypted backup: a Secret with the age private key in `key`. Create it before you install, and delete it once the
  # cluster runs. The pods start without it
  decryptionKeySecret: ""

join:
  # Client URLs of an existing cluster to join, as the target of a migration does. The pods then never bootstrap a cluster
  endpoints: []
  # With `join.endpoints`: the pods wait until `kubectl usher migrate` has run its checks, and the update strategy is OnDelete
  waitForMigration: false
  # Deprecated: use `join.waitForMigration`. With `join.endpoints`: install with 0 replicas. Implies `scaledBy: kubectl`. A rollback to this
  # revision, or a GitOps sync, stops all members
  deferStart: false
  # With `join.endpoints`: generate no password and no JWT key. The pods wait for your copies of that cluster's Secrets
  copiedSecrets: false
  # With `join.endpoints`: further entries of `networkPolicy.peerFrom`, for the members of that cluster
  peerFrom: []
  # ID of the cluster to join, in hex. The pods refuse to join any other
  expectClusterId: ""
  # If that cluster uses a different CA: a Secret with its ca.crt, and a client certificate in tls.crt and tls.key
  tlsSecret: ""
  # Present the client certificate of that Secret
  tlsClientCert: true
  # Name to verify in that cluster's server certificates, if it differs from the host in the URLs
  tlsServerName: ""
  # etcd user with the root role in that cluster. Empty: `auth.user`
  user: ""
  # Secret with that user's password
  passwordSecret: ""
  # Key of the password in that Secret
  passwordSecretKey: password

advertise:
  # Peer URLs that each pod advertises, comma-separated. $(POD_NAME), $(POD_INDEX), $(POD_IP) and templates are expanded. Empty: the pod's
  # DNS name in this Kubernetes cluster. Across clusters, use names that are unique and reachable from every site
  peerUrl: ""
  # Client URLs that each pod advertises, in the same format
  clientUrl: ""

# etcd's --initial-cluster-token. Empty: the namespace and name of the StatefulSet
initialClusterToken: ""
# Address to listen on. For etcd, both "0.0.0.0" and "[::]" mean all IPv4 and IPv6 addresses of the pod
listenAddress: 0.0.0.0
ports:
  # Client port in the pods. The Service's port is `service.port`
  client: 2379
  # Peer port. After a change, each member keeps its old URL until its pod has restarted
  peer: 2380
  # Port of the agent's probes, status and metrics
  usher: 2383
autoCompaction:
  # periodic: `retention` is a duration. revision: it is a number of revisions
  mode: periodic
  # How much key history to keep, such as 1h. Empty: no auto-compaction, so the database grows unless a client compacts it
  retention: ""
# Database size at which etcd refuses writes: bytes, or a size such as 8Gi, 1.5Gi or 8GB (8 * 10^9). Empty: etcd's default, 2Gi
quotaBackendBytes: ""
# Set the CA, user and password as ETCDCTL_ variables in the etcd container, so that `kubectl exec POD -- etcdctl` needs no flags for them.
# etcdctl then rejects those flags
etcdctlEnv: false
# Extra flags for etcd, such as --max-request-bytes=10485760
extraArgs: []
# Extra environment variables for etcd
extraEnv: []
# `envFrom` of the etcd container
extraEnvFrom: []
# Requests and limits of the etcd container
resources: {}

persistence:
  # Store the data on PersistentVolumes. If false, it is in an emptyDir: a deleted pod rejoins as a new member, and all data is lost if all
  # pods are deleted at once
  enabled: true
  # Size of each volume
  size: 8Gi
  # StorageClass. Empty: the cluster's default; "-": none
  storageClass: ""
  # Label selector for pre-provisioned PersistentVolumes
  selector: {}
  # Access modes of the volumes
  accessModes: [ReadWriteOnce]
  # Annotations of the PersistentVolumeClaims
  annotations: {}
  # Labels of the PersistentVolumeClaims. They cannot be changed later
  labels: {}
  wal:
    # Give each member a second volume for its write-ahead log. It cannot be changed later. The access modes, annotations, labels and
    # retention policy apply to both volumes
    enabled: false
    # Size of each WAL volume
    size: 8Gi
    # StorageClass of the WAL volumes. Empty: the cluster's default; "-": none
    storageClass: ""
    # Label selector for pre-provisioned WAL volumes
    selector: {}
  retentionPolicy:
    # What happens to the volumes when the StatefulSet is deleted: Retain or Delete
    whenDeleted: Retain
    # What happens to a pod's volume in a scale-down: Retain or Delete. With Delete, a scale-down also deletes the data of members that could not leave
    whenScaled: Retain
  emptyDir:
    # Without persistence: "" (disk) or Memory
    medium: ""
    # Without persistence: size limit of the emptyDir
    sizeLimit: ""

# Parallel or OrderedReady. With OrderedReady, a pod that lost its volume cannot rejoin while the other pods are down. It cannot be changed
# later
podManagementPolicy: Parallel
# Update strategy of the StatefulSet
updateStrategy:
  type: RollingUpdate
# Seconds that a pod must be ready before the next one restarts
minReadySeconds: 0
ordinals:
  # First pod ordinal (Kubernetes 1.27 and later). If a migration's target has the same name as its source, start at 3 so that pod names
  # differ
  start: 0
# Time that a pod has to leave the cluster and stop
terminationGracePeriodSeconds: 300
# Use the node's network. This allows one member per node, needs `ports` to be free there, and violates the Pod Security level `restricted`
hostNetwork: false
# DNS policy of the pods. Empty: Kubernetes' default, or ClusterFirstWithHostNet with `hostNetwork`
dnsPolicy: ""
# Name servers, search domains and options for the pods
dnsConfig: {}
# Scheduler of the pods
schedulerName: ""
# RuntimeClass of the pods
runtimeClassName: ""
# PriorityClass of the pods
priorityClassName: ""
# Node selector of the pods
nodeSelector: {}
# Tolerations of the pods
tolerations: []
# required: no two pods share a node, and a pod without a free node stays Pending (Kubernetes 1.27 or later). preferred: they may.
# auto: `helm install` requires it, `helm upgrade` keeps the current rule, and Argo CD and `helm template` prefer it. Your own
# `podAntiAffinity` or `topologySpreadConstraints` replace all but `required`, which replaces your constraint on kubernetes.io/hostname
separateNodes: preferred
# Affinity of the pods
affinity: {}
# Replaces the default constraints, which spread the pods over nodes and zones where possible
topologySpreadConstraints: []
# Entries for /etc/hosts, such as the members in another Kubernetes cluster
hostAliases: []
# out: exclude the pods from Istio, Linkerd, Consul and Kuma. Empty: follow the namespace's setting
serviceMesh: ""
# Annotations of the StatefulSet
annotations: {}
# Annotations of the pods
podAnnotations: {}
# Labels of the pods
podLabels: {}
# Security context of the pods. The agent and etcd must run as the same user, or the agent cannot read the data. For OpenShift, see
# `platform`
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
# Security context of the etcd container
containerSecurityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  runAsNonRoot: true
  capabilities: {drop: [ALL]}
  seccompProfile: {type: RuntimeDefault}
livenessProbe:
  # Deprecated: use `usher.restartHungAfter`. If that is empty, the agent restarts an etcd that has been hung for 60 s plus `periodSeconds` times
  # `failureThreshold`. etcd's container gets a probe only beside an agent from before 0.2.0
  enabled: true
  # Deprecated: see `enabled`
  periodSeconds: 10
  # Deprecated: the timeout of that probe, in seconds
  timeoutSeconds: 5
  # Deprecated: see `enabled`
  failureThreshold: 12
# Extra volumes for the pods
extraVolumes: []
# Extra volume mounts for the etcd container
extraVolumeMounts: []
# Extra init containers, which run before the agent
extraInitContainers: []
# Extra containers
extraContainers: []
# Extra Kubernetes objects; templates are expanded
extraObjects: []

serviceAccount:
  # Create a ServiceAccount
  create: true
  # Name of the ServiceAccount. Empty: the name of the StatefulSet
  name: ""
  # Annotations of the ServiceAccount
  annotations: {}
rbac:
  # Create the Roles and RoleBindings
  create: true

service:
  # Type of the client Service: ClusterIP, NodePort or LoadBalancer. It routes only to ready members
  type: ClusterIP
  # Port of this Service
  port: 2379
  # Node port of this Service, with NodePort or LoadBalancer. Empty: any
  nodePort: null
  # Fixed cluster IP of this Service. Empty: assigned by Kubernetes
  clusterIP: ""
  # Fixed IP address of its load balancer, if the provider supports that
  loadBalancerIP: ""
  # Annotations of this Service
  annotations: {}
  # Labels of this Service
  labels: {}
  # `appProtocol` of its port, such as grpc or kubernetes.io/h2c
  appProtocol: ""
  # Class of its load balancer
  loadBalancerClass: ""
  # Address ranges that may connect to its load balancer
  loadBalancerSourceRanges: []
  # Cluster or Local. Empty: Kubernetes' default
  externalTrafficPolicy: ""
  # For all Services: SingleStack, PreferDualStack or RequireDualStack. Empty: Kubernetes' default
  ipFamilyPolicy: ""
  # For all Services: IPv4, IPv6 or both, the primary one first. Empty: the cluster's default
  ipFamilies: []
  headless:
    # Annotations of the headless Service
    annotations: {}
    # Labels of the headless Service
    labels: {}
  perPod:
    # Create a Service for each pod, so that members in another Kubernetes cluster can reach it
    enabled: false
    # Number of these Services. Use the largest size that you will scale to. Empty: `replicaCount`
    count: null
    # Type of these Services: LoadBalancer, NodePort or ClusterIP. WARNING: without the cloud's "internal" annotation, a load balancer is public.
    type: LoadBalancer
    # Annotations of these Services. {{ .podName }} and {{ .index }} are expanded. Examples for cloud providers are in the manual
    annotations: {}
    # Labels of these Services, expanded in the same way
    labels: {}
    # Fixed IP addresses, one for each Service, if the provider supports that
    loadBalancerIPs: []
    # Class of their load balancers
    loadBalancerClass: ""
    # Address ranges that may connect to their load balancers
    loadBalancerSourceRanges: []
    # Cluster or Local. Empty: Kubernetes' default
    externalTrafficPolicy: ""

tls:
  # Generate a CA and each certificate that has no `existingSecret`, and renew the certificates. `certManager` takes precedence
  generate: false
  # Extra DNS names and IP addresses for the generated certificates
  extraHosts: []
  # Copy the CA that clients must trust to the ConfigMap NAME-client-ca, without any private key. `auth.users` does that too
  publishCa: false
  client:
    # Serve clients over TLS
    enabled: false
    # Secret with tls.crt, tls.key and ca.crt. docs/security.md lists the names that the certificate needs. Empty: created by `tls.generate`
    # or `tls.certManager`
    existingSecret: ""
    # Also accept plaintext, and advertise it. A step of enabling TLS on a running cluster (docs/tls.md)
    keepPlaintext: false
    # Require client certificates
    clientCertAuth: false
  peer:
    # Use TLS between members
    enabled: false
    # Secret with tls.crt, tls.key and ca.crt. Empty: created by `tls.generate` or `tls.certManager`
    existingSecret: ""
    # Load the certificates, but still listen for plaintext. A step of enabling TLS on a running cluster (docs/tls.md)
    keepPlaintext: false
    # Require certificates from peers
    clientCertAuth: true
    # Do not check a connecting peer's IP address against its certificate. Needed behind NAT or load balancers
    skipClientSanVerification: false
    # Accept only members whose certificate has this common name
    allowedCn: ""
    # Accept only members whose certificate has this host name
    allowedHostname: ""
  usher:
    # Secret with the client certificate (tls.crt, tls.key) that the agent presents to etcd. Empty: that of `tls.client`
    existingSecret: ""
    # Name to verify in the server certificates, if they lack 127.0.0.1 and the names of the Services
    serverName: ""
  # Key of the certificate in the Secrets
  certFile: tls.crt
  # Key of the private key in the Secrets
  keyFile: tls.key
  # Key of the CA certificate in the Secrets
  caFile: ca.crt
  caBundle:
    # ConfigMap with the CAs to trust on both ports, such as trust-manager writes. It replaces the CA in the certificates' Secrets (docs/rotate-certificates.md)
    configMap: ""
    # Secret with those CAs, instead of a ConfigMap
    secret: ""
    # Key of the CAs in that ConfigMap or Secret
    key: ca.crt
  certManager:
    # Let cert-manager issue each certificate that has no `existingSecret`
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
    # How long before they expire they are renewed
    renewBefore: 720h
    # Common name of the server certificate, for an issuer that requires one, as Vault does by default. With `tls.client.clientCertAuth`,
    # also set `tls.usher.existingSecret`
    commonName: ""
    # Subject of the server certificate, in cert-manager's format. Empty: with your own issuer, a new Certificate gets the organization etcd
    subject: {}
    # Extra DNS names for the certificates, such as those used from another Kubernetes cluster
    extraDnsNames: []
    # Extra IP addresses for the certificates
    extraIpAddresses: []

auth:
  # The agent logs in to etcd with the user and password below. This alone does not enable authentication: see `autoEnable`
  enabled: false
  # Whenever authentication is disabled in etcd, including after a restore, the agent creates that user and enables it
  autoEnable: false
  # Without `existingSecret`: create a Secret with a random password
  generatePassword: false
  # The agent's etcd user, which needs the root role
  user: root
  # Application users, with the key prefixes that each may use, such as [{name: shop, readWrite: [/shop/], read: [/config/]}]. Each gets the
  # Secret NAME-user-USER (docs/applications.md), which `certificate: true` gives a client certificate.
  # Empty: the agent manages no users; []: it deletes those that it created
  users: null
  # Secret with the password of this user
  existingSecret: ""
  # Key of the password in that Secret
  existingSecretKey: password
  jwt:
    # With `auth.enabled`: etcd issues JWTs, which every member accepts, instead of simple tokens. `auto`: `helm install` uses JWTs, `helm upgrade` keeps the current kind, and Argo CD and `helm template` use simple tokens
    enabled: false
    # Secret with the signing key (HS256) in `jwt.key`. Empty: create a Secret with a random key
    existingSecret: ""
    # Lifetime of a token, in minutes or hours. A client that does not log in again loses its leases when its token expires
    ttl: 8760h

metrics:
  # Serve etcd's metrics on a separate port, without TLS. The agent's metrics are always served, on `ports.usher`
  enabled: false
  # Port for etcd's metrics
  port: 2381
  podMonitor:
    # Create a PodMonitor for the Prometheus operator
    enabled: false
    # Scrape interval
    interval: 30s
    # Extra fields for its endpoints, such as relabelings or scrapeTimeout
    endpoint: {}
    # Extra labels
    labels: {}
  serviceMonitor:
    # Create a ServiceMonitor instead, which uses the headless Service. You need only one of the two
    enabled: false
    # Scrape interval
    interval: 30s
    # Extra fields for its endpoints, such as relabelings or scrapeTimeout
    endpoint: {}
    # Extra labels
    labels: {}
  prometheusRule:
    # Create a PrometheusRule with alerts
    enabled: false
    # Extra labels
    labels: {}
    # URL of your copy of this repository. Each alert's `runbook_url` is this, followed by `/docs/monitoring.md#ALERT`. Empty:
    # the documentation site in a released chart, and a placeholder in a checkout
    runbookBaseUrl: ""
    # Extra rules
    additionalRules: []
  grafanaDashboard:
    # Create a ConfigMap with a dashboard for Grafana. Grafana's sidecar finds it by the label `grafana_dashboard`. The file is
    # dashboards/etcd-usher.json
    enabled: false
    # Extra labels
    labels: {}
    # Annotations, such as the one for Grafana's folder
    annotations: {}

snapshots:
  # Backup interval, such as 1h, or off. Empty: 6h if `to` is set
  every: ""
  # Time of day, in UTC, at which an interval starts, such as "02:30". Empty: an interval starts with the last snapshot
  at: ""
  # Backup location: s3://BUCKET/PREFIX, or file:/DIR with `existingClaim`
  to: ""
  # Number of snapshots to keep in file:/DIR. Empty: all. For a bucket, use `keepFor` or a lifecycle rule
  keep: null
  # Keep every revision of this period, such as 30d, and delete older backups. A bucket needs the permissions to list and delete. Empty: off
  keepFor: ""
  # Continuous backup: upload all changes to `to` at this interval, from 1s to 1h, such as 10s. Needs scheduled snapshots. Empty: off
  changes: ""
  # Compress new snapshots with gzip
  compress: false
  # age public keys (age1...). New backups are compressed, and encrypted for each key. A restore needs one of the private keys: keep them
  # outside the cluster
  recipients: []
  # A ReadWriteMany PersistentVolumeClaim, which all pods mount at /DIR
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
    # Bucket addressing style: path or virtual (virtual-hosted). Empty: virtual at AWS, path elsewhere
    addressing: ""
    # Server-side encryption to request: AES256 or aws:kms. Empty: the bucket's default
    sse: ""
    # ID, alias or ARN of the KMS key. Implies sse: aws:kms
    sseKmsKeyId: ""
    # Secret with the S3 server's CA certificate, if that is not a public CA. Its key is that of `tls.caFile`: ca.crt
    caSecret: ""

restoreTest:
  # Add a CronJob that restores the backup into a temporary etcd, and compares that with the live cluster (docs/restore-test.md). Ignored
  # while `snapshots.every` is off
  enabled: false
  # Its cron schedule
  schedule: "43 5 * * *"
  # For encrypted backups: a Secret with an age private key in `key`. Use that of a second recipient, so that the main key stays outside
  decryptionKeySecret: ""
  # Time limit of one test
  timeout: 4h
  # An alert fires if no test has passed for this long. It must exceed the schedule's interval
  alertAfter: 30h
  # Source of its temporary volume, such as {ephemeral: ...}, which needs three times the database's size, plus 256 MB. Empty: an emptyDir
  volume: {}
  # Labels of its pod, which does not get `podLabels`
  podLabels: {}
  # Annotations of its pod, which does not get `podAnnotations`
  podAnnotations: {}

networkPolicy:
  # Create a NetworkPolicy that admits the pods of this StatefulSet and the sources below
  enabled: false
  # NetworkPolicy peers that may connect to the client port. Empty: any source
  clientFrom: []
  # NetworkPolicy peers that may connect to the peer, client and agent ports, such as the members at another site
  peerFrom: []
  # NetworkPolicy peers that may connect to the agent and metrics ports. Empty: any source
  metricsFrom: []

podDisruptionBudget:
  # Create a PodDisruptionBudget, so that node drains evict one member at a time
  enabled: true
  # Number of members that may be unavailable. A cluster of two members loses its quorum when one is
  maxUnavailable: 1
  # Alternative to `maxUnavailable`: a number or a percentage, such as 51%
  minAvailable: null
  # When an unready pod may be evicted. AlwaysAllow: always. IfHealthyBudget: only if enough others are ready, which protects the quorum.
  # Empty: IfHealthyBudget
  unhealthyPodEvictionPolicy: ""

test:
  # Annotations for the pod of `helm test`, such as those of a service mesh
  annotations: {}
  # Timeout of each request of `helm test`, in seconds
  timeoutSeconds: 10
