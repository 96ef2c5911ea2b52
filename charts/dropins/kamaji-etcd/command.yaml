# Prepends the launcher to the existing command.
- {op: add, path: /spec/template/spec/containers/0/command/0, value: "--"}
- {op: add, path: /spec/template/spec/containers/0/command/0, value: /run/etcd-usher/etcd-usher-exec}
# etcd's JSON gateway needs a client certificate, and this chart's server certificate lacks that usage (etcd 3.5 and later).
- {op: add, path: /spec/template/spec/containers/0/command/-, value: --client-cert-file=/etc/etcd/pki/peer.pem}
- {op: add, path: /spec/template/spec/containers/0/command/-, value: --client-key-file=/etc/etcd/pki/peer-key.pem}
