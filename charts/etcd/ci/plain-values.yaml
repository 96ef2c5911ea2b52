# A sidecar as a plain container, and a launcher that handles SIGTERM.
replicaCount: 1
usher:
  mode: plain
  leaveBy: leave-first
