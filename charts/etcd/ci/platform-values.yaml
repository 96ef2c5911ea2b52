# Values that platforms commonly require.
ports: {client: 12379, peer: 12380, usher: 12383}
platform: openshift
serviceMesh: out
dnsPolicy: Default
dnsConfig: {options: [{name: ndots, value: "2"}]}
schedulerName: packer
extraEnvFrom: [{configMapRef: {name: "{{ .Release.Name }}-more"}}]
annotations: {reloader.stakater.com/auto: "true"}
podLabels: {a: b}
podAnnotations: {c: d}
persistence: {labels: {backup: daily}, selector: {matchLabels: {for: etcd}}}
service:
  labels: {e: f}
  appProtocol: grpc
  headless: {labels: {g: h}}
  perPod: {enabled: true, type: ClusterIP, labels: {of: "{{ .podName }}"}}
podDisruptionBudget: {minAvailable: 51%, unhealthyPodEvictionPolicy: IfHealthyBudget}
networkPolicy: {enabled: true}
restore: {from: "s3://backups/etcd", resetRootPassword: true}
snapshots:
  every: 24h
  to: file:/snapshots
  keep: 7
  existingClaim: etcd-snapshots
