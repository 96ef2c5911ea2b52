# Prepends the launcher to the existing command.
- {op: add, path: /spec/template/spec/containers/0/command/0, value: "--"}
- {op: add, path: /spec/template/spec/containers/0/command/0, value: /run/etcd-usher/etcd-usher-exec}
