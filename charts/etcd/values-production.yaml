# The production configuration. values-checklist.yaml adds your image, backups, users and alerts to it (docs/production.md).
tls:
  generate: true   # or install with tls.certManager.enabled
  client: {enabled: true}
  peer: {enabled: true}
auth:
  enabled: true
  generatePassword: true
  autoEnable: true
  jwt: {enabled: auto}   # `helm install` uses JWTs, and an upgrade keeps the current tokens. Under Argo CD, set true for JWTs
etcdctlEnv: true

separateNodes: auto   # `helm install` needs a node for each member. With fewer, set preferred. Under Argo CD, set required

autoCompaction: {mode: periodic, retention: 1h}
usher:
  installBy: hook
  leaderDisk: fast
  # The daily window for defragmentation, in UTC. To change it, set usher.defragAt in your own values.
  # This file uses the other spelling because defragAt would take precedence over a shrinkAt in your values.
  shrinkAt: 02:00-04:00
# Keep the volume at four times the quota: a defragmentation and a restore each need space for a second database.
quotaBackendBytes: 2Gi
persistence: {size: 8Gi}
# No CPU limit: a throttled member misses heartbeats.
resources:
  requests: {cpu: 250m, memory: 512Mi}
  limits: {memory: 4Gi}

networkPolicy:
  enabled: true
  clientFrom: [{podSelector: {}}]   # the pods of this namespace
