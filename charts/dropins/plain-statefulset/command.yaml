# Replaces `sh -c "etcd --name=$HOSTNAME ..."`: no shell, $(POD_NAME) for $HOSTNAME, and no --initial-cluster or --initial-cluster-state.
# Add the other flags of your own command here. The name, data directory and URLs must match usher.yaml.
- op: add
  path: /spec/template/spec/containers/0/command
  value:
    - /run/etcd-usher/etcd-usher-exec
    - --
    - etcd
    - --name=$(POD_NAME)
    - --data-dir=/var/lib/etcd
    - --listen-peer-urls=http://0.0.0.0:2380
    - --initial-advertise-peer-urls=http://$(POD_NAME).SET_NAME.SET_NAMESPACE.svc.cluster.local:2380
    - --listen-client-urls=http://0.0.0.0:2379
    - --advertise-client-urls=http://$(POD_NAME).SET_NAME.SET_NAMESPACE.svc.cluster.local:2379
- {op: add, path: /spec/template/spec/containers/0/args, value: []}
