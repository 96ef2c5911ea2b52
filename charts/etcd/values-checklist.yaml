# A complete values file for production (docs/production.md). Copy it, and replace each word in capitals.
# It has all of values-production.yaml, and adds your image, a user, backups and alerts.

usher:
  image: {repository: YOUR/etcd-usher}
  installBy: hook
  leaderDisk: fast
  shrinkAt: 02:00-04:00     # the daily window for defragmentation, in UTC
scaledBy: kubectl           # upgrades keep the number of members that `kubectl scale` has set
separateNodes: required     # each member needs a node of its own

tls:
  generate: true            # or install with tls.certManager.enabled
  client: {enabled: true}
  peer: {enabled: true}
auth:
  enabled: true
  generatePassword: true
  autoEnable: true
  jwt: {enabled: true}
  users:                    # one for each application
    - {name: shop, readWrite: [/shop/]}   # its URL, password and CA are in the Secret etcd-user-shop
etcdctlEnv: true
networkPolicy:
  enabled: true
  clientFrom: [{podSelector: {}}]   # the pods of this namespace

snapshots:
  to: LOCATION
  every: 6h
  changes: 10s              # continuous backup
  keepFor: 30d
  recipients: [PUBLIC_KEY, TEST_KEY]
  s3:
    secretName: etcd-backup
    endpoint: ENDPOINT      # for AWS, replace this line with your `region`
restoreTest:
  enabled: true
  decryptionKeySecret: etcd-test-key

metrics:
  enabled: true
  podMonitor: {enabled: true}       # add the `labels` that your Prometheus selects, here and below
  prometheusRule: {enabled: true}

autoCompaction: {mode: periodic, retention: 1h}
# Keep the volume at four times the quota: a defragmentation and a restore each need space for a second database.
quotaBackendBytes: 2Gi
persistence: {size: 8Gi}
# No CPU limit: a throttled member misses heartbeats.
resources:
  requests: {cpu: 250m, memory: 512Mi}
  limits: {memory: 4Gi}
