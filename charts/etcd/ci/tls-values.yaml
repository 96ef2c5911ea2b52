# Existing secrets, client certificates and a password.
tls:
  client: {enabled: true, existingSecret: etcd-server, clientCertAuth: true}
  peer: {enabled: true, existingSecret: etcd-peer}
  usher: {existingSecret: etcd-client}
auth: {enabled: true, existingSecret: etcd-root, autoEnable: true}
