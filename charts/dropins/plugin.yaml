# Helm 4 accepts post-renderers only as plugins. `post-render --for-helm` installs this one as a link to this directory.
apiVersion: v1
type: postrenderer/v1
name: etcd-usher-dropins
version: 0.4.0
runtime: subprocess
runtimeConfig:
  platformCommand:
    - command: ${HELM_PLUGIN_DIR}/post-render
