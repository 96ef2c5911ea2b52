# The rules of `kubectl usher inject`. Helm only evaluates this chart, and never installs it. README.md explains the design.
apiVersion: v2
name: inject
version: 0.0.0
