# For test_applied.py. Each group is a sequence of complete values: the first is installed, and the others are upgrades.
placement:
  - {}
  - separateNodes: required
    nodeSelector: {disk: ssd}
    tolerations: [{key: a, operator: Exists}, {key: b, value: c}]
    priorityClassName: high
    schedulerName: other
    runtimeClassName: other
  - separateNodes: required
    nodeSelector: {pool: etcd}
    tolerations: [{key: b, operator: Exists}]
    topologySpreadConstraints: &constraints
      - {maxSkew: 1, topologyKey: rack, whenUnsatisfiable: DoNotSchedule}
      - {maxSkew: 2, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: ScheduleAnyway}
  - topologySpreadConstraints: *constraints
    affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: rack, labelSelector: {matchLabels: {a: b}}}]}}
  - {separateNodes: required}

network:
  - {}
  - hostNetwork: true
    clusterDomain: example.internal
    listenAddress: "[::]"
    ports: {client: 3379, peer: 3380, usher: 3383}
    metrics: {enabled: true, port: 3381}
    hostAliases: [{ip: 192.0.2.1, hostnames: [a]}, {ip: 192.0.2.2, hostnames: [b]}]
    serviceMesh: out
  - ports: {client: 3380, peer: 3379}
    metrics: {enabled: true}
    hostAliases: [{ip: 192.0.2.2, hostnames: [a, c]}]
    dnsPolicy: None
    dnsConfig: {nameservers: [192.0.2.53]}
    advertise: {peerUrl: "http://$(POD_IP):3379", clientUrl: "http://$(POD_IP):3380"}

agent:
  - usher: {installBy: hook}
  - usher:
      installBy: container
      image: {registry: mirror.example.com, repository: agent, tag: newer, pullPolicy: Always}
      setRecord: record
      leaveBy: leave-first
      leaveTimeoutSeconds: 30
      etcdVersion: v3.6.1
      leaderPreference: [etcd-1]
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
      minVoters: 5
      restartHungAfter: 5m
      defragAt: 02:00-05:00
      logFormat: text
      logLevel: debug
      resources: {limits: {cpu: 1, memory: 0.5Gi}}
    terminationGracePeriodSeconds: 60
    livenessProbe: {enabled: false}
  - usher: {mode: plain, api: false, leave: asked, bootstrap: never, shrinkAt: 01:00-02:00, image: {tag: 0.1.0}}
    livenessProbe: {periodSeconds: 5, timeoutSeconds: 2, failureThreshold: 2}

pod:
  - {}
  - image: {registry: mirror.example.com, repository: etcd, tag: v3.6.19, pullPolicy: Always}
    imagePullSecrets: [a, b]
    initialClusterToken: token
    autoCompaction: {mode: revision, retention: 1000}
    quotaBackendBytes: 4Gi
    resources: {requests: {cpu: 0.5, memory: 1024Mi}, limits: {memory: 2Gi}}
    podAnnotations: {a: b}
    podLabels: {a: b}
    platform: openshift
    serviceAccount: {name: other}
    extraArgs: [--log-level=debug]
    extraEnv: [{name: A, value: a}, {name: B, value: ""}]
    extraEnvFrom: [{secretRef: {name: a}}]
    extraVolumes: [{name: more, emptyDir: {}}]
    extraVolumeMounts: [{name: more, mountPath: /more}]
    extraInitContainers: [{name: first, image: "busybox:1"}]
    extraContainers: [{name: beside, image: "busybox:1"}]
    usher: {extraEnv: [{name: A, value: a}], extraVolumeMounts: [{name: more, mountPath: /more}]}
  - image: {digest: &digest "sha256:0000000000000000000000000000000000000000000000000000000000000000"}
    usher: {image: {digest: *digest}}
    imagePullSecrets: [b, a]
    serviceAccount: {create: false}
    podSecurityContext: {runAsUser: 1001, fsGroup: null}
    containerSecurityContext: null
    extraEnv: [{name: B, value: b}, {name: A, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}]
    extraVolumes: [{name: more, configMap: {name: more}}]
    extraVolumeMounts: [{name: more, mountPath: /other}]

statefulset:
  - {}
  - replicaCount: 5
    updateStrategy: {rollingUpdate: {partition: 1}}
    minReadySeconds: 5
    ordinals: {start: 3}
    persistence: {retentionPolicy: {whenDeleted: Delete, whenScaled: Delete}}
    commonLabels: {a: b}
    commonAnnotations: {a: b}
    annotations: {c: d}
  - updateStrategy: {type: OnDelete}

emptydir:
  - persistence: {enabled: false}
  - persistence: {enabled: false, emptyDir: {medium: Memory, sizeLimit: 1Gi}}

security:
  - {}
  - tls: {generate: true, client: {enabled: true, keepPlaintext: true}, peer: {enabled: true, keepPlaintext: true}}
    auth: {enabled: true, generatePassword: true, jwt: {enabled: true}, users: [{name: shop, read: [/]}]}
    etcdctlEnv: true
  - tls:
      client: {enabled: true, existingSecret: server, clientCertAuth: true}
      peer: {enabled: true, existingSecret: peer, clientCertAuth: false, skipClientSanVerification: true, allowedCn: peer}
      usher: {existingSecret: agent, serverName: etcd}
      caBundle: {configMap: trust, key: bundle.pem}
      certFile: cert.pem
      keyFile: key.pem
      caFile: ca.pem
    auth: {enabled: true, autoEnable: true, user: admin, existingSecret: admin, existingSecretKey: key, jwt: {enabled: true, existingSecret: jwt, ttl: 1h}}
    etcdctlEnv: true
  - tls: {peer: {enabled: true, existingSecret: peer, allowedHostname: peer}, caBundle: {secret: trust}}
  - tls: {peer: {enabled: true, existingSecret: peer}}

backup:
  - {}
  - snapshots:
      to: s3://backups/etcd
      every: 1h
      at: "02:30"
      keepFor: 30d
      changes: 10s
      recipients: [age1qqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqq]
      s3: {secretName: s3, endpoint: "https://s3.example.com", region: eu-1, addressing: path, sse: "aws:kms", sseKmsKeyId: key, caSecret: ca}
    restore: {from: "s3://backups/old", fromCluster: abc, resetRootPassword: true, decryptionKeySecret: key}
  - snapshots: {to: "s3://backups/etcd", s3: {identity: web-identity, stsEndpoint: "https://sts.example.com"}}
  - snapshots: {to: "file:/backups", existingClaim: backups, keep: 3, compress: true}

migration:
  - join:
      endpoints: ["https://west.example.com:2379"]
      waitForMigration: true
      expectClusterId: abc
      tlsSecret: west
      tlsClientCert: false
      tlsServerName: west
      user: admin
      passwordSecret: west
      passwordSecretKey: key
  - checkUpgrade: false   # no pod has joined
