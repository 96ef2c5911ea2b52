# The target of a migration, with a different CA.
join:
  endpoints: ["https://etcd-0.west.example.com:2379", "https://etcd-1.west.example.com:2379"]
  expectClusterId: cdf818194e3a8c32
  tlsSecret: west-client
  passwordSecret: west-root
  user: root
ordinals: {start: 3}
service:
  perPod: {enabled: true, annotations: {yandex.cloud/load-balancer-type: internal}}
advertise:
  peerUrl: https://$(POD_NAME).east.example.com:2380
tls:
  client: {enabled: true, existingSecret: etcd-server}
  peer: {enabled: true, existingSecret: etcd-peer, skipClientSanVerification: true, allowedCn: etcd}
